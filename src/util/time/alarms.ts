/**
 * Timers in a binary heap, which share one runtime timer for the earliest of them. A runtime timer for each alarm would
 * cost more than the call that the alarm limits.
 */
import { Effect, Scope } from "effect"
import { forkInScope } from "../effect/forkInScope.ts"

/** A scheduled callback that `Alarms` calls when it is due. */
export interface Alarm {
  /** When the alarm is due, by the clock of its `Alarms`. The time must not change while the alarm is set. */
  atMs: number
  isCancelled: boolean
  ring(alarm: this, nowMs: number): void
}

/** Runs a function after a delay in ms, like `setTimeout`. */
export type After = (millis: number, run: () => void) => void

/** Maximum delay of the runtime timer, so that a change of the clock is noticed. */
const MAX_DELAY_MS = 60_000
/**
 * Cancelled alarms stay in the heap until they are due, or until there are this many and they make up half of the heap.
 */
const COMPACTION_THRESHOLD = 64

/** Schedules many alarms with a single timer of the runtime. */
export class Alarms {
  readonly #nowMs: () => number
  readonly #maxDelayMs: number
  #setTimer: After
  #heap: Array<Alarm> = []
  #cancelledCount = 0
  /** When the runtime timer fires, or `Infinity` if no timer is running. */
  #timerDueMs = Infinity

  constructor(nowMs: () => number, after: After, maxDelayMs: number = MAX_DELAY_MS) {
    this.#maxDelayMs = maxDelayMs
    this.#nowMs = nowMs
    this.#setTimer = after
  }

  /** Calls `ring` after a delay, unless the alarm is cancelled. A caller that has just read the clock passes `now`. */
  in(millis: number, ring: () => void, now: number = this.#nowMs()): Alarm {
    // The alarm is built with a spread, because V8 would allocate a simple object literal in its old generation, where
    // the callback would keep each finished call alive until a full garbage collection.
    const alarm: Alarm = { ...ALARM_TEMPLATE, atMs: now + millis, ring }
    push(this.#heap, alarm)
    if (alarm.atMs < this.#timerDueMs) this.#startTimer(now)
    return alarm
  }

  /** Schedules an alarm for its `atMs`. The alarm must be new, or must have rung already. */
  set(alarm: Alarm): void {
    alarm.isCancelled = false
    push(this.#heap, alarm)
    const now = this.#nowMs()
    // The runtime timer is restarted if this alarm is earlier, or if the timer is overdue because the clock was set
    // forward.
    if (alarm.atMs < this.#timerDueMs || this.#timerDueMs < now) this.#startTimer(now)
  }

  /** Cancels an alarm. Has no effect if the alarm's callback has already been called. */
  cancel(alarm: Alarm): void {
    if (alarm.isCancelled) return
    alarm.isCancelled = true
    // The callback is released now, since the alarm stays in the heap for a while.
    alarm.ring = noop
    this.#cancelledCount++
    if (this.#cancelledCount < COMPACTION_THRESHOLD || this.#cancelledCount * 2 < this.#heap.length) return
    const activeAlarms = this.#heap.filter(({ isCancelled }) => !isCancelled)
    this.#heap = []
    this.#cancelledCount = 0
    for (const active of activeAlarms) push(this.#heap, active)
  }

  /** When the next alarm is due; `Infinity` if no alarm is set. */
  get nextMs(): number {
    while (this.#heap[0]?.isCancelled === true) {
      pop(this.#heap)
      this.#cancelledCount--
    }
    return this.#heap[0]?.atMs ?? Infinity
  }

  /** Number of alarms in the heap, including cancelled alarms. */
  get size(): number {
    return this.#heap.length
  }

  /**
   * Replaces the function that sets runtime timers after that function has stopped working, so that the remaining
   * alarms still fire.
   */
  replaceTimer(after: After): void {
    this.#setTimer = after
    this.#timerDueMs = Infinity
    this.#startTimer(this.#nowMs())
  }

  #startTimer(now: number): void {
    const { nextMs } = this
    if (nextMs === Infinity) return
    const endMs = this.#timerDueMs = Math.max(now, Math.min(nextMs, now + this.#maxDelayMs))
    this.#setTimer(Math.ceil(endMs - now), () => this.#onTimer(endMs))
  }

  #onTimer(endMs: number): void {
    if (endMs === this.#timerDueMs) this.#timerDueMs = Infinity
    this.fireDueAlarms()
  }

  /** Calls the callbacks of the alarms that are due, without waiting for the runtime timer. */
  fireDueAlarms(): void {
    const now = this.#nowMs()
    while (this.nextMs <= now) {
      const alarm = pop(this.#heap)!
      alarm.isCancelled = true
      alarm.ring(alarm, now)
    }
    if (this.nextMs < this.#timerDueMs) this.#startTimer(now)
  }
}

const noop = (): void => {}
const ALARM_TEMPLATE: Alarm = { atMs: Infinity, isCancelled: false, ring: noop }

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

/** Creates a `setTimeout`-like function that runs its callbacks in fibers of the current scope. */
export const afterInScope: Effect.Effect<After, never, Scope.Scope> = Effect.map(
  forkInScope,
  (fork) => (millis, run) => fork(later(millis, run))
)

/**
 * Creates a `setTimeout`-like function for time limits. A scope closes its latest fibers first, so it would stop an
 * ordinary timer, and then wait forever for the uninterruptible fiber that set the timer. These timers run until
 * everything that is added to the scope later has closed.
 */
export const afterForDeadlines: Effect.Effect<After, never, Scope.Scope> = Effect.gen(function* () {
  return yield* Scope.provide(afterInScope, yield* Scope.fork(yield* Effect.scope))
})
