// Durable names that this cluster can't run: their type is unknown, or their record does not decode.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { leaveBehind, warningsOf } from "./crowds.ts"
import {
  clusterOn,
  clusterOptions,
  crashAll,
  messageOf,
  Room,
  Rooms,
  type RoomsClient,
  Sleeper,
  startLater,
  Stores,
  withoutRoom
} from "./rooms.ts"

const recordOf = ({ names }: Stores, name: string) => Effect.runSync(names.read("Rooms", [name]))[0]!

describe("a durable process", { timeout: TIMEOUT_MS }, () => {
  it("whose type no node defines loses no data, and the error names the missing type", async () => {
    const stores = new Stores()
    await leaveBehind(stores, ["hall"])
    const stored = () => [recordOf(stores, "hall").data, Effect.runSync(stores.snapshots.get("Rooms", "hall"))]
    const before = stored()
    const cluster = new EngineCluster<Rooms, RoomsClient>(
      { service: Rooms, layer: withoutRoom },
      clusterOptions(stores, 2)
    )
    await startLater(cluster, 3_600_000, "a", "b")
    const reason = /its process type is "Room", which no node that hosts "Rooms" has/
    const why = async () => (await cluster.get("b", (rooms) => rooms.explain("hall"))).why
    assert.match(await why(), reason)
    assert.match(messageOf(await cluster.ask("a", (rooms) => rooms.client(Sleeper, "hall").Lines())), reason)
    assert.match(messageOf(await cluster.ask("b", (rooms) => rooms.ensure(Sleeper, "hall", {}).Lines())), reason)
    assert.strictEqual(failureOf(await cluster.ask("b", (rooms) => rooms.register("hall", Sleeper, {}))), "NameTaken")
    assert.match(await why(), reason)
    assert.match(warningsOf(cluster), /"hall" of "Rooms" can't start: its process type is "Room"/)
    assert.strictEqual(await cluster.get("b", (rooms) => rooms.publish(Sleeper, "all", "Close")), 0)
    assert.match(warningsOf(cluster), /dropped for 1 of its members \("hall"\): its process type is "Room"/)
    assert.deepStrictEqual(stored(), before)
    await cluster.get("b", (rooms) => rooms.unregister("hall"))
    assert.isDefined(recordOf(stores, "hall").endedMs)
  })

  it("whose record can't be decoded is reported and kept, and never treated as absent", async () => {
    const stores = new Stores()
    const before = clusterOn(stores)
    await before.form("a")
    await before.get("a", (rooms) => rooms.register("hall", Room, {}))
    await before.get("a", (rooms) => rooms.alias("lobby", "hall"))
    await before.get("a", (rooms) => rooms.client(Room, "hall").Arm({ afterMs: 60_000 }))
    crashAll(before)
    const good = recordOf(stores, "hall")
    const bad = { ...good, revision: good.revision + 1, data: new Uint8Array([1, 2, 3]) }
    Effect.runSync(stores.names.write([bad]))

    const cluster = clusterOn(stores, { seed: 2 })
    await startLater(cluster, 3_600_000, "a", "b")
    const reason = /its record in the store can't be read, and is kept/
    // look-ups of other names succeed meanwhile
    cluster.begin("b", (rooms) => Effect.forever(Effect.delay(Effect.ignore(rooms.client(Room, "none").Lines()), 150)))
    const attempts: ReadonlyArray<(rooms: RoomsClient) => Effect.Effect<unknown, { readonly message: string }>> = [
      (rooms) => rooms.client(Room, "hall").Lines(),
      (rooms) => rooms.client(Room, "lobby").Lines(),
      (rooms) => rooms.ensure(Room, "lobby", {}).Lines(),
      (rooms) => rooms.register("hall", Room, {})
    ]
    const ended = attempts.map((attempt) => cluster.begin("b", attempt))
    for (const one of ended) assert.match(messageOf(await cluster.ended(one)), reason)
    assert.strictEqual(failureOf(await cluster.ask("b", (rooms) => rooms.unregister("hall"))), "Unavailable")
    assert.match((await cluster.get("b", (rooms) => rooms.explain("hall"))).why, reason)
    assert.match(warningsOf(cluster), /"hall" of "Rooms" can't be woken or changed/)
    assert.deepStrictEqual(recordOf(stores, "hall"), bad)

    Effect.runSync(stores.names.write([{ ...good, revision: bad.revision + 1 }]))
    await cluster.until("its timer has woken it and fired", () => recordOf(stores, "hall").dueMs === undefined)
    assert.deepStrictEqual(await cluster.get("b", (rooms) => rooms.client(Room, "lobby").Lines()), ["rang"])
  })
})
