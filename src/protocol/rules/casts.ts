/**
 * In-order, at-most-once delivery of casts between nodes (H22): sequence numbers and a reorder buffer, as in TCP.
 *
 * The sender, one run of a node, numbers its casts to each name. The node that runs the process delivers them in that
 * order, each at most once. A cast that arrives early waits for the missing ones, for `GAP_MS` at most, since they may
 * be lost. When a process moves, the progress with each of its senders moves with it.
 */
import type { SectionId } from "./ids.ts"
import { OrderedMap } from "../table/orderedMap.ts"

/** Sequence number of a cast from one sender to one name. */
export interface CastNumber {
  /** Number of the series: each cast of a later series follows all casts of earlier ones. */
  readonly series: number
  /** Counts from 1 within the series, without a gap. */
  readonly number: number
  /**
   * Number of the first cast to the process since its last start: a receiver that doesn't know the sender begins there.
   */
  readonly first: number
}

/** How far a process has come with the casts of one sender. */
export interface CastProgress {
  readonly sender: SectionId
  readonly series: number
  readonly last: number
}

/** Time that an early cast waits for the missing ones before it. */
export const GAP_MS = 500

/** Longest time that a cast is in flight. After that long without a cast a new series can't overtake the one before. */
const UNDER_WAY_MS = 60_000

/** After this long without a cast the series of a sender has ended, and its record is dropped. */
const FORGET_SENDER_MS = 2 * UNDER_WAY_MS

/** Limit of senders remembered per process: nodes, and their runs of the last minutes. */
const MAX_SENDERS = 10_000

/** Limit of early casts buffered per process, which is the default capacity of a mailbox. */
const MAX_EARLY = 1024

/**
 * Limit of names with casts in flight from one node. Beyond it the oldest begins a new series, and may lose those
 * casts.
 */
const MAX_COUNTERS = 100_000

// ---- the sender's side

interface Counter {
  readonly series: number
  last: number
  first: number
  /** Continuity of the process that the last cast was sent to, as the sender knew it. */
  continuity: number | undefined
  sentMs: number
}

/** Sequence numbers of the casts that one node sends. */
export class CastNumbers {
  /** Invariant: the counters of each sworm are ordered by `sentMs`. */
  readonly #counters = new Map<string, OrderedMap<string, Counter>>()
  #lastSeries = 0
  #size = 0

  /** Returns the number of the next cast to another node; `continuity` is that of the process there, if it is known. */
  next(sworm: string, name: string, nowMs: number, continuity?: number): CastNumber {
    const counter = this.#active(sworm, name, nowMs) ?? this.#begin(sworm, name, nowMs)
    if (continuity !== undefined && continuity !== counter.continuity) {
      if (counter.continuity !== undefined) counter.first = counter.last + 1
      counter.continuity = continuity
    }
    if (counter.sentMs !== nowMs) this.#counters.get(sworm)!.set(name, counter)
    counter.sentMs = nowMs
    return { series: counter.series, number: ++counter.last, first: counter.first }
  }

  /** Returns the number of the next cast to a process of this node; `undefined` if no other cast to it is in flight. */
  nextHere(sworm: string, name: string, nowMs: number): CastNumber | undefined {
    const counter = this.#active(sworm, name, nowMs)
    return counter === undefined ? undefined : { series: counter.series, number: ++counter.last, first: counter.first }
  }

  /** Frees the last number, since its cast was not sent. */
  takeBack(sworm: string, name: string): void {
    const counter = this.#counters.get(sworm)?.get(name)
    if (counter !== undefined) counter.last--
  }

