/**
 * Fixes a response at the end of its turn. A response may contain objects of the state, which later turns can mutate while
 * the response waits for its commit.
 */
import { Exit, Predicate } from "effect"
import type { Message, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import type { EncodedResponse } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { areSame } from "../../protocol/wire/patches.ts"
import { orUndefined } from "../../util/orUndefined.ts"

export type HandlerExit = Exit.Exit<unknown, unknown>

/** Returns the bytes of a value, or `undefined` if the value doesn't fit its schema or can't be sent. */
const pack = (codec: PlainCodec, value: unknown): Uint8Array | undefined => {
  const encoded = codec.encode(value)
  try {
    return encoded._tag === "Success" ? msgpack.encode(encoded.value) : undefined
  } catch {
    // The caller learns of such a value where any response is checked.
    return undefined
  }
}

/** Copies an encoded response, since even that shares the values of `Schema.Json` and `Schema.Unknown` with the state. */
export const fixEncodedResponse = ([kind, value]: EncodedResponse): EncodedResponse => [
  kind,
  Predicate.isObjectKeyword(value) ? orUndefined(() => msgpack.decode(msgpack.encode(value))) ?? value : value
]

/**
 * Returns a function that yields the response as it is now, or `undefined` if the response can't change. Unless the
 * response has been mutated, that function yields the original, since messages within a node are passed by reference.
 * `isRecorded` says that the caller gets a result from `fixEncodedResponse`.
 */
export const fixResponse = (
  message: Message,
  exit: HandlerExit,
  isRecorded: boolean
): (() => HandlerExit) | undefined => {
  const isSuccess = exit._tag === "Success"
  const value = isSuccess ? exit.value : exit.cause.reasons.find((reason) => reason._tag === "Fail")?.error
  if (message.isStream || !Predicate.isObjectKeyword(value) || isRecorded && isSuccess) return undefined
  const codec = isSuccess ? message.success : message.error
  const bytes = pack(codec, value)
  if (bytes === undefined) return undefined
  return () => {
    const bytesNow = pack(codec, value)
    if (bytesNow !== undefined && areSame(bytes, bytesNow)) return exit
    const copy = codec.decode(msgpack.decode(bytes))
    if (copy._tag === "Failure") return Exit.die(copy.cause)
    return isSuccess ? copy : Exit.fail(copy.value)
  }
}
