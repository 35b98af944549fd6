// Many names that start at once: after a restart, or after the loss of a node.
import { assert, describe, it } from "@effect/vitest"
import { Town } from "../testCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { leaveBehind, namesOf, populate, SerialStore, warningsOf, withLine } from "./crowds.ts"
import {
  Room,
  Rooms,
  type RoomsClient,
  SLOW_INIT_MS,
  startLater,
  Stores,
  townOn,
  townOptions,
  withSlowInit
} from "./rooms.ts"

describe("many names that start at once", { timeout: TIMEOUT_MS }, () => {
  it("read their states a few at a time, so that no read times out", async () => {
    const stores = new Stores()
    const names = namesOf(200)
    await leaveBehind(stores, names, 60_000)
    const serial = new SerialStore(stores)
    serial.readMs = 15
    const town = townOn(stores, { seed: 2, store: serial.store })
    await startLater(town, 3_600_000, "a")
    await town.pass(6000)
    assert.strictEqual(withLine(stores, names, "rang").length, names.length)
    assert.strictEqual(serial.most, 64)
    assert.strictEqual(warningsOf(town), "")
  })

  it("don't wait for each other's init", async () => {
    const stores = new Stores()
    const names = namesOf(130)
    await leaveBehind(stores, names, 60_000)
    const town = new Town<Rooms, RoomsClient>({ service: Rooms, layer: withSlowInit }, townOptions(stores, 2))
    await startLater(town, 3_600_000, "a")
    await town.pass(SLOW_INIT_MS + 1500)
    assert.strictEqual(withLine(stores, names, "rang").length, names.length)
  })

  it("start first if a caller on another node waits for them", async () => {
    const stores = new Stores()
    const names = namesOf(200, "@b")
    const serial = new SerialStore(stores)
    const town = townOn(stores, { store: serial.store })
    await town.form("a", "b", "c")
    await populate(town, names)
    serial.readMs = 25
    town.world.crash("b")
    await town.until("the failovers have begun", () => serial.most > 0 && town.status("c", "b") === "dead")
    await town.get("c", (rooms) => rooms.client(Room, names.at(-1)!).Lines())
    assert.isBelow(town.running().length, 100)
    await town.pass(5000)
    assert.strictEqual(town.running().length, names.length)
  })
})
