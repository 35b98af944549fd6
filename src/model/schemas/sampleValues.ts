/** Sample values of schemas, as plain data. */
import { Exit, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { catchAsFailure } from "../../util/effect/exits.ts"

/** The maximum number of samples for each schema node. */
const MAX_SAMPLES = 24
/** The recursion limit for schemas that contain themselves. */
const MAX_RECURSION = 2

/** The number of schema nodes that may still be sampled. Large schemas are therefore sampled only in part. */
export interface SampleBudget {
  remaining: number
}

/** Strings that some schemas decode as something else. */
const SAMPLE_STRINGS = ["text", "2020-01-01T00:00:00.000Z", "http://localhost/", "YQ==", "5", "Europe/Paris", ""]

/** Decodes plain data synchronously. Returns a failure if the schema needs services or throws. */
export const decodeWith = (ast: AST, data: unknown): Exit.Exit<unknown, unknown> =>
  catchAsFailure(() => Schema.decodeUnknownExit(Schema.make<Schema.Codec<unknown>>(ast))(data))

/** Returns plain data that both schemas accept. */
export const commonSamples = (first: AST, other: AST, budget: SampleBudget, recursion = 0): ReadonlyArray<unknown> =>
  recursion > MAX_RECURSION || budget.remaining-- <= 0
    ? []
    : candidateSamples(encodedFormOf(first), encodedFormOf(other), budget, recursion)
      .filter((data) => Exit.isSuccess(decodeWith(first, data)) && Exit.isSuccess(decodeWith(other, data)))
      .slice(0, MAX_SAMPLES)

const encodedFormOf = (ast: AST): AST => ast.encoding === undefined ? ast : encodedFormOf(ast.encoding.at(-1)!.to)

const candidateSamples = (first: AST, other: AST, budget: SampleBudget, recursion: number): ReadonlyArray<unknown> => {
  const sampleChildren: SampleChildren = (a, b) => commonSamples(a, b, budget, recursion)
  if (other._tag === "Suspend") {
    return commonSamples(first._tag === "Suspend" ? first.thunk() : first, other.thunk(), budget, recursion + 1)
  }
  if (first._tag === "Suspend") return commonSamples(first.thunk(), other, budget, recursion + 1)
  if (other._tag === "Union") return other.types.flatMap((type) => sampleChildren(first === other ? type : first, type))
  if (first._tag === "Union") return first.types.flatMap((type) => sampleChildren(type, other))
  switch (other._tag) {
    case "Objects":
      return objectSamples(first._tag === "Objects" ? first : other, other, sampleChildren)
    case "Arrays":
      return arraySamples(first._tag === "Arrays" ? first : other, other, sampleChildren)
    case "Literal":
      return [other.literal]
    case "Enum":
      return other.enums.map(([, value]) => value)
    default:
      if (first._tag === "Literal") return [first.literal]
      return [...SAMPLE_STRINGS, 5, 0.5, true, false, null]
  }
}

type SampleChildren = (a: AST, b: AST) => ReadonlyArray<unknown>

/** Returns a struct with all fields, and variants that differ in one field each. */
const objectSamples = (
  first: SchemaAST.Objects,
  other: SchemaAST.Objects,
  sampleChildren: SampleChildren
): ReadonlyArray<object> => {
  const fields = other.propertySignatures.map(({ name, type }) => {
    const firstType = first.propertySignatures.find((field) => field.name === name)?.type ?? type
    return { name, isOptional: SchemaAST.isOptional(type), data: sampleChildren(firstType, type) }
  })
  if (fields.some(({ data, isOptional }) => data.length === 0 && !isOptional)) return []
  const baseSample = Object.fromEntries(
    fields.filter(({ data }) => data.length > 0).map(({ data, name }) => [name, data[0]])
  )
  const variants = fields.flatMap(({ data, isOptional, name }) => {
    const { [name as string]: _, ...withoutField } = baseSample
    return [...(isOptional ? [withoutField] : []), ...data.slice(1).map((value) => ({ ...baseSample, [name]: value }))]
  })
  const entries = other.indexSignatures.flatMap(({ type }, index) =>
    sampleChildren(first.indexSignatures[index]?.type ?? type, type).map((value) => ({ ...baseSample, key: value }))
  )
  return [baseSample, ...variants, ...entries]
}

const arraySamples = (
  first: SchemaAST.Arrays,
  other: SchemaAST.Arrays,
  sampleChildren: SampleChildren
): ReadonlyArray<ReadonlyArray<unknown>> => {
  const samplesAt = (type: AST, index: number) => sampleChildren(first.elements[index] ?? first.rest[0] ?? type, type)
  const elements = other.elements.map(samplesAt)
  if (elements.some((data) => data.length === 0)) return []
  const baseSample = elements.map((data) => data[0])
  const variants = elements.flatMap((data, index) => data.slice(1).map((value) => baseSample.with(index, value)))
  const [rest] = other.rest
  const longerSamples = rest === undefined
    ? []
    : samplesAt(rest, baseSample.length).map((value) => [...baseSample, value])
  return [...longerSamples, baseSample, ...variants]
}
