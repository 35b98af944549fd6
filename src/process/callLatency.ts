/**
 * Measures the latency of calls and its parts, by message and by process. While the calls of a message are quick, one in 64
 * is timed, and the others only decrement a counter. Once one is slow, all are timed until one is quick again.
 * The messages of timers are measured like calls.
 */
import type { Message } from "../model/hosted/hosted.ts"
import { BlockedTime, type SetTimeout } from "../util/blockedTime.ts"
import { addParts, noParts, type Parts, type PartSums, RecordedCalls, type Sample, withKey } from "./recordedCalls.ts"
import { keyOf } from "../util/keyOf.ts"

export type { Parts }

/** Totals of the calls with one message, or to one process. */
export interface Sum {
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
  readonly parts: Parts
}

export interface Recent {
  /** The length of the period: 60 s at most. */
  readonly forMs: number
  readonly messages: ReadonlyArray<Sum>
  /** The processes with the greatest total time of their calls. */
  readonly processes: ReadonlyArray<Sum>
}

/** A call that is being timed. */
export interface Timing {
  /** The number of calls that this sample represents. */
  readonly weight: number
  readonly isOfTimer: boolean
  readonly sinceMs: number
  beganMs: number | undefined
  handledMs: number | undefined
  /** The begin of its measurement of `BlockedTime`, while that runs. */
  blockedFrom: number | undefined
  /** How many requests and replies were waiting for the store when its reply began to. */
  ahead: number
  hasEnded: boolean
}

interface TimedTarget {
  readonly sworm: string
  readonly type: string
  readonly name: string
}

/** Sampling: one in `SAMPLED` calls is timed while they take less than `SLOW_MS`. */
const SLOW_MS = 1
const SAMPLED = 64
/** Calls that only wait for their commit are sampled, too, while at least this many wait: they share its time. */
const SAMPLED_COMMITS = 16
const SLOW_COMMIT_MS = 100
const HALF_MS = 30_000
/** Maximum number of processes with totals, for each half of the recent period. */
const MAX_PROCESSES = 64

interface Summing extends Sum {
  calls: number
  longest: number
  totalMs: number
  readonly parts: PartSums
}

const summing = (of: Pick<Sum, "sworm" | "type" | "message" | "name">): Summing => ({
  ...of,
  calls: 0,
  longest: 0,
  totalMs: 0,
  parts: noParts()
})

const add = (sum: Summing, { parts, tookMs }: Sample, calls: number): void => {
  sum.calls += calls
  sum.longest = Math.max(sum.longest, tookMs)
  sum.totalMs += calls * tookMs
  addParts(sum.parts, parts, calls)
}

const addToMessage = (sums: Map<string, Summing>, sample: Sample, calls: number): void => {
  const { key, message, sworm, type } = sample.kind
  if (!sums.has(key)) sums.set(key, summing({ sworm, type, message }))
  add(sums.get(key)!, sample, calls)
}

interface Half {
  readonly sinceMs: number
  readonly messages: Map<string, Summing>
  readonly processes: Map<string, Summing>
  /** A lower bound of the total time of each process, once there are `MAX_PROCESSES`. */
  leastMs: number
}

const halfSince = (sinceMs: number): Half => ({ sinceMs, messages: new Map(), processes: new Map(), leastMs: 0 })

export class Timings {
  readonly recorded: RecordedCalls
  readonly #nowMs: () => number
  readonly blocked: BlockedTime
  readonly #samples = new Map<Message, Sample>()
  /** The sums since the node started, by message. */
  readonly #totals = new Map<string, Summing>()
  #half: Half
  #before: Half

