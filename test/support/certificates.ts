/** Creates certificates for tests with `openssl`, in a folder that is deleted with the scope. */
import { Effect, type Scope } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { Need } from "./needs.ts"

export const hasOpenssl: boolean = spawnSync("openssl", ["version"], { timeout: 10_000 }).status === 0
export const withOpenssl: Need = { isMet: hasOpenssl, otherwise: 'no "openssl" in PATH: install it' }

const openssl = (...args: ReadonlyArray<string>): void => {
  const { status, stderr } = spawnSync("openssl", args, { timeout: 20_000, encoding: "utf8" })
  if (status !== 0) throw new Error(`openssl ${args[0]}: ${stderr}`)
}

const newKey = ["-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"] as const

export interface Certificates {
  readonly path: (name: string) => string
  /** `ca.pem`, `other.pem`; of `ca`: `server.pem`, `server.key`, `client.pem`, `client.key`. */
  readonly pem: (name: string) => string
}

export const folder: Effect.Effect<string, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-test-"))),
  (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
)

/** Two authorities, and certificates of the first one for a server at 127.0.0.1 and for a client. */
export const certificates: Effect.Effect<Certificates, never, Scope.Scope> = Effect.map(folder, (directory) => {
  const path = (name: string): string => join(directory, name)
  const files = (name: string, kind: string) => ["-keyout", path(`${name}.key`), "-out", path(`${name}.${kind}`)]
  for (const ca of ["ca", "other"]) {
    openssl("req", "-x509", ...newKey, "-days", "2", ...files(ca, "pem"), "-subj", `/CN=${ca}`)
  }
  writeFileSync(path("ext"), "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n")
  const signing = ["-CA", path("ca.pem"), "-CAkey", path("ca.key"), "-CAcreateserial", "-days", "2"]
  for (const name of ["server", "client"]) {
    openssl("req", "-new", ...newKey, ...files(name, "csr"), "-subj", `/CN=${name}`)
    openssl(
      "x509",
      "-req",
      "-in",
      path(`${name}.csr`),
      ...signing,
      "-extfile",
      path("ext"),
      "-out",
      path(`${name}.pem`)
    )
  }
  return { path, pem: (name) => readFileSync(path(name), "utf8") }
})
