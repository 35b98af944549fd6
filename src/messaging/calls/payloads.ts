/** Payloads of calls and casts, as frames carry them. */
import { Exit } from "effect"
import { exceedsFrame } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { weigh } from "../../protocol/wire/weigh.ts"
import type { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { OutgoingCall } from "./localCall.ts"
import { notRun } from "../../process/untaken.ts"

/** Space in a frame for everything besides the payload. */
const HEADER = 4096

/** A call or a cast, as its sender makes it. */
export type CallOrCast = Pick<OutgoingCall, "headers" | "message" | "payload" | "span">

type EncodedPayload = Exit.Success<unknown> | Exit.Failure<never, CallError>

/** Encodes a payload, and checks that it fits a frame together with the headers. */
export const encodePayload = (name: string, sent: CallOrCast, maxFrameBytes: number): EncodedPayload => {
  const { headers, message, payload } = sent
  const encoded = message.payload.encode(payload)
  if (encoded._tag === "Failure") return failed(name, describe(encoded))
  // text takes at most three times its length, so only larger payloads are measured
  const whole = headers === undefined ? encoded.value : [encoded.value, { ...headers }]
  const bytes = weigh(whole) * 3 < maxFrameBytes ? 0 : msgpack.encode(whole).byteLength + HEADER
  if (bytes < maxFrameBytes) return encoded as Exit.Success<unknown>
  const what = headers === undefined ? "the payload is" : "the payload and its headers are"
  return failed(name, exceedsFrame(what, bytes, maxFrameBytes))
}

const failed = (name: string, detail: string): EncodedPayload =>
  Exit.fail(notRun(name, "Encoding", detail)) as Exit.Failure<never, CallError>
