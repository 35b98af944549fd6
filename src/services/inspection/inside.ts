/**
 * Access to a node's internals for the page, the command and metrics, beyond what the public services offer: counts,
 * health, call times, a search over names, and the restart of a process.
 */
import { Effect } from "effect"
import { Engine } from "../../Engine.ts"
import { Membership } from "../../Membership.ts"
import type { CallObserver } from "../../messaging/calls/observing.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import type { CountQuery, NameCount } from "../../NameStore.ts"
import { entryOf } from "../../node/directory/nameEntries.ts"
import { countPresent, countsByNode } from "../../node/directory/presentNames.ts"
import type { Sum } from "../../process/callLatency.ts"
import type { Entry } from "../../Registry.ts"
import type { Child } from "../../Supervisor.ts"
import type { Unavailable } from "../../SwormError.ts"
import { type NodeTimes, nodeTimesOf } from "./callTimes.ts"
import { type ClusterRecord, makeClusterRecord } from "./clusterRecord.ts"
import { type ConditionRequests, makeConditions } from "./conditions.ts"
import { type Correct, makeCorrect } from "./corrections.ts"
import { type DetailsOf, makeDetails } from "./details.ts"
import { type FindLimits, findNames, type FoundNames } from "./finding.ts"
import { forgetMember } from "./forgetting.ts"
import { findMessage } from "./messages.ts"
import type { InspectedParts } from "./parts.ts"
import { type SendTotals, sendTotals } from "./pendingSends.ts"
import { type Obstacle, obstaclesOf } from "./problems.ts"
import { makeRestart, type RestartByHand } from "./restarting.ts"
import { makeStateReading, type StateReading } from "./storedStates.ts"
import { type FindView, makeFindView } from "./viewing.ts"
import { statusOf } from "./witnesses.ts"

/** Processes grouped by type and status: there may be a million. */
export interface SeenProcesses {
  readonly sworm: string
  readonly type: string
  readonly status: Child["status"]
  count: number
  /** Messages that wait in mailboxes. */
  waiting: number
}

/** A page of search results, in the node's own order. */
export interface Page {
  readonly entries: ReadonlyArray<Entry>
  /** Offset of the next page; missing on the last. */
  readonly next: number | undefined
}

export interface Inside extends ConditionRequests {
  /** Whether the node is ready: it has learned the cluster, and all members know it. If not, it announces itself. */
  readonly isReady: () => boolean
  /** Set while all starts on this node fail. */
  readonly whyFailing: () => string | undefined
  readonly obstacles: () => ReadonlyArray<Obstacle>
  /** Sets the obstacles that an adapter has found on this node. */
  readonly setObstacles: (found: ReadonlyArray<Obstacle>) => void
  /** Evicts a dead member. */
  readonly forget: (id: string) => Effect.Effect<void, Unavailable>
  /** Totals of what ended with this node because no other node took it over. */
  readonly ended: () => { readonly processes: number; readonly states: number }
  /** Set while the node stays outside its cluster, because another run has its id. */
  readonly outside: () => string | undefined
  /** Sworms that some node hosts, or that still have names. */
  readonly sworms: () => ReadonlyArray<string>
  readonly names: (sworm: string) => number
  /** Whether a store keeps the sworm's names, so that some may be asleep. */
  readonly isStored: (sworm: string) => boolean
  /** Whether the sworm's names outlive all nodes: in a store, or on a strict backend. */
  readonly isDurable: (sworm: string) => boolean
  /** Counts stored names; `undefined` unless this node keeps them in a store that can count. */
  readonly countStored: (sworm: string, query: CountQuery) => Effect.Effect<NameCount, string> | undefined
  /** Number of names on each node. */
  readonly loads: () => Readonly<Record<string, number>>
  /** Processes of this node. */
  readonly processes: () => ReadonlyArray<SeenProcesses>
  /** Pending sends of this node's processes. */
  readonly sends: () => ReadonlyArray<SendTotals>
  /** Memory use, relative to the limit: at 1 the node accepts no more processes. */
  readonly memoryFull: () => number
  /** What all nodes have recorded. */
  readonly record: ClusterRecord
  /** Recent call times of this node. */
  readonly times: () => NodeTimes
  /** Totals of call times by message, since the start of the node. */
  readonly timesInAll: () => ReadonlyArray<Sum>
  readonly details: DetailsOf
  readonly view: FindView
  readonly states: StateReading
  readonly correct: Correct
  /** Restarts a process on any node, as if it had crashed. */
  readonly restart: RestartByHand
  /** Sets or removes the listener for calls that this node makes. */
  readonly observeCalls: (observer: CallObserver | undefined) => void
  /** Schemas of a message to a name, which may be asleep. Fails with the reason if this node can't tell them. */
  readonly message: (sworm: string, name: string, tag: string) => Effect.Effect<Message, string>
  /**
   * Substring search over names, paginated: `from` is the offset, and a limited number of names is searched for each
   * page.
   */
  readonly search: (sworm: string, text: string, from: number, limits: { found: number; looked: number }) => Page
  /** Finds names of one sworm or of all, the best matches first. */
  readonly find: (text: string, sworm: string | undefined, limits: FindLimits) => Effect.Effect<FoundNames>
}

