// Durable names while nodes or stores can't reach each other.
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { failureOf } from "../testCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { crashAll, messageOf, Room, type RoomTown, Sleeper, startLater, Stores, townOn } from "./rooms.ts"

const HALL = "hall@a"
const sleeper = Sleeper as unknown as typeof Room

const say = (town: RoomTown, id: string, line: string, type = Room) =>
  town.ask(id, (rooms) => rooms.client(type, HALL).Say({ line }))
const linesOf = (town: RoomTown, id: string, type = Room) => town.get(id, (rooms) => rooms.client(type, HALL).Lines())

/** A cluster in which only the store knows the room. */
const withSleeping = async (stores: Stores, type = Room): Promise<RoomTown> => {
  const before = townOn(stores)
  await before.form("a", "b")
  await before.get("a", (rooms) => rooms.register(HALL, type, {}))
  assert.isTrue(Exit.isSuccess(await say(before, "b", "before", type)))
  crashAll(before)
  const after = townOn(stores, { seed: 2 })
  await startLater(after, 3_600_000, "a", "b", "c", "d")
  return after
}

describe("a network partition", { timeout: TIMEOUT_MS }, () => {
  it("lets both sides wake a name, and merges what they had", async () => {
    const town = await withSleeping(new Stores())
    await town.part(["a", "b"], ["c", "d"])
    const [one, other] = [await say(town, "b", "one side"), await say(town, "d", "other side")]
    assert.deepStrictEqual(town.running("a", "b").length + town.running("c", "d").length, 2)
    // the store keeps the copy that wrote first
    assert.isTrue(Exit.isSuccess(one) || Exit.isSuccess(other))
    await town.heal()
    await town.until("one copy is left", () => town.running().length === 1)
    const lines = await linesOf(town, "c")
    for (const [exit, line] of [[one, "one side"], [other, "other side"]] as const) {
      if (Exit.isSuccess(exit)) assert.include(lines, line)
    }
    assert.isTrue(Exit.isSuccess(await say(town, "d", "together")))
  })

  it("lets a copy that the store has replaced answer until it heals, and acknowledge no change", async () => {
    const town = await withSleeping(new Stores())
    assert.isTrue(Exit.isSuccess(await say(town, "b", "together")))
    await town.part(["a", "b"], ["c", "d"])
    assert.isTrue(Exit.isSuccess(await say(town, "d", "kept")))
    const beganMs = town.nowMs
    assert.match(messageOf(await say(town, "b", "unknown")), /OutcomeUnknown/)
    assert.deepStrictEqual(await linesOf(town, "b"), ["before", "together"], "the refused change is undone")
    assert.match(messageOf(await say(town, "b", "unknown, too")), /OutcomeUnknown/)
    assert.isBelow(town.nowMs - beganMs, 2000)
    await town.heal()
    await town.until("one copy is left", () => town.running().length === 1)
    assert.includeMembers([...await linesOf(town, "c")], ["before", "together", "kept"])
    assert.isTrue(Exit.isSuccess(await say(town, "b", "again")))
  })

  it("does not bring back a name that one side has ended, also if the other is then lost", async () => {
    const stores = new Stores()
    const town = await withSleeping(stores)
    await say(town, "a", "awake")
    await town.part(["a", "b"], ["c", "d"])
    assert.isTrue(Exit.isSuccess(await town.ask("b", (rooms) => rooms.unregister(HALL))))
    // the other side runs it, and writes at a higher epoch
    await say(town, "d", "late")
    crashAll(town)
    const last = townOn(stores, { seed: 3 })
    await startLater(last, 7_200_000, "a", "b")
    assert.match(messageOf(await say(last, "a", "again")), /NotRegistered/)
    assert.isTrue(Exit.isSuccess(await last.ask("a", (rooms) => rooms.register(HALL, Room, {}))))
    assert.deepStrictEqual(await linesOf(last, "b"), [])
  })

  it("finds a copy that slept while another ran behind the partition", async () => {
    const town = await withSleeping(new Stores(), sleeper)
    await town.part(["a", "b"], ["c", "d"])
    const exits = [await say(town, "b", "one side", sleeper), await say(town, "d", "other side", sleeper)]
    await town.pass(5000)
    await town.heal()
    await town.pass(10_000)
    const lines = await linesOf(town, "c", sleeper)
    assert.include(lines, "before")
    assert.isTrue(exits.some(Exit.isSuccess))
    for (const [at, line] of ["one side", "other side"].entries()) {
      if (Exit.isSuccess(exits[at]!)) assert.include(lines, line)
    }
  })
})

describe("a store that can't be reached", { timeout: TIMEOUT_MS }, () => {
  it("makes calls, registrations and ends fail as unavailable, and works again afterwards", async () => {
    const stores = new Stores()
    const town = await withSleeping(stores)
    for (const id of ["a", "b", "c", "d"]) stores.cut.add(id)
    const called = await say(town, "b", "away")
    assert.match(messageOf(called), /failed \(Timeout\): a store is unavailable/)
    assert.notMatch(messageOf(called), /NotRegistered/)
    assert.strictEqual(failureOf(await town.ask("c", (rooms) => rooms.register("new@c", Room, {}))), "Unavailable")
    stores.cut.clear()
    assert.isTrue(Exit.isSuccess(await say(town, "b", "back")))
    await town.until("nothing is left of the registration", () => town.running().length === 1)
    assert.isTrue(Exit.isSuccess(await town.ask("c", (rooms) => rooms.register("new@c", Room, {}))))
    for (const id of ["a", "b", "c", "d"]) stores.cut.add(id)
    assert.strictEqual(failureOf(await town.ask("d", (rooms) => rooms.unregister("new@c"))), "Unavailable")
    stores.cut.clear()
    await town.pass(5000)
    crashAll(town)
    const last = townOn(stores, { seed: 3 })
    await startLater(last, 7_200_000, "a", "b")
    assert.deepStrictEqual(await linesOf(last, "a"), ["before", "back"])
    const gone = await last.ask("a", (rooms) => rooms.client(Room, "new@c").Lines())
    assert.match(messageOf(gone), /NotRegistered/)
  })
})
