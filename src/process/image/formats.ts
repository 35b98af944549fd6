/**
 * The encoded forms of a process's _image_: its state and its _attachments_, which are the remembered responses, the
 * timer state and the ledger. A move and a conflict send the state as plain data, and the attachments as bytes beside
 * it; a snapshot packs both into bytes (`packedState.ts`).
 *
 * The attachments are one list of remembered responses. The timer state and the ledger are the first entries of that
 * list, and have the form of responses that expired long ago. An image without a timer state uses the timers in its claim.
 */
import type { Exit } from "effect"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { Spec } from "../../protocol/rules/claims.ts"
import { type ClockReading, ResponseCache } from "../../protocol/rules/responseCache.ts"
import type { SendLedger } from "../../durable/sends/rules.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { concatBytes } from "../../protocol/wire/concatBytes.ts"
import { asArray, asFlag, asTexts } from "../../protocol/wire/decoders.ts"
import { decodeTimer, encodeTimer } from "../../protocol/wire/entries.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { ownTimers } from "../../protocol/wire/quarantine.ts"
import { ledgerFormat } from "../../durable/sends/codec.ts"
import { describe } from "../../util/describe.ts"
import { catchAsFailure } from "../../util/effect/exits.ts"
import { orUndefined } from "../../util/orUndefined.ts"
import type { Attachments, Image, TimerState } from "./image.ts"
import {
  type AttachedBytes,
  bytesOf,
  pack,
  type PackedState,
  type StateWithResponses,
  unpack,
  withAttachments,
  withRecentResponses
} from "./packedState.ts"
import { decodeImage, encodeState, formAfterWriting } from "./stateForm.ts"

// ---- the attachments

/**
 * The id of the list entry that holds a process's timers. The id can't clash with the id of a remembered response,
 * which contains a line break.
 */
const TIMER_STATE_ID = "agenda"
/** The id of the list entry that holds a process's sends. Unlike the id of a response, it has no line break. */
const LEDGER_ID = "sends"

const encodedParts = new WeakMap<object, Uint8Array>()

/** Encoded timers or sends below this size are not cached, since encoding them again is faster than caching them. */
const MIN_CACHED_BYTES = 1024

/**
 * Encodes the timer state or the ledger as an entry of the list of remembered responses. Large results are cached by
 * the identity of `part`, since every change replaces that object.
 */
const encodeEntry = <Part extends object>(id: string, part: Part, encode: (part: Part) => unknown): Uint8Array => {
  const bytes = encodedParts.get(part) ?? msgpack.encode([id, 0, 0, encode(part)])
  if (bytes.length >= MIN_CACHED_BYTES && !encodedParts.has(part)) encodedParts.set(part, bytes.slice())
  return bytes
}

const encodeTimerState = (
  { ended, isStopping, setByInit, timers }: TimerState
): unknown => [timers.map(encodeTimer), isStopping, ended, ...setByInit === undefined ? [] : [setByInit]]

const decodeTimerState = (u: unknown): TimerState => {
  const [timers, isStopping, ended, setByInit] = asArray(u)
  return {
    timers: ownTimers(asArray(timers).map(decodeTimer)),
    ended: asTexts(ended),
    isStopping: asFlag(isStopping),
    ...setByInit !== undefined && { setByInit: asTexts(setByInit) }
  }
}

/**
 * Encodes a process's timers, sends and remembered responses as separate byte arrays. Returns `undefined` if it has
 * none of them.
 */
export const attachedBytes = (
  { timerState, answers: ownAnswers, ledger }: Attachments,
  answers: ResponseCache["frozen"] | undefined = ownAnswers
): AttachedBytes | undefined => {
  const remembered = answers?.size === 0 ? undefined : answers
  if (timerState === undefined && ledger === undefined && remembered === undefined) return undefined
  const recent: Array<Uint8Array> = []
  if (timerState !== undefined) recent.push(encodeEntry(TIMER_STATE_ID, timerState, encodeTimerState))
  if (ledger !== undefined) recent.push(encodeEntry(LEDGER_ID, ledger, ledgerFormat.encode))
  const bytes = recent.reduce((sum, { byteLength }) => sum + byteLength, remembered?.bytes ?? 0)
  if (remembered !== undefined) recent.push(remembered.recent)
  return { recent, blocks: remembered?.blocks ?? [], bytes }
}

/**
 * Encodes a process's timers, sends and remembered responses as one byte array. Returns `undefined` if it has none of
 * them.
 */
export const encodeAttachments = (attachments: Attachments): Uint8Array | undefined => {
  const parts = attachedBytes(attachments)
  return parts && concatBytes([...parts.recent, ...parts.blocks.map(({ bytes }) => bytes)], parts.bytes)
}

/**
 * Decodes a process's timers, sends and remembered responses. `type` says how long responses are remembered, and is
 * `undefined` if this node lacks the process type.
 */
