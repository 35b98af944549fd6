/** Reports what the program's code does to its node: stalls of the event loop, and calls that are refused for overload. */
import { Effect, Metric } from "effect"
import type { Pacer } from "../util/pacer.ts"
import { STORE_OVERLOADED, StoreQueue } from "../util/storeQueue.ts"
import { Overloaded, type ProcessRef } from "../SwormError.ts"

/** The shortest stall that is reported: from about this length on, other nodes suspect this one. */
export const STALL_MS = 2000
export const LOOK_MS = 500
const REFUSALS_MS = 250

export const overloaded: Metric.Counter<number> = Metric.counter("sworm_calls_refused", {
  description: "Calls that were refused, because too many were waiting"
})

export const SHORT_OF_MEMORY = "the node has too little memory left for new connections, streams and followers"

type BlamedProcess = Pick<ProcessRef, "name" | "sworm">

export interface WorkloadParts {
  readonly pacer: Pacer
  readonly nowMs: () => number
  readonly after: (millis: number, run: () => void) => void
  /** Whether the memory suffices for another connection, stream or follower. */
  readonly hasRoomForStreams: () => boolean
  /** Logs a warning, rate-limited by kind. */
  readonly warn: (kind: string, text: string) => void
}

const codeOf = ({ name, sworm }: BlamedProcess, tag: string | undefined): string =>
  `${tag === undefined ? "the start" : `the handler "${tag}"`} of "${name}" of "${sworm}"`

export class Workload {
  readonly pacer: Pacer
  readonly store: StoreQueue
  readonly #parts: WorkloadParts
  /** When `look` is due; `Infinity` while the node rests. */
  #dueMs = Infinity
  #stallEndedMs = -Infinity
  #refusals = 0

  constructor(parts: WorkloadParts) {
    this.#parts = parts
    this.pacer = parts.pacer
    this.store = new StoreQueue(parts.nowMs, () => this.refused("store"))
  }

  /** When this node was last blocked, by the steady clock; `-Infinity` if it never was. */
  get stallEndedMs(): number {
    this.#check()
    return this.#stallEndedMs
  }

  /** Ends a measurement of the pacer. `tag`: that of the message, or `undefined` for `init`. */
  ran(beganMs: number, process: BlamedProcess, tag?: string): void {
    const tookMs = this.pacer.end(beganMs)
    // a handler that has called the culprit has taken as long
    if (tookMs < STALL_MS || this.#stallEndedMs > beganMs) return
    this.#stalled(tookMs, `, in ${codeOf(process, tag)}`)
  }

  /** Called when code has ended that has waited for something. */
  resumed(process: BlamedProcess, tag?: string): void {
    if (this.#dueMs !== Infinity) this.#check(process, tag)
  }

  /** Called every `LOOK_MS`. `goesOn`: whether the next call is sure to follow in time. */
  look(goesOn: boolean): void {
    this.#check()
    this.#dueMs = goesOn ? this.#parts.nowMs() + LOOK_MS : Infinity
  }

  #check(process?: BlamedProcess, tag?: string): void {
    const lateMs = this.#parts.nowMs() - this.#dueMs
    if (lateMs < STALL_MS) return
    this.#stalled(lateMs + LOOK_MS / 2, process === undefined ? "" : `, and then ${codeOf(process, tag)} ended`)
  }

  #stalled(forMs: number, where: string): void {
    const endedMs = this.#parts.nowMs()
    if (this.#dueMs !== Infinity) this.#dueMs = endedMs
    const text = `blocked for ${Math.round(forMs / 1000)} s${where}`
    this.#stallEndedMs = endedMs
    this.#parts.warn(
      "blocked",
      `This node was ${text}. It could not respond during that time. Move long computations to a worker, or split them with ` +
        "Effect.yieldNow; otherwise look for a paused machine, swapping, or a limit on its processor"
    )
  }

  /** Returns the error for a new connection, stream or follower if this node is short of memory. */
  rejectsStream(name: string): Overloaded | undefined {
    if (this.#parts.hasRoomForStreams()) return undefined
    this.refused("memory")
    return new Overloaded({ name, reason: "MailboxFull", detail: SHORT_OF_MEMORY, mayHaveRun: false })
  }

  /** Counts a call that is refused: by the mailbox of a process, for the store, for lack of memory, or else by the node. */
  refused(by?: BlamedProcess | "store" | "memory"): void {
    if (this.#refusals++ > 0) return
    const why = by === "store"
      ? STORE_OVERLOADED
      : by === "memory"
      ? `${SHORT_OF_MEMORY}. Add a node, or give it more memory`
      : by === undefined
      ? "this node is overloaded. Find out which handlers are slow, or add nodes to the cluster"
      : `"${by.name}" of "${by.sworm}" is overloaded. Make its handlers quicker, or spread its work over more names`
    this.#parts.after(REFUSALS_MS, () => {
      Effect.runFork(Metric.update(overloaded, this.#refusals))
      this.#parts.warn("overloaded", `${this.#refusals} calls were refused: ${why}`)
      this.#refusals = 0
    })
  }
}
