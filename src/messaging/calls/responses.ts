/** Responses to calls, as frames carry them. */
import { Exit } from "effect"
import { msgpack } from "../../protocol/wire/codec.ts"
import {
  CALL_ERROR,
  FAILURE,
  FORBIDDEN,
  KEY_REUSED,
  OVERLOADED,
  refusal,
  REPLY,
  STORE_UNAVAILABLE,
  SUCCESS
} from "../../protocol/wire/callFrames.ts"
import { CallError, type CallFailure, Forbidden, KeyReused, Overloaded, StoreUnavailable } from "../../SwormError.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { errorOf } from "../../util/done.ts"

export type EncodedResponse = readonly [kind: number, value: unknown]

export const TOO_LARGE = "the reply could not be sent: is it larger than a frame?"

/** Encodes a response frame. A value that passed its schema may still not be encodable: a cycle, a symbol. */
export const encodeReply = (seq: number, kind: number, value: unknown): Uint8Array => {
  try {
    return msgpack.encode([REPLY, seq, kind, value])
  } catch (error) {
    return msgpack.encode([REPLY, seq, CALL_ERROR, ["Encoding", String(error)]])
  }
}

/** Encodes the outcome of a call by the schemas of its message. */
export const encodeExit = (name: string, message: Message, exit: Exit.Exit<unknown, unknown>): EncodedResponse => {
  if (Exit.isSuccess(exit)) {
    if (message.isStream) return [SUCCESS, null]
    const encoded = message.success.encode(exit.value)
    return encoded._tag === "Success" ? [SUCCESS, encoded.value] : [CALL_ERROR, ["Encoding", describe(encoded)]]
  }
  // a defect in a stream: those of handlers have become failures of the process
  if (exit.cause.reasons[0]?._tag === "Die") return [CALL_ERROR, ["Crashed", describe(exit)]]
  const error = errorOf(exit)
  if (error instanceof Overloaded && error.name === name) return refusal(error.detail)
  if (error instanceof KeyReused && error.name === name) return [CALL_ERROR, [error.reason, error.detail, KEY_REUSED]]
  if (error instanceof CallError && (error.name === name || error.name === "")) {
    return [CALL_ERROR, [error.reason, error.detail, ...error instanceof StoreUnavailable ? [STORE_UNAVAILABLE] : []]]
  }
  const encoded = message.error.encode(error)
  return encoded._tag === "Success" ? [FAILURE, encoded.value] : [CALL_ERROR, ["Encoding", describe(encoded)]]
}

/** Decodes a response. */
export const readAnswer = (
  name: string,
  message: Message,
  answer: { readonly kind: number; readonly value: unknown }
): Exit.Exit<unknown, unknown> => {
  if (answer.kind === CALL_ERROR) {
    const [reason, detail, kind] = answer.value as [CallFailure, string, string?]
    if (kind === OVERLOADED) return Exit.fail(new Overloaded({ name, reason, detail }))
    if (kind === KEY_REUSED) return Exit.fail(new KeyReused({ name, reason, detail }))
    if (kind === STORE_UNAVAILABLE) return Exit.fail(new StoreUnavailable({ name, reason, detail }))
    if (kind === FORBIDDEN) return Exit.fail(new Forbidden({ name, reason, detail }))
    return Exit.fail(new CallError({ name, reason, detail }))
  }
  const decoded = (answer.kind === SUCCESS ? message.success : message.error).decode(answer.value)
  if (decoded._tag === "Failure") {
    return Exit.fail(new CallError({ name, reason: "Encoding", detail: describe(decoded) }))
  }
  return answer.kind === SUCCESS ? decoded : Exit.fail(decoded.value)
}
