import { Headers } from "effect/http"

/** Decodes the headers of a frame, without values that are no text. */
export const decodeHeaders = (u: unknown): Headers.Headers | undefined => {
  if (typeof u !== "object" || u === null || Array.isArray(u)) return undefined
  const texts = Object.entries(u).filter((entry): entry is [string, string] => typeof entry[1] === "string")
  return Headers.fromInput(texts)
}
