/**
 * In-order, at-most-once delivery of casts between nodes (failure history H22 in protocol.md): sequence numbers and a
 * reorder buffer, as in TCP.
 *
 * The sender, which is one boot of a node, numbers its casts to each name. The node that runs the process delivers them
 * in that order, each at most once. A cast that arrives early waits at most `REORDER_WAIT_MS` for the missing casts,
 * since they may be lost. When a process moves, the progress with each of its senders moves with it.
 */
import type { SectionId } from "./ids.ts"
import { OrderedMap } from "../table/orderedMap.ts"

/** Sequence number of a cast from one sender to one name. */
export interface CastNumber {
  /**
   * The number of the cast's series, which is a sequence of casts from one sender to one name without a long pause.
   * Each cast of a later series follows all casts of earlier series.
   */
  readonly series: number
  /** The position within the series. Positions count from 1, without gaps. */
  readonly number: number
  /**
   * The number of the sender's first cast since the receiving process last started. A receiver that has no record of
   * the sender expects this number first.
   */
  readonly first: number
}

/** The last cast of one sender that a process has received. */
export interface CastProgress {
  readonly sender: SectionId
  readonly series: number
  readonly last: number
}

/** A cast that arrives out of order waits this long for the missing casts before it. */
export const REORDER_WAIT_MS = 500

/**
 * The longest time for which a cast can be in flight. After this long without a cast, a new series can't overtake the
 * previous series.
 */
const MAX_IN_FLIGHT_MS = 60_000

/**
 * After a sender has sent no cast for this long, its series of casts is over, and the receiver drops its record of the
 * sender.
 */
const FORGET_SENDER_MS = 2 * MAX_IN_FLIGHT_MS

/**
 * The most senders of casts that a process remembers. Each boot of a node counts as a separate sender for a few
 * minutes.
 */
const MAX_SENDERS = 10_000

/** The most out-of-order casts that are buffered for a process. The limit equals the default capacity of a mailbox. */
const MAX_EARLY_CASTS = 1024

/**
 * The most names for which one node counts the casts that it sends. Beyond the limit, the oldest counter is evicted:
 * the next cast to that name begins a new series, and earlier casts that are still in flight may be lost.
 */
const MAX_COUNTERS = 100_000

// ---- the sender's side

/** The numbering of the casts that this node sends to one name. */
interface Counter {
  readonly series: number
  last: number
  first: number
  /**
   * The receiving process's `continuity`, as the sender knew it at its last cast. The value changes whenever the
   * process starts again with a new state.
   */
  continuity: number | undefined
  sentMs: number
}

/** Sequence numbers of the casts that one node sends. */
export class CastNumbers {
  /** Invariant: the counters of each sworm are ordered by `sentMs`. */
  readonly #counters = new Map<string, OrderedMap<string, Counter>>()
  #lastSeries = 0
  #size = 0

  /**
   * Returns the number of the next cast to a process on another node. `continuity` identifies the lineage of that
   * process's state, if the sender knows it.
   */
  next(sworm: string, name: string, nowMs: number, continuity?: number): CastNumber {
    const counter = this.#activeCounter(sworm, name, nowMs) ?? this.#beginSeries(sworm, name, nowMs)
    if (continuity !== undefined && continuity !== counter.continuity) {
      if (counter.continuity !== undefined) counter.first = counter.last + 1
      counter.continuity = continuity
    }
    if (counter.sentMs !== nowMs) this.#counters.get(sworm)!.set(name, counter)
    counter.sentMs = nowMs
    return { series: counter.series, number: ++counter.last, first: counter.first }
  }

  /** Returns the number of the next cast to a process of this node; `undefined` if no other cast to it is in flight. */
  nextLocal(sworm: string, name: string, nowMs: number): CastNumber | undefined {
    const counter = this.#activeCounter(sworm, name, nowMs)
    return counter === undefined ? undefined : { series: counter.series, number: ++counter.last, first: counter.first }
  }

  /**
   * Takes back the last cast number that was issued for a name, because that cast was not sent. The next cast reuses
   * the number.
   */
  releaseLast(sworm: string, name: string): void {
    const counter = this.#counters.get(sworm)?.get(name)
    if (counter !== undefined) counter.last--
  }

