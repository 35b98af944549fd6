/** Time limits for effects. */
import { Effect, Fiber } from "effect"
import { type Alarms, later } from "./alarms.ts"

/**
 * Runs an effect. If it takes longer than `limitMs`, it is interrupted, and `late` runs instead. Frequent operations share one
 * runtime timer this way: `Effect.timeout` starts and interrupts a sleeping fiber for each.
 */
export const within = <A, E, L>(
  alarms: Alarms,
  limitMs: number,
  effect: Effect.Effect<A, E>,
  late: Effect.Effect<A, L>
): Effect.Effect<A, E | L> =>
  Effect.withFiber(({ context }) =>
    Effect.callback<A, E | L>((resume) => {
      const fiber = Effect.runForkWith(context)(effect)
      const early = fiber.pollUnsafe()
      if (early !== undefined) return resume(early)
      let isLate = false
      const alarm = alarms.in(limitMs, () => {
        isLate = true
        fiber.interruptUnsafe()
      })
      fiber.addObserver((exit) => {
        alarms.cancel(alarm)
        resume(isLate ? late : exit)
      })
      return Fiber.interrupt(fiber)
    })
  )

/** Keeps alarms running after the scope of their timer has closed. */
export const outlive = (alarms: Alarms): Effect.Effect<void> =>
  Effect.map(
    Effect.context<never>(),
    (context) => alarms.outlive((millis, run) => void Effect.runForkWith(context)(later(millis, run)))
  )

/** Lets an effect go on for this time after an interruption, which waits for it. */
export const withGrace = <A, E>(effect: Effect.Effect<A, E>, graceMs: number): Effect.Effect<A, E> =>
  Effect.acquireUseRelease(
    Effect.forkDetach(effect, { startImmediately: true }),
    Fiber.join,
    (fiber) =>
      fiber.pollUnsafe() !== undefined
        ? Effect.void
        : Effect.andThen(Effect.timeoutOption(Fiber.await(fiber), graceMs), Fiber.interrupt(fiber))
  )
