/** Encodes values as bytes, behind one interface, so that the wire format can be changed in one place. */
import { MessagePacker } from "./packing.ts"
import { allocate } from "./slabs.ts"
import { MessageUnpacker } from "./unpacking.ts"

export interface Codec {
  /** Throws on a value that can't be encoded: a symbol, or an object that refers to itself. */
  readonly encode: (value: unknown) => Uint8Array
  /**
   * Encodes into a buffer of its own. `room` is the expected size, so that a large value is written without copying.
   */
  readonly encodeAlone: (value: unknown, room: number) => Uint8Array
  /** Joins encoded values to one encoded array. */
  readonly join: (values: ReadonlyArray<Uint8Array>) => Uint8Array
  /** Throws on anything that is not exactly one encoded value. */
  readonly decode: (bytes: Uint8Array) => unknown
  /** Decodes the value that begins at `from`, and returns it with its end; more may follow. */
  readonly decodePart: (bytes: Uint8Array, from: number) => readonly [value: unknown, end: number]
}

/** Header of MessagePack's "array 32": a type byte, and the length in big-endian order. */
const ARRAY = 0xdd
const ARRAY_HEADER = 5

const join = (values: ReadonlyArray<Uint8Array>): Uint8Array => {
  const joined = allocate(values.reduce((sum, { byteLength }) => sum + byteLength, ARRAY_HEADER))
  joined[0] = ARRAY
  for (let at = 1; at < ARRAY_HEADER; at++) joined[at] = values.length >>> 8 * (ARRAY_HEADER - 1 - at)
  let at = ARRAY_HEADER
  for (const value of values) {
    joined.set(value, at)
    at += value.byteLength
  }
  return joined
}

/**
 * The packer that is not in use. A value's own code (a getter, `toJSON`) may encode another value, which takes a new
 * one.
 */
let idle: MessagePacker | undefined
const unpacker = new MessageUnpacker()

/** MessagePack. Plain data arrives exactly as it was. */
export const msgpack: Codec = {
  encode: (value) => {
    const packer = idle ?? new MessagePacker()
    idle = undefined
    try {
      return packer.pack(value)
    } finally {
      idle = packer
    }
  },
  encodeAlone: (value, room) => new MessagePacker().packAlone(value, room),
  join,
  decode: (bytes) => unpacker.unpack(bytes),
  decodePart: (bytes, from) => {
    const value = unpacker.unpackPart(bytes, from)
    return [value, unpacker.end]
  }
}
