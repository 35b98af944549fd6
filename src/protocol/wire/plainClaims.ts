/**
 * Reads plain claims from the bytes of a frame, without an object for each. Nearly all names have such a claim: live, with
 * one registration, and without groups, options, extras or a tombstone. Everything else is left to `decodeValue`.
 *
 * What is accepted here can be decoded later: the bytes come from peers, and are checked as thoroughly as by `entries.ts`.
 */
import type { Claim, NameEntry, Spec } from "../rules/claims.ts"
import type { ClaimNumbers } from "./entryWriter.ts"
import type { SectionId } from "../rules/ids.ts"
import { RESTARTS } from "./entries.ts"

/** Fields that many claims share. */
export interface ClaimShape {
  readonly sworm: string
  readonly type: string
  readonly restart: Spec["restart"]
  /** Section of the node that made the registration. */
  readonly registrant: SectionId
}

interface KnownShape {
  readonly shape: ClaimShape
  readonly sworm: Uint8Array
  readonly type: Uint8Array
  readonly registrant: Uint8Array
}

const KNOWN_SHAPES = 256
const MAX_DEPTH = 32
/** Differences of smaller numbers can be written exactly. Stamps reach this in the year 2109. */
const MAX_NUMBER = 2 ** 52

const NAME = 0x6e
const NEWLINE = 0x0a
const SLASH = 0x2f
const NIL = 0xc0

const encoder = new TextEncoder()
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

const NO_SHAPE: ClaimShape = { sworm: "", type: "", restart: "permanent", registrant: "" }

/** A plain claim in a frame. Its name, args and metadata are given by their positions in the bytes. */
export class PlainClaim implements ClaimNumbers {
  shape: ClaimShape = NO_SHAPE
  nameFrom = 0
  nameTo = 0
  version = 0
  epoch = 0
  start = 0
  continuity = 0
  seq = 0
  argsFrom = 0
  argsTo = 0
  /** Equal to `metadataTo` if there is no metadata. */
  metadataFrom = 0
  metadataTo = 0
}

type SpecifiedClaim = Claim & { readonly spec: Spec }

/** The claim of an entry, if it is plain, or has groups besides. */
export const plainClaim = ({ claim, tombstone }: NameEntry): SpecifiedClaim | undefined => {
  if (claim === undefined || tombstone !== undefined || claim.mode !== "live") return undefined
  const { extras, merged, registrations, spec, successor } = claim
  const isUsual = merged.length === 0 && registrations.length === 1 && extras === undefined &&
    successor === undefined &&
    Math.max(claim.epoch, claim.start, claim.continuity) < MAX_NUMBER
  return isUsual && spec !== undefined && spec.options === undefined ? claim as SpecifiedClaim : undefined
}

/** Reads the number of a registration id, which ends at `cut`; -1 unless it is written in the usual form. */
export const sequenceOf = (id: string, cut: number): number => {
  let seq = 0
  for (let at = 0; at < cut; at++) {
    const digit = id.charCodeAt(at) - 0x30
    if (digit < 0 || digit > 9 || (seq === 0 && at > 0)) return -1
    seq = seq * 10 + digit
  }
  return cut > 0 && seq < MAX_NUMBER ? seq : -1
}

/** Shared by all claims: few have merged copies or groups. */
const NONE: ReadonlyArray<never> = []

/** Makes the object of a plain claim. */
export const plainEntry = (
  { registrant, restart, type }: ClaimShape,
  { continuity, epoch, seq, start }: ClaimNumbers,
  args: unknown,
  metadata: unknown,
  groups: ReadonlyArray<string> = NONE
): NameEntry => ({
  claim: {
    epoch,
    start,
    registrations: [`${seq}/${registrant}`],
    mode: "live",
    merged: NONE,
    continuity,
    spec: { type, args, restart },
    metadata,
    groups,
    successor: undefined,
    extras: undefined
  },
  tombstone: undefined
})

export class PlainReader {
  #bytes: Uint8Array = new Uint8Array(0)
  #view: DataView = new DataView(new ArrayBuffer(0))
  #end = 0
  /** The position of the reader: between two calls, where the next entry begins. */
  at = 0
  readonly #shapes: Array<KnownShape | undefined> = Array.from({ length: KNOWN_SHAPES }, () => undefined)
  readonly #claim = new PlainClaim()

  open(bytes: Uint8Array): void {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#end = bytes.length
    this.at = 0
  }

