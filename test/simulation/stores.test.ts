/** The simulated stores keep the contracts of real ones, and fail as they are told to. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Exit, Layer, Stream } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import type { SharedStore, WatchBatch } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { ITEMS } from "../../src/model/rows/transactions.ts"
import { calm, inflict } from "../support/faultScripts.ts"
import { makeWorld } from "../support/world.ts"

type Use<A> = (stores: Simulation.NodeStores) => Effect.Effect<A, unknown>

/** A world of the nodes "a" and "b", which only use stores. */
const twoNodes = async () => {
  const { pass, world } = makeWorld<never>({ seed: 1, node: () => Layer.empty, promises: false })
  const begin = <A>(node: string, use: Use<A>) => world.run(node, use(world.stores.of(world.nodes.get(node)!.machine)))!
  const exitOf = async <A>(node: string, use: Use<A>): Promise<Exit.Exit<A, unknown>> => {
    const running = begin(node, use)
    await pass(60_000, () => running.exit !== undefined)
    return running.exit!
  }
  const ask = async <A>(node: string, use: Use<A>): Promise<A> => Effect.runSync(await exitOf(node, use))
  for (const id of ["a", "b"]) world.start(id, [])
  await pass(1)
  return { world, pass, begin, exitOf, ask }
}

const ONE = Uint8Array.of(1)
const put: Use<void> = ({ snapshots }) => snapshots.put("S", "ada", ONE)
const get: Use<Uint8Array | undefined> = ({ snapshots }) => snapshots.get("S", "ada")

describe("the simulated stores of rows and names", () => {
  it("lose the latest writes with each failover to a standby, and keep the earlier ones", async () => {
    const { ask, pass, world } = await twoNodes()
    const failOver = world.stores.addStandby()
    await ask("a", put)
    for (const value of [2, 3]) {
      await pass(5000)
      await ask("a", ({ snapshots }) => snapshots.put("S", "ada", Uint8Array.of(value)))
      assert.deepStrictEqual(await ask("b", get), Uint8Array.of(value))
      failOver(1000)
      assert.deepStrictEqual(await ask("b", get), ONE)
    }
  })

  it("behave like the store in memory in each method", async () => {
    const record = { sworm: "S", name: "ada", revision: 1, data: ONE, aliases: ["x"], groups: ["g"], dueMs: 5 }
    const row = { sworm: "S", name: "ada", version: 1, id: "x", over: undefined, data: ONE, items: [] }
    const rows = { sworm: "S", from: "", to: undefined, limit: 5 }
    const history = ({ names, ...snapshots }: SnapshotStore.SnapshotStore) =>
      Effect.all([
        snapshots.commit({ ...row, items: [["line", ONE]] }),
        snapshots.commit({ ...row, id: "y" }),
        snapshots.fence("S", "ada", 3),
        snapshots.commit({ ...row, version: 2, id: "z", over: "x" }),
        snapshots.lookUp("S", "ada", true),
        snapshots.items("S", "ada", { keys: ["line"] }),
        snapshots.firstSworm("A"),
        snapshots.removeRow("S", "ada", "y"),
        snapshots.range(rows),
        snapshots.removeRow("S", "ada", "x"),
        snapshots.range(rows),
        snapshots.removeRange({ ...rows, sworm: ITEMS }),
        snapshots.put("S", "ada", Uint8Array.of(4)),
        snapshots.get("S", "ada"),
        snapshots.remove("S", "ada"),
        snapshots.get("S", "ada"),
        names.write([{ ...record, endedMs: undefined }]),
        names.write([{ ...record, endedMs: 1 }]),
        names.withAlias("S", "x"),
        names.list("S", { group: "g", limit: 5 }),
        names.due("S", { after: { dueMs: 0, name: "" }, untilMs: 9, limit: 5 }),
        names.write([{ ...record, revision: 2, endedMs: 1 }]),
        names.read("S", ["ada", "bob"]),
        names.forget(2),
        names.read("S", ["ada"])
      ])
    const model = history(SnapshotStore.makeMemory())
    const { ask } = await twoNodes()
    assert.deepStrictEqual(await ask("a", ({ snapshots }) => history(snapshots)), Effect.runSync(model))
  })

  it.each([{ requests: 10 }, { bytes: 100_000 }])(
    "share a capacity of %j, for which no lease renewal waits",
    async (capacity) => {
      const { ask, begin, pass, world } = await twoNodes()
      const lease = await ask("a", ({ strict }) => strict.grant(5))
      world.stores.change({ capacity })
      const putLarge: Use<void> = ({ snapshots }) => snapshots.put("S", "ada", new Uint8Array(10_000))
      await ask("a", putLarge)
      const all = Array.from({ length: 15 }, () => [begin("a", putLarge), begin("b", get)]).flat()
      await pass(2020)
      await ask("a", ({ strict }) => strict.keepAlive(lease.id))
      assert.lengthOf(all.filter(({ exit }) => exit !== undefined), 20)
    }
  )

  it("can't be asked to lack transactions", () => {
    const options = { seed: 1, node: () => Layer.empty, transactions: false }
    assert.throws(() => new Simulation.World(options), /every store has transactions/)
  })

  it("execute a write whose node was killed after it had sent it", async () => {
    const { ask, begin, pass, world } = await twoNodes()
    world.stores.change({ delay: { minMs: 1000, maxMs: 1000 } }, { node: "a" })
    const writing = begin("a", put)
    await pass(10)
    world.crash("a")
    assert.isUndefined(await ask("b", get))
    await pass(3000)
    assert.deepStrictEqual(await ask("b", get), ONE)
    assert.isUndefined(writing.exit)
  })

  it.each(
    [
      [{ failures: 1 }, "notExecuted", 0],
      [{ lostAnswers: 1 }, "answerLost", 0],
      [{ away: "refusing" }, "notExecuted", 0],
      [{ away: "silent" }, "notExecuted", 10_000]
    ] as const
  )("fail with the fault %j, only in its scope and until it heals", async (condition, outcome, afterMs) => {
    const { ask, exitOf, world } = await twoNodes()
    const outcomes: Array<string> = []
    world.stores.observe((arrival) => outcomes.push(arrival.outcome))
    inflict(world, { _tag: "Store", scope: { node: "a", store: "snapshots" }, condition }, () => [])
    assert.propertyVal(await ask("a", (stores) => Effect.flip(put(stores))), "_tag", "SnapshotStoreError")
    assert.closeTo(world.timeline.nowMs, afterMs, 20)
    assert.deepStrictEqual(outcomes, [outcome])
    assert.deepStrictEqual(await ask("b", get), outcome === "answerLost" ? ONE : undefined)
    assert.strictEqual((await exitOf("a", ({ snapshots }) => snapshots.names.read("S", ["ada"])))._tag, "Success")
    calm(world)
    assert.strictEqual((await exitOf("a", put))._tag, "Success")
  })
})

