/** Calls by `ensure`: they register a name that they don't find, and are repeated if its process ends before a handler has begun. */
import { Context, Effect, Exit, Random } from "effect"
import type { Callee, EnsuredCallee } from "../../Dispatch.ts"
import type { CallError } from "../../SwormError.ts"
import { isUntaken, notRun } from "../../process/untaken.ts"
import type { CallEffect } from "./localCall.ts"

const PAUSE_MS = 10
export const PAUSE_MAX_MS = 500

/** Set for the registration of a call. An overloaded store refuses the look-up before it, and then lets the call finish. */
export const IsAdmitted: Context.Reference<boolean> = Context.Reference("sworm/IsAdmitted", {
  defaultValue: () => false
})

/**
 * Repeats the call until a handler has begun, or the timeout. The first start does not count against the timeout, as with
 * `register`. A process that ends after each message is started again for each of its callers. `first`: a failed attempt.
 */
export const ensured = (
  { name, start, sworm, timeoutMs }: EnsuredCallee,
  call: (callee: Callee) => CallEffect,
  nowMs: () => number,
  first?: CallEffect,
  firstMs: number = nowMs()
): CallEffect => {
  let deadlineMs = firstMs + timeoutMs
  /** The outcome of the first start. Its error goes past the call, which would take it for that of a handler. */
  let started: Exit.Exit<boolean, unknown> | undefined
  const register = Effect.suspend(() => {
    const sinceMs = nowMs()
    return Effect.map(Effect.exit(Effect.provideService(start, IsAdmitted, true)), (exit) => {
      started = exit
      deadlineMs += nowMs() - sinceMs
      return Exit.isSuccess(exit)
    })
  })
  /** Fails a call whose time is over. If its only attempt has not found the name, no process has ended. */
  const late = (attempts: number, { detail, reason }: CallError): Effect.Effect<never, CallError> => {
    if (attempts === 1 && reason === "NotRegistered") {
      return Effect.fail(notRun(name, "Timeout", `its process was not found within ${timeoutMs} ms`))
    }
    const ended = `its process ended each time within ${timeoutMs} ms (attempts: ${attempts})`
    return Effect.fail(notRun(name, "Stopped", detail === "" ? ended : `${ended}. The last cause: ${detail}`))
  }
  const startAgain = (tries: number, refusal: CallError): CallEffect =>
    Effect.gen(function* () {
      const isStarted = started !== undefined && (yield* started)
      if (tries > 0) {
        const pauseMs = Math.min(PAUSE_MAX_MS, PAUSE_MS * 2 ** Math.min(tries, 8))
        yield* Effect.sleep(yield* Random.nextIntBetween(1, pauseMs))
      }
      if (isStarted) {
        yield* Effect.timeoutOrElse(start, {
          duration: Math.max(0, deadlineMs - nowMs()),
          orElse: () => late(tries + 1, refusal)
        })
      } else if (!(yield* register)) return yield* started!
      const leftMs = deadlineMs - nowMs()
      if (leftMs <= 0) return yield* late(tries + 1, refusal)
      return yield* attempt(call({ sworm, name, timeoutMs: leftMs }), tries + 1)
    })
  const attempt = (one: CallEffect, tries: number) =>
    Effect.catchIf(one, isUntaken, (refusal) => startAgain(tries, refusal))
  return attempt(first ?? call({ sworm, name, timeoutMs, register }), 0)
}
