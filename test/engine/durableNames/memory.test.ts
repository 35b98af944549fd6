// Durable names that leave memory while they are idle, and what needs a store.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, NameStore, Process, type Registry, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { TIMEOUT_MS } from "../support.ts"
import { messageOf, Room, type RoomTown, Sleeper, Stores, townOn } from "./rooms.ts"

const sleeper = Sleeper as unknown as typeof Room
const say = (town: RoomTown, id: string, name: string, line: string) =>
  town.ask(id, (rooms) => rooms.client(sleeper, name).Say({ line }))
const linesOf = (town: RoomTown, id: string, name: string) =>
  town.get(id, (rooms) => rooms.client(sleeper, name).Lines())
const asleep = (town: RoomTown) =>
  town.until("only the store knows them", () => town.world.ready.every(({ id }) => town.names(id).length === 0))

describe("an idle process with a durable name", { timeout: TIMEOUT_MS }, () => {
  it("leaves memory on all nodes, and wakes for a call, a cast, a look-up and a message to its group", async () => {
    const stores = new Stores()
    const town = townOn(stores)
    await town.form("a", "b", "c")
    await town.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    await town.get("c", (rooms) => rooms.join("public", "one@a"))
    await say(town, "c", "one@a", "1")
    await asleep(town)
    assert.deepStrictEqual(await linesOf(town, "b", "one@a"), ["1"])
    await asleep(town)
    assert.isTrue(await town.get("c", (rooms) => rooms.cast(sleeper, "one@a", "Say", { line: "2" })))
    await asleep(town)
    const { ref } = await town.get("b", (rooms) => rooms.whereis("one@a", "owner"))
    assert.strictEqual(Option.getOrThrow(ref).node, "a")
    await asleep(town)
    assert.strictEqual(await town.get("b", (rooms) => rooms.publish(sleeper, "public", "Say", { line: "3" })), 1)
    await asleep(town)
    const [told] = await town.get("b", (rooms) => rooms.multicall(sleeper, "public", "Lines"))
    assert.deepStrictEqual(told!.exit, Exit.succeed(["1", "2", "3"]))
    await asleep(town)
    assert.strictEqual((await town.get("c", (rooms) => rooms.explain("one@a"))).status, "passive")
    await town.get("c", (rooms) => rooms.setMetadata("one@a", "changed"))
    await town.get("c", (rooms) => rooms.unregister("one@a"))
    assert.match(messageOf(await say(town, "a", "one@a", "4")), /NotRegistered/)
  })

  it("wakes in time for its timer", async () => {
    const town = townOn(new Stores())
    await town.form("a", "b")
    await town.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    await town.get("b", (rooms) => rooms.client(sleeper, "one@a").Arm({ afterMs: 120_000 }))
    await asleep(town)
    const since = town.nowMs
    await town.until("it wakes", () => town.names("b").length === 1, 150_000)
    assert.isAtLeast(town.nowMs - since, 100_000)
    await town.pass(500)
    assert.deepStrictEqual(await linesOf(town, "b", "one@a"), ["rang"])
  })

  it("leaves memory after a move, and goes on where placement wants it", async () => {
    const town = townOn(new Stores())
    await town.form("a", "b")
    await town.get("b", (rooms) => rooms.register("one@c", sleeper, {}))
    await say(town, "b", "one@c", "1")
    town.start("c")
    await town.together()
    await town.until("it has moved", () => town.whereis("a", "one@c") === "c")
    await asleep(town)
    assert.deepStrictEqual(await linesOf(town, "a", "one@c"), ["1"])
    assert.deepStrictEqual(town.running(), ["one@c on c"])
  })

  it("stays in memory while a node is dead, which may come back with an older copy", async () => {
    const town = townOn(new Stores())
    await town.form("a", "b", "c")
    await town.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    town.world.crash("c")
    await town.until("c is dead", () => town.status("a", "c") === "dead")
    await town.pass(20_000)
    assert.deepStrictEqual(town.names("b"), ["one@a"])
    town.start("c")
    await asleep(town)
  })

  it("is not reported as ended", async () => {
    const town = townOn(new Stores())
    await town.form("a", "b")
    await town.get("b", (rooms) => rooms.register("one@a", sleeper, {}))
    const [watched, monitored]: [Array<Registry.WatchEvent>, Array<Registry.MonitorEvent>] = [[], []]
    town.begin(
      "b",
      (rooms) => Stream.runForEach(rooms.watch("everything"), (event) => Effect.sync(() => void watched.push(event)))
    )
    town.begin(
      "b",
      (rooms) => Stream.runForEach(rooms.monitor("one@a"), (event) => Effect.sync(() => void monitored.push(event)))
    )
    await asleep(town)
    await linesOf(town, "b", "one@a")
    await town.pass(100)
    await town.get("a", (rooms) => rooms.unregister("one@a"))
    await town.pass(100)
    assert.deepStrictEqual(watched.map(({ _tag }) => _tag), ["Present", "Registered", "Unregistered"])
    assert.deepStrictEqual(monitored.map((event) => event._tag === "Down" ? event.reason : event._tag), [
      ...["Up", "Stopped", "Up", "Unregistered"]
    ])
  })
})

describe("a sworm with durable names", { timeout: TIMEOUT_MS }, () => {
  it("is refused by a node whose names are in another store", async () => {
    const [stores, others] = [new Stores(), NameStore.makeMemory()]
    const town = townOn(stores, { names: (id) => id === "c" ? others : stores.namesFor(id) })
    await town.form("a", "b")
    town.start("c")
    await town.until(
      "c has left the hosts",
      () =>
        town.syncedOn("a").length === 3 && town.candidates("c").join() === "a,b" &&
        town.candidates("a").join() === "a,b"
    )
    await town.get("c", (rooms) => rooms.register("one@c", Room, {}))
    assert.deepStrictEqual(town.running(), ["one@c on a"])
  })

  const Plain = Process.make("Plain", { protocol: [Rpc.make("Get", { success: Schema.Int })] })
  class Plains extends Sworm.Service<Plains>()("Plains", { processes: [Plain], names: "durable" }) {}
  const PlainLayer = Plains.toLayer(Plain, { init: () => Effect.void, handlers: { Get: () => Effect.succeed(1) } })

  itVirtual("has a store in memory with the memory backend", () =>
    Effect.gen(function* () {
      const plains = yield* Plains
      yield* plains.register("one", Plain, {})
      assert.deepStrictEqual((yield* Stream.runCollect(plains.stored())).map(({ name }) => name), ["one"])
    }).pipe(Effect.provide(Layer.fresh(Plains.layer.pipe(Layer.provide(PlainLayer), Layer.provide(Memory.layer))))))

  it("does not start without a store, and says why", async () => {
    const town = townOn(new Stores(), { names: undefined as unknown as NameStore.NameStore })
    town.start("a")
    await town.pass(5000)
    assert.strictEqual(town.world.ready.length, 0)
  })
})
