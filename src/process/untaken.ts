/**
 * Marks the errors of calls that no handler has begun: only such calls can be retried safely. The error of a handler never has
 * the mark, even if the handler got it from a call of its own.
 */
import { Exit } from "effect"
import { CallError, type CallFailure, Overloaded } from "../SwormError.ts"
import { errorOf } from "../util/done.ts"

const untaken = new WeakSet<object>()

/** Creates the error of a call that its process has refused, or for which there is no process. */
export const failedCall = (name: string, reason: CallFailure, detail: string): CallError => {
  const error = new CallError({ name, reason, detail })
  if (reason === "Stopped" || reason === "NotRegistered") untaken.add(error)
  return error
}

const shed = new WeakSet<object>()

/** Creates the reply to a call that would be too late. */
export const shedCall = (name: string, detail: string): Exit.Exit<never, CallError> => {
  const exit = Exit.fail(new Overloaded({ name, reason: "MailboxFull", detail }))
  shed.add(exit)
  return exit
}

export const wasShed = (exit: Exit.Exit<unknown, unknown>): boolean => shed.has(exit)

export const isUntaken = (error: unknown): error is CallError => error instanceof CallError && untaken.has(error)

/** Whether the call failed before a handler had begun. */
export const wasUntaken = (exit: Exit.Exit<unknown, unknown>): boolean => isUntaken(errorOf(exit))

/**
 * Returns the exit of a handler for its caller: an error without the interruptions that it has caused, and without the mark,
 * since the handler has begun.
 */
export const exitForCaller = (exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> => {
  const reasons = exit._tag === "Failure" ? exit.cause.reasons : []
  const failure = reasons.find(({ _tag }) => _tag === "Fail")
  if (failure?._tag !== "Fail") return exit
  const { error } = failure
  if (!isUntaken(error)) return failure === reasons[0] && !wasShed(exit) ? exit : Exit.fail(error)
  const { detail, name, reason } = error
  return Exit.fail(new CallError({ name, reason, detail }))
}
