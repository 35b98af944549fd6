/** Converts names to and from UTF-8 bytes. */
import { allocate } from "../../src/protocol/wire/slabAllocator.ts"
import type { Dialect, SqlRows } from "./database.ts"

// `ignoreBOM` preserves a byte order mark at the beginning of a name, which the decoder would otherwise drop.
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

const encoder = new TextEncoder()

/**
 * Up to this length, an ASCII string is encoded by a loop. That is faster than `TextEncoder`, which allocates a buffer
 * for each string.
 */
const SHORT_BYTES = 64

/** Encodes a string as UTF-8. Lone surrogates are encoded like other characters, so different strings never collide. */
export const toBytes = (text: string): Uint8Array =>
  encodeShortAscii(text) ?? (text.isWellFormed() ? encoder.encode(text) : Uint8Array.from(
    Array.from(text, (char) => {
      const code = char.charCodeAt(0)
      return char.length === 1 && code >= 0xd800 && code < 0xe000
        ? [0xe0 | code >> 12, 0x80 | code >> 6 & 0x3f, 0x80 | code & 0x3f]
        : [...encoder.encode(char)]
    }).flat()
  ))

const encodeShortAscii = (text: string): Uint8Array | undefined => {
  if (text.length > SHORT_BYTES) return undefined
  const bytes = allocate(text.length)
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code >= 0x80) return undefined
    bytes[at] = code
  }
  return bytes
}

export const toText = (bytes: unknown): string => decoder.decode(bytes as Uint8Array)

/** Returns a map key that is unique for each pair of sworm and name. */
export const rowKeyOf = (sworm: Uint8Array, name: Uint8Array): string => `${hexOf(sworm)}/${hexOf(name)}`

/** Computes the key of `rowKeyOf` in SQL. Drivers return one string faster than two byte arrays. */
export const ROW_KEY_SQL: Readonly<Record<Dialect, string>> = {
  sqlite: "lower(hex(sworm) || '/' || hex(name)) AS place",
  pg: "encode(sworm, 'hex') || '/' || encode(name, 'hex') AS place"
}

const HEX: ReadonlyArray<string> = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"))

const hexOf = (bytes: Uint8Array): string => bytes.reduce((hex, byte) => hex + HEX[byte]!, "")

/** Orders bytes as databases do. All transactions lock rows in this order, which prevents deadlocks. */
export const compareBytes = (a: Uint8Array, b: Uint8Array): number => {
  if (a === b) return 0
  const commonLength = Math.min(a.length, b.length)
  for (let at = 0; at < commonLength; at++) if (a[at] !== b[at]) return a[at]! - b[at]!
  return a.length - b.length
}

/** Returns the smallest value above all values that begin with `prefix`, or `undefined` if there is no such value. */
export const afterPrefix = (prefix: Uint8Array): Uint8Array | undefined => {
  const end = prefix.findLastIndex((byte) => byte < 0xff)
  if (end < 0) return undefined
  const after = prefix.slice(0, end + 1)
  after[end]!++
  return after
}

/** Encodes a value as JSON in ASCII, which a `text` column holds in every encoding of a database. */
export const toAsciiJson = (value: unknown): string =>
  JSON.stringify(value).replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`)

interface EncodedRowAddress {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
}

export const sortedByPrimaryKey = <A extends EncodedRowAddress>(rows: ReadonlyArray<A>): ReadonlyArray<A> =>
  rows.toSorted((a, b) => compareBytes(a.sworm, b.sworm) || compareBytes(a.name, b.name))

/**
 * Returns for each of `rows` whether a statement has written it. `written` is the statement's result, which lists the
 * key (`ROW_KEY_SQL`) of each written row.
 */
export const writtenFlagsOfRows = (
  rows: ReadonlyArray<EncodedRowAddress>,
  written: SqlRows
): ReadonlyArray<boolean> => {
  if (written.length === rows.length) return rows.map(() => true)
  const writtenKeys = new Set(written.map(({ place }) => place))
  return rows.map(({ name, sworm }) => writtenKeys.has(rowKeyOf(sworm, name)))
}
