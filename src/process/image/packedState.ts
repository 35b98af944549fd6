/** Packs encoded states into the MessagePack bytes of a snapshot, together with their remembered responses. */
import type { ResponseBlock } from "../../protocol/rules/responseCache.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { concatBytes } from "../../protocol/wire/concatBytes.ts"
import { asArray, asBytes, optional } from "../../protocol/wire/decoders.ts"
import { areSame, diff, type Patch, type SplitPatch } from "../../protocol/wire/patches.ts"

/**
 * The maximum unused space in a buffer, as a fraction of the state's size. Beyond it, the state is copied to a smaller
 * buffer.
 */
const MAX_SLACK = 0.25

/** Larger states are written to a buffer of their own, which saves a copy. */
const MIN_OWN_BUFFER_BYTES = 64 * 1024

/** The MessagePack header of an array of two items. */
const ARRAY_OF_TWO = 0x92
/** The MessagePack header of an array of three items. */
const ARRAY_OF_THREE = 0x93
/** The MessagePack encoding of an empty byte string with a 32-bit length. */
const EMPTY_BYTES = Uint8Array.of(0xc6, 0, 0, 0, 0)
const BYTES_HEADER_LENGTH = 5

/**
 * The encoded timers, sends and remembered responses of a process: the bytes of `recent`, followed by those of
 * `blocks`.
 */
export interface AttachedBytes {
  readonly recent: ReadonlyArray<Uint8Array>
  readonly blocks: ReadonlyArray<ResponseBlock>
  /** The total size of `recent` and `blocks`. */
  readonly bytes: number
}

/**
 * The bytes of a snapshot. They are split into several parts only if the process has timers, sends or remembered
 * responses.
 */
export type PackedState = Uint8Array | StateWithResponses

/** A snapshot that consists of the MessagePack array `[state, responses]`, held in several parts. */
export class StateWithResponses {
  /** The array's header, followed by the encoded state. */
  readonly state: Uint8Array
  /** The most recent responses. */
  readonly recent: Uint8Array
  /** The older responses. Successive snapshots share these block objects until the blocks expire. */
  readonly blocks: ReadonlyArray<ResponseBlock>
  readonly byteLength: number

  /** `state` is the result of `pack`: a MessagePack array with one item. */
  constructor(state: Uint8Array, { blocks, bytes, recent }: AttachedBytes) {
    this.state = state.slice()
    this.state[0] = ARRAY_OF_TWO
    this.recent = concatBytes([EMPTY_BYTES, ...recent])
    setLength(this.recent, 0, bytes)
    this.blocks = blocks
    this.byteLength = this.state.byteLength + BYTES_HEADER_LENGTH + bytes
  }

  /** Returns all parts as one byte array. */
  join(): Uint8Array {
    return concatBytes([this.state, this.recent, ...this.blocks.map(({ bytes }) => bytes)], this.byteLength)
  }

  /** Returns the encoded responses without the last `skippedBlocks` blocks. */
  responsesWithoutLastBlocks(skippedBlocks: number): Uint8Array {
    if (skippedBlocks === this.blocks.length) return this.recent
    const parts = [this.recent, ...this.blocks.slice(0, this.blocks.length - skippedBlocks).map(({ bytes }) => bytes)]
    return concatBytes(parts)
  }
}

/** Returns a packed state as one byte array. */
export const bytesOf = (packed: PackedState): Uint8Array => packed instanceof Uint8Array ? packed : packed.join()

/**
 * Packs a state into a buffer of its own, since `encode` returns a view of a shared buffer. `before` is the previous
 * state, which is used to estimate the size.
 */
export const pack = (plain: unknown, before?: PackedState): Uint8Array => {
  const previousState = before instanceof StateWithResponses ? before.state : before
  if (previousState === undefined || previousState.byteLength < MIN_OWN_BUFFER_BYTES) {
    return new Uint8Array(msgpack.encode([plain]))
  }
  const packed = msgpack.encodeAlone([plain], Math.ceil(previousState.byteLength * (1 + MAX_SLACK / 2)))
  const { byteLength } = packed
  return packed.buffer.byteLength > byteLength * (1 + MAX_SLACK) ? new Uint8Array(packed) : packed
}

/** Appends encoded timers, sends and remembered responses to a state that `pack` has returned. */
export const withAttachments = (state: Uint8Array, attached: AttachedBytes | undefined): PackedState =>
  attached === undefined ? state : new StateWithResponses(state, attached)

/** A snapshot after MessagePack decoding, before any schema is applied. */
export interface Unpacked {
  readonly state: unknown
  /** The remembered responses, which are still encoded. */
  readonly answers: Uint8Array | undefined
}

/** Splits the bytes of a snapshot into its state and its responses. */
export const unpack = (packed: Uint8Array): Unpacked => {
  const [state, answers] = asArray(msgpack.decode(packed))
  return { state, answers: optional(answers, asBytes) }
}

/** Decodes only the state, so that the cost doesn't depend on the number of remembered responses. */
export const unpackState = (packed: PackedState): unknown =>
  packed instanceof Uint8Array ? unpack(packed).state : msgpack.decode(packed.state.subarray(1))

