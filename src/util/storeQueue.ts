/**
 * Admission control for calls that need the store. The store's queue is invisible, since it is in a driver, a network
 * link or a server that other nodes share. So the wait is estimated by Little's law: the open requests of this node,
 * times the interval between responses.
 *
 * A store is not overloaded if it is unavailable, or if it is equally slow at any load, because rejections would help
 * nobody. So the estimate exists only while slow responses arrive, and the quickest of them counts as the latency
 * without a queue. As in `Backlog`, a call that would be late proves an overload, during which the queue is kept short.
 *
 * A few slow responses among many quick responses inflate that estimate, and each rejection prolongs the overload. So
 * the estimate counts only while measurements confirm it: most reads or most writes of one store must have waited. Two
 * slow batches can win that vote, so the estimate is also discarded when the queue drains, and the overload ends when
 * the store keeps up without rejections.
 */

/** The two stores that share the queue. */
export type StoreName = "snapshots" | "names"

/** A response that is quicker than this has not waited in a queue. */
const SLOW_MS = 100
/** The time in which the weight of a response falls to 1/e. */
const DECAY_MS = 2000
/** This many open requests don't count towards the wait, so that other nodes can't take the store's whole capacity. */
const SPARE_REQUESTS = 2
/**
 * A call must lose this share of its timeout in the queue to prove an overload: a store that batches speeds up in a
 * burst.
 */
const PROOF_SHARE = 1 / 4
/** During an overload, a call may wait for this fraction of its timeout, summed over all its requests. */
const CALL_SHARE = 1 / 3
/**
 * The queue is kept this short during an overload: wakes, failovers and leases need responses within a second or two.
 */
const TARGET_MS = 500
/** An overload ends at most this long after its last sign. */
const LINGER_MS = 20_000

/** About the number of requests that a wake or a registration makes in a row, with the commit of the first call. */
const START_REQUESTS = 8

export const STORE_OVERLOADED =
  "the store is overloaded. Give the database or its link more capacity, or store less with each call"

/**
 * The largest lead that either side of a vote can have, so that a few responses can reverse the verdict at any rate of
 * requests.
 */
const MAX_LEAD = 10

/** A majority vote of the recent responses of one kind, on whether they have waited in a queue. */
class QueueVote {
  /** The number of responses that have waited, minus the number that have not. The difference decays over time. */
  #voteLead = 0
  #quickestMs = Infinity
  #votedMs = 0
  #validUntilMs = 0

  /** `latencyMs` is an upper bound of the time that a response takes without a queue. */
  add(tookMs: number, latencyMs: number, nowMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, tookMs, latencyMs)
    const vote = tookMs >= this.#quickestMs + SLOW_MS ? 1 : -1
    const lead = this.#voteLead * Math.exp((this.#votedMs - nowMs) / DECAY_MS) + vote
    this.#voteLead = Math.max(-MAX_LEAD, Math.min(MAX_LEAD, lead))
    this.#votedMs = nowMs
    this.#validUntilMs = nowMs + DECAY_MS + tookMs
  }

  showsQueue(nowMs: number): boolean {
    return this.#voteLead > 0 && nowMs < this.#validUntilMs
  }
}

/**
 * Each kind has its own vote: reads may bypass a queue of writes, and one store may be slower than the other at any
 * load.
 */
export type StoreRequestKind = `${StoreName} ${"read" | "write"}`

export class StoreQueue {
  /** The number of requests that await a response. */
  openRequests = 0
  /**
   * The number of wakes and registrations under way. Most of their requests are yet to come, or are made by other
   * nodes.
   */
  startsInProgress = 0
  /** When a call was last rejected, or a request was late because of the queue. */
  overloadedMs: number = -Infinity
  /**
   * How long the last wake took. Most of that time passes in queues that `openRequests` doesn't count, such as that of
   * a strict backend.
   */
  #wakeMs = 0
  /**
   * The most starts that were under way at the end of a wake. A burst, or a fixed number of callers, doesn't exceed it.
   */
  #peakStarts = 0
  readonly #nowMs: () => number
  readonly #onRejected: () => void
  /**
   * Decaying sums over the slow responses: of the intervals between them, of their durations, and of the squared
   * durations.
   */
  #spanMs = 0
  #sumMs = 0
  #sumOfSquares = 0
  #latencyMs = 0
  #lastSlowResponseMs = 0
  /** The number of requests that were open at the last slow response, and are still open. */
  #requestsBehind = 0
  /** The votes since the first slow response. */
  readonly #votes = new Map<StoreRequestKind, QueueVote>()
  /** The overload applies to timeouts up to about this length. */
  #missedTimeoutMs = 0
  #overloadedUntilMs = 0

  constructor(nowMs: () => number, onRejected: () => void) {
    this.#nowMs = nowMs
    this.#onRejected = onRejected
  }

