/**
 * Gives the dashboard, the CLI and the metrics access to a node's internals beyond the public services: counts, health,
 * call times, a search over names, and the restart of a process.
 */
import { Effect } from "effect"
import { Engine } from "../../Engine.ts"
import { Membership } from "../../Membership.ts"
import type { CallObserver } from "../../messaging/calls/callObservation.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import type { NodeProjections } from "../../model/hosted/projections.ts"
import type { CountQuery, NameCount } from "../../model/rows/nameRecords.ts"
import type { ProcessCensus } from "../../process/census.ts"
import { inSlices } from "../../util/pacing/timeSlicing.ts"
import { entryOf, type NameSlot } from "../../node/directory/nameSlot.ts"
import { countRunning, countsByNode } from "../../node/directory/runningNames.ts"
import type { CallTotals } from "../../process/load/callLatency.ts"
import type { Entry } from "../../Registry.ts"
import type { Child } from "../../Supervisor.ts"
import type { Unavailable } from "../../SwormError.ts"
import { type NodeTimes, nodeTimesOf } from "./callTimes.ts"
import { type ClusterRecord, makeClusterRecord } from "./clusterRecord.ts"
import { type ConditionRequests, makeConditions } from "./conditions.ts"
import { findMessage } from "./findMessage.ts"
import { type FindLimits, findNames, type FindQuery, type FoundNames } from "./findNames.ts"
import { type FindView, makeFindView } from "./findView.ts"
import { forgetMember, swormsWithoutQuorum } from "./forgetMember.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { type SendTotals, sendTotals } from "./pendingSends.ts"
import { type Obstacle, obstaclesOf } from "./problems.ts"
import { type DetailsOf, makeDetails } from "./processDetails.ts"
import { statusOf } from "./processReports.ts"
import { makeRestart, type RestartProcess } from "./restartProcess.ts"
import { makeReturnSend, type ReturnSend } from "./returnSend.ts"
import { type Correct, makeCorrect } from "./stateCorrections.ts"
import { makeStateReading, type StateReading } from "./storedStates.ts"

/**
 * The totals of the processes with one type and status. Processes are aggregated, because a node may have a million.
 */
export interface ProcessTotals {
  readonly sworm: string
  readonly type: string
  readonly status: Child["status"]
  count: number
  /** The number of messages that wait in the mailboxes of these processes. */
  waiting: number
}

/** A page of search results, in the node's own order. */
export interface Page {
  readonly entries: ReadonlyArray<Entry>
  /** The offset of the next page. Missing on the last page. */
  readonly next: number | undefined
}

export interface NodeInternals extends ConditionRequests {
  /**
   * Whether this node has caught up with the cluster, and all members know this node. If not, calling this function
   * makes the node announce itself.
   */
  readonly isReady: () => boolean
  /**
   * Returns the reason why every start of a process on this node currently fails, or `undefined` if that is not the
   * case.
   */
  readonly whyFailing: () => string | undefined
  readonly obstacles: () => ReadonlyArray<Obstacle>
  /** Sets the problems that an adapter has found on this node, and that need an operator's attention. */
  readonly setObstacles: (found: ReadonlyArray<Obstacle>) => void
  /** Evicts a dead member. */
  readonly forget: (id: string) => Effect.Effect<void, Unavailable>
  /** Returns the sworms of this node for which the live members are too few to form a quorum. */
  readonly swormsWithoutQuorum: () => ReadonlyArray<string>
  /** Returns the ids of the dead members that count against the majority of a sworm of this node. */
  readonly deadVoters: () => ReadonlyArray<string>
  /** Whether the majority of a sworm of this node is about to admit another host. */
  readonly awaitsHosts: () => boolean
  /** Counts the processes and states that were lost when this node left, because no other node took them over. */
  readonly ended: () => { readonly processes: number; readonly states: number }
  /**
   * Returns the reason why this node can't join its cluster, for example because another running node has its id.
   * Returns `undefined` if there is no such reason.
   */
  readonly outside: () => string | undefined
  /** Returns the sworms that any node hosts, or that still have registered names. */
  readonly sworms: () => ReadonlyArray<string>
  readonly names: (sworm: string) => number
  /** Whether the sworm is durable, so that some of its processes may be asleep. */
  readonly isStored: (sworm: string) => boolean
  /** Whether the sworm's names survive the loss of all nodes, in a store or on a strict backend. */
  readonly isDurable: (sworm: string) => boolean
  /** Counts stored names. Returns `undefined` unless this node has the sworm's names in a store that can count them. */
  readonly countStored: (sworm: string, query: CountQuery) => Effect.Effect<NameCount, string> | undefined
  /** Returns the number of names on each node. */
  readonly loads: () => Readonly<Record<string, number>>
  /** Returns the totals of this node's processes, by type and status. */
  readonly processes: () => ReadonlyArray<ProcessTotals>
  /** Returns the totals of the pending sends of this node's processes. */
  readonly sends: () => ReadonlyArray<SendTotals>
  /** Returns the memory use as a fraction of the limit. At 1, the node accepts no more processes. */
  readonly memoryFull: () => number
  /** The metrics and events that all nodes have recorded. */
  readonly record: ClusterRecord
  /** Returns the recent call times of this node. */
  readonly times: () => NodeTimes
  /** Returns the total call times of each message since the node has started. */
  readonly totalTimes: () => ReadonlyArray<CallTotals>
  readonly details: DetailsOf
  readonly view: FindView
  readonly states: StateReading
  readonly projections: NodeProjections
  readonly correct: Correct
  /** Restarts a process on any node, as if it had crashed. */
  readonly restart: RestartProcess
  readonly returnSend: ReturnSend
  /** Sets or removes the listener for calls that this node makes. */
  readonly observeCalls: (observer: CallObserver | undefined) => void
  /** Adds a failed call of this node to the recorded metrics. */
  readonly recordFailedCall: (sworm: string, message: Message) => void
  /**
   * Finds the schemas of a message to a process, which may be asleep. Fails with the reason if this node lacks them.
   */
  readonly message: (sworm: string, name: string, tag: string) => Effect.Effect<Message, string>
  /**
   * Returns one page of the names that contain `text`, starting at the offset `from`. A page has at most `maxResults`
   * names, and examines at most `maxExamined`.
   */
  readonly search: (sworm: string, text: string, from: number, limits: FindLimits) => Effect.Effect<Page>
  /** Finds names of one sworm or of all, the best matches first. */
  readonly find: (query: FindQuery, limits: FindLimits) => Effect.Effect<FoundNames>
}

