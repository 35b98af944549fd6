/**
 * The entries of an index are stored as keys without a value, in the form `PREFIX FIELD… NAME`. Fields are encoded so
 * that the UTF-8 order of the entries equals the order of the index keys. The header of a process's row in the snapshot
 * store lists the process's entries, so each commit knows which entries to remove.
 *
 * A stored state for which the index has no valid key gets the entry `PREFIX~ NAME`, which fails all queries.
 */
import { MAX_KEY_BYTES } from "../collections/rules.ts"

/** One field of an index's key. */
export type IndexField = string | number | boolean

/** This character sorts after the tag of every field, and after the space before a name. */
const HIGHEST_CHAR = "~"

/** The beginning of the prefixes of all indexes of a sworm. */
export const indexesPrefix = (sworm: string): string => `index [${JSON.stringify(sworm)},`

export const indexPrefix = (sworm: string, type: string, index: string): string =>
  `index ${JSON.stringify([sworm, type, index])}`

// ---- fields

const SIGN_BIT = 1n << 63n
const floatView = new DataView(new ArrayBuffer(8))

/**
 * Encodes a number so that the strings sort by value. That takes flipping the sign bit of a positive double, and all
 * bits of a negative double.
 */
const encodeNumber = (value: number): string => {
  floatView.setFloat64(0, value + 0)
  const raw = floatView.getBigUint64(0)
  return BigInt.asUintN(64, raw < SIGN_BIT ? raw ^ SIGN_BIT : ~raw).toString(16).padStart(16, "0")
}

const decodeNumber = (digits: string): number => {
  const raw = BigInt(`0x${digits}`)
  floatView.setBigUint64(0, raw < SIGN_BIT ? ~raw : raw ^ SIGN_BIT)
  return floatView.getFloat64(0)
}

/** Encodes a field with a tag for its type and a terminating U+0000, which is escaped inside strings. */
const encodeField = (field: IndexField): string => {
  if (typeof field === "boolean") return `b${field}\0`
  if (typeof field === "number") return `n${encodeNumber(field)}\0`
  return `t${field.replaceAll("\x01", "\x01b").replaceAll("\0", "\x01a")}\0`
}

const decodeField = (field: string): IndexField => {
  const text = field.slice(1)
  if (field[0] === "b") return text === "true"
  return field[0] === "n" ? decodeNumber(text) : text.replaceAll("\x01a", "\0").replaceAll("\x01b", "\x01")
}

const encodeFields = (key: ReadonlyArray<IndexField>): string => key.map(encodeField).join("")

const isField = (u: unknown): u is IndexField =>
  typeof u === "string" ? u.isWellFormed() : typeof u === "boolean" || (typeof u === "number" && !Number.isNaN(u))

/**
 * Returns why a key is invalid, or `undefined` if it is valid. The reason never quotes a field, since fields may be
 * private.
 */
export const whyNoKey = (key: unknown): string | undefined => {
  if (!Array.isArray(key)) return "the key is not an array"
  const at = key.findIndex((field) => !isField(field))
  if (at >= 0) return `field ${at + 1} of the key is not a well-formed text, a number or a boolean`
  const { length } = new TextEncoder().encode(encodeFields(key))
  return length > MAX_KEY_BYTES ? `the key takes ${length} bytes, and may take ${MAX_KEY_BYTES}` : undefined
}

// ---- entries

export const encodeIndexEntry = (prefix: string, key: ReadonlyArray<IndexField> | "invalid", name: string): string =>
  `${prefix}${key === "invalid" ? `${HIGHEST_CHAR}\0` : encodeFields(key)} ${name}`

/** A name with its key in an index. */
export interface IndexEntry<Key = ReadonlyArray<IndexField>> {
  readonly name: string
  readonly key: Key
}

export const decodeIndexEntry = (prefix: string, entry: string): IndexEntry => {
  const parts = entry.slice(prefix.length).split("\0")
  const fields = parts.splice(0, parts.findIndex((part) => part.startsWith(" ")))
  return { name: parts.join("\0").slice(1), key: fields.map(decodeField) }
}

/** Returns the lower bound of the entries that belong to states without a valid key. */
export const invalidFrom = (prefix: string): string => prefix + HIGHEST_CHAR

/**
 * Returns the range of entries that begin with the fields `equal`, and whose next field lies between the bounds and has
 * the same type as the bounds.
 */
export const indexRange = (
  prefix: string,
  equal: ReadonlyArray<IndexField>,
  after: IndexField | undefined,
  before: IndexField | undefined
): { readonly from: string; readonly to: string } => {
  const commonPrefix = prefix + encodeFields(equal)
  const [low, high] = [after, before].map((bound) => bound === undefined ? undefined : encodeField(bound))
  const nextTag = low === undefined ? HIGHEST_CHAR : String.fromCharCode(low.charCodeAt(0) + 1)
  return {
    from: commonPrefix + (low === undefined ? high?.[0] ?? "" : low + HIGHEST_CHAR),
    to: commonPrefix + (high ?? nextTag)
  }
}
