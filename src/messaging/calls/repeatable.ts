/** Errors of calls whose message has a key: they say that the call can be repeated, if its outcome is unknown. */
import { CallError, Repeatable, StoreUnavailable } from "../../SwormError.ts"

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
  if (!(error instanceof CallError)) return error
  const { detail, name, reason } = error
  if (error instanceof StoreUnavailable) return new KeyedStoreUnavailable({ name, reason, detail })
  if (error.constructor !== CallError) return error
  return reason === "OutcomeUnknown" || reason === "Timeout" ? new Repeatable({ name, reason, detail }) : error
}
