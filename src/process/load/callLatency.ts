/**
 * Measures the latency of calls and its parts, by message and by process. While the calls of a message are fast, one
 * call in 64 is timed, and the others only decrement a counter. After a slow call, all calls are timed until a call is
 * fast again. The messages of timers are measured like calls.
 */
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { BlockedTime, type SetTimeout } from "../../util/pacing/blockedTime.ts"
import {
  addPhaseTimes,
  CallStatistics,
  type PartSums,
  type PhaseTimes,
  type Sample,
  withKey,
  zeroPhaseTimes
} from "./callStatistics.ts"

export type { PhaseTimes }

/** Totals of the calls with one message, or to one process. */
export interface CallTotals {
  readonly sworm: string
  readonly type: string
  /** Absent in the totals of a process. */
  readonly message?: string
  /** Absent in the totals of a message. */
  readonly name?: string
  /** The estimated number of calls. */
  readonly calls: number
  readonly longest: number
  /** The time of all calls together. */
  readonly parts: PhaseTimes
}

/** The totals of the recent calls, by message and by process. */
export interface RecentCallTotals {
  /** The length of the period: 60 s at most. */
  readonly forMs: number
  readonly messages: ReadonlyArray<CallTotals>
  /** The processes with the greatest total time of their calls. */
  readonly processes: ReadonlyArray<CallTotals>
}

/** A call that is being timed. */
export interface Timing {
  /** The number of calls that this sample represents. */
  readonly weight: number
  readonly isTimerMessage: boolean
  readonly sinceMs: number
  beganMs: number | undefined
  handledMs: number | undefined
  /**
   * The value that `BlockedTime.begin` returned for this call. It is set while the time for which the event loop is
   * blocked is being measured.
   */
  blockedFrom: number | undefined
  /** The number of requests and replies that were waiting for the store when this call's reply began to wait. */
  waitingAhead: number
  hasEnded: boolean
}

interface TimedTarget {
  readonly sworm: string
  readonly type: string
  readonly name: string
}

/** A call that takes less than this counts as fast, and only a sample of the fast calls is timed. */
const SLOW_MS = 1
/** One in this many fast calls is timed. */
const SAMPLE_EVERY = 64
/**
 * If at least this many fast calls are waiting for their commits, only one in this many is timed, since such calls have
 * similar latencies.
 */
const SAMPLED_COMMITS = 16
const SLOW_COMMIT_MS = 100
const HALF_PERIOD_MS = 30_000
/** The most processes whose call totals are tracked in each 30-second half of the reporting period. */
const MAX_PROCESSES = 64

interface MutableSum extends CallTotals {
  calls: number
  longest: number
  totalMs: number
  readonly parts: PartSums
}

const emptySum = (subject: Pick<CallTotals, "sworm" | "type" | "message" | "name">): MutableSum => ({
  ...subject,
  calls: 0,
  longest: 0,
  totalMs: 0,
  parts: zeroPhaseTimes()
})

const addSample = (sum: MutableSum, { parts, tookMs }: Sample, calls: number): void => {
  sum.calls += calls
  sum.longest = Math.max(sum.longest, tookMs)
  sum.totalMs += calls * tookMs
  addPhaseTimes(sum.parts, parts, calls)
}

const addToMessage = (sums: Map<string, MutableSum>, sample: Sample, calls: number): void => {
  const { key, message, sworm, type } = sample.kind
  if (!sums.has(key)) sums.set(key, emptySum({ sworm, type, message }))
  addSample(sums.get(key)!, sample, calls)
}

/** The call totals of 30 seconds. Reports of recent calls combine the current and the previous `HalfPeriod`. */
interface HalfPeriod {
  readonly sinceMs: number
  readonly messages: Map<string, MutableSum>
  readonly processes: Map<string, MutableSum>
  /**
   * Once `processes` is full, a new process is added only if its total call time exceeds this lower bound of the
   * existing totals.
   */
  minTotalMs: number
}

const newHalfPeriod = (sinceMs: number): HalfPeriod => ({
  sinceMs,
  messages: new Map(),
  processes: new Map(),
  minTotalMs: 0
})

