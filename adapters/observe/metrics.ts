/**
 * Publishes the state of a node as Effect metrics, for `/metrics` and for any other exporter. Process names are never
 * used as labels, since their number is unbounded.
 */
import { Clock, Context, Effect, Layer, Metric, Stream } from "effect"
import { Handoff } from "../../src/Handoff.ts"
import { Membership } from "../../src/Membership.ts"
import { Registry } from "../../src/Registry.ts"
import type { Reason } from "../../src/Sends.ts"
import type { Conditions as NodeReports } from "../../src/services/inspection/conditions.ts"
import { counters } from "../../src/services/inspection/counters.ts"
import {
  inspectedMembership,
  type NodeInternals,
  nodeInternalsOf
} from "../../src/services/inspection/nodeInternals.ts"
import { Supervisor, type SupervisorEvent } from "../../src/Supervisor.ts"
import type { Backend } from "../../src/Sworm.ts"
import { makeTimesMetrics } from "./callTimes.ts"
import { CONDITIONS, conditionsOf, type NodeObstacles, obstaclesInReports } from "./conditions.ts"
import type { ExecutionScan } from "./executionScan.ts"
import type { InboxScan } from "./inboxScan.ts"
import { announceOnEachJoin } from "./health.ts"
import { MissingNodes } from "./missingNodes.ts"
import { monitorNode } from "./nodeMonitor.ts"
import { countSleepers, type SleepingCounts } from "./sleepingCounts.ts"

/** The interval at which the gauges are refreshed for other exporters. A request for `/metrics` also refreshes them. */
const REFRESH_EVERY_MS = 10_000
const PEER_REPORTS_EVERY_MS = 15_000
const LAG_SAMPLE_EVERY_MS = 500

const membersGauge = Metric.gauge("sworm_members", {
  description: "Nodes of the cluster, as this one sees them, by status"
})
const missingNodesGauge = Metric.gauge("sworm_members_missing", {
  description: "Dead nodes that no other node has replaced"
})
const deadVotersGauge = Metric.gauge("sworm_dead_voters", {
  description: "Dead nodes that still count towards a majority"
})
const readyGauge = Metric.gauge("sworm_ready", { description: "1 while this node is ready for work, otherwise 0" })
const namesGauge = Metric.gauge("sworm_names", { description: "Names that are registered, in the whole cluster" })
const sleepingNamesGauge = Metric.gauge("sworm_sleeping_names", {
  description: "Names that only the store has, in the whole cluster"
})
const conditionsGauge = Metric.gauge("sworm_condition", {
  description: "1 while the cluster has this condition, as this node sees it, otherwise 0"
})
const processesGauge = Metric.gauge("sworm_processes", { description: "Processes of this node, by type and status" })
const waitingMessagesGauge = Metric.gauge("sworm_waiting_messages", {
  description: "Messages that wait in the mailboxes of this node's processes"
})
const projectionBacklogGauge = Metric.gauge("sworm_projection_backlog", {
  description: "Changes that a projection has not written to its table yet, counted up to 1,000"
})
const projectionLagGauge = Metric.gauge("sworm_projection_lag_seconds", {
  description: "Age of the oldest counted change that a projection has not written to its table yet"
})
const pendingSendsGauge = Metric.gauge("sworm_pending_sends", {
  description: "Stored sends of this node's processes that have no receipt yet"
})
const sendAgeGauge = Metric.gauge("sworm_oldest_send_seconds", {
  description: "Age of the oldest pending send of this node's processes"
})
const returnedSendsCounter = Metric.counter("sworm_sends_returned", {
  description: "Stored sends that have come back to this node's processes, by reason",
  incremental: true
})
const RETURN_REASONS: ReadonlyArray<Reason<unknown>["reason"]> = [
  "Failed",
  "Crashed",
  "NotRegistered",
  "OutcomeUnknown"
]
const deadLettersGauge = Metric.gauge("sworm_inbox_dead_letters", {
  description: "Dead letters of an inbox, in the whole cluster"
})
const failingMessagesGauge = Metric.gauge("sworm_inbox_failing_messages", {
  description: "Messages of an inbox that have failed and are being retried, in the whole cluster"
})
const inboxLagGauge = Metric.gauge("sworm_inbox_lag_seconds", {
  description: "How long the oldest waiting message of an inbox has been due"
})
const tableSizesGauge = Metric.gauge("sworm_kept", {
  description: "Entries that this node keeps for the cluster, by table: see Registry.tables"
})
const memoryGauge = Metric.gauge("sworm_memory_full", {
  description: "How full the program's memory is: at 1 this node takes no more processes"
})
const eventLoopLagGauge = Metric.gauge("sworm_event_loop_lag_seconds", {
  description: "The longest recent time in which this program's event loop was blocked"
})
const eventsCounter = Metric.counter("sworm_process_events", {
  description: "Events of this node's processes, by kind: started, crashed, given up, …",
  incremental: true
})
/**
 * The counters of these events are initialized to 0. Alerts watch the increase of a counter, and would miss the first
 * event if its series began at 1.
 */