  /**
   * Reads the next entry if it is a plain claim; the result is valid until the next call. Otherwise stays where it is, and
   * returns `undefined`.
   */
  next(): PlainClaim | undefined {
    const from = this.at
    if (this.#read()) return this.#claim
    this.at = from
    return undefined
  }

  /** Reads `[key, version, [[epoch, start, [registration], 0, [], continuity, spec, metadata, [], null, null], null]]`. */
  #read(): boolean {
    const claim = this.#claim
    const key = this.#text()
    const keyEnd = this.at
    if (key < 0 || this.#bytes[key] !== NAME) return false
    claim.version = this.#count()
    if (claim.version < 0 || !this.#is(0x92) || !this.#is(0x9b)) return false
    claim.epoch = this.#count()
    claim.start = this.#count()
    if (claim.epoch < 0 || claim.start < 0 || !this.#is(0x91)) return false
    const registration = this.#text()
    const registrationEnd = this.at
    const registrant = registration < 0 ? -1 : this.#sequence(registration, registrationEnd)
    if (registrant < 0 || !this.#is(0) || !this.#is(0x90)) return false
    claim.continuity = this.#count()
    if (claim.continuity < 0 || !this.#is(0x94)) return false
    const type = this.#text()
    const typeEnd = this.at
    if (type < 0) return false
    claim.argsFrom = typeEnd
    if (!this.#skip(0)) return false
    claim.argsTo = this.at
    const restart = this.#bytes[this.at++]!
    if (!(restart < RESTARTS.length) || !this.#is(NIL)) return false
    const metadata = this.at
    if (!this.#skip(0)) return false
    claim.metadataFrom = metadata
    claim.metadataTo = this.#bytes[metadata] === NIL ? metadata : this.at
    if (!this.#is(0x90) || !this.#is(NIL) || !this.#is(NIL) || !this.#is(NIL)) return false
    return this.#named(key + 1, keyEnd, registrant, registrationEnd, type, typeEnd, restart)
  }

  /** Finds the shape of the claim, and where the name begins. */
  #named(
    key: number,
    keyEnd: number,
    registrant: number,
    registrantEnd: number,
    type: number,
    typeEnd: number,
    restart: number
  ): boolean {
    const bytes = this.#bytes
    const slot =
      (bytes[typeEnd - 1]! * 31 + bytes[registrantEnd - 1]! * 7 + bytes[key]! + typeEnd - type + restart * 64) %
      KNOWN_SHAPES
    let known = this.#shapes[slot]
    const isKnown = known !== undefined && known.shape.restart === RESTARTS[restart] &&
      this.#equals(known.sworm, key, key + known.sworm.length) && bytes[key + known.sworm.length] === NEWLINE &&
      this.#equals(known.type, type, typeEnd) && this.#equals(known.registrant, registrant, registrantEnd)
    if (!isKnown) {
      const cut = bytes.indexOf(NEWLINE, key)
      if (cut <= key || cut >= keyEnd) return false
      known = this.#shapeOf(
        bytes.slice(key, cut),
        bytes.slice(type, typeEnd),
        bytes.slice(registrant, registrantEnd),
        restart
      )
      if (known === undefined) return false
      this.#shapes[slot] = known
    }
    const claim = this.#claim
    claim.shape = known!.shape
    claim.nameFrom = key + known!.sworm.length + 1
    claim.nameTo = keyEnd
    return claim.nameFrom <= keyEnd && this.#isText(claim.nameFrom, keyEnd)
  }

  #shapeOf(sworm: Uint8Array, type: Uint8Array, registrant: Uint8Array, restart: number): KnownShape | undefined {
    const isText = [sworm, type, registrant].every(isUtf8)
    if (!isText || registrant.length === 0) return undefined
    const shape = {
      sworm: decoder.decode(sworm),
      type: decoder.decode(type),
      registrant: decoder.decode(registrant),
      restart: RESTARTS[restart]!
    }
    return { shape, sworm, type, registrant }
  }

  /** Whether the bytes are the UTF-8 of exactly one text, so that equal names have equal bytes. */
  #isText(from: number, to: number): boolean {
    const bytes = this.#bytes
    let all = 0
    for (let at = from; at < to; at++) all |= bytes[at]!
    return all < 0x80 || isUtf8(bytes.subarray(from, to))
  }

  #equals(text: Uint8Array, from: number, to: number): boolean {
    const { length } = text
    if (to - from !== length) return false
    const bytes = this.#bytes
    for (let i = 0; i < length; i++) if (text[i] !== bytes[from + i]) return false
    return true
  }

  /** Reads the number of a registration id (`17/1/a`); returns where its section begins, or -1. */
  #sequence(from: number, to: number): number {
    const bytes = this.#bytes
    let seq = 0
    let at = from
    for (; at < to && bytes[at] !== SLASH; at++) {
      const digit = bytes[at]! - 0x30
      if (digit < 0 || digit > 9 || (seq === 0 && at > from)) return -1
      seq = seq * 10 + digit
    }
    this.#claim.seq = seq
    return at > from && at < to && seq < MAX_NUMBER ? at + 1 : -1
  }

  // ---- MessagePack

  #is(token: number): boolean {
    return this.#bytes[this.at++] === token
  }

  /** Reads a number as nodes write it; -1 for anything else. */
  #count(): number {
    const at = this.at
    const token = this.#bytes[at]!
    if (token < 0x80) {
      this.at = at + 1
      return token
    }
    const size = token === 0xcb ? 8 : token === 0xce ? 4 : token === 0xcd ? 2 : token === 0xcc ? 1 : 0
    if (size === 0 || at + 1 + size > this.#end) return -1
    this.at = at + 1 + size
    if (size === 8) {
      const value = this.#view.getFloat64(at + 1)
      return value > 0xffffffff && value < MAX_NUMBER && Math.floor(value) === value ? value : -1
    }
    return size === 4 ? this.#view.getUint32(at + 1) : size === 2 ? this.#view.getUint16(at + 1) : this.#bytes[at + 1]!
  }

  /** Skips a text; returns where its bytes begin, or -1. */
  #text(): number {
    const token = this.#bytes[this.at++]!
    const size = token >= 0xa0 && token < 0xc0 ? 0 : token === 0xd9 ? 1 : token === 0xda ? 2 : -1
    if (size < 0) return -1
    const from = this.at + size
    if (from > this.#end) return -1
    const length = size === 0 ? token & 0x1f : size === 1 ? this.#bytes[from - 1]! : this.#view.getUint16(from - 2)
    this.at = from + length
    return this.at <= this.#end ? from : -1
  }

  #advance(length: number): boolean {
    this.at += length
    return this.at <= this.#end
  }

  /** Skips a value that the decoder certainly accepts; `false` for any other. */
  #skip(depth: number): boolean {
    if (this.at >= this.#end) return false
    const token = this.#bytes[this.at++]!
    if (token < 0x80 || token >= 0xe0) return true
    if (token < 0x90) return this.#skipFields(token & 0x0f, depth)
    if (token < 0xa0) return this.#skipItems(token & 0x0f, depth)
    if (token < 0xc0) return this.#advance(token & 0x1f)
    switch (token) {
      case NIL:
      case 0xc2:
      case 0xc3:
        return true
      case 0xcc:
      case 0xd0:
        return this.#advance(1)
      case 0xcd:
      case 0xd1:
        return this.#advance(2)
      case 0xca:
      case 0xce:
      case 0xd2:
        return this.#advance(4)
      case 0xcb:
        return this.#advance(8)
      case 0xc4:
      case 0xd9:
        return this.at < this.#end && this.#advance(1 + this.#bytes[this.at]!)
      case 0xc5:
      case 0xda:
        return this.at + 2 <= this.#end && this.#advance(2 + this.#view.getUint16(this.at))
      case 0xdc:
        return this.at + 2 <= this.#end && this.#skipItems(this.#uint16(), depth)
      case 0xde:
        return this.at + 2 <= this.#end && this.#skipFields(this.#uint16(), depth)
      default:
        return false
    }
  }

  #uint16(): number {
    this.at += 2
    return this.#view.getUint16(this.at - 2)
  }