/** The latency statistics of the calls to this node's processes. */
export class Timings {
  readonly recorded: CallStatistics
  readonly #nowMs: () => number
  readonly blocked: BlockedTime
  readonly #lastSamples = new Map<Message, Sample>()
  /** The sums since the node started, by message. */
  readonly #totals = new Map<string, MutableSum>()
  #currentHalf: HalfPeriod
  #previousHalf: HalfPeriod

  /** `delay` is the timer that detects a blocked event loop. */
  constructor(nowMs: () => number, delay?: SetTimeout) {
    this.#nowMs = nowMs
    this.blocked = new BlockedTime(nowMs, delay)
    this.recorded = new CallStatistics(nowMs)
    this.#currentHalf = newHalfPeriod(nowMs())
    this.#previousHalf = newHalfPeriod(this.#currentHalf.sinceMs)
  }

  get nowMs(): number {
    return this.#nowMs()
  }

  /** A clock that stands still while the event loop is blocked and a timed reply waits for its snapshot. */
  get unblockedMs(): number {
    const nowMs = this.#nowMs()
    return nowMs - this.blocked.totalMs(nowMs)
  }

  /** Begins to time a call that has waited for `waitedMs` already. */
  begin(message: Message, waitedMs: number, isTimerMessage = false): Timing {
    const weight = 1 + uncountedCallsOf(message)
    message.untimed = message.untimedFrom = (message.timedEvery ?? 1) - 1
    const sinceMs = this.#nowMs() - waitedMs
    return {
      weight,
      isTimerMessage,
      sinceMs,
      beganMs: undefined,
      handledMs: undefined,
      blockedFrom: undefined,
      waitingAhead: 0,
      hasEnded: false
    }
  }

  /**
   * Records that the reply of a call waits for a snapshot. The responses of replicas and of the store aren't read while
   * the event loop is blocked, so blocked time is measured separately.
   */
  awaitsSnapshot(timing: Timing): void {
    timing.waitingAhead = this.blocked.measurements
    // Blocked time is measured only for a call that is still open. A call may have finished already if its snapshot
    // needed no other node.
    if (!timing.hasEnded) timing.blockedFrom ??= this.blocked.begin()
  }

  /**
   * Ends the timing of a call that has been answered or abandoned. `storeMs` is the time that the store took.
   */
  end(timing: Timing, target: TimedTarget, message: Message, storeMs: number): void {
    const { beganMs, blockedFrom, handledMs, isTimerMessage, sinceMs, weight } = timing
    timing.blockedFrom = undefined
    timing.hasEnded = true
    const now = this.#nowMs()
    const handlerStartMs = beganMs ?? now
    const handlerEndMs = handledMs ?? now
    const tookMs = now - sinceMs
    const blockedMs = blockedFrom === undefined ? 0 : Math.min(now - handlerEndMs, this.blocked.end(blockedFrom))
    const store = Math.min(now - handlerEndMs - blockedMs, storeMs)
    const isFastCall = tookMs < SLOW_MS
    const sharesCommit = handlerEndMs - sinceMs < SLOW_MS && tookMs < SLOW_COMMIT_MS &&
      Math.max(timing.waitingAhead, this.blocked.measurements) >= SAMPLED_COMMITS
    message.timedEvery = isFastCall ? SAMPLE_EVERY : sharesCommit ? SAMPLED_COMMITS : 1
    if (message.timedEvery === 1) timeNextCall(message)
    const { name, sworm, type } = target
    const cachedKind = this.#lastSamples.get(message)?.kind
    const kind = cachedKind?.sworm === sworm ? cachedKind : withKey({ sworm, type, message: message.tag })
    const replicas = now - handlerEndMs - blockedMs - store
    const parts = {
      waiting: handlerStartMs - sinceMs,
      handler: handlerEndMs - handlerStartMs,
      replicas,
      store,
      busy: blockedMs
    }
    const sample = { kind, isTimerMessage, tookMs, parts }
    this.#lastSamples.set(message, sample)
    this.#addCalls(weight, sample, now)
    const half = this.#halfPeriodAt(now)
    const processSum = half.processes.get(keyOf(sworm, name)) ?? startProcessSum(half, target, weight * tookMs)
    if (processSum !== undefined) addSample(processSum, sample, weight)
  }

