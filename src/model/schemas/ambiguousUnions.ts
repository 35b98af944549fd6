/**
 * Rejects unions whose members can't be distinguished after encoding, whatever their order. Examples are a string and a
 * bigint, or `undefined` and `null`. Each candidate is tested with sample values, so every finding has an example of a
 * value that is misread. Schemas that reject all samples are checked later, by `LocalMessages`.
 */
import { Equal, Exit, Formatter, Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { InvalidInput } from "../../SwormError.ts"
import { withChanges } from "./copyAst.ts"
import { isStrictVariant, plainSchema } from "./plainSchema.ts"
import { describeDifference, kindOf } from "./roundTripDifferences.ts"
import { commonSamples, decodeWith, type SampleBudget } from "./sampleValues.ts"
import { preservesValuesOf } from "./unionMembers.ts"
import { readerOf } from "./unionReaders.ts"

/** The maximum number of ambiguous unions that one error lists. */
const MAX_REPORTED = 5
/** The maximum number of a schema's AST nodes for which sample values are generated. */
const MAX_SAMPLED_NODES = 1000
/** The maximum number of suspended schemas and type parameters that are visited. Some recursive schemas have no end. */
const MAX_EXPANSIONS = 200

export interface AmbiguousUnion {
  /** The path of the union within its schema, which is empty for the schema itself. */
  readonly path: string
  /** Describes a value that is misread. */
  readonly example: string
  /** The source of a schema that can replace the union, and that reads everything that the union has written. */
  readonly reader: string
}

/** A name for the error message, and a schema from `plainSchema`. */
export type NamedSchema = readonly [name: string, schema: AST]

/** Returns an error if one of the schemas of `owner` has an ambiguous union. */
export const ambiguityError = (owner: string, schemas: ReadonlyArray<NamedSchema>): InvalidInput | undefined => {
  const findings = schemas.flatMap(([name, schema]) =>
    ambiguousUnions(schema).map(({ example, path, reader }) =>
      `In the ${name}${path === "" ? "" : `, at "${path}"`}, ${example}: use ${reader}.`
    )
  )
  if (findings.length === 0) return undefined
  const omitted = findings.length > MAX_REPORTED ? [`There are ${findings.length - MAX_REPORTED} more.`] : []
  const detail = [
    "members of a union look the same once they are encoded, so their values would be misread.",
    ...findings.slice(0, MAX_REPORTED),
    ...omitted,
    "Such a replacement still reads every stored value, which your code can then convert. If nothing is stored yet, " +
    "you can instead give each member a tag. A state or a collection can get the tags in a new version, since earlier " +
    "versions aren't checked"
  ].join(" ")
  return new InvalidInput({ what: `schema of ${owner}`, detail })
}

/** Returns the ambiguous unions of a schema from `plainSchema`. */
export const ambiguousUnions: (schema: AST) => ReadonlyArray<AmbiguousUnion> = Function.memoize((schema: AST) => {
  const findings = new Map<string, AmbiguousUnion>()
  const budget = { remaining: MAX_SAMPLED_NODES }
  /** The visits to make, by their schemas. A visit adds the suspended schemas and type parameters that it meets. */
  const queue = new Map<AST, () => void>([[schema, () => visit(schema, "")]])
  const visitLater = (key: AST, run: () => void): void => {
    if (!queue.has(key) && queue.size < MAX_EXPANSIONS) queue.set(key, run)
  }
  const visit = (ast: AST, path: string, isField = false): void => {
    // A container, such as an `Option`, lets its type parameters encode its content first. Its encoded side therefore
    // doesn't reveal that, for example, two classes have become the same struct.
    for (const parameter of isContainer(ast) ? ast.typeParameters : []) {
      visitLater(parameter, () => visit(plainSchema(Schema.make(parameter)).ast, path))
    }
    const encoded = encodedSideOf(ast)
    switch (encoded._tag) {
      case "Union": {
        const misreadings = misreadingsOf(encoded, budget).filter(({ sent }) => isNoticeable(ast, sent))
        const serious = misreadings.find(({ isOfNullish }) => !isOfNullish)
        const first = serious ?? misreadings[0]
        if (first !== undefined) {
          const example = `${formatValue(first.sent)} is read as ${formatValue(first.arrived)}`
          const reader = readerOf(membersOf(encoded), {
            isField,
            isOptionalKey: SchemaAST.isOptional(encoded),
            isOnlyNullish: serious === undefined
          })
          findings.set(`${path} ${example}`, { path, example, reader })
        }
        return membersOf(encoded).forEach((type) => visit(type, path))
      }
      case "Objects":
        encoded.propertySignatures.forEach(({ name, type }) => visit(type, fieldPath(path, String(name)), true))
        return encoded.indexSignatures.forEach(({ type }) => visit(type, fieldPath(path, "*")))
      case "Arrays":
        return [...encoded.elements, ...encoded.rest].forEach((type) => visit(type, `${path}[]`))
      case "Suspend":
        return visitLater(encoded.thunk(), () => visit(encoded.thunk(), path, isField))
    }
  }
  // The search ends with the first findings, since a recursive schema would repeat them under ever longer paths.
  for (const run of queue.values()) if (findings.size === 0) run()
  return [...findings.values()]
})

/** A class is no container: its type parameter is the struct of its fields, which is also its encoded side. */
const isContainer = (ast: AST): ast is SchemaAST.Declaration =>
  ast._tag === "Declaration" && !(ast.typeParameters[0]?._tag === "Objects" && encodedSideOf(ast)._tag === "Objects")

/** Follows a schema's own transformations, but not those of its fields or members. */
const encodedSideOf = (ast: AST): AST => ast.encoding === undefined ? ast : encodedSideOf(ast.encoding.at(-1)!.to)

const fieldPath = (path: string, name: string): string => path === "" ? name : `${path}.${name}`

interface Misreading {
  readonly sent: unknown
  readonly arrived: unknown
  /** Whether `undefined` and `null` are confused. */
  readonly isOfNullish: boolean
}

/** Returns one misreading for each member of a union whose encoded values another member accepts. */
const misreadingsOf = (union: SchemaAST.Union, budget: SampleBudget): ReadonlyArray<Misreading> => {
  const members = membersOf(union)
  return members.flatMap((member, index) => {
    if (isStrictVariant(member)) return []
    const earlierMembers = members.slice(0, index).filter((first) => !preservesValuesOf(first, member))
    const competingMembers = earlierMembers.length === 0 ? [] : [...earlierMembers, member]
    for (const sample of competingMembers.flatMap((first) => commonSamples(first, member, budget))) {
      const trip = roundTrip(union, decodeWith(member, sample))
      if (trip === undefined || describeDifference(trip.sent, trip.arrived, union) === undefined) continue
      return [{ ...trip, isOfNullish: sample === null && (trip.sent ?? trip.arrived ?? null) === null }]
    }
    return []
  })
}

/**
 * Whether the misreading of a union's value changes the value of `ast`, which is that union or a transformation of it.
 * For example, `Schema.OptionFromNullishOr` turns both `undefined` and `null` into `None`.
 */
const isNoticeable = (ast: AST, sent: unknown): boolean => {
  if (ast.encoding === undefined) return true
  const trip = roundTrip(ast, decodeWith(fromDecodedUnion(ast), sent))
  return trip === undefined || !Equal.equals(trip.sent, trip.arrived)
}

/** Changes a transformation of a union, so that it decodes from the union's values instead of from plain data. */
const fromDecodedUnion = (ast: AST): AST => {
  if (ast.encoding === undefined) return SchemaAST.toType(ast)
  const { to, transformation } = ast.encoding.at(-1)!
  const encoding = ast.encoding.with(-1, new SchemaAST.Link(fromDecodedUnion(to), transformation))
  return withChanges(ast, { encoding: encoding as unknown as SchemaAST.Encoding })
}

const membersOf = (union: SchemaAST.Union): ReadonlyArray<AST> =>
  union.types.flatMap((type) => type._tag === "Union" && type.encoding === undefined ? membersOf(type) : [type])

/** Encodes and decodes a value. Returns `undefined` if there is no value, or if a step fails. */
const roundTrip = (ast: AST, sent: Exit.Exit<unknown, unknown>): Pick<Misreading, "sent" | "arrived"> | undefined => {
  if (Exit.isFailure(sent)) return undefined
  const written = decodeWith(SchemaAST.flip(ast), sent.value)
  const arrived = Exit.isSuccess(written) ? decodeWith(ast, written.value) : written
  return Exit.isFailure(arrived) ? undefined : { sent: sent.value, arrived: arrived.value }
}

/** Formats a value, with its class if that is not obvious. */
const formatValue = (value: unknown): string => {
  const [text, kind] = [Formatter.format(value), kindOf(value)]
  return typeof value !== "object" || value === null || kind === "Object" || text.startsWith(kind)
    ? text
    : `${kind} ${text}`
}
