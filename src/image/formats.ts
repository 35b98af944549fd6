/**
 * The encoded forms of an image. A move and a conflict send the state as plain data, and the attachments as bytes beside it; a
 * snapshot packs both into bytes (`packedState.ts`).
 *
 * Releases that know no agenda read the attachments as a list of answers. So the agenda is the first entry of that list, in
 * the form of an answer that expired long ago: they drop it, and use the timers of the claim.
 */
import { Exit, SchemaAST } from "effect"
import type { HostedType, PlainCodec } from "../hosted/hosted.ts"
import { msgpack } from "../protocol/wire/codec.ts"
import { decodeTimer, encodeTimer } from "../protocol/wire/entries.ts"
import { joined, KeyedAnswers, type Moment } from "../protocol/rules/keyedAnswers.ts"
import { asArray, asFlag, asTexts } from "../protocol/wire/reading.ts"
import { collectUnknownFields, withUnknownFields } from "../schemas/unknownFields.ts"
import type { Agenda, Attachments, Image } from "./image.ts"
import { type AttachedBytes, pack, type PackedState, unpack } from "./packedState.ts"

// ---- the state

const encodedType = ({ schema }: PlainCodec): SchemaAST.AST => SchemaAST.toEncoded(schema)

/** Encodes the state of an image, with the fields that this version of the program doesn't declare. */
export const encodeState = (
  { state: codec }: HostedType,
  { state, unknownFields }: Image
): Exit.Exit<unknown, unknown> => {
  const encoded = codec.encode(state)
  return unknownFields === undefined || encoded._tag === "Failure"
    ? encoded
    : Exit.succeed(withUnknownFields(encodedType(codec), encoded.value, unknownFields))
}

/** Decodes an image from its state, and its attachments if there are any. */
export const decodeImage = (
  { state: codec }: HostedType,
  data: unknown,
  attachments?: Attachments
): Exit.Exit<Image, unknown> => {
  const decoded = codec.decode(data)
  if (decoded._tag === "Failure") return Exit.failCause(decoded.cause)
  const unknownFields = collectUnknownFields(encodedType(codec), data)
  return Exit.succeed({ ...attachments, state: decoded.value, unknownFields })
}

// ---- the attachments

/** The id of the agenda's entry. That of an answer has a line break in it. */
const AGENDA_ID = "agenda"

const encodedAgendas = new WeakMap<Agenda, Uint8Array>()

const encodeAgenda = (agenda: Agenda): Uint8Array => {
  const known = encodedAgendas.get(agenda) ??
    new Uint8Array(msgpack.encode([AGENDA_ID, 0, 0, [agenda.timers.map(encodeTimer), agenda.isStopping, agenda.ended]]))
  encodedAgendas.set(agenda, known)
  return known
}

const NO_ANSWERS: AttachedBytes = { recent: new Uint8Array(), blocks: [], bytes: 0 }

const attachedBytes = ({ agenda, answers }: Attachments): AttachedBytes | undefined => {
  const known = answers?.size === 0 ? undefined : answers
  if (agenda === undefined) return known
  const { blocks, bytes, recent } = known ?? NO_ANSWERS
  const first = encodeAgenda(agenda)
  return {
    recent: joined([first, recent], first.byteLength + recent.byteLength),
    blocks,
    bytes: bytes + first.byteLength
  }
}

/** `undefined` if there are none. */
export const encodeAttachments = (attachments: Attachments): Uint8Array | undefined => {
  const parts = attachedBytes(attachments)
  return parts === undefined
    ? undefined
    : joined([parts.recent, ...parts.blocks.map(({ bytes }) => bytes)], parts.bytes)
}

/** Decodes attachments. `type` says how long answers are remembered; it is `undefined` where this node doesn't know it. */
export const decodeAttachments = (
  type: HostedType | undefined,
  bytes: Uint8Array | undefined,
  now: Moment
): Attachments => {
  if (bytes === undefined || bytes.byteLength === 0) return {}
  const rememberMs = type?.options.rememberKeysMs
  const [first, end] = msgpack.decodePart(bytes, 0)
  const [id, , , value] = asArray(first, 4)
  if (id !== AGENDA_ID) return { answers: KeyedAnswers.decode(bytes, now, rememberMs) }
  const [timers, isStopping, ended] = asArray(value)
  return {
    answers: KeyedAnswers.decode(bytes.subarray(end), now, rememberMs),
    agenda: { timers: asArray(timers).map(decodeTimer), ended: asTexts(ended), isStopping: asFlag(isStopping) }
  }
}

// ---- snapshots

/** Packs an encoded state with its attachments. `like` is the previous snapshot, by which the size is estimated. */
export const packImage = (encoded: unknown, attachments: Attachments, like?: PackedState): PackedState =>
  pack(encoded, attachedBytes(attachments), like)

export const unpackImage = (type: HostedType, packed: Uint8Array, now: Moment): Exit.Exit<Image, unknown> => {
  try {
    const { answers, state } = unpack(packed)
    return decodeImage(type, state, decodeAttachments(type, answers, now))
  } catch (error) {
    return Exit.fail(error)
  }
}
