/** Payloads of calls and casts, as frames carry them. */
import { Exit } from "effect"
import type { Headers } from "effect/http"
import type { Message } from "../../model/hosted/hosted.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { weigh } from "../../protocol/wire/weigh.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"

/** Space in a frame for everything besides the payload. */
const HEADER = 4096

export type EncodedPayload = Exit.Success<unknown> | Exit.Failure<never, CallError>

/** Encodes a payload, and checks that it fits a frame together with the headers. */
export const encodePayload = (
  name: string,
  message: Message,
  payload: unknown,
  headers: Headers.Headers | undefined,
  maxFrameBytes: number
): EncodedPayload => {
  const encoded = message.payload.encode(payload)
  if (encoded._tag === "Failure") return failed(name, describe(encoded))
  // text takes at most three times its length, so only larger payloads are measured
  const sent = headers === undefined ? encoded.value : [encoded.value, { ...headers }]
  if (weigh(sent) * 3 < maxFrameBytes || msgpack.encode(sent).byteLength + HEADER < maxFrameBytes) {
    return encoded as Exit.Success<unknown>
  }
  const what = headers === undefined ? "the payload is" : "the payload and its headers are"
  return failed(name, `${what} larger than a frame (${maxFrameBytes} bytes)`)
}

const failed = (name: string, detail: string): EncodedPayload =>
  Exit.fail(new CallError({ name, reason: "Encoding", detail })) as Exit.Failure<never, CallError>