export const decodeAttachments = (
  type: HostedType | undefined,
  bytes: Uint8Array | undefined,
  now: ClockReading
): Attachments => {
  if (bytes === undefined || bytes.byteLength === 0) return {}
  let rest = bytes
  const takeEntry = <Part>(id: string, decode: (u: unknown) => Part): Part | undefined => {
    if (rest.byteLength === 0) return undefined
    const [entry, end] = msgpack.decodePart(rest, 0)
    const [entryId, , , value] = asArray(entry, 4)
    if (entryId !== id) return undefined
    rest = rest.subarray(end)
    return decode(value)
  }
  const timerState = takeEntry(TIMER_STATE_ID, decodeTimerState)
  const ledger = takeEntry(LEDGER_ID, ledgerFormat.decode)
  const answers = ResponseCache.decode(rest, now, type?.options.rememberKeysMs)
  return { timerState, ledger, answers }
}

// ---- snapshots

/**
 * A copy of a process's data that later turns can't change. Only the state is encoded immediately, since a handler may
 * change it in place. Timers, sends and responses are encoded only if the savepoint is written.
 */
export interface Savepoint {
  readonly image: Image
  readonly state: Uint8Array
  readonly answers: ResponseCache["frozen"]
}

const NO_ANSWERS = new ResponseCache().frozen

/**
 * Creates a savepoint, or returns an error message if the state can't be encoded. `previousSnapshot` is used to
 * estimate the size.
 */
export const savepointOf = (
  type: HostedType,
  image: Image,
  previousSnapshot: PackedState | undefined
): Savepoint | string => {
  const encoded = encodeState(type, image)
  if (encoded._tag === "Failure") return `its state does not encode: ${describe(encoded)}`
  const form = formAfterWriting(type, image.form, encoded.value)
  if (form !== image.form) image = { ...image, form }
  try {
    return { image, state: pack(encoded.value, previousSnapshot), answers: image.answers?.frozen ?? NO_ANSWERS }
  } catch (error) {
    return `its state does not encode: ${textOf(error)}`
  }
}

/** Encodes the timers, sends and remembered responses of a savepoint, and packs them with its state into a snapshot. */
export const packSavepoint = ({ answers, image, state }: Savepoint): PackedState =>
  withAttachments(state, attachedBytes(image, answers))

/**
 * Replaces the ledger in a packed snapshot that already has a ledger. Nothing else is encoded again, since a running
 * turn may have changed the state or the responses in place.
 */
export const withLedger = (packed: PackedState, ledger: SendLedger): PackedState =>
  withRecentResponses(packed as StateWithResponses, (recent) => {
    const [first, firstEnd] = msgpack.decodePart(recent, 0)
    const from = asArray(first)[0] === TIMER_STATE_ID ? firstEnd : 0
    const to = from === 0 ? firstEnd : msgpack.decodePart(recent, from)[1]
    return [recent.subarray(0, from), encodeEntry(LEDGER_ID, ledger, ledgerFormat.encode), recent.subarray(to)]
  })

/** Packs an encoded state into a snapshot, together with the process's timers, sends and remembered responses. */
export const packImage = (encoded: unknown, attachments: Attachments): PackedState =>
  withAttachments(pack(encoded), attachedBytes(attachments))

/** Decodes the bytes of a snapshot. */
export const unpackImage = (type: HostedType, packed: Uint8Array, now: ClockReading): Exit.Exit<Image, unknown> =>
  catchAsFailure(() => {
    const { answers, state } = unpack(packed)
    return decodeImage(type, state, decodeAttachments(type, answers, now))
  })

/** Removes the remembered responses from a snapshot. No schema is used, since a schema may run the user's code. */
export const withoutAnswers = (packed: Uint8Array): Uint8Array => {
  const { answers, state } = unpack(packed)
  const { timerState, ledger } = decodeAttachments(undefined, answers, { nowMs: 0, wallMs: Infinity })
  return bytesOf(packImage(state, { timerState, ledger }))
}

/**
 * Returns the timers and the pending `stop` in a snapshot, without decoding its state. Returns `undefined` for an empty
 * or damaged snapshot.
 */
export const timerStateInSnapshot = (packed: Uint8Array): TimerState | undefined =>
  orUndefined(() => {
    const { answers } = unpack(packed)
    const [id, , , timerState] = answers === undefined ? [] : asArray(msgpack.decodePart(answers, 0)[0])
    return id === TIMER_STATE_ID ? decodeTimerState(timerState) : undefined
  })

/** Whether a snapshot records a call of `stop` that deletes the process. A `permanent` process restarts instead. */
export const hasFinalStop = (packed: Uint8Array, spec: Spec | undefined): boolean =>
  timerStateInSnapshot(packed)?.isStopping === true && spec?.restart !== "permanent"

/** Decodes responses that were stored as separate entries, or returns `undefined` if there are none. */
export const decodeSpilled = (
  stored: ReadonlyArray<Uint8Array>,
  now: ClockReading,
  rememberMs: number
): ResponseCache | undefined =>
  stored.map((bytes) => ResponseCache.decode(bytes, now, rememberMs)).reduce<ResponseCache | undefined>(
    ResponseCache.merge,
    undefined
  )