  /** `delay` is the timer that detects a blocked event loop. */
  constructor(nowMs: () => number, delay?: SetTimeout) {
    this.#nowMs = nowMs
    this.blocked = new BlockedTime(nowMs, delay)
    this.recorded = new RecordedCalls(nowMs)
    this.#half = halfSince(nowMs())
    this.#before = halfSince(this.#half.sinceMs)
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
  begin(message: Message, waitedMs: number, isOfTimer = false): Timing {
    const weight = 1 + uncounted(message)
    message.untimed = message.untimedFrom = (message.timedEvery ?? 1) - 1
    const sinceMs = this.#nowMs() - waitedMs
    return {
      weight,
      isOfTimer,
      sinceMs,
      beganMs: undefined,
      handledMs: undefined,
      blockedFrom: undefined,
      ahead: 0,
      hasEnded: false
    }
  }

  /**
   * Notes that the reply of a call waits for a snapshot. Responses of replicas and of the store aren't read while the event
   * loop is blocked, so that time is not theirs.
   */
  awaitsSnapshot(timing: Timing): void {
    timing.ahead = this.blocked.measurements
    // a snapshot that needs no other node may have been taken at once
    if (!timing.hasEnded) timing.blockedFrom ??= this.blocked.begin()
  }

  /** Ends the timing of a call that is answered or given up. `storeMs` is the time that the snapshot store took. */
  end(timing: Timing, of: TimedTarget, message: Message, storeMs: number): void {
    const { beganMs, blockedFrom, handledMs, isOfTimer, sinceMs, weight } = timing
    timing.blockedFrom = undefined
    timing.hasEnded = true
    const now = this.#nowMs()
    const began = beganMs ?? now
    const handled = handledMs ?? now
    const tookMs = now - sinceMs
    const busy = blockedFrom === undefined ? 0 : Math.min(now - handled, this.blocked.end(blockedFrom))
    const store = Math.min(now - handled - busy, storeMs)
    const isQuick = tookMs < SLOW_MS
    const isOneOfMany = handled - sinceMs < SLOW_MS && tookMs < SLOW_COMMIT_MS &&
      Math.max(timing.ahead, this.blocked.measurements) >= SAMPLED_COMMITS
    message.timedEvery = isQuick ? SAMPLED : isOneOfMany ? SAMPLED_COMMITS : 1
    if (message.timedEvery === 1) timeNext(message)
    const { name, sworm, type } = of
    const known = this.#samples.get(message)?.kind
    const kind = known?.sworm === sworm ? known : withKey({ sworm, type, message: message.tag })
    const replicas = now - handled - busy - store
    const parts = { waiting: began - sinceMs, handler: handled - began, replicas, store, busy }
    const sample = { kind, isOfTimer, tookMs, parts }
    this.#samples.set(message, sample)
    this.#count(weight, sample, now)
    const half = this.#current(now)
    const process = half.processes.get(keyOf(sworm, name)) ?? admitted(half, of, weight * tookMs)
    if (process !== undefined) add(process, sample, weight)
  }

  /** Adds calls like this one. */
  #count(calls: number, sample: Sample, now: number): void {
    addToMessage(this.#current(now).messages, sample, calls)
    addToMessage(this.#totals, sample, calls)
    this.recorded.add(sample, calls, now)
  }

  /** Counts a call that failed with an error that its message doesn't declare. */
  failed(sworm: string, { tag, type }: Message, isOfTimer = false): void {
    this.recorded.failed(withKey({ sworm, type, message: tag }), isOfTimer)
  }

  /** Counts a call that a full mailbox refused. Its time, if it is being measured, says nothing. */
  refused(sworm: string, message: Message, timing: Timing | undefined): void {
    if (timing !== undefined) message.untimedFrom = (message.untimedFrom ?? 0) + timing.weight
    this.failed(sworm, message)
  }

  /** Counts all calls until now, also those that were not timed, and times the next of each message. */
  catchUp(): void {
    const now = this.#nowMs()
    for (const [message, sample] of this.#samples) {
      const calls = uncounted(message)
      timeNext(message)
      message.untimedFrom = 0
      if (calls > 0) this.#count(calls, sample, now)
    }
  }

  #current(now: number): Half {
    if (now - this.#half.sinceMs >= HALF_MS) {
      const isNext = now - this.#half.sinceMs < 2 * HALF_MS
      this.#before = isNext ? this.#half : halfSince(now - HALF_MS)
      this.#half = halfSince(now)
    }
    return this.#half
  }

  /** The sums since the node started, by message. */
  get totals(): ReadonlyArray<Sum> {
    return [...this.#totals.values()]
  }

  /** The sums of the last 30 to 60 s, the greatest first. */
  get recent(): Recent {
    const now = this.#nowMs()
    const half = this.#current(now)
    const both = (which: "messages" | "processes"): ReadonlyArray<Sum> => {
      const sums = new Map<string, Summing>()
      for (const [key, one] of [...this.#before[which], ...half[which]]) {
        const sum = sums.get(key) ?? summing(one)
        sums.set(key, sum)
        sum.calls += one.calls
        sum.longest = Math.max(sum.longest, one.longest)
        sum.totalMs += one.totalMs
        addParts(sum.parts, one.parts, 1)
      }
      return [...sums.values()].sort((a, b) => b.totalMs - a.totalMs)
    }
    return { forMs: now - this.#before.sinceMs, messages: both("messages"), processes: both("processes") }
  }
}

const uncounted = ({ untimed = 0, untimedFrom = 0 }: Message): number => untimedFrom - untimed

/** Times the next call with the message. Those that were not timed before it stay uncounted. */
const timeNext = (message: Message): void => {
  message.untimedFrom = uncounted(message)
  message.untimed = 0
}

/** Begins the totals of a process. If there are too many, the process with the smallest total time is dropped, or left out. */
const admitted = (half: Half, { name, sworm, type }: TimedTarget, totalMs: number): Summing | undefined => {
  const { processes } = half
  if (processes.size >= MAX_PROCESSES) {
    if (totalMs <= half.leastMs) return undefined
    const least = [...processes.values()].reduce((a, b) => b.totalMs < a.totalMs ? b : a)
    half.leastMs = least.totalMs
    if (totalMs <= half.leastMs) return undefined
    processes.delete(keyOf(least.sworm, least.name!))
  }
  const process = summing({ sworm, type, name })
  processes.set(keyOf(sworm, name), process)
  return process
}
