/**
 * Admission control for a queue of calls, from the time when the queue forms until it is empty.
 *
 * A burst is tolerated: the queue rejects nothing until it has grown for a second, or has lasted for half a timeout.
 * Then it rejects the calls that would miss their deadlines at its current pace. Such a call proves an overload, during
 * which calls may wait for only a fraction of their timeouts. Otherwise each call would begin just before its deadline,
 * and no call would finish in time.
 *
 * After Nichols and Jacobson, "Controlling Queue Delay", 2012, which also distinguishes a burst from a standing queue.
 */
import { MessageCosts } from "./messageCosts.ts"

/** The pace of the queue, which is the mean time per message, is measured in periods of at least this length. */
const PERIOD_MS = 125
const MAX_PERIODS = 16
/**
 * An estimate of the queue's pace needs this many measuring periods, because a busy machine may suspend a node several
 * times in a row.
 */
const MIN_PERIODS = 4
/** A queue that is still growing may reject calls once it is this old. */
const MIN_GROWTH_MS = 1000
/** A queue counts as slowly growing if its length has risen by this factor over the measured periods. */
const SLOW_GROWTH_FACTOR = 1.1
/**
 * While the queue grows slowly, a call is admitted only if it is expected to finish with this fraction of its timeout
 * left.
 */
const SLOW_GROWTH_MARGIN_FRACTION = 1 / 2
/** During an overload, a new call may wait for this fraction of its timeout. */
const WAIT_FRACTION = 1 / 4
/** During an overload, a waiting call reserves this fraction of its timeout for its handler and its reply. */
const MARGIN_FRACTION = 1 / 8
/**
 * During an overload, a waiting call also needs a margin of the time that this many queued messages take, because its
 * write and its reply wait for messages that begin after it.
 */
const MARGIN_ENTRIES = 8

interface PacePeriod {
  readonly tookMs: number
  readonly served: number
  /** The length of the queue at the end of this measuring period. */
  readonly size: number
}

/** The time limit of a call, by the monotonic clock of its node. */
export interface Deadline {
  readonly deadlineMs: number
  readonly timeoutMs: number
}

/** Measures how fast one queue of messages is served, and decides which calls to reject because they would time out. */
export class Backlog {
  readonly #sinceMs: number
  readonly #periods: Array<PacePeriod> = []
  #periodSinceMs: number
  #servedCount = 0
  /** When the last queued message began to be handled. */
  #lastServedMs = 0
  /** The estimated time in ms that each queued message takes, or 0 while there is no estimate. */
  #msPerMessage = 0
  /**
   * The relative costs of the kinds of messages. Costs are measured only from the second measuring period on, which
   * most queues never reach.
   */
  #costs: MessageCosts | undefined
  /**
   * The total weight of the queued messages minus their number, where a message of average cost weighs 1. `findLate`
   * recomputes the value.
   */
  #surplusWeight = 0
  /**
   * The timeout of the call that has started the current overload. The overload applies only to timeouts up to about
   * this length, since a missed short timeout proves nothing about calls with long timeouts.
   */
  #missedTimeoutMs = 0
  #overloadedUntilMs = 0

  constructor(nowMs: number) {
    this.#sinceMs = this.#periodSinceMs = nowMs
  }

