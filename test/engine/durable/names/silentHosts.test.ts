// `exists` and `list` on a node without a store, while some of the hosts don't respond.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../../../src/node/retries.ts"
import { MAX_ASKED_HOSTS } from "../../../../src/durable/names/storeHosts.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"

const Room = Process.make("Room", { state: Schema.Int, idleTimeout: "1 second", protocol: [] })
class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], durable: true }) {}
type RoomsClient = Sworm.SwormClient<typeof Room>
const Host = Layer.provide(Rooms.layer, Rooms.toLayer(Room, { init: () => Effect.succeed(0), handlers: {} }))

const GATEWAY = "gateway"

/** Starts the hosts and a gateway. One process sleeps, and the gateway is its registrar. */
const withSleeper = async (hosts: ReadonlyArray<string>) => {
  const cluster = new EngineCluster<Rooms, RoomsClient>(
    (id) => ({ service: Rooms, layer: id === GATEWAY ? Rooms.layerClient : Host }),
    { database: true, strict: () => ({}) }
  )
  cluster.start(...hosts, GATEWAY)
  await cluster.until("the gateway knows the hosts", () => cluster.candidates(GATEWAY).length === hosts.length)
  const name = cluster.nameAt(GATEWAY, (n) => `room ${n}`)
  await cluster.get(GATEWAY, (rooms) => rooms.register(name, Room, {}))
  await cluster.untilLasting("the process sleeps", () => cluster.names(GATEWAY).length === 0)
  return { cluster, name }
}

const listed = (rooms: RoomsClient) => Stream.runCollect(Stream.map(rooms.list(), ({ name }) => name))

describe("a node that has only the client of a durable sworm", { timeout: TIMEOUT_MS }, () => {
  it("asks the next host whether a name exists if the first doesn't respond", async () => {
    const { cluster, name } = await withSleeper(["a", "b"])
    cluster.world.network.partition([GATEWAY], ["a"])
    assert.isTrue(await cluster.get(GATEWAY, (rooms) => rooms.exists(name)))
  })

  it("can tell whether a name exists without the node that coordinates that name", async () => {
    const { cluster } = await withSleeper(["a", "b"])
    const [asleep, unknown] = ["asleep", "unknown"].map((word) => cluster.nameAt("a", (n) => `${word} ${n}`))
    await cluster.get("b", (rooms) => rooms.register(asleep!, Room, {}))
    await cluster.untilLasting("the process sleeps", () => cluster.names(GATEWAY).length === 0)
    cluster.world.network.partition([GATEWAY], ["a"])
    assert.isTrue(await cluster.get(GATEWAY, (rooms) => rooms.exists(asleep!)))
    assert.isFalse(await cluster.get(GATEWAY, (rooms) => rooms.exists(unknown!)))
  })

  it("asks the next host for a list of processes, and waits for an unresponsive host only once", async () => {
    const { cluster, name } = await withSleeper(["a", "b"])
    cluster.world.network.partition([GATEWAY], ["a"])
    const sinceMs = cluster.nowMs
    for (let times = 0; times < 3; times++) assert.deepStrictEqual(await cluster.get(GATEWAY, listed), [name])
    assert.isBelow(cluster.nowMs - sinceMs, 2 * QUICK_REQUEST_TIMEOUT_MS)
  })

  it("gives up after a few unresponsive hosts, and tries the others the next time", async () => {
    const hosts = [..."abcdefgh"].slice(0, MAX_ASKED_HOSTS + 1)
    const { cluster, name } = await withSleeper(hosts)
    cluster.world.network.partition([GATEWAY], hosts.slice(0, -1))
    assert.strictEqual(failureOf(await cluster.ask(GATEWAY, listed)), "Unavailable")
    assert.deepStrictEqual(await cluster.get(GATEWAY, listed), [name])
  })
})
