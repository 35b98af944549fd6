/** Access tokens in HTTP headers. They are often read from files, which end with a line break. */
import { Redacted } from "effect"

/**
 * Trims a token for use in a header. One that consists of white space only stays as it is, so that no request can match
 * it.
 */
export const tokenOf = (given: string | Redacted.Redacted): string => {
  const text = typeof given === "string" ? given : Redacted.value(given)
  return text.trim() || text
}

/** Whether a token is valid in a header: one line of single-byte characters. */
export const isShowable = (token: string): boolean => /^[\t\x20-\x7e\x80-\xff]*$/.test(token) && token.trim() === token
