/** Sample values of schemas, as plain data. */
import { Exit, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { caught } from "../../util/done.ts"

/** Limit of samples for each schema part. */
const MAX_DATA = 24
/** Recursion limit for schemas that contain themselves. */
const MAX_REPEATS = 2

/** Remaining budget of schema parts: large schemas are sampled in part. */
export interface Work {
  left: number
}

/** Strings that some schemas decode as something else. */
const TEXTS = ["text", "2020-01-01T00:00:00.000Z", "http://localhost/", "YQ==", "5", "Europe/Paris", ""]

/** Decodes plain data synchronously; returns nothing if that is impossible without services. */
export const readBy = (ast: AST, data: unknown): Exit.Exit<unknown, unknown> =>
  caught(() => Schema.decodeUnknownExit(Schema.make<Schema.Codec<unknown>>(ast))(data))

/** Returns plain data that both schemas accept. */
export const dataOfBoth = (first: AST, other: AST, work: Work, repeats = 0): ReadonlyArray<unknown> =>
  repeats > MAX_REPEATS || work.left-- <= 0 ? [] : made(formOf(first), formOf(other), work, repeats)
    .filter((data) => Exit.isSuccess(readBy(first, data)) && Exit.isSuccess(readBy(other, data)))
    .slice(0, MAX_DATA)

/**
 * Returns the encoded side of a schema. Numbers are reduced to numbers: that they may also be the text "NaN" is no reason
 * to warn of text.
 */
const formOf = (ast: AST): AST => {
  const form = ast.encoding?.at(-1)?.to
  if (form === undefined) return ast
  return ast._tag === "Number" && form._tag === "Union" && form.types[0]?._tag === "Number"
    ? form.types[0]
    : formOf(form)
}

const made = (first: AST, other: AST, work: Work, repeats: number): ReadonlyArray<unknown> => {
  const deeper: Deeper = (a, b) => dataOfBoth(a, b, work, repeats)
  if (other._tag === "Suspend") {
    return dataOfBoth(first._tag === "Suspend" ? first.thunk() : first, other.thunk(), work, repeats + 1)
  }
  if (first._tag === "Suspend") return dataOfBoth(first.thunk(), other, work, repeats + 1)
  if (other._tag === "Union") return other.types.flatMap((type) => deeper(first === other ? type : first, type))
  if (first._tag === "Union") return first.types.flatMap((type) => deeper(type, other))
  switch (other._tag) {
    case "Objects":
      return objects(first._tag === "Objects" ? first : other, other, deeper)
    case "Arrays":
      return arrays(first._tag === "Arrays" ? first : other, other, deeper)
    case "Literal":
      return [other.literal]
    case "Enum":
      return other.enums.map(([, value]) => value)
    default:
      if (first._tag === "Literal") return [first.literal]
      return [...TEXTS, 5, 0.5, true, false, null]
  }
}

type Deeper = (a: AST, b: AST) => ReadonlyArray<unknown>

/** Returns a struct with all fields, and variants that differ in one field each. */
const objects = (first: SchemaAST.Objects, other: SchemaAST.Objects, deeper: Deeper): ReadonlyArray<object> => {
  const fields = other.propertySignatures.map(({ name, type }) => {
    const known = first.propertySignatures.find((field) => field.name === name)?.type ?? type
    return { name, isOptional: SchemaAST.isOptional(type), data: deeper(known, type) }
  })
  if (fields.some(({ data, isOptional }) => data.length === 0 && !isOptional)) return []
  const whole = Object.fromEntries(
    fields.filter(({ data }) => data.length > 0).map(({ data, name }) => [name, data[0]])
  )
  const others = fields.flatMap(({ data, isOptional, name }) => {
    const { [name as string]: _, ...without } = whole
    return [...(isOptional ? [without] : []), ...data.slice(1).map((value) => ({ ...whole, [name]: value }))]
  })
  const entries = other.indexSignatures.flatMap(({ type }, at) =>
    deeper(first.indexSignatures[at]?.type ?? type, type).map((value) => ({ ...whole, key: value }))
  )
  return [whole, ...others, ...entries]
}

const arrays = (
  first: SchemaAST.Arrays,
  other: SchemaAST.Arrays,
  deeper: Deeper
): ReadonlyArray<ReadonlyArray<unknown>> => {
  const dataAt = (type: AST, at: number) => deeper(first.elements[at] ?? first.rest[0] ?? type, type)
  const elements = other.elements.map(dataAt)
  if (elements.some((data) => data.length === 0)) return []
  const whole = elements.map((data) => data[0])
  const others = elements.flatMap((data, at) => data.slice(1).map((value) => whole.with(at, value)))
  const [rest] = other.rest
  const longer = rest === undefined ? [] : dataAt(rest, whole.length).map((value) => [...whole, value])
  return [...longer, whole, ...others]
}
