/** Time limits for effects. */
import { type Context, Effect } from "effect"
import { type Alarms, later } from "./alarms.ts"
import * as Fiberless from "../effect/fiberless.ts"

/**
 * Runs an effect until `watch` calls `abort` with a fallback. The effect is then interrupted, and the fallback runs
 * instead. `watch` is called only if the effect has to wait, and returns a function that stops the watching. This takes
 * at most one fiber, where a race takes two.
 */
export const runAbortable = <A, E, L>(
  effect: Effect.Effect<A, E>,
  watch: (abort: (fallback: Effect.Effect<A, L>) => void) => () => void
): Effect.Effect<A, E | L> =>
  Effect.withFiber(({ context }) =>
    Effect.callback<A, E | L>((resume) => {
      let replacement: Effect.Effect<A, L> | undefined
      let unwatch: (() => void) | undefined = undefined
      const work = Fiberless.start(context, effect, undefined, (exit) => {
        unwatch?.()
        resume(replacement ?? exit)
      }, undefined)
      if (work === undefined) return
      unwatch = watch((fallback) => {
        replacement = fallback
        Effect.runForkWith(context)(Fiberless.interrupt(work))
      })
      return Fiberless.interrupt(work)
    })
  )

/**
 * Runs an effect. If it takes longer than `limitMs`, it is interrupted, and `onTimeout` runs instead. Frequent
 * operations share one runtime timer this way, whereas `Effect.timeout` starts and interrupts a sleeping fiber for each
 * operation.
 */
export const within = <A, E, L>(
  alarms: Alarms,
  limitMs: number,
  effect: Effect.Effect<A, E>,
  onTimeout: Effect.Effect<A, L>
): Effect.Effect<A, E | L> =>
  runAbortable(effect, (abort: (fallback: Effect.Effect<A, L>) => void) => {
    const alarm = alarms.in(limitMs, () => abort(onTimeout))
    return () => alarms.cancel(alarm)
  })

/**
 * Works like `within`, except that neither a timeout nor an interruption waits for the effect's finalizers, which
 * continue in the background. Without `alarms`, the limit gets its own timer.
 *
 * For an operation whose stages have different limits, `limit` is a function that returns the remaining time. It is
 * called again whenever that time has passed, and the effect is abandoned once no time remains.
 */
export const abandonAfter = <A, E, L>(
  alarms: Alarms | undefined,
  limit: number | (() => number),
  effect: Effect.Effect<A, E>,
  onTimeout: Effect.Effect<A, L>
): Effect.Effect<A, E | L> =>
  Effect.withFiber(({ context }) =>
    Effect.callback<A, E | L>((resume) => {
      const fiber = Effect.runForkWith(context)(effect)
      if (fiber.pollUnsafe() !== undefined) return resume(fiber.pollUnsafe()!)
      const stopObserving = fiber.addObserver((exit) => {
        cancelLimit()
        resume(exit)
      })
      const abandon = (): void => {
        stopObserving()
        fiber.interruptUnsafe()
      }
      const onTimer = (): void => {
        const remainingMs = typeof limit === "number" ? 0 : limit()
        if (remainingMs > 0) return void (cancelLimit = setTimer(alarms, context, remainingMs, onTimer))
        abandon()
        resume(onTimeout)
      }
      let cancelLimit = setTimer(alarms, context, typeof limit === "number" ? limit : Math.max(0, limit()), onTimer)
      return Effect.sync(() => {
        cancelLimit()
        abandon()
      })
    })
  )

/** Calls `ring` after a delay. Returns a function that cancels the call. */
const setTimer = (
  alarms: Alarms | undefined,
  context: Context.Context<never>,
  inMs: number,
  ring: () => void
): () => void => {
  if (alarms === undefined) {
    const timer = Effect.runForkWith(context)(Effect.map(Effect.sleep(inMs), ring))
    return () => timer.interruptUnsafe()
  }
  const alarm = alarms.in(inMs, ring)
  return () => alarms.cancel(alarm)
}

/** Keeps `Alarms` firing after the scope that ran their timer has closed. */
export const keepAlarmsRunning = (alarms: Alarms): Effect.Effect<void> =>
  Effect.map(
    Effect.context<never>(),
    (context) => alarms.replaceTimer((millis, run) => void Effect.runForkWith(context)(later(millis, run)))
  )