/** Whether two packed states have the same state and the same attachments. */
export const arePackedStatesEqual = (a: PackedState, b: PackedState): boolean => {
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && areSame(a, b)
  }
  return (a.blocks === b.blocks || a.blocks.length + b.blocks.length === 0) && areSame(a.recent, b.recent) &&
    areSame(a.state, b.state)
}

const stateBytesOf = (packed: PackedState): Uint8Array =>
  (packed instanceof Uint8Array ? packed : packed.state).subarray(1)

/** Whether two snapshots have the same state, regardless of their timers, sends and remembered responses. */
export const haveSameState = (a: PackedState, b: PackedState): boolean => areSame(stateBytesOf(a), stateBytesOf(b))

/** Returns the patch that turns `before` into `after`, or `undefined` if the patch would exceed `maxBytes`. */
export const diffOf = (before: PackedState, after: PackedState, maxBytes: number): Patch | SplitPatch | undefined => {
  if (before instanceof Uint8Array && after instanceof Uint8Array) return diff(before, after, maxBytes)
  if (before instanceof Uint8Array || after instanceof Uint8Array) return undefined
  const state = diff(before.state, after.state, maxBytes)
  if (state === undefined) return undefined
  const common = commonBlocks(before.blocks, after.blocks)
  const [oldAnswers, newAnswers] = [before.responsesWithoutLastBlocks(common), after.responsesWithoutLastBlocks(common)]
  const answers = diff(oldAnswers, newAnswers, maxBytes)
  if (answers === undefined) return undefined
  const skippedBytes = after.byteLength - after.state.byteLength - newAnswers.byteLength
  const { length, tail } = answers
  const answersPatch = { ...answers, length: length + skippedBytes, tail: tail + skippedBytes }
  return { at: before.state.byteLength, first: state, second: answersPatch }
}

/** Returns the length of the common suffix of two lists of response blocks. */
const commonBlocks = (a: ReadonlyArray<ResponseBlock>, b: ReadonlyArray<ResponseBlock>): number => {
  if (a === b) return a.length
  let common = 0
  while (common < a.length && common < b.length && a.at(-1 - common) === b.at(-1 - common)) common++
  return common
}

// ---- states whose older responses are stored elsewhere

/** Packs a state and its most recent responses, followed by references to the older responses. */
export const packWithReferences = ({ recent, state }: StateWithResponses, refs: unknown): Uint8Array => {
  const encodedRefs = msgpack.encode(refs)
  const recentLength = recent.byteLength
  const packed = concatBytes([state, recent, encodedRefs], state.byteLength + recentLength + encodedRefs.byteLength)
  packed[0] = ARRAY_OF_THREE
  setLength(packed, state.byteLength, recentLength - BYTES_HEADER_LENGTH)
  return packed
}

/**
 * Returns the references to a snapshot's older responses, or `undefined` if the snapshot contains all its responses.
 */
export const responseBlockReferences = (packed: Uint8Array): unknown =>
  packed[0] === ARRAY_OF_THREE ? asArray(msgpack.decode(packed), 3)[2] : undefined

/** Replaces the references in a snapshot with the blocks of responses to which they refer. */
export const withBlocksInlined = (packed: Uint8Array, blocks: ReadonlyArray<Uint8Array>): Uint8Array => {
  const [, from] = msgpack.decodePart(packed, 1)
  const [, to] = msgpack.decodePart(packed, from)
  const bytes = blocks.reduce((sum, { byteLength }) => sum + byteLength, 0)
  const snapshot = concatBytes([packed.subarray(0, to), ...blocks], to + bytes)
  snapshot[0] = ARRAY_OF_TWO
  setLength(snapshot, from, to - from - BYTES_HEADER_LENGTH + bytes)
  return snapshot
}

/** Replaces the state in a snapshot, and leaves its timers, sends and remembered responses unchanged. */
export const withOtherState = (packed: Uint8Array, plain: unknown): Uint8Array => {
  const attachments = packed.subarray(msgpack.decodePart(packed, 1)[1])
  const state = msgpack.encode(plain)
  return concatBytes([packed.subarray(0, 1), state, attachments], 1 + state.byteLength + attachments.byteLength)
}

/**
 * Returns a copy of a snapshot in which the bytes of `recent` are replaced. The copy shares the blocks of older
 * responses.
 */
export const withRecentResponses = (
  { blocks, recent, state }: StateWithResponses,
  replace: (recent: Uint8Array) => ReadonlyArray<Uint8Array>
): StateWithResponses => {
  const parts = replace(recent.subarray(BYTES_HEADER_LENGTH))
  const bytes = [...parts, ...blocks.map(({ bytes }) => bytes)].reduce((sum, { byteLength }) => sum + byteLength, 0)
  return new StateWithResponses(state, { recent: parts, blocks, bytes })
}

/** Writes the length into the header of a MessagePack byte string that begins at the offset `at`. */
const setLength = (packed: Uint8Array, at: number, length: number): void =>
  new DataView(packed.buffer, packed.byteOffset).setUint32(at + 1, length)
