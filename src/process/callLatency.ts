/**
 * Measures the latency of calls and its parts, by message and by process. While the calls of a message are quick, one in 64
 * is timed, and the others only decrement a counter. Once one is slow, all are timed until one is quick again.
 * The messages of timers are measured like calls.
 */
import type { Message } from "../model/hosted/hosted.ts"
import { BlockedTime, type SetTimeout } from "../util/blockedTime.ts"
import { type MessageKind, noParts, PARTS, type Parts, RecordedCalls } from "./recordedCalls.ts"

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
const HALF_MS = 30_000
/** Maximum number of processes with totals, for each half of the recent period. */
const MAX_PROCESSES = 64

interface Summing extends Sum {
  calls: number
  longest: number
  totalMs: number
  readonly parts: { -readonly [Part in keyof Parts]: number }
}

const summing = (of: Pick<Sum, "sworm" | "type" | "message" | "name">): Summing => ({
  ...of,
  calls: 0,
  longest: 0,
  totalMs: 0,
  parts: noParts()
})

const add = (sum: Summing, calls: number, longest: number, parts: Parts): void => {
  sum.calls += calls
  sum.longest = Math.max(sum.longest, longest)
  for (const part of PARTS) {
    sum.parts[part] += parts[part]
    sum.totalMs += parts[part]
  }
}

interface Half {
  readonly sinceMs: number
  readonly messages: Map<string, Summing>
  readonly processes: Map<string, Summing>
}

const halfSince = (sinceMs: number): Half => ({ sinceMs, messages: new Map(), processes: new Map() })

/** A timed call, for which the calls after it count that were not timed. */
interface Sample extends MessageKind {
  readonly isOfTimer: boolean
  readonly tookMs: number
  readonly parts: Parts
}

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
    this.#half = this.#before = halfSince(nowMs())
  }

  get nowMs(): number {
    return this.#nowMs()
  }

  /** A clock that stands still while the event loop is blocked and a timed reply waits for its snapshot. */
  get unblockedMs(): number {
    return this.#nowMs() - this.blocked.totalMs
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
      hasEnded: false
    }
  }

  /**
   * Notes that the reply of a call waits for a snapshot. Responses of replicas and of the store aren't read while the event
   * loop is blocked, so that time is not theirs.
   */
  awaitsSnapshot(timing: Timing): void {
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
    message.timedEvery = tookMs < SLOW_MS ? SAMPLED : 1
    if (tookMs >= SLOW_MS) timeNext(message)
    const { name, sworm, type } = of
    const sample = {
      sworm,
      type,
      message: message.tag,
      isOfTimer,
      tookMs,
      parts: {
        waiting: began - sinceMs,
        handler: handled - began,
        replicas: now - handled - busy - store,
        store,
        busy
      }
    }
    this.#samples.set(message, sample)
    const parts = this.#count(weight, sample, now)
    const { processes } = this.#current(now)
    const key = `${sworm}\n${name}`
    const process = processes.get(key) ?? admitted(processes, key, of, weight * tookMs)
    if (process !== undefined) add(process, weight, tookMs, parts)
  }

  /** Adds calls like this one; returns their total times. */
  #count(calls: number, { isOfTimer, message, parts: each, sworm, tookMs, type }: Sample, now: number): Parts {
    const kind = { sworm, type, message }
    const parts = {
      waiting: calls * each.waiting,
      handler: calls * each.handler,
      replicas: calls * each.replicas,
      store: calls * each.store,
      busy: calls * each.busy
    }
    const key = `${sworm}\n${type}\n${message}`
    for (const sums of [this.#current(now).messages, this.#totals]) {
      const sum = sums.get(key) ?? summing(kind)
      sums.set(key, sum)
      add(sum, calls, tookMs, parts)
    }
    if (isOfTimer) this.recorded.addToMessage(kind, calls, tookMs, parts)
    else this.recorded.add(kind, calls, tookMs, parts)
    return parts
  }

  /** Counts a call that failed with an error that its message doesn't declare. */
  failed(sworm: string, { tag, type }: Message, isOfTimer = false): void {
    const kind = { sworm, type, message: tag }
    if (isOfTimer) this.recorded.failedInMessage(kind)
    else this.recorded.failed(kind)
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
      for (const part of [this.#before, half]) {
        for (const [key, one] of part[which]) {
          const sum = sums.get(key) ?? summing(one)
          sums.set(key, sum)
          add(sum, one.calls, one.longest, one.parts)
        }
        if (this.#before === half) break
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
const admitted = (
  processes: Map<string, Summing>,
  key: string,
  { name, sworm, type }: TimedTarget,
  totalMs: number
): Summing | undefined => {
  if (processes.size >= MAX_PROCESSES) {
    let least: Summing | undefined
    for (const other of processes.values()) if (other.totalMs < (least?.totalMs ?? totalMs)) least = other
    if (least === undefined) return undefined
    processes.delete(`${least.sworm}\n${least.name}`)
  }
  const process = summing({ sworm, type, name })
  processes.set(key, process)
  return process
}
