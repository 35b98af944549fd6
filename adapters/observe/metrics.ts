/**
 * Publishes the state of a node as metrics of `effect`, for `/metrics` and for any other exporter. Names of processes
 * are never labels, since their number is unlimited.
 */
import { Clock, Context, Effect, Layer, Metric, Stream } from "effect"
import { Handoff } from "../../src/Handoff.ts"
import { Membership } from "../../src/Membership.ts"
import { Registry } from "../../src/Registry.ts"
import type { Reason } from "../../src/Sends.ts"
import type { Conditions as NodeReports } from "../../src/services/inspection/conditions.ts"
import { counters } from "../../src/services/inspection/counters.ts"
import { type Inside, inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { Supervisor, type SupervisorEvent } from "../../src/Supervisor.ts"
import { makeTimesMetrics } from "./callTimes.ts"
import { CONDITIONS, conditionsOf, type NodeObstacles, obstaclesIn } from "./conditions.ts"
import type { ExecutionScan } from "./executionScan.ts"
import { announceOnEachJoin } from "./health.ts"
import { MissingNodes } from "./missingNodes.ts"
import { watchNode } from "./nodeWatch.ts"
import { countSleepers, type Sleepers } from "./sleepers.ts"

/** Update interval for other exporters; a request for `/metrics` updates them itself. */
const EVERY_MS = 10_000
const COMPARE_EVERY_MS = 15_000
const LAG_EVERY_MS = 500

const members = Metric.gauge("sworm_members", { description: "Nodes of the cluster, as this one sees them, by status" })
const missingNodes = Metric.gauge("sworm_members_missing", {
  description: "Dead nodes that no other node has replaced"
})
const ready = Metric.gauge("sworm_ready", { description: "1 while this node is ready for work, otherwise 0" })
const names = Metric.gauge("sworm_names", { description: "Names that are registered, in the whole cluster" })
const sleeping = Metric.gauge("sworm_sleeping_names", {
  description: "Names that only the store has, in the whole cluster"
})
const conditions = Metric.gauge("sworm_condition", {
  description: "1 while the cluster has this condition, as this node sees it, otherwise 0"
})
const processes = Metric.gauge("sworm_processes", { description: "Processes of this node, by type and status" })
const waiting = Metric.gauge("sworm_waiting_messages", {
  description: "Messages that wait in the mailboxes of this node's processes"
})
const pendingSends = Metric.gauge("sworm_pending_sends", {
  description: "Stored sends of this node's processes that have no receipt yet"
})
const sendAge = Metric.gauge("sworm_oldest_send_seconds", {
  description: "Age of the oldest pending send of this node's processes"
})
const returned = Metric.counter("sworm_sends_returned", {
  description: "Stored sends that have come back to this node's processes, by reason",
  incremental: true
})
const REASONS: ReadonlyArray<Reason<unknown>["reason"]> = ["Failed", "Crashed", "NotRegistered", "OutcomeUnknown"]
const kept = Metric.gauge("sworm_kept", {
  description: "Entries that this node keeps for the cluster, by table: see Registry.tables"
})
const memory = Metric.gauge("sworm_memory_full", {
  description: "How full the program's memory is: at 1 this node takes no more processes"
})
const lag = Metric.gauge("sworm_event_loop_lag_seconds", {
  description: "The longest recent time in which this program's event loop was blocked"
})
const events = Metric.counter("sworm_process_events", {
  description: "Events of this node's processes, by kind: started, crashed, given up, …",
  incremental: true
})
/**
 * Events whose counters start at 0: alerts look at the increase of a counter, and a series that starts at 1 has none.
 */
const EVENTS: ReadonlyArray<SupervisorEvent["_tag"]> = [
  "Started",
  "Crashed",
  "Followed",
  "GivenUp",
  "Stopped",
  "Passivated",
  "Restored",
  "AliasLost",
  "StateLost",
  "StateUnreachable",
  "StateDropped",
  "CastDropped",
  "TimerFailed",
  "SendReturned",
  "SendsDropped",
  "TimerDropped",
  "StartFailed"
]

const moves = Metric.counter("sworm_moves", {
  description: "Processes that this node has moved to others, with their state or without",
  incremental: true
})

const moveBytes = Metric.counter("sworm_move_bytes", {
  description: "Size of the states of moved processes",
  incremental: true
})
const moveTimes = Metric.histogram("sworm_move_seconds", {
  description: "Pause of a process during its move",
  boundaries: Metric.exponentialBoundaries({ start: 0.001, factor: 4, count: 9 })
})

const behind = Metric.gauge("sworm_news_behind", {
  description: "Replication lag: changes of other nodes that this node doesn't have yet"
})
const clocks = Metric.gauge("sworm_clock_difference_seconds", {
  description: "Largest difference between the clock of another node and this one's"
})

type MetricLabels = Readonly<Record<string, string>>

/** All series of one gauge. Series without a current value are set to 0. */
class Gauges {
  readonly #gauge: Metric.Gauge<number>
  #before = new Map<string, MetricLabels>()

  constructor(gauge: Metric.Gauge<number>) {
    this.#gauge = gauge
  }

  set(values: Iterable<readonly [labels: MetricLabels, value: number]>): Effect.Effect<void> {
    const sums = new Map<string, { readonly labels: MetricLabels; value: number }>()
    for (const [key, labels] of this.#before) sums.set(key, { labels, value: 0 })
    const now = new Map<string, MetricLabels>()
    for (const [labels, value] of values) {
      const key = JSON.stringify(labels)
      now.set(key, labels)
      const sum = sums.get(key)
      if (sum === undefined) sums.set(key, { labels, value })
      else sum.value += value
    }
    this.#before = now
    return Effect.forEach(
      sums.values(),
      ({ labels, value }) => Metric.update(Metric.withAttributes(this.#gauge, labels), value),
      { discard: true }
    )
  }
}

const STATUSES = ["alive", "suspect", "leaving", "left", "dead"]

interface ObservedServices extends Pick<MetricsRefresh, "obstacles" | "sleepers"> {
  readonly registry: Registry
  readonly membership: Membership
  readonly missing: Effect.Effect<ReadonlyArray<string>>
}

/** The gauges with labels. They go to 0 with the scope, since the registry of metrics outlives the node. */
const makeGauges = Effect.acquireRelease(
  Effect.sync(() => ({
    members: new Gauges(members),
    names: new Gauges(names),
    sleeping: new Gauges(sleeping),
    conditions: new Gauges(conditions),
    processes: new Gauges(processes),
    waiting: new Gauges(waiting),
    pendingSends: new Gauges(pendingSends),
    sendAge: new Gauges(sendAge),
    kept: new Gauges(kept)
  })),
  (gauges) => Effect.forEach(Object.values(gauges), (one) => one.set([]), { discard: true })
)

/** Creates an effect that updates the gauges; it runs every few seconds, and before the metrics are read. */
const makeRefresh = (
  { membership, missing, obstacles, registry, sleepers }: ObservedServices,
  gauges: Effect.Success<typeof makeGauges>
) => {
  const inside: Inside | undefined = lookInside(membership)
  const initialised = new Set<string>()
  const times = inside === undefined ? Effect.void : makeTimesMetrics(inside)
  return Effect.gen(function* () {
    const all = yield* membership.members
    const self = yield* membership.self
    yield* gauges.members.set([
      ...STATUSES.map((status) => [{ status }, 0] as const),
      ...all.map(({ status }) => [{ status }, 1] as const)
    ])
    yield* Metric.update(missingNodes, (yield* missing).length)
    const isReady = self.synced && self.status === "alive" && !self.cordoned && inside?.isReady() !== false
    yield* Metric.update(ready, isReady ? 1 : 0)
    yield* gauges.kept.set(Object.entries(yield* registry.tables).map(([of, count]) => [{ of }, count] as const))
    if (inside === undefined) return
    yield* Metric.update(memory, inside.memoryFull())
    for (const sworm of inside.sworms()) {
      if (initialised.has(sworm)) continue
      initialised.add(sworm)
      for (const event of EVENTS) yield* Metric.update(Metric.withAttributes(events, { sworm, event }), 0)
      for (const reason of REASONS) yield* Metric.update(Metric.withAttributes(returned, { sworm, reason }), 0)
    }
    yield* gauges.names.set(inside.sworms().map((sworm) => [{ sworm }, inside.names(sworm)] as const))
    const counted = inside.sworms().filter((sworm) => sleepers.of(sworm) !== undefined)
    yield* gauges.sleeping.set(counted.map((sworm) => [{ sworm }, sleepers.of(sworm)!] as const))
    const holding = new Set(conditionsOf(obstacles()).map(({ condition }) => condition))
    yield* gauges.conditions.set(
      CONDITIONS.map((condition) => [{ condition }, holding.has(condition) ? 1 : 0] as const)
    )
    yield* times
    const seen = inside.processes()
    yield* gauges.processes.set(seen.map(({ count, status, sworm, type }) => [{ sworm, type, status }, count] as const))
    yield* gauges.waiting.set(seen.map(({ sworm, waiting }) => [{ sworm }, waiting] as const))
    const sends = [...inside.sworms().map((sworm) => ({ sworm, pending: 0, oldestMs: 0 })), ...inside.sends()]
    yield* gauges.pendingSends.set(sends.map(({ pending, sworm }) => [{ sworm }, pending] as const))
    yield* gauges.sendAge.set(sends.map(({ oldestMs, sworm }) => [{ sworm }, oldestMs / 1000] as const))
  })
}

/** Updates the metrics that need responses of other nodes. */
const compare = (askNodes: Effect.Effect<NodeReports>): Effect.Effect<void> =>
  Effect.flatMap(askNodes, (all) => {
    const reachable = all.flatMap((one) => "error" in one ? [] : [one])
    // a slow response makes the clock difference uncertain, so its duration is subtracted
    const differences = reachable.map(({ answeredInMs, clockAheadMs }) => Math.abs(clockAheadMs) - answeredInMs)
    return Effect.andThen(
      Metric.update(behind, reachable.reduce((sum, { newsBehind }) => sum + newsBehind, 0)),
      Metric.update(clocks, Math.max(0, ...differences) / 1000)
    )
  })

/** Measures the event loop's lag, and publishes a decaying maximum. */
const watchLag = Effect.gen(function* () {
  let worst = 0
  while (true) {
    const beganMs = performance.now()
    yield* Effect.sleep(LAG_EVERY_MS)
    const lateMs = Math.max(0, performance.now() - beganMs - LAG_EVERY_MS)
    worst = Math.max(lateMs, worst * DECAY)
    yield* Metric.update(lag, Math.round(worst) / 1000)
  }
})
/** Halves the maximum within about 15 s, a common scrape interval, so that each scrape sees the worst lag. */
const DECAY = 0.977

const swormOf = (event: SupervisorEvent): string =>
  "ref" in event ? event.ref.sworm : "sworm" in event ? event.sworm : ""

const countEvent = (event: SupervisorEvent): Effect.Effect<void> => {
  const sworm = swormOf(event)
  const counted = Metric.update(Metric.withAttributes(events, { sworm, event: event._tag }), 1)
  return event._tag === "SendReturned"
    ? Effect.andThen(counted, Metric.update(Metric.withAttributes(returned, { sworm, reason: event.reason }), 1))
    : counted
}

/** Updates the metrics of this node. */
export interface MetricsRefresh {
  readonly now: Effect.Effect<void>
  /** Asks all nodes for their reports. */
  readonly askNodes: Effect.Effect<NodeReports>
  /** The obstacles of this node, and those that the others have last reported. Waits for nobody. */
  readonly obstacles: () => ReadonlyArray<NodeObstacles>
  readonly sleepers: Sleepers
  readonly executions: ExecutionScan
  /** Ids of dead members that have been replaced by other nodes. */
  readonly replaced: Effect.Effect<ReadonlyArray<string>>
}
export const MetricsRefresh: Context.Service<MetricsRefresh, MetricsRefresh> = Context.Service<MetricsRefresh>(
  "sworm/observe/Look"
)

/** Publishes the metrics of this node while the layer is in use. */
export const layer: Layer.Layer<MetricsRefresh, never, Membership | Registry | Supervisor | Handoff> = Layer.effect(
  MetricsRefresh
)(
  Effect.gen(function* () {
    const membership = yield* inspectedMembership
    const inside = lookInside(membership)
    const [registry, { id }, { calls, executions, own }] = [yield* Registry, yield* membership.self, yield* watchNode]
    calls.context = yield* Effect.context<never>()
    let ofOthers: ReadonlyArray<NodeObstacles> = []
    const askNodes = Effect.tap(
      inside?.conditionsWithProblems ?? Effect.succeed([]),
      (reports) => Effect.sync(() => ofOthers = obstaclesIn(reports).filter(({ node }) => node !== id))
    )
    const obstacles = (): ReadonlyArray<NodeObstacles> => [own(), ...ofOthers]
    const sleepers = yield* countSleepers(inside, registry.stored)
    const tracker = new MissingNodes(yield* membership.members)
    const missing = Effect.zipWith(
      membership.members,
      Clock.currentTimeMillis,
      (members, nowMs) => tracker.update(members, nowMs)
    )
    yield* Effect.forkScoped(Stream.runForEach(membership.changes, () => missing))
    yield* Effect.forkScoped(announceOnEachJoin(membership))
    for (const counter of counters) yield* Metric.update(counter, 0)
    const refresh = makeRefresh({ registry, membership, missing, obstacles, sleepers }, yield* makeGauges)
    const now = Effect.andThen(calls.flush, refresh)
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(now, Effect.sleep(EVERY_MS))))
    yield* Effect.forkScoped(watchLag)
    if (inside !== undefined) {
      yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(COMPARE_EVERY_MS), compare(askNodes))))
    }
    yield* Effect.forkScoped(Stream.runForEach((yield* Supervisor).events, countEvent))
    yield* Effect.forkScoped(
      Stream.runForEach(
        (yield* Handoff).moves,
        ({ bytes = 0, sworm, tookMs = 0, withState }) =>
          Effect.all([
            Metric.update(Metric.withAttributes(moves, { sworm, state: withState ? "with" : "without" }), 1),
            Metric.update(Metric.withAttributes(moveTimes, { sworm }), tookMs / 1000),
            Metric.update(Metric.withAttributes(moveBytes, { sworm }), bytes)
          ], { discard: true })
      )
    )
    const replaced = Effect.zipWith(
      membership.members,
      missing,
      (members, ids) => members.filter(({ id, status }) => status === "dead" && !ids.includes(id)).map(({ id }) => id)
    )
    return { now, askNodes, obstacles, sleepers, replaced, executions }
  })
)
