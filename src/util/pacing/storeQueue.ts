/**
 * Admission control for calls that need the store. The store's queue is invisible, since it is in a driver, a network
 * link or a server that other nodes share. So the wait is estimated by Little's law: the open requests of this node,
 * times the interval between responses.
 *
 * A store is not overloaded if it is unavailable, or if it is equally slow at any load, because rejections would help
 * nobody. So the estimated wait exists only while slow responses arrive, and the quickest of them counts as the latency
 * without a queue. As in `Backlog`, a call that would be late proves an overload, during which the queue is kept short.
 *
 * A few slow responses among many quick responses inflate the estimated wait, and each rejection prolongs the overload.
 * So the estimate counts only while measurements confirm it: most reads or most writes of one store must have waited.
 * Two slow batches can win that vote, so the estimate is also discarded when the queue drains, and the overload ends
 * when the store keeps up without rejections.
 */

/** The two sorts of requests to the store, which are counted as one queue: those for rows, and those for the records of names. */
export type StoreName = "snapshots" | "names"

/** A response that is quicker than this has not waited in a queue. */
const SLOW_MS = 100
/**
 * Older responses of the store count less in the estimates. This is the time in which a response's weight falls to 1/e.
 */
const DECAY_MS = 2000
/**
 * This many of a node's open requests to the store don't count towards the estimated wait, so that other nodes can't
 * take the store's whole capacity.
 */
const SPARE_REQUESTS = 2
/**
 * The store counts as overloaded only if a call would lose this fraction of its timeout in the store's queue, because a
 * store that batches requests speeds up in a burst.
 */
const OVERLOAD_PROOF_FRACTION = 1 / 4
/** During an overload, a call may wait for this fraction of its timeout, summed over all its requests. */
const MAX_WAIT_FRACTION = 1 / 3
/**
 * During an overload, calls are rejected so that the wait for the store stays this short. Wakes, failovers and leases
 * need responses within a second or two.
 */
const TARGET_WAIT_MS = 500
/** The store stops counting as overloaded at most this long after the last sign of an overload. */
const MAX_OVERLOAD_LINGER_MS = 20_000

/**
 * The approximate number of consecutive store requests that waking or registering a process takes, including the commit
 * of the first call.
 */
const REQUESTS_PER_START = 8

export const STORE_OVERLOADED =
  "the store is overloaded. Give the database or its link more capacity, or store less with each call"

/**
 * The limit of `QueueVote`'s count of delayed responses minus prompt responses, in either direction. With the limit, a
 * few responses can reverse the result at any rate of requests.
 */
const MAX_LEAD = 10

/** Decides by majority whether the store's recent responses to one kind of request have waited in a queue. */
class QueueVote {
  /** The number of responses that have waited, minus the number that have not. The difference decays over time. */
  #voteLead = 0
  #quickestMs = Infinity
  #votedMs = 0
  #validUntilMs = 0

  /**
   * Counts a response that took `tookMs`. `latencyMs` is an upper bound of the time that a response takes without a
   * queue.
   */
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
 * The kinds of store requests, for each of which queueing is detected separately. Reads may bypass a queue of writes,
 * and one store may be slower than the other at any load.
 */
export type StoreRequestKind = `${StoreName} ${"read" | "write"}`

/** Estimates how long requests wait for the store, and decides which calls to reject while the store is overloaded. */
export class StoreQueue {
  /** The number of requests that await a response. */
  openRequests = 0
  /**
   * The number of processes that are being woken or registered. Most of their store requests are yet to come, or are
   * made by other nodes.
   */
  startsInProgress = 0
  /**
   * When a call was last rejected because the store was overloaded, or a request was late because of the store's queue.
   */
  overloadedMs: number = -Infinity
  /**
   * How long it took to wake the last process. Most of that time passes in queues that `openRequests` doesn't count,
   * such as that of a strict backend.
   */
  #lastWakeMs = 0
  /**
   * The highest value of `startsInProgress` when a process finished waking. A burst, or a fixed number of callers,
   * doesn't exceed this peak.
   */
  #peakStarts = 0
  readonly #nowMs: () => number
  readonly #onRejected: () => void
  /**
   * The next three fields are decaying sums over the store's slow responses: of the intervals between them, of their
   * durations, and of the squared durations.
   */
  #intervalSumMs = 0
  #durationSumMs = 0
  #sumOfSquares = 0
  #latencyMs = 0
  #lastSlowResponseMs = 0
  /** The number of requests that were open at the last slow response, and are still open. */
  #requestsStillOpen = 0
  /** For each kind of request, whether most responses since the first slow response have waited in a queue. */
  readonly #votes = new Map<StoreRequestKind, QueueVote>()
  /**
   * The timeout of the call that has started the current overload. The overload applies only to timeouts up to about
   * this length.
   */
  #missedTimeoutMs = 0
  #overloadedUntilMs = 0