describe("the simulated strict store", () => {
  const ALL = { from: "k", to: "l" }
  const keysOf = (store: SharedStore) =>
    Effect.map(store.range(ALL, { limit: 100 }), ({ kvs }) => kvs.map(({ key }) => key))
  const eventsOf = (batches: ReadonlyArray<WatchBatch>) =>
    batches.flatMap(({ events }) => events).map((event) =>
      event.type === "put" ? `put ${event.kv.key} ${event.kv.modRevision}` : `delete ${event.key} ${event.revision}`
    )

  it("evaluates conditions, and creates one revision for each transaction that changes something", async () => {
    const { ask } = await twoNodes()
    const txn = (transaction: Parameters<SharedStore["txn"]>[0]) => ask("a", ({ strict }) => strict.txn(transaction))
    const create = { when: [{ key: "k1", createRevision: 0 }], then: [{ put: "k1", value: ONE }] }
    const { revision } = await txn(create)
    const again = await txn({ ...create, otherwise: [{ range: { key: "k1" } }] })
    const kvs = [{ key: "k1", value: ONE, createRevision: revision, modRevision: revision }]
    assert.deepStrictEqual(again, { succeeded: false, revision, results: [{ revision, kvs }] })
    const compares = [
      { key: "k1", modRevision: revision },
      { key: "k1", modRevision: revision, is: "<" },
      { key: "k1", modRevision: revision + 1, is: "<" },
      { key: "k1", value: ONE },
      { key: "k2", value: ONE }
    ] as const
    const results: Array<boolean> = []
    for (const compare of compares) results.push((await txn({ when: [compare], then: [] })).succeeded)
    assert.deepStrictEqual(results, [true, false, true, true, false])
    const keys = ["k\u{10000}", "k\uffff", "l"]
    assert.strictEqual((await txn({ then: keys.map((put) => ({ put, value: "" })) })).revision, revision + 1)
    assert.deepStrictEqual(await ask("b", ({ strict }) => keysOf(strict)), ["k1", "k\uffff", "k\u{10000}"])
    await txn({ then: [{ deleteRange: { prefix: "k" } }] })
    assert.deepStrictEqual(await ask("b", ({ strict }) => keysOf(strict)), [])
  })

  it("ends a lease when nobody has renewed it for its time, and a watch delivers each change once", async () => {
    const { ask, begin, pass, world } = await twoNodes()
    const lease = (await ask("a", ({ strict }) => strict.grant(2))).id
    const leased = (key: string) => ({ put: key, value: "", options: { lease } })
    const { revision } = await ask("a", ({ strict }) => strict.txn({ then: [leased("k1"), leased("k2"), leased("x")] }))
    const batches: Array<WatchBatch> = []
    const watching = begin("b", ({ strict }) => {
      return Stream.runForEach(strict.watch(ALL, { from: revision }), (batch) => Effect.sync(() => batches.push(batch)))
    })
    await pass(1500)
    await ask("a", ({ strict }) => strict.keepAlive(lease))
    await pass(1900)
    assert.deepStrictEqual(eventsOf(batches), [`put k1 ${revision}`, `put k2 ${revision}`])
    await pass(200)
    assert.deepStrictEqual(eventsOf(batches.slice(1)), [`delete k1 ${revision + 1}`, `delete k2 ${revision + 1}`])

    const late = { then: [{ put: "k3", value: "" }, leased("k4")] }
    assert.propertyVal(await ask("a", ({ strict }) => Effect.flip(strict.txn(late))), "reason", "LeaseNotFound")
    assert.propertyVal(await ask("a", ({ strict }) => Effect.flip(strict.keepAlive(lease))), "reason", "LeaseNotFound")
    assert.deepStrictEqual(await ask("a", ({ strict }) => keysOf(strict)), [])

    world.stores.change({ away: "refusing" }, { node: "b" })
    await ask("a", ({ strict }) => strict.txn({ then: [{ put: "k5", value: "" }] }))
    await pass(100)
    assert.strictEqual(watching.exit?._tag, "Failure", "a watch that misses a change fails")
  })
})
