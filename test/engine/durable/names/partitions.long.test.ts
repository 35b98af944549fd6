// Durable names while nodes or the store can't reach each other.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { clusterOn, crashAll, messageOf, Room, type RoomCluster, Sleeper, startLater, Stores } from "./rooms.ts"

const HALL = "hall@a"
const sleeper = Sleeper as unknown as typeof Room

const say = (cluster: RoomCluster, id: string, line: string, type = Room) =>
  cluster.ask(id, (rooms) => rooms.client(type, HALL).Say({ line }))
const linesOf = (cluster: RoomCluster, id: string, type = Room) =>
  cluster.get(id, (rooms) => rooms.client(type, HALL).Lines())

/** A cluster in which only the store knows the room. */
const withSleeping = async (stores: Stores, type = Room): Promise<RoomCluster> => {
  const before = clusterOn(stores)
  await before.form("a", "b")
  await before.get("a", (rooms) => rooms.register(HALL, type, {}))
  assert.isTrue(Exit.isSuccess(await say(before, "b", "before", type)))
  crashAll(before)
  const after = clusterOn(stores, { seed: 2 })
  await startLater(after, 3_600_000, "a", "b", "c", "d")
  return after
}

describe("a network partition", { timeout: TIMEOUT_MS }, () => {
  it("lets both sides wake a process, and the instance that remains has every acknowledged change", async () => {
    const cluster = await withSleeping(new Stores())
    await cluster.part(["a", "b"], ["c", "d"])
    const [one, other] = [await say(cluster, "b", "one side"), await say(cluster, "d", "other side")]
    assert.deepStrictEqual(cluster.running("a", "b").length + cluster.running("c", "d").length, 2)
    // the store keeps the copy that wrote first
    assert.isTrue(Exit.isSuccess(one) || Exit.isSuccess(other))
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1)
    const lines = await linesOf(cluster, "c")
    for (const [exit, line] of [[one, "one side"], [other, "other side"]] as const) {
      if (Exit.isSuccess(exit)) assert.include(lines, line)
    }
    assert.isTrue(Exit.isSuccess(await say(cluster, "d", "together")))
  })

  it("closes an outdated instance at its first change, and its side waits while the other side uses the process", async () => {
    const cluster = await withSleeping(new Stores())
    assert.isTrue(Exit.isSuccess(await say(cluster, "b", "together")))
    await cluster.part(["a", "b"], ["c", "d"])
    assert.isTrue(Exit.isSuccess(await say(cluster, "d", "kept")))
    const beganMs = cluster.nowMs
    assert.match(messageOf(await say(cluster, "b", "unknown")), /OutcomeUnknown/)
    assert.isBelow(cluster.nowMs - beganMs, 1000)
    const error = await cluster.get("b", (rooms) => Effect.flip(rooms.client(Room, HALL).Lines()))
    assert.deepInclude(error, { code: "Timeout", mayHaveRun: false })
    assert.include(error.message, "which this node can't reach")
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1)
    assert.deepStrictEqual(await linesOf(cluster, "c"), ["before", "together", "kept"])
    assert.isTrue(Exit.isSuccess(await say(cluster, "b", "again")))
  })

  it("does not bring back a process that one side has deleted, even if the other is then lost", async () => {
    const stores = new Stores()
    const cluster = await withSleeping(stores)
    await say(cluster, "a", "awake")
    await cluster.part(["a", "b"], ["c", "d"])
    assert.isTrue(Exit.isSuccess(await cluster.ask("b", (rooms) => rooms.unregister(HALL))))
    // the other side runs it, and writes at a higher epoch
    await say(cluster, "d", "late")
    crashAll(cluster)
    const last = clusterOn(stores, { seed: 3 })
    await startLater(last, 7_200_000, "a", "b")
    assert.match(messageOf(await say(last, "a", "again")), /NotRegistered/)
    assert.isTrue(Exit.isSuccess(await last.ask("a", (rooms) => rooms.register(HALL, Room, {}))))
    assert.deepStrictEqual(await linesOf(last, "b"), [])
  })

  it("doesn't lose the state of an instance that fell asleep while another ran on the other side", async () => {
    const cluster = await withSleeping(new Stores(), sleeper)
    await cluster.part(["a", "b"], ["c", "d"])
    const exits = [await say(cluster, "b", "one side", sleeper), await say(cluster, "d", "other side", sleeper)]
    await cluster.pass(5000)
    await cluster.heal()
    await cluster.pass(10_000)
    const lines = await linesOf(cluster, "c", sleeper)
    assert.include(lines, "before")
    assert.isTrue(exits.some(Exit.isSuccess))
    for (const [at, line] of ["one side", "other side"].entries()) {
      if (Exit.isSuccess(exits[at]!)) assert.include(lines, line)
    }
  })
})

describe("a store that can't be reached", { timeout: TIMEOUT_MS }, () => {
  it("makes calls, registrations and deletions fail as unavailable until it is back", async () => {
    const stores = new Stores()
    const cluster = await withSleeping(stores)
    for (const id of ["a", "b", "c", "d"]) stores.cut.add(id)
    const called = await say(cluster, "b", "away")
    assert.match(messageOf(called), /failed \(StoreUnavailable\)/)
    assert.notMatch(messageOf(called), /NotRegistered/)
    assert.strictEqual(failureOf(await cluster.ask("c", (rooms) => rooms.register("new@c", Room, {}))), "Unavailable")
    stores.cut.clear()
    assert.isTrue(Exit.isSuccess(await say(cluster, "b", "back")))
    await cluster.until("nothing is left of the registration", () => cluster.running().length === 1)
    assert.isTrue(Exit.isSuccess(await cluster.ask("c", (rooms) => rooms.register("new@c", Room, {}))))
    for (const id of ["a", "b", "c", "d"]) stores.cut.add(id)
    assert.strictEqual(failureOf(await cluster.ask("d", (rooms) => rooms.unregister("new@c"))), "Unavailable")
    stores.cut.clear()
    await cluster.get("d", (rooms) => rooms.unregister("new@c"))
    crashAll(cluster)
    const last = clusterOn(stores, { seed: 3 })
    await startLater(last, 7_200_000, "a", "b")
    assert.deepStrictEqual(await linesOf(last, "a"), ["before", "back"])
    const gone = await last.ask("a", (rooms) => rooms.client(Room, "new@c").Lines())
    assert.match(messageOf(gone), /NotRegistered/)
  })
})
