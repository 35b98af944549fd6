/** Calls by `ensure`: if no handler has begun, the process is registered, and the call repeated. */
import { Context, Effect, Random } from "effect"
import { CallError } from "../../SwormError.ts"
import { isUntaken } from "../../process/untaken.ts"

const PAUSE_MS = 10
const PAUSE_MAX_MS = 500

/** Set for the registration of a call. An overloaded store refuses the look-up before it, and then lets the call finish. */
export const IsAdmitted: Context.Reference<boolean> = Context.Reference("sworm/IsAdmitted", {
  defaultValue: () => false
})

export interface Ensured {
  readonly name: string
  /** The first attempt, already begun. */
  readonly first: Effect.Effect<unknown, unknown>
  /** Registers the name if nobody has it; `true` if that was necessary. */
  readonly start: Effect.Effect<boolean, unknown>
  readonly again: (timeoutMs: number) => Effect.Effect<unknown, unknown>
  readonly timeoutMs: number
  readonly nowMs: () => number
}

/**
 * Repeats the call until a handler has begun, or the timeout. The first start does not count against the timeout, as with
 * `register`. A process that ends after each message is started again for each of its callers.
 */
export const ensured = ({ again, first, name, nowMs, start, timeoutMs }: Ensured): Effect.Effect<unknown, unknown> => {
  let deadlineMs = nowMs() + timeoutMs
  let isStarted = false
  const late = (tries: number): Effect.Effect<never, CallError> => {
    const detail = `its process ended each time: ${tries} attempts within ${timeoutMs} ms`
    return Effect.fail(new CallError({ name, reason: "Stopped", detail }))
  }
  const startAgain = (tries: number): Effect.Effect<unknown, unknown> =>
    Effect.gen(function* () {
      if (tries > 0) {
        const pauseMs = Math.min(PAUSE_MAX_MS, PAUSE_MS * 2 ** Math.min(tries, 8))
        yield* Effect.sleep(yield* Random.nextIntBetween(1, pauseMs))
      }
      const sinceMs = nowMs()
      if (isStarted) {
        yield* Effect.timeoutOrElse(start, { duration: Math.max(0, deadlineMs - sinceMs), orElse: () => late(tries) })
      } else {
        isStarted = yield* Effect.provideService(start, IsAdmitted, true)
        deadlineMs += nowMs() - sinceMs
      }
      const leftMs = deadlineMs - nowMs()
      if (leftMs <= 0) return yield* late(tries + 1)
      return yield* attempt(again(leftMs), tries + 1)
    })
  const attempt = (call: Effect.Effect<unknown, unknown>, tries: number): Effect.Effect<unknown, unknown> =>
    Effect.catchIf(call, isUntaken, () => startAgain(tries))
  return attempt(first, 0)
}
