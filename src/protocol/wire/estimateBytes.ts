/** Sizes of values on the wire. */
import { msgpack } from "./codec.ts"

/**
 * Estimates the size of a value on the wire. The estimate covers the real size if all strings are ASCII, and is at
 * least a third of it otherwise.
 */
export const estimateBytes = (value: unknown): number => {
  if (typeof value === "string") return value.length + 2
  if (typeof value !== "object" || value === null) return 9
  if (Array.isArray(value)) {
    let sum = 3
    for (let at = 0; at < value.length; at++) sum += estimateBytes(value[at])
    return sum
  }
  if (value instanceof Uint8Array) return value.byteLength + 5
  let sum = 3
  for (const key in value) sum += key.length + 2 + estimateBytes((value as Record<string, unknown>)[key])
  return sum
}

/** Returns the size in bytes that a value takes on the wire if that size is above `max`, and otherwise `undefined`. */
export const sizeIfAboveLimit = (encoded: unknown, max: number): number | undefined => {
  // A non-ASCII string may take three times its length, so only a value that could exceed the limit is encoded and
  // measured.
  if (4 * estimateBytes(encoded) <= max) return undefined
  const { byteLength } = msgpack.encode(encoded)
  return byteLength > max ? byteLength : undefined
}
