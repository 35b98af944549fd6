/** `CallError` and the web client's `Unreachable` promise with `mayHaveRun: false` that no handler has begun a call. */

/**
 * The key of the method by which an error with `mayHaveRun: false` creates its counterpart with `mayHaveRun: true`. All
 * copies of Sworm in a program share this symbol.
 */
export const withMayHaveRun: unique symbol = /* @__PURE__ */ Symbol.for("sworm/withMayHaveRun")

interface CallOutcomeError<E> {
  readonly mayHaveRun: boolean
  [withMayHaveRun](): E
}

/**
 * Whether an error guarantees that no handler has begun the call. A program's own error never does, even if it has the
 * same tag and fields.
 */
export const hasNotRun = (error: unknown): boolean =>
  withMayHaveRun in Object(error) && (error as CallOutcomeError<unknown>).mayHaveRun === false

/**
 * Returns the error with `mayHaveRun: true`. The result is a copy, since the original error is still correct for its
 * own attempt.
 */
export const asMayHaveRun = <E>(error: E): E =>
  hasNotRun(error) ? (error as CallOutcomeError<E>)[withMayHaveRun]() : error

/** Ends the detail of a `CallError` that is the remembered response of a key, and that a retry therefore can't overcome. */
export const REMEMBERED_NOTE =
  "The key of the call remembers this error, so a retry gets it again. Check what the call has done before you use a new key"

/** Whether the code of a `CallError` says that no response has arrived, so that a retry may get one. */
export const isUnanswered = (code: string): boolean =>
  code === "Timeout" || code === "StoreUnavailable" || code === "StateUnreachable" || code === "OutcomeUnknown"
