import { expect, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { generateKeyPairSync } from "node:crypto"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { type ConnectionOptions, rootCertificates } from "node:tls"
import type { PostgresSsl } from "../../../adapters/postgres/Options.ts"
import { checkHost, tlsChoices } from "../../../adapters/postgres/tls.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"

const pathOf = (name: string): string => join(temporaryFiles({ ca: rootCertificates[0]!, text: "hello" }), name)

const optionsOf = (sslmode: string, parameters: object, ssl?: PostgresSsl | boolean) =>
  Effect.flatMap(tlsChoices(stub({ sslmode, parameters }), ssl), (choices) => Effect.all(choices))

/** Names the strictest check that a connection makes. */
const checkOf = (options: ConnectionOptions | false): string => {
  if (options === false) return "plain"
  if (options.rejectUnauthorized === false) return "unverified"
  return options.checkServerIdentity === checkHost ? "host" : "authority"
}

it.each([
  ["disable", "ca", "plain"],
  ["allow", undefined, "plain, unverified"],
  ["prefer", undefined, "unverified, plain"],
  ["prefer", "ca", "authority, plain"],
  ["prefer", "system", "host"],
  ["require", undefined, "unverified"],
  ["require", "ca", "authority"],
  ["verify-ca", "ca", "authority"],
  ["verify-ca", undefined, "host"],
  ["verify-full", "ca", "host"]
])("sslmode=%s with sslrootcert=%s tries: %s", async (mode, root, checks) => {
  const { effect, lines } = logged(optionsOf(mode, { sslrootcert: root === "system" ? root : root && pathOf(root) }))
  expect((await Effect.runPromise(effect)).map(checkOf).join(", ")).toBe(checks)
  expect(lines).toEqual([])
})

it.each([
  [false, "require", "plain"],
  [true, "disable", "host"],
  [{ rejectUnauthorized: false }, "prefer", "unverified"]
])("The option ssl: %j overrides sslmode=%s", async (ssl, mode, check) => {
  expect((await Effect.runPromise(optionsOf(mode, {}, ssl))).map(checkOf)).toEqual([check])
})

it.each([["missing", "verify-ca"], ["missing", "require"], ["missing", "prefer"], ["text", "verify-ca"]])(
  "A %s file is rejected as the authority before any connection, with sslmode=%s",
  async (name, sslmode) => {
    const choices = tlsChoices(stub({ sslmode, parameters: { sslrootcert: pathOf(name) } }), undefined)
    expect(await Effect.runPromise(Effect.flip(choices))).toMatchObject({
      reason: "Untrusted",
      detail: expect.stringContaining(`/${name})`)
    })
  }
)

it.effect("Each connection reads the authority again, and fails if that file has disappeared", () =>
  Effect.gen(function* () {
    const sslrootcert = pathOf("ca")
    const [choice] = yield* tlsChoices(stub({ sslmode: "require", parameters: { sslrootcert } }), undefined)
    writeFileSync(sslrootcert, rootCertificates[1]!)
    expect(yield* choice!).toMatchObject({ ca: `${rootCertificates[1]!.trim()}\n` })
    rmSync(sslrootcert)
    expect((yield* Effect.flip(choice!)).reason).toBe("Untrusted")
  }))

it.each([{ sslcert: "ca" }, { sslkey: "ca" }, { sslcert: "missing", sslkey: "ca" }])(
  "An incomplete client certificate is omitted with a warning: %j",
  async ({ sslcert, sslkey }) => {
    const { effect, lines } = logged(
      optionsOf("require", { sslcert: sslcert && pathOf(sslcert), sslkey: sslkey && pathOf(sslkey) })
    )
    expect(await Effect.runPromise(effect)).toEqual([{ rejectUnauthorized: false, checkServerIdentity: checkHost }])
    expect(lines).toEqual([expect.stringContaining("no client certificate")])
  }
)

it.effect("The option ssl takes several authorities and a server's name", () =>
  Effect.gen(function* () {
    const ca = rootCertificates.slice(0, 2).map((pem) => `${pem.trim()}\n`)
    expect(yield* optionsOf("require", {}, { ca, servername: "db" })).toMatchObject([{
      ca: ca.join(""),
      servername: "db"
    }])
  }))

it.effect("An encrypted key needs its passphrase", () =>
  Effect.gen(function* () {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" })
    const format = { type: "pkcs8", format: "pem" } as const
    const key = String(privateKey.export({ ...format, cipher: "aes-256-cbc", passphrase: "secret" }))
    const detailOf = (ssl: PostgresSsl) =>
      Effect.map(Effect.flip(optionsOf("require", {}, { cert: rootCertificates[0], key, ...ssl })), ({ detail }) =>
        detail)
    expect(yield* detailOf({})).toContain("passphrase that is missing or wrong")
    // Only a decrypted key can be compared with the certificate.
    expect(yield* detailOf({ passphrase: Redacted.make("secret") })).toContain("is not the key of")
  }))

it.each([
  ["127.0.0.1", "DNS:127.0.0.1", "db", true],
  ["127.0.0.1", "DNS:db", "127.0.0.1", true],
  ["127.0.0.1", "IP Address:127.0.0.2", "127.0.0.1", false],
  ["db", "DNS:db", "other", true],
  ["db", "DNS:other", "db", false]
])("The host %s matches a certificate for %s with the common name %s: %s", (host, subjectaltname, CN, matches) => {
  expect(checkHost(host, stub({ subjectaltname, subject: { CN } })) === undefined).toBe(matches)
})