export const internalsKey: unique symbol = Symbol.for("sworm/inside")

/**
 * A `Membership` service that also gives access to the node's internals, as the node's own service and its copies do.
 */
export interface InspectedMembership {
  readonly [internalsKey]: NodeInternals
}

export const nodeInternalsOf = (membership: object): NodeInternals | undefined =>
  (membership as Partial<InspectedMembership>)[internalsKey]

/**
 * Gets the program's `Membership`. If the service is a wrapper without the node's internals, the engine supplies them.
 */
export const inspectedMembership: Effect.Effect<Membership, never, Membership> = Effect.gen(function* () {
  const [wrapper, engine] = [yield* Membership, yield* Effect.serviceOption(Engine)]
  if (nodeInternalsOf(wrapper) !== undefined || engine._tag === "None") return wrapper
  const { awaitSynced, changes, leave, members, self } = wrapper
  const setLabels: Membership["setLabels"] = (labels) => wrapper.setLabels(labels)
  return { ...engine.value.membership, awaitSynced, changes, leave, members, self, setLabels }
})

export const makeNodeInternals = (engine: InspectedParts): NodeInternals => {
  const { core, durable, recorder } = engine
  const { shutdownLosses, parts: { directory, dispatch, members, memory, processes, timings } } = core
  return {
    outside: () => members.outside?.(),
    ...makeConditions(engine),
    sends: () => sendTotals(engine.sends),
    record: makeClusterRecord(core, recorder),
    details: makeDetails(engine),
    restart: makeRestart(engine),
    returnSend: makeReturnSend(core),
    states: makeStateReading(engine),
    projections: engine.projections,
    correct: makeCorrect(engine),
    memoryFull: () => memory.usageRatio(),
    isReady: () => core.readiness.isReady,
    whyFailing: () => core.badDeployDetector.whyFailing,
    obstacles: () => obstaclesOf(engine),
    setObstacles: (found) => void (core.reports.obstacles = found),
    forget: (id) => forgetMember(core, id),
    swormsWithoutQuorum: () => swormsWithoutQuorum(core),
    awaitsHosts: () =>
      core.parts.processes.sworms().some((hosted) =>
        core.quorum.awaitsAnyHost(hosted) && core.quorum.doLiveMembersFormQuorum(hosted)
      ),
    deadVoters: () => core.quorum.deadVoters(),
    ended: () => shutdownLosses,
    sworms: () => directory.sworms(),
    names: (sworm) => countRunning(directory, sworm),
    isStored: (sworm) => directory.isStored(sworm),
    isDurable: (sworm) => core.parts.authority !== undefined || directory.isStored(sworm),
    countStored: (sworm, query) => durable.storesNamesOf(sworm) ? durable.access.count(sworm, query) : undefined,
    loads: () => {
      const counts = directory.sworms().flatMap((sworm) => [...directory.counts(sworm)])
      return Object.fromEntries(countsByNode(directory, counts))
    },
    processes: () => processTotals(processes.census),
    times: () => nodeTimesOf(timings.recent),
    totalTimes: () => timings.totals,
    observeCalls: (observer) => dispatch.observe(observer),
    recordFailedCall: (sworm, message) => timings.failed(sworm, message),
    message: (sworm, name, tag) => findMessage(engine, sworm, name, tag),
    view: makeFindView(core),
    find: (query, limits) => findNames(directory, query, limits),
    search: (sworm, text, from, { maxExamined, maxResults }) =>
      Effect.suspend(() => {
        const entries: Array<Entry> = []
        let next: number | undefined
        const slots = function* (): Generator<NameSlot> {
          let offset = from
          for (const slot of directory.slots(sworm, from)) {
            if (entries.length === maxResults || offset === from + maxExamined) return void (next = offset)
            offset++
            yield slot
          }
        }
        const examine = (slot: NameSlot): void => {
          const top = slot.name.includes(text) ? slot.top : undefined
          if (top !== undefined && !directory.isGone(top.section)) entries.push(entryOf(slot, top))
        }
        return Effect.map(inSlices(slots(), examine), () => ({ entries, next }))
      })
  }
}

const processTotals = (census: ProcessCensus): ReadonlyArray<ProcessTotals> => {
  const totals = new Map<string, ProcessTotals>()
  const totalsOf = (sworm: string, type: string, status: ProcessTotals["status"]): ProcessTotals =>
    totals.getOrInsert(JSON.stringify([sworm, type, status]), { sworm, type, status, count: 0, waiting: 0 })
  for (const { byStatus, sworm, type } of census.counts()) {
    for (const [status, count] of byStatus) totalsOf(sworm, type, statusOf({ status })).count += count
  }
  for (const process of census.noteworthy()) {
    totalsOf(process.sworm, process.type.name, statusOf(process)).waiting += process.queued.length
  }
  return [...totals.values()]
}
