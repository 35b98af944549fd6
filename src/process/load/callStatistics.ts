/**
 * Records the statistics of the calls of the last hour by message and minute, and the totals since the node last
 * reported them to the dashboard. At most 100 kinds of message are recorded in a minute, which takes up to 4 MB for the
 * hour.
 */
import { Signal } from "../../util/concurrency/signal.ts"
import {
  addLatency,
  addSparse,
  type Latencies,
  makeLatencies,
  type SparseLatencies,
  toSparse
} from "../../util/pacing/latencyHistogram.ts"

const MINUTE_MS = 60_000
/** The number of minutes for which calls are recorded. */
export const RECORDED_MINUTES = 60
const MAX_MESSAGES = 100

/**
 * The parts of a call's time, in ms: waiting for the process and its node, running the handler, copying the state to
 * other nodes, writing it to the store, and waiting for the blocked event loop during the latter two.
 */
export interface PhaseTimes {
  readonly waiting: number
  readonly handler: number
  readonly replicas: number
  readonly store: number
  readonly busy: number
}

/** The names of the parts of a call's time, in their order. */
export const CALL_PHASES: ReadonlyArray<keyof PhaseTimes> = ["waiting", "handler", "replicas", "store", "busy"]

/** Mutable totals of the parts of calls. */
export type PartSums = { -readonly [Part in keyof PhaseTimes]: number }

/** Returns totals that are all zero. */
export const zeroPhaseTimes = (): PartSums => ({ waiting: 0, handler: 0, replicas: 0, store: 0, busy: 0 })

/** Adds the parts of a number of equal calls to the totals. A loop over `CALL_PHASES` would allocate each number. */
export const addPhaseTimes = (sums: PartSums, parts: PhaseTimes, calls: number): void => {
  sums.waiting += calls * parts.waiting
  sums.handler += calls * parts.handler
  sums.replicas += calls * parts.replicas
  sums.store += calls * parts.store
  sums.busy += calls * parts.busy
}

/** Identifies a message of a process type in a sworm. */
export interface MessageKind {
  readonly sworm: string
  readonly type: string
  readonly message: string
}

/** A kind of message with its map key, which is cached because building it for each call is too slow. */
type KeyedKind = MessageKind & { readonly key: string }

/** A timed call, which also stands for the untimed calls after it. */
export interface Sample {
  readonly kind: KeyedKind
  /**
   * Whether a timer has sent the message. Such messages don't count towards the node's totals, since nobody waits for
   * them.
   */
  readonly isTimerMessage: boolean
  readonly tookMs: number
  readonly parts: PhaseTimes
}

/** The statistics of the calls of one kind of message. */
export interface RecordedMessage extends MessageKind {
  readonly calls: number
  readonly errors: number
  /** The time of all calls together, in ms. */
  readonly parts: PhaseTimes
  readonly latencies: SparseLatencies
}

interface LatencyCounts {
  calls: number
  errors: number
  readonly latencies: Latencies
}

interface MessageLatencyCounts extends LatencyCounts, MessageKind {
  readonly parts: PartSums
}

interface Minute {
  readonly at: number
  readonly messages: Map<string, MessageLatencyCounts>
}

const emptyCounts = (): LatencyCounts => ({ calls: 0, errors: 0, latencies: makeLatencies() })

const emptyMessageCounts = ({ message, sworm, type }: MessageKind): MessageLatencyCounts => ({
  sworm,
  type,
  message,
  ...emptyCounts(),
  parts: zeroPhaseTimes()
})

const compact = (counts: MessageLatencyCounts): RecordedMessage => ({
  ...counts,
  latencies: toSparse(counts.latencies)
})

const keyOf = ({ message, sworm, type }: MessageKind): string => `${sworm}\n${type}\n${message}`

/** Adds the map key to a kind of message. */
export const withKey = (kind: MessageKind): KeyedKind => ({ ...kind, key: keyOf(kind) })

