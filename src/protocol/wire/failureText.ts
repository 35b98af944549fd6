/**
 * Describes a failure of any kind (thrown, rejected or returned) as text for people. Other nodes receive, store and log
 * the text, so it is short and has no control characters, and describing a failure never fails or takes long.
 */
import { asLine } from "./sanitizeText.ts"

const MAX_TEXT = 2000
const MAX_STRING = 500
const MAX_DEPTH = 4
/** The maximum number of items that are encoded from each array or object in a failure. */
const MAX_ITEMS = 20
/** The maximum number of values that are encoded from a failure, which may refer to half of the program's heap. */
const MAX_VALUES = 200

export const textOf = (failure: unknown): string => {
  const text = typeof failure === "string" ? failure : new FailureDescriber().describe(failure, [])
  return text.slice(0, MAX_TEXT).split("\n").map(asLine).join("\n").slice(0, MAX_TEXT)
}

/** Turns one failure into a string, and stops after `MAX_VALUES` values. */
class FailureDescriber {
  #remainingValues = MAX_VALUES

  /** Describes a value. `ancestors` are the objects that contain the value, by which cycles are detected. */
  describe(value: unknown, ancestors: ReadonlyArray<object>): string {
    if (this.#remainingValues-- <= 0) return "…"
    try {
      if (typeof value === "string") return JSON.stringify(truncate(value))
      if (typeof value === "function") return `function ${value.name}`.trimEnd()
      if (typeof value !== "object" || value === null) return typeof value === "bigint" ? `${value}n` : String(value)
      if (ancestors.includes(value)) return "(itself)"
      return ancestors.length === MAX_DEPTH ? "…" : this.#describeObject(value, [...ancestors, value])
    } catch {
      // Reading the value has thrown, for example in a getter or a proxy.
      return "something that has no text"
    }
  }

  #describeObject(value: object, ancestors: ReadonlyArray<object>): string {
    if (value instanceof Error) return this.#describeError(value, ancestors)
    if (Array.isArray(value)) return this.#describeList(value, ancestors)
    if (value instanceof Map || value instanceof Set) {
      return `${value.constructor.name} ${this.#describeList(firstItemsOf(value), ancestors)}`
    }
    if (value.toString !== Object.prototype.toString && typeof value.toString === "function") {
      return ancestors.length === 1 ? String(value) : truncate(String(value))
    }
    const type: unknown = value.constructor?.name
    const fields = this.#describeFields(value, Object.keys(value), ancestors)
    return typeof type === "string" && type !== "Object" ? `${type} ${fields}` : fields
  }

  #describeError(error: Error, ancestors: ReadonlyArray<object>): string {
    const { cause, message } = error
    const name = "_tag" in error && typeof error._tag === "string" ? error._tag : error.name
    // An error without a message often has all its information in its fields.
    const keys = message === "" ? Object.keys(error).filter((key) => !(key in Error.prototype) && key !== "_tag") : []
    const details = message === "" && keys.length > 0 ? this.#describeFields(error, keys, ancestors) : message
    const text = details === "" ? name : `${name}: ${details}`
    const causeText = cause === undefined ? "" : this.describe(cause, ancestors)
    return causeText === "" || message.includes(causeText) ? text : `${text} (cause: ${causeText})`
  }

  #describeFields(value: object, keys: ReadonlyArray<string>, ancestors: ReadonlyArray<object>): string {
    const describedItems = keys.slice(0, MAX_ITEMS).map((key) =>
      `${JSON.stringify(truncate(key))}:${this.#describeField(value, key, ancestors)}`
    )
    return `{${describedItems.join(",")}${keys.length > MAX_ITEMS ? ",…" : ""}}`
  }

  #describeField(value: object, key: string, ancestors: ReadonlyArray<object>): string {
    try {
      return this.describe((value as Record<string, unknown>)[key], ancestors)
    } catch {
      return "(unreadable)"
    }
  }

  #describeList(items: ReadonlyArray<unknown>, ancestors: ReadonlyArray<object>): string {
    const describedItems = items.slice(0, MAX_ITEMS).map((item) => this.describe(item, ancestors))
    return `[${describedItems.join(",")}${items.length > MAX_ITEMS ? ",…" : ""}]`
  }
}

const firstItemsOf = (items: Iterable<unknown>): ReadonlyArray<unknown> => {
  const first: Array<unknown> = []
  for (const item of items) if (first.push(item) > MAX_ITEMS) break
  return first
}

const truncate = (text: string): string => text.length <= MAX_STRING ? text : `${text.slice(0, MAX_STRING)}…`

/** Explains why a process handles no messages, given the failure of its last start. */
export const describeFailedStart = (failure: string | undefined): string | undefined =>
  failure && `it waits for a start that succeeds; the last one failed: ${failure}`
