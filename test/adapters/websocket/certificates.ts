/** Certificates that tests create themselves. Needs `openssl`. */
import { Effect, type Scope } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/** A directory that goes with the scope. */
export const aDirectory: Effect.Effect<string, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-tls-"))),
  (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
)

export interface Issued {
  readonly cert: string
  readonly key: string
}

export interface Wanted {
  readonly name?: string
  readonly days?: number
  readonly use?: string
  /** Options of `openssl req` for the key. */
  readonly newKey?: ReadonlyArray<string>
}

export interface Authority {
  readonly ca: string
  readonly issue: (options?: Wanted) => Issued
  /** Returns another certificate of the same authority, with the same key, valid for so many days. */
  readonly lasting: (days: number) => string
  /** An authority whose certificate this one has signed. */
  readonly below: (days?: number) => Authority
}

const ellipticKey = ["-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"] as const

export const anAuthority: Effect.Effect<Authority, never, Scope.Scope> = Effect.map(aDirectory, (directory) => {
  const openssl = (...args: ReadonlyArray<string>): void => {
    const { status, stderr } = spawnSync("openssl", args, { cwd: directory, timeout: 20_000, encoding: "utf8" })
    if (status !== 0) throw new Error(`openssl ${args[0]}: ${stderr}`)
  }
  const pem = (name: string): string => readFileSync(join(directory, name), "utf8")
  const sign = (name: string, days: number, ext: string, ...by: ReadonlyArray<string>): string => {
    openssl("x509", "-req", "-in", `${name}.csr`, ...by, "-days", String(days), "-extfile", ext, "-out", `${name}.crt`)
    return pem(`${name}.crt`)
  }
  writeFileSync(join(directory, "authority"), "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n")
  openssl("req", "-x509", ...ellipticKey, "-days", "300", "-keyout", "ca.key", "-out", "ca.crt", "-subj", "/CN=ca")
  let count = 0
  const of = (ca: string): Authority => {
    const byThis = ["-CA", `${ca}.crt`, "-CAkey", `${ca}.key`, "-CAcreateserial"]
    return {
      ca: pem(`${ca}.crt`),
      issue: ({ days = 30, name = "prod.sworm", newKey = ellipticKey, use = "serverAuth,clientAuth" } = {}) => {
        writeFileSync(join(directory, "ext"), `subjectAltName=DNS:node-1,DNS:${name}\nextendedKeyUsage=${use}\n`)
        openssl("req", "-new", ...newKey, "-keyout", "node.key", "-out", "node.csr", "-subj", "/CN=node")
        return { cert: sign("node", days, "ext", ...byThis), key: pem("node.key") }
      },
      lasting: (days) => {
        openssl("req", "-new", "-key", `${ca}.key`, "-out", "again.csr", "-subj", `/CN=${ca}`)
        return sign("again", days, "authority", "-signkey", `${ca}.key`)
      },
      below: (days = 200) => {
        const name = `below-${++count}`
        openssl("req", "-new", ...ellipticKey, "-keyout", `${name}.key`, "-out", `${name}.csr`, "-subj", `/CN=${name}`)
        sign(name, days, "authority", ...byThis)
        return of(name)
      }
    }
  }
  return of("ca")
})
