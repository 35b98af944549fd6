/**
 * Errors that cross nodes as data, and that are printed like any other error, also if they have a field `name` with the
 * name of a process.
 */
import { type Cause, Schema } from "effect"

export type ErrorClass<Self, Tag extends string, Fields extends Schema.Struct.Fields> = Schema.Class<
  Self,
  Schema.TaggedStruct<Tag, Fields>,
  Cause.YieldableError
>

interface ErrorWithTag extends Error {
  readonly _tag: string
}

/** Method that Node, Deno and Bun call for the text of an object in `console.log`. */
const INSPECT = Symbol.for("nodejs.util.inspect.custom")

/** Like `Schema.TaggedError`. */
export const TaggedError = <Self>() =>
<Tag extends string, const Fields extends Schema.Struct.Fields>(
  tag: Tag,
  fields: Fields
): ErrorClass<Self, Tag, Fields> => {
  const Plain = Schema.TaggedError<Self>()(tag, fields) as unknown as new (
    ...args: ReadonlyArray<unknown>
  ) => ErrorWithTag
  class Readable extends Plain {
    constructor(...args: ReadonlyArray<unknown>) {
      super(...args)
      tellOnRead(this, "stack", stackOf(this))
      if (Object.hasOwn(this, "name")) tellOnRead(this, "name", nameOf(this))
    }

    override toString(): string {
      return `${tag}: ${this.message}`
    }

    [INSPECT](): unknown {
      return this.stack ?? this.toString()
    }
  }
  return Readable as unknown as ErrorClass<Self, Tag, Fields>
}

/** Defines a property that is computed when it is read, and otherwise behaves like a field. */
const tellOnRead = (error: ErrorWithTag, key: "name" | "stack", get: () => unknown): void => {
  const set = (value: unknown): void =>
    void Object.defineProperty(error, key, { configurable: true, enumerable, writable: true, value })
  const enumerable = key === "name"
  Object.defineProperty(error, key, { configurable: true, enumerable, get, set })
}

/** The stack below the error's own text. Created when it is read, which takes far longer than creating the error. */
const stackOf = (error: ErrorWithTag): () => unknown => {
  const own = Object.getOwnPropertyDescriptor(error, "stack")
  return () => {
    const stack: unknown = own?.get === undefined ? own?.value : own.get.call(error)
    if (typeof stack !== "string") return stack
    const at = stack.search(/\n\s+at /)
    return at < 0 ? String(error) : `${error}${stack.slice(at)}`
  }
}

/** Returns the process's name, and the class's to Effect's printer, which heads every failure with its `name`. */
const nameOf = (error: ErrorWithTag): () => string => {
  const { _tag, name } = error
  return () => isPrinting() ? _tag : name
}

/**
 * Whether Effect's printer reads the name. It limits stack traces to one line while it prints, so only then the callers
 * are examined: these two functions and the printer.
 */
const isPrinting = (): boolean => {
  const traces = Error as { stackTraceLimit?: number }
  if (traces.stackTraceLimit !== 1) return false
  traces.stackTraceLimit = 3
  const { stack } = new Error()
  traces.stackTraceLimit = 1
  return stack?.includes("causePrettyError") === true
}
