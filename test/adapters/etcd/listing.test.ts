// Reading all keys in pages, while the lease is renewed.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, References } from "effect"
import { Membership } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { listAll } from "../../../src/membership/strict/listAll.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const KEYS = { from: "a/", to: "a0" }
const names = Array.from({ length: 23 }, (_, at) => `a/${String(at).padStart(2, "0")}`)

const filled = Effect.gen(function* () {
  const client = yield* (yield* EtcdMemory.make).client()
  for (const name of names) yield* client.put(name, "old")
  return client
})

const tooLarge = new Etcd.EtcdError({
  reason: "TooLarge",
  operation: "read",
  endpoint: "memory",
  detail: "an answer of more than 3 keys",
  isUnknown: false
})

describe("a listing in pages", () => {
  it.effect("shows one revision, whatever is written between the pages", () =>
    Effect.gen(function* () {
      const client = yield* filled
      const { revision } = yield* client.get(names[0]!).pipe(Effect.andThen(client.range(KEYS)))
      let pages = 0
      const range: typeof client.range = (keys, options) =>
        Effect.tap(client.range(keys, options), () => {
          pages++
          const at = (pages * 7) % names.length
          return Effect.andThen(client.put(names[at]!, "new"), client.deleteRange({ key: names[at + 1] ?? "a/" }))
        })
      const listed = yield* listAll({ range }, KEYS, 4)
      assert.strictEqual(pages, 6)
      assert.deepStrictEqual([listed.revision, listed.count], [revision, names.length])
      assert.deepStrictEqual(listed.kvs.map(({ key }) => key), names)
      assert.isTrue(listed.kvs.every(({ value }) => new TextDecoder().decode(value) === "old"))
      assert.isEmpty((yield* listAll(client, { from: "b/", to: "b0" })).kvs)
    }).pipe(Effect.scoped))

  it.effect("uses smaller pages after a response that was too large, down to one key", () =>
    Effect.gen(function* () {
      const client = yield* filled
      const upTo = (max: number): Pick<typeof client, "range"> => ({
        range: (keys, options) => (options?.limit ?? 0) > max ? Effect.fail(tooLarge) : client.range(keys, options)
      })
      assert.lengthOf((yield* listAll(upTo(3), KEYS)).kvs, names.length)
      assert.strictEqual((yield* Effect.flip(listAll(upTo(0), KEYS))).reason, "TooLarge")
    }).pipe(Effect.scoped))

  itVirtual("may take longer than a lease, without ending the node's membership", () =>
    Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const slowClient = Effect.map(etcd.client({ name: "a" }), (client) => ({
        ...client,
        range: (...[keys, options]: Parameters<typeof client.range>) =>
          Effect.delay(client.range(keys, options), "3 seconds")
      }))
      const harness = yield* harnessOn(() => slowClient, { leaseTtl: "2 seconds" })
      const { services } = yield* harness.start({ id: "a", seeds: [] })
      const { members } = Context.get(services, Membership.Membership)
      const isSynced = Effect.map(members, (all) => all.some(({ id, synced }) => id === "a" && synced))
      yield* waitUntil("it takes part", isSynced)
    }).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "None")))
})
