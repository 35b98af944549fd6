/**
 * Parses the location of a database in the forms that people and other tools use. Error messages never quote the value,
 * because it may contain a password.
 */
import { Redacted } from "effect"
import { Buffer } from "node:buffer"
import { statSync } from "node:fs"
import { resolve } from "node:path"

export type DatabaseLocation =
  | { readonly _tag: "Memory" }
  | { readonly _tag: "Sqlite"; readonly file: string; readonly hasParameters?: boolean }
  | { readonly _tag: "Postgres"; readonly url: Redacted.Redacted }

export interface LocationFault {
  readonly _tag: "Fault"
  readonly detail: string
}

const invalidLocation = (detail: string): LocationFault => ({ _tag: "Fault", detail })

const SQLITE_URL = /^(file|sqlite3?):(\/\/(?:localhost(?=\/))?)?([^?]*)(?:\?(.*))?$/is
const DRIVE = /^\/?([a-z]:[/\\])/i
/**
 * Matches strings that aren't paths: other URL schemes, mistyped addresses, libpq keywords, unexpanded shell syntax.
 */
const NOT_A_PATH = /:|^[~"'`]|^[^/\\]*[=@]|^postgres(ql)?\/\//
const PLACEHOLDERS = [
  /^\$|\$[{(A-Z]|%[a-z_]\w{2,}%|\{.*\}|<.*>|^\[.*\]$|^\(\(.*\)\)$|^__\w+__$/i,
  /^[\w-]*(database|db|postgres|connection)[_-]?(url|uri|string)[\w-]*$/i,
  /^((change|replace)[_-]?(me|it|this)|todo|tbd|placeholder|none|nil|x{3,}|\*+|\.{3})$/i
]

export const locationOf = (input: string): DatabaseLocation | LocationFault => {
  const text = input.trim()
  if (["", "undefined", "null"].includes(text)) return invalidLocation("it is missing or empty: is its variable set?")
  if (/^postgres(ql)?:\/\//i.test(text)) return { _tag: "Postgres", url: Redacted.make(text) }
  const url = SQLITE_URL.exec(text)
  return url === null ? locationOfPath(text) : locationOfUrl(url)
}

/** Returns the file path in a command-line argument, which may be a SQLite URL. */
export const pathIn = (argument: string): string => {
  const location = locationOf(argument)
  return location._tag === "Sqlite" && !isFile(argument) ? location.file : argument
}

/** Whether a command may have received an address instead of a path. Messages must not quote such a value. */
export const mayBeAddress = (path: string): boolean =>
  (/\w\w:\/\/|password=/i.test(path) || isEncodedUrl(path)) && !isFile(path)

const locationOfPath = (path: string): DatabaseLocation | LocationFault => {
  if (path === ":memory:") return { _tag: "Memory" }
  const problem = whyNotAPath(path)
  return problem === undefined || isFile(path) ? { _tag: "Sqlite", file: path } : invalidLocation(problem)
}

const locationOfUrl = (
  [, scheme, slashes, encoded = "", query = ""]: RegExpExecArray
): DatabaseLocation | LocationFault => {
  const mode = new URLSearchParams(query).get("mode") ?? "rwc"
  if (mode !== "rwc") return invalidLocation('its URL has a "mode", which Sworm does not support: leave it out.')
  const path = percentDecode(encoded).replace(DRIVE, "$1").replace(/^\/(?=\.\.?\/|:memory:$)/, "")
  if (path === "") return invalidLocation("its URL has no path.")
  if (scheme!.toLowerCase() !== "file" && slashes !== undefined && mayBeRelative(path)) {
    return invalidLocation(
      'tools differ on whether "sqlite:///" begins at the root: write "sqlite:./app.db" or "sqlite:/app.db".'
    )
  }
  const location = locationOfPath(path.replace(/^\/+/, "/"))
  return location._tag === "Sqlite" && query !== "" ? { ...location, hasParameters: true } : location
}

/**
 * Whether the path of a URL such as `sqlite:///app.db` may be meant as a relative path. SQLAlchemy treats such a path
 * as relative, and most other tools treat it as absolute.
 */
const mayBeRelative = (path: string): boolean =>
  /^\/[^/]/.test(path) && !isFile(path) && (path.lastIndexOf("/") === 0 || isFile(`.${path}`))

/**
 * Formats a file's path for messages. A value that doesn't look like a path is hidden, as it may contain a password.
 */
export const shownFile = (file: string): string =>
  whyNotAPath(file) === undefined ? resolve(file) : "a file that is named like a placeholder or a URL"

const whyNotAPath = (text: string): string | undefined => {
  if (isEncodedUrl(text)) return "it is an encoded URL: decode it."
  if (PLACEHOLDERS.some((form) => form.test(text))) return "it is a placeholder that nothing has filled in."
  return NOT_A_PATH.test(text.replace(DRIVE, "")) ? "it is neither a path nor an address of PostgreSQL." : undefined
}

/** Whether a string is a URL in percent-encoding or base64, even if the encoding was applied several times. */
const isEncodedUrl = (text: string): boolean => {
  if (/^[\w+]+%(25)*3A/i.test(text)) return true
  if (!/^[\w+/\s-]{8,}={0,2}\s*$/.test(text)) return false
  const decoded = Buffer.from(text, "base64").toString("latin1")
  return /^[\s"']*([\w+:]+:\/\/|file:|sqlite:|host=)/.test(decoded) || isEncodedUrl(decoded)
}

const percentDecode = (path: string): string => {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

const isFile = (path: string): boolean => {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}
