/**
 * Encodes entries of a section for a frame: key, version, value, key, and so on. Claims are encoded without the arrays that
 * `entries.ts` creates, with the same bytes as result.
 */
import type { NameEntry, Spec } from "../rules/claims.ts"
import { msgpack } from "./codec.ts"
import { encodeValue, nameKey, RESTARTS } from "./entries.ts"

const NIL = 0xc0
const NO_ITEMS = 0x90
/** The most that the header of a text and a few tokens take. */
const ROOM = 64

const encoder = new TextEncoder()

/** The encoded fields that many plain claims share. */
export interface WrittenShape {
  /** The key without the name. */
  readonly key: Uint8Array
  /** The id of the registration without its number. */
  readonly registrant: Uint8Array
  /** The process type, as an encoded text. */
  readonly type: Uint8Array
  readonly restart: number
}

export const writtenShape = (
  sworm: string,
  registrant: string,
  type: string,
  restart: Spec["restart"]
): WrittenShape => ({
  key: encoder.encode(`n${sworm}\n`),
  registrant: encoder.encode(`/${registrant}`),
  type: msgpack.encode(type).slice(),
  restart: RESTARTS.indexOf(restart)
})

/** The numbers of a plain claim. */
export interface ClaimNumbers {
  version: number
  epoch: number
  start: number
  continuity: number
  /** The number of the registration. */
  seq: number
}

export class EntryWriter {
  #bytes: Uint8Array
  #view: DataView
  #at = 0

  constructor(room: number) {
    this.#bytes = new Uint8Array(room)
    this.#view = new DataView(this.#bytes.buffer)
  }

  get size(): number {
    return this.#at
  }

  /** The buffer, of which `size` bytes are written. Valid until the next write. */
  get buffer(): Uint8Array {
    return this.#bytes
  }

  /** Returns the bytes written after a position. They are valid until the writer is set back. */
  since(size: number): Uint8Array {
    return this.#bytes.subarray(size, this.#at)
  }

  /** Discards the bytes written after a position. */
  setBack(size: number): void {
    this.#at = size
  }

  /** Writes any entry. */
  entry(key: string, version: number, value: unknown): void {
    this.#encoded(key)
    this.#encoded(version)
    this.#encoded(encodeValue(key, value))
  }

  /**
   * Writes a plain claim from its parts. `bytes` has the name, the args, and from `argsTo` to `end` metadata and groups, if
   * there are any.
   */
  plain(
    { key, registrant, restart, type }: WrittenShape,
    { continuity, epoch, seq, start, version }: ClaimNumbers,
    bytes: Uint8Array,
    nameFrom: number,
    nameTo: number,
    argsFrom: number,
    argsTo: number,
    end: number
  ): void {
    const size = key.length + registrant.length + type.length + end - nameFrom
    this.#reserve(size + 2 * ROOM)
    this.#head(key.length + nameTo - nameFrom)
    this.#copy(key, 0, key.length)
    this.#copy(bytes, nameFrom, nameTo)
    this.#number(version)
    this.#token(0x92)
    this.#token(0x9b)
    this.#number(epoch)
    this.#number(start)
    this.#token(0x91)
    const digits = digitsOf(seq)
    this.#head(digits + registrant.length)
    this.#digits(seq, digits)
    this.#copy(registrant, 0, registrant.length)
    this.#token(0)
    this.#token(NO_ITEMS)
    this.#number(continuity)
    this.#token(0x94)
    this.#copy(type, 0, type.length)
    this.#copy(bytes, argsFrom, argsTo)
    this.#token(restart)
    this.#token(NIL)
    if (end > argsTo) this.#copy(bytes, argsTo, end)
    else {
      this.#token(NIL)
      this.#token(NO_ITEMS)
    }
    this.#token(NIL)
    this.#token(NIL)
    this.#token(NIL)
  }

  /** Writes the entry of a name. */
  name(sworm: string, name: string, version: number, value: unknown): void {
    const isWritten = value !== undefined && this.#claim(sworm, name, version, value as NameEntry)
    if (!isWritten) this.entry(nameKey(sworm, name), version, value)
  }

