/**
 * Admission control for a queue of calls, from the time when it has formed until it is empty.
 *
 * A burst is left alone: the queue refuses nothing until it has grown for a second, or has lasted for half a timeout. Then it
 * refuses the calls that would be too late at its pace. That proves an overload, during which calls may wait for only a
 * share of their timeouts: otherwise each would begin just before its deadline, and none would end.
 *
 * After Nichols and Jacobson, "Controlling Queue Delay", 2012, which also tells a burst from a standing queue.
 */
import { MessageCosts } from "./messageCosts.ts"

/** The pace is measured in periods of at least this length. */
const PERIOD_MS = 125
const PERIODS = 16
/** Minimum for an estimate: a busy machine may suspend a node several times in a row. */
const LEAST_PERIODS = 4
const GROWN_MS = 1000
const CREEP_GROWTH = 1.1
const CREEP_SHARE = 1 / 2
/** Share of its timeout that a new call may wait during an overload. */
const WAIT_SHARE = 1 / 4
/** Share of the timeout that a waiting call needs for its handler and its reply during an overload. */
const MARGIN_SHARE = 1 / 8
/** Its write and its reply also wait for the entries that begin after it. */
const MARGIN_ENTRIES = 8

interface PacePeriod {
  readonly tookMs: number
  readonly served: number
  /** Length of the queue at its end. */
  readonly size: number
}

/** The time limit of a call, by the steady clock of its node. */
export interface Deadline {
  readonly deadlineMs: number
  readonly timeoutMs: number
}

export class Backlog {
  readonly #sinceMs: number
  readonly #periods: Array<PacePeriod> = []
  #periodSinceMs: number
  #served = 0
  /** When the last entry began. */
  #servedMs = 0
  /** Estimated time for each entry; 0 while unknown. */
  #paceMs = 0
  /** Measured from the second period on, which most queues never reach. */
  #costs: MessageCosts | undefined
  /** The weight of the queued entries, minus their number. `late` counts it anew. */
  #surplus = 0
  /** The overload concerns timeouts up to this one: an impatient caller proves nothing about patient ones. */
  #missedTimeoutMs = 0
  #overloadedUntilMs = 0

  constructor(nowMs: number) {
    this.#sinceMs = this.#periodSinceMs = nowMs
  }

