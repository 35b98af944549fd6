/** Loops that run only while they have work, so that an idle node sets no timers. */
import { Effect } from "effect"

/**
 * Repeats `round` while `isDue` holds. Unlike `Effect.repeat`, this loop tests before the first round, and doesn't
 * yield between rounds.
 */
export const repeatWhile = (isDue: () => boolean, round: () => Effect.Effect<unknown>): Effect.Effect<void> =>
  Effect.whileLoop({ while: isDue, body: round, step: () => {} })

/** Starts a polling loop with the given `fork`, unless the loop is already running. */
export type StartPolling = (fork: (loop: Effect.Effect<void>) => void) => void

/** A loop that pauses for `everyMs` before each `poll`, and ends when it has no work left. */
export const polling = (
  everyMs: number,
  hasWork: () => boolean,
  poll: () => Effect.Effect<void> | void
): StartPolling => {
  let isRunning = false
  const round = Effect.flatMap(Effect.sleep(everyMs), () => poll() ?? Effect.void)
  return (fork) => {
    if (!isRunning) fork(repeatWhile(() => isRunning = hasWork(), () => round))
  }
}
