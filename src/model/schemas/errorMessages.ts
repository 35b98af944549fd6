/** Turns schema errors into readable messages that say what was expected, and in which field. */
import { Exit, SchemaIssue } from "effect"
import { errorOf } from "../../util/effect/exits.ts"
import type { Message, PlainConversion } from "../hosted/hostedSworm.ts"

export type Path = ReadonlyArray<PropertyKey>

const format = SchemaIssue.makeFormatterDefault()
const NOT_JSON_MESSAGE = "Expected JSON value"

/** Formats a schema error about `value`. Returns `undefined` for other errors. */
const formatSchemaError = (error: unknown, value: unknown): string | undefined => {
  const issue = issueOf(error)
  if (issue === undefined) return undefined
  // Duplicates are removed, because several members of a union may report the same missing field.
  const text = [...new Set(format(issue).split(/\n(?! )/))].join("\n")
  // A schema that accepts any JSON doesn't report which part is not JSON, so that part has to be searched for.
  if (!text.startsWith(NOT_JSON_MESSAGE)) return text
  const path = pathOf(issue)
  const nonJson = findNonJson(path.reduce(fieldOf, value), path)
  return nonJson === undefined ? text : `${NOT_JSON_MESSAGE}, not ${nonJson.what}${showPath(nonJson.path)}`
}

/** Formats an error that the constructor of a message's payload has thrown. */
export const describeInvalidPayload = ({ tag }: Pick<Message, "tag">, input: unknown, error: unknown): string =>
  `payload of "${tag}": ${formatSchemaError(error, input) ?? String(error)}`

/** Wraps a codec so that its schema errors become strings that begin with `prefix`. */
export const withReadableErrors = ({ decode, encode }: PlainConversion, prefix: string): PlainConversion => {
  const explain = (exit: Exit.Exit<unknown, unknown>, value: unknown): Exit.Exit<unknown, unknown> => {
    const text = formatSchemaError(errorOf(exit), value)
    return text === undefined ? exit : Exit.fail(prefix + text)
  }
  return { encode: (value) => explain(encode(value), value), decode: (data) => explain(decode(data), data) }
}

/** Extracts the schema issue from an error. Parsers put the issue in `issue`, and constructors put it in `cause`. */
const issueOf = (error: unknown): SchemaIssue.Issue | undefined => {
  if (!(error instanceof Error)) return undefined
  const issue = "issue" in error ? error.issue : error.cause
  return SchemaIssue.isIssue(issue) ? issue : undefined
}

/** Returns the path of the first issue. */
const pathOf = (issue: SchemaIssue.Issue): Path => {
  if ("issues" in issue) return issue.issues[0] === undefined ? [] : pathOf(issue.issues[0])
  if (!("issue" in issue)) return []
  return issue._tag === "Pointer" ? [...issue.path, ...pathOf(issue.issue)] : pathOf(issue.issue)
}

const fieldOf = (value: unknown, key: PropertyKey): unknown =>
  typeof value === "object" && value !== null ? (value as Record<PropertyKey, unknown>)[key] : undefined

/** Formats a path in the same way as Effect's error messages. */
export const showPath = (path: Path): string => {
  const keys = path.map((key) => `[${typeof key === "string" ? JSON.stringify(key) : String(key)}]`)
  return keys.length === 0 ? "" : `\n  at ${keys.join("")}`
}

interface NonJsonValue {
  readonly what: string
  readonly path: Path
}

/** Finds the first value that JSON can't represent. */
const findNonJson = (value: unknown, path: Path, ancestors: ReadonlyArray<unknown> = []): NonJsonValue | undefined => {
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined
  if (typeof value === "number") return Number.isFinite(value) ? undefined : { what: String(value), path }
  if (typeof value !== "object") return { what: value === undefined ? "undefined" : `a ${typeof value}`, path }
  if (ancestors.includes(value)) return { what: "a value that refers to itself", path }
  const isArray = Array.isArray(value)
  const prototype: object | null = Object.getPrototypeOf(value)
  if (!isArray && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    return { what: `an instance of ${value.constructor.name}`, path }
  }
  for (const [key, field] of isArray ? value.entries() : Object.entries(value)) {
    const nonJson = findNonJson(field, [...path, key], [...ancestors, value])
    if (nonJson !== undefined) return nonJson
  }
  return undefined
}
