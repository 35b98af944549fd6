/**
 * The internal messages of stored sends. They are routed like calls, and each reply says what is stored. Each message has a turn
 * of its own, except for an `IsDone` to a busy process.
 */
import { Exit, Schema } from "effect"
import type { Message, PlainCodec } from "../../model/hosted/hosted.ts"
import type { Envelope } from "../../process/envelope.ts"
import type { Receipt, SendAddress, SendBatch, SendId } from "../../protocol/rules/sends.ts"
import { delivery, receipt, refusal } from "../../protocol/wire/sends.ts"
import { catchAsFailure } from "../../util/done.ts"
import { count, fields, flag, mapped, maybe, text, type ValueOf, type WireFormat } from "../../protocol/wire/formats.ts"

/** Asks a sender whether it is done with its sends to a name, up to this one. */
export interface DoneQuery extends SendId {
  readonly to: SendAddress
}

/** A send that comes back. That holds only for the copy of the sender that has found it out, at its epoch then. */
export type Return = ValueOf<typeof returned>

/** The process that an alias stands for. */
export type Pin = ValueOf<typeof pin>

/** A message with the types of its payload and its reply. */
export interface LedgerMessage<Payload, Reply> extends Message {
  readonly "~types"?: (payload: Payload) => Reply
}

const plainCodecOf = <A>({ decode, encode }: WireFormat<A>): PlainCodec => ({
  encode: (value) => Exit.succeed(encode(value as A)),
  decode: (data) => catchAsFailure(() => Exit.succeed(decode(data))),
  schema: Schema.Unknown.ast
})

/** The type of messages that processes of all types take. */
const TYPE = "~sends"

const NO_ERROR: PlainCodec = { encode: Exit.fail, decode: Exit.fail, schema: Schema.Never.ast }

const make = <Payload, Reply>(
  tag: string,
  payload: WireFormat<Payload>,
  reply: WireFormat<Reply>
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

const sendId = { series: text, number: count }
const address = { sworm: text, name: text }

const doneQuery: WireFormat<DoneQuery> = mapped(
  fields({ ...sendId, ...address }),
  ({ name, number, series, sworm }) => ({ series, number, to: { sworm, name } }),
  ({ number, series, to }) => ({ ...to, series, number })
)

const returned = fields({ ...sendId, refusal, copy: text })

const pin = fields({ ...address, pinned: text })

/** Why a process could not do what it has asked of itself; `undefined` if it has. */
const trouble: WireFormat<string | undefined> = maybe(text)

export const Deliver: LedgerMessage<SendBatch, Receipt> = make("Deliver", delivery, receipt)
export const IsDone: LedgerMessage<DoneQuery, boolean> = make("IsDone", doneQuery, flag)
export const TakeBack: LedgerMessage<Return, string | undefined> = make("TakeBack", returned, trouble)
export const PinAlias: LedgerMessage<Pin, string | undefined> = make("PinAlias", pin, trouble)

export const isDeliveryFrom = (envelope: Envelope | undefined, { name, sworm }: SendAddress): boolean => {
  const sender = envelope?.message === Deliver ? (envelope.payload as SendBatch).from : undefined
  return sender?.name === name && sender.sworm === sworm
}

export const findSendMessage = (type: string, tag: string): Message | undefined =>
  type === TYPE ? [Deliver, IsDone, TakeBack, PinAlias].find((message) => message.tag === tag) : undefined
