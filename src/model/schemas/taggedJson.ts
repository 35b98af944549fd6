/**
 * Converts stored data to JSON without loss. `Schema.Any` can hold values that JSON lacks, so each such value gets a
 * tag, as in `{ "~bigint": "5" }`.
 */
import { Option, Result } from "effect"
import { Base64 } from "effect/encoding"

export type JsonPath = ReadonlyArray<string | number>
export type JsonFields = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is JsonFields => typeof value === "object" && value !== null

export const mapParts = (
  value: JsonFields,
  change: (part: unknown, key: string | number) => unknown,
  rename = (key: string): string => key
): unknown =>
  Array.isArray(value)
    ? value.map(change)
    : Object.fromEntries(Object.entries(value).map(([key, part]) => [rename(key), change(part, key)]))

const TAG_LIKE = /^~+(bigint|bytes|date|number|undefined|redacted|log)$/

/** Escapes a key that looks like a tag or a placeholder by prepending another tilde. */
export const escapeKey = (key: string): string => TAG_LIKE.test(key) ? `~${key}` : key
export const unescapeKey = (key: string): string => TAG_LIKE.test(key) ? key.replace("~~", "~") : key

export const toTaggedJson = (value: unknown): unknown => {
  if (value instanceof Uint8Array) return { "~bytes": Base64.encode(value) }
  if (value instanceof Date) return { "~date": value.toJSON() ?? String(value) }
  if (isObject(value)) return mapParts(value, toTaggedJson, escapeKey)
  const needsTag = typeof value === "number"
    ? !Number.isFinite(value)
    : value === undefined || typeof value === "bigint"
  return needsTag ? { [`~${typeof value}`]: String(value) } : value
}

const parsers = new Map<string, (text: string) => unknown>([
  ["~bigint", BigInt],
  ["~bytes", (text) => Result.getOrThrow(Base64.decode(text))],
  ["~date", (text) => new Date(text)],
  ["~number", Number],
  ["~undefined", () => undefined]
])

/**
 * Returns the value that an object such as `{ "~bigint": "5" }` stands for. Returns `None` for other objects, and if
 * the string doesn't parse.
 */
export const parseTagged = (value: JsonFields): Option.Option<unknown> => {
  const [tag = ""] = Object.keys(value)
  return parsers.has(tag) ? Option.liftThrowable(parsers.get(tag)!)(String(value[tag])) : Option.none()
}
