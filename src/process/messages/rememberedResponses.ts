/** Converts the exit of a keyed handler to the response that its process remembers, and back. */
import { Cause, Exit } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import type { PlainResponse } from "../../protocol/rules/responseCache.ts"
import { CALL_ERROR, FAILURE, SUCCESS } from "../../protocol/wire/callFrames.ts"
import { type CallCode, CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { callError, HALF_DONE_DETAIL } from "./envelope.ts"

type KeyedExit = Exit.Exit<unknown, unknown>

export const unsendableResponse = (reason: string): PlainResponse => [
  CALL_ERROR,
  `it was executed before, and its answer can't be sent: ${reason}`
]

export const TOO_LARGE_RESPONSE: PlainResponse = [
  CALL_ERROR,
  "it was executed before, and its answer is too large to be remembered"
]

export const HALF_DONE_RESPONSE: PlainResponse = [CALL_ERROR, HALF_DONE_DETAIL]

/**
 * Encodes the response to remember. Returns `undefined` if a retry should run the handler again: it has crashed, was
 * interrupted, or has failed with a `CallError` while `hadEffect` is false.
 */
export const encodeResponse = (
  { error, success }: Message,
  exit: KeyedExit,
  hadEffect: () => boolean
): PlainResponse | undefined => {
  if (exit._tag === "Success") {
    const encoded = success.encode(exit.value)
    // A result that can't be encoded is remembered as an error, since the handler must not run again.
    return encoded._tag === "Success" ? [SUCCESS, encoded.value] : unsendableResponse(describe(encoded))
  }
  const failure = Cause.hasDies(exit.cause) ? undefined : exit.cause.reasons.find(Cause.isFailReason)
  if (failure === undefined || (failure.error instanceof CallError && !hadEffect())) return undefined
  const encoded = error.encode(failure.error)
  if (encoded._tag === "Success") return [FAILURE, encoded.value]
  // An error may be undeclared, or fail a check of its schema. Its turn still commits, so a response has to be remembered.
  return failure.error instanceof CallError
    ? [CALL_ERROR, [failure.error.name, failure.error.code, failure.error.detail]]
    : unsendableResponse(describe(encoded))
}

export const decodeResponse = (
  process: { readonly name: string },
  message: Message,
  [kind, value]: PlainResponse
): KeyedExit => {
  if (kind === CALL_ERROR && Array.isArray(value)) {
    const [name, code, detail] = value as [string, CallCode, string]
    return callError({ name }, code, detail)
  }
  if (kind === CALL_ERROR) {
    return callError(process, value === HALF_DONE_DETAIL ? "OutcomeUnknown" : "Encoding", String(value))
  }
  const decoded = (kind === SUCCESS ? message.success : message.error).decode(value)
  if (decoded._tag === "Failure") return callError(process, "Encoding", describe(decoded))
  return kind === SUCCESS ? decoded : Exit.fail(decoded.value)
}
