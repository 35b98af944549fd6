/** Converts between the typed values of `self.send` and `returned`, and the bytes of a stored send. */
import { Exit } from "effect"
import type { HostedReceiver, HostedType, Message, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { describeInvalidPayload } from "../../model/schemas/errorMessages.ts"
import { checkName } from "../../model/hosted/nameLimit.ts"
import type { SendArguments } from "../../process/owner.ts"
import { bytesOfSend, MAX_SEND_BYTES, type SendRejection, type StoredSend } from "./rules.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { nestingOf } from "../../protocol/wire/depthLimit.ts"
import { InvalidInput } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { catchAsFailure } from "../../util/effect/exits.ts"
import * as Known from "../../util/options/knownOptions.ts"
import { checkedOptions } from "../../util/options/checks.ts"

export const toBytes = (codec: PlainCodec, value: unknown): Exit.Exit<Uint8Array, unknown> => {
  const encoded = codec.encode(value)
  if (encoded._tag === "Failure") return Exit.failCause(encoded.cause)
  return catchAsFailure(() => Exit.succeed(new Uint8Array(msgpack.encode(encoded.value))))
}

/** A stored value, and the plain data from which it was decoded. */
interface Decoded {
  readonly value: unknown
  readonly encoded: unknown
}

export const decodeBytes = (codec: PlainCodec, bytes: Uint8Array): Exit.Exit<Decoded, unknown> =>
  catchAsFailure(() => {
    // The bytes are copied, because the decoded value may share them, and a handler may mutate that value.
    const encoded = msgpack.decode(new Uint8Array(bytes))
    return Exit.map(codec.decode(encoded), (value) => ({ value, encoded }))
  })

export const fromBytes = (codec: PlainCodec, bytes: Uint8Array): Exit.Exit<unknown, unknown> =>
  Exit.map(decodeBytes(codec, bytes), ({ value }) => value)

export const invalidSend = (detail: string): InvalidInput => new InvalidInput({ what: "send", detail })

const bytesOrThrow = (codec: PlainCodec, value: unknown): Uint8Array => {
  const bytes = toBytes(codec, value)
  if (bytes._tag === "Failure") throw invalidSend(describe(bytes))
  return bytes.value
}

const receiverOf = ({ name, receivers = [] }: HostedType, to: SendArguments["to"]): HostedReceiver => {
  const [type, sworm] = "sworm" in to ? [to.type.name, to.sworm] : [to.name, undefined]
  const matches = receivers.filter((candidate) =>
    candidate.type.name === type && (sworm === undefined || candidate.sworm === sworm)
  )
  if (matches.length === 1) return matches[0]!
  throw invalidSend(
    matches.length === 0
      ? `"${name}" doesn't declare "${type}". Add it to its Sends.from`
      : `"${name}" sends to "${type}" of several sworms. Name one by its receiver(${type})`
  )
}

const payloadOf = (message: Message, input: unknown): unknown => {
  try {
    return message.make(input)
  } catch (error) {
    throw invalidSend(describeInvalidPayload(message, input, error))
  }
}

/** Encodes the key of a receiver as its name. Throws `InvalidInput` if no process can have that name. */
export const nameOfReceiver = ({ nameOf }: HostedReceiver, key: unknown): string => {
  const name = nameOf(key)
  const nameError = checkName("name of a receiver", name)
  if (nameError !== undefined) throw nameError
  return name
}

type EncodedSend = Omit<StoredSend, "series" | "number" | "pinned" | "span">

/**
 * Encodes the arguments of `self.send`. Throws `InvalidInput` if they can't be sent, since that is a bug in the
 * program.
 */
export const encodeSend = (sender: HostedType, request: SendArguments): EncodedSend =>
  encodeSendTo(receiverOf(sender, request.to), request)

export const encodeSendTo = (
  receiver: HostedReceiver,
  { key, options, payload: input, tag }: Omit<SendArguments, "to">
): EncodedSend => {
  const { sworm, type } = receiver
  const message = type.messages.get(tag)
  if (message === undefined) throw invalidSend(`"${type.name}" has no message "${tag}"`)
  if (message.isStream || message.isRead === true) throw invalidSend(`"${tag}" only reads or streams. Call it instead`)
  const name = nameOfReceiver(receiver, key)
  const payload = payloadOf(message, input)
  const nestingProblem = nestingOf(payload)
  if (nestingProblem !== undefined) throw invalidSend(`its payload ${nestingProblem}`)
  checkedOptions("send", Known.send, options)
  const start = options?.start === undefined
    ? undefined
    : { args: bytesOrThrow(type.args, options.start), restart: type.options.restart }
  const send = { sworm, name, type: type.name, tag, payload: bytesOrThrow(message.payload, payload), start }
  const bytes = bytesOfSend(send)
  if (bytes > MAX_SEND_BYTES) throw invalidSend(`"${tag}" takes ${bytes} bytes; ${MAX_SEND_BYTES} are allowed`)
  return send
}

/** A send that has come back: the argument of `returned`, and the message with its encoded payload. */
interface DecodedReturn {
  readonly returned: unknown
  readonly message: Message
  readonly encoded: unknown
}

/** Decodes a send for the `returned` handler. Fails with the reason if this version of the program can't decode it. */
export const decodeReturned = (
  { receivers = [] }: HostedType,
  { name, payload: bytes, sworm, tag, type }: StoredSend,
  { detail, error: errorBytes, reason }: SendRejection,
  isEnding: boolean
): Exit.Exit<DecodedReturn, unknown> => {
  const receiver = receivers.find((candidate) => candidate.sworm === sworm && candidate.type.name === type)
  const message = receiver?.type.messages.get(tag)
  if (message === undefined) return Exit.fail(`this program declares no send of "${tag}" to "${type}"`)
  const decoded = decodeBytes(message.payload, bytes)
  if (decoded._tag === "Failure") return Exit.failCause(decoded.cause)
  const { encoded, value: payload } = decoded.value
  const error = errorBytes === undefined ? undefined : fromBytes(message.error, errorBytes)
  if (error?._tag === "Failure") return Exit.failCause(error.cause)
  return catchAsFailure(() => {
    const returned = { sworm, type, name: receiver!.keyOf(name), tag, payload, reason, detail, isEnding }
    return Exit.succeed({
      returned: error === undefined ? returned : { ...returned, error: error.value },
      message,
      encoded
    })
  })
}
