import { Headers } from "effect/http"

/** Decodes the headers of a frame, and drops values that are not strings. */
export const decodeHeaders = (u: unknown): Headers.Headers | undefined => {
  if (typeof u !== "object" || u === null || Array.isArray(u)) return undefined
  const texts = Object.entries(u).filter((entry): entry is [string, string] => typeof entry[1] === "string")
  return Headers.fromInput(texts)
}
