/**
 * Implements calls through `ensure`. Such a call registers its name if necessary, and is retried if the process stops
 * or is deleted before a handler has begun.
 */
import { Effect, Exit, Random } from "effect"
import type { Callee, EnsuredCallee } from "../../Dispatch.ts"
import { alreadyExecuted } from "../../process/messages/callIdentity.ts"
import { isUndeliveredCallError, notRun } from "../../process/messages/notRunErrors.ts"
import { HAS_SPENT_KEYS } from "../../protocol/rules/spentKeys.ts"
import { type CallError, StartFailed } from "../../SwormError.ts"
import {
  CurrentEnsuringCall,
  type EnsuringCall,
  IsForKey,
  type RegisterForCall,
  type UndecidedRegistration
} from "../../model/hosted/ensuringCall.ts"
import type { CallEffect } from "./localCall.ts"

const PAUSE_MIN_MS = 10
export const PAUSE_MAX_MS = 500

/** An early registration that ends before its request, such as for invalid args, says nothing about the name. */
const NOT_SENT: UndecidedRegistration = { reg: undefined, spentMs: 0, isAcknowledged: true }

/**
 * Returns a callee whose registration fails if the call's key is spent. `isSpent` is asked only after a host has reported that
 * the name has spent keys, so that the first call of any other name costs no further request.
 */
export const unlessKeyIsSpent = (
  callee: EnsuredCallee,
  isSpent: (host: string) => Effect.Effect<boolean>
): EnsuredCallee => ({
  ...callee,
  start: Effect.catch(Effect.provideService(callee.start, IsForKey, true), (error) => {
    if (!(error instanceof StartFailed && error.detail === HAS_SPENT_KEYS)) return Effect.fail(error)
    const fail: EnsuredCallee["start"] = Effect.fail(alreadyExecuted(callee.name))
    return Effect.flatMap(isSpent(error.node), (isFound) => isFound ? fail : callee.start)
  })
})

/**
 * Retries the call until a handler has begun or the timeout has passed. As with `register`, the first start doesn't
 * count against the timeout. A process that stops itself after each message is started again for each caller.
 * `failedAttempt` is an attempt that the caller has already made.
 */
export const callWithEnsure = (
  { name, start, sworm, timeoutMs }: EnsuredCallee,
  isRead: boolean,
  call: (callee: Callee) => CallEffect,
  nowMs: () => number,
  failedAttempt?: CallEffect,
  firstMs: number = nowMs()
): CallEffect => {
  let deadlineMs = firstMs + timeoutMs
  /**
   * The outcome of the first attempt to start the process. The outcome is saved here instead of being passed through
   * the call, which would mistake a start error for the error of a handler.
   */
  let firstStart: Exit.Exit<boolean, unknown> | undefined
  let undecided: UndecidedRegistration | undefined
  const register: RegisterForCall = (earlyTimeoutMs) => {
    const sinceMs = nowMs()
    const ensuringCall: EnsuringCall = {
      sworm,
      name,
      isRead,
      earlyTimeoutMs,
      undecided: earlyTimeoutMs === undefined ? undecided : NOT_SENT
    }
    return Effect.map(Effect.exit(Effect.provideService(start, CurrentEnsuringCall, ensuringCall)), (exit) => {
      undecided = earlyTimeoutMs === undefined ? undefined : ensuringCall.undecided
      if (undecided?.isAcknowledged !== false) deadlineMs += nowMs() - sinceMs
      if (undecided !== undefined) return undecided
      firstStart = exit
      return Exit.isSuccess(exit)
    })
  }
  /**
   * Fails a call that has run out of time. If the call's only attempt did not find the name, the error is `Timeout`.
   * Otherwise the error is `Stopped`, since the process has stopped before each attempt was handled.
   */
  const failOutOfTime = (attempts: number, { code, detail }: CallError): Effect.Effect<never, CallError> => {
    if (attempts === 1 && code === "NotRegistered") {
      return Effect.fail(notRun(name, "Timeout", `its process was not found within ${timeoutMs} ms`))
    }
    const stoppedDetail = `its process ended each time within ${timeoutMs} ms (attempts: ${attempts})`
    return Effect.fail(
      notRun(name, "Stopped", detail === "" ? stoppedDetail : `${stoppedDetail}. The last cause: ${detail}`)
    )
  }
  const startAgain = (tries: number, rejection: CallError): CallEffect =>
    Effect.gen(function* () {
      const isStarted = firstStart !== undefined && (yield* firstStart)
      if (tries > 0) {
        const pauseMs = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** Math.min(tries, 8))
        yield* Effect.sleep(yield* Random.nextIntBetween(1, pauseMs))
      }
      if (isStarted) {
        yield* Effect.timeoutOrElse(start, {
          duration: Math.max(0, deadlineMs - nowMs()),
          orElse: () => failOutOfTime(tries + 1, rejection)
        })
      } else if (!(yield* register())) return yield* firstStart!
      const remainingMs = deadlineMs - nowMs()
      if (remainingMs <= 0) return yield* failOutOfTime(tries + 1, rejection)
      return yield* attempt(call({ sworm, name, timeoutMs: remainingMs }), tries + 1)
    })
  const attempt = (pendingCall: CallEffect, tries: number) =>
    Effect.catchIf(pendingCall, isUndeliveredCallError, (rejection) => startAgain(tries, rejection))
  return attempt(failedAttempt ?? call({ sworm, name, timeoutMs, register }), 0)
}
