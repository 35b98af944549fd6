/** Encoded states as bytes (MessagePack), as snapshots store them, with the answers that belong to them. */
import { msgpack } from "../../protocol/wire/codec.ts"
import type { ResponseBlock } from "../../protocol/rules/keyedAnswers.ts"
import { areSame, diff, type Patch, type SplitPatch } from "../../protocol/wire/patches.ts"
import { asArray, asBytes, optional } from "../../protocol/wire/reading.ts"
import { joined } from "../../protocol/wire/joined.ts"

/** Maximum unused part of a buffer, as a share of the state in it. Otherwise the state is copied. */
const MAX_SLACK = 0.25

/** Larger states are written to a buffer of their own, which saves a copy. */
const MIN_ALONE_BYTES = 64 * 1024

/** The first bytes of arrays of two and three, and of bytes whose length follows in four. */
const PAIR = 0x92
const TRIPLE = 0x93
const EMPTY_BYTES = Uint8Array.of(0xc6, 0, 0, 0, 0)
const BYTES_HEADER = 5

/** The encoded attachments of a state: `recent`, followed by `blocks`. */
export interface AttachedBytes {
  readonly recent: ReadonlyArray<Uint8Array>
  readonly blocks: ReadonlyArray<ResponseBlock>
  /** The size of all. */
  readonly bytes: number
}

/** A packed state. Only that of a process with attachments has several parts. */
export type PackedState = Uint8Array | StateWithAnswers

/** An array of a state and its answers, in parts. Earlier releases read the state only. */
export class StateWithAnswers {
  /** The first part. */
  readonly state: Uint8Array
  /** The latest answers. */
  readonly recent: Uint8Array
  /** The last parts, which are the same objects in each state until they are dropped. */
  readonly blocks: ReadonlyArray<ResponseBlock>
  readonly byteLength: number

  /** `state`: as `pack` returns it, in an array of one. */
  constructor(state: Uint8Array, { blocks, bytes, recent }: AttachedBytes) {
    this.state = state.slice()
    this.state[0] = PAIR
    this.recent = joined([EMPTY_BYTES, ...recent])
    setLength(this.recent, 0, bytes)
    this.blocks = blocks
    this.byteLength = this.state.byteLength + BYTES_HEADER + bytes
  }

  /** All bytes. */
  join(): Uint8Array {
    return joined([this.state, this.recent, ...this.blocks.map(({ bytes }) => bytes)], this.byteLength)
  }

  /** The answers without the last blocks. */
  answersBefore(skipped: number): Uint8Array {
    if (skipped === this.blocks.length) return this.recent
    const parts = [this.recent, ...this.blocks.slice(0, this.blocks.length - skipped).map(({ bytes }) => bytes)]
    return joined(parts)
  }
}

export const bytesOf = (packed: PackedState): Uint8Array => packed instanceof Uint8Array ? packed : packed.join()

/**
 * Packs a state into a buffer that can be kept: `encode` returns a view of a shared one. `before` is the previous state, by
 * which the size is estimated.
 */
export const pack = (plain: unknown, before?: PackedState): Uint8Array => {
  const like = before instanceof StateWithAnswers ? before.state : before
  if (like === undefined || like.byteLength < MIN_ALONE_BYTES) return new Uint8Array(msgpack.encode([plain]))
  const packed = msgpack.encodeAlone([plain], Math.ceil(like.byteLength * (1 + MAX_SLACK / 2)))
  const { byteLength } = packed
  return packed.buffer.byteLength > byteLength * (1 + MAX_SLACK) ? new Uint8Array(packed) : packed
}

/** Adds attachments to a state that `pack` has returned. */
export const withAttachments = (state: Uint8Array, attached: AttachedBytes | undefined): PackedState =>
  attached === undefined ? state : new StateWithAnswers(state, attached)

export interface Unpacked {
  readonly state: unknown
  /** Encoded answers. */
  readonly answers: Uint8Array | undefined
}

export const unpack = (packed: Uint8Array): Unpacked => {
  const [state, answers] = asArray(msgpack.decode(packed))
  return { state, answers: optional(answers, asBytes) }
}

/** Decodes the state alone, however many answers belong to it. */
export const unpackState = (packed: PackedState): unknown =>
  packed instanceof Uint8Array ? unpack(packed).state : msgpack.decode(packed.state.subarray(1))