export const inside: unique symbol = Symbol("sworm/inside")

/** A node's own `Membership`, or a copy of it, gives access to the node's internals. */
export interface InspectedMembership {
  readonly [inside]: Inside
}

export const lookInside = (membership: object): Inside | undefined =>
  (membership as Partial<InspectedMembership>)[inside]

/** The program's `Membership`. If that is a wrapper without the node's internals, they are added from the engine. */
export const inspectedMembership: Effect.Effect<Membership, never, Membership> = Effect.gen(function* () {
  const [wrapper, engine] = [yield* Membership, yield* Effect.serviceOption(Engine)]
  if (lookInside(wrapper) !== undefined || engine._tag === "None") return wrapper
  const { awaitSynced, changes, leave, members, self } = wrapper
  const setLabels: Membership["setLabels"] = (labels) => wrapper.setLabels(labels)
  return { ...engine.value.membership, awaitSynced, changes, leave, members, self, setLabels }
})

export const insideOf = (engine: InspectedParts): Inside => {
  const { core, durable, readiness, recorder } = engine
  const { ended, parts: { directory, dispatch, members, memory, processes, timings } } = core
  return {
    outside: () => members.outside?.(),
    ...makeConditions(engine),
    sends: () => sendTotals(engine.sends),
    record: makeClusterRecord(core, recorder),
    details: makeDetails(engine),
    restart: makeRestart(engine),
    states: makeStateReading(engine),
    correct: makeCorrect(engine),
    memoryFull: () => memory.fullness(),
    isReady: () => readiness.isReady,
    whyFailing: () => core.firstStarts.whyFailing,
    obstacles: () => obstaclesOf(engine),
    setObstacles: (found) => void (core.reports.obstacles = found),
    forget: (id) => forgetMember(core, id),
    ended: () => ended,
    sworms: () => directory.sworms(),
    names: (sworm) => countPresent(directory, sworm),
    isStored: (sworm) => directory.isStored(sworm),
    isDurable: (sworm) => core.parts.authority !== undefined || directory.isStored(sworm),
    countStored: (sworm, query) => durable.storesNamesOf(sworm) ? durable.access.count(sworm, query) : undefined,
    loads: () => {
      const counts = directory.sworms().flatMap((sworm) => [...directory.counts(sworm)])
      return Object.fromEntries(countsByNode(directory, counts))
    },
    processes: () => {
      const seen: Array<SeenProcesses> = []
      for (const { id: sworm } of processes.sworms()) {
        const byType = new Map<string, Map<string, SeenProcesses>>()
        for (const process of processes.of(sworm)) {
          const { queued, type: { name: type } } = process
          const status = statusOf(process)
          let byStatus = byType.get(type)
          if (byStatus === undefined) byType.set(type, byStatus = new Map())
          let alike = byStatus.get(status)
          if (alike === undefined) {
            byStatus.set(status, alike = { sworm, type, status, count: 0, waiting: 0 })
            seen.push(alike)
          }
          alike.count++
          alike.waiting += queued.length
        }
      }
      return seen
    },
    times: () => nodeTimesOf(timings.recent),
    timesInAll: () => timings.totals,
    observeCalls: (observer) => dispatch.observe(observer),
    message: (sworm, name, tag) => findMessage(engine, sworm, name, tag),
    view: makeFindView(core),
    find: (text, sworm, limits) => findNames(directory, text, sworm, limits),
    search: (sworm, text, from, { found, looked }) => {
      const entries: Array<Entry> = []
      let at = from
      for (const slot of directory.slots(sworm, from)) {
        if (entries.length === found || at === from + looked) return { entries, next: at }
        at++
        const { top } = slot
        if (slot.name.includes(text) && top !== undefined && !directory.isGone(top.section)) {
          entries.push(entryOf(slot, top))
        }
      }
      return { entries, next: undefined }
    }
  }
}
