// Nightly only.
// Logins to etcd: in memory, and on servers with both kinds of tokens.
import { assert, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { type EtcdOptions, make } from "../../../adapters/etcd/client.ts"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import type { EtcdError } from "../../../adapters/etcd/EtcdError.ts"
import * as Memory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { withOpenssl } from "../../support/certificates.ts"
import { type Need, needing } from "../../support/needs.ts"
import { brief, fails, watching } from "./contract.ts"
import { administer } from "./administer.ts"
import { startServers, withEtcd } from "./servers.ts"

interface Bed {
  readonly client: (auth?: EtcdOptions["auth"]) => Effect.Effect<EtcdClient, EtcdError, Scope.Scope>
  /** Enables authentication, with the user "root" and the password "toor". */
  readonly enable: Effect.Effect<void, unknown>
  /** Adds a user. */
  readonly add: (name: string, password: string) => Effect.Effect<void, unknown>
}

const root = { user: "root", password: "toor" }

const inMemory: Effect.Effect<Bed, unknown, Scope.Scope> = Effect.map(Memory.make, (memory) => {
  const passwords: Record<string, string> = { root: "toor" }
  const enable = Effect.suspend(() => memory.users({ ...passwords }))
  return {
    client: (auth) => memory.client({ auth }),
    enable,
    add: (name, password) => Effect.andThen(Effect.sync(() => void (passwords[name] = password)), enable)
  }
})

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
  ["in memory", [], inMemory],
  ["on a server", [withEtcd], onServer([])],
  ["on a server with signed tokens", [withEtcd, withOpenssl], Effect.flatMap(signed, onServer)]
]

for (const [name, needs, starting] of beds) {
  needing(...needs).describe(`users of etcd, ${name}`, () => {
    it.live("can log in before authentication is enabled, and are checked from then on", () =>
      Effect.gen(function* () {
        const bed = yield* starting
        const client = yield* bed.client(root)
        yield* client.put("a", "1")
        const seen = yield* watching(client.watch({ key: "a" }))
        yield* waitUntil("the watch is there", () => seen.batches.length === 1)
        yield* bed.enable
        yield* client.put("a", "2")
        // passwords from files end with a line break
        assert.isDefined(yield* (yield* bed.client({ ...root, password: "toor\n" })).get("a"))
        yield* bed.add("ann", "with a line break\n")
        const ann = yield* Effect.result((yield* bed.client({ user: "ann", password: "with a line break\n" })).get("a"))
        // a user without a role may read nothing
        assert.isTrue(ann._tag === "Success" || ann.failure.reason === "PermissionDenied")
        yield* waitUntil("it sees", () => seen.events().length === 1)
        yield* fails((yield* bed.client()).put("a", "3"), "Unauthenticated")
        for (const wrong of [{ ...root, password: "root" }, { ...root, user: "nobody" }]) {
          yield* fails((yield* bed.client(wrong)).put("a", "3"), "Unauthenticated")
        }
        assert.strictEqual((yield* client.get("a"))?.version, 2)
      }))

    it.live("can be added while others are connected", () =>
      Effect.gen(function* () {
        const bed = yield* starting
        yield* bed.enable
        const client = yield* bed.client(root)
        const { id: lease } = yield* client.grant(60)
        const seen = yield* watching(client.watch({ key: "a" }))
        yield* waitUntil("the watch is there", () => seen.batches.length === 1)
        for (const user of ["ann", "bob", "cid"]) {
          yield* bed.add(user, "secret")
          yield* client.keepAlive(lease)
          yield* client.put("a", user, { lease })
          const late = yield* watching(client.watch({ key: "a" }))
          yield* bed.add(`${user}2`, "secret")
          const later = yield* watching(client.watch({ key: "a" }))
          yield* waitUntil("all watches are there", () => [late, later].every(({ batches }) => batches.length > 0))
        }
        yield* waitUntil("it has seen all", () => seen.events().length === 3 || seen.error() !== undefined)
        assert.isUndefined(seen.error())
        assert.deepStrictEqual(brief(seen.events(), ""), ["put a ann", "put a bob", "put a cid"])
      }))
  })
}
