// Nightly only.
// Logins to etcd servers with both kinds of tokens.
import { Effect, type Scope } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { make } from "../../../adapters/etcd/client.ts"
import { withOpenssl } from "../../support/certificates.ts"
import { type Need, needing } from "../../support/needs.ts"
import { administer } from "./administer.ts"
import { type Bed, testLogins } from "./logins.ts"
import { startServers, withEtcd } from "./servers.ts"

const onServer = (flags: ReadonlyArray<string>): Effect.Effect<Bed, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const { endpoints: [endpoint = ""] } = yield* startServers({ flags })
    const as = (path: string, body: unknown, token?: string) => administer(endpoint, path, body, token)
    return {
      client: (auth) => make({ endpoints: [endpoint], auth }),
      enable: Effect.gen(function* () {
        yield* as("/v3/auth/user/add", { name: "root", password: "toor" })
        yield* as("/v3/auth/user/grant", { user: "root", role: "root" })
        yield* as("/v3/auth/enable", {})
      }),
      add: (name, password) =>
        Effect.gen(function* () {
          const { token } = yield* as("/v3/auth/authenticate", { name: "root", password: "toor" })
          yield* as("/v3/auth/user/add", { name, password }, token)
        })
    }
  })

/** Enables signed tokens, which contain the revision of the users: each change of users invalidates them. */
const signed = Effect.gen(function* () {
  const directory = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-jwt-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
  )
  const [secret, open] = [join(directory, "key.pem"), join(directory, "public.pem")]
  spawnSync("openssl", ["genrsa", "-out", secret, "2048"], { timeout: 20_000 })
  spawnSync("openssl", ["rsa", "-in", secret, "-pubout", "-out", open], { timeout: 20_000 })
  return ["--auth-token", `jwt,pub-key=${open},priv-key=${secret},sign-method=RS256,ttl=10m`]
})

const beds: ReadonlyArray<
  readonly [name: string, needs: ReadonlyArray<Need>, bed: Effect.Effect<Bed, unknown, Scope.Scope>]
> = [
  ["on a server", [withEtcd], onServer([])],
  ["on a server with signed tokens", [withEtcd, withOpenssl], Effect.flatMap(signed, onServer)]
]

for (const [name, needs, starting] of beds) {
  needing(...needs).describe(`users of etcd, ${name}`, () => testLogins(starting))
}
