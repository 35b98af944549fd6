/** Responses to calls, as frames carry them. */
import { Exit } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { UNDECLARED_ERROR } from "../../process/messages/copiedValues.ts"
import * as Frame from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { type CallCode, CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { errorOf } from "../../util/effect/exits.ts"

/**
 * Encodes a response frame. A value that passed its schema may still fail to encode, for example if it contains a cycle
 * or a symbol.
 */
export const encodeReply = (seq: number, kind: number, value: unknown): Uint8Array => {
  try {
    return msgpack.encode([Frame.REPLY, seq, kind, value])
  } catch (error) {
    return msgpack.encode([Frame.REPLY, seq, Frame.CALL_ERROR, ["Encoding", String(error)]])
  }
}

const responseOf = (kind: number, encoded: Exit.Exit<unknown, unknown>, advice = ""): Frame.EncodedResponse =>
  encoded._tag === "Success" ? [kind, encoded.value] : [Frame.CALL_ERROR, ["Encoding", describe(encoded) + advice]]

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
  // Only a stream can end with a defect here, because the defect of a handler has already become a failure of the
  // process.
  if (exit.cause.reasons[0]?._tag === "Die") return [Frame.CALL_ERROR, ["Crashed", describe(exit)]]
  const error = errorOf(exit)
  if (error instanceof CallError && (error.name === name || error.name === "")) {
    const { code, detail, mayHaveRun } = error
    return mayHaveRun ? [Frame.CALL_ERROR, [code, detail]] : Frame.notRunResponse(code, detail)
  }
  return responseOf(Frame.FAILURE, message.error.encode(error), UNDECLARED_ERROR)
}

/**
 * Returns a log message if `encodeExit` has replaced a handler's error. The response itself lacks the original
 * error, which may contain data that the caller must not see.
 */
export const describeUndeclaredError = (
  [kind, value]: Frame.EncodedResponse,
  exit: Exit.Exit<unknown, unknown>
): string | undefined => {
  const [, detail] = kind === Frame.CALL_ERROR ? value as Frame.ErrorValue : []
  return detail?.endsWith(UNDECLARED_ERROR) ? `${detail}: ${describe(exit)}` : undefined
}

/** The error of a call whose value a schema has rejected. */
export const encodingError = (name: string, failure: Exit.Exit<unknown, unknown>): CallError =>
  new CallError({ name, code: "Encoding", detail: describe(failure) })

/** Decodes a response. */
export const decodeResponse = (
  name: string,
  message: Message,
  response: Frame.ReceivedResponse
): Exit.Exit<unknown, unknown> => {
  if (response.kind === Frame.CALL_ERROR) {
    const [code, detail, mayHaveRun] = response.value as Frame.ErrorValue<CallCode>
    return Exit.fail(new CallError({ name, code, detail, mayHaveRun: mayHaveRun !== false }))
  }
  const decoded = (response.kind === Frame.SUCCESS ? message.success : message.error).decode(response.value)
  if (decoded._tag === "Failure") return Exit.fail(encodingError(name, decoded))
  return response.kind === Frame.SUCCESS ? decoded : Exit.fail(decoded.value)
}
