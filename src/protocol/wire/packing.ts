/**
 * Encodes values as MessagePack. A value always has the same encoding, since stored data and released nodes rely on it.
 * Lone surrogates and -0 are written so that they can be read again; other libraries, and earlier releases, replace
 * them.
 */
import { Packr } from "msgpackr/pack"

const SLAB = 8192
/** A new slab is begun when less than this is left. */
const SLAB_END = 2048
/** The bytes that a value without contents takes at most. */
const ROOM = 16
/** Text with fewer units is encoded unit by unit, longer text by `TextEncoder`. */
const LONG = 64

/** The part of msgpackr that Sworm uses. The npm package contains the code of msgpackr, but not its types. */
interface Fallback {
  readonly pack: (value: unknown) => Uint8Array
  readonly unpack: (bytes: Uint8Array) => unknown
}

/** Encodes values that are not plain data: dates, bigints, functions. */
export const fallback: Fallback = new Packr({
  useRecords: false,
  mapsAsObjects: true,
  encodeUndefinedAsNil: false,
  moreTypes: false,
  structuredClone: false
})

/** Instances that are encoded as a whole. */
const CLOSED: ReadonlySet<string> = new Set(["[object Date]", "[object RegExp]", "[object ArrayBuffer]"])

const encoder = new TextEncoder()

export class MessagePacker {
  #bytes = new Uint8Array(SLAB)
  #view = new DataView(this.#bytes.buffer)
  #start = 0
  #at = 0

  /** Encodes a value. The bytes stay valid: the next value is written behind them, or into another slab. */
  pack(value: unknown): Uint8Array {
    if (this.#bytes.length !== SLAB || SLAB - this.#at < SLAB_END) this.#renew(SLAB)
    this.#start = this.#at
    this.#write(value)
    return this.#bytes.subarray(this.#start, this.#at)
  }

  /** Encodes a value into a buffer of its own, which has `room` bytes at first. */
  packAlone(value: unknown, room: number): Uint8Array {
    this.#renew(room)
    this.#start = 0
    this.#write(value)
    return this.#bytes.subarray(this.#start, this.#at)
  }

  #renew(size: number): void {
    this.#bytes = new Uint8Array(size)
    this.#view = new DataView(this.#bytes.buffer)
    this.#at = 0
  }

  #reserve(room: number): void {
    if (this.#at + room <= this.#bytes.length) return
    const written = this.#bytes.subarray(this.#start, this.#at)
    this.#renew(Math.max(SLAB, written.length * 2) + room)
    this.#bytes.set(written)
    this.#start = 0
    this.#at = written.length
  }