  #activeCounter(sworm: string, name: string, nowMs: number): Counter | undefined {
    const counter = this.#counters.get(sworm)?.get(name)
    return counter === undefined || nowMs - counter.sentMs >= MAX_IN_FLIGHT_MS ? undefined : counter
  }

  #beginSeries(sworm: string, name: string, nowMs: number): Counter {
    let names = this.#counters.get(sworm)
    if (names === undefined) this.#counters.set(sworm, names = new OrderedMap())
    if (!names.has(name) && ++this.#size > MAX_COUNTERS) this.#evict()
    const series = ++this.#lastSeries
    const counter: Counter = { series, last: 0, first: 1, continuity: undefined, sentMs: nowMs }
    names.set(name, counter)
    return counter
  }

  #evict(): void {
    for (const names of this.#counters.values()) {
      if (names.shift() === undefined) continue
      this.#size--
      return
    }
  }

  /** Drops the counters of names that have no casts in flight. */
  expire(nowMs: number): void {
    for (const [sworm, names] of this.#counters) {
      for (const [name, { sentMs }] of names) {
        if (nowMs - sentMs < MAX_IN_FLIGHT_MS) break
        names.delete(name)
        this.#size--
      }
      if (names.size === 0) this.#counters.delete(sworm)
    }
  }

  get size(): number {
    return this.#size
  }
}

// ---- the holder's side

/** A cast that has arrived before an earlier cast of the same sender, and waits for that cast. */
interface EarlyCast<A> {
  readonly series: number
  readonly number: number
  readonly item: A
  /**
   * When the cast began to wait. The value is `-Infinity` if the cast has already waited on another node, which has
   * counted the missing casts as lost.
   */
  sinceMs: number
}

interface SenderRecord<A> {
  series: number
  /** Number of the last cast that was delivered. */
  last: number
  /**
   * The casts that have arrived out of order, sorted by number. `#takeReady` drops those that have been delivered in
   * the meantime.
   */
  readonly early: Array<EarlyCast<A>>
  usedMs: number
  /** Whether this instance has delivered a cast of the sender. */
  hasDelivered?: true
}

/**
 * Puts the incoming casts of one process in order. The class tracks the last delivered cast of each sender, and buffers
 * casts that arrive out of order.
 */
export class CastLog<A> {
  /**
   * The progress of each sender. The map is created on first use, since each woken or moved process has a `CastLog`,
   * and most processes get no casts.
   */
  #senders: Map<SectionId, SenderRecord<A>> | undefined
  /**
   * Whether every cast that the process has ever received is accounted for here. If so, the first cast of an unknown
   * sender must have the number 1.
   */
  #hasCompleteHistory = false
  #earlyCount = 0
  #usedMs = 0
  #lostCount = 0
  /** When the process continued from a snapshot, which may lack casts that the previous instance has handled. */
  #restoredMs = -Infinity
  #unknownCount = 0

  /**
   * Receives a cast, and returns the cast to deliver now, if any. `next` may then return more casts. The received cast
   * may have to wait, and is dropped if the same or a later cast was already delivered.
   */
  receive(sender: SectionId, cast: CastNumber, item: A, nowMs: number): A | undefined {
    const record = this.#senderRecord(sender, cast, nowMs)
    if (isOutdated(record, cast)) return undefined
    if (record.early.length === 0 && isExpected(record, cast)) return this.#deliver(record, cast, item)
    this.#bufferEarly(record, { series: cast.series, number: cast.number, item, sinceMs: nowMs })
    return this.#takeReady(record, nowMs)
  }

  /**
   * Receives a cast that was delivered on the process's previous node. The cast has already waited there for missing
   * casts, so it doesn't wait again.
   */
  adopt(sender: SectionId, cast: CastNumber, item: A, nowMs: number): A | undefined {
    const record = this.#senderRecord(sender, cast, nowMs)
    if (isOutdated(record, cast)) return undefined
    this.#bufferEarly(record, { series: cast.series, number: cast.number, item, sinceMs: -Infinity })
    return this.#takeReady(record, nowMs)
  }