  #active(sworm: string, name: string, nowMs: number): Counter | undefined {
    const counter = this.#counters.get(sworm)?.get(name)
    return counter === undefined || nowMs - counter.sentMs >= UNDER_WAY_MS ? undefined : counter
  }

  #begin(sworm: string, name: string, nowMs: number): Counter {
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

  /** Drops names without casts in flight. */
  expire(nowMs: number): void {
    for (const [sworm, names] of this.#counters) {
      for (const [name, { sentMs }] of names) {
        if (nowMs - sentMs < UNDER_WAY_MS) break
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

interface Early<A> {
  readonly series: number
  readonly number: number
  readonly item: A
  /** Start of the wait; `-Infinity` if the cast has waited on another node, which has counted the missing ones. */
  sinceMs: number
}

interface SenderRecord<A> {
  series: number
  /** Number of the last cast that was delivered. */
  last: number
  /** Casts that wait, sorted. Some may have been delivered in the meantime: `#next` drops them. */
  readonly early: Array<Early<A>>
  usedMs: number
}

/** The receiver's record for one process: the progress of each sender, and early casts. */
export class CastLog<A> {
  /** The map is created on first use, since each woken or moved process has a log, and most get no casts. */
  #senders: Map<SectionId, SenderRecord<A>> | undefined
  /** Whether all casts delivered in the past are recorded here, so that an unknown sender begins with 1. */
  #isComplete = false
  #early = 0
  #usedMs = 0
  #lost = 0

  /**
   * Receives a cast. Returns the cast to deliver now, if there is one; `next` may then return more. The received cast
   * may have to wait, or is dropped if it or a later one was delivered before.
   */
  receive(sender: SectionId, cast: CastNumber, item: A, nowMs: number): A | undefined {
    const record = this.#sender(sender, cast, nowMs)
    if (isPast(record, cast)) return undefined
    if (record.early.length === 0 && isExpected(record, cast)) return this.#deliver(record, cast, item)
    this.#bufferEarly(record, { series: cast.series, number: cast.number, item, sinceMs: nowMs })
    return this.#next(record, nowMs)
  }

  /**
   * Receives a cast that was delivered on the process's previous node, where it has waited long enough for missing
   * ones.
   */
  adopt(sender: SectionId, cast: CastNumber, item: A, nowMs: number): A | undefined {
    const record = this.#sender(sender, cast, nowMs)
    if (isPast(record, cast)) return undefined
    this.#bufferEarly(record, { series: cast.series, number: cast.number, item, sinceMs: -Infinity })
    return this.#next(record, nowMs)
  }

  /** Returns the next cast, of one sender or of all, that need not wait any longer. Deliver it before the next call. */
  next(nowMs: number, sender?: SectionId): A | undefined {
    if (this.#early === 0) return undefined
    if (sender !== undefined) {
      const record = this.#senders?.get(sender)
      return record === undefined ? undefined : this.#next(record, nowMs)
    }
    for (const record of this.#senders?.values() ?? []) {
      const item = record.early.length === 0 ? undefined : this.#next(record, nowMs)
      if (item !== undefined) return item
    }
    return undefined
  }

  #next(record: SenderRecord<A>, nowMs: number): A | undefined {
    while (record.early.length > 0) {
      const head = record.early[0]!
      if (!isPast(record, head) && !this.#isReady(record, head, nowMs)) return undefined
      record.early.shift()
      this.#early--
      if (!isPast(record, head)) return this.#deliver(record, head, head.item, head.sinceMs !== -Infinity)
    }
    return undefined
  }

  #isReady({ early, last, series }: SenderRecord<A>, head: Early<A>, nowMs: number): boolean {
    return isExpected({ last, series }, head) || head.series < early[early.length - 1]!.series ||
      this.#early > MAX_EARLY || dueMs(early) <= nowMs
  }

  #deliver(record: SenderRecord<A>, { number, series }: CastPosition, item: A, counts = true): A {
    if (counts) this.#lost += number - 1 - (series === record.series ? record.last : 0)
    record.series = series
    record.last = number
    return item
  }

  #sender(id: SectionId, { first, number, series }: CastNumber, nowMs: number): SenderRecord<A> {
    let record = this.#senders?.get(id)
    if (record === undefined) {
      if (this.size >= MAX_SENDERS) this.#evict()
      const last = this.#isComplete ? 0 : Math.min(first, number) - 1
      ;(this.#senders ??= new Map()).set(id, record = { series, last, early: [], usedMs: nowMs })
    }
    record.usedMs = this.#usedMs = nowMs
    return record
  }

  #evict(): void {
    for (const [id, { early }] of this.#senders ?? []) {
      this.#early -= early.length
      this.#senders!.delete(id)
      return
    }
  }

  #bufferEarly({ early }: SenderRecord<A>, item: Early<A>): void {
    let at = early.length
    while (at > 0 && compare(early[at - 1]!, item) > 0) at--
    const before = early[at - 1]
    if (before !== undefined && compare(before, item) === 0) {
      before.sinceMs = Math.min(before.sinceMs, item.sinceMs)
      return
    }
    early.splice(at, 0, item)
    this.#early++
  }

  /** When the first waiting cast has waited long enough; `Infinity` if none waits. */
  get dueMs(): number {
    let due = Infinity
    if (this.#early === 0) return due
    for (const { early } of this.#senders?.values() ?? []) due = Math.min(due, dueMs(early))
    return due
  }

  /** Restarts the wait of all early casts: the missing ones may still arrive with a handoff. */
  hold(nowMs: number): void {
    if (this.#early === 0) return
    for (const { early } of this.#senders?.values() ?? []) for (const item of early) item.sinceMs = nowMs
  }

  /** Removes and returns the waiting casts, in order, for the node that runs the process next. */
  takeEarly(): Array<A> {
    const taken = [...this.#senders?.values() ?? []].flatMap(({ early }) => early.splice(0).map(({ item }) => item))
    this.#early = 0
    return taken
  }

  get hasEarly(): boolean {
    return this.#early > 0
  }

  /** Number of missing casts that were given up since the last `takeLost`. */
  get lost(): number {
    return this.#lost
  }

  takeLost(): number {
    const lost = this.#lost
    this.#lost = 0
    return lost
  }

  /** The progress of each sender; `waiting` are casts that were delivered to the mailbox, but not handled yet. */
  progress(waiting: Iterable<readonly [SectionId, CastNumber]>): Array<CastProgress> {
    if (this.size === 0) return []
    const known = new Map<SectionId, CastProgress>()
    for (const [sender, { last, series }] of this.#senders ?? []) known.set(sender, { sender, series, last })
    for (const [sender, { number, series }] of waiting) {
      const at = known.get(sender)
      // if a cast of an earlier series waits, none of this series was handled
      if (at !== undefined && isPast(at, { series, number })) known.set(sender, { sender, series, last: number - 1 })
    }
    return [...known.values()]
  }

  /**
   * Merges the progress that another node recorded. `isComplete`: the process comes from there, so nothing is missing.
   */
  absorb(progress: ReadonlyArray<CastProgress>, isComplete: boolean, nowMs: number): void {
    this.#isComplete ||= isComplete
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

  /** Drops senders that have been silent for long; returns whether the whole record can be dropped. */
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

const compare = (a: CastPosition, b: CastPosition): number => a.series - b.series || a.number - b.number

const isPast = ({ last, series }: LastDelivered, cast: CastPosition): boolean =>
  cast.series < series || (cast.series === series && cast.number <= last)

/** A new series begins with 1, since the one before has ended. */
const isExpected = ({ last, series }: LastDelivered, cast: CastPosition): boolean =>
  cast.series >= series && cast.number === (cast.series === series ? last + 1 : 1)

const dueMs = <A>(early: ReadonlyArray<Early<A>>): number => {
  let since = Infinity
  for (const { sinceMs } of early) since = Math.min(since, sinceMs)
  return since + GAP_MS
}
