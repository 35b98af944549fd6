/** The tests of logins, which run on the in-memory etcd and on servers. */
import { assert, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import type { EtcdOptions } from "../../../adapters/etcd/client.ts"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import type { EtcdError } from "../../../adapters/etcd/EtcdError.ts"
import * as Memory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { brief, fails, watching } from "./contract.ts"

export interface Bed {
  readonly client: (auth?: EtcdOptions["auth"]) => Effect.Effect<EtcdClient, EtcdError, Scope.Scope>
  /** Enables authentication, with the user "root" and the password "toor". */
  readonly enable: Effect.Effect<void, unknown>
  /** Adds a user. */
  readonly add: (name: string, password: string) => Effect.Effect<void, unknown>
}

const root = { user: "root", password: "toor" }

export const inMemory: Effect.Effect<Bed, unknown, Scope.Scope> = Effect.map(Memory.make, (memory) => {
  const passwords: Record<string, string> = { root: "toor" }
  const enable = Effect.suspend(() => memory.users({ ...passwords }))
  return {
    client: (auth) => memory.client({ auth }),
    enable,
    add: (name, password) => Effect.andThen(Effect.sync(() => void (passwords[name] = password)), enable)
  }
})

export const testLogins = (starting: Effect.Effect<Bed, unknown, Scope.Scope>): void => {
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
}
