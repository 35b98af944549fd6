/** Payloads of calls and casts, as handlers get them and as frames carry them. */
import { Exit } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { describeInvalidPayload } from "../../model/schemas/errorMessages.ts"
import { copyValue } from "../../process/messages/copiedValues.ts"
import { notRun } from "../../process/messages/notRunErrors.ts"
import { exceedsFrame } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
import type { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { OutgoingCall } from "./localCall.ts"

/** The space in a frame for everything besides the payload. */
const HEADER_BYTES = 4096

/** A call or a cast, as its sender makes it. */
export type CallOrCast = Pick<OutgoingCall, "headers" | "message" | "payload" | "span">

type CheckedPayload = Exit.Success<unknown, never> | Exit.Failure<never, CallError>

/** Validates the input of a call or a cast, and copies it, so that the sender may change its objects afterwards. */
export const makePayload = (name: string, message: Message, input: unknown): CheckedPayload => {
  try {
    const copy = copyValue(message.payload, message.isComplete?.(input) === true ? input : message.make(input))
    return copy._tag === "Success" ? copy as Exit.Success<unknown> : encodingFailure(name, describe(copy))
  } catch (error) {
    return encodingFailure(name, describeInvalidPayload(message, input, error))
  }
}

/** Encodes a payload, and checks that it fits a frame together with the headers. */
export const encodePayload = (name: string, outgoing: CallOrCast, maxFrameBytes: number): CheckedPayload => {
  const { headers, message, payload } = outgoing
  const encoded = message.payload.encode(payload)
  if (encoded._tag === "Failure") return encodingFailure(name, describe(encoded))
  // UTF-8 needs at most three bytes for each code unit, so a payload below a third of the limit need not be measured
  // exactly.
  const content = headers === undefined ? encoded.value : [encoded.value, { ...headers }]
  const bytes = estimateBytes(content) * 3 < maxFrameBytes ? 0 : msgpack.encode(content).byteLength + HEADER_BYTES
  if (bytes < maxFrameBytes) return encoded as Exit.Success<unknown>
  const what = headers === undefined ? "the payload is" : "the payload and its headers are"
  return encodingFailure(name, exceedsFrame(what, bytes, maxFrameBytes))
}

const encodingFailure = (name: string, detail: string): CheckedPayload =>
  Exit.fail(notRun(name, "Encoding", detail)) as Exit.Failure<never, CallError>
