/** Readable errors of schemas: what was expected, and in which field. */
import { Exit, SchemaIssue } from "effect"
import type { Message, PlainConversion } from "../hosted/hosted.ts"
import { errorOf } from "../../util/done.ts"

export type Path = ReadonlyArray<PropertyKey>

const format = SchemaIssue.makeFormatterDefault()
const NO_JSON = "Expected JSON value"

/** The text of a schema error about `value`; `undefined` for other errors. */
const misfit = (error: unknown, value: unknown): string | undefined => {
  const issue = issueOf(error)
  if (issue === undefined) return undefined
  // members of a union may miss the same field
  const text = [...new Set(format(issue).split(/\n(?! )/))].join("\n")
  // a schema that accepts any plain data does not report which part is not plain
  if (!text.startsWith(NO_JSON)) return text
  const path = pathOf(issue)
  const found = findOther(path.reduce(fieldOf, value), path)
  return found === undefined ? text : `${NO_JSON}, not ${found.what}${showPath(found.path)}`
}

/** The text of an error of a message's constructor. */
export const unfitPayload = ({ tag }: Pick<Message, "tag">, input: unknown, error: unknown): string =>
  `payload of "${tag}": ${misfit(error, input) ?? String(error)}`

/** A codec whose errors are texts that begin with their subject. */
export const explained = ({ decode, encode }: PlainConversion, what: string): PlainConversion => {
  const explain = (exit: Exit.Exit<unknown, unknown>, value: unknown): Exit.Exit<unknown, unknown> => {
    const text = misfit(errorOf(exit), value)
    return text === undefined ? exit : Exit.fail(what + text)
  }
  return { encode: (value) => explain(encode(value), value), decode: (data) => explain(decode(data), data) }
}

/**
 * Finds the issue of an error: schemas fail with one that has it, and constructors throw one that has it as its cause.
 */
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

/** Formats a path like Effect. */
export const showPath = (path: Path): string => {
  const keys = path.map((key) => `[${typeof key === "string" ? JSON.stringify(key) : String(key)}]`)
  return keys.length === 0 ? "" : `\n  at ${keys.join("")}`
}

interface Found {
  readonly what: string
  readonly path: Path
}

/** Finds the first value that JSON can't represent. */
const findOther = (value: unknown, path: Path, within: ReadonlyArray<unknown> = []): Found | undefined => {
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined
  if (typeof value === "number") return Number.isFinite(value) ? undefined : { what: String(value), path }
  if (typeof value !== "object") return { what: value === undefined ? "undefined" : `a ${typeof value}`, path }
  if (within.includes(value)) return { what: "a value that refers to itself", path }
  const isArray = Array.isArray(value)
  const prototype: object | null = Object.getPrototypeOf(value)
  if (!isArray && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    return { what: `an instance of ${value.constructor.name}`, path }
  }
  for (const [key, field] of isArray ? value.entries() : Object.entries(value)) {
    const found = findOther(field, [...path, key], [...within, value])
    if (found !== undefined) return found
  }
  return undefined
}