  /** Writes a plain claim; `false` if the claim has fields that only a few have. */
  #claim(sworm: string, name: string, version: number, { claim, tombstone }: NameEntry): boolean {
    if (claim === undefined || tombstone !== undefined || claim.mode !== "live") return false
    const { continuity, epoch, extras, groups, merged, metadata, registrations, spec, start, successor } = claim
    const isUsual = extras === undefined && successor === undefined && merged.length === 0 &&
      registrations.length === 1 && spec !== undefined && spec.options === undefined
    if (!isUsual) return false
    const length = 2 + sworm.length + name.length
    this.#reserve(3 * (length + registrations[0]!.length + spec.type.length) + 2 * ROOM)
    const from = this.#at
    this.#head(length)
    this.#token(0x6e)
    const isAscii = this.#ascii(sworm)
    this.#token(0x0a)
    if (!this.#ascii(name) || !isAscii) {
      this.#at = from
      this.#encoded(nameKey(sworm, name))
    }
    this.#number(version)
    this.#token(0x92)
    this.#token(0x9b)
    this.#number(epoch)
    this.#number(start)
    this.#token(0x91)
    this.#text(registrations[0]!)
    this.#token(0)
    this.#token(NO_ITEMS)
    this.#number(continuity)
    this.#token(0x94)
    this.#text(spec.type)
    this.value(spec.args)
    this.#token(RESTARTS.indexOf(spec.restart))
    this.#token(NIL)
    this.value(metadata ?? null)
    this.value(groups)
    this.#token(NIL)
    this.#token(NIL)
    this.#token(NIL)
    return true
  }

  /** Writes a value. Most args are small objects, for which the packer would make a buffer each. */
  value(value: unknown): void {
    this.#reserve(ROOM)
    if (value === null) return this.#token(NIL)
    if (typeof value === "boolean") return this.#token(value ? 0xc3 : 0xc2)
    if (typeof value === "string" && value.length < 0x100) {
      this.#reserve(value.length + ROOM)
      return this.#text(value)
    }
    if (typeof value === "number" && value >>> 0 === value && (value !== 0 || 1 / value > 0)) {
      return this.#number(value)
    }
    if (Array.isArray(value) && value.length < 0x10) {
      this.#token(0x90 | value.length)
      for (let i = 0; i < value.length; i++) this.value(value[i])
      return
    }
    if (typeof value !== "object" || Object.getPrototypeOf(value) !== Object.prototype) return this.#encoded(value)
    const fields = value as Record<string, unknown>
    const keys = Object.keys(fields)
    if (keys.length > 0xffff) return this.#encoded(value)
    this.#token(0xde)
    this.#token(keys.length >> 8)
    this.#token(keys.length)
    for (const key of keys) {
      this.value(key)
      this.value(fields[key])
    }
  }

  /** Writes the header of an array, whose items follow. */
  array(length: number): void {
    this.#reserve(ROOM)
    if (length < 0x10) return this.#token(0x90 | length)
    const isLong = length >= 0x10000
    this.#token(isLong ? 0xdd : 0xdc)
    for (let shift = isLong ? 24 : 8; shift >= 0; shift -= 8) this.#token(length >>> shift)
  }

  #encoded(value: unknown): void {
    const bytes = msgpack.encode(value)
    this.#reserve(bytes.length + ROOM)
    this.#copy(bytes, 0, bytes.length)
  }

  #reserve(room: number): void {
    if (this.#at + room <= this.#bytes.length) return
    const written = this.since(0)
    this.#bytes = new Uint8Array(2 * this.#bytes.length + room)
    this.#bytes.set(written)
    this.#view = new DataView(this.#bytes.buffer)
  }

  // ---- all of these need room that was reserved

  #token(token: number): void {
    this.#bytes[this.#at++] = token
  }

  #copy(from: Uint8Array, start: number, end: number): void {
    const bytes = this.#bytes
    let at = this.#at
    // `set` takes longer for so few
    if (end - start <= 64) { for (let i = start; i < end; i++) bytes[at++] = from[i]! }
    else bytes.set(from.subarray(start, end), at)
    this.#at += end - start
  }

  /** The header of a text of so many bytes. */
  #head(length: number): void {
    if (length < 0x20) return this.#token(0xa0 | length)
    if (length < 0x100) {
      this.#token(0xd9)
      return this.#token(length)
    }
    this.#token(0xda)
    this.#token(length >> 8)
    this.#token(length)
  }

  #text(text: string): void {
    const { length } = text
    const from = this.#at
    if (length < 0x100) {
      this.#head(length)
      if (this.#ascii(text)) return
    }
    this.#at = from
    this.#encoded(text)
  }

  /** Writes text without a header; `false` if it is not ASCII. */
  #ascii(text: string): boolean {
    const { length } = text
    const bytes = this.#bytes
    let at = this.#at
    let all = 0
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i)
      all |= code
      bytes[at++] = code
    }
    this.#at = at
    return all < 0x80
  }

  #digits(value: number, digits: number): void {
    let rest = value
    for (let at = this.#at + digits - 1; at >= this.#at; at--) {
      const tens = Math.floor(rest / 10)
      this.#bytes[at] = 0x30 + rest - 10 * tens
      rest = tens
    }
    this.#at += digits
  }

  #number(value: number): void {
    if (value < 0x80) return this.#token(value)
    if (value < 0x100) {
      this.#token(0xcc)
      this.#token(value)
    } else if (value < 0x10000) {
      this.#token(0xcd)
      this.#token(value >> 8)
      this.#token(value)
    } else if (value < 0x100000000) {
      this.#token(0xce)
      this.#view.setUint32(this.#at, value)
      this.#at += 4
    } else {
      this.#token(0xcb)
      this.#view.setFloat64(this.#at, value)
      this.#at += 8
    }
  }
}

const digitsOf = (value: number): number => {
  let digits = 1
  for (let limit = 10; value >= limit; limit *= 10) digits++
  return digits
}
