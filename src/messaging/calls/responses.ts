/** Responses to calls, as frames carry them. */
import { Exit } from "effect"
import { msgpack } from "../../protocol/wire/codec.ts"
import * as Frame from "../../protocol/wire/callFrames.ts"
import { CallError, type CallFailure, Forbidden, KeyReused, Overloaded, StoreUnavailable } from "../../SwormError.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { errorOf } from "../../util/done.ts"

/** Encodes a response frame. A value that passed its schema may still not be encodable: a cycle, a symbol. */
export const encodeReply = (seq: number, kind: number, value: unknown): Uint8Array => {
  try {
    return msgpack.encode([Frame.REPLY, seq, kind, value])
  } catch (error) {
    return msgpack.encode([Frame.REPLY, seq, Frame.CALL_ERROR, ["Encoding", String(error)]])
  }
}

const responseOf = (kind: number, encoded: Exit.Exit<unknown, unknown>): Frame.EncodedResponse =>
  encoded._tag === "Success" ? [kind, encoded.value] : [Frame.CALL_ERROR, ["Encoding", describe(encoded)]]

/** Encodes the outcome of a call by the schemas of its message. */
export const encodeExit = (
  name: string,
  message: Message,
  exit: Exit.Exit<unknown, unknown>
): Frame.EncodedResponse => {
  if (Exit.isSuccess(exit)) {
    if (message.isStream) return [Frame.SUCCESS, null]
    return responseOf(Frame.SUCCESS, message.success.encode(exit.value))
  }
  // a defect in a stream: those of handlers have become failures of the process
  if (exit.cause.reasons[0]?._tag === "Die") return [Frame.CALL_ERROR, ["Crashed", describe(exit)]]
  const error = errorOf(exit)
  if (error instanceof CallError && (error.name === name || error.name === "")) {
    const { detail, reason } = error
    if (error instanceof Overloaded && error.name === name) return Frame.refusal(detail)
    if (error instanceof KeyReused && error.name === name) return [Frame.CALL_ERROR, [reason, detail, Frame.KEY_REUSED]]
    return [Frame.CALL_ERROR, [reason, detail, ...error instanceof StoreUnavailable ? [Frame.STORE_UNAVAILABLE] : []]]
  }
  return responseOf(Frame.FAILURE, message.error.encode(error))
}

/** The error of a call whose value a schema has refused. */
export const encodingError = (name: string, refusal: Exit.Exit<unknown, unknown>): CallError =>
  new CallError({ name, reason: "Encoding", detail: describe(refusal) })

/** Decodes a response. */
export const readAnswer = (
  name: string,
  message: Message,
  answer: Frame.ReceivedAnswer
): Exit.Exit<unknown, unknown> => {
  if (answer.kind === Frame.CALL_ERROR) {
    const [reason, detail, kind] = answer.value as [CallFailure, string, string?]
    if (kind === Frame.OVERLOADED) return Exit.fail(new Overloaded({ name, reason, detail }))
    if (kind === Frame.KEY_REUSED) return Exit.fail(new KeyReused({ name, reason, detail }))
    if (kind === Frame.STORE_UNAVAILABLE) return Exit.fail(new StoreUnavailable({ name, reason, detail }))
    if (kind === Frame.FORBIDDEN) return Exit.fail(new Forbidden({ name, reason, detail }))
    return Exit.fail(new CallError({ name, reason, detail }))
  }
  const decoded = (answer.kind === Frame.SUCCESS ? message.success : message.error).decode(answer.value)
  if (decoded._tag === "Failure") return Exit.fail(encodingError(name, decoded))
  return answer.kind === Frame.SUCCESS ? decoded : Exit.fail(decoded.value)
}
