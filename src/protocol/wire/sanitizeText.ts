/** Makes untrusted strings safe for places where characters have a special meaning. */

/** Returns the longest prefix of a string that fits into `maxBytes` of UTF-8, without cutting a character in half. */
export const firstBytes = (text: string, maxBytes: number): string => {
  let bytes = 0
  let end = 0
  for (const character of text) {
    const code = character.codePointAt(0)!
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4
    if (bytes > maxBytes) return text.slice(0, end)
    end += character.length
  }
  return text
}

/** Characters that begin a new line, move a terminal's cursor, or change the direction of text. */
const CONTROLS = /[\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu
const MAX_LINE_LENGTH = 4000
/**
 * Matches the path in a schema error's message, which Effect puts on a line of its own. A line break after the path
 * begins the next schema issue.
 */
const SCHEMA_PATH = /\n +at (\[.*)(\n?)/g

/** Replaces control characters and line breaks with their escape sequences in JSON. */
export const escapeControls = (text: string): string =>
  text.replace(
    CONTROLS,
    (control) => control === "\n" ? "\\n" : `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`
  )

/** Formats a string as one log line: control characters are escaped, and a very long string is truncated. */
export const asLine = (text: string): string => {
  const truncated = text.length <= MAX_LINE_LENGTH
    ? text
    : `${text.slice(0, MAX_LINE_LENGTH)}… (${text.length} characters)`
  const joined = truncated.replace(
    SCHEMA_PATH,
    (_, path: string, next: string) => ` at ${path}${next === "" ? "" : "; "}`
  )
  return escapeControls(joined)
}

/** Matches a schema error about a part of a message, and captures the path of its first issue. */
const MESSAGE_ISSUE = /^(?:payload of|reply to|element of|error of) ".*\n {2}at ((?:\[[^\]\n]*\])+)/

/**
 * Returns a last line for the message of a schema error that names its field, or else an empty string. Effect's own path
 * looks like a part of the stack trace. The line follows the whole message, because programs match the message's beginning.
 */
export const fieldLineOf = (detail: string): string => {
  const path = MESSAGE_ISSUE.exec(detail)?.[1]
  if (path === undefined) return ""
  return `\nThe field "${path.replace(/\["([^"]*)"\]/g, ".$1").replace(/^\./, "")}" doesn't fit its schema.`
}

const NON_ASCII = /[\u0080-\uffff]/

/** Returns the number of bytes that a string takes in UTF-8. */
export const utf8Length = (text: string): number =>
  NON_ASCII.test(text) ? new TextEncoder().encode(text).length : text.length
