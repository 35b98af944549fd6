// Many names that start at once: after a restart, or after the loss of a node.
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { leaveBehind, namesOf, populate, SerialStore, warningsOf, withLine } from "./crowds.ts"
import {
  clusterOn,
  clusterOptions,
  Room,
  Rooms,
  type RoomsClient,
  SLOW_INIT_MS,
  startLater,
  Stores,
  withSlowInit
} from "./rooms.ts"

describe("many processes that start together", { timeout: TIMEOUT_MS }, () => {
  it("wake in time on a store that reads one state at a time", async () => {
    const stores = new Stores()
    const names = namesOf(200)
    await leaveBehind(stores, names, 60_000)
    const serial = new SerialStore(stores.storeFor())
    serial.readMs = 15
    const cluster = clusterOn(stores, { seed: 2, store: serial.store })
    await startLater(cluster, 3_600_000, "a")
    await cluster.pass(6000)
    assert.strictEqual(withLine(stores, names, "rang").length, names.length)
    assert.strictEqual(warningsOf(cluster), "")
  })

  it("don't wait for each other's init hooks", async () => {
    const stores = new Stores()
    const names = namesOf(130)
    await leaveBehind(stores, names, 60_000)
    const cluster = new EngineCluster<Rooms, RoomsClient>(
      { service: Rooms, layer: withSlowInit },
      clusterOptions(stores, 2)
    )
    await startLater(cluster, 3_600_000, "a")
    await cluster.pass(SLOW_INIT_MS + 1500)
    assert.strictEqual(withLine(stores, names, "rang").length, names.length)
  })

  it("give priority to a process for which a caller on another node is waiting", async () => {
    const stores = new Stores()
    const names = namesOf(200, "@b")
    const serial = new SerialStore(stores.storeFor())
    const cluster = clusterOn(stores, { store: serial.store })
    await cluster.form("a", "b", "c")
    await populate(cluster, names)
    serial.readMs = 25
    cluster.world.crash("b")
    await cluster.until("the failovers have begun", () => serial.most > 0 && cluster.status("c", "b") === "dead")
    cluster.begin("c", (rooms) => rooms.client(Room, names.at(-1)!).Lines())
    await cluster.until("the process runs", () => cluster.running().some((line) => line.includes(names.at(-1)!)))
    assert.isBelow(cluster.running().length, 100)
    await cluster.pass(5000)
    assert.strictEqual(cluster.running().length, names.length)
  })
})
