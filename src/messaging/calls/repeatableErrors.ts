/**
 * Marks the errors of calls that have an idempotency key as safe to retry, even if the outcome of the call is unknown.
 */
import { HALF_DONE_DETAIL } from "../../process/messages/envelope.ts"
import { CallError, Repeatable, StoreUnavailable } from "../../SwormError.ts"
import { isDirectInstanceOf } from "../../util/registeredClasses.ts"

/** A `StoreUnavailable` that is also an instance of `Repeatable`. */
class KeyedStoreUnavailable extends StoreUnavailable {
  get isRepeatable(): boolean {
    return true
  }

  override get message(): string {
    return `${super.message}. Its message has a primary key: repeat it, and it is executed once`
  }
}

export const asRepeatable = (error: unknown): unknown => {
  // The error of a call that was only partly executed is not marked as safe to retry, because each retry would get the
  // same error.
  if (!(error instanceof CallError) || error.detail === HALF_DONE_DETAIL) return error
  if (error instanceof StoreUnavailable) return new KeyedStoreUnavailable(error)
  if (!isDirectInstanceOf(CallError, error)) return error
  const { reason } = error
  return reason === "OutcomeUnknown" || reason === "Timeout" ? new Repeatable(error) : error
}
