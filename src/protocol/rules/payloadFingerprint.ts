/**
 * The fingerprint of an encoded payload, by which a retry is compared with the first message. Fingerprints are stored,
 * so every runtime and every release has to compute the same fingerprint.
 */
import { hash64 } from "./hash.ts"

const isDate = (value: unknown): boolean => Object.prototype.toString.call(value) === "[object Date]"

/** Returns a string that is equal for equal values, in whatever order their fields are. */
export const canonicalString = (value: unknown): string => {
  if (typeof value === "string" || isDate(value)) return JSON.stringify(value)
  if (typeof value !== "object" || value === null) return String(value)
  if (Symbol.iterator in value) return `[${Array.from(value as Iterable<unknown>, canonicalString).join()}]`
  const fields = Object.entries(value).filter(([, field]) => field !== undefined)
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${canonicalString(field)}`).sort().join()}}`
}

/**
 * Hashes a payload to 64 bits. The hash finds mistakes and is not cryptographic: a caller who constructs a collision
 * gets the first response, and nothing is executed.
 */
export const payloadFingerprint = (encoded: unknown): string => hash64(canonicalString(encoded))
