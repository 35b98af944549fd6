/**
 * The internal messages of stored sends. They are routed like calls, and each reply says what is stored. Each message has a turn
 * of its own, except for an `IsDone` to a busy process.
 */
import { Exit, Schema } from "effect"
import type { Message, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import type { Envelope } from "../../process/messages/envelope.ts"
import type { BoundServer, Receipt, SendAddress, SendBatch, SendId } from "../../durable/sends/rules.ts"
import {
  count,
  fields,
  flag,
  mapped,
  maybe,
  omissible,
  text,
  type ValueOf,
  type WireFormat
} from "../../protocol/wire/formats.ts"
import { boundServerFormat, deliveryFormat, receiptFormat, rejectionFormat } from "../../durable/sends/codec.ts"
import { catchAsFailure } from "../../util/effect/exits.ts"

/** Asks a sending process whether it has finished all its sends to the process `to`, up to the send with this id. */
export interface DoneQuery extends SendId {
  readonly to: SendAddress
  readonly boundTo?: BoundServer | undefined
}

/**
 * A send that could not be delivered, and is returned to its sender. The return is valid only for the sender's instance
 * that detected the failure, and only at the epoch that the instance had then.
 */
export type Return = ValueOf<typeof returned>

/**
 * The payload that tells a sending process which process name an alias stands for, so that its sends keep going to that
 * process.
 */
export type Pin = ValueOf<typeof pin>

/** An internal message of stored sends, with the types of its payload and its reply. */
export interface LedgerMessage<Payload, Reply> extends Message {
  readonly "~types"?: (payload: Payload) => Reply
}

const plainCodecOf = <A>({ decode, encode }: WireFormat<A>): PlainCodec => ({
  encode: (value) => Exit.succeed(encode(value as A)),
  decode: (data) => catchAsFailure(() => Exit.succeed(decode(data))),
  schema: Schema.Unknown.ast
})

/** The pseudo process type of the internal messages of stored sends. Processes of all types accept these messages. */
const SENDS_TYPE = "~sends"

const NO_ERROR: PlainCodec = { encode: Exit.fail, decode: Exit.fail, schema: Schema.Never.ast }

const makeMessage = <Payload, Reply>(
  tag: string,
  payload: WireFormat<Payload>,
  reply: WireFormat<Reply>
): LedgerMessage<Payload, Reply> => ({
  type: SENDS_TYPE,
  tag,
  make: (input) => input,
  payload: plainCodecOf(payload),
  success: plainCodecOf(reply),
  error: NO_ERROR,
  isStream: false,
  isStoredSendsMessage: true,
  untimed: Infinity
})

const sendId = { series: text, number: count }
const address = { sworm: text, name: text }

const doneQueryFormat: WireFormat<DoneQuery> = mapped(
  fields({ ...sendId, ...address, boundTo: omissible(boundServerFormat) }),
  ({ name, sworm, ...query }) => ({ ...query, to: { sworm, name } }),
  ({ to, ...query }) => ({ ...to, ...query })
)

const returned = fields({ ...sendId, refusal: rejectionFormat, copy: text })

const pin = fields({ ...address, pinned: text })

/** The reply to a message that a process sends to itself: the reason for a failure, or `undefined` on success. */
const failureReasonFormat: WireFormat<string | undefined> = maybe(text)

export const Deliver: LedgerMessage<SendBatch, Receipt> = makeMessage("Deliver", deliveryFormat, receiptFormat)
export const IsDone: LedgerMessage<DoneQuery, boolean> = makeMessage("IsDone", doneQueryFormat, flag)
export const TakeBack: LedgerMessage<Return, string | undefined> = makeMessage(
  "TakeBack",
  returned,
  failureReasonFormat
)
export const PinAlias: LedgerMessage<Pin, string | undefined> = makeMessage("PinAlias", pin, failureReasonFormat)

export const isDeliveryFrom = (envelope: Envelope | undefined, { name, sworm }: SendAddress): boolean => {
  const sender = envelope?.message === Deliver ? (envelope.payload as SendBatch).from : undefined
  return sender?.name === name && sender.sworm === sworm
}

export const findSendMessage = (type: string, tag: string): Message | undefined =>
  type === SENDS_TYPE ? [Deliver, IsDone, TakeBack, PinAlias].find((message) => message.tag === tag) : undefined
