/**
 * Limits how many calls one connection has at one process, so that a single page can't fill the process's mailbox.
 * Further calls wait in the web server. Each waiting call holds its `CallTurn`, so the calls keep their order, and only
 * the first call of the queue waits for the window itself.
 *
 * Read-only calls bypass the mailbox, and may run for a long time without delaying anybody. They have slots of their own,
 * which pace a flood of quick reads, but which a slow read soon gives up.
 */
import { Effect, Latch } from "effect"
import type { CallTurn } from "../remote/callOrder.ts"

const WINDOW_SIZE = 64
/**
 * How long a full window may hold up a read-only request. A read should see the quick calls before it, but it must not
 * wait for slow handlers, which may in turn be waiting for the read.
 */
const MAX_READ_STALL_MS = 1000
const CHECK_READ_EVERY_MS = 250
/** How long a running read keeps its slot. A page's 1,000 slow reads therefore all begin within a second. */
const READ_SLOT_MS = 50
/**
 * The share of its timeout that a call may spend waiting. A call that began later would probably time out in the
 * process, and its client could then not know whether a retry is safe.
 */
const MAX_WAIT_SHARE = 0.9

interface ReadSlot {
  expiresAtMs: number
}

/** The slots of one window for read-only calls. */
class ReadSlots {
  /** The slots that are taken, the oldest first. Invariant: `size <= WINDOW_SIZE`. */
  readonly #slots = new Set<ReadSlot>()
  readonly #freeSlot = Latch.makeUnsafe()
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Waits until a slot is free or has expired, and takes its place. */
  take(slot: ReadSlot): Effect.Effect<void> {
    return Effect.suspend(() => {
      const nowMs = this.#nowMs()
      if (this.#slots.size >= WINDOW_SIZE) {
        const oldest = this.#slots.values().next().value!
        if (oldest.expiresAtMs > nowMs) {
          this.#freeSlot.closeUnsafe()
          const wait = Effect.timeoutOption(this.#freeSlot.await, Math.ceil(oldest.expiresAtMs - nowMs))
          return Effect.andThen(wait, this.take(slot))
        }
        this.#slots.delete(oldest)
      }
      slot.expiresAtMs = nowMs + READ_SLOT_MS
      this.#slots.add(slot)
      return Effect.void
    })
  }

  release(slot: ReadSlot): void {
    if (this.#slots.delete(slot)) this.#freeSlot.openUnsafe()
  }
}

/** The calls of one connection to one process. */
class CallWindow {
  /** The number of calls that wait or run. */
  callCount = 0
  /** The window's first read-only call creates these slots. */
  readSlots: ReadSlots | undefined
  /** The number of running calls that are not read-only. Invariant: 0 <= runningCount <= callCount */
  #runningCount = 0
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
    const waitMs = deadlineMs - this.stalledMs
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

  /** Waits for the turn of a read-only request, or until the window has held that request up for too long. */
  awaitReadTurn(key: string, turn: CallTurn): Effect.Effect<void> {
    if (turn.wait === Effect.void) return Effect.void
    const stalledMs = (): number => this.#windows.get(key)?.stalledMs ?? 0
    const deadlineMs = stalledMs() + MAX_READ_STALL_MS
    const wait: Effect.Effect<void> = Effect.timeoutOrElse(turn.wait, {
      duration: CHECK_READ_EVERY_MS,
      orElse: () => stalledMs() >= deadlineMs ? Effect.void : wait
    })
    return wait
  }

  /** Runs a call that may enter its window once, and releases the call's slot when the call exits. */
  use<A, E>(key: string, call: (enter: EnterWindow) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      let enteredWindow: CallWindow | undefined
      let hasSlot = false
      const enter: EnterWindow = (turn, timeoutMs) => {
        const window = enteredWindow = this.#addCall(key)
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
        this.#removeCall(key, enteredWindow)
        if (hasSlot) enteredWindow.releaseSlot()
        return Effect.void
      })
    })
  }

  /** Like `use`, for a read-only call. Its wait is short, and doesn't count towards its timeout. */
  useForRead<A, E>(key: string, call: (enter: EnterWindow) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      let enteredWindow: CallWindow | undefined
      const slot = { expiresAtMs: 0 }
      const enter: EnterWindow = (turn, timeoutMs) => {
        const slots = (enteredWindow = this.#addCall(key)).readSlots ??= new ReadSlots(this.#nowMs)
        return Effect.as(Effect.andThen(this.awaitReadTurn(key, turn), slots.take(slot)), timeoutMs)
      }
      return Effect.onExit(Effect.suspend(() => call(enter)), () => {
        if (enteredWindow === undefined) return Effect.void
        this.#removeCall(key, enteredWindow)
        enteredWindow.readSlots!.release(slot)
        return Effect.void
      })
    })
  }

  #addCall(key: string): CallWindow {
    const window = this.#windows.get(key) ?? new CallWindow(this.#nowMs)
    if (window.callCount++ === 0) this.#windows.set(key, window)
    return window
  }

  #removeCall(key: string, window: CallWindow): void {
    if (--window.callCount === 0) this.#windows.delete(key)
  }
}
