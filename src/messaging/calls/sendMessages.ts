/**
 * The internal messages of stored sends. They are routed like calls, and each has a turn of its own, so its reply says what
 * is stored.
 */
import { Exit, Schema } from "effect"
import type { Message, PlainCodec } from "../../model/hosted/hosted.ts"
import type { Receipt, Refusal, SendAddress, SendBatch, SendId } from "../../protocol/rules/sends.ts"
import { asArray, asCount, asFlag, asText, optional } from "../../protocol/wire/reading.ts"
import {
  decodeDelivery,
  decodeReceipt,
  decodeRefusal,
  encodeDelivery,
  encodeReceipt,
  encodeRefusal
} from "../../protocol/wire/sends.ts"
import { caught } from "../../util/done.ts"

/** Asks a sender whether it is done with its sends to a name, up to this one. */
export interface DoneQuery extends SendId {
  readonly to: SendAddress
}

/** A send that comes back. That holds only for the copy of the sender that has found it out, at its epoch then. */
export interface Return extends SendId {
  readonly refusal: Refusal
  readonly copy: string
}

/** The process that an alias stands for. */
export interface Pin extends SendAddress {
  readonly pinned: string
}

interface SendCodec<A> {
  readonly encode: (value: A) => unknown
  readonly decode: (data: unknown) => A
}

/** A message with the types of its payload and its reply. */
export interface LedgerMessage<Payload, Reply> extends Message {
  readonly "~types"?: (payload: Payload) => Reply
}

const plainCodecOf = <A>({ decode, encode }: SendCodec<A>): PlainCodec => ({
  encode: (value) => Exit.succeed(encode(value as A)),
  decode: (data) => caught(() => Exit.succeed(decode(data))),
  schema: Schema.Unknown.ast
})

/** The type of messages that processes of all types take. */
const TYPE = "~sends"

const NO_ERROR: PlainCodec = { encode: Exit.fail, decode: Exit.fail, schema: Schema.Never.ast }

const make = <Payload, Reply>(
  tag: string,
  payload: SendCodec<Payload>,
  reply: SendCodec<Reply>
): LedgerMessage<Payload, Reply> => ({
  type: TYPE,
  tag,
  make: (input) => input,
  payload: plainCodecOf(payload),
  success: plainCodecOf(reply),
  error: NO_ERROR,
  isStream: false,
  isOfSends: true,
  untimed: Infinity
})

const doneQuery: SendCodec<DoneQuery> = {
  encode: ({ series, number, to }) => [series, number, to.sworm, to.name],
  decode: (data) => {
    const [series, number, sworm, name] = asArray(data)
    return { series: asText(series), number: asCount(number), to: { sworm: asText(sworm), name: asText(name) } }
  }
}

const returned: SendCodec<Return> = {
  encode: ({ copy, series, number, refusal }) => [series, number, encodeRefusal(refusal), copy],
  decode: (data) => {
    const [series, number, refusal, copy] = asArray(data)
    return { series: asText(series), number: asCount(number), refusal: decodeRefusal(refusal), copy: asText(copy) }
  }
}

const pin: SendCodec<Pin> = {
  encode: ({ name, pinned, sworm }) => [sworm, name, pinned],
  decode: (data) => {
    const [sworm, name, pinned] = asArray(data)
    return { sworm: asText(sworm), name: asText(name), pinned: asText(pinned) }
  }
}

const flag: SendCodec<boolean> = { encode: (is) => is, decode: asFlag }

/** Why a process could not do what it has asked of itself; `undefined` if it has. */
const trouble: SendCodec<string | undefined> = {
  encode: (why) => why ?? null,
  decode: (data) => optional(data, asText)
}

export const Deliver: LedgerMessage<SendBatch, Receipt> = make(
  "Deliver",
  { encode: encodeDelivery, decode: decodeDelivery },
  { encode: encodeReceipt, decode: decodeReceipt }
)
export const IsDone: LedgerMessage<DoneQuery, boolean> = make("IsDone", doneQuery, flag)
export const TakeBack: LedgerMessage<Return, string | undefined> = make("TakeBack", returned, trouble)
export const PinAlias: LedgerMessage<Pin, string | undefined> = make("PinAlias", pin, trouble)

export const findSendMessage = (type: string, tag: string): Message | undefined =>
  type === TYPE ? [Deliver, IsDone, TakeBack, PinAlias].find((message) => message.tag === tag) : undefined