  /** Counts a number of calls that have the same latency as the sample. */
  #addCalls(calls: number, sample: Sample, now: number): void {
    addToMessage(this.#halfPeriodAt(now).messages, sample, calls)
    addToMessage(this.#totals, sample, calls)
    this.recorded.add(sample, calls, now)
  }

  /**
   * Counts a call that failed with an error that its message doesn't declare. The process's node counts the handlers
   * that die, and the caller's node counts all other failures, since many of those calls never reach a process.
   */
  failed(sworm: string, { tag, type }: Message, isTimerMessage = false): void {
    this.recorded.failed(withKey({ sworm, type, message: tag }), isTimerMessage)
  }

  /** Discards the timing of a call that was rejected for overload, since no handler has run. */
  refused(message: Message, timing: Timing | undefined): void {
    if (timing !== undefined) message.untimedFrom = (message.untimedFrom ?? 0) + timing.weight
  }

  /** Adds the untimed calls so far to the totals, and makes sure that the next call of each message is timed. */
  catchUp(): void {
    const now = this.#nowMs()
    for (const [message, sample] of this.#lastSamples) {
      const calls = uncountedCallsOf(message)
      timeNextCall(message)
      message.untimedFrom = 0
      if (calls > 0) this.#addCalls(calls, sample, now)
    }
  }

  #halfPeriodAt(now: number): HalfPeriod {
    if (now - this.#currentHalf.sinceMs >= HALF_PERIOD_MS) {
      const isAdjacent = now - this.#currentHalf.sinceMs < 2 * HALF_PERIOD_MS
      this.#previousHalf = isAdjacent ? this.#currentHalf : newHalfPeriod(now - HALF_PERIOD_MS)
      this.#currentHalf = newHalfPeriod(now)
    }
    return this.#currentHalf
  }

  /** The sums since the node started, by message. */
  get totals(): ReadonlyArray<CallTotals> {
    return [...this.#totals.values()]
  }

  /** The sums of the last 30 to 60 s, the greatest first. */
  get recent(): RecentCallTotals {
    const now = this.#nowMs()
    const half = this.#halfPeriodAt(now)
    const sumBothHalves = (grouping: "messages" | "processes"): ReadonlyArray<CallTotals> => {
      const sums = new Map<string, MutableSum>()
      for (const [key, halfSum] of [...this.#previousHalf[grouping], ...half[grouping]]) {
        const sum = sums.get(key) ?? emptySum(halfSum)
        sums.set(key, sum)
        sum.calls += halfSum.calls
        sum.longest = Math.max(sum.longest, halfSum.longest)
        sum.totalMs += halfSum.totalMs
        addPhaseTimes(sum.parts, halfSum.parts, 1)
      }
      return [...sums.values()].sort((a, b) => b.totalMs - a.totalMs)
    }
    return {
      forMs: now - this.#previousHalf.sinceMs,
      messages: sumBothHalves("messages"),
      processes: sumBothHalves("processes")
    }
  }
}

const uncountedCallsOf = ({ untimed = 0, untimedFrom = 0 }: Message): number => untimedFrom - untimed

/** Makes sure that the next call of the message is timed. The earlier untimed calls are counted later. */
const timeNextCall = (message: Message): void => {
  message.untimedFrom = uncountedCallsOf(message)
  message.untimed = 0
}

/**
 * Creates the totals of a process. At the limit, the process with the smallest total time is dropped, which may be the
 * new process.
 */
const startProcessSum = (
  half: HalfPeriod,
  { name, sworm, type }: TimedTarget,
  totalMs: number
): MutableSum | undefined => {
  const { processes } = half
  if (processes.size >= MAX_PROCESSES) {
    if (totalMs <= half.minTotalMs) return undefined
    const smallestSum = [...processes.values()].reduce((a, b) => b.totalMs < a.totalMs ? b : a)
    half.minTotalMs = smallestSum.totalMs
    if (totalMs <= half.minTotalMs) return undefined
    processes.delete(keyOf(smallestSum.sworm, smallestSum.name!))
  }
  const processSum = emptySum({ sworm, type, name })
  processes.set(keyOf(sworm, name), processSum)
  return processSum
}
