/**
 * Errors that cross nodes as data, and that are printed like any other error, even if they have a field `name` with the
 * name of a process.
 */
import { Cause, Schema } from "effect"
import { isInstanceOf, registerClass } from "../registeredClasses.ts"
import { Probe } from "./internalsProbe.ts"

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

/** Creates an error class with `Schema.TaggedError`, and makes its instances print with their tag and message. */
export const TaggedError = <Self>() =>
<Tag extends string, const Fields extends Schema.Struct.Fields>(
  tag: Tag,
  fields: Fields | Schema.Struct<Fields>
): ErrorClass<Self, Tag, Fields> => {
  const BaseError = Schema.TaggedError<Self>()(tag, fields as Fields) as unknown as new (
    ...args: ReadonlyArray<unknown>
  ) => ErrorWithTag
  class Readable extends BaseError {
    constructor(...args: ReadonlyArray<unknown>) {
      super(...args)
      defineLazyProperty(this, "stack", stackGetterOf(this))
      if (Object.hasOwn(this, "name")) defineLazyProperty(this, "name", nameGetterOf(this))
    }

    /** Makes `instanceof` also match the errors of another copy of Sworm. The direct subclass is Sworm's public class. */
    static override [Symbol.hasInstance](value: unknown): boolean {
      return isInstanceOf(Object.getPrototypeOf(this) === Readable ? Readable : this, value)
    }

    override toString(): string {
      return `${tag}: ${this.message}`
    }

    [INSPECT](): unknown {
      return this.stack ?? this.toString()
    }
  }
  registerClass(Readable, tag)
  return Readable as unknown as ErrorClass<Self, Tag, Fields>
}

/** Defines a property that is computed when it is read, and otherwise behaves like a field. */
const defineLazyProperty = (error: ErrorWithTag, key: "name" | "stack", get: () => unknown): void => {
  const set = (value: unknown): void =>
    void Object.defineProperty(error, key, { configurable: true, enumerable, writable: true, value })
  const enumerable = key === "name"
  Object.defineProperty(error, key, { configurable: true, enumerable, get, set })
}

/**
 * Returns a getter for the stack, headed by the error's own text. The stack is formatted only when it is read, because
 * formatting takes far longer than creating the error.
 */
const stackGetterOf = (error: ErrorWithTag): () => unknown => {
  const descriptor = Object.getOwnPropertyDescriptor(error, "stack")
  return () => {
    const stack: unknown = descriptor?.get === undefined ? descriptor?.value : descriptor.get.call(error)
    if (typeof stack !== "string") return stack
    const firstFrameAt = stack.search(/\n\s+at /)
    return firstFrameAt < 0 ? String(error) : `${error}${stack.slice(firstFrameAt)}`
  }
}

/**
 * Returns a getter for `name`. The getter returns the process's name, except to Effect's printer, which heads every
 * failure with its `name` and therefore gets the error's tag.
 */
const nameGetterOf = (error: ErrorWithTag): () => string => {
  const { _tag, name } = error
  return () => isPrinting() ? _tag : name
}

/**
 * Whether Effect's error printer is the code that reads an error's `name`. The printer limits stack traces to one frame
 * while it prints, so the stack is examined only then. Three frames cover this function, the getter and the printer.
 */
const isPrinting = (): boolean => {
  const errorClass = Error as { stackTraceLimit?: number }
  if (errorClass.stackTraceLimit !== 1) return false
  errorClass.stackTraceLimit = 3
  const { stack } = new Error()
  errorClass.stackTraceLimit = 1
  return stack?.includes("causePrettyError") === true
}

/** Tests that `isPrinting` recognizes Effect's printer. */
export const errorPrinterProbe: Probe = /* @__PURE__ */ new Probe(() => {
  // No version of Effect would pass in a program that is minified, has turned stack traces off, or has frozen `Error`.
  const readOwnStack = (): string | undefined => new Error().stack
  if (readOwnStack()?.includes("readOwnStack") !== true || Object.isFrozen(Error)) return true
  const error = Object.assign(new Error(), { _tag: "Tag", name: "process" })
  defineLazyProperty(error, "name", nameGetterOf(error))
  return Cause.prettyErrors(Cause.fail(error))[0]?.name === "Tag"
})
