/**
 * Marks the errors of calls that have an idempotency key as safe to retry, even if the outcome of the call is unknown.
 */
import { HALF_DONE_DETAIL } from "../../process/messages/envelope.ts"
import { isUnanswered } from "../../protocol/rules/mayHaveRun.ts"
import { CallError } from "../../SwormError.ts"
import { isDirectInstanceOf } from "../../util/registeredClasses.ts"

export const asRepeatable = (error: unknown): unknown => {
  // An instance of a program's own subclass comes from the handler, and must reach the caller unchanged.
  if (!(error instanceof CallError) || !isDirectInstanceOf(CallError, error)) return error
  const { code, detail, name } = error
  // The error of a call that was only partly executed is not marked as safe to retry, because each retry would get the
  // same error.
  if (!isUnanswered(code) || detail === HALF_DONE_DETAIL) return error
  return new CallError({ name, code, detail, isRepeatable: true })
}
