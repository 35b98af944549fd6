/** Encodes the ledger of stored sends, deliveries and receipts as positional arrays. Later versions may append fields. */
import type {
  KnownSender,
  Ledger,
  Proof,
  Receipt,
  Refusal,
  SendBatch,
  SendObstacle,
  StoredSend
} from "../rules/sends.ts"
import { asArray, asBytes, asCount, asFlag, asIndexOf, asText, fail, optional } from "./reading.ts"
import { count, fields, format, indexed, maybe, nullable, text, type WireFormat } from "./formats.ts"

type SendFields = ReadonlyArray<unknown>

const RESTARTS = ["permanent", "transient", "temporary"] as const

/** Copies bytes that outlive their frame or snapshot, which they would keep in memory. */
const asOwnBytes = (u: unknown): Uint8Array => new Uint8Array(asBytes(u))

const ownBytes = format("bytes", asOwnBytes)

export const refusal: WireFormat<Refusal> = fields({
  reason: indexed("Failed", "Crashed", "NotRegistered", "OutcomeUnknown"),
  detail: text,
  error: nullable(ownBytes)
})

// ---- the ledger, written by hand for speed: each commit encodes all of it

const encodeSend = (send: StoredSend): SendFields => [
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

const decodeSend = (u: unknown): StoredSend => {
  const [series, number, sworm, name, pinned, type, tag, payload, start, span] = asArray(u)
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
    span
  }
}

const encodeRecord = ({ series, name, number, refusal: refused, serial, sworm, to }: KnownSender): SendFields => [
  series,
  number,
  sworm,
  name,
  to,
  serial,
  refused === undefined ? null : refusal.encode(refused)
]

const decodeRecord = (u: unknown): KnownSender => {
  const [series, number, sworm, name, to, serial, refused] = asArray(u)
  return {
    series: asText(series),
    number: asCount(number),
    sworm: asText(sworm),
    name: asText(name),
    to: asText(to),
    serial: asCount(serial),
    refusal: optional(refused, refusal.decode)
  }
}

export const encodeLedger = (ledger: Ledger): SendFields => [
  ledger.pending.map(encodeSend),
  ledger.lastNumber,
  ledger.senders.map(encodeRecord),
  ledger.lastSerial,
  ledger.forgottenNumber,
  ledger.forgottenSerial
]

export const decodeLedger = (u: unknown): Ledger => {
  const [pending, lastNumber, senders, lastSerial, forgottenNumber, forgottenSerial] = asArray(u)
  return {
    pending: asArray(pending).map(decodeSend),
    lastNumber: asCount(lastNumber),
    senders: asArray(senders).map(decodeRecord),
    lastSerial: asCount(lastSerial),
    forgottenNumber: asCount(forgottenNumber),
    forgottenSerial: asCount(forgottenSerial)
  }
}

// ---- deliveries and receipts

const proofFormat: WireFormat<Proof> = fields({ continuity: count, ticket: maybe(count) })

const encodeDelivery = ({ from, isLastTry, series, name, proof, sends, to, type }: SendBatch): SendFields => [
  from.sworm,
  from.name,
  series,
  to,
  name,
  type,
  sends.map(({ number, payload, span, tag }) => [number, tag, payload, span]),
  proof === undefined ? null : proofFormat.encode(proof),
  isLastTry
]

const decodeDelivery = (u: unknown): SendBatch => {
  const [sworm, sender, series, to, name, type, sends, proof, isLastTry] = asArray(u)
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
    isLastTry: asFlag(isLastTry)
  }
}

export const delivery: WireFormat<SendBatch> = format("delivery", decodeDelivery, encodeDelivery)

const encodeObstacle = (obstacle: SendObstacle): SendFields => {
  switch (obstacle._tag) {
    case "Refused":
      return [0, refusal.encode(obstacle.refusal)]
    case "Died":
      return [1, obstacle.detail]
    case "Later":
      return [2, obstacle.detail]
    case "Doubted":
      return [3, proofFormat.encode(obstacle.proof)]
    case "Alias":
      return [4, obstacle.name]
    case "Ending":
      return [5, null]
    case "Full":
      return [6, obstacle.depth]
  }
}

const decodeObstacle = (u: unknown): SendObstacle => {
  const [tag, value] = asArray(u)
  switch (tag) {
    case 0:
      return { _tag: "Refused", refusal: refusal.decode(value) }
    case 1:
      return { _tag: "Died", detail: asText(value) }
    case 2:
      return { _tag: "Later", detail: asText(value) }
    case 3:
      return { _tag: "Doubted", proof: proofFormat.decode(value) }
    case 4:
      return { _tag: "Alias", name: asText(value) }
    case 5:
      return { _tag: "Ending" }
    case 6:
      return { _tag: "Full", depth: asCount(value) }
    default:
      return fail("an obstacle of a send")
  }
}

export const receipt: WireFormat<Receipt> = fields({
  handled: count,
  obstacle: maybe(format("obstacle", decodeObstacle, encodeObstacle))
})
