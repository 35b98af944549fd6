/**
 * Encodes a process's ledger, and the deliveries and receipts of sends, as positional arrays. Later versions may append
 * fields.
 */
import type { BoundServer, KnownSender, Receipt, SendBatch, SendLedger, SendRejection, StoredSend } from "./rules.ts"
import { asArray, asBytes, asCount, asFlag, asIndexOf, asText, fail, optional } from "../../protocol/wire/decoders.ts"
import { RESTARTS } from "../../protocol/wire/entries.ts"
import * as Wire from "../../protocol/wire/formats.ts"

type SendFields = ReadonlyArray<unknown>

/** Copies bytes that outlive their frame or snapshot, because a view would keep the whole buffer in memory. */
const asOwnBytes = (u: unknown): Uint8Array => new Uint8Array(asBytes(u))

const copiedBytesFormat = Wire.format("bytes", asOwnBytes)

export const rejectionFormat: Wire.WireFormat<SendRejection> = Wire.fields({
  reason: Wire.indexed("Failed", "Crashed", "NotRegistered", "OutcomeUnknown"),
  detail: Wire.text,
  error: Wire.nullable(copiedBytesFormat)
})

// ---- the stored `SendLedger`; its elements are encoded by hand for speed, since each commit encodes them all

const encodeSend = (send: StoredSend): SendFields => {
  const fields: Array<unknown> = [
    send.series,
    send.number,
    send.sworm,
    send.name,
    send.pinned ?? null,
    send.type,
    send.tag,
    send.payload,
    send.start === undefined ? null : [send.start.args, RESTARTS.indexOf(send.start.restart)],
    send.span
  ]
  if (send.refusal !== undefined) fields.push(rejectionFormat.encode(send.refusal))
  return fields
}

const decodeSend = (u: unknown): StoredSend => {
  const [series, number, sworm, name, pinned, type, tag, payload, start, span, rejection] = asArray(u)
  return {
    series: asText(series),
    number: asCount(number),
    sworm: asText(sworm),
    name: asText(name),
    pinned: optional(pinned, asText),
    type: asText(type),
    tag: asText(tag),
    payload: asOwnBytes(payload),
    start: optional(start, (pair) => {
      const [args, restart] = asArray(pair)
      return { args: asOwnBytes(args), restart: asIndexOf(RESTARTS, restart) }
    }),
    span,
    ...rejection !== undefined && { refusal: rejectionFormat.decode(rejection) }
  }
}

const encodeKnownSender = (
  { series, name, number, refusal: rejection, serial, sworm, to }: KnownSender
): SendFields => [
  series,
  number,
  sworm,
  name,
  to,
  serial,
  rejection === undefined ? null : rejectionFormat.encode(rejection)
]

const decodeKnownSender = (u: unknown): KnownSender => {
  const [series, number, sworm, name, to, serial, rejection] = asArray(u)
  return {
    series: asText(series),
    number: asCount(number),
    sworm: asText(sworm),
    name: asText(name),
    to: asText(to),
    serial: asCount(serial),
    refusal: optional(rejection, rejectionFormat.decode)
  }
}

export const ledgerFormat: Wire.WireFormat<SendLedger> = Wire.fields({
  pending: Wire.list(Wire.format("send", decodeSend, encodeSend)),
  lastNumber: Wire.count,
  senders: Wire.list(Wire.format("sender", decodeKnownSender, encodeKnownSender)),
  lastSerial: Wire.count,
  forgottenNumber: Wire.count,
  forgottenSerial: Wire.count,
  refunds: Wire.omissible(Wire.count)
})

// ---- deliveries, which are also encoded by hand for speed, and receipts

const proofFormat = Wire.fields({ continuity: Wire.count, ticket: Wire.maybe(Wire.count) })

export const boundServerFormat: Wire.WireFormat<BoundServer> = Wire.fields({ store: Wire.text, server: Wire.count })

const encodeDelivery = ({ boundTo, from, isLastTry, series, name, proof, sends, to, type }: SendBatch): SendFields => [
  from.sworm,
  from.name,
  series,
  to,
  name,
  type,
  sends.map(({ number, payload, span, tag }) => [number, tag, payload, span]),
  proof === undefined ? null : proofFormat.encode(proof),
  isLastTry,
  ...boundTo === undefined ? [] : [boundServerFormat.encode(boundTo)]
]

const decodeDelivery = (u: unknown): SendBatch => {
  const [sworm, sender, series, to, name, type, sends, proof, isLastTry, boundTo] = asArray(u)
  if (asArray(sends).length === 0) fail("a send")
  return {
    from: { sworm: asText(sworm), name: asText(sender) },
    series: asText(series),
    to: asText(to),
    name: asText(name),
    type: asText(type),
    sends: asArray(sends).map((send) => {
      const [number, tag, payload, span] = asArray(send)
      return { number: asCount(number), tag: asText(tag), payload: asOwnBytes(payload), span }
    }),
    proof: optional(proof, proofFormat.decode),
    isLastTry: asFlag(isLastTry),
    ...boundTo !== undefined && { boundTo: boundServerFormat.decode(boundTo) }
  }
}

export const deliveryFormat: Wire.WireFormat<SendBatch> = Wire.format("delivery", decodeDelivery, encodeDelivery)

const obstacleCases = {
  Refused: { refusal: rejectionFormat },
  Died: { detail: Wire.text },
  Later: { detail: Wire.text },
  Doubted: { proof: proofFormat },
  Alias: { name: Wire.text },
  Ending: { wait: Wire.maybe(Wire.fields({ depth: Wire.count, ends: Wire.texts })) },
  Full: { depth: Wire.count }
}

export const receiptFormat: Wire.WireFormat<Receipt> = Wire.fields({
  handled: Wire.count,
  obstacle: Wire.maybe(Wire.variants(obstacleCases, () => fail("an obstacle of a send")))
})
