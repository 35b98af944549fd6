/** Rows in stores that are contended or set back. */
import { assert, describe, it } from "vitest"
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Memory, Process, SnapshotStore, Sworm } from "../../../../mod.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import { makeWorld } from "../../../support/world.ts"

type Store = SnapshotStore.SnapshotStore
const IDS = ["a", "b", "c"]

interface Variant {
  readonly storeOf?: (id: string) => Store
  readonly hasCollection?: boolean
}

/** Three nodes and the counter "x", which has counted to 5. */
const open = async ({ hasCollection, storeOf }: Variant) => {
  const success = Schema.Int
  const Counter = Process.make("Counter", {
    state: Schema.Int,
    protocol: [
      Rpc.make("Add", { success }),
      Rpc.make("Get", { success }),
      Rpc.make("Die", { success }),
      Rpc.make("Count", { success })
    ]
  })
  const numbers = hasCollection === true
    ? Collection.of(Counter, "numbers", Schema.Int, { keys: "integer" })
    : undefined
  class Counters extends Sworm.Service<Counters>()("Counters", {
    processes: [Counter],
    metadata: Schema.String,
    durable: true
  }) {}
  const live = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, self) =>
        Effect.tap(Ref.updateAndGet(self.state, (n) => n + 1), (n) => numbers?.set(self, n, n) ?? Effect.void),
      Get: (_, self) => Ref.get(self.state),
      Die: () => Effect.die("ordered"),
      Count: (_, self) => Effect.map(numbers!.list(self, {}), ({ entries }) => entries.length)
    }
  })
  const { exitOn, form, pass, world } = makeWorld({
    seed: 1,
    node: (id, seeds, _, stores) =>
      Counters.layer.pipe(
        Layer.provide(live),
        Layer.provideMerge(Memory.layerNode({ id, seeds })),
        Layer.provide(storeOf === undefined ? Layer.empty : Layer.succeed(SnapshotStore.SnapshotStore)(storeOf(id))),
        Layer.provide(stores.layer)
      )
  })
  const start = (id: string) => world.start(id, IDS.filter((other) => other !== id))
  const on = async <A>(
    id: string,
    use: (counters: Counters["Service"]) => Effect.Effect<A, unknown>
  ): Promise<A | undefined> => {
    const exit = await exitOn(id, Effect.flatMap(Counters, use))
    return exit?._tag === "Success" ? exit.value : undefined
  }
  const call = (id: string, tag: "Add" | "Get" | "Die" | "Count") =>
    on(id, (counters) => counters.client(Counter, "x")[tag]())
  await form(IDS)
  const holder = (await on("a", (counters) => counters.register("x", Counter, {}, { metadata: "open" })))!.node
  for (let n = 0; n < 5; n++) await call(holder, "Add")
  return { Counter, Counters, world, pass, start, on, call, holder, others: IDS.filter((id) => id !== holder) }
}

const slowStore = (): Store => {
  const store = SnapshotStore.makeMemory()
  const slow =
    <Args extends Array<unknown>, A, E>(request: (...args: Args) => Effect.Effect<A, E>) => (...args: Args) =>
      Effect.tap(Effect.delay(request(...args), 10), () => Effect.sleep(10))
  return { ...store, get: slow(store.get), commit: slow(store.commit), fence: slow(store.fence) }
}

describe("the stored snapshot of a process", () => {
  it("is taken over by the new instance although an isolated old instance keeps writing", async () => {
    const store = slowStore()
    const { Counter, Counters, call, holder, others, pass, world } = await open({ storeOf: () => store })
    let acknowledged = 0
    const add = Effect.flatMap(Counters, (counters) => counters.client(Counter, "x").Add())
    world.run(holder, Effect.forever(Effect.catch(Effect.map(add, (n) => acknowledged = n), () => Effect.sleep(100))))
    world.network.partition([holder], others)
    await pass(10_000)
    assert.isAbove(acknowledged, 50)
    assert.deepStrictEqual([await call(others[0]!, "Add"), await call(others[1]!, "Add")], [
      acknowledged + 1,
      acknowledged + 2
    ])
  })

  it("includes metadata that is set while the process is paused after crashes", async () => {
    const { call, holder, on, pass, start, world } = await open({})
    for (let n = 0; n < 30; n++) await call(holder, "Die")
    assert.isUndefined(await call(holder, "Get"))
    await on(holder, (counters) => counters.setMetadata("x", "blocked"))
    for (const id of IDS) world.crash(id)
    IDS.forEach(start)
    await pass(8000)
    assert.strictEqual(await call("a", "Get"), 5)
    assert.strictEqual(
      Option.getOrThrow((await on("a", (counters) => counters.running().entry("x")))!).metadata,
      "blocked"
    )
  })

  it("accepts collection writes again once a node that uses a different store has left", async () => {
    const store = SnapshotStore.makeMemory()
    const storeOf = (id: string): Store => id === "d" ? SnapshotStore.makeMemory() : store
    const { call, holder, pass, start, world } = await open({ hasCollection: true, storeOf })
    start("d")
    await pass(1000)
    world.crash("d")
    await pass(15_000)
    assert.deepStrictEqual([await call(holder, "Add"), await call(holder, "Count")], [6, 6])
  })

  it("matches its collection entries after a failover during an outage, in which a node has joined", async () => {
    const { Counter, Counters, call, holder, others, pass, start, world } = await open({ hasCollection: true })
    for (const node of [holder, "d"]) world.stores.change({ away: "refusing" }, { node, store: "snapshots" })
    world.run(holder, Effect.flatMap(Counters, (counters) => counters.client(Counter, "x").Add()))
    await pass(100)
    start("d")
    await pass(3000)
    world.crash(holder)
    await pass(10_000)
    world.stores.heal()
    await pass(10_000)
    assert.deepStrictEqual([await call(others[0]!, "Get"), await call(others[0]!, "Count")], [5, 5])
  })

  it.each([[false, 7], [true, 5]])(
    "that reverts to an older version also reverts the running process only if it has collections (%s)",
    async (hasCollection, count) => {
      const store = SnapshotStore.makeMemory()
      const { call, holder, pass } = await open({ hasCollection, storeOf: () => store })
      const old = Effect.runSync(store.get("Counters", "x"))!
      const { id, version } = decodeRow(old).head
      await call(holder, "Add")
      Effect.runSync(
        Effect.andThen(
          store.remove("Counters", "x"),
          store.commit({ sworm: "Counters", name: "x", version, id, over: undefined, data: old, items: [] })
        )
      )
      await call(holder, "Add")
      await pass(3000)
      assert.strictEqual(await call(holder, "Get"), count)
    }
  )
})
