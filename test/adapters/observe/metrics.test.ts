// How the state of a node becomes metrics and events, with stand-ins for the node's services.
import { describe, expect, it } from "@effect/vitest"
import { Context, Effect, Layer, Metric, Stream } from "effect"
import { TestClock } from "effect/testing"
import { conditionsOf } from "../../../adapters/observe/conditions.ts"
import { makeEventFeed } from "../../../adapters/observe/events.ts"
import { layer, MetricsRefresh } from "../../../adapters/observe/metrics.ts"
import { Handoff } from "../../../src/Handoff.ts"
import { Membership } from "../../../src/Membership.ts"
import { Registry } from "../../../src/Registry.ts"
import { internalsKey } from "../../../src/services/inspection/nodeInternals.ts"
import { Supervisor } from "../../../src/Supervisor.ts"
import { times } from "../../support/stubs.ts"
import { adjustUntil } from "../../support/testClock.ts"

interface NodeState {
  readonly self?: object
  readonly members?: Array<string>
  readonly internals?: object
  readonly events?: Array<object>
  readonly moves?: Array<object>
  readonly changes?: Array<object>
}

const servicesOf = ({ changes = [], events = [], internals, members = [], moves = [], self }: NodeState) =>
  Context.mergeAll(
    Context.make(Metric.MetricRegistry, new Map()),
    Context.make(Supervisor, { events: Stream.fromIterable(events) } as never),
    Context.make(Handoff, { moves: Stream.fromIterable(moves) } as never),
    Context.make(Registry, { tables: Effect.succeed({}), changes: Stream.fromIterable(changes) } as never),
    Context.make(Membership, {
      self: Effect.succeed({ id: "a", status: "alive", synced: true, ...self }),
      members: Effect.succeed(members.map((status, id) => ({ id: `${id}`, status }))),
      changes: Stream.empty,
      [internalsKey]: {
        ...{ sworms: () => ["S"], names: () => 3, isReady: () => true, memoryFull: () => 0.5 },
        ...{ totalTimes: () => [], processes: () => [], sends: () => [], projections: { monitored: () => [] } },
        ...{ obstacles: () => [], setObstacles: () => {}, observeCalls: () => {}, deadVoters: () => [] },
        ...internals
      }
    } as never)
  )

/** Starts the metrics of a node. `read` returns the series of one metric by the values of their labels. */
const start = Effect.fnUntraced(function* (state: NodeState) {
  const services = servicesOf(state)
  const built = yield* Effect.provideContext(Layer.build(layer as Layer.Layer<MetricsRefresh>), services)
  yield* TestClock.adjust(0)
  const read = (name: string): Record<string, number> =>
    Object.fromEntries(
      Metric.snapshotUnsafe(services).filter(({ id }) => id === `sworm_${name}`).map(({ attributes = {}, state }) => [
        Object.values(attributes).join(" "),
        Object(state).value ?? Object(state).sum ?? Object(state).count
      ])
    )
  return { ...Context.get(built, MetricsRefresh), read }
})

