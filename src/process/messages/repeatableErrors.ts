/** Tells the errors of keyed calls that a retry may overcome from those that it would get again. */
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { hasKeyValue } from "../../model/schemas/idempotencyKey.ts"
import { isUnanswered, REMEMBERED_NOTE } from "../../protocol/rules/mayHaveRun.ts"
import { CallError } from "../../SwormError.ts"
import { isDirectInstanceOf } from "../../util/registeredClasses.ts"
import { HALF_DONE_DETAIL } from "./envelope.ts"

/** Whether each retry of a keyed call gets this error again. */
export const isRemembered = ({ detail }: CallError): boolean =>
  detail.endsWith(REMEMBERED_NOTE) || detail === HALF_DONE_DETAIL

/** An instance of a program's own subclass comes from the handler, and must reach the caller unchanged. */
const looksUnanswered = (error: unknown): error is CallError =>
  error instanceof CallError && isDirectInstanceOf(CallError, error) && isUnanswered(error.code) && !isRemembered(error)

/** Marks the error of a call as safe to retry if the call has a key, even though its outcome is unknown. */
export const asRepeatable = (error: unknown, message: Message, payload: unknown): unknown => {
  if (message.hasKey !== true || !looksUnanswered(error) || !hasKeyValue(payload)) return error
  const { code, detail, name } = error
  return new CallError({ name, code, detail, isRepeatable: true })
}

/** Marks a handler's error that has become the response of its key, so that no caller takes it for a lost response. */
export const asRemembered = (error: unknown): unknown => {
  if (!looksUnanswered(error)) return error
  const { code, detail, name } = error
  return new CallError({ name, code, detail: detail === "" ? REMEMBERED_NOTE : `${detail}. ${REMEMBERED_NOTE}` })
}