  recordResponse(tookMs: number, nowMs: number, kind: StoreRequestKind): void {
    if (tookMs >= SLOW_MS) this.#measure(tookMs, nowMs)
    else if (nowMs - tookMs <= this.#lastSlowResponseMs) this.#requestsBehind--
    if (this.#sumMs > 0) this.#voteOf(kind).add(tookMs, this.#latencyMs, nowMs)
    if (nowMs < this.#overloadedUntilMs && this.#keepsUp(nowMs - tookMs, nowMs)) this.#overloadedUntilMs = 0
    // Past responses, and the time until the next slow response, say nothing about the pace of a later queue.
    if (this.#hasDrained(nowMs)) this.#sumMs = 0
  }

  /** Whether the store has taken all calls for some time before a request was sent, and has built up no queue. */
  #keepsUp(sentMs: number, nowMs: number): boolean {
    return sentMs - this.overloadedMs > DECAY_MS && !this.#showsQueue(nowMs)
  }

  /**
   * Whether the queue has drained. The test is stricter during an overload, because rejections may have emptied the
   * queue, and `openRequests` misses most requests of starts.
   */
  #hasDrained(nowMs: number): boolean {
    if (this.#requestsBehind > 0) return false
    return nowMs >= this.#overloadedUntilMs || (this.startsInProgress === 0 && !this.#showsQueue(nowMs))
  }

  #showsQueue(nowMs: number): boolean {
    return [...this.#votes.values()].some((vote) => vote.showsQueue(nowMs))
  }

  #voteOf(kind: StoreRequestKind): QueueVote {
    if (!this.#votes.has(kind)) this.#votes.set(kind, new QueueVote())
    return this.#votes.get(kind)!
  }

  /** Records the duration of a wake. It must be called while the wake is still counted in `startsInProgress`. */
  recordWake(tookMs: number): void {
    const isLast = this.startsInProgress === 1
    this.#wakeMs = isLast ? 0 : tookMs
    this.#peakStarts = isLast ? 0 : Math.max(this.#peakStarts, this.startsInProgress)
  }

  #measure(tookMs: number, nowMs: number): void {
    const isFirst = !this.isSlow
    if (isFirst) {
      this.#wakeMs = 0
      this.#votes.clear()
    }
    const intervalMs = isFirst ? 0 : nowMs - this.#lastSlowResponseMs
    const decay = isFirst ? 0 : Math.exp(-intervalMs / DECAY_MS)
    // The store may have been idle before this request began.
    this.#spanMs = this.#spanMs * decay + Math.min(intervalMs, tookMs)
    this.#sumMs = this.#sumMs * decay + tookMs
    this.#sumOfSquares = this.#sumOfSquares * decay + tookMs ** 2
    this.#latencyMs = isFirst ? tookMs : Math.min(this.#latencyMs, tookMs)
    this.#lastSlowResponseMs = nowMs
    this.#requestsBehind = this.openRequests
  }

  /** Whether slow responses keep arriving. While the store is quick, the getter doesn't read the clock. */
  get isSlow(): boolean {
    if (this.#sumMs > 0 && this.#nowMs() - this.#lastSlowResponseMs > DECAY_MS + 2 * this.#meanResponseMs) {
      this.#sumMs = 0
    }
    return this.#sumMs > 0
  }

  /** Whether the store responds, but requests spend most of their time behind other requests. */
  get isLong(): boolean {
    return this.isSlow && this.openRequests > SPARE_REQUESTS &&
      Math.max(this.#meanResponseMs, this.openRequests * this.#paceMs) > 2 * this.#latencyMs
  }

  /** Whether calls were rejected recently. Background work for which nobody waits is then postponed. */
  get isOverloaded(): boolean {
    return this.isSlow && this.#nowMs() < this.#overloadedUntilMs
  }

  /**
   * The mean duration of a request. Each request is weighted by its duration, so that quick reads don't hide a queue of
   * writes.
   */
  get #meanResponseMs(): number {
    return this.#sumOfSquares / this.#sumMs
  }

  /** The mean interval between responses. */
  get #paceMs(): number {
    return this.#meanResponseMs * this.#spanMs / this.#sumMs
  }

  /** Returns the reason to reject a wake or a registration, or `undefined` if it is admitted. */
  whyStartRejected(timeoutMs: number): string | undefined {
    return this.whyRejected(timeoutMs, START_REQUESTS, false, this.startsInProgress)
  }

  /**
   * Returns the reason to reject a call that needs `requestCount` consecutive requests, or `undefined` if the call is
   * admitted. `hasBegun` means that a rejection would waste work.
   */
  whyRejected(timeoutMs: number, requestCount: number, hasBegun: boolean, upcomingRequests = 0): string | undefined {
    if (!this.isSlow) return undefined
    const nowMs = this.#nowMs()
    const limitMs = timeoutMs / requestCount
    const isOverloaded = nowMs < this.#overloadedUntilMs && timeoutMs <= 2 * this.#missedTimeoutMs
    const areWakesQueued = upcomingRequests > this.#peakStarts &&
      this.#wakeMs > Math.max(limitMs / 2, START_REQUESTS * this.#latencyMs)
    if (!areWakesQueued && !this.#showsQueue(nowMs)) return undefined
    const size = this.openRequests + (isOverloaded || areWakesQueued ? upcomingRequests : 0)
    const waitMs = (size - SPARE_REQUESTS) * this.#paceMs
    const latencyMs = Math.min(this.#latencyMs, CALL_SHARE * limitMs)
    const isLate = waitMs - latencyMs > CALL_SHARE * (limitMs - latencyMs)
    if (!isOverloaded) {
      // The queue may consist of the reads of a paced wake, as for a multicall, and a commit doesn't wait for those
      // reads.
      if (hasBegun) return undefined
      const isQueued = areWakesQueued || this.#meanResponseMs - latencyMs > Math.max(TARGET_MS, PROOF_SHARE * limitMs)
      if (waitMs <= limitMs || !isQueued) return undefined
      this.#missedTimeoutMs = timeoutMs
    } else if (!isLate && (hasBegun || waitMs - latencyMs <= TARGET_MS)) return undefined
    // Rejections that neither shorten the queue nor save a call from being late must not prolong the overload.
    if (isLate || this.#meanResponseMs - latencyMs < 2 * TARGET_MS) {
      this.#overloadedUntilMs = nowMs + Math.min(LINGER_MS, this.#missedTimeoutMs)
    }
    this.overloadedMs = nowMs
    this.#onRejected()
    return `the store is overloaded: ${size} requests are queued there, for about ${Math.ceil(waitMs)} ms`
  }
}
