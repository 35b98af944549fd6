/**
 * Decodes MessagePack, exactly as it was packed. The bytes may come from anyone, so memory is only allocated for values
 * that they have room for.
 */
import { fallback } from "./packing.ts"

/** Text up to this many bytes is cached and looked up there, since names, tags and fields are repeated often. */
const SHORT = 24
const KNOWN = 4096
/** Arrays up to this length are allocated at once. */
const SHORT_ARRAY = 32
/** Text up to this many bytes is decoded byte by byte, longer text by `TextDecoder`. */
const MIDDLE = 64

const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

/** Wide numbers are copied here, which costs less than a view of each message. */
const scratch = new DataView(new ArrayBuffer(8))

const fail = (what: string): never => {
  throw new RangeError(`Not MessagePack of a node: ${what}`)
}

export class MessageUnpacker {
  #bytes = new Uint8Array(0)
  #at = 0
  #end = 0
  readonly #known: Array<string> = Array.from({ length: KNOWN }, () => "")

  /** Throws on anything that is not exactly one value. */
  unpack(bytes: Uint8Array): unknown {
    this.#bytes = bytes as Uint8Array<ArrayBuffer>
    this.#at = 0
    this.#end = bytes.length
    const value = this.#read()
    if (this.#at !== this.#end) fail("it goes on after its end")
    return value
  }

  /** Decodes the value that begins at `from`. More may follow: `end` is where this one ends. */
  unpackPart(bytes: Uint8Array, from: number): unknown {
    this.#bytes = bytes as Uint8Array<ArrayBuffer>
    this.#at = from
    this.#end = bytes.length
    const value = this.#read()
    if (this.#at > this.#end) fail("it ends too early")
    return value
  }

  /** Where the value that was decoded last ends. */
  get end(): number {
    return this.#at
  }

  #read(): unknown {
    // past the end the token is `undefined`, which `#wide` rejects
    const token = this.#bytes[this.#at++]!
    if (token < 0x80) return token
    if (token < 0x90) return this.#object(token & 0x0f)
    if (token < 0xa0) return this.#array(token & 0x0f)
    if (token < 0xc0) return this.#text(token & 0x1f)
    if (token >= 0xe0) return token - 0x100
    return this.#wide(token)
  }

  #wide(token: number): unknown {
    switch (token) {
      case 0xc0:
        return null
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xc4:
        return this.#binary(this.#uint8())
      case 0xc5:
        return this.#binary(this.#uint16())
      case 0xc6:
        return this.#binary(this.#uint32())
      case 0xc7:
        return this.#extension(2, this.#uint8())
      case 0xca:
        return this.#number(4).getFloat32(0)
      case 0xcb:
        return this.#number(8).getFloat64(0)
      case 0xcc:
        return this.#uint8()
      case 0xcd:
        return this.#uint16()
      case 0xce:
        return this.#uint32()
      case 0xcf:
        return this.#number(8).getBigUint64(0)
      case 0xd0:
        return this.#uint8() << 24 >> 24
      case 0xd1:
        return this.#uint16() << 16 >> 16
      case 0xd2:
        return this.#uint32() | 0
      case 0xd3:
        return this.#number(8).getBigInt64(0)
      case 0xd4:
      case 0xd6:
      case 0xd7:
        return this.#extension(1, 1 << token - 0xd4)
      case 0xd9:
        return this.#text(this.#uint8())
      case 0xda:
        return this.#text(this.#uint16())
      case 0xdb:
        return this.#text(this.#uint32())
      case 0xdc:
        return this.#array(this.#uint16())
      case 0xdd:
        return this.#array(this.#uint32())
      case 0xde:
        return this.#object(this.#uint16())
      case 0xdf:
        return this.#object(this.#uint32())
      default:
        return fail(`a byte of ${token}`)
    }
  }

  #number(length: 4 | 8): DataView {
    const at = this.#skip(length)
    for (let i = 0; i < length; i++) scratch.setUint8(i, this.#bytes[at + i]!)
    return scratch
  }

  /** Skips `length` bytes, and returns where they begin. */
  #skip(length: number): number {
    const at = this.#at
    if (length > this.#end - at) fail("it ends too early")
    this.#at = at + length
    return at
  }