  /**
   * Returns the `Backlog` to use when messages queue up again after the queue was empty. During an overload, the result
   * is this object, because an overload outlasts a moment in which the queue is empty.
   */
  next(nowMs: number): Backlog {
    if (nowMs >= this.#overloadedUntilMs) return new Backlog(nowMs)
    // The unfinished measuring period is counted, too. Otherwise queues that drain within one period would never
    // correct the pace that was measured during the overload.
    if (this.#servedCount > 0) this.#endPeriod(0)
    this.#periodSinceMs = nowMs
    this.#surplusWeight = 0
    this.#costs = undefined
    return this
  }

  recordAdded(kind: unknown): void {
    this.#surplusWeight += this.#weightOf(kind) - 1
  }

  recordBegin(kind: unknown, nowMs: () => number): void {
    this.#surplusWeight -= this.#weightOf(kind) - 1
    this.#costs?.recordBegin(kind, nowMs())
  }

  #weightOf(kind: unknown): number {
    return this.#costs?.weightOf(kind) ?? 1
  }

  /**
   * Counts queued messages that have begun to be handled. `size` is the number of messages that still wait. Returns
   * whether there is a new estimate of the queue's pace.
   */
  recordServed(count: number, size: number, nowMs: number): boolean {
    this.#servedCount += count
    this.#lastServedMs = nowMs
    if (nowMs - this.#periodSinceMs < PERIOD_MS || this.#servedCount === 0) return false
    this.#endPeriod(size)
    this.#costs ??= new MessageCosts()
    this.#costs.estimate()
    return this.#msPerMessage > 0
  }

  #endPeriod(size: number): void {
    const tookMs = this.#lastServedMs - this.#periodSinceMs
    if (this.#periods.push({ tookMs, served: this.#servedCount, size }) > MAX_PERIODS) this.#periods.shift()
    this.#periodSinceMs = this.#lastServedMs
    this.#servedCount = 0
    this.#msPerMessage = meanMsPerMessage(this.#periods)
  }

  /**
   * Whether to reject a new call that would wait behind `size` messages. `isNested` means that a handler waits for the
   * call, and would lose its work.
   */
  shouldReject(size: number, timeoutMs: number, isNested: boolean, nowMs: number): boolean {
    const waitShare = this.isOverloaded(timeoutMs, nowMs) && !isNested ? WAIT_FRACTION : 1
    return size > 0 && this.#detectOverload(size + this.#surplusWeight, timeoutMs * waitShare, timeoutMs, nowMs)
  }

  /**
   * Returns the waiting calls that can't finish in time. Many of these calls may have been admitted before the queue's
   * pace was known.
   */
  findLate<A>(
    queue: Iterable<A>,
    deadlineOf: (entry: A) => Deadline | undefined,
    kindOf: (entry: A) => unknown,
    nowMs: number
  ): Set<A> {
    const lateEntries = new Set<A>()
    let weightAhead = this.#surplusWeight = 0
    for (const entry of queue) {
      const call = deadlineOf(entry)
      if (call !== undefined && this.#isLate(weightAhead, call, nowMs)) lateEntries.add(entry)
      else {
        weightAhead += this.#weightOf(kindOf(entry))
        this.recordAdded(kindOf(entry))
      }
    }
    return lateEntries
  }

  /** Describes the queue, for the error of a rejected call. */
  describe(size: number, where: string): string {
    return `${size} messages are queued ${where}, for about ${
      Math.ceil((size + this.#surplusWeight) * this.#msPerMessage)
    } ms`
  }

  #isLate(weightAhead: number, { deadlineMs, timeoutMs }: Deadline, nowMs: number): boolean {
    const marginMs = this.isOverloaded(timeoutMs, nowMs)
      ? Math.min(timeoutMs / 2, timeoutMs * MARGIN_FRACTION + MARGIN_ENTRIES * this.#msPerMessage)
      : 0
    return this.#detectOverload(weightAhead, deadlineMs - nowMs - marginMs, timeoutMs, nowMs)
  }

  isOverloaded(timeoutMs: number, nowMs: number): boolean {
    // The factor 2 is a tolerance, since calls with the same timeout arrive with different amounts of time left.
    return nowMs < this.#overloadedUntilMs && timeoutMs <= 2 * this.#missedTimeoutMs
  }

  /**
   * Whether the queue still grows after a whole timeout. The estimated waiting time then lags behind, and calls would
   * time out before the estimate predicts a missed deadline.
   */
  #isGrowingSlowly(timeoutMs: number, nowMs: number): boolean {
    return nowMs - this.#sinceMs > timeoutMs &&
      this.#periods.at(-1)!.size > SLOW_GROWTH_FACTOR * this.#periods[0]!.size + 1
  }

  /**
   * Returns whether a call behind `weightAhead` average messages would take longer than `limitMs`, in a queue that is
   * not just a short burst. If so, the method begins or prolongs an overload.
   */
  #detectOverload(weightAhead: number, limitMs: number, timeoutMs: number, nowMs: number): boolean {
    if (this.#msPerMessage === 0) return false
    const isOverloaded = this.isOverloaded(timeoutMs, nowMs)
    const marginMs = !isOverloaded && this.#isGrowingSlowly(timeoutMs, nowMs)
      ? timeoutMs * SLOW_GROWTH_MARGIN_FRACTION
      : 0
    if ((weightAhead + 1) * this.#msPerMessage <= limitMs - marginMs) return false
    if (!isOverloaded) {
      const isGrowing = this.#periods.at(-1)!.size > this.#periods.at(-MIN_PERIODS)!.size
      if (nowMs - this.#sinceMs < Math.min(isGrowing ? MIN_GROWTH_MS : Infinity, timeoutMs / 2)) return false
      this.#missedTimeoutMs = timeoutMs
    }
    this.#overloadedUntilMs = nowMs + this.#missedTimeoutMs
    return true
  }
}

/**
 * Returns the mean time per queued message. The slowest measuring period is ignored, since the machine may have been
 * suspended during that period.
 */
const meanMsPerMessage = (periods: ReadonlyArray<PacePeriod>): number => {
  let [tookMs, served, slowest] = [0, 0, periods[0]!]
  for (const period of periods) {
    tookMs += period.tookMs
    served += period.served
    if (period.tookMs / period.served > slowest.tookMs / slowest.served) slowest = period
  }
  return periods.length < MIN_PERIODS ? 0 : (tookMs - slowest.tookMs) / (served - slowest.served)
}
