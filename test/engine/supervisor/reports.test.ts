// What is dropped is an event, a metric and a log line, and the history of a process says what happened to it.
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { assert, describe, it } from "vitest"
import { Handoff, Process, SnapshotStore, Supervisor, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { countOf, steer, steerOnAllSides } from "../support.ts"

const protocol = [Rpc.make("Add"), Rpc.make("Crash"), Rpc.make("Close"), Rpc.make("Plan")] as const
const Kept = Process.make("Kept", { state: Schema.Int, protocol, snapshot: "eachCall" })
const Plain = Process.make("Plain", { state: Schema.Int, protocol: [Rpc.make("Add")] })
const Stayer = Process.make("Stayer", { state: Schema.Int, protocol: [] })

const formed = async (durable = false, placement = steer) => {
  class Lots extends Sworm.Service<Lots>()("Lots", {
    processes: [Kept, Plain, Stayer],
    placement,
    redistribution: "passive",
    durable,
    snapshot: durable ? undefined : false
  }) {}
  const init = () => Effect.succeed(0)
  const add = (state: Ref.Ref<number>) => Ref.update(state, (n) => n + 1)
  const layer = Layer.provide(Lots.layer, [
    Lots.toLayer(Kept, {
      init,
      handlers: {
        Add: (_, { state }) => add(state),
        Crash: () => Effect.die("boom"),
        Close: () => Effect.void,
        Plan: (_, { timers }) => timers.after("Close", "1 second")
      }
    }),
    Lots.toLayer(Plain, { init, handlers: { Add: (_, { state }) => add(state) } }),
    Lots.toLayer(Stayer, { init, handlers: {}, beginHandoff: () => Effect.succeed(Handoff.ignore) })
  ])
  const cluster = new EngineCluster({ service: Lots, layer }, { store: SnapshotStore.makeMemory(), isOnLoopback: true })
  await cluster.form("a", "b")
  const events: Array<Supervisor.SupervisorEvent> = []
  const listen = Effect.flatMap(
    Supervisor.Supervisor,
    (supervisor) => Stream.runForEach(supervisor.events, (event) => Effect.sync(() => events.push(event)))
  )
  for (const id of ["a", "b"]) cluster.begin(id, () => listen)
  await cluster.pass(10)
  const machines = ["a", "b"].map((id) => cluster.world.nodes.get(id)!.machine)
  return {
    cluster,
    lines: (like: RegExp) => machines.flatMap(({ warnings }) => warnings).filter((line) => like.test(line)),
    namesIn: (tag: string) =>
      events.filter(({ _tag }) => _tag === tag).map((one) => "ref" in one ? one.ref.name : "name" in one && one.name),
    history: async (id: string) =>
      (await cluster.get(id, (lots) => lots.explain("one@a"))).history.map(({ what }) => what)
  }
}

describe("an event, a metric and a log line report", () => {
  it("a dropped cast to a paused process", async () => {
    const { lines, namesIn, cluster } = await formed(true)
    await cluster.get(
      "a",
      (lots) => lots.register("one@a", Kept, {}, { restartLimit: { max: 0, within: "5 seconds" } })
    )
    await cluster.ask("a", (lots) => lots.client(Kept, "one@a").Crash())
    await cluster.pass(100)
    const before = countOf("sworm_casts_dropped")
    await cluster.ask("b", (lots) => lots.cast(Kept, "one@a", "Add"))
    await cluster.pass(100)
    assert.deepStrictEqual(namesIn("CastDropped"), ["one@a"])
    assert.strictEqual(countOf("sworm_casts_dropped") - before, 1)
    assert.lengthOf(lines(/cast was dropped, "Add" to "one@a"/), 1)
  })

  it("a state that reset drops", async () => {
    const { lines, namesIn, cluster } = await formed(true)
    await cluster.get("a", (lots) => lots.register("one@a", Kept, {}))
    await cluster.get("a", (lots) => lots.client(Kept, "one@a").Add())
    const before = countOf("sworm_states_dropped")
    await cluster.get("b", (lots) => lots.reset("one@a", { dropState: true }))
    assert.deepStrictEqual(namesIn("StateDropped"), ["one@a"])
    assert.strictEqual(countOf("sworm_states_dropped") - before, 1)
    assert.lengthOf(lines(/"one@a" of "Lots" has dropped a state: it was reset/), 1)
  })

  it("a state that a conflict drops", async () => {
    const { lines, namesIn, cluster } = await formed(false, steerOnAllSides)
    await cluster.get("a", (lots) => lots.register("one@a", Plain, {}))
    await cluster.part(["a"], ["b"])
    await cluster.get("b", (lots) => lots.client(Plain, "one@a").Add())
    const before = countOf("sworm_states_dropped")
    await cluster.heal()
    await cluster.pass(2000)
    assert.deepStrictEqual(namesIn("StateDropped"), ["one@a"])
    assert.strictEqual(countOf("sworm_states_dropped") - before, 1)
    assert.lengthOf(lines(/"one@a" .* the state from "a" is kept, and replaces the state from "b"/), 1)
  })

  it("the dropped state of a process that refuses to move when its node leaves", async () => {
    const { lines, namesIn, cluster } = await formed()
    await cluster.get("a", (lots) => lots.register("one@a", Stayer, {}))
    const before = countOf("sworm_states_dropped")
    await cluster.leave("a")
    assert.deepStrictEqual(namesIn("StateDropped"), ["one@a"])
    assert.strictEqual(countOf("sworm_states_dropped") - before, 1)
    assert.lengthOf(lines(/"one@a" of "Lots" has dropped a state: .*ignore/), 1)
  })
})

describe("log lines that the rate limit suppresses", () => {
  for (const end of ["time passes", "the node ends"]) {
    it(`are counted in the log even if no further line follows (${end})`, async () => {
      const { lines, cluster } = await formed()
      for (const name of ["1@a", "2@a", "3@a", "4@a"]) {
        await cluster.get("a", (lots) => lots.register(name, Kept, {}))
        await cluster.ask("a", (lots) => lots.client(Kept, name).Crash())
      }
      assert.lengthOf(lines(/crashed/), 1)
      await (end === "time passes" ? cluster.pass(5000) : cluster.leave("a"))
      assert.lengthOf(lines(/crashed/), 2)
      assert.include(lines(/crashed/)[1], '"4@a" of "Lots" crashed (and 2 more like this, not logged)')
    })
  }
})

it("the history of a process shows its timers, its crashes, and why it went to another node", async () => {
  const { history, cluster } = await formed()
  await cluster.get("a", (lots) => lots.register("one@a", Kept, {}))
  await cluster.get("a", (lots) => Effect.andThen(lots.client(Kept, "one@a").Add(), lots.client(Kept, "one@a").Plan()))
  await cluster.pass(2000)
  await cluster.ask("a", (lots) => lots.client(Kept, "one@a").Crash())
  await cluster.pass(1000)
  assert.deepStrictEqual(await history("b"), [
    'started on "a"',
    "timer Close fired",
    "crashed: boom",
    'started again on "a"'
  ])
  cluster.world.crash("a")
  await cluster.until("b has it", () => cluster.whereis("b", "one@a") === "b")
  assert.strictEqual((await history("b")).at(-1), 'its node "a" died; continued from its snapshot on "b"')
})