  #uint8(): number {
    return this.#bytes[this.#skip(1)]!
  }

  #uint16(): number {
    const at = this.#skip(2)
    return this.#bytes[at]! << 8 | this.#bytes[at + 1]!
  }

  #uint32(): number {
    return this.#uint16() * 0x10000 + this.#uint16()
  }

  #binary(length: number): Uint8Array {
    const at = this.#skip(length)
    return this.#bytes.subarray(at, at + length)
  }

  /** Decodes `undefined` or a date, the only extensions that are written. `head`: number of bytes before the type. */
  #extension(head: number, length: number): unknown {
    const from = this.#at - head
    const type = this.#uint8()
    this.#skip(length)
    if (type === 0) return undefined
    return type === 0xff ? fallback.unpack(this.#bytes.slice(from, this.#at)) : fail(`an extension of type ${type}`)
  }

  #array(length: number): Array<unknown> {
    if (length > this.#end - this.#at) fail("it ends too early")
    // growing an array takes several times its room; but a long one is not allocated just because its header says so
    const array: Array<unknown> = length <= SHORT_ARRAY ? new Array(length) : []
    for (let i = 0; i < length; i++) array[i] = this.#read()
    return array
  }

  #object(length: number): Record<string, unknown> {
    const object: Record<string, unknown> = {}
    for (let i = 0; i < length; i++) {
      const key = this.#read()
      if (typeof key === "object" && key !== null) fail("a field whose name is no text")
      const name = String(key)
      const value = this.#read()
      // an own field, not the prototype of the object
      if (name === "__proto__") Object.defineProperty(object, name, { value, ...FIELD })
      else object[name] = value
    }
    return object
  }

  #text(length: number): string {
    const bytes = this.#bytes
    const at = this.#skip(length)
    const end = at + length
    if (length === 0) return ""
    if (length > SHORT) return decodeText(bytes, at, end)
    const hash = length << 7 ^ bytes[at]! << 5 ^ bytes[at + (length >> 1)]! << 3 ^ bytes[end - 1]!
    const slot = hash % KNOWN
    const known = this.#known[slot]!
    if (known.length === length) {
      let i = 0
      while (i < length && known.charCodeAt(i) === bytes[at + i]) i++
      if (i === length) return known
    }
    const text = decodeText(bytes, at, end)
    // with one byte per unit it is ASCII, which is compared above
    if (text.length === length) this.#known[slot] = text
    return text
  }
}

const FIELD = { configurable: true, enumerable: true, writable: true }

const decodeText = (bytes: Uint8Array, from: number, to: number): string => {
  if (to - from <= MIDDLE) return decodeUnits(bytes, from, to)
  const part = bytes.subarray(from, to)
  const text = decoder.decode(part)
  // U+FFFD stands for invalid bytes, which may be lone surrogates
  return text.includes("\ufffd") && hasHalves(part) ? decodeUnits(bytes, from, to) : text
}

/** Whether the bytes contain lone surrogates, which are invalid UTF-8. */
const hasHalves = (bytes: Uint8Array): boolean => {
  for (let at = bytes.indexOf(0xed); at !== -1; at = bytes.indexOf(0xed, at + 1)) {
    if (bytes[at + 1]! >= 0xa0) return true
  }
  return false
}

const UNITS = 4096

const decodeUnits = (bytes: Uint8Array, from: number, to: number): string => {
  let text = ""
  let units: Array<number> = []
  for (let at = from; at < to;) {
    const first = bytes[at++]!
    if (first < 0x80) {
      units.push(first)
    } else {
      let more = first < 0xc2 || first > 0xf4 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3
      let point = more === 0 ? -1 : first & 0x3f >> more
      for (; more > 0; more--) {
        const next = at < to ? bytes[at]! : 0
        if ((next & 0xc0) !== 0x80) {
          point = -1
          break
        }
        point = point << 6 | next & 0x3f
        at++
      }
      if (point < 0 || point > 0x10ffff) units.push(0xfffd)
      else if (point < 0x10000) units.push(point)
      else units.push(0xd7c0 + (point >> 10), 0xdc00 | point & 0x3ff)
    }
    if (units.length >= UNITS) {
      text += String.fromCharCode.apply(null, units)
      units = []
    }
  }
  return text + String.fromCharCode.apply(null, units)
}
