// Messages to groups whose members sleep.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Metric, Option, Stream } from "effect"
import type { SnapshotStore } from "@sworm/sworm"
import { dropped } from "../../../../src/messaging/calls/droppedCasts.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { droppedOn, warningsOf } from "./crowds.ts"
import { asleep, news } from "./groupsFixtures.ts"
import { clusterOn, Room, type RoomCluster, type RoomsClient, Sleeper, Stores } from "./rooms.ts"

type Store = SnapshotStore.SnapshotStore
type List = Store["names"]["list"]

/** Changes how a store lists names. */
const withList = (change: (list: List) => List) => (store: Store): Store => ({
  ...store,
  names: { ...store.names, list: change(store.names.list) }
})

/** Collects the `CastDropped` events of node "a" from now on. */
const droppedCasts = (cluster: RoomCluster): ReadonlyArray<string> => {
  const seen: Array<string> = []
  cluster.begin(
    "a",
    ({ events }) =>
      Stream.runForEach(
        events,
        (event) =>
          Effect.sync(() => event._tag === "CastDropped" && seen.push(`${event.message} to "${event.ref.name}"`))
      )
  )
  return seen
}

describe("a message to a group of sleeping processes", { timeout: TIMEOUT_MS }, () => {
  it("starts the timeout of a multicall only once a member is awake", async () => {
    const { names, serial, cluster } = await asleep(30)
    serial.readMs = 50
    const results = await cluster.get(
      "a",
      (rooms) => rooms.multicall(Room, "all", "Lines", undefined, { timeout: 500 })
    )
    assert.deepStrictEqual(results.filter(({ exit }) => Exit.isSuccess(exit)).map(({ ref }) => ref.name), names)
  })

  it("reaches a member that wakes while the members are read from the store, and no member that has left", async () => {
    const { names, cluster } = await asleep(
      3,
      withList((list) => (...args) => Effect.tap(list(...args), () => Effect.sleep(1000)))
    )
    const published = cluster.begin("a", news)
    await cluster.get("a", (rooms) => rooms.client(Room, names[0]!).Lines())
    await cluster.get("a", (rooms) => rooms.leave("all", names[1]!))
    assert.deepStrictEqual(await cluster.ended(published), Exit.succeed(2))
    const lines = await cluster.get("a", (rooms) => Effect.forEach(names, (name) => rooms.client(Room, name).Lines()))
    assert.deepStrictEqual(lines, [["news"], [], ["news"]])
  })

  it("waits for a store that is unavailable, before and after the members are listed", async () => {
    const { names, stores, cluster } = await asleep(3, (store, stores) => {
      const cutAfterLast = (page: ReadonlyArray<unknown>) => Effect.sync(() => page.length === 0 && stores.cut.add("a"))
      return withList((list) => (...args) => Effect.tap(list(...args), cutAfterLast))(store)
    })
    stores.cut.add("a")
    const published = cluster.begin("a", news)
    for (let times = 0; times < 2; times++) {
      await cluster.pass(15_000)
      stores.cut.clear()
    }
    assert.deepStrictEqual(await cluster.ended(published), Exit.succeed(names.length))
  })

  it("is logged and counted for members that can't be woken at all", async () => {
    const { names, cluster } = await asleep(3, (store) => ({ ...store, acquire: () => Effect.die("no such table") }))
    const before = droppedOn(cluster, "a")
    const events = droppedCasts(cluster)
    assert.strictEqual(await cluster.get("a", news), 0)
    await cluster.pass(10)
    assert.deepStrictEqual(events, names.map((name) => `Say to "${name}"`))
    assert.strictEqual(droppedOn(cluster, "a") - before, names.length)
    assert.match(warningsOf(cluster), /"all" of "Rooms" is dropped for 3 of its members \("room 1000", .*no such table/)
  })

  it("by multicall returns the results of the known members, and then a failure if the rest can't be listed", async () => {
    const { names, cluster } = await asleep(
      3,
      withList((list) => (sworm, query) =>
        query.after === undefined ? list(sworm, { ...query, limit: 2 }) : Effect.die("no second page")
      )
    )
    const results = await cluster.get("a", (rooms) => rooms.multicall(Room, "all", "Lines"))
    assert.deepStrictEqual(
      results.map(({ exit, ref }) => [ref.name, exit._tag]),
      [[names[0], "Success"], [names[1], "Success"], ["", "Failure"]]
    )
    const error = Option.getOrThrow(Exit.findErrorOption(results[2]!.exit))
    assert.propertyVal(error, "code", "StoreUnavailable")
    assert.match(error.message, /members of "all" of "Rooms" can't be listed.*no second page/)
  })

  it("reaches the running members in an outage, and emits CastDropped for those that publish can't list", async () => {
    const { names, stores, cluster } = await asleep(3)
    await cluster.get("a", (rooms) => rooms.client(Room, names[0]!).Lines())
    const events = droppedCasts(cluster)
    stores.cut.add("a")
    assert.strictEqual(await cluster.get("a", news), 1)
    await cluster.pass(10)
    assert.deepStrictEqual(events, ['Say to ""'])
    assert.match(warningsOf(cluster), /Members of "all" of "Rooms" that can't be listed get no message: .*it is away/)
  })

  it("is logged for the members that it has not reached when publish is interrupted", async () => {
    const { serial, cluster } = await asleep(3)
    serial.readMs = 400
    await cluster.get("a", (rooms) => Effect.timeoutOption(news(rooms), 600))
    await cluster.pass(10)
    assert.match(warningsOf(cluster), /dropped for 2 of its members .* interrupted/)
  })
})

describe("a cast to a durable process", { timeout: TIMEOUT_MS }, () => {
  it("is logged and counted if the name can't be woken in time", async () => {
    const { names, stores, cluster } = await asleep(3)
    stores.cut.add("a")
    const before = Effect.runSync(Metric.value(dropped)).count
    const cast = (rooms: RoomsClient) =>
      Effect.forEach(names, (name) => rooms.cast(Room, name, "Close"), { concurrency: "unbounded" })
    assert.deepStrictEqual(await cluster.get("a", cast), [false, false, false])
    await cluster.pass(11_000)
    assert.strictEqual(Effect.runSync(Metric.value(dropped)).count - before, 3)
    assert.match(warningsOf(cluster), /A cast was dropped, "Close" to "room 100\d" of "Rooms": .*it is away/)
    assert.match(warningsOf(cluster), /2 casts were dropped/)
  })

  it("wakes a process that has fallen asleep while the cast was on its way", async () => {
    const stores = new Stores()
    const cluster = clusterOn(stores, { weather: { delay: { minMs: 100, maxMs: 100 } } })
    await cluster.form("a", "b")
    await cluster.get("a", (rooms) => rooms.register("hall@a", Sleeper, {}))
    await cluster.until("it has left memory", () => cluster.whereis("a", "hall@a") === undefined)
    assert.strictEqual(cluster.whereis("b", "hall@a"), "a")
    assert.isTrue(await cluster.get("b", (rooms) => rooms.cast(Sleeper, "hall@a", "Say", { line: "late" })))
    await cluster.pass(3000)
    assert.deepStrictEqual(await cluster.get("b", (rooms) => rooms.client(Sleeper, "hall@a").Lines()), ["late"])
  })
})
