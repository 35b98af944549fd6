/**
 * The encoded forms of an image. A move and a conflict send the state as plain data, and the attachments as bytes beside it; a
 * snapshot packs both into bytes (`packedState.ts`).
 *
 * Releases that know no agenda read the attachments as a list of answers. So the agenda and the ledger are the first entries of
 * that list, in the form of answers that expired long ago: they drop both, and use the timers of the claim.
 */
import { Exit, SchemaAST } from "effect"
import type { HostedType, PlainCodec } from "../../model/hosted/hosted.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { decodeTimer, encodeTimer } from "../../protocol/wire/entries.ts"
import { KeyedAnswers, type Moment } from "../../protocol/rules/keyedAnswers.ts"
import type { Spec } from "../../protocol/rules/claims.ts"
import type { Ledger } from "../../protocol/rules/sends.ts"
import { asArray, asFlag, asTexts } from "../../protocol/wire/reading.ts"
import { ledgerFormat } from "../../protocol/wire/sends.ts"
import { collectUnknownFields, withUnknownFields } from "../../model/schemas/unknownFields.ts"
import { codecAfterReading } from "../../model/schemas/versionedCodec.ts"
import type { Agenda, Attachments, Image } from "./image.ts"
import {
  type AttachedBytes,
  bytesOf,
  pack,
  type PackedState,
  type StateWithAnswers,
  unpack,
  withAttachments,
  withRecent
} from "./packedState.ts"
import { orUndefined } from "../../util/orUndefined.ts"
import { ownTimers } from "../../protocol/wire/suspicion.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import { catchAsFailure } from "../../util/done.ts"
import { joined } from "../../protocol/wire/joined.ts"
import { textOf } from "../../protocol/wire/failures.ts"
import { describe } from "../../util/describe.ts"

// ---- the state

const encodedType = ({ schema }: PlainCodec): SchemaAST.AST => SchemaAST.toEncoded(schema)

/** Encodes the state of an image in the form in which it was read. */
export const encodeState = (type: HostedType, { form, state }: Image): Exit.Exit<unknown, unknown> => {
  const codec = codecAfterReading(type.state, form?.version)
  const encoded = codec.encode(state)
  if (form?.unknownFields === undefined || encoded._tag === "Failure") return encoded
  const [version, value] = untagVersion(encoded.value)
  return Exit.succeed(tagVersion(version, withUnknownFields(encodedType(codec), value, form.unknownFields)))
}

export const formOf = (codec: PlainCodec, data: unknown): Image["form"] => {
  const [version, value] = untagVersion(data)
  const writer = codecAfterReading(codec, version)
  // a step decides all fields of the next version
  const unknownFields = version === (writer.versions?.written ?? 1)
    ? collectUnknownFields(encodedType(writer), value)
    : undefined
  return writer === codec && unknownFields === undefined ? undefined : { version, unknownFields }
}

/** Decodes an image from its state, and its attachments if there are any. */
export const decodeImage = (
  { state: codec }: HostedType,
  data: unknown,
  attachments?: Attachments
): Exit.Exit<Image, unknown> => {
  const decoded = codec.decode(data)
  if (decoded._tag === "Failure") return Exit.failCause(decoded.cause)
  return Exit.succeed({ ...attachments, state: decoded.value, form: formOf(codec, data) })
}

// ---- the attachments

/** The ids of the entries that are no answers. That of an answer has a line break in it. */
const AGENDA_ID = "agenda"
const LEDGER_ID = "sends"

const entries = new WeakMap<object, Uint8Array>()

/** A smaller part is encoded again in less time than it takes to keep it. */
const MIN_CACHED_BYTES = 1024

/** Encodes a large part once: a turn that changes it replaces it. */
const entryOf = <Part extends object>(id: string, part: Part, encode: (part: Part) => unknown): Uint8Array => {
  const bytes = entries.get(part) ?? msgpack.encode([id, 0, 0, encode(part)])
  if (bytes.length >= MIN_CACHED_BYTES && !entries.has(part)) entries.set(part, bytes.slice())
  return bytes
}

const encodeAgenda = ({ ended, isStopping, timers }: Agenda): unknown => [timers.map(encodeTimer), isStopping, ended]

const decodeAgenda = (u: unknown): Agenda => {
  const [timers, isStopping, ended] = asArray(u)
  return { timers: ownTimers(asArray(timers).map(decodeTimer)), ended: asTexts(ended), isStopping: asFlag(isStopping) }
}

export const attachedBytes = (
  { agenda, answers: own, ledger }: Attachments,
  answers: KeyedAnswers["frozen"] | undefined = own
): AttachedBytes | undefined => {
  const known = answers?.size === 0 ? undefined : answers
  if (agenda === undefined && ledger === undefined && known === undefined) return undefined
  const recent: Array<Uint8Array> = []
  if (agenda !== undefined) recent.push(entryOf(AGENDA_ID, agenda, encodeAgenda))
  if (ledger !== undefined) recent.push(entryOf(LEDGER_ID, ledger, ledgerFormat.encode))
  const bytes = recent.reduce((sum, { byteLength }) => sum + byteLength, known?.bytes ?? 0)
  if (known !== undefined) recent.push(known.recent)
  return { recent, blocks: known?.blocks ?? [], bytes }
}

