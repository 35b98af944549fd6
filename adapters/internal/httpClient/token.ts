/** Prepares access tokens for HTTP headers. Tokens are often read from files, which end with a line break. */
import { Redacted } from "effect"

/** Trims a token for use in a header. */
export const tokenOf = (token: string | Redacted.Redacted): string =>
  (typeof token === "string" ? token : Redacted.value(token)).trim()

/** Whether a token is valid in a header: one line of single-byte characters. */
export const isValidInHeader = (token: string): boolean =>
  /^[\t\x20-\x7e\x80-\xff]*$/.test(token) && token.trim() === token
