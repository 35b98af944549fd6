/**
 * The errors of calls that no handler has begun, which have `mayHaveRun: false`. The error of a handler never has
 * `mayHaveRun: false`, even if the handler got the error from a call of its own.
 */
import { Exit } from "effect"
import { asMayHaveRun } from "../../protocol/rules/mayHaveRun.ts"
import { type CallCode, CallError } from "../../SwormError.ts"
import { errorOf } from "../../util/effect/exits.ts"

type CallOutcome = Exit.Exit<unknown, unknown>

/** Creates the error of a call that is rejected before a handler has begun. */
export const notRun = (name: string, code: CallCode, detail: string): CallError =>
  new CallError({ name, code, detail, mayHaveRun: false })

/** Creates the reply to a call that is rejected because it would miss its deadline. */
export const shedCall = (name: string, detail: string): Exit.Exit<never, CallError> =>
  Exit.fail(new CallError({ name, code: "Overloaded", detail, mayHaveRun: false }))

/** Whether a call was rejected for overload, before its handler began. */
export const wasShed = (exit: CallOutcome): boolean => {
  const error = errorOf(exit)
  return error instanceof CallError && error.code === "Overloaded" && !error.mayHaveRun
}

/**
 * Whether a call has failed before any handler began, because the process wasn't there, so that the caller may look it
 * up again.
 */
export const isUndeliveredCallError = (error: unknown): error is CallError =>
  error instanceof CallError && !error.mayHaveRun && (error.code === "Stopped" || error.code === "NotRegistered")

/** Whether a call has failed before any handler began, because the process wasn't there. */
export const wasCallUndelivered = (exit: CallOutcome): boolean => isUndeliveredCallError(errorOf(exit))

/**
 * Converts an error that the user's code passes on to its own caller. A nested call may be safe to retry while the
 * outer call is not.
 */
export const errorForCaller = (error: unknown): unknown =>
  error instanceof CallError && error.isRepeatable ? new CallError(error) : asMayHaveRun(error)

/**
 * Returns the exit of a handler as its caller gets it: the first error, without the interruptions that this error has
 * caused. Only the error `refusal` (see `Envelope.refusal`) may say that no handler has run.
 */
export const exitForCaller = (exit: CallOutcome, refusal: CallError | undefined): CallOutcome => {
  if (exit._tag === "Success") return exit
  const { reasons } = exit.cause
  const failure = reasons.find(({ _tag }) => _tag === "Fail")
  if (failure?._tag !== "Fail") return exit
  const error = failure.error === refusal ? refusal : errorForCaller(failure.error)
  return error === failure.error && failure === reasons[0] ? exit : Exit.fail(error)
}