const COUNTED_EVENTS: ReadonlyArray<SupervisorEvent["_tag"]> = [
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

const movesCounter = Metric.counter("sworm_moves", {
  description: "Processes that this node has moved to others, with their state or without",
  incremental: true
})

const moveBytesCounter = Metric.counter("sworm_move_bytes", {
  description: "Size of the states of moved processes",
  incremental: true
})
const moveDurations = Metric.histogram("sworm_move_seconds", {
  description: "Pause of a process during its move",
  boundaries: Metric.exponentialBoundaries({ start: 0.001, factor: 4, count: 9 })
})

const replicationLagGauge = Metric.gauge("sworm_news_behind", {
  description: "Replication lag: changes of other nodes that this node doesn't have yet"
})
const clockSkewGauge = Metric.gauge("sworm_clock_difference_seconds", {
  description: "Largest difference between the clock of another node and this one's"
})

type MetricLabels = Readonly<Record<string, string>>

/** All labelled series of one gauge. A series that is missing from an update is reset to 0. */
class LabelledGauge {
  readonly #gauge: Metric.Gauge<number>
  #previousLabels = new Map<string, MetricLabels>()

  constructor(gauge: Metric.Gauge<number>) {
    this.#gauge = gauge
  }

  set(values: Iterable<readonly [labels: MetricLabels, value: number]>): Effect.Effect<void> {
    const sums = new Map<string, { readonly labels: MetricLabels; value: number }>()
    for (const [key, labels] of this.#previousLabels) sums.set(key, { labels, value: 0 })
    const currentLabels = new Map<string, MetricLabels>()
    for (const [labels, value] of values) {
      const key = JSON.stringify(labels)
      currentLabels.set(key, labels)
      const sum = sums.get(key)
      if (sum === undefined) sums.set(key, { labels, value })
      else sum.value += value
    }
    this.#previousLabels = currentLabels
    return Effect.forEach(
      sums.values(),
      ({ labels, value }) => Metric.update(Metric.withAttributes(this.#gauge, labels), value),
      { discard: true }
    )
  }
}

const MEMBER_STATUSES = ["alive", "suspect", "leaving", "left", "dead"]

interface ObservedServices extends Pick<MetricsRefresh, "inboxes" | "obstacles" | "sleepers"> {
  readonly registry: Registry
  readonly membership: Membership
  readonly missingNodeIds: Effect.Effect<ReadonlyArray<string>>
}

/**
 * Creates the labelled gauges. They are reset to 0 when the scope closes, since the metric registry outlives the node.
 */
const makeGauges = Effect.acquireRelease(
  Effect.sync(() => ({
    members: new LabelledGauge(membersGauge),
    names: new LabelledGauge(namesGauge),
    sleeping: new LabelledGauge(sleepingNamesGauge),
    conditions: new LabelledGauge(conditionsGauge),
    projectionBacklog: new LabelledGauge(projectionBacklogGauge),
    projectionLag: new LabelledGauge(projectionLagGauge),
    processes: new LabelledGauge(processesGauge),
    waiting: new LabelledGauge(waitingMessagesGauge),
    pendingSends: new LabelledGauge(pendingSendsGauge),
    sendAge: new LabelledGauge(sendAgeGauge),
    deadLetters: new LabelledGauge(deadLettersGauge),
    failingMessages: new LabelledGauge(failingMessagesGauge),
    inboxLag: new LabelledGauge(inboxLagGauge),
    kept: new LabelledGauge(tableSizesGauge)
  })),
  (gauges) => Effect.forEach(Object.values(gauges), (gauge) => gauge.set([]), { discard: true })
)

/** Creates an effect that updates the gauges. The effect runs every few seconds, and before `/metrics` responds. */
const makeRefresh = (
  { inboxes, membership, missingNodeIds, obstacles, registry, sleepers }: ObservedServices,
  gauges: Effect.Success<typeof makeGauges>
) => {
  const nodeInternals: NodeInternals | undefined = nodeInternalsOf(membership)
  const initializedSworms = new Set<string>()
  const updateCallTimes = nodeInternals === undefined ? Effect.void : makeTimesMetrics(nodeInternals)
  return Effect.gen(function* () {
    const members = yield* membership.members
    const self = yield* membership.self
    yield* gauges.members.set([
      ...MEMBER_STATUSES.map((status) => [{ status }, 0] as const),
      ...members.map(({ status }) => [{ status }, 1] as const)
    ])
    yield* Metric.update(missingNodesGauge, (yield* missingNodeIds).length)
    const isReady = self.synced && self.status === "alive" && !self.cordoned && nodeInternals?.isReady() !== false
    yield* Metric.update(readyGauge, isReady ? 1 : 0)
    yield* gauges.kept.set(Object.entries(yield* registry.tables).map(([of, count]) => [{ of }, count] as const))
    if (nodeInternals === undefined) return
    yield* Metric.update(deadVotersGauge, nodeInternals.deadVoters().length)
    yield* Metric.update(memoryGauge, nodeInternals.memoryFull())
    for (const sworm of nodeInternals.sworms()) {
      if (initializedSworms.has(sworm)) continue
      initializedSworms.add(sworm)
      for (const event of COUNTED_EVENTS) {
        yield* Metric.update(Metric.withAttributes(eventsCounter, { sworm, event }), 0)
      }
      for (const reason of RETURN_REASONS) {
        yield* Metric.update(Metric.withAttributes(returnedSendsCounter, { sworm, reason }), 0)
      }
    }
    yield* gauges.names.set(nodeInternals.sworms().map((sworm) => [{ sworm }, nodeInternals.names(sworm)] as const))
    const countedSworms = nodeInternals.sworms().filter((sworm) => sleepers.countOf(sworm) !== undefined)
    yield* gauges.sleeping.set(countedSworms.map((sworm) => [{ sworm }, sleepers.countOf(sworm)!] as const))
    const activeConditions = new Set(conditionsOf(obstacles()).map(({ condition }) => condition))
    yield* gauges.conditions.set(
      CONDITIONS.map((condition) => [{ condition }, activeConditions.has(condition) ? 1 : 0] as const)
    )
    yield* updateCallTimes
    const processCounts = nodeInternals.processes()
    yield* gauges.processes.set(
      processCounts.map(({ count, status, sworm, type }) => [{ sworm, type, status }, count] as const)
    )
    yield* gauges.waiting.set(processCounts.map(({ sworm, waiting }) => [{ sworm }, waiting] as const))
    const projections = nodeInternals.projections.monitored().map((one) =>
      [{ sworm: one.sworm, type: one.type, projection: one.name }, one] as const
    )
    yield* gauges.projectionBacklog.set(projections.map(([labels, { backlog }]) => [labels, backlog] as const))
    yield* gauges.projectionLag.set(projections.map(([labels, { lagMs }]) => [labels, lagMs / 1000] as const))
    const sends = [
      ...nodeInternals.sworms().map((sworm) => ({ sworm, pending: 0, oldestMs: 0 })),
      ...nodeInternals.sends()
    ]
    yield* gauges.pendingSends.set(sends.map(({ pending, sworm }) => [{ sworm }, pending] as const))
    yield* gauges.sendAge.set(sends.map(({ oldestMs, sworm }) => [{ sworm }, oldestMs / 1000] as const))
    const summaries = inboxes.summaries()
    yield* gauges.deadLetters.set(summaries.map(({ deadLetters, inbox }) => [{ inbox }, deadLetters] as const))
    yield* gauges.failingMessages.set(summaries.map(({ failing, inbox }) => [{ inbox }, failing] as const))
    yield* gauges.inboxLag.set(summaries.map(({ inbox, lagMs }) => [{ inbox }, lagMs / 1000] as const))
  })
}

/** Updates the replication lag and the clock skew, which are computed from the reports of other nodes. */
const updatePeerMetrics = (requestReports: Effect.Effect<NodeReports>): Effect.Effect<void> =>
  Effect.flatMap(requestReports, (reports) => {
    const receivedReports = reports.flatMap((report) => "error" in report ? [] : [report])
    // The round-trip time is subtracted from each clock difference, because the measured difference may be wrong by
    // that much.
    const clockDifferencesMs = receivedReports.map(({ answeredInMs, clockAheadMs }) =>
      Math.abs(clockAheadMs) - answeredInMs
    )
    return Effect.andThen(
      Metric.update(replicationLagGauge, receivedReports.reduce((sum, { newsBehind }) => sum + newsBehind, 0)),
      Metric.update(clockSkewGauge, Math.max(0, ...clockDifferencesMs) / 1000)
    )
  })

/** Measures the event loop's lag, and publishes a decaying maximum. */
const watchLag = Effect.gen(function* () {
  let maxLagMs = 0
  while (true) {
    const beganMs = performance.now()
    yield* Effect.sleep(LAG_SAMPLE_EVERY_MS)
    const lateMs = Math.max(0, performance.now() - beganMs - LAG_SAMPLE_EVERY_MS)
    maxLagMs = Math.max(lateMs, maxLagMs * LAG_DECAY)
    yield* Metric.update(eventLoopLagGauge, Math.round(maxLagMs) / 1000)
  }
})
/**
 * This factor halves the maximum lag in about 15 s, a common scrape interval, so that a scrape still sees a recent
 * spike.
 */
const LAG_DECAY = 0.977

const swormOf = (event: SupervisorEvent): string =>
  "ref" in event ? event.ref.sworm : "sworm" in event ? event.sworm : ""

const countEvent = (event: SupervisorEvent): Effect.Effect<void> => {
  const sworm = swormOf(event)
  const increment = Metric.update(Metric.withAttributes(eventsCounter, { sworm, event: event._tag }), 1)
  return event._tag === "SendReturned"
    ? Effect.andThen(
      increment,
      Metric.update(Metric.withAttributes(returnedSendsCounter, { sworm, reason: event.reason }), 1)
    )
    : increment
}

/** The service that refreshes this node's metrics, and shares the collected data with the HTTP endpoints. */
export interface MetricsRefresh {
  readonly updateMetrics: Effect.Effect<void>
  /** Requests a report from every node. */
  readonly requestReports: Effect.Effect<NodeReports>
  /**
   * Returns this node's current problems, and the problems that the other nodes last reported. The function sends no
   * request.
   */
  readonly obstacles: () => ReadonlyArray<NodeObstacles>
  readonly sleepers: SleepingCounts
  readonly executions: ExecutionScan
  readonly inboxes: InboxScan
  /** Ids of dead members that have been replaced by other nodes. */
  readonly replacedNodes: Effect.Effect<ReadonlyArray<string>>
}
export const MetricsRefresh: Context.Service<MetricsRefresh, MetricsRefresh> = Context.Service<MetricsRefresh>(
  "sworm/observe/Look"
)

/** Publishes the metrics of this node while the layer is in use. */
export const layer: Layer.Layer<MetricsRefresh, never, Membership | Backend | Handoff> = Layer.effect(
  MetricsRefresh
)(
  Effect.gen(function* () {
    const membership = yield* inspectedMembership
    const nodeInternals = nodeInternalsOf(membership)
    const [registry, { id }, { calls, executions, inboxes, ownObstacles }] = [
      yield* Registry,
      yield* membership.self,
      yield* monitorNode
    ]
    calls.context = yield* Effect.context<never>()
    let peerObstacles: ReadonlyArray<NodeObstacles> = []
    const requestReports = Effect.tap(
      nodeInternals?.conditionsWithProblems ?? Effect.succeed([]),
      (reports) => Effect.sync(() => peerObstacles = obstaclesInReports(reports).filter(({ node }) => node !== id))
    )
    const obstacles = (): ReadonlyArray<NodeObstacles> => [ownObstacles(), ...peerObstacles]
    const sleepers = yield* countSleepers(nodeInternals, registry.stored)
    const missingNodes = new MissingNodes(yield* membership.members)
    const missingNodeIds = Effect.zipWith(
      membership.members,
      Clock.currentTimeMillis,
      (members, nowMs) => missingNodes.update(members, nowMs)
    )
    yield* Effect.forkScoped(Stream.runForEach(membership.changes, () => missingNodeIds))
    yield* Effect.forkScoped(announceOnEachJoin(membership))
    for (const counter of counters) yield* Metric.update(counter, 0)
    const refreshGauges = makeRefresh(
      { registry, membership, missingNodeIds, obstacles, sleepers, inboxes },
      yield* makeGauges
    )
    const updateMetrics = Effect.andThen(calls.flush, refreshGauges)
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(updateMetrics, Effect.sleep(REFRESH_EVERY_MS))))
    yield* Effect.forkScoped(watchLag)
    if (nodeInternals !== undefined) {
      yield* Effect.forkScoped(
        Effect.forever(Effect.andThen(Effect.sleep(PEER_REPORTS_EVERY_MS), updatePeerMetrics(requestReports)))
      )
    }
    yield* Effect.forkScoped(Stream.runForEach((yield* Supervisor).events, countEvent), { startImmediately: true })
    yield* Effect.forkScoped(
      Stream.runForEach(
        (yield* Handoff).moves,
        ({ bytes = 0, sworm, tookMs = 0, withState }) =>
          Effect.all([
            Metric.update(Metric.withAttributes(movesCounter, { sworm, state: withState ? "with" : "without" }), 1),
            Metric.update(Metric.withAttributes(moveDurations, { sworm }), tookMs / 1000),
            Metric.update(Metric.withAttributes(moveBytesCounter, { sworm }), bytes)
          ], { discard: true })
      )
    )
    const replacedNodes = Effect.zipWith(
      membership.members,
      missingNodeIds,
      (members, ids) => members.filter(({ id, status }) => status === "dead" && !ids.includes(id)).map(({ id }) => id)
    )
    return { updateMetrics, requestReports, obstacles, sleepers, replacedNodes, executions, inboxes }
  })
)
