// The files that users write mean the same on every runtime, however an editor has saved them.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { generateKeyPairSync, X509Certificate } from "node:crypto"
import { join } from "node:path"
import { rootCertificates } from "node:tls"
import { checkPems, loadPems, reloadCertificates } from "../../../adapters/internal/files/certificates.ts"
import { readText, readTextSync } from "../../../adapters/internal/files/text.ts"
import { logged } from "../../support/logged.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le")
const ca = `${rootCertificates[0]!.trim()}\n`

describe.for<readonly [string, (text: string) => Uint8Array | string]>([
  ["UTF-8", (text) => text],
  ["UTF-8 with a byte order mark", (text) => `\ufeff${text}`],
  ["UTF-16LE", utf16],
  ["UTF-16BE", (text) => utf16(text).swap16()]
])("a file in %s", ([, encode]) => {
  it("is read as text", async () => {
    const path = join(temporaryFiles({ file: encode("Zoë 🔑\r\n") }), "file")
    assert.deepStrictEqual([await readText(path), readTextSync(path)], ["Zoë 🔑\r\n", "Zoë 🔑\r\n"])
  })

  it.effect("is read as a certificate", () =>
    Effect.gen(function* () {
      const path = join(temporaryFiles({ ca: encode(ca) }), "ca")
      assert.deepStrictEqual(yield* loadPems({ ca: path }), { ca })
    }))
})

describe("certificates", () => {
  it("lose the text around them, such as a byte order mark that a program's own reading has kept", () => {
    const checked = checkPems({ ca: `\ufeff${ca}subject=CN=x\n\ufeff${ca}` })
    assert.deepStrictEqual(typeof checked === "string" ? checked : checked.pems, { ca: ca + ca })
  })

  it("may be a system's whole bundle", () => {
    const checked = checkPems({ ca: rootCertificates.join("\n") })
    assert.strictEqual(typeof checked === "string" ? checked : checked.authorities.length, rootCertificates.length)
  })

  it.effect.each(
    [
      [{ ca: "missing" }, /^"ca" \(.*missing\) can't be read: .*ENOENT/],
      [{ ca: "text" }, /^"ca" \(.*text\) holds no certificate/],
      [{ ca: "der" }, /^"ca" \(.*der\) holds no certificate: it must be in the PEM format/],
      [{ ca: "damaged" }, /^"ca" \(.*damaged\) can't be read: one of its certificates is damaged/],
      [{ cert: "good" }, /^"cert" \(.*good\) and "key" must be given together/],
      [{ cert: "good", key: "text" }, /^"key" \(.*text\) can't be read/],
      [{ cert: "good", key: "other" }, /^"key" \(.*other\) is not the key of "cert" \(.*good\)/]
    ] as const
  )("in the files %j are rejected with the name of the file", ([names, expected]) =>
    Effect.gen(function* () {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" })
      const folder = temporaryFiles({
        good: ca,
        text: "hello",
        der: new X509Certificate(ca).raw,
        damaged: ca + ca.replace(/\n.{20}/, "\n"),
        other: privateKey.export({ type: "pkcs8", format: "pem" })
      })
      const paths = Object.fromEntries(Object.entries(names).map(([part, name]) => [part, join(folder, name)]))
      assert.match(yield* Effect.flip(loadPems(paths)), expected)
    }))

  it.effect("are replaced when they change, and a problem is logged once", () =>
    Effect.gen(function* () {
      const loads = ["old", undefined, undefined, "new", "new", undefined]
      const load = Effect.suspend(() => {
        const ca = loads.shift()
        return ca === undefined ? Effect.fail("half written") : Effect.succeed({ ca })
      })
      const renewals: Array<string> = []
      const onRenewal = ({ ca }: { readonly ca: string }) => Effect.sync(() => void renewals.push(ca))
      const { effect, lines } = logged(reloadCertificates({ peer: "etcd", initial: { ca: "old" }, load, onRenewal }))
      yield* effect
      yield* TestClock.adjust("30 seconds")
      const problem = "The new certificates for etcd are not used, and the previous ones stay: half written"
      assert.deepStrictEqual(renewals, ["new"])
      assert.deepStrictEqual(lines, [problem, "The certificates for etcd were renewed", problem])
    }))
})
