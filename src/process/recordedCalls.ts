/**
 * Records the calls of the last hour: by message for each minute, and in all since the last point of the node's record.
 * At most 100 messages are recorded in a minute, which takes up to 4 MB for the hour.
 */
import {
  addLatency,
  addSparse,
  type Latencies,
  makeLatencies,
  type SparseLatencies,
  toSparse
} from "../util/latencies.ts"
import { Signal } from "../util/signal.ts"

const MINUTE_MS = 60_000
export const RECORDED_MINUTES = 60
const MAX_MESSAGES = 100

/**
 * The parts of a call's time, in ms: waiting for the process and its node, running the handler, copying the state to other
 * nodes, writing it to the snapshot store, and waiting for the blocked event loop during the latter two.
 */
export interface Parts {
  readonly waiting: number
  readonly handler: number
  readonly replicas: number
  readonly store: number
  readonly busy: number
}

export const PARTS: ReadonlyArray<keyof Parts> = ["waiting", "handler", "replicas", "store", "busy"]

export type PartSums = { -readonly [Part in keyof Parts]: number }

export const noParts = (): PartSums => ({ waiting: 0, handler: 0, replicas: 0, store: 0, busy: 0 })

/** Has no loop over `PARTS`, which would allocate each number. */
export const addParts = (sums: PartSums, parts: Parts, times: number): void => {
  sums.waiting += times * parts.waiting
  sums.handler += times * parts.handler
  sums.replicas += times * parts.replicas
  sums.store += times * parts.store
  sums.busy += times * parts.busy
}

export interface MessageKind {
  readonly sworm: string
  readonly type: string
  readonly message: string
}

/** A kind with its key for maps, which is too slow to build for each call. */
type KeyedKind = MessageKind & { readonly key: string }

/** A timed call, for which the calls after it count that were not timed. */
export interface Sample {
  readonly kind: KeyedKind
  /** The messages of timers are not among the node's calls, since nobody waits for them. */
  readonly isOfTimer: boolean
  readonly tookMs: number
  readonly parts: Parts
}

/** Calls with one message. */
export interface RecordedMessage extends MessageKind {
  readonly calls: number
  readonly errors: number
  /** The time of all calls together, in ms. */
  readonly parts: Parts
  readonly latencies: SparseLatencies
}

interface Counted {
  calls: number
  errors: number
  readonly latencies: Latencies
}

interface CountedMessage extends Counted, MessageKind {
  readonly parts: PartSums
}

interface Minute {
  readonly at: number
  readonly messages: Map<string, CountedMessage>
}

const nothing = (): Counted => ({ calls: 0, errors: 0, latencies: makeLatencies() })

const empty = ({ message, sworm, type }: MessageKind): CountedMessage => ({
  sworm,
  type,
  message,
  ...nothing(),
  parts: noParts()
})

const compact = (counted: CountedMessage): RecordedMessage => ({ ...counted, latencies: toSparse(counted.latencies) })

const keyOf = ({ message, sworm, type }: MessageKind): string => `${sworm}\n${type}\n${message}`

export const withKey = (kind: MessageKind): KeyedKind => ({ ...kind, key: keyOf(kind) })

export class RecordedCalls {
  /** Emitted when calls are added, before they count. */
  readonly worked: Signal = new Signal()
  readonly #nowMs: () => number
  /** The minutes that are over, oldest first. */
  readonly #past: Array<{ readonly at: number; readonly messages: ReadonlyArray<RecordedMessage> }> = []
  #minute: Minute = { at: 0, messages: new Map() }
  #all = nothing()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Adds calls like the sample. */
  add({ isOfTimer, kind, parts, tookMs }: Sample, calls: number, nowMs: number): void {
    if (!isOfTimer) {
      this.worked.emit()
      this.#all.calls += calls
      addLatency(this.#all.latencies, tookMs, calls)
    }
    const counted = this.#find(kind, nowMs)
    if (counted === undefined) return
    counted.calls += calls
    addLatency(counted.latencies, tookMs, calls)
    addParts(counted.parts, parts, calls)
  }

  failed(kind: KeyedKind, isOfTimer: boolean): void {
    if (!isOfTimer) this.#all.errors++
    const counted = this.#find(kind, this.#nowMs())
    if (counted !== undefined) counted.errors++
  }

  #find(kind: KeyedKind, nowMs: number): CountedMessage | undefined {
    const at = Math.floor(nowMs / MINUTE_MS)
    if (this.#minute.at !== at) {
      this.#past.push({ at: this.#minute.at, messages: this.#present })
      while (this.#past.length > 0 && this.#past[0]!.at < at - RECORDED_MINUTES) this.#past.shift()
      this.#minute = { at, messages: new Map() }
    }
    const { messages } = this.#minute
    const known = messages.get(kind.key)
    if (known !== undefined || messages.size === MAX_MESSAGES) return known
    const made = empty(kind)
    messages.set(kind.key, made)
    return made
  }

  get #present(): ReadonlyArray<RecordedMessage> {
    return Array.from(this.#minute.messages.values(), compact)
  }

  /** Returns all calls since it was last asked. */
  take(): Pick<RecordedMessage, "calls" | "errors" | "latencies"> {
    const { calls, errors, latencies } = this.#all
    if (calls > 0 || errors > 0) this.#all = nothing()
    return { calls, errors, latencies: toSparse(latencies) }
  }

  /** The calls of the last minutes, and of the one that has begun; the messages that took most time first. */
  lately(minutes: number): ReadonlyArray<RecordedMessage> {
    const since = Math.floor(this.#nowMs() / MINUTE_MS) - minutes
    const sums = new Map<string, CountedMessage>()
    for (const { at, messages } of [...this.#past, { at: this.#minute.at, messages: this.#present }]) {
      if (at < since) continue
      for (const one of messages) {
        const key = keyOf(one)
        const sum = sums.get(key) ?? empty(one)
        sums.set(key, sum)
        sum.calls += one.calls
        sum.errors += one.errors
        addParts(sum.parts, one.parts, 1)
        addSparse(sum.latencies, one.latencies)
      }
    }
    const total = ({ parts }: CountedMessage): number => PARTS.reduce((ms, part) => ms + parts[part], 0)
    return [...sums.values()].sort((a, b) => total(b) - total(a)).slice(0, MAX_MESSAGES).map(compact)
  }
}
