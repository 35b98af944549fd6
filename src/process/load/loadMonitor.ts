/**
 * Reports what the program's code does to its node: stalls of the event loop, and calls that are rejected for overload.
 */
import { Effect, Metric } from "effect"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import { CallError, type ProcessRef } from "../../SwormError.ts"
import type { Pacer } from "../../util/pacing/pacer.ts"
import { STORE_OVERLOADED, StoreQueue } from "../../util/pacing/storeQueue.ts"

/** The shortest stall that is reported. From about this length on, other nodes suspect that this node has died. */
export const STALL_MS = 2000
/** The interval at which the node checks for stalls of its event loop. */
export const STALL_CHECK_MS = 500
const REJECTION_REPORT_MS = 250

/** The metric of the calls that were rejected for overload. */
export const overloaded: Metric.Counter<number> = Metric.counter("sworm_calls_refused", {
  description: "Calls that were refused, because too many were waiting"
})

export const SHORT_OF_MEMORY = "the node has too little memory left for new connections, streams and followers"

type BlamedProcess = Pick<ProcessRef, "name" | "sworm">

export interface LoadMonitorParts {
  readonly pacer: Pacer
  readonly nowMs: () => number
  readonly after: (millis: number, run: () => void) => void
  /** Whether the memory suffices for another connection, stream or follower. */
  readonly hasRoomForStreams: () => boolean
  /** Logs a warning, rate-limited by kind. */
  readonly warn: (kind: string, text: string) => void
}

const describeCode = ({ name, sworm }: BlamedProcess, tag: string | undefined): string =>
  `${tag === undefined ? "the start" : `the handler "${tag}"`} of "${name}" of "${sworm}"`

/** Detects stalls of this node's event loop, and counts and logs the calls that are rejected for overload. */
export class LoadMonitor {
  readonly pacer: Pacer
  readonly store: StoreQueue
  readonly #parts: LoadMonitorParts
  /** The time at which the next periodic check is due, or `Infinity` while the node is idle. */
  #nextCheckMs = Infinity
  #stallEndedMs = -Infinity
  #unreportedRejections = 0
  readonly #slowestStartsMs = new WeakMap<HostedType, number>()

  constructor(parts: LoadMonitorParts) {
    this.#parts = parts
    this.pacer = parts.pacer
    this.store = new StoreQueue(parts.nowMs, () => this.refused("store"))
  }

  /** When this node was last blocked, by the steady clock; `-Infinity` if it never was. */
  get stallEndedMs(): number {
    this.#checkForStall()
    return this.#stallEndedMs
  }

  /**
   * Finishes timing a handler or `init`, and logs a warning if that code has blocked the event loop. `tag` is the tag
   * of the message, or `undefined` for `init`.
   */
  endMeasurement(beganMs: number, process: BlamedProcess, tag?: string): void {
    const tookMs = this.pacer.end(beganMs)
    // A stall that has been reported already is skipped, since the handler that has called the slow handler took just
    // as long.
    if (tookMs < STALL_MS || this.#stallEndedMs > beganMs) return
    this.#reportStall(tookMs, `, in ${describeCode(process, tag)}`)
  }

  /** Called when an asynchronous handler or `init` has ended, so that a stall just before can be attributed to it. */
  onAsyncCodeEnded(process: BlamedProcess, tag?: string): void {
    if (this.#nextCheckMs !== Infinity) this.#checkForStall(process, tag)
  }

  /** Called when an asynchronous start, which began at `sinceMs`, has succeeded. */
  onAsyncStartSucceeded(process: BlamedProcess & { readonly type: HostedType }, sinceMs: number): void {
    const { type } = process
    this.#slowestStartsMs.set(type, Math.max(this.slowestStartMs(type), this.#parts.nowMs() - sinceMs))
    this.onAsyncCodeEnded(process)
  }

  /** The duration of the slowest successful start of a process type on this node. */
  slowestStartMs(type: HostedType): number {
    return this.#slowestStartsMs.get(type) ?? 0
  }

  /**
   * Checks for a stall, and is called every `STALL_CHECK_MS`. `willCheckAgain` says that the next call is certain to
   * follow on
   * time.
   */
  checkPeriodically(willCheckAgain: boolean): void {
    this.#checkForStall()
    this.#nextCheckMs = willCheckAgain ? this.#parts.nowMs() + STALL_CHECK_MS : Infinity
  }

  #checkForStall(process?: BlamedProcess, tag?: string): void {
    const lateMs = this.#parts.nowMs() - this.#nextCheckMs
    if (lateMs < STALL_MS) return
    this.#reportStall(
      lateMs + STALL_CHECK_MS / 2,
      process === undefined ? "" : `, and then ${describeCode(process, tag)} ended`
    )
  }

  #reportStall(forMs: number, location: string): void {
    const endedMs = this.#parts.nowMs()
    if (this.#nextCheckMs !== Infinity) this.#nextCheckMs = endedMs
    const text = `blocked for ${Math.round(forMs / 1000)} s${location}`
    this.#stallEndedMs = endedMs
    this.#parts.warn(
      "blocked",
      `This node was ${text}. It could not respond during that time. Move long computations to a worker, or split them with ` +
        "Effect.yieldNow; otherwise look for a paused machine, swapping, or a limit on its processor"
    )
  }

  /** Returns the error for a new connection, stream or follower if this node is short of memory. */
  rejectsStream(name: string): CallError | undefined {
    if (this.#parts.hasRoomForStreams()) return undefined
    this.refused("memory")
    return new CallError({ name, code: "Overloaded", detail: SHORT_OF_MEMORY, mayHaveRun: false })
  }

  /**
   * Counts a rejected call. `source` is the process whose mailbox is overloaded, the store, or the memory. Without a
   * source, the node itself is overloaded.
   */
  refused(source?: BlamedProcess | "store" | "memory"): void {
    if (this.#unreportedRejections++ > 0) return
    const reason = source === "store"
      ? STORE_OVERLOADED
      : source === "memory"
      ? `${SHORT_OF_MEMORY}. Add a node, or give it more memory`
      : source === undefined
      ? "this node is overloaded. Find out which handlers are slow, or add nodes to the cluster"
      : `"${source.name}" of "${source.sworm}" is overloaded. Make its handlers quicker, or spread its work over more names`
    this.#parts.after(REJECTION_REPORT_MS, () => {
      Effect.runFork(Metric.update(overloaded, this.#unreportedRejections))
      this.#parts.warn("overloaded", `${this.#unreportedRejections} calls were refused: ${reason}`)
      this.#unreportedRejections = 0
    })
  }
}
