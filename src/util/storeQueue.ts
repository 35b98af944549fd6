/**
 * Admission control for calls that need the store. Its queue is out of sight, in a driver, a link or a server that other nodes
 * share, so the wait is estimated by Little's law: the open requests of this node, times the interval between answers.
 *
 * A store is not overloaded if it is away, or if it is equally slow at any load: refusals would help nobody. So the estimate
 * exists only while slow answers arrive, and the quickest of them counts as the latency without a queue. As in `Backlog`, a
 * call that would be late proves an overload, during which the queue is kept short.
 *
 * A few slow answers among many quick ones inflate that estimate, and each refusal prolongs the overload. So the estimate counts
 * only while measurements confirm it: most reads or most writes of one store must have waited. Two slow batches can win that
 * vote, so the estimate is also discarded when the queue drains, and the overload ends when the store keeps up without refusals.
 */

/** The two stores that share the queue. */
export type StoreName = "snapshots" | "names"

/** A quicker answer has not been queued. */
const SLOW_MS = 100
/** The time in which the weight of an answer falls to 1/e. */
const MEMORY_MS = 2000
/** These open requests don't count, so that other nodes can't take the whole store. */
const SPARE_REQUESTS = 2
/** A call must lose this share of its timeout in the queue to prove an overload: a store that batches speeds up in a burst. */
const PROOF_SHARE = 1 / 4
/** Share of its timeout that a call may wait during an overload, for all its requests. */
const CALL_SHARE = 1 / 3
/** The queue is kept this short during an overload: wakes, failovers and leases need answers within a second or two. */
const TARGET_MS = 500
/** An overload ends at most this long after its last sign. */
const LINGER_MS = 20_000

/** About the number of requests that a wake or a registration makes in a row, with the commit of the first call. */
const START_REQUESTS = 8

export const STORE_OVERLOADED =
  "the store is overloaded. Give the database or its link more capacity, or store less with each call"

/** The most that one side can lead by, so that a few answers reverse a verdict at any rate of requests. */
const MAX_LEAD = 10

/** A majority vote of the recent answers of one kind, on whether they have waited in a queue. */
class QueueVote {
  /** The decaying number of answers that have waited, minus that of the others. */
  #lead = 0
  #quickestMs = Infinity
  #votedMs = 0
  #validUntilMs = 0

  /** `latencyMs` is an upper bound of the time that an answer takes without a queue. */
  add(tookMs: number, latencyMs: number, nowMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, tookMs, latencyMs)
    const vote = tookMs >= this.#quickestMs + SLOW_MS ? 1 : -1
    const lead = this.#lead * Math.exp((this.#votedMs - nowMs) / MEMORY_MS) + vote
    this.#lead = Math.max(-MAX_LEAD, Math.min(MAX_LEAD, lead))
    this.#votedMs = nowMs
    this.#validUntilMs = nowMs + MEMORY_MS + tookMs
  }

  showsQueue(nowMs: number): boolean {
    return this.#lead > 0 && nowMs < this.#validUntilMs
  }
}

/** Each kind has its own vote: reads may bypass a queue of writes, and one store may be slower than the other at any load. */
export type StoreRequestKind = `${StoreName} ${"read" | "write"}`

export class StoreQueue {
  /** The number of requests without an answer. */
  open = 0
  /** The number of wakes and registrations under way. Most of their requests are yet to come, or are those of other nodes. */
  starting = 0
  /** When a call was last refused, or a request was late because of the queue. */
  overloadedMs: number = -Infinity
  /** The time of the last wake. Most of it passes in queues that `open` doesn't count, such as that of a strict backend. */
  #wakeMs = 0
  /** The most starts that were under way at the end of a wake. A burst, or a fixed number of callers, doesn't exceed it. */
  #peak = 0
  readonly #nowMs: () => number
  readonly #onRefused: () => void
  /** Decaying sums over the slow answers: of the intervals between them, of their times, and of the squares of those. */
  #spanMs = 0
  #sumMs = 0
  #squares = 0
  #latencyMs = 0
  #answeredMs = 0
  /** The number of requests that were open at the last slow answer, and still have no answer. */
  #behind = 0
  /** The votes since the first slow answer. */
  readonly #votes = new Map<StoreRequestKind, QueueVote>()
  /** The overload concerns timeouts up to this one. */
  #missedTimeoutMs = 0
  #overloadedUntilMs = 0

  constructor(nowMs: () => number, onRefused: () => void) {
    this.#nowMs = nowMs
    this.#onRefused = onRefused
  }

