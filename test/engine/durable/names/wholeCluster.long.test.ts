// Nightly only.
// Durable names: what a new cluster finds of the last one.
import { assert, describe, it } from "@effect/vitest"
import { Exit, Stream } from "effect"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import {
  clusterOn,
  clusterOptions,
  crashAll,
  inMemory,
  messageOf,
  Room,
  type RoomCluster,
  Rooms,
  type RoomsClient,
  Sleeper,
  startLater,
  Stores,
  withoutRoom
} from "./rooms.ts"

const HALL = "hall@a"

const said = async (cluster: RoomCluster, id: string, name: string, line: string): Promise<void> => {
  const exit = await cluster.ask(id, (rooms) => rooms.client(Room, name).Say({ line }))
  assert.isTrue(Exit.isSuccess(exit), `${line}: ${JSON.stringify(exit)}`)
}
const linesOf = (cluster: RoomCluster, id: string, name: string) =>
  cluster.get(id, (rooms) => rooms.client(Room, name).Lines())

describe("a cluster with durable names that loses every node", { timeout: TIMEOUT_MS }, () => {
  it("restores its processes on first use, with state, groups, aliases and timers", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b", "c")
    await before.get("b", (rooms) => rooms.register(HALL, Room, {}, { metadata: { floor: 2 } }))
    await before.get("c", (rooms) => rooms.register("gone@b", Room, {}))
    await before.get("a", (rooms) => rooms.alias("lobby", HALL))
    await before.get("a", (rooms) => rooms.join("public", HALL))
    await said(before, "c", HALL, "hello")
    await before.get("a", (rooms) => rooms.client(Room, HALL).Arm({ afterMs: 3_660_000 }))
    await before.get("a", (rooms) => rooms.unregister("gone@b"))
    await before.pass(1000)
    crashAll(before)

    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b", "d")
    assert.deepStrictEqual(after.names("d"), [])
    const stored = await after.get("d", (rooms) => Stream.runCollect(rooms.list()))
    assert.deepStrictEqual(
      stored.map(({ groups, isAsleep, metadata, names }) => ({ groups, isAsleep, metadata, names })),
      [
        { groups: ["public"], isAsleep: true, metadata: { floor: 2 }, names: [HALL, "lobby"] }
      ]
    )
    assert.deepStrictEqual(await linesOf(after, "d", "lobby"), ["hello"])
    assert.deepStrictEqual(after.running(), [`${HALL} on a`])
    await said(after, "b", HALL, "again")
    assert.strictEqual(await after.get("b", (rooms) => rooms.publish(Room, "public", "Say", { line: "all" })), 1)
    await after.pass(61_000)
    assert.deepStrictEqual(await linesOf(after, "d", HALL), ["hello", "again", "all", "rang"])
    assert.strictEqual(failureOf(await after.ask("b", (rooms) => rooms.client(Room, "gone@b").Lines())), "CallError")
  })

  it("wakes a process whose timer came due while no node was running", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await before.get("a", (rooms) => rooms.client(Room, HALL).Arm({ afterMs: 5000 }))
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    await after.until("it runs", () => after.running().length === 1)
    await after.pass(10_000)
    assert.deepStrictEqual(await linesOf(after, "b", HALL), ["rang"])
  })

  it("keeps a group membership from an acknowledged call", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await before.get("b", (rooms) => rooms.client(Room, HALL).Join({ group: "public" }))
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    const stored = await after.get("b", (rooms) => Stream.runCollect(rooms.list({ group: "public" })))
    assert.deepStrictEqual(stored.map(({ name }) => name), [HALL])
  })

  it("does not bring back a process that stopped itself in an acknowledged call", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await before.get("b", (rooms) => rooms.client(Room, HALL).Close())
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    assert.match(messageOf(await after.ask("a", (rooms) => rooms.client(Room, HALL).Lines())), /NotRegistered/)
  })

  it("keeps a stored name taken, and `ensure` returns its existing process", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await said(before, "a", HALL, "mine")
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    assert.strictEqual(failureOf(await after.ask("b", (rooms) => rooms.register(HALL, Room, {}))), "NameTaken")
    crashAll(after)
    const last = clusterOn(stores, { seed: 3 })
    await startLater(last, 7_200_000, "a", "b")
    const ref = await last.get("b", (rooms) => rooms.whereisOrRegister(HALL, Room, {}))
    assert.strictEqual(ref.node, "a")
    assert.deepStrictEqual(await last.get("b", (rooms) => rooms.ensure(Room, HALL, {}).Lines()), ["mine"])
    const all = await last.get(
      "b",
      (rooms) => rooms.ensureAll(Room, [HALL, "new@b"].map((name) => ({ name, args: {} })))
    )
    assert.isTrue(all.every(({ exit }) => Exit.isSuccess(exit)))
    await last.get("a", (rooms) => rooms.unregister(HALL))
    await last.get("b", (rooms) => rooms.register(HALL, Room, {}))
    assert.deepStrictEqual(await linesOf(last, "a", HALL), [])
  })

  it("keeps a process whose type no node defines, until a node with that type starts", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await said(before, "a", HALL, "mine")
    crashAll(before)
    const other = new EngineCluster<Rooms, RoomsClient>(
      { service: Rooms, layer: withoutRoom },
      clusterOptions(stores, 2)
    )
    await startLater(other, 3_600_000, "a", "b")
    // its own type is unknown here, so the call names another
    const called = await other.ask("a", (rooms) => rooms.client(Sleeper as unknown as typeof Room, HALL).Lines())
    assert.match(messageOf(called), /Timeout/)
    crashAll(other)
    const after = clusterOn(stores, { seed: 3 })
    await startLater(after, 7_200_000, "a", "b")
    assert.deepStrictEqual(await linesOf(after, "b", HALL), ["mine"])
  })

  it("ends a lease that nobody renews, and keeps one that is renewed", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    for (const name of ["renewed@a", "left@a"]) {
      await before.get("a", (rooms) => rooms.register(name, Room, {}, { lease: "30 seconds" }))
    }
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    for (let n = 0; n < 8; n++) {
      await after.get("b", (rooms) => rooms.renew("renewed@a"))
      await after.pass(10_000)
    }
    assert.deepStrictEqual(after.running(), ["renewed@a on a"])
    const stored = await after.get("b", (rooms) => Stream.runCollect(rooms.list()))
    assert.deepStrictEqual(stored.map(({ name }) => name), ["renewed@a"])
  })

  it("continues with higher epochs even if all clocks are set back", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await startLater(before, 7_200_000, "a", "b")
    const first = await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await said(before, "a", HALL, "1")
    crashAll(before)
    const after = clusterOn(stores, { seed: 2 })
    await startLater(after, 3_600_000, "a", "b")
    await said(after, "b", HALL, "2")
    assert.isAbove(after.epoch("b", HALL)!, first.epoch)
    crashAll(after)
    const last = clusterOn(stores, { seed: 3 })
    await startLater(last, 1_800_000, "a", "b")
    assert.deepStrictEqual(await linesOf(last, "a", HALL), ["1", "2"])
  })

  it("keeps its processes although a host that declares the sworm in memory tries to start", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a", "b")
    await before.get("a", (rooms) => rooms.register(HALL, Room, {}))
    await said(before, "a", HALL, "1")
    crashAll(before)
    const without = new EngineCluster<Rooms, RoomsClient>(
      { service: Rooms, layer: inMemory },
      clusterOptions(stores, 2)
    )
    without.start("a", "b")
    await without.always("no node starts", () => without.world.ready.length === 0, 30_000)
    crashAll(without)
    const after = clusterOn(stores, { seed: 3 })
    await startLater(after, 7_200_000, "a", "b")
    assert.deepStrictEqual(await linesOf(after, "b", HALL), ["1"])
  })
})
