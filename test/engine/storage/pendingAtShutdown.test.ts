// A node that shuts down finishes the writes that a store has not accepted yet.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { type NameStore, SnapshotStore, SwormError } from "@sworm/sworm"
import { times } from "../../support/stubs.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"
import { clusterOn, Room, Stores } from "./names/rooms.ts"

const same = assert.deepStrictEqual

type Fault = Effect.Effect<unknown, SwormError.SnapshotStoreError>

const FAULTS: ReadonlyArray<readonly [string, Fault]> = [
  ["has got no response", Effect.never],
  ["has failed", Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is unavailable" }))]
]

/** Runs a fault before each write of a store, for as long as the test sets one. */
class FaultyWrites {
  fault: Fault | undefined
  count = 0

  wrap<A>(write: Effect.Effect<A, SwormError.SnapshotStoreError>): Effect.Effect<A, SwormError.SnapshotStoreError> {
    return Effect.suspend(() => this.fault === undefined ? write : (this.count++, Effect.andThen(this.fault, write)))
  }
}

/** Starts the node "a" with processes that have the state 7, and whose states are in a store. */
const withStoredThings = async (names: ReadonlyArray<string>) => {
  const [memory, writes] = [SnapshotStore.makeMemory(), new FaultyWrites()]
  const put: SnapshotStore.FencedSnapshots["put"] = (...args) => writes.wrap(memory.fenced!.put(...args))
  const store = { ...memory, fenced: { ...memory.fenced!, put } }
  const cluster = new EngineCluster(thingsOf(new Stage(), { snapshot: "eachCall" }), { store })
  const add = (id: string, by: number) =>
    cluster.get(id, (things) => Effect.forEach(names, (name) => things.ensure(Thing, name, { start: 0 }).Add({ by })))
  await cluster.form("a")
  await add("a", 7)
  /** Returns the states with which the names start when they are registered in a new cluster. */
  const statesAfterRestart = async () => {
    await cluster.leave("a")
    writes.fault = undefined
    await cluster.form("b")
    return await add("b", 0)
  }
  return { cluster, writes, statesAfterRestart }
}

describe.each(FAULTS)("a write that %s before its node shuts down", (_, fault) => {
  it("still deletes a durable process", async () => {
    const [stores, writes] = [new Stores(), new FaultyWrites()]
    const write: NameStore.NameStore["write"] = (records) => writes.wrap(stores.names.write(records))
    const cluster = clusterOn(stores, { names: { ...stores.names, write } })
    await cluster.form("a")
    for (const name of ["kept", "deleted"]) await cluster.get("a", (rooms) => rooms.register(name, Room, {}))
    writes.fault = fault
    cluster.begin("a", (rooms) => rooms.unregister("deleted"))
    await cluster.until("the write is pending", () => writes.count > 0)
    writes.fault = undefined
    await cluster.leave("a")
    await cluster.form("b")
    same((await cluster.get("b", (rooms) => Stream.runCollect(rooms.list()))).map(({ name }) => name), ["kept"])
  })

  it("still erases the state of a deleted process", async () => {
    const { cluster, statesAfterRestart, writes } = await withStoredThings(["x"])
    writes.fault = fault
    await cluster.get("a", (things) => things.unregister("x"))
    await cluster.until("the erasure has failed", () => cluster.world.nodes.get("a")!.machine.warnings.length > 0)
    writes.fault = undefined
    same(await statesAfterRestart(), [0])
  })
})

it("a node that shuts down erases the states of deleted processes that still wait for a slow store", async () => {
  const names = times(20, (at) => `x${at}`)
  const { cluster, statesAfterRestart, writes } = await withStoredThings(names)
  writes.fault = Effect.sleep(300)
  cluster.begin("a", (things) => things.unregisterAll(names))
  await cluster.until("the erasures have begun", () => writes.count > 0)
  same(await statesAfterRestart(), names.map(() => 0))
})

it("a node that shuts down tells its strict backend, so that the other nodes need not wait for its lease", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()), { strict: () => ({}) })
  await cluster.form("a", "b")
  await cluster.leave("b")
  await cluster.until("it has left", () => cluster.status("a", "b") === "left", 500)
})
