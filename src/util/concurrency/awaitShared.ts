/** Waits for work that runs in another fiber. */
import { Cause, Deferred, Effect, Exit } from "effect"

/**
 * Waits for the result of shared work. If a shutdown or another caller has interrupted that work, the waiting fiber
 * continues with `onInterrupted`, whereas `Deferred.await` would pass the interruption on.
 */
export const awaitShared = <A, E>(
  result: Deferred.Deferred<A, E>,
  onInterrupted: () => Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.catchCause(
    Deferred.await(result),
    (cause) => Cause.hasInterruptsOnly(cause) ? onInterrupted() : Exit.failCause(cause)
  )
