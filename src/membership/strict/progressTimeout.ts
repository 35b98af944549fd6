/**
 * A timeout for queued requests that applies only while the store makes no progress. As long as the store responds to
 * other requests, however slowly, a queued request gets its turn eventually.
 */
import { Effect } from "effect"
import type { Alarms } from "../../util/time/alarms.ts"
import { runAbortable } from "../../util/time/timeLimit.ts"

/** The limit of the whole wait, even if the store keeps making progress, as a multiple of `limitMs`. */
const MAX_TIMEOUT_MULTIPLE = 6
/**
 * The timeout is counted in this many intervals. If this node stalls, only one interval passes, so the node can handle
 * the responses that have arrived in the meantime before it gives up.
 */
const INTERVALS_PER_TIMEOUT = 10

export interface ProgressTimeout<E> {
  readonly deadlines: Alarms
  readonly responseCount: () => number
  readonly limitMs: number
  readonly orElse: (waitedMs: number) => E
}

/** Calls `giveUp` if `responseCount` has not increased for `limitMs`. Returns the function that ends the watch. */
const watchProgress = <E>(
  { responseCount, deadlines, limitMs, orElse }: ProgressTimeout<E>,
  giveUp: (failure: Effect.Effect<never, E>) => void
): () => void => {
  let intervals = 0
  let silentIntervals = 0
  let previousCount = responseCount()
  const checkProgress = (): void => {
    intervals++
    silentIntervals = responseCount() > previousCount ? 0 : silentIntervals + 1
    previousCount = responseCount()
    if (silentIntervals === INTERVALS_PER_TIMEOUT || intervals === MAX_TIMEOUT_MULTIPLE * INTERVALS_PER_TIMEOUT) {
      giveUp(Effect.fail(orElse(intervals * limitMs / INTERVALS_PER_TIMEOUT)))
    } else alarm = deadlines.in(limitMs / INTERVALS_PER_TIMEOUT, checkProgress)
  }
  let alarm = deadlines.in(limitMs / INTERVALS_PER_TIMEOUT, checkProgress)
  return () => deadlines.cancel(alarm)
}

/** Runs `effect`, and fails if `responseCount` has not increased for `limitMs`. */
export const withProgressTimeout = <A, E, E2>(
  effect: Effect.Effect<A, E>,
  limit: ProgressTimeout<E2>
): Effect.Effect<A, E | E2> => runAbortable<A, E, E2>(effect, (giveUp) => watchProgress(limit, giveUp))

/**
 * Waits for a request's callback, under the same timeout as `withProgressTimeout` but without an extra fiber. `begin`
 * returns the function that cancels the request.
 */
export const awaitWithProgressTimeout = <A, E, E2>(
  begin: (done: (result: Effect.Effect<A, E>) => void) => () => void,
  limit: ProgressTimeout<E2>
): Effect.Effect<A, E | E2> =>
  Effect.callback<A, E | E2>((resume) => {
    const unwatch = watchProgress(limit, (failure) => {
      cancel()
      resume(failure)
    })
    const cancel = begin((result) => {
      unwatch()
      resume(result)
    })
    return Effect.sync(() => {
      unwatch()
      cancel()
    })
  })
