/**
 * Measures how long the event loop is blocked, by the lateness of a short timer. `performance.eventLoopUtilization`
 * would need no timer, but only Node implements it.
 */

const PROBE_EVERY_MS = 10
/** A timer that is late by less than this counts as on time, because timers on Windows have a resolution of 16 ms. */
const TOLERANCE_MS = 16

/** Runs a function after a delay. */
export type SetTimeout = (run: () => void, ms: number) => void

/** A timer of the runtime that doesn't keep the program running. */
export const realDelay: SetTimeout = (run, ms) =>
  void (setTimeout(run, ms) as { readonly unref?: () => void }).unref?.()

/** Measures how long the event loop is blocked while at least one measurement is in progress. */
export class BlockedTime {
  readonly #nowMs: () => number
  readonly #setTimeout: SetTimeout | undefined
  /** The number of measurements that are under way. */
  measurements = 0
  /** The time at which the timer should fire, or `undefined` while no timer is set. */
  #dueMs: number | undefined
  #pastBlockedMs = 0

  /** Without `delay` nothing counts as blocked, as in virtual time, where computing takes no time. */
  constructor(nowMs: () => number, delay: SetTimeout | undefined) {
    this.#nowMs = nowMs
    this.#setTimeout = delay
  }

  /**
   * Returns the total time for which the event loop was blocked, including the current block. The total never falls,
   * and grows only during measurements.
   */
  totalMs(nowMs: number = this.#nowMs()): number {
    const lateMs = this.#dueMs === undefined ? 0 : nowMs - this.#dueMs
    return this.#pastBlockedMs + (lateMs > TOLERANCE_MS ? lateMs : 0)
  }

  /**
   * Begins a measurement, and returns the argument for `end`. The timer runs only while a measurement is in progress.
   */
  begin(): number {
    this.measurements++
    if (this.#dueMs === undefined) this.#startProbeTimer()
    return this.totalMs()
  }

  /** Ends a measurement; returns how long the event loop was blocked during it. */
  end(blockedAtBeginMs: number): number {
    this.measurements--
    return this.totalMs() - blockedAtBeginMs
  }

  #startProbeTimer(): void {
    if (this.#setTimeout === undefined) return
    this.#dueMs = this.#nowMs() + PROBE_EVERY_MS
    this.#setTimeout(this.#onTimer, PROBE_EVERY_MS)
  }

  readonly #onTimer = (): void => {
    this.#pastBlockedMs = this.totalMs()
    this.#dueMs = undefined
    if (this.measurements > 0) this.#startProbeTimer()
  }
}
