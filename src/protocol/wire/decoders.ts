/** Decoders for data that a peer has sent: each returns a value of its type, or throws `BadFrame`. */
import { bootOf } from "../rules/ids.ts"

/** A peer has sent something that is not a message of this protocol. */
export class BadFrame extends Error {
  override readonly name = "BadFrame"
}

export const fail = (expected: string): never => {
  throw new BadFrame(`Expected ${expected}`)
}

export const asArray = (u: unknown, length?: number): ReadonlyArray<unknown> =>
  Array.isArray(u) && (length === undefined || u.length === length)
    ? u
    : fail(length === undefined ? "an array" : `an array of ${length}`)

export const asText = (u: unknown): string => typeof u === "string" ? u : fail("a string")

export const asCount = (u: unknown): number =>
  Number.isSafeInteger(u) && (u as number) >= 0 ? u as number : fail("a count")

export const asBytes = (u: unknown): Uint8Array => u instanceof Uint8Array ? u : fail("bytes")

/**
 * All decoded empty lists share this array, since there are many registry entries, and most of their lists are empty.
 */
const EMPTY_LIST: ReadonlyArray<string> = []

export const asTexts = (u: unknown): ReadonlyArray<string> => {
  const texts = asArray(u)
  for (const text of texts) asText(text)
  return texts.length === 0 ? EMPTY_LIST : texts as ReadonlyArray<string>
}

export const asFlag = (u: unknown): boolean => u === true || u === false ? u : fail("a boolean")

export const asIndexOf = <A>(values: ReadonlyArray<A>, u: unknown): A => values[asCount(u)] ?? fail("a known tag")

export const asSection = (u: unknown): string => {
  const text = asText(u)
  return /^[1-9]\d{0,15}\/./s.test(text) && Number.isSafeInteger(bootOf(text)) ? text : fail("a section id")
}

/** Decodes a duration or a time in ms, which may be `Infinity`. */
export const asMillis = (u: unknown): number =>
  typeof u === "number" && u >= 0 ? u : fail("a time in milliseconds, or Infinity")

/** Decodes a count, or `Infinity` for no limit. */
export const asLimit = (u: unknown): number => u === Infinity ? Infinity : asCount(u)

/** Decodes an optional value, which is `null` on the wire if it is missing. */
export const optional = <A>(u: unknown, read: (u: unknown) => A): A | undefined =>
  u === null || u === undefined ? undefined : read(u)