  #skipItems(length: number, depth: number): boolean {
    if (depth === MAX_DEPTH) return false
    for (let i = 0; i < length; i++) if (!this.#skip(depth + 1)) return false
    return true
  }

  #skipFields(length: number, depth: number): boolean {
    if (depth === MAX_DEPTH) return false
    for (let i = 0; i < length; i++) if (this.#text() < 0 || !this.#skip(depth + 1)) return false
    return true
  }
}

/** By length, lists of character codes: short ASCII text is made of them faster than by `TextDecoder`. */
const codes: ReadonlyArray<Array<number>> = Array.from({ length: 65 }, (_, length) => new Array<number>(length).fill(0))

/** Decodes a name. */
export const nameText = (bytes: Uint8Array, from: number, to: number): string => {
  const units = codes[to - from]
  if (units === undefined) return decoder.decode(bytes.subarray(from, to))
  let all = 0
  for (let at = from; at < to; at++) all |= units[at - from] = bytes[at]!
  return all < 0x80 ? String.fromCharCode.apply(null, units) : decoder.decode(bytes.subarray(from, to))
}

const isUtf8 = (bytes: Uint8Array): boolean => {
  const text = decoder.decode(bytes)
  const again = encoder.encode(text)
  return again.length === bytes.length && again.every((byte, at) => byte === bytes[at])
}