describe("the metrics", () => {
  it.effect("add up members and mailboxes, are refreshed every 10 seconds, and reset a series that has vanished", () =>
    Effect.gen(function* () {
      const processes = [["running", 4, 5], ["passive", 2, 1]]
        .map(([status, count, waiting]) => ({ sworm: "S", type: "T", status, count, waiting }))
      const { read } = yield* start({ members: ["alive", "alive", "dead"], internals: { processes: () => processes } })
      expect(read("members")).toEqual({ alive: 2, suspect: 0, leaving: 0, left: 0, dead: 1 })
      processes.pop()
      yield* TestClock.adjust(9999)
      expect([read("processes"), read("waiting_messages")]).toEqual([{ "S T running": 4, "S T passive": 2 }, { S: 6 }])
      yield* TestClock.adjust(1)
      expect([read("processes"), read("waiting_messages")]).toEqual([{ "S T running": 4, "S T passive": 0 }, { S: 5 }])
    }))

  it.effect.each<[NodeState, number]>([
    [{}, 1],
    [{ self: { synced: false } }, 0],
    [{ self: { cordoned: true } }, 0],
    [{ self: { status: "leaving" } }, 0],
    [{ internals: { isReady: () => false } }, 0]
  ])(
    "show a node as ready only if nothing is in its way (%#)",
    ([state, ready]) => Effect.map(start(state), ({ read }) => expect(read("ready")).toEqual({ "": ready }))
  )

  it.effect("count the dead nodes that still vote", () =>
    Effect.map(
      start({ internals: { deadVoters: () => ["b", "c"] } }),
      ({ read }) => expect(read("dead_voters")).toEqual({ "": 2 })
    ))

  it.effect("show the backlogs of sends and projections, with their ages in seconds", () =>
    Effect.gen(function* () {
      const { read } = yield* start({
        internals: {
          sworms: () => ["S", "Idle"],
          sends: () => [{ sworm: "S", pending: 3, oldestMs: 1500 }],
          projections: { monitored: () => [{ sworm: "S", type: "T", name: "p", backlog: 9, lagMs: 2500 }] }
        }
      })
      expect(["pending_sends", "oldest_send_seconds", "projection_backlog", "projection_lag_seconds"].map(read))
        .toEqual([{ S: 3, Idle: 0 }, { S: 1.5, Idle: 0 }, { "S T p": 9 }, { "S T p": 2.5 }])
    }))

  it.effect("count events from zero, and moves with their sizes and pauses", () =>
    Effect.gen(function* () {
      const { read } = yield* start({
        events: [{ _tag: "SendReturned", ref: { sworm: "S" }, reason: "Crashed" }, { _tag: "StartFailed", sworm: "S" }],
        moves: [...times(2, () => ({ sworm: "S", withState: true, bytes: 10, tookMs: 250 })), { sworm: "S" }]
      })
      expect(["process_events", "sends_returned", "moves", "move_bytes", "move_seconds"].map(read)).toMatchObject([
        { "S SendReturned": 1, "S StartFailed": 1, "S StateLost": 0 },
        { "S Crashed": 1, "S OutcomeUnknown": 0 },
        { "S with": 2, "S without": 1 },
        { S: 20 },
        { S: 0.5 }
      ])
    }))

  it.effect("take lag, clock skew and conditions from the other nodes' reports after 15 seconds", () =>
    Effect.gen(function* () {
      const problems = (kind: string) => ({ obstacles: [{ kind, count: 1, text: "" }] })
      const reports = [
        { node: "a", newsBehind: 0, clockAheadMs: 0, answeredInMs: 0, problems: problems("pause") },
        { node: "b", newsBehind: 2, clockAheadMs: -3000, answeredInMs: 500, problems: problems("quarantine") },
        { node: "c", newsBehind: 5, clockAheadMs: 4000, answeredInMs: 3000 },
        { node: "d", error: "silent" }
      ]
      const { read } = yield* start({ internals: { conditionsWithProblems: Effect.succeed(reports) } })
      yield* TestClock.adjust(15_000)
      expect([read("news_behind"), read("clock_difference_seconds")]).toEqual([{ "": 7 }, { "": 2.5 }])
      yield* TestClock.adjust(5000)
      // The node's own problems come from the node itself, and not from its outdated report.
      expect(read("condition")).toMatchObject({ Quarantine: 1, ProcessesPause: 0 })
    }))
})

it.each([
  ["pause", "first (and 4 more like this)"],
  ["waiting name", "first (and 2 more like this)"],
  ["snapshots", 'first (seen on "a", "b" in the last minute)']
])("A condition adds up the cases of all nodes, unless all nodes see the same cases: %s", (kind, text) => {
  const report = (node: string, count: number, text: string): never =>
    ({ node, obstacles: [{ kind, count, text }] }) as never
  expect(conditionsOf([report("a", 2, "first"), report("b", 3, "second")])).toMatchObject([{ text }])
})

it.effect("The event feed keeps the last 200 events, and streams only changes of a node as moves", () =>
  Effect.gen(function* () {
    const [a, b] = [{ node: "a" }, { node: "b" }]
    const changes = [{ ref: a }, { before: a, ref: a }, { before: a, ref: b }, { before: b }]
    const feedOf = (state: NodeState) => Effect.provideContext(makeEventFeed, servicesOf(state))
    const { recentEvents } = yield* feedOf({ events: times(201, (number) => ({ number })) })
    expect(yield* Stream.runCollect((yield* feedOf({ changes })).liveEvents))
      .toMatchObject([{ event: "move", data: { from: "a", to: "b" } }])
    yield* adjustUntil("the last event arrives", Effect.sync(() => Object(recentEvents().at(-1)?.data).number === 200))
    expect(recentEvents().map(({ data }) => data)).toEqual(times(200, (at) => ({ number: at + 1 })))
  }))