  answered(tookMs: number, nowMs: number, kind: StoreRequestKind): void {
    if (tookMs >= SLOW_MS) this.#measure(tookMs, nowMs)
    else if (nowMs - tookMs <= this.#answeredMs) this.#behind--
    if (this.#sumMs > 0) this.#voteOf(kind).add(tookMs, this.#latencyMs, nowMs)
    if (nowMs < this.#overloadedUntilMs && this.#keepsUp(nowMs - tookMs, nowMs)) this.#overloadedUntilMs = 0
    // Past answers, and the time until the next slow one, say nothing about the pace of a later queue.
    if (this.#hasDrained(nowMs)) this.#sumMs = 0
  }

  /** Whether the store has taken all calls for some time before a request was sent, and has built up no queue. */
  #keepsUp(sentMs: number, nowMs: number): boolean {
    return sentMs - this.overloadedMs > MEMORY_MS && !this.#showsQueue(nowMs)
  }

  /** During an overload, refusals may have emptied the queue, and `open` misses most requests of starts. */
  #hasDrained(nowMs: number): boolean {
    if (this.#behind > 0) return false
    return nowMs >= this.#overloadedUntilMs || (this.starting === 0 && !this.#showsQueue(nowMs))
  }

  #showsQueue(nowMs: number): boolean {
    return [...this.#votes.values()].some((vote) => vote.showsQueue(nowMs))
  }

  #voteOf(kind: StoreRequestKind): QueueVote {
    if (!this.#votes.has(kind)) this.#votes.set(kind, new QueueVote())
    return this.#votes.get(kind)!
  }

  /** Called while the wake still counts as `starting`. */
  woke(tookMs: number): void {
    const isLast = this.starting === 1
    this.#wakeMs = isLast ? 0 : tookMs
    this.#peak = isLast ? 0 : Math.max(this.#peak, this.starting)
  }

  #measure(tookMs: number, nowMs: number): void {
    const isFirst = !this.isSlow
    if (isFirst) {
      this.#wakeMs = 0
      this.#votes.clear()
    }
    const intervalMs = isFirst ? 0 : nowMs - this.#answeredMs
    const decay = isFirst ? 0 : Math.exp(-intervalMs / MEMORY_MS)
    // The store may have been idle before this request began.
    this.#spanMs = this.#spanMs * decay + Math.min(intervalMs, tookMs)
    this.#sumMs = this.#sumMs * decay + tookMs
    this.#squares = this.#squares * decay + tookMs ** 2
    this.#latencyMs = isFirst ? tookMs : Math.min(this.#latencyMs, tookMs)
    this.#answeredMs = nowMs
    this.#behind = this.open
  }

  /** Whether slow answers keep arriving. While the store is quick, this doesn't read the clock. */
  get isSlow(): boolean {
    if (this.#sumMs > 0 && this.#nowMs() - this.#answeredMs > MEMORY_MS + 2 * this.#tookMs) this.#sumMs = 0
    return this.#sumMs > 0
  }

  /** Whether the store answers, and requests spend most of their time behind others. */
  get isLong(): boolean {
    return this.isSlow && this.open > SPARE_REQUESTS &&
      Math.max(this.#tookMs, this.open * this.#paceMs) > 2 * this.#latencyMs
  }

  /** Whether calls were refused lately. Work for which nobody waits then gives way. */
  get isOverloaded(): boolean {
    return this.isSlow && this.#nowMs() < this.#overloadedUntilMs
  }

  /** The mean time of an answer. Each is weighted by its time, so that quick reads don't hide a queue of writes. */
  get #tookMs(): number {
    return this.#squares / this.#sumMs
  }

  /** The interval between answers. */
  get #paceMs(): number {
    return this.#tookMs * this.#spanMs / this.#sumMs
  }

  /** Returns why to refuse a wake or a registration, if so. */
  refusesStart(timeoutMs: number): string | undefined {
    return this.refuses(timeoutMs, START_REQUESTS, false, this.starting)
  }

  /** Returns why to refuse a call that waits for so many requests in a row, if so. `hasBegun`: work on it would be lost. */
  refuses(timeoutMs: number, requests: number, hasBegun: boolean, coming = 0): string | undefined {
    if (!this.isSlow) return undefined
    const nowMs = this.#nowMs()
    const limitMs = timeoutMs / requests
    const isOverloaded = nowMs < this.#overloadedUntilMs && timeoutMs <= 2 * this.#missedTimeoutMs
    const areWakesQueued = coming > this.#peak && this.#wakeMs > Math.max(limitMs / 2, START_REQUESTS * this.#latencyMs)
    if (!areWakesQueued && !this.#showsQueue(nowMs)) return undefined
    const size = this.open + (isOverloaded || areWakesQueued ? coming : 0)
    const waitMs = (size - SPARE_REQUESTS) * this.#paceMs
    const latencyMs = Math.min(this.#latencyMs, CALL_SHARE * limitMs)
    const isLate = waitMs - latencyMs > CALL_SHARE * (limitMs - latencyMs)
    if (!isOverloaded) {
      // the queue may be the reads of a paced wake, as for a multicall, which a commit doesn't wait for
      if (hasBegun) return undefined
      const isQueued = areWakesQueued || this.#tookMs - latencyMs > Math.max(TARGET_MS, PROOF_SHARE * limitMs)
      if (waitMs <= limitMs || !isQueued) return undefined
      this.#missedTimeoutMs = timeoutMs
    } else if (!isLate && (hasBegun || waitMs - latencyMs <= TARGET_MS)) return undefined
    // refusals that don't shorten the queue, and save no call from being late, must not keep each other going
    if (isLate || this.#tookMs - latencyMs < 2 * TARGET_MS) {
      this.#overloadedUntilMs = nowMs + Math.min(LINGER_MS, this.#missedTimeoutMs)
    }
    this.overloadedMs = nowMs
    this.#onRefused()
    return `the store is overloaded: ${size} requests are queued there, for about ${Math.ceil(waitMs)} ms`
  }
}
