/** Encodes values as bytes, behind one interface, so that the wire format can be changed in one place. */
import { MessagePacker } from "./messagePacker.ts"
import { MessageUnpacker } from "./messageUnpacker.ts"
import { allocate } from "./slabAllocator.ts"

/** The type byte of MessagePack's "array 32". */
const ARRAY = 0xdd
/** The size of the header of an "array 32": the type byte, and four bytes for the length in big-endian order. */
const ARRAY_HEADER_BYTES = 5

/** Joins encoded values to one encoded array. */
const join = (values: ReadonlyArray<Uint8Array>): Uint8Array => {
  const joined = allocate(values.reduce((sum, { byteLength }) => sum + byteLength, ARRAY_HEADER_BYTES))
  joined[0] = ARRAY
  for (let at = 1; at < ARRAY_HEADER_BYTES; at++) joined[at] = values.length >>> 8 * (ARRAY_HEADER_BYTES - 1 - at)
  let at = ARRAY_HEADER_BYTES
  for (const value of values) {
    joined.set(value, at)
    at += value.byteLength
  }
  return joined
}

/**
 * The shared packer, or `undefined` while it is in use. A value's own code (a getter, `toJSON`) may encode another
 * value meanwhile, and that nested call needs a new packer.
 */
let idlePacker: MessagePacker | undefined
const unpacker = new MessageUnpacker()

/** MessagePack. Plain data arrives exactly as it was. */
export const msgpack = {
  /** Throws on a value that can't be encoded: a symbol, or an object that refers to itself. */
  encode: (value: unknown): Uint8Array => {
    const packer = idlePacker ?? new MessagePacker()
    idlePacker = undefined
    try {
      return packer.pack(value)
    } finally {
      idlePacker = packer
    }
  },
  /** Encodes into a buffer of its own. With the right `expectedBytes`, a large value is written without copying. */
  encodeAlone: (value: unknown, expectedBytes: number): Uint8Array =>
    new MessagePacker().packIntoOwnBuffer(value, expectedBytes),
  join,
  /** Throws on anything that is not exactly one encoded value. */
  decode: (bytes: Uint8Array): unknown => unpacker.unpack(bytes),
  /** Decodes the value that begins at `from`, and returns it with its end; more may follow. */
  decodePart: (bytes: Uint8Array, from: number): readonly [value: unknown, end: number] => {
    const value = unpacker.unpackPart(bytes, from)
    return [value, unpacker.end]
  }
} as const