export const equal = (a: PackedState, b: PackedState): boolean => {
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && areSame(a, b)
  }
  return (a.blocks === b.blocks || a.blocks.length + b.blocks.length === 0) && areSame(a.recent, b.recent) &&
    areSame(a.state, b.state)
}

const stateBytesOf = (packed: PackedState): Uint8Array =>
  (packed instanceof Uint8Array ? packed : packed.state).subarray(1)

/** Compares the states alone, whatever is attached to them. */
export const haveSameState = (a: PackedState, b: PackedState): boolean => areSame(stateBytesOf(a), stateBytesOf(b))

/** Returns how to make `after` of `before`; `undefined` if that takes more than `maxBytes`. */
export const diffOf = (before: PackedState, after: PackedState, maxBytes: number): Patch | SplitPatch | undefined => {
  if (before instanceof Uint8Array && after instanceof Uint8Array) return diff(before, after, maxBytes)
  if (before instanceof Uint8Array || after instanceof Uint8Array) return undefined
  const state = diff(before.state, after.state, maxBytes)
  if (state === undefined) return undefined
  const common = commonBlocks(before.blocks, after.blocks)
  const [old, now] = [before.answersBefore(common), after.answersBefore(common)]
  const answers = diff(old, now, maxBytes)
  if (answers === undefined) return undefined
  const skipped = after.byteLength - after.state.byteLength - now.byteLength
  const { length, tail } = answers
  const whole = { ...answers, length: length + skipped, tail: tail + skipped }
  return { at: before.state.byteLength, first: state, second: whole }
}

/** Number of blocks at the end that both have. */
const commonBlocks = (a: ReadonlyArray<ResponseBlock>, b: ReadonlyArray<ResponseBlock>): number => {
  if (a === b) return a.length
  let common = 0
  while (common < a.length && common < b.length && a.at(-1 - common) === b.at(-1 - common)) common++
  return common
}

// ---- states whose older answers are stored elsewhere

/** Packs a state and its latest answers, followed by references to the others. */
export const packReferring = ({ recent, state }: StateWithAnswers, refs: unknown): Uint8Array => {
  const rest = msgpack.encode(refs)
  const latest = recent.byteLength
  const packed = joined([state, recent, rest], state.byteLength + latest + rest.byteLength)
  packed[0] = TRIPLE
  setLength(packed, state.byteLength, latest - BYTES_HEADER)
  return packed
}

/** Returns the references; `undefined` if the state has all its answers. */
export const refersTo = (packed: Uint8Array): unknown =>
  packed[0] === TRIPLE ? asArray(msgpack.decode(packed), 3)[2] : undefined

/** Replaces the references by the answers. */
export const completed = (packed: Uint8Array, blocks: ReadonlyArray<Uint8Array>): Uint8Array => {
  const [, from] = msgpack.decodePart(packed, 1)
  const [, to] = msgpack.decodePart(packed, from)
  const bytes = blocks.reduce((sum, { byteLength }) => sum + byteLength, 0)
  const whole = joined([packed.subarray(0, to), ...blocks], to + bytes)
  whole[0] = PAIR
  setLength(whole, from, to - from - BYTES_HEADER + bytes)
  return whole
}

/** Replaces the state, and keeps what is attached to it. */
export const withOtherState = (packed: Uint8Array, plain: unknown): Uint8Array => {
  const rest = packed.subarray(msgpack.decodePart(packed, 1)[1])
  const state = msgpack.encode(plain)
  return joined([packed.subarray(0, 1), state, rest], 1 + state.byteLength + rest.byteLength)
}

/** Replaces the recent attachments of a state, and shares its blocks. */
export const withRecent = (
  { blocks, recent, state }: StateWithAnswers,
  replace: (recent: Uint8Array) => ReadonlyArray<Uint8Array>
): StateWithAnswers => {
  const parts = replace(recent.subarray(BYTES_HEADER))
  const bytes = [...parts, ...blocks.map(({ bytes }) => bytes)].reduce((sum, { byteLength }) => sum + byteLength, 0)
  return new StateWithAnswers(state, { recent: parts, blocks, bytes })
}

/** Writes the length of bytes whose header begins at `at`. */
const setLength = (packed: Uint8Array, at: number, length: number): void =>
  new DataView(packed.buffer, packed.byteOffset).setUint32(at + 1, length)