  /**
   * Returns the next cast that is ready for delivery, from the given sender or from any sender. The caller must deliver
   * that cast before it calls `next` again.
   */
  next(nowMs: number, sender?: SectionId): A | undefined {
    if (this.#earlyCount === 0) return undefined
    if (sender !== undefined) {
      const record = this.#senders?.get(sender)
      return record === undefined ? undefined : this.#takeReady(record, nowMs)
    }
    for (const record of this.#senders?.values() ?? []) {
      const item = record.early.length === 0 ? undefined : this.#takeReady(record, nowMs)
      if (item !== undefined) return item
    }
    return undefined
  }

  #takeReady(record: SenderRecord<A>, nowMs: number): A | undefined {
    while (record.early.length > 0) {
      const firstWaiting = record.early[0]!
      if (!isOutdated(record, firstWaiting) && !this.#isReady(record, firstWaiting, nowMs)) return undefined
      record.early.shift()
      this.#earlyCount--
      if (!isOutdated(record, firstWaiting)) {
        return this.#deliver(record, firstWaiting, firstWaiting.item, firstWaiting.sinceMs !== -Infinity)
      }
    }
    return undefined
  }

  #isReady({ early, last, series }: SenderRecord<A>, firstWaiting: EarlyCast<A>, nowMs: number): boolean {
    return isExpected({ last, series }, firstWaiting) || firstWaiting.series < early[early.length - 1]!.series ||
      this.#earlyCount > MAX_EARLY_CASTS || dueMs(early) <= nowMs
  }