/** `undefined` if there are none. */
export const encodeAttachments = (attachments: Attachments): Uint8Array | undefined => {
  const parts = attachedBytes(attachments)
  return parts && joined([...parts.recent, ...parts.blocks.map(({ bytes }) => bytes)], parts.bytes)
}

/** Decodes attachments. `type` says how long answers are remembered; it is `undefined` where this node doesn't know it. */
export const decodeAttachments = (
  type: HostedType | undefined,
  bytes: Uint8Array | undefined,
  now: Moment
): Attachments => {
  if (bytes === undefined || bytes.byteLength === 0) return {}
  let rest = bytes
  const take = <Part>(id: string, decode: (u: unknown) => Part): Part | undefined => {
    if (rest.byteLength === 0) return undefined
    const [entry, end] = msgpack.decodePart(rest, 0)
    const [found, , , value] = asArray(entry, 4)
    if (found !== id) return undefined
    rest = rest.subarray(end)
    return decode(value)
  }
  const agenda = take(AGENDA_ID, decodeAgenda)
  const ledger = take(LEDGER_ID, ledgerFormat.decode)
  return { agenda, ledger, answers: KeyedAnswers.decode(rest, now, type?.options.rememberKeysMs) }
}

// ---- snapshots

/**
 * An image that later turns can't change. Only the state is encoded at once, since a handler may change it in place. The attachments
 * are encoded if the savepoint is written.
 */
export interface Savepoint {
  readonly image: Image
  readonly state: Uint8Array
  readonly answers: KeyedAnswers["frozen"]
}

const NO_ANSWERS = new KeyedAnswers().frozen

/** Returns a text if the state can't be encoded. `like` is the previous snapshot, by which the size is estimated. */
export const savepointOf = (type: HostedType, image: Image, like: PackedState | undefined): Savepoint | string => {
  const encoded = encodeState(type, image)
  if (encoded._tag === "Failure") return `its state does not encode: ${describe(encoded)}`
  // the unknown fields of a removed struct must not pass to the next struct in its place
  if (image.form?.unknownFields !== undefined) image = { ...image, form: formOf(type.state, encoded.value) }
  try {
    return { image, state: pack(encoded.value, like), answers: image.answers?.frozen ?? NO_ANSWERS }
  } catch (error) {
    return `its state does not encode: ${textOf(error)}`
  }
}

export const packSavepoint = ({ answers, image, state }: Savepoint): PackedState =>
  withAttachments(state, attachedBytes(image, answers))

/**
 * Replaces the ledger of a packed savepoint that has one. All other bytes stay, since a running turn may have changed the objects of
 * the state and the answers in place.
 */
export const withLedger = (packed: PackedState, ledger: Ledger): PackedState =>
  withRecent(packed as StateWithAnswers, (recent) => {
    const [first, firstEnd] = msgpack.decodePart(recent, 0)
    const from = asArray(first)[0] === AGENDA_ID ? firstEnd : 0
    const to = from === 0 ? firstEnd : msgpack.decodePart(recent, from)[1]
    return [recent.subarray(0, from), entryOf(LEDGER_ID, ledger, ledgerFormat.encode), recent.subarray(to)]
  })

/** Packs an encoded state with its attachments. */
export const packImage = (encoded: unknown, attachments: Attachments): PackedState =>
  withAttachments(pack(encoded), attachedBytes(attachments))

export const unpackImage = (type: HostedType, packed: Uint8Array, now: Moment): Exit.Exit<Image, unknown> =>
  catchAsFailure(() => {
    const { answers, state } = unpack(packed)
    return decodeImage(type, state, decodeAttachments(type, answers, now))
  })

/** Keeps the state, the agenda and the ledger of a snapshot. It uses no schema, since that may run the user's code. */
export const withoutAnswers = (packed: Uint8Array): Uint8Array => {
  const { answers, state } = unpack(packed)
  const { agenda, ledger } = decodeAttachments(undefined, answers, { nowMs: 0, wallMs: Infinity })
  return bytesOf(packImage(state, { agenda, ledger }))
}

/** The agenda of a snapshot, whose state may be one that this node can't decode. An empty or damaged snapshot has none. */
export const agendaIn = (packed: Uint8Array): Agenda | undefined =>
  orUndefined(() => {
    const { answers } = unpack(packed)
    const [id, , , agenda] = answers === undefined ? [] : asArray(msgpack.decodePart(answers, 0)[0])
    return id === AGENDA_ID ? decodeAgenda(agenda) : undefined
  })

/** Whether a snapshot has a `stop` that ends the registration of this spec. */
export const hasFinalStop = (packed: Uint8Array, spec: Spec | undefined): boolean =>
  agendaIn(packed)?.isStopping === true && spec?.restart !== "permanent"

/** Decodes answers that were stored one by one; `undefined` if there are none. */
export const decodeSpilled = (
  stored: ReadonlyArray<Uint8Array>,
  now: Moment,
  rememberMs: number
): KeyedAnswers | undefined =>
  stored.map((bytes) => KeyedAnswers.decode(bytes, now, rememberMs)).reduce<KeyedAnswers | undefined>(
    KeyedAnswers.merge,
    undefined
  )
