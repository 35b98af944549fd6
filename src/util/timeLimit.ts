/**
 * A timeout for operations that are frequent, and nearly always in time. They share one runtime timer: `Effect.timeout` starts
 * and interrupts a sleeping fiber for each.
 */
import { Effect, Fiber } from "effect"
import { type After, Alarms, later } from "./alarms.ts"

export class TimeLimit {
  readonly #limitMs: number
  readonly #alarms: Alarms

  constructor(limitMs: number, nowMs: () => number, after: After) {
    this.#limitMs = limitMs
    this.#alarms = new Alarms(nowMs, after)
  }

  /** Runs an effect. If it takes too long, it is interrupted, and `late` runs instead. */
  run<A, E, L>(effect: Effect.Effect<A, E>, late: Effect.Effect<A, L>): Effect.Effect<A, E | L> {
    return Effect.withFiber(({ context }) =>
      Effect.callback<A, E | L>((resume) => {
        const fiber = Effect.runForkWith(context)(effect)
        const early = fiber.pollUnsafe()
        if (early !== undefined) return resume(early)
        let isLate = false
        const alarm = this.#alarms.in(this.#limitMs, () => {
          isLate = true
          fiber.interruptUnsafe()
        })
        fiber.addObserver((exit) => {
          this.#alarms.cancel(alarm)
          resume(isLate ? late : exit)
        })
        return Fiber.interrupt(fiber)
      })
    )
  }

  /** Keeps the limit after the scope of `after` has closed. */
  readonly outlive: Effect.Effect<void> = Effect.map(
    Effect.context<never>(),
    (context) => this.#alarms.outlive((millis, run) => void Effect.runForkWith(context)(later(millis, run)))
  )
}
