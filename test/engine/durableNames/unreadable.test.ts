// Durable names that this cluster can't run: their type is unknown, or their record does not decode.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { failureOf, Town } from "../testCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { leaveBehind, warningsOf } from "./crowds.ts"
import {
  crashAll,
  messageOf,
  Room,
  Rooms,
  type RoomsClient,
  Sleeper,
  startLater,
  Stores,
  townOn,
  townOptions,
  withoutRoom
} from "./rooms.ts"

const recordOf = ({ names }: Stores, name: string) => Effect.runSync(names.read("Rooms", [name]))[0]!

describe("a durable name", { timeout: TIMEOUT_MS }, () => {
  it("whose type no node has names that type, and loses nothing", async () => {
    const stores = new Stores()
    await leaveBehind(stores, ["hall"])
    const stored = () => [recordOf(stores, "hall"), Effect.runSync(stores.snapshots.get("Rooms", "hall"))]
    const before = stored()
    const town = new Town<Rooms, RoomsClient>({ service: Rooms, layer: withoutRoom }, townOptions(stores, 2))
    await startLater(town, 3_600_000, "a", "b")
    const reason = /its process type is "Room", which no node that hosts "Rooms" has/
    const why = async () => (await town.get("b", (rooms) => rooms.explain("hall"))).why
    assert.match(await why(), reason)
    assert.match(messageOf(await town.ask("a", (rooms) => rooms.client(Sleeper, "hall").Lines())), reason)
    assert.match(messageOf(await town.ask("b", (rooms) => rooms.ensure(Sleeper, "hall", {}).Lines())), reason)
    assert.strictEqual(failureOf(await town.ask("b", (rooms) => rooms.register("hall", Sleeper, {}))), "NameTaken")
    assert.match(await why(), reason)
    assert.match(warningsOf(town), /"hall" of "Rooms" can't start: its process type is "Room"/)
    assert.strictEqual(await town.get("b", (rooms) => rooms.publish(Sleeper, "all", "Close")), 0)
    assert.match(warningsOf(town), /dropped for 1 of its members \("hall"\): its process type is "Room"/)
    assert.deepStrictEqual(stored(), before)
    await town.get("b", (rooms) => rooms.unregister("hall"))
    assert.isDefined(recordOf(stores, "hall").endedMs)
  })

  it("whose record does not decode is reported and kept, and is never absent", async () => {
    const stores = new Stores()
    const before = townOn(stores)
    await before.form("a")
    await before.get("a", (rooms) => rooms.register("hall", Room, {}))
    await before.get("a", (rooms) => rooms.alias("lobby", "hall"))
    await before.get("a", (rooms) => rooms.client(Room, "hall").Arm({ afterMs: 60_000 }))
    crashAll(before)
    const good = recordOf(stores, "hall")
    const bad = { ...good, revision: good.revision + 1, data: new Uint8Array([1, 2, 3]) }
    Effect.runSync(stores.names.write([bad]))

    const town = townOn(stores, { seed: 2 })
    await startLater(town, 3_600_000, "a", "b")
    const reason = /its record in the store of names can't be read, and is kept/
    // look-ups of other names succeed meanwhile
    town.begin("b", (rooms) => Effect.forever(Effect.delay(Effect.ignore(rooms.client(Room, "none").Lines()), 150)))
    const attempts: ReadonlyArray<(rooms: RoomsClient) => Effect.Effect<unknown, { readonly message: string }>> = [
      (rooms) => rooms.client(Room, "hall").Lines(),
      (rooms) => rooms.client(Room, "lobby").Lines(),
      (rooms) => rooms.ensure(Room, "lobby", {}).Lines(),
      (rooms) => rooms.register("hall", Room, {})
    ]
    const ended = attempts.map((attempt) => town.begin("b", attempt))
    for (const one of ended) assert.match(messageOf(await town.ended(one)), reason)
    assert.strictEqual(failureOf(await town.ask("b", (rooms) => rooms.unregister("hall"))), "Unavailable")
    assert.match((await town.get("b", (rooms) => rooms.explain("hall"))).why, reason)
    assert.match(warningsOf(town), /"hall" of "Rooms" can't be woken or changed/)
    assert.deepStrictEqual(recordOf(stores, "hall"), bad)

    Effect.runSync(stores.names.write([{ ...good, revision: bad.revision + 1 }]))
    await town.until("its timer wakes it", () => town.running().length === 1)
    assert.deepStrictEqual(await town.get("b", (rooms) => rooms.client(Room, "lobby").Lines()), ["rang"])
  })
})