/** Holds the call statistics of the last hour, by message and minute. */
export class CallStatistics {
  /** This signal is emitted just before calls are added to the totals. */
  readonly onCallsAdded: Signal = new Signal()
  readonly #nowMs: () => number
  /** The minutes that are over, oldest first. */
  readonly #pastMinutes: Array<{ readonly at: number; readonly messages: ReadonlyArray<RecordedMessage> }> = []
  #currentMinute: Minute = { at: 0, messages: new Map() }
  #countsSinceTake = emptyCounts()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Adds a number of calls that have the same latency as the sample. */
  add({ isTimerMessage, kind, parts, tookMs }: Sample, calls: number, nowMs: number): void {
    if (!isTimerMessage) {
      this.onCallsAdded.emit()
      this.#countsSinceTake.calls += calls
      addLatency(this.#countsSinceTake.latencies, tookMs, calls)
    }
    const counts = this.#countsFor(kind, nowMs)
    if (counts === undefined) return
    counts.calls += calls
    addLatency(counts.latencies, tookMs, calls)
    addPhaseTimes(counts.parts, parts, calls)
  }

  failed(kind: KeyedKind, isTimerMessage: boolean): void {
    if (!isTimerMessage) {
      this.onCallsAdded.emit()
      this.#countsSinceTake.errors++
    }
    const counts = this.#countsFor(kind, this.#nowMs())
    if (counts !== undefined) counts.errors++
  }

  #countsFor(kind: KeyedKind, nowMs: number): MessageLatencyCounts | undefined {
    const minuteNumber = Math.floor(nowMs / MINUTE_MS)
    if (this.#currentMinute.at !== minuteNumber) {
      this.#pastMinutes.push({ at: this.#currentMinute.at, messages: this.#currentMessages })
      while (this.#pastMinutes.length > 0 && this.#pastMinutes[0]!.at < minuteNumber - RECORDED_MINUTES) {
        this.#pastMinutes.shift()
      }
      this.#currentMinute = { at: minuteNumber, messages: new Map() }
    }
    const { messages } = this.#currentMinute
    const existing = messages.get(kind.key)
    if (existing !== undefined || messages.size === MAX_MESSAGES) return existing
    const created = emptyMessageCounts(kind)
    messages.set(kind.key, created)
    return created
  }

  get #currentMessages(): ReadonlyArray<RecordedMessage> {
    return Array.from(this.#currentMinute.messages.values(), compact)
  }

  /** Returns the totals of all calls since the last `take`, and resets them. */
  take(): Pick<RecordedMessage, "calls" | "errors" | "latencies"> {
    const { calls, errors, latencies } = this.#countsSinceTake
    if (calls > 0 || errors > 0) this.#countsSinceTake = emptyCounts()
    return { calls, errors, latencies: toSparse(latencies) }
  }

  /** Returns the calls of the last `minutes` minutes and of the current minute, sorted by descending total time. */
  recentMinutes(minutes: number): ReadonlyArray<RecordedMessage> {
    const firstMinute = Math.floor(this.#nowMs() / MINUTE_MS) - minutes
    const sums = new Map<string, MessageLatencyCounts>()
    for (
      const { at, messages } of [...this.#pastMinutes, { at: this.#currentMinute.at, messages: this.#currentMessages }]
    ) {
      if (at < firstMinute) continue
      for (const recorded of messages) {
        const key = keyOf(recorded)
        const sum = sums.get(key) ?? emptyMessageCounts(recorded)
        sums.set(key, sum)
        sum.calls += recorded.calls
        sum.errors += recorded.errors
        addPhaseTimes(sum.parts, recorded.parts, 1)
        addSparse(sum.latencies, recorded.latencies)
      }
    }
    const totalMs = ({ parts }: MessageLatencyCounts): number => CALL_PHASES.reduce((ms, part) => ms + parts[part], 0)
    return [...sums.values()].sort((a, b) => totalMs(b) - totalMs(a)).slice(0, MAX_MESSAGES).map(compact)
  }
}
