/** Tests the reports of the changes that a process loses by a crash, a link or a permanent failure. */
import { describe, expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

interface Setup {
  readonly snapshot?: false | "eachCall" | { readonly every: number }
  readonly durable?: false
  readonly restart?: "temporary"
  readonly maxRestarts?: number
}

/**
 * A change, a crash in the middle of another change, a handler that restores the initial state and never ends, or the
 * time for a periodic snapshot.
 */
type Step = "Add" | "Crash" | "Flush" | "pause"

const PERIODIC = { snapshot: { every: 1000 } }

/** Takes the steps with "x", or with "y" if they are linked. Returns the events and the log lines about the state of "x". */
const reportsOf = async (
  { durable, maxRestarts = 5, restart, snapshot = false }: Setup,
  steps: ReadonlyArray<Step>,
  isLinked = false
) => {
  const Counter = Process.make("Counter", {
    state: Schema.Int,
    protocol: [Rpc.make("Add"), Rpc.make("Crash"), Rpc.make("Flush")],
    snapshot,
    restartLimit: { max: maxRestarts, within: "1 minute" }
  })
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable }) {}
  const CounterLive = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { state }) => Ref.update(state, (count) => count + 1),
      Flush: (_, { state }) => Effect.andThen(Ref.set(state, 0), Effect.never),
      Crash: (_, { state }) => Effect.andThen(Ref.set(state, -1), Effect.die("boom"))
    }
  })
  const cluster = new EngineCluster({ service: Counters, layer: Layer.provide(Counters.layer, CounterLive) })
  await cluster.form("a")
  const events: Array<string> = []
  cluster.begin(
    "a",
    (counters) =>
      Stream.runForEach(
        counters.events,
        (event) =>
          Effect.sync(() =>
            event._tag.startsWith("State") && "ref" in event && event.ref.name === "x" && events.push(event._tag)
          )
      )
  )
  for (const name of ["x", "y"]) await cluster.get("a", (counters) => counters.register(name, Counter, {}, { restart }))
  if (isLinked) await cluster.get("a", (counters) => counters.link({ strategy: "one_for_all", names: ["x", "y"] }))
  for (const step of steps) {
    const name = isLinked && step === "Crash" ? "y" : "x"
    if (step !== "pause") cluster.begin("a", (counters) => counters.client(Counter, name)[step]())
    await cluster.pass(step === "pause" ? 1500 : 50)
  }
  const { warnings } = cluster.world.nodes.get("a")!.machine
  return { events, lines: warnings.filter((line) => /^"x" of "Counters" has (lost its|dropped a) state/.test(line)) }
}

describe("a state is reported as lost only if it really is lost, and only once,", () => {
  it.each<readonly [string, Setup, ReadonlyArray<Step>, ReadonlyArray<string>]>([
    ["a crash after a change", {}, ["Add", "Crash", "Crash"], ["StateLost"]],
    ["a crash without a change", {}, ["Crash"], []],
    ["a crash after a periodic snapshot", PERIODIC, ["Add", "pause", "Crash"], []],
    ["a crash between two periodic snapshots", PERIODIC, ["Add", "pause", "Add", "Crash"], ["StateDropped"]],
    ["a crash of a process that stores each turn", { snapshot: "eachCall" }, ["Add", "Crash"], []],
    ["a permanent failure", { maxRestarts: 0 }, ["Add", "Crash"], ["StateLost"]],
    ["a pause at the restart limit", { maxRestarts: 0, snapshot: "eachCall" }, ["Add", "Crash"], []],
    ["a temporary process", { restart: "temporary" }, ["Add", "Crash"], ["StateLost"]],
    ["a temporary process with snapshots", { restart: "temporary", ...PERIODIC }, ["Add", "pause", "Crash"], [
      "StateLost"
    ]]
  ])("in this scenario: %s", async (_, setup, steps, expected) => {
    const { events, lines } = await reportsOf(setup, steps)
    expect([events, lines.length]).toEqual([expected, expected.length])
  })

  it.each([5, 0])("if a linked process crashes (restart limit: %i)", async (maxRestarts) => {
    expect((await reportsOf({ maxRestarts }, ["Add", "Crash"], true)).events).toEqual(["StateLost"])
  })

  it.each([5, 0])(
    "if a linked process crashes while an unfinished handler hides the changes (%i restarts)",
    async (maxRestarts) => {
      expect((await reportsOf({ maxRestarts }, ["Add", "Flush", "Crash"], true)).events).toEqual(["StateLost"])
    }
  )
})

it("a sworm with durable: false emits an event for a lost state, but doesn't log it", async () => {
  expect(await reportsOf({ durable: false }, ["Add", "Crash"])).toEqual({ events: ["StateLost"], lines: [] })
})
