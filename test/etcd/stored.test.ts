// `stored` lists the same names on a strict backend as on gossip, from the registry and from a store beside it.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer, Schema, Scope, Stream } from "effect"
import { Membership, Memory, Process, Registry, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import { Buffer } from "node:buffer"
import { ColdStorageThreshold, CoolAfterMs } from "../../src/node/directory/coldStorageManager.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Lot = Process.make("Lot", { protocol: [] })
const Hall = Process.make("Hall", { protocol: [] })
const metadata = Schema.Struct({ price: Schema.BigInt })
class Lots extends Sworm.Service<Lots>()("Lots", { processes: [Lot, Hall], names: "durable", metadata }) {}
const implementation = { init: () => Effect.void, handlers: {} }
const Hosting = Lots.layer.pipe(Layer.provide([Lots.toLayer(Lot, implementation), Lots.toLayer(Hall, implementation)]))

const inOrder = (names: ReadonlyArray<string>) =>
  names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
const namesOf = <E>(entries: Stream.Stream<{ readonly name: string }, E>) =>
  Stream.runCollect(Stream.map(entries, ({ name }) => name))

const partsOf = (context: Context.Context<Lots | Registry.Registry>) => ({
  lots: Context.get(context, Lots),
  stored: Context.get(context, Registry.Registry).stored!
})

/** Returns a function that starts the nodes of one cluster. */
const onEtcd = Effect.gen(function* () {
  const etcd = yield* Etcd.EtcdMemory.make
  const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis" }))
  return Effect.fnUntraced(function* (id: string, app: Layer.Layer<Lots, never, Sworm.Backend> = Hosting) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const { kill, services } = yield* Scope.provide(harness.start({ id, seeds: [] }), scope)
    yield* Context.get(services, Membership.Membership).awaitSynced
    const layer = Layer.fresh(Layer.provideMerge(app, Layer.succeedContext(services)))
    return { ...partsOf(yield* Layer.buildWithScope(layer, scope)), kill: kill! }
  })
})

const backends = {
  gossip: Effect.map(Layer.build(Layer.fresh(Layer.provideMerge(Hosting, Memory.layerTest))), partsOf),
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
        yield* lots.adopt("socket")
        for (const name of ["a", "b", "c"]) {
          yield* Effect.andThen(lots.register(name, Lot, {}), lots.unregister(name))
        }
        yield* Effect.sleep("3 seconds")

        const all = inOrder([...names, "hall"])
        assert.deepStrictEqual(yield* namesOf(lots.stored()), all)
        assert.deepStrictEqual(yield* namesOf(lots.stored({ prefix: "lot/" })), all.slice(2, 6))
        assert.deepStrictEqual(yield* Stream.runCollect(lots.stored({ group: "open", prefix: "v" })), [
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
        assert.deepStrictEqual(yield* namesOf(lots.stored({ where })), ["Lot", "lot/2"])
        assert.deepStrictEqual(yield* namesOf(lots.stored({ type: "Hall" })), ["hall"])
        assert.deepStrictEqual(
          yield* Effect.forEach(
            [undefined, { group: "open" }, { group: "open", where }, { type: "None" }],
            lots.countStored
          ),
          [7, 2, 1, 0]
        )
      }))
  })
}

describe("on a strict backend", () => {
  itVirtual(
    "names that wait for a node are listed, and counting them fails on a node without a lease",
    () =>
      Effect.gen(function* () {
        const start = yield* onEtcd
        const [host, caller] = [yield* start("a"), yield* start("b", Lots.layerClient)]
        for (const name of ["vase", "lamp"]) yield* host.lots.register(name, Lot, {})
        yield* host.lots.join("open", "vase")
        yield* Effect.andThen(host.kill, Effect.sleep("10 seconds"))
        const listed = yield* Stream.runCollect(caller.lots.stored())
        assert.deepStrictEqual(listed.map(({ isAsleep, name }) => [name, isAsleep]), [["lamp", true], ["vase", true]])
        assert.deepStrictEqual(yield* namesOf(caller.lots.stored({ group: "open" })), ["vase"])
        assert.include((yield* Effect.flip(host.lots.countStored())).message, "has no lease")
        assert.include((yield* Effect.flip(caller.stored.page("Ltos"))).message, "no node that keeps")
      })
  )

  itVirtual("a page is complete although 850 deleted names precede it", () =>
    Effect.gen(function* () {
      const { lots, stored } = yield* (yield* onEtcd)("a")
      const names = Array.from({ length: 900 }, (_, at) => `lot ${String(at * 7 % 900).padStart(3, "0")}`)
      yield* lots.registerAll(Lot, names.map((name) => ({ name, args: {} })))
      const all = inOrder(names)
      assert.deepStrictEqual(yield* namesOf(lots.stored()), all)
      yield* lots.unregisterAll(all.slice(0, 850))
      assert.deepStrictEqual((yield* stored.page("Lots")).map(({ name }) => name), all.slice(850))
    }))
})