  #deliver(record: SenderRecord<A>, { number, series }: CastPosition, item: A, countsLosses = true): A {
    const gap = countsLosses ? number - 1 - (series === record.series ? record.last : 0) : 0
    // After a longer pause, the sender has begun a new series, of which the previous instance has handled nothing.
    const isAfterRestore = record.hasDelivered !== true && record.usedMs - this.#restoredMs < MAX_IN_FLIGHT_MS
    if (isAfterRestore) this.#unknownCount += gap
    else this.#lostCount += gap
    record.hasDelivered = true
    record.series = series
    record.last = number
    return item
  }

  #senderRecord(id: SectionId, { first, number, series }: CastNumber, nowMs: number): SenderRecord<A> {
    let record = this.#senders?.get(id)
    if (record === undefined) {
      if (this.size >= MAX_SENDERS) this.#evict()
      const last = this.#hasCompleteHistory ? 0 : Math.min(first, number) - 1
      ;(this.#senders ??= new Map()).set(id, record = { series, last, early: [], usedMs: nowMs })
    }
    record.usedMs = this.#usedMs = nowMs
    return record
  }

  #evict(): void {
    for (const [id, { early }] of this.#senders ?? []) {
      this.#earlyCount -= early.length
      this.#senders!.delete(id)
      return
    }
  }

  #bufferEarly({ early }: SenderRecord<A>, item: EarlyCast<A>): void {
    let at = early.length
    while (at > 0 && comparePositions(early[at - 1]!, item) > 0) at--
    const before = early[at - 1]
    if (before !== undefined && comparePositions(before, item) === 0) {
      before.sinceMs = Math.min(before.sinceMs, item.sinceMs)
      return
    }
    early.splice(at, 0, item)
    this.#earlyCount++
  }

  /**
   * The earliest time at which an out-of-order cast stops waiting for missing casts, or `Infinity` if no cast waits.
   */
  get dueMs(): number {
    let earliestDueMs = Infinity
    if (this.#earlyCount === 0) return earliestDueMs
    for (const { early } of this.#senders?.values() ?? []) earliestDueMs = Math.min(earliestDueMs, dueMs(early))
    return earliestDueMs
  }

  /** Restarts the timeouts of all out-of-order casts, because the missing casts may still arrive with a handoff. */
  restartWaits(nowMs: number): void {
    if (this.#earlyCount === 0) return
    for (const { early } of this.#senders?.values() ?? []) for (const item of early) item.sinceMs = nowMs
  }

  /** Removes and returns the waiting casts, in order, for the node that runs the process next. */
  takeOutOfOrder(): Array<A> {
    const casts = [...this.#senders?.values() ?? []].flatMap(({ early }) => early.splice(0).map(({ item }) => item))
    this.#earlyCount = 0
    return casts
  }

  get hasEarly(): boolean {
    return this.#earlyCount > 0
  }

  /** The number of missing casts that were counted as lost since the last `takeLost`. */
  get lost(): number {
    return this.#lostCount
  }

  takeLost(): number {
    const lost = this.#lostCount
    this.#lostCount = 0
    return lost
  }

  /** Records that the process continues from a snapshot. The first gap of each sender then counts as unknown. */
  markRestored(nowMs: number): void {
    this.#restoredMs = nowMs
  }

  /** Returns and resets the number of missing casts that the previous instance may have handled. */
  takeUnknown(): number {
    const unknown = this.#unknownCount
    this.#unknownCount = 0
    return unknown
  }

  /**
   * Returns the progress of each sender. `waiting` lists the casts that are in the mailbox, but have not been handled
   * yet.
   */
  progress(waiting: Iterable<readonly [SectionId, CastNumber]>): Array<CastProgress> {
    if (this.size === 0) return []
    const progressBySender = new Map<SectionId, CastProgress>()
    for (const [sender, { last, series }] of this.#senders ?? []) progressBySender.set(sender, { sender, series, last })
    for (const [sender, { number, series }] of waiting) {
      const current = progressBySender.get(sender)
      // A cast that waits in the mailbox is not handled yet, so the sender's progress is set back to just before that
      // cast. This also holds across series: no cast of a later series is handled before a waiting cast of an earlier
      // series.
      if (current !== undefined && isOutdated(current, { series, number })) {
        progressBySender.set(sender, { sender, series, last: number - 1 })
      }
    }
    return [...progressBySender.values()]
  }

  /**
   * Merges another node's record of the last cast that the process has received from each sender. `isComplete` says
   * that the process has moved here from that node, so no sender is missing.
   */
  mergeProgress(progress: ReadonlyArray<CastProgress>, isComplete: boolean, nowMs: number): void {
    this.#hasCompleteHistory ||= isComplete
    this.#usedMs = nowMs
    for (const { last, sender, series } of progress) {
      const record = this.#senders?.get(sender)
      if (record === undefined) (this.#senders ??= new Map()).set(sender, { series, last, early: [], usedMs: nowMs })
      else if (series > record.series || (series === record.series && last > record.last)) {
        record.series = series
        record.last = last
      }
    }
  }

  /** Drops the senders that have sent no cast for long. Returns whether this whole `CastLog` can be dropped. */
  expire(nowMs: number): boolean {
    for (const [id, { early, usedMs }] of this.#senders ?? []) {
      if (early.length === 0 && nowMs - usedMs > FORGET_SENDER_MS) this.#senders!.delete(id)
    }
    return this.size === 0 && nowMs - this.#usedMs > FORGET_SENDER_MS
  }

  get size(): number {
    return this.#senders?.size ?? 0
  }
}

type CastPosition = Pick<CastNumber, "series" | "number">
type LastDelivered = Pick<CastProgress, "series" | "last">

const comparePositions = (a: CastPosition, b: CastPosition): number => a.series - b.series || a.number - b.number

const isOutdated = ({ last, series }: LastDelivered, cast: CastPosition): boolean =>
  cast.series < series || (cast.series === series && cast.number <= last)

/** Whether a cast is the next in order. A new series begins with 1, because the previous series has ended. */
const isExpected = ({ last, series }: LastDelivered, cast: CastPosition): boolean =>
  cast.series >= series && cast.number === (cast.series === series ? last + 1 : 1)

const dueMs = <A>(early: ReadonlyArray<EarlyCast<A>>): number => {
  let earliestSinceMs = Infinity
  for (const { sinceMs } of early) earliestSinceMs = Math.min(earliestSinceMs, sinceMs)
  return earliestSinceMs + REORDER_WAIT_MS
}
