/**
 * The byte layout of the claims in cold storage (`coldNames.ts`), and of the chunks of memory that hold them. Each
 * claim is one record.
 *
 * A record has a header of seven bytes, and numbers of variable length, most of them as differences:
 *
 * ```text
 *   flags | length | shape | name length | name | version | epoch | start | continuity | registration number |
 *   [ length of the args | ] args | [ metadata | groups | ] padding to four bytes
 * ```
 */
import { FIRST_PLACE } from "./placeIndex.ts"

/** The offset of the total length within a record. */
export const LENGTH_AT = 1
/** The offset of the shape's number within a record. */
export const SHAPE_AT = 3
/** The offset of the name's length within a record. */
export const NAME_LENGTH_AT = 5
/** The offset of the name within a record. Numbers, args, metadata and groups follow the name. */
export const NAME_AT = 7

/** The flags in the first byte of a record. The two highest bits say how many bytes at the record's end are padding. */
export const REMOVED = 1
/** This flag means that metadata and groups follow the args. */
export const HAS_METADATA = 2
/** Shifting an entry's first byte right by this many bits gives the number of padding bytes at its end. */
export const PADDING_SHIFT = 6

/** A chunk of memory to which records are appended. */
export interface LogChunk {
  readonly bytes: Uint8Array
  /**
   * The `epoch` and `start` of the first record in this chunk. All records in the chunk store only their differences
   * from these values.
   */
  readonly epoch: number
  readonly start: number
  end: number
  deadBytes: number
}

export const offsetOf = (place: number): number => 4 * (place & 0xffff)

export const placeOf = (chunk: number, offset: number): number => chunk << 16 | offset >>> 2

export const read16 = (bytes: Uint8Array, at: number): number => bytes[at]! | bytes[at + 1]! << 8

export const lengthAt = (bytes: Uint8Array, from: number): number => 4 * read16(bytes, from + LENGTH_AT)

export const nameEnd = (bytes: Uint8Array, from: number): number =>
  from + NAME_AT + read16(bytes, from + NAME_LENGTH_AT)

export const dataEnd = (bytes: Uint8Array, from: number): number =>
  from + lengthAt(bytes, from) - (bytes[from]! >>> PADDING_SHIFT)

export const hasMetadata = (bytes: Uint8Array, from: number): boolean => (bytes[from]! & HAS_METADATA) !== 0

export const isMostlyGaps = (chunk: LogChunk | undefined): boolean =>
  chunk !== undefined && 2 * chunk.deadBytes > chunk.end

export function* placesInChunk(chunkIndex: number, chunk: LogChunk): Generator<number> {
  for (let from = 4 * FIRST_PLACE; from < chunk.end; from += lengthAt(chunk.bytes, from)) {
    if ((chunk.bytes[from]! & REMOVED) === 0) yield placeOf(chunkIndex, from)
  }
}

/** Copies bytes, and returns their end in the target. Short ranges are copied in a loop, which is faster than `set`. */
export const copyBytes = (source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): number => {
  if (end - start > 64) {
    target.set(source.subarray(start, end), at)
    return at + end - start
  }
  let next = at
  for (let i = start; i < end; i++) target[next++] = source[i]!
  return next
}

// ---- numbers of variable length: seven bits in each byte, the lowest first

export const writeNumber = (bytes: Uint8Array, at: number, value: number): number => {
  let rest = value
  let next = at
  for (; rest > 0x7fffffff; rest = Math.floor(rest / 128)) bytes[next++] = 128 | rest % 128
  for (; rest > 127; rest >>>= 7) bytes[next++] = 128 | rest & 127
  bytes[next++] = rest
  return next
}

export const writeSigned = (bytes: Uint8Array, at: number, value: number): number =>
  writeNumber(bytes, at, value < 0 ? -2 * value - 1 : 2 * value)
