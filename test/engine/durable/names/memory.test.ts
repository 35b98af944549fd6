// Durable names that leave memory while they are idle, and what needs a store.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { type Registry, SnapshotStore } from "@sworm/sworm"
import { AUDIT_MS } from "../../../../src/durable/names/ownershipAudit.ts"
import { decodeDurableName, encodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { withLine } from "./crowds.ts"
import { clusterOn, messageOf, Room, type RoomCluster, Sleeper, Stores } from "./rooms.ts"

const sleeper = Sleeper as unknown as typeof Room
const say = (cluster: RoomCluster, id: string, name: string, line: string) =>
  cluster.ask(id, (rooms) => rooms.client(sleeper, name).Say({ line }))
const linesOf = (cluster: RoomCluster, id: string, name: string) =>
  cluster.get(id, (rooms) => rooms.client(sleeper, name).Lines())
const asleep = (cluster: RoomCluster) =>
  cluster.until(
    "only the store knows them",
    () => cluster.world.ready.every(({ id }) => cluster.names(id).length === 0)
  )

describe("an idle process with a durable name", { timeout: TIMEOUT_MS }, () => {
  it("leaves memory on all nodes, and wakes for a call, a cast, a look-up and a message to its group", async () => {
    const stores = new Stores()
    const cluster = clusterOn(stores)
    await cluster.form("a", "b", "c")
    await cluster.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    await cluster.get("c", (rooms) => rooms.join("public", "one@a"))
    await say(cluster, "c", "one@a", "1")
    await asleep(cluster)
    assert.deepStrictEqual(await linesOf(cluster, "b", "one@a"), ["1"])
    await asleep(cluster)
    assert.isTrue(await cluster.get("c", (rooms) => rooms.cast(sleeper, "one@a", "Say", { line: "2" })))
    await asleep(cluster)
    const { ref } = await cluster.get("b", (rooms) => rooms.whereis("one@a", "owner"))
    assert.strictEqual(Option.getOrThrow(ref).node, "a")
    await asleep(cluster)
    assert.strictEqual(await cluster.get("b", (rooms) => rooms.publish(sleeper, "public", "Say", { line: "3" })), 1)
    await asleep(cluster)
    const [told] = await cluster.get("b", (rooms) => rooms.multicall(sleeper, "public", "Lines"))
    assert.deepStrictEqual(told!.exit, Exit.succeed(["1", "2", "3"]))
    await asleep(cluster)
    assert.strictEqual((await cluster.get("c", (rooms) => rooms.explain("one@a"))).status, "passive")
    await cluster.get("c", (rooms) => rooms.setMetadata("one@a", "changed"))
    await cluster.get("c", (rooms) => rooms.unregister("one@a"))
    assert.match(messageOf(await say(cluster, "a", "one@a", "4")), /NotRegistered/)
  })

  it("wakes in time for its timer", async () => {
    const cluster = clusterOn(new Stores())
    await cluster.form("a", "b")
    await cluster.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    await cluster.get("b", (rooms) => rooms.client(sleeper, "one@a").Arm({ afterMs: 120_000 }))
    await asleep(cluster)
    const since = cluster.nowMs
    await cluster.until("it wakes", () => cluster.names("b").length === 1, 150_000)
    assert.isAtLeast(cluster.nowMs - since, 100_000)
    await cluster.pass(500)
    assert.deepStrictEqual(await linesOf(cluster, "b", "one@a"), ["rang"])
  })

  it("sleeps after a move, and wakes on its home", async () => {
    const cluster = clusterOn(new Stores())
    await cluster.form("a", "b")
    await cluster.get("b", (rooms) => rooms.register("one@c", sleeper, {}))
    await say(cluster, "b", "one@c", "1")
    cluster.start("c")
    await cluster.together()
    await cluster.until("it has moved", () => cluster.whereis("a", "one@c") === "c")
    await asleep(cluster)
    assert.deepStrictEqual(await linesOf(cluster, "a", "one@c"), ["1"])
    assert.deepStrictEqual(cluster.running(), ["one@c on c"])
  })

  it("stays in memory while a node is dead, which may come back with an older instance", async () => {
    const cluster = clusterOn(new Stores())
    await cluster.form("a", "b", "c")
    await cluster.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    cluster.world.crash("c")
    await cluster.until("c is dead", () => cluster.status("a", "c") === "dead")
    await cluster.pass(20_000)
    assert.deepStrictEqual(cluster.names("b"), ["one@a"])
    cluster.start("c")
    await asleep(cluster)
  })

  it("falls asleep behind a network partition without disturbing a later instance, whose timer still fires", async () => {
    const stores = new Stores()
    const cluster = clusterOn(stores)
    await cluster.form("a", "b")
    await cluster.get("a", (rooms) => rooms.register("one@a", Room, {}, { idleTimeout: "10 seconds" }))
    await cluster.part(["a"], ["b"])
    await cluster.get("b", (rooms) => rooms.client(Room, "one@a").Arm({ afterMs: 100_000 }))
    const epoch = cluster.epoch("a", "one@a")
    await cluster.until("the earlier instance has left", () => cluster.epoch("a", "one@a") !== epoch)
    await cluster.always("it doesn't restart", () => cluster.running("a").length === 0, 3000)
    cluster.world.crash("b")
    await cluster.until("the timer has fired", () => withLine(stores, ["one@a"], "rang").length === 1, 100_000)
  })

  it("keeps a timer that the record of a later, lost instance lacks", async () => {
    const stores = new Stores()
    const cluster = clusterOn(stores)
    await cluster.form("a", "b")
    await cluster.get("a", (rooms) => rooms.register("one@a", Room, {}))
    const [stored] = Effect.runSync(stores.names.read("Rooms", ["one@a"]))
    await cluster.get("a", (rooms) => rooms.client(Room, "one@a").Arm({ afterMs: 150_000 }))
    cluster.world.crash("b")
    // The first audit takes the call for a use, and would find the other record.
    await cluster.pass(AUDIT_MS + 5000)
    const record = decodeDurableName(stored!.data)
    const epoch = record.epoch + 1
    const data = encodeDurableName({ ...record, epoch, holder: "1/lost", claim: { ...record.claim!, epoch } })
    const { revision } = Effect.runSync(stores.names.read("Rooms", ["one@a"]))[0]!
    assert.deepStrictEqual(Effect.runSync(stores.names.write([{ ...stored!, revision: revision + 1, data }])), [true])
    await cluster.until("the timer has fired", () => withLine(stores, ["one@a"], "rang").length === 1, 130_000)
  })

  it("is not reported as unregistered to watchers and monitors when it falls asleep", async () => {
    const cluster = clusterOn(new Stores())
    await cluster.form("a", "b")
    await cluster.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    const [watched, monitored]: [Array<Registry.WatchEvent>, Array<Registry.MonitorEvent>] = [[], []]
    cluster.begin(
      "b",
      (rooms) => Stream.runForEach(rooms.watch("everything"), (event) => Effect.sync(() => void watched.push(event)))
    )
    cluster.begin(
      "b",
      (rooms) => Stream.runForEach(rooms.monitor("one@a"), (event) => Effect.sync(() => void monitored.push(event)))
    )
    await asleep(cluster)
    await linesOf(cluster, "b", "one@a")
    await cluster.pass(100)
    await cluster.get("a", (rooms) => rooms.unregister("one@a"))
    await cluster.pass(100)
    assert.deepStrictEqual(watched.map(({ _tag }) => _tag), ["Present", "Registered", "Unregistered"])
    assert.deepStrictEqual(monitored.map((event) => event._tag === "Down" ? event.reason : event._tag), [
      ...["Up", "Stopped", "Up", "Unregistered"]
    ])
  })
})

describe("a durable sworm", { timeout: TIMEOUT_MS }, () => {
  it("is not hosted by a node whose store differs from that of the other hosts", async () => {
    const [stores, others] = [new Stores(), SnapshotStore.makeMemory()]
    const cluster = clusterOn(stores, { store: (id) => id === "c" ? others : stores.storeFor(id) })
    await cluster.form("a", "b")
    cluster.start("c")
    await cluster.until(
      "c has left the hosts",
      () =>
        cluster.syncedOn("a").length === 3 && cluster.candidates("c").join() === "a,b" &&
        cluster.candidates("a").join() === "a,b"
    )
    await cluster.get("c", (rooms) => rooms.register("one@c", Room, {}))
    assert.deepStrictEqual(cluster.running(), ["one@c on a"])
  })

  it("keeps its node from starting without a store", async () => {
    const cluster = clusterOn(new Stores(), { store: undefined })
    cluster.start("a")
    await cluster.pass(5000)
    assert.strictEqual(cluster.world.ready.length, 0)
  })
})
