/**
 * Collects the recorded metrics and events of all nodes for the dashboard. While the dashboard is open, this node
 * requests each node's new data and caches the last hour, which takes about 100 KB per node. Members respond only to
 * members, so a visitor gets no data.
 */
import { Effect } from "effect"
import type { SentRecord } from "../../messaging/requests/messages/reports.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { isRoutine, type LoggedEvent, MEMBER_CHANGES } from "../../node/eventLog.ts"
import { RECORDED_MINUTES, type RecordedMessage } from "../../process/load/callStatistics.ts"
import { isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { MAX_POINTS, type MetricsPoint, type MetricsRecorder, SAMPLE_INTERVAL_MS } from "./metricsRecorder.ts"

export type { LoggedEvent, MetricsPoint, RecordedMessage }
export { MEMBER_CHANGES, SAMPLE_INTERVAL_MS }

const REQUEST_TIMEOUT_MS = 1000
const REQUEST_CONCURRENCY = 32
/** The maximum number of nodes whose metrics and events are collected. Further nodes are omitted. */
const MAX_NODES = 500
/** Each node gets at most one request in this time, however many dashboards are open. */
const FRESH_MS = 1000
/** The cached metrics and events of other nodes are dropped when nobody has requested them for this long. */
const CACHE_MS = 60_000
const MAX_EVENTS = 900
/** Every node logs the same membership events, so only this many of the oldest nodes are asked to send them. */
const MEMBERSHIP_REPORTER_COUNT = 2

export interface NodeRecord {
  readonly node: string
  /** Whether the node has failed to respond to the latest request. */
  readonly isSilent: boolean
  /** Whether the node is no longer a member. */
  readonly isGone: boolean
  /** The node's data points, oldest first. Their time slots are converted to this node's clock. */
  readonly points: ReadonlyArray<MetricsPoint>
  /** The node's events. The array keeps its identity until an event changes. */
  readonly events: ReadonlyArray<LoggedEvent>
}

export interface NodeMessages {
  readonly node: string
  /** Missing if the node hasn't responded. */
  readonly messages: ReadonlyArray<RecordedMessage> | undefined
}

export interface ClusterRecord {
  /** Returns the number of the current time slot (see `MetricsPoint.slot`). */
  readonly slot: () => number
  readonly nodes: Effect.Effect<ReadonlyArray<NodeRecord>>
  readonly messages: (minutes: number) => Effect.Effect<ReadonlyArray<NodeMessages>>
}

/** This node's cache of the metrics and events that another node has recorded. */
class CachedRecord {
  readonly node: string
  /** The node's section id, which changes when the node restarts. */
  #section = ""
  /** The number of time slots by which the other node's clock is ahead of this node's clock. */
  #slotsAhead = 0
  #lastSlot = 0
  #eventsVersion = 0
  #points: Array<MetricsPoint> = []
  readonly #events = new Map<string, LoggedEvent>()
  #eventList: ReadonlyArray<LoggedEvent> = []
  #isGone = false
  isSilent = true

  constructor(node: string) {
    this.node = node
  }

  /**
   * The position up to which the other node's metrics and events are cached. The next request asks for everything after
   * this position.
   */
  get position(): Pick<SentRecord, "section" | "slot" | "version"> {
    return { section: this.#section, slot: this.#lastSlot, version: this.#eventsVersion }
  }

  applyUpdate({ events, points, section, slot: theirSlot, version }: SentRecord, slot: number): void {
    if (section !== this.#section) {
      this.#section = section
      const slotsAhead = theirSlot - slot
      // Two readings of the same clock may differ by one slot, so such a difference is ignored.
      this.#slotsAhead = Math.abs(slotsAhead) > 1 ? slotsAhead : 0
    }
    this.isSilent = this.#isGone = false
    this.#eventsVersion = version
    this.#lastSlot = points.at(-1)?.slot ?? this.#lastSlot
    for (const point of points) this.#points.push({ ...point, slot: point.slot - this.#slotsAhead })
    this.#points = this.#points.slice(-MAX_POINTS)
    if (events.length === 0) return
    for (const event of events) this.#events.set(`${section} ${event.id}`, event)
    // Routine events are dropped first, so that important events stay longest.
    for (const mayDrop of [isRoutine, () => true]) {
      for (const [key, event] of this.#events) {
        if (this.#events.size > MAX_EVENTS && mayDrop(event)) this.#events.delete(key)
      }
    }
    this.#eventList = [...this.#events.values()]
  }

  /** Marks a node that is no longer a member. The node's points stay until they are an hour old. */
  markGone(slot: number): void {
    this.isSilent = this.#isGone = true
    if ((this.#points[0]?.slot ?? slot) < slot - MAX_POINTS) {
      this.#points = this.#points.filter((point) => point.slot >= slot - MAX_POINTS)
    }
  }

  get record(): NodeRecord {
    const { isSilent, node } = this
    return { node, isSilent, isGone: this.#isGone, points: this.#points, events: this.#eventList }
  }
}

export const makeClusterRecord = (core: Core, recorder: MetricsRecorder): ClusterRecord => {
  const { fork, isVisitor, members, node, nowMs, requests } = core.parts
  const slot = (): number => recorder.slot
  if (isVisitor) return { slot, nodes: Effect.succeed([]), messages: () => Effect.succeed([]) }
  requests.answer(Method.record, (position) =>
    Effect.sync(() => {
      const isSameBoot = position.section === node.section
      return {
        section: node.section,
        slot: recorder.slot,
        version: core.reports.log.version,
        points: recorder.since(isSameBoot ? position.slot : 0),
        events: core.reports.log.since(isSameBoot ? position.version : 0, position.withNodes)
      }
    }))
  requests.answer(Method.recordedMessages, ({ minutes }) => Effect.sync(() => recorder.messages(minutes)))
  const runningMembers = (): ReadonlyArray<MemberRecord> =>
    members.everyone().filter(({ status }) => !isGone(status)).slice(0, MAX_NODES)

  const cachedRecords = new Map<string, CachedRecord>()
  let lastRequestMs = 0
  let isEvictionScheduled = false
  /** Drops the cached metrics and events when nobody has requested them for `CACHE_MS`. */
  const evictWhenUnused = Effect.gen(function* () {
    while (nowMs() - lastRequestMs < CACHE_MS) yield* Effect.sleep(CACHE_MS)
    cachedRecords.clear()
    yield* invalidateNodes
    isEvictionScheduled = false
  })

  const fetchUpdate = ({ id }: MemberRecord, withNodes: boolean): Effect.Effect<void> => {
    const record = cachedRecords.get(id) ?? new CachedRecord(id)
    cachedRecords.set(id, record)
    return Effect.match(requests.ask(id, Method.record, { ...record.position, withNodes }, REQUEST_TIMEOUT_MS), {
      onFailure: () => void (record.isSilent = true),
      onSuccess: (update) => record.applyUpdate(update, recorder.slot)
    })
  }
  const ownRecord = (): NodeRecord => ({
    node: node.id,
    isSilent: false,
    isGone: false,
    points: recorder.since(0),
    events: core.reports.log.since(0, true)
  })
  const fetchAllRecords = Effect.suspend(() => {
    lastRequestMs = nowMs()
    if (!isEvictionScheduled) {
      isEvictionScheduled = true
      fork(evictWhenUnused)
    }
    const otherMembers = runningMembers().filter(({ id }) => id !== node.id)
    const membershipReporters = otherMembers.toSorted((a, b) => a.boot - b.boot).slice(0, MEMBERSHIP_REPORTER_COUNT)
    const fetchUpdates = Effect.forEach(
      otherMembers,
      (member) => fetchUpdate(member, membershipReporters.includes(member)),
      {
        concurrency: REQUEST_CONCURRENCY,
        discard: true
      }
    )
    return Effect.map(fetchUpdates, () => {
      const aliveIds = new Set(otherMembers.map(({ id }) => id))
      for (const record of cachedRecords.values()) if (!aliveIds.has(record.node)) record.markGone(recorder.slot)
      for (const { isSilent, node } of cachedRecords.values()) {
        if (isSilent && cachedRecords.size > MAX_NODES) cachedRecords.delete(node)
      }
      return [ownRecord(), ...Array.from(cachedRecords.values(), ({ record }) => record)]
    })
  })

  const [nodes, invalidateNodes] = Effect.runSync(Effect.cachedInvalidateWithTTL(fetchAllRecords, FRESH_MS))

  const messagesOf = ({ id }: MemberRecord, minutes: number): Effect.Effect<NodeMessages> =>
    id === node.id
      ? Effect.sync(() => ({ node: id, messages: recorder.messages(minutes) }))
      : Effect.match(requests.ask(id, Method.recordedMessages, { minutes }, REQUEST_TIMEOUT_MS), {
        onFailure: () => ({ node: id, messages: undefined }),
        onSuccess: (messages) => ({ node: id, messages })
      })
  const messages = new Map<number, Effect.Effect<ReadonlyArray<NodeMessages>>>()
  return {
    slot,
    nodes,
    messages: (requestedMinutes) => {
      const minutes = Math.max(1, Math.min(RECORDED_MINUTES, Math.round(requestedMinutes)))
      let cachedRequest = messages.get(minutes)
      if (cachedRequest === undefined) {
        const fetchMessages = Effect.suspend(() =>
          Effect.forEach(runningMembers(), (member) => messagesOf(member, minutes), {
            concurrency: REQUEST_CONCURRENCY
          })
        )
        messages.set(minutes, cachedRequest = Effect.runSync(Effect.cachedWithTTL(fetchMessages, FRESH_MS)))
      }
      return cachedRequest
    }
  }
}
