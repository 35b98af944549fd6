/**
 * Describes a failure of any kind (thrown, rejected or returned) as text for people. Other nodes receive, store and log
 * it: so it is short and without control characters, and describing a failure never fails or takes long.
 */
import { asLine } from "./text.ts"

const MAX_TEXT = 2000
const MAX_STRING = 500
const MAX_DEPTH = 4
/** Limits per array or object, and per failure, which may refer to half of the program. */
const MAX_ITEMS = 20
const MAX_VALUES = 200

export const textOf = (failure: unknown): string => {
  const text = typeof failure === "string" ? failure : new Describer().describe(failure, [])
  return text.slice(0, MAX_TEXT).split("\n").map(asLine).join("\n").slice(0, MAX_TEXT)
}

class Describer {
  #left = MAX_VALUES

  /** `within`: the objects that contain the value. */
  describe(value: unknown, within: ReadonlyArray<object>): string {
    if (this.#left-- <= 0) return "…"
    try {
      if (typeof value === "string") return JSON.stringify(cut(value))
      if (typeof value === "function") return `function ${value.name}`.trimEnd()
      if (typeof value !== "object" || value === null) return typeof value === "bigint" ? `${value}n` : String(value)
      if (within.includes(value)) return "(itself)"
      return within.length === MAX_DEPTH ? "…" : this.#object(value, [...within, value])
    } catch {
      // a getter that throws, or a proxy
      return "something that has no text"
    }
  }

  #object(value: object, within: ReadonlyArray<object>): string {
    if (value instanceof Error) return this.#error(value, within)
    if (Array.isArray(value)) return this.#list(value, within)
    if (value instanceof Map || value instanceof Set) {
      return `${value.constructor.name} ${this.#list(firstOf(value), within)}`
    }
    if (value.toString !== Object.prototype.toString && typeof value.toString === "function") {
      return within.length === 1 ? String(value) : cut(String(value))
    }
    const type: unknown = value.constructor?.name
    const fields = this.#fields(value, Object.keys(value), within)
    return typeof type === "string" && type !== "Object" ? `${type} ${fields}` : fields
  }

  #error(error: Error, within: ReadonlyArray<object>): string {
    const { cause, message } = error
    const name = "_tag" in error && typeof error._tag === "string" ? error._tag : error.name
    // errors without a message often say everything in their fields
    const keys = message === "" ? Object.keys(error).filter((key) => !(key in Error.prototype) && key !== "_tag") : []
    const details = message === "" && keys.length > 0 ? this.#fields(error, keys, within) : message
    const text = details === "" ? name : `${name}: ${details}`
    const why = cause === undefined ? "" : this.describe(cause, within)
    return why === "" || message.includes(why) ? text : `${text} (cause: ${why})`
  }

  #fields(value: object, keys: ReadonlyArray<string>, within: ReadonlyArray<object>): string {
    const shown = keys.slice(0, MAX_ITEMS).map((key) =>
      `${JSON.stringify(cut(key))}:${this.#field(value, key, within)}`
    )
    return `{${shown.join(",")}${keys.length > MAX_ITEMS ? ",…" : ""}}`
  }

  #field(value: object, key: string, within: ReadonlyArray<object>): string {
    try {
      return this.describe((value as Record<string, unknown>)[key], within)
    } catch {
      return "(unreadable)"
    }
  }

  #list(items: ReadonlyArray<unknown>, within: ReadonlyArray<object>): string {
    const shown = items.slice(0, MAX_ITEMS).map((item) => this.describe(item, within))
    return `[${shown.join(",")}${items.length > MAX_ITEMS ? ",…" : ""}]`
  }
}

const firstOf = (items: Iterable<unknown>): ReadonlyArray<unknown> => {
  const first: Array<unknown> = []
  for (const item of items) if (first.push(item) > MAX_ITEMS) break
  return first
}

const cut = (text: string): string => text.length <= MAX_STRING ? text : `${text.slice(0, MAX_STRING)}…`