  #write(value: unknown): void {
    if (this.#at + ROOM > this.#bytes.length) this.#reserve(ROOM)
    switch (typeof value) {
      case "string":
        return this.#text(value)
      case "number":
        return this.#number(value)
      case "boolean":
        this.#bytes[this.#at++] = value ? 0xc3 : 0xc2
        return
      case "undefined":
        // an extension of one byte, of type 0
        this.#bytes[this.#at++] = 0xd4
        this.#bytes[this.#at++] = 0
        this.#bytes[this.#at++] = 0
        return
      case "object":
        return value === null ? void (this.#bytes[this.#at++] = 0xc0) : this.#object(value)
      default:
        return this.#append(fallback.pack(value))
    }
  }

  #object(value: object): void {
    if (Array.isArray(value)) {
      const { length } = value
      if (length < 0x10) this.#bytes[this.#at++] = 0x90 | length
      else this.#length(length, 0xdc)
      for (let i = 0; i < length; i++) this.#write(value[i])
      return
    }
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Object.prototype || prototype === null) return this.#fields(value as Record<string, unknown>)
    if (!ArrayBuffer.isView(value)) return this.#instance(value)
    const bytes = value instanceof Uint8Array ? value : new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    const { length } = bytes
    if (length < 0x100) {
      this.#bytes[this.#at++] = 0xc4
      this.#bytes[this.#at++] = length
    } else {
      this.#length(length, 0xc5)
    }
    this.#append(bytes)
  }

  /**
   * Encodes an instance as msgpackr does, except for its contents: msgpackr sends unrelated memory along with typed
   * arrays.
   */
  #instance(value: object): void {
    if (value.constructor === Map) return this.#entries(value as ReadonlyMap<unknown, unknown>)
    const hasToJson = value.constructor !== Object && "toJSON" in value && typeof value.toJSON === "function"
    if (value instanceof Set && !hasToJson) return this.#write([...value])
    if (value instanceof Error && !hasToJson) return this.#write([value.name, value.message, value.cause])
    if (CLOSED.has(Object.prototype.toString.call(value))) return this.#append(fallback.pack(value))
    const written: unknown = hasToJson ? (value as { toJSON(): unknown }).toJSON() : value
    return written === value ? this.#fields(value as Record<string, unknown>) : this.#write(written)
  }

  #entries(entries: ReadonlyMap<unknown, unknown>): void {
    if (entries.size < 0x10) this.#bytes[this.#at++] = 0x80 | entries.size
    else this.#length(entries.size, 0xde)
    for (const [key, value] of entries) {
      this.#write(key)
      this.#write(value)
    }
  }

  #fields(value: Record<string, unknown>): void {
    const keys = Object.keys(value)
    this.#length(keys.length, 0xde)
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i]!
      this.#text(key)
      this.#write(value[key])
    }
  }

  /** Writes a length in two bytes, or in four with the next token. */
  #length(length: number, token: number): void {
    const bytes = this.#bytes
    if (length < 0x10000) {
      bytes[this.#at++] = token
      bytes[this.#at++] = length >> 8
      bytes[this.#at++] = length
    } else {
      bytes[this.#at++] = token + 1
      this.#view.setUint32(this.#at, length)
      this.#at += 4
    }
  }

  #number(value: number): void {
    const bytes = this.#bytes
    if (value >>> 0 === value && (value !== 0 || 1 / value > 0)) {
      if (value < 0x80) {
        bytes[this.#at++] = value
      } else if (value < 0x100) {
        bytes[this.#at++] = 0xcc
        bytes[this.#at++] = value
      } else if (value < 0x10000) {
        bytes[this.#at++] = 0xcd
        bytes[this.#at++] = value >> 8
        bytes[this.#at++] = value
      } else {
        bytes[this.#at++] = 0xce
        this.#view.setUint32(this.#at, value)
        this.#at += 4
      }
    } else if (value >> 0 === value && value !== 0) {
      if (value >= -0x20) {
        bytes[this.#at++] = value
      } else if (value >= -0x80) {
        bytes[this.#at++] = 0xd0
        bytes[this.#at++] = value
      } else if (value >= -0x8000) {
        bytes[this.#at++] = 0xd1
        bytes[this.#at++] = value >> 8
        bytes[this.#at++] = value
      } else {
        bytes[this.#at++] = 0xd2
        this.#view.setInt32(this.#at, value)
        this.#at += 4
      }
    } else {
      bytes[this.#at++] = 0xcb
      this.#view.setFloat64(this.#at, value)
      this.#at += 8
    }
  }

  #text(text: string): void {
    const { length } = text
    // a UTF-16 unit takes at most three bytes
    if (this.#at + length * 3 + ROOM > this.#bytes.length) this.#reserve(length * 3 + ROOM)
    const bytes = this.#bytes
    const at = this.#at
    const guess = headOf(length)
    const from = at + guess
    const to = length < LONG || !text.isWellFormed()
      ? writeUnits(text, bytes, from)
      : from + encoder.encodeInto(text, bytes.subarray(from)).written
    const size = to - from
    const head = headOf(size)
    if (head !== guess) bytes.copyWithin(at + head, from, to)
    if (head === 1) {
      bytes[at] = 0xa0 | size
    } else if (head === 2) {
      bytes[at] = 0xd9
      bytes[at + 1] = size
    } else if (head === 3) {
      bytes[at] = 0xda
      bytes[at + 1] = size >> 8
      bytes[at + 2] = size
    } else {
      bytes[at] = 0xdb
      this.#view.setUint32(at + 1, size)
    }
    this.#at = at + head + size
  }

  #append(packed: Uint8Array): void {
    this.#reserve(packed.length)
    this.#bytes.set(packed, this.#at)
    this.#at += packed.length
  }
}

/** The size of the header of a text with this many bytes. */
const headOf = (size: number): number => size < 0x20 ? 1 : size < 0x100 ? 2 : size < 0x10000 ? 3 : 5

/** Writes text as UTF-8, and lone surrogates by the same scheme. Returns where the text ends. */
const writeUnits = (text: string, bytes: Uint8Array, from: number): number => {
  const { length } = text
  let to = from
  for (let i = 0; i < length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) {
      bytes[to++] = unit
    } else if (unit < 0x800) {
      bytes[to++] = unit >> 6 | 0xc0
      bytes[to++] = unit & 0x3f | 0x80
    } else {
      const point = text.codePointAt(i)!
      if (point > 0xffff) {
        i++
        bytes[to++] = point >> 18 | 0xf0
        bytes[to++] = point >> 12 & 0x3f | 0x80
      } else {
        bytes[to++] = point >> 12 | 0xe0
      }
      bytes[to++] = point >> 6 & 0x3f | 0x80
      bytes[to++] = point & 0x3f | 0x80
    }
  }
  return to
}
