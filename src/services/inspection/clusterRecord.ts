/**
 * The records of all nodes, for the page. While somebody looks, each node is asked for what is new since the last time, and
 * this node keeps the hour: about 100 KB for each. Members answer members only, so visitors have no records.
 */
import { Effect } from "effect"
import { isUsual, type LoggedEvent } from "../../node/eventLog.ts"
import { RECORDED_MINUTES, type RecordedMessage } from "../../process/recordedCalls.ts"
import { isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { SentRecord } from "../../messaging/requests/messages/reports.ts"
import type { Core } from "../../node/core.ts"
import { MAX_POINTS, type Point, POINT_MS, type Recorder } from "./recorder.ts"

export type { LoggedEvent, Point, RecordedMessage }
export { POINT_MS }

const ASK_MS = 1000
const ASKED_AT_A_TIME = 32
/** Records of further nodes are left out. */
const MAX_NODES = 500
/** Each node is asked once in this time, however many people look. */
const FRESH_MS = 1000
/** Records are dropped when nobody has looked for this long. */
const CACHE_MS = 60_000
const MAX_EVENTS = 600
/** The nodes with the longest memory are asked for events of nodes, which all others have seen, too. */
const OBSERVERS = 2

export interface NodeRecord {
  readonly node: string
  /** Whether it didn't answer the last time. */
  readonly isSilent: boolean
  /** By this node's clock, oldest first. */
  readonly points: ReadonlyArray<Point>
  /** The same array while no event has changed. */
  readonly events: ReadonlyArray<LoggedEvent>
}

export interface NodeMessages {
  readonly node: string
  /** Missing if the node didn't answer. */
  readonly messages: ReadonlyArray<RecordedMessage> | undefined
}

export interface ClusterRecord {
  /** The period that has begun: see `Point.slot`. */
  readonly slot: () => number
  readonly nodes: Effect.Effect<ReadonlyArray<NodeRecord>>
  readonly messages: (minutes: number) => Effect.Effect<ReadonlyArray<NodeMessages>>
}

/** The record of another node. */
class CachedRecord {
  readonly node: string
  /** The node's section, which changes when it starts again. */
  #section = ""
  /** How far the node's clock is ahead. */
  #slotsAhead = 0
  #slot = 0
  #version = 0
  #points: Array<Point> = []
  readonly #events = new Map<string, LoggedEvent>()
  #listed: ReadonlyArray<LoggedEvent> = []
  isSilent = true

  constructor(node: string) {
    this.node = node
  }

  /** What to ask for: everything after this slot and this version of the events. */
  get known(): Pick<SentRecord, "section" | "slot" | "version"> {
    return { section: this.#section, slot: this.#slot, version: this.#version }
  }

  take({ events, points, section, slot: theirSlot, version }: SentRecord, slot: number): void {
    if (section !== this.#section) {
      this.#section = section
      const ahead = theirSlot - slot
      // two readings of the same clock may differ by one
      this.#slotsAhead = Math.abs(ahead) > 1 ? ahead : 0
    }
    this.isSilent = false
    this.#version = version
    this.#slot = points.at(-1)?.slot ?? this.#slot
    for (const point of points) this.#points.push({ ...point, slot: point.slot - this.#slotsAhead })
    this.#points = this.#points.slice(-MAX_POINTS)
    if (events.length === 0) return
    for (const event of events) this.#events.set(`${section} ${event.id}`, event)
    // important ones go last
    for (const drops of [isUsual, () => true]) {
      for (const [key, event] of this.#events) {
        if (this.#events.size > MAX_EVENTS && drops(event)) this.#events.delete(key)
      }
    }
    this.#listed = [...this.#events.values()]
  }

  /** Called while the node isn't a member. Its last hour stays. */
  gone(slot: number): void {
    this.isSilent = true
    if ((this.#points[0]?.slot ?? slot) < slot - MAX_POINTS) {
      this.#points = this.#points.filter((point) => point.slot >= slot - MAX_POINTS)
    }
  }

  get record(): NodeRecord {
    return { node: this.node, isSilent: this.isSilent, points: this.#points, events: this.#listed }
  }
}

export const makeClusterRecord = (core: Core, recorder: Recorder): ClusterRecord => {
  const { fork, isVisitor, members, node, nowMs, requests } = core.parts
  const slot = (): number => recorder.slot
  if (isVisitor) return { slot, nodes: Effect.succeed([]), messages: () => Effect.succeed([]) }
  requests.answer(Method.record, (known) =>
    Effect.sync(() => {
      const isSameRun = known.section === node.section
      return {
        section: node.section,
        slot: recorder.slot,
        version: core.reports.log.version,
        points: recorder.since(isSameRun ? known.slot : 0),
        events: core.reports.log.since(isSameRun ? known.version : 0, known.withNodes)
      }
    }))
  requests.answer(Method.recordedMessages, ({ minutes }) => Effect.sync(() => recorder.messages(minutes)))
  const present = (): ReadonlyArray<MemberRecord> =>
    members.everyone().filter(({ status }) => !isGone(status)).slice(0, MAX_NODES)

  const cachedRecords = new Map<string, CachedRecord>()
  let askedAtMs = 0
  let isForgetting = false
  /** Drops the records when nobody has looked for a while. */
  const forget = Effect.gen(function* () {
    while (nowMs() - askedAtMs < CACHE_MS) yield* Effect.sleep(CACHE_MS)
    cachedRecords.clear()
    yield* drop
    isForgetting = false
  })

  const askForNews = ({ id }: MemberRecord, withNodes: boolean): Effect.Effect<void> => {
    const record = cachedRecords.get(id) ?? new CachedRecord(id)
    cachedRecords.set(id, record)
    return Effect.match(requests.ask(id, Method.record, { ...record.known, withNodes }, ASK_MS), {
      onFailure: () => void (record.isSilent = true),
      onSuccess: (news) => record.take(news, recorder.slot)
    })
  }
  const own = (): NodeRecord => ({
    node: node.id,
    isSilent: false,
    points: recorder.since(0),
    events: core.reports.log.since(0, true)
  })
  const all = Effect.suspend(() => {
    askedAtMs = nowMs()
    if (!isForgetting) {
      isForgetting = true
      fork(forget)
    }
    const others = present().filter(({ id }) => id !== node.id)
    const observers = others.toSorted((a, b) => a.boot - b.boot).slice(0, OBSERVERS)
    const asked = Effect.forEach(others, (one) => askForNews(one, observers.includes(one)), {
      concurrency: ASKED_AT_A_TIME,
      discard: true
    })
    return Effect.map(asked, () => {
      const alive = new Set(others.map(({ id }) => id))
      for (const record of cachedRecords.values()) if (!alive.has(record.node)) record.gone(recorder.slot)
      for (const { isSilent, node } of cachedRecords.values()) {
        if (isSilent && cachedRecords.size > MAX_NODES) cachedRecords.delete(node)
      }
      return [own(), ...Array.from(cachedRecords.values(), ({ record }) => record)]
    })
  })

  const [nodes, drop] = Effect.runSync(Effect.cachedInvalidateWithTTL(all, FRESH_MS))

  const messagesOf = ({ id }: MemberRecord, minutes: number): Effect.Effect<NodeMessages> =>
    id === node.id
      ? Effect.sync(() => ({ node: id, messages: recorder.messages(minutes) }))
      : Effect.match(requests.ask(id, Method.recordedMessages, { minutes }, ASK_MS), {
        onFailure: () => ({ node: id, messages: undefined }),
        onSuccess: (messages) => ({ node: id, messages })
      })
  const messages = new Map<number, Effect.Effect<ReadonlyArray<NodeMessages>>>()
  return {
    slot,
    nodes,
    messages: (asked) => {
      const minutes = Math.max(1, Math.min(RECORDED_MINUTES, Math.round(asked)))
      let found = messages.get(minutes)
      if (found === undefined) {
        const asked = Effect.suspend(() =>
          Effect.forEach(present(), (one) => messagesOf(one, minutes), { concurrency: ASKED_AT_A_TIME })
        )
        messages.set(minutes, found = Effect.runSync(Effect.cachedWithTTL(asked, FRESH_MS)))
      }
      return found
    }
  }
}
