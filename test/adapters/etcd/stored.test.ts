// `list` and the pages of stored names have the same names on a strict backend as on gossip.
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { Memory, Registry, SnapshotStore } from "@sworm/sworm"
import { ColdStorageThreshold, CoolAfterMs } from "../../../src/node/directory/coldStorageManager.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { Hall, Hosting, inOrder, Lot, Lots, namesOf, onEtcd, partsOf } from "./storedFixtures.ts"

const backends = {
  gossip: Effect.map(
    Layer.build(Layer.fresh(Layer.provideMerge(Hosting, Layer.provide(Memory.layerTest, SnapshotStore.layerMemory)))),
    partsOf
  ),
  "a strict backend": Effect.flatMap(onEtcd, (start) => start("a")),
  "a strict backend with cold names": Effect.flatMap(onEtcd, (start) => start("a")).pipe(
    Effect.provideService(ColdStorageThreshold, 0),
    Effect.provideService(CoolAfterMs, 0)
  )
}

for (const [title, backend] of Object.entries(backends)) {
  describe(`the list of stored names on ${title}`, () => {
    itVirtual("is sorted by UTF-8, and supports pages, filters and counts", () =>
      Effect.gen(function* () {
        const { lots, stored } = yield* backend
        // UTF-16 has another order for the last two
        const names = ["vase", "lot/2", "lot/10", "Lot", "lot/\u{1f511}", "lot/\uff5e"]
        for (const [at, name] of names.entries()) {
          yield* lots.register(name, Lot, {}, { metadata: { price: BigInt(at) } })
        }
        yield* lots.register("hall", Hall, {})
        for (const name of ["vase", "lot/2", "lot/10"]) yield* lots.join("open", name)
        yield* lots.leave("open", "lot/10")
        yield* lots.alias("urn", "vase")
        for (const name of ["a", "b", "c"]) {
          yield* Effect.andThen(lots.register(name, Lot, {}), lots.unregister(name))
        }
        yield* Effect.sleep("3 seconds")

        const all = inOrder([...names, "hall"])
        assert.deepStrictEqual(yield* namesOf(lots.list()), all)
        assert.deepStrictEqual(yield* namesOf(stored.all("Lots")), all)
        assert.deepStrictEqual(yield* namesOf(lots.list({ prefix: "lot/" })), all.slice(2, 6))
        assert.deepStrictEqual(yield* Stream.runCollect(lots.list({ group: "open", prefix: "v" })), [
          {
            name: "vase",
            type: "Lot",
            metadata: { price: 0n },
            groups: ["open"],
            names: ["vase", "urn"],
            isAsleep: false
          }
        ])
        for (let at = 0; at <= all.length; at++) {
          const page = yield* stored.page("Lots", { after: all[at - 1], limit: 2 })
          assert.deepStrictEqual(page.map(({ name }) => name), all.slice(at, at + 2))
        }
        assert.deepStrictEqual([...(yield* stored.members("Lots", "open", true)).names].sort(), ["lot/2", "vase"])

        const where = ({ metadata }: Registry.DurableEntry<{ readonly price: bigint } | undefined>) =>
          metadata?.price === 1n || metadata?.price === 3n
        assert.deepStrictEqual(yield* namesOf(lots.list({ where })), ["Lot", "lot/2"])
        assert.deepStrictEqual(yield* namesOf(lots.list({ type: "Hall" })), ["hall"])
        assert.deepStrictEqual(
          yield* Effect.forEach(
            [undefined, { group: "open" }, { group: "open", where }, { type: "None" }],
            (query) => Stream.runCount(lots.list(query))
          ),
          [7, 2, 1, 0]
        )
      }))
  })
}

describe("on a strict backend", () => {
  itVirtual(
    "a listing fails without a host and on a node without a lease, and is complete with the next host",
    () =>
      Effect.gen(function* () {
        const start = yield* onEtcd
        const [host, caller] = [yield* start("a"), yield* start("b", Lots.layerClient)]
        for (const name of ["vase", "lamp"]) yield* host.lots.register(name, Lot, {})
        yield* host.lots.join("open", "vase")
        yield* Effect.andThen(host.kill, Effect.sleep("10 seconds"))
        assert.include((yield* Effect.flip(Stream.runCount(caller.lots.list()))).message, "no node that keeps")
        assert.include((yield* Effect.flip(Stream.runCount(host.lots.list()))).message, "has no lease")
        assert.include((yield* Effect.flip(caller.stored.page("Ltos"))).message, "no node that keeps")
        const next = yield* start("c")
        assert.deepStrictEqual(yield* namesOf(next.lots.list()), ["lamp", "vase"])
        assert.deepStrictEqual(yield* namesOf(next.lots.list({ group: "open" })), ["vase"])
      })
  )
})
