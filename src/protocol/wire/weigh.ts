/** Sizes of values on the wire. */
import { msgpack } from "./codec.ts"

/** Estimates the size of a value on the wire: its bytes if the text is ASCII, and a third of them at least. */
export const weigh = (value: unknown): number => {
  if (typeof value === "string") return value.length + 2
  if (value instanceof Uint8Array) return value.byteLength + 5
  if (Array.isArray(value)) {
    let sum = 3
    for (const item of value) sum += weigh(item)
    return sum
  }
  if (typeof value === "object" && value !== null) {
    let sum = 3
    for (const key in value) sum += key.length + 2 + weigh((value as Record<string, unknown>)[key])
    return sum
  }
  return 9
}

/** Returns the size of an encoded value if it is above `max`. */
export const bytesAbove = (encoded: unknown, max: number): number | undefined => {
  // non-ASCII text may take three times its length: only what may be too large is encoded and measured
  if (4 * weigh(encoded) <= max) return undefined
  const { byteLength } = msgpack.encode(encoded)
  return byteLength > max ? byteLength : undefined
}