  /** The backlog of the next queue in its place. An overload outlasts a moment in which the queue is empty. */
  next(nowMs: number): Backlog {
    if (nowMs >= this.#overloadedUntilMs) return new Backlog(nowMs)
    // Queues that drain within a period must count, or the pace of the overload would never be corrected.
    if (this.#served > 0) this.#endPeriod(0)
    this.#periodSinceMs = nowMs
    this.#surplus = 0
    this.#costs = undefined
    return this
  }

  added(kind: unknown): void {
    this.#surplus += this.#weightOf(kind) - 1
  }

  begins(kind: unknown, nowMs: () => number): void {
    this.#surplus -= this.#weightOf(kind) - 1
    this.#costs?.begins(kind, nowMs())
  }

  #weightOf(kind: unknown): number {
    return this.#costs?.weightOf(kind) ?? 1
  }

  /** Counts entries that have begun, and left `size` behind. Returns whether there is a new estimate. */
  served(count: number, size: number, nowMs: number): boolean {
    this.#served += count
    this.#servedMs = nowMs
    if (nowMs - this.#periodSinceMs < PERIOD_MS || this.#served === 0) return false
    this.#endPeriod(size)
    this.#costs ??= new MessageCosts()
    this.#costs.estimate()
    return this.#paceMs > 0
  }

  #endPeriod(size: number): void {
    const tookMs = this.#servedMs - this.#periodSinceMs
    if (this.#periods.push({ tookMs, served: this.#served, size }) > PERIODS) this.#periods.shift()
    this.#periodSinceMs = this.#servedMs
    this.#served = 0
    this.#paceMs = paceOf(this.#periods)
  }

  /** Whether to refuse a new call behind `size` entries. `isNested`: a handler waits for it, whose work would be lost. */
  refuses(size: number, timeoutMs: number, isNested: boolean, nowMs: number): boolean {
    const share = this.isOverloaded(timeoutMs, nowMs) && !isNested ? WAIT_SHARE : 1
    return size > 0 && this.#misses(size + this.#surplus, timeoutMs * share, timeoutMs, nowMs)
  }

  /** The waiting calls that can't be in time: many may have come before there was an estimate. */
  late<A>(
    queue: Iterable<A>,
    deadlineOf: (entry: A) => Deadline | undefined,
    kindOf: (entry: A) => unknown,
    nowMs: number
  ): Set<A> {
    const late = new Set<A>()
    let ahead = this.#surplus = 0
    for (const entry of queue) {
      const call = deadlineOf(entry)
      if (call !== undefined && this.#isLate(ahead, call, nowMs)) late.add(entry)
      else {
        ahead += this.#weightOf(kindOf(entry))
        this.added(kindOf(entry))
      }
    }
    return late
  }

  /** The detail of a refusal. */
  describe(size: number, where: string): string {
    return `${size} messages are queued ${where}, for about ${Math.ceil((size + this.#surplus) * this.#paceMs)} ms`
  }

  #isLate(ahead: number, { deadlineMs, timeoutMs }: Deadline, nowMs: number): boolean {
    const marginMs = this.isOverloaded(timeoutMs, nowMs)
      ? Math.min(timeoutMs / 2, timeoutMs * MARGIN_SHARE + MARGIN_ENTRIES * this.#paceMs)
      : 0
    return this.#misses(ahead, deadlineMs - nowMs - marginMs, timeoutMs, nowMs)
  }

  isOverloaded(timeoutMs: number, nowMs: number): boolean {
    // calls with the same timeout arrive with different remainders of it
    return nowMs < this.#overloadedUntilMs && timeoutMs <= 2 * this.#missedTimeoutMs
  }

  /** Whether it still grows after a whole timeout. The estimate lags behind then, and calls would time out before it misses. */
  #creeps(timeoutMs: number, nowMs: number): boolean {
    return nowMs - this.#sinceMs > timeoutMs && this.#periods.at(-1)!.size > CREEP_GROWTH * this.#periods[0]!.size + 1
  }

  /** Whether a call behind `ahead` entries takes longer than `limitMs` in a standing queue. If so, that is an overload. */
  #misses(ahead: number, limitMs: number, timeoutMs: number, nowMs: number): boolean {
    if (this.#paceMs === 0) return false
    const isOverloaded = this.isOverloaded(timeoutMs, nowMs)
    const marginMs = !isOverloaded && this.#creeps(timeoutMs, nowMs) ? timeoutMs * CREEP_SHARE : 0
    if ((ahead + 1) * this.#paceMs <= limitMs - marginMs) return false
    if (!isOverloaded) {
      const isGrowing = this.#periods.at(-1)!.size > this.#periods.at(-LEAST_PERIODS)!.size
      if (nowMs - this.#sinceMs < Math.min(isGrowing ? GROWN_MS : Infinity, timeoutMs / 2)) return false
      this.#missedTimeoutMs = timeoutMs
    }
    this.#overloadedUntilMs = nowMs + this.#missedTimeoutMs
    return true
  }
}

/** Ignores the slowest period, in which the machine may have been suspended. */
const paceOf = (periods: ReadonlyArray<PacePeriod>): number => {
  let [tookMs, served, slowest] = [0, 0, periods[0]!]
  for (const period of periods) {
    tookMs += period.tookMs
    served += period.served
    if (period.tookMs / period.served > slowest.tookMs / slowest.served) slowest = period
  }
  return periods.length < LEAST_PERIODS ? 0 : (tookMs - slowest.tookMs) / (served - slowest.served)
}
