/** Encodes keys, prefixes and ranges as etcd expects them: as a first key and the end of the range, both in base64. */
import { Base64 } from "effect/encoding"
import type { Keys } from "./types.ts"

const ZERO_BYTE = new Uint8Array(1)

const utf8 = new TextEncoder()

const toBytes = (text: string | Uint8Array): Uint8Array => typeof text === "string" ? utf8.encode(text) : text

export const toBase64 = (text: string | Uint8Array): string => Base64.encode(toBytes(text))

export const fromBase64 = (base64: string): Uint8Array | undefined => {
  const decoded = Base64.decode(base64)
  return decoded._tag === "Success" ? decoded.success : undefined
}

/**
 * Returns the first key after all keys with this prefix. UTF-8 contains no byte 255, so the last byte can always be
 * incremented.
 */
const prefixEnd = (prefix: Uint8Array): Uint8Array => {
  const end = prefix.slice()
  end[end.length - 1] = (end.at(-1) ?? 0) + 1
  return end
}

export interface EncodedKeys {
  readonly key: string
  readonly range_end?: string
}

export const encodeKeys = (keys: Keys): EncodedKeys => {
  if ("key" in keys) return { key: toBase64(keys.key) }
  if ("from" in keys) return { key: toBase64(keys.from), range_end: toBase64(keys.to) }
  // Etcd's notation for all keys is a zero byte at both ends of the range.
  if (keys.prefix === "") return { key: toBase64(ZERO_BYTE), range_end: toBase64(ZERO_BYTE) }
  const prefix = toBytes(keys.prefix)
  return { key: toBase64(prefix), range_end: toBase64(prefixEnd(prefix)) }
}

/** Describes keys in logs and errors. */
export const describeKeys = (keys: Keys): string => {
  if ("key" in keys) return JSON.stringify(keys.key)
  if ("from" in keys) return `${JSON.stringify(keys.from)} to ${JSON.stringify(keys.to)}`
  return `${JSON.stringify(keys.prefix)}…`
}
