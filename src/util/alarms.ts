/**
 * Timers in a binary heap, with one runtime timer for the earliest of them: one for each would cost more than the call
 * that it limits.
 */
import { Effect, Scope } from "effect"
import { forkInScope } from "./forkInScope.ts"

export interface Alarm {
  /** Due time, by the clock of its `Alarms`. Must not change while the alarm is set. */
  atMs: number
  isCancelled: boolean
  ring(alarm: this, nowMs: number): void
}

export type After = (millis: number, run: () => void) => void

/** Maximum delay of the runtime timer, so that a change of the clock is noticed. */
const LONGEST_MS = 60_000
/** Cancelled alarms stay in the heap until they are due, or until there are this many and they are half of it. */
const MIN_COMPACTED = 64

export class Alarms {
  readonly #nowMs: () => number
  readonly #longestMs: number
  #after: After
  #heap: Array<Alarm> = []
  #cancelled = 0
  /** When the runtime timer ends; `Infinity` if none runs. */
  #timerMs = Infinity

  constructor(nowMs: () => number, after: After, longestMs: number = LONGEST_MS) {
    this.#longestMs = longestMs
    this.#nowMs = nowMs
    this.#after = after
  }

  /** Calls `ring` after a delay, unless the alarm is cancelled. A caller that has just read the clock passes `now`. */
  in(millis: number, ring: () => void, now: number = this.#nowMs()): Alarm {
    // a copy, since V8 would pretenure a literal with its callback, and keep each finished call until a full collection
    const alarm: Alarm = { ...UNSET, atMs: now + millis, ring }
    push(this.#heap, alarm)
    if (alarm.atMs < this.#timerMs) this.#startTimer(now)
    return alarm
  }

  /** Sets an alarm for its `atMs`: a new one, or one that has rung. */
  set(alarm: Alarm): void {
    alarm.isCancelled = false
    push(this.#heap, alarm)
    const now = this.#nowMs()
    // after the clock was set forward, the runtime timer may be overdue
    if (alarm.atMs < this.#timerMs || this.#timerMs < now) this.#startTimer(now)
  }

  /** Cancels an alarm. Has no effect if it has rung. */
  cancel(alarm: Alarm): void {
    if (alarm.isCancelled) return
    alarm.isCancelled = true
    // releases the callback, since the alarm stays in the heap for a while
    alarm.ring = nothing
    this.#cancelled++
    if (this.#cancelled < MIN_COMPACTED || this.#cancelled * 2 < this.#heap.length) return
    const left = this.#heap.filter(({ isCancelled }) => !isCancelled)
    this.#heap = []
    this.#cancelled = 0
    for (const one of left) push(this.#heap, one)
  }

  /** When the next alarm is due; `Infinity` if none is set. */
  get nextMs(): number {
    while (this.#heap[0]?.isCancelled === true) {
      pop(this.#heap)
      this.#cancelled--
    }
    return this.#heap[0]?.atMs ?? Infinity
  }

  /** Number of alarms in the heap, with cancelled ones. */
  get size(): number {
    return this.#heap.length
  }

  /** Replaces the function that ran the timers and has stopped, so that remaining callers time out. */
  outlive(after: After): void {
    this.#after = after
    this.#timerMs = Infinity
    this.#startTimer(this.#nowMs())
  }

  #startTimer(now: number): void {
    const { nextMs } = this
    if (nextMs === Infinity) return
    const endMs = this.#timerMs = Math.max(now, Math.min(nextMs, now + this.#longestMs))
    this.#after(Math.ceil(endMs - now), () => this.#ring(endMs))
  }

  #ring(endMs: number): void {
    if (endMs === this.#timerMs) this.#timerMs = Infinity
    this.ringDue()
  }

  /** Rings the alarms that are due, without waiting for the runtime timer. */
  ringDue(): void {
    const now = this.#nowMs()
    while (this.nextMs <= now) {
      const alarm = pop(this.#heap)!
      alarm.isCancelled = true
      alarm.ring(alarm, now)
    }
    if (this.nextMs < this.#timerMs) this.#startTimer(now)
  }
}

const nothing = (): void => {}
const UNSET: Alarm = { atMs: Infinity, isCancelled: false, ring: nothing }

const push = (heap: Array<Alarm>, alarm: Alarm): void => {
  let at = heap.push(alarm) - 1
  while (at > 0) {
    const parent = (at - 1) >>> 1
    if (heap[parent]!.atMs <= alarm.atMs) break
    heap[at] = heap[parent]!
    at = parent
  }
  heap[at] = alarm
}

const pop = (heap: Array<Alarm>): Alarm | undefined => {
  const first = heap[0]
  const last = heap.pop()
  if (first === undefined || last === undefined || first === last) return first
  let at = 0
  for (;;) {
    const left = 2 * at + 1
    if (left >= heap.length) break
    const right = left + 1
    const child = right < heap.length && heap[right]!.atMs < heap[left]!.atMs ? right : left
    if (heap[child]!.atMs >= last.atMs) break
    heap[at] = heap[child]!
    at = child
  }
  heap[at] = last
  return first
}

export const later = (millis: number, run: () => void): Effect.Effect<void> =>
  Effect.andThen(Effect.sleep(millis), Effect.sync(run))

/** An `After` that runs functions in fibers of the current scope. */
export const afterInScope: Effect.Effect<After, never, Scope.Scope> = Effect.map(
  forkInScope,
  (fork) => (millis, run) => fork(later(millis, run))
)

/**
 * An `After` for time limits. A scope closes its latest fibers first, so it would stop a timer, and then wait for the uninterruptible
 * fiber that has set it. These timers run until all that is added to the scope from now on has closed.
 */
export const afterForDeadlines: Effect.Effect<After, never, Scope.Scope> = Effect.gen(function* () {
  return yield* Scope.provide(afterInScope, yield* Scope.fork(yield* Effect.scope))
})