  constructor(nowMs: () => number, onRejected: () => void) {
    this.#nowMs = nowMs
    this.#onRejected = onRejected
  }

  recordResponse(tookMs: number, nowMs: number, kind: StoreRequestKind): void {
    if (tookMs >= SLOW_MS) this.#recordSlowResponse(tookMs, nowMs)
    else if (nowMs - tookMs <= this.#lastSlowResponseMs) this.#requestsStillOpen--
    if (this.#durationSumMs > 0) this.#voteOf(kind).add(tookMs, this.#latencyMs, nowMs)
    if (nowMs < this.#overloadedUntilMs && this.#isKeepingUp(nowMs - tookMs, nowMs)) this.#overloadedUntilMs = 0
    // The measurements are discarded once the queue has drained, because past responses, and the time until the next
    // slow response, say nothing about the pace of a later queue.
    if (this.#hasDrained(nowMs)) this.#durationSumMs = 0
  }

  /**
   * Whether the store keeps up with the load: no call was rejected for some time before the request at `sentMs`, and
   * the responses show no queue.
   */
  #isKeepingUp(sentMs: number, nowMs: number): boolean {
    return sentMs - this.overloadedMs > DECAY_MS && !this.#hasDetectedQueue(nowMs)
  }

  /**
   * Whether the store's queue has drained. The test is stricter during an overload, because rejections may have emptied
   * the queue, and `openRequests` misses most requests of starting processes.
   */
  #hasDrained(nowMs: number): boolean {
    if (this.#requestsStillOpen > 0) return false
    return nowMs >= this.#overloadedUntilMs || (this.startsInProgress === 0 && !this.#hasDetectedQueue(nowMs))
  }

  #hasDetectedQueue(nowMs: number): boolean {
    return [...this.#votes.values()].some((vote) => vote.showsQueue(nowMs))
  }

  #voteOf(kind: StoreRequestKind): QueueVote {
    if (!this.#votes.has(kind)) this.#votes.set(kind, new QueueVote())
    return this.#votes.get(kind)!
  }

  /** Records how long it took to wake a process. The process must still be counted in `startsInProgress`. */
  recordWake(tookMs: number): void {
    const isLast = this.startsInProgress === 1
    this.#lastWakeMs = isLast ? 0 : tookMs
    this.#peakStarts = isLast ? 0 : Math.max(this.#peakStarts, this.startsInProgress)
  }

  #recordSlowResponse(tookMs: number, nowMs: number): void {
    const isFirst = !this.isSlow
    if (isFirst) {
      this.#lastWakeMs = 0
      this.#votes.clear()
    }
    const intervalMs = isFirst ? 0 : nowMs - this.#lastSlowResponseMs
    const decay = isFirst ? 0 : Math.exp(-intervalMs / DECAY_MS)
    // The interval counts only up to this request's duration, because the store may have been idle before the request
    // began.
    this.#intervalSumMs = this.#intervalSumMs * decay + Math.min(intervalMs, tookMs)
    this.#durationSumMs = this.#durationSumMs * decay + tookMs
    this.#sumOfSquares = this.#sumOfSquares * decay + tookMs ** 2
    this.#latencyMs = isFirst ? tookMs : Math.min(this.#latencyMs, tookMs)
    this.#lastSlowResponseMs = nowMs
    this.#requestsStillOpen = this.openRequests
  }

  /** Whether slow responses keep arriving. While the store is quick, the getter doesn't read the clock. */
  get isSlow(): boolean {
    if (this.#durationSumMs > 0 && this.#nowMs() - this.#lastSlowResponseMs > DECAY_MS + 2 * this.#meanResponseMs) {
      this.#durationSumMs = 0
    }
    return this.#durationSumMs > 0
  }

  /** Whether the store responds, but requests spend most of their time behind other requests. */
  get isLong(): boolean {
    return this.isSlow && this.openRequests > SPARE_REQUESTS &&
      Math.max(this.#meanResponseMs, this.openRequests * this.#meanIntervalMs) > 2 * this.#latencyMs
  }

  /** Whether calls were rejected recently. Background work for which nobody waits is then postponed. */
  get isOverloaded(): boolean {
    return this.isSlow && this.#nowMs() < this.#overloadedUntilMs
  }

  /** Whether requests wait for so long that work with several requests in a row, such as a wake, may time out. */
  get isCongested(): boolean {
    return this.isOverloaded || (this.isLong && this.#meanResponseMs - this.#latencyMs > TARGET_WAIT_MS)
  }

  /**
   * The mean duration of a request. Each request is weighted by its duration, so that quick reads don't hide a queue of
   * writes.
   */
  get #meanResponseMs(): number {
    return this.#sumOfSquares / this.#durationSumMs
  }

  /** The mean interval between responses. */
  get #meanIntervalMs(): number {
    return this.#meanResponseMs * this.#intervalSumMs / this.#durationSumMs
  }

  /**
   * Returns the reason to reject waking or registering a process because the store is overloaded, or `undefined` if the
   * work is admitted.
   */
  whyStartRejected(timeoutMs: number): string | undefined {
    return this.whyRejected(timeoutMs, REQUESTS_PER_START, false, this.startsInProgress)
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
      this.#lastWakeMs > Math.max(limitMs / 2, REQUESTS_PER_START * this.#latencyMs)
    if (!areWakesQueued && !this.#hasDetectedQueue(nowMs)) return undefined
    const size = this.openRequests + (isOverloaded || areWakesQueued ? upcomingRequests : 0)
    const waitMs = (size - SPARE_REQUESTS) * this.#meanIntervalMs
    const latencyMs = Math.min(this.#latencyMs, MAX_WAIT_FRACTION * limitMs)
    const isLate = waitMs - latencyMs > MAX_WAIT_FRACTION * (limitMs - latencyMs)
    if (!isOverloaded) {
      // A call that has already begun is admitted, and never starts an overload. The queue may consist of the reads
      // with which many processes are woken gradually, as for a multicall, and a commit doesn't wait for those reads.
      if (hasBegun) return undefined
      const isQueued = areWakesQueued ||
        this.#meanResponseMs - latencyMs > Math.max(TARGET_WAIT_MS, OVERLOAD_PROOF_FRACTION * limitMs)
      if (waitMs <= limitMs || !isQueued) return undefined
      this.#missedTimeoutMs = timeoutMs
    } else if (hasBegun ? waitMs <= limitMs : !isLate && waitMs - latencyMs <= TARGET_WAIT_MS) {
      // A call that has already begun gets no safety margin, since rejecting it wastes the requests that it has made.
      return undefined
    }
    // The overload is prolonged only if this call would have been late, or if rejections keep the queue short. Other
    // rejections help nobody.
    if (isLate || this.#meanResponseMs - latencyMs < 2 * TARGET_WAIT_MS) {
      this.#overloadedUntilMs = nowMs + Math.min(MAX_OVERLOAD_LINGER_MS, this.#missedTimeoutMs)
    }
    this.overloadedMs = nowMs
    this.#onRejected()
    return `the store is overloaded: ${size} requests are queued there, for about ${Math.ceil(waitMs)} ms`
  }
}
