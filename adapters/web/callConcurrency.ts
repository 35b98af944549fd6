/**
 * Limits how many calls one connection has at one process, so that a single page can't fill the process's mailbox.
 * Further calls wait in the web server. Each waiting call holds its `CallTurn`, so no request of the connection
 * overtakes it, and only the first call of the queue waits for the window itself.
 */
import { Effect, Latch } from "effect"
import type { CallTurn } from "../remote/callOrder.ts"

const WINDOW_SIZE = 64
/** A full window still admits a call at this interval, because the running calls may be waiting for a later call. */
const ADMIT_WHEN_FULL_EVERY_MS = 1000
/**
 * The share of its timeout that a call may spend waiting. A call that began later would probably time out in the
 * process, and its client could then not know whether a retry is safe.
 */
const MAX_WAIT_SHARE = 0.9

/** The calls of one connection to one process. */
class CallWindow {
  /** The number of calls that wait or run. */
  callCount = 0
  /** Invariant: 0 <= runningCount <= callCount */
  #runningCount = 0
  #lastAdmissionMs = 0
  /** The total duration of the stalls that have ended. */
  #pastStallsMs = 0
  /** The current stall, during which the first call of the queue waits for a free slot. */
  #stall: { readonly sinceMs: number; readonly freeSlot: Latch.Latch } | undefined
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /**
   * A clock that advances only while the full window stalls the queue. It excludes the other reasons for which a call
   * waits for its turn, such as the `allow` of an earlier call, because those don't count towards the call's timeout.
   */
  get stalledMs(): number {
    return this.#pastStallsMs + (this.#stall === undefined ? 0 : this.#nowMs() - this.#stall.sinceMs)
  }

  /** Waits until the window may admit a call, or until `stalledMs` reaches `deadlineMs`. */
  awaitSlot(deadlineMs: number): Effect.Effect<unknown> {
    if (this.#runningCount < WINDOW_SIZE) return Effect.void
    const sinceMs = this.#nowMs()
    const waitMs = Math.min(deadlineMs - this.stalledMs, this.#lastAdmissionMs + ADMIT_WHEN_FULL_EVERY_MS - sinceMs)
    if (waitMs <= 0) return Effect.void
    const stall = Effect.suspend(() => {
      const { freeSlot } = this.#stall = { sinceMs, freeSlot: Latch.makeUnsafe(this.#runningCount < WINDOW_SIZE) }
      return Effect.timeoutOption(freeSlot.await, Math.ceil(waitMs))
    })
    const endStall = Effect.sync(() => {
      this.#pastStallsMs = this.stalledMs
      this.#stall = undefined
    })
    // The conditions are checked again, because a timer can fire slightly early.
    return Effect.flatMap(Effect.ensuring(stall, endStall), () => this.awaitSlot(deadlineMs))
  }

  takeSlot(): void {
    this.#runningCount++
    this.#lastAdmissionMs = this.#nowMs()
  }

  releaseSlot(): void {
    if (--this.#runningCount < WINDOW_SIZE) this.#stall?.freeSlot.openUnsafe()
  }
}

/**
 * Waits for a call's turn and for a slot in its window. Returns the part of the call's timeout that is left, in
 * milliseconds, or `undefined` if too little is left, in which case the call must not begin.
 */
export type EnterWindow = (turn: CallTurn, timeoutMs: number) => Effect.Effect<number | undefined>

/** Holds a window for each key that has calls. The keys are those of the calls' `CallTurns`. */
export class CallConcurrency {
  readonly #windows = new Map<string, CallWindow>()
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get size(): number {
    return this.#windows.size
  }

  /** Runs a call that may enter its window once, and releases the call's slot when the call exits. */
  use<A, E>(key: string, call: (enter: EnterWindow) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      let enteredWindow: CallWindow | undefined
      let hasSlot = false
      const enter: EnterWindow = (turn, timeoutMs) => {
        const window = enteredWindow = this.#windows.get(key) ?? new CallWindow(this.#nowMs)
        if (window.callCount++ === 0) this.#windows.set(key, window)
        const enteredAtMs = window.stalledMs
        const deadlineMs = enteredAtMs + MAX_WAIT_SHARE * timeoutMs
        return Effect.map(Effect.flatMap(turn.wait, () => window.awaitSlot(deadlineMs)), () => {
          if (window.stalledMs >= deadlineMs) return undefined
          hasSlot = true
          window.takeSlot()
          return timeoutMs - (window.stalledMs - enteredAtMs)
        })
      }
      return Effect.onExit(Effect.suspend(() => call(enter)), () => {
        if (enteredWindow === undefined) return Effect.void
        if (--enteredWindow.callCount === 0) this.#windows.delete(key)
        if (hasSlot) enteredWindow.releaseSlot()
        return Effect.void
      })
    })
  }
}
