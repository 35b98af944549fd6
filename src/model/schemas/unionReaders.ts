/** Suggests a replacement for an ambiguous union, so that its rejection strands no stored value. */
import { SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"

interface Ambiguity {
  /** Whether the union is the schema of a struct's field. Only there can `undefined` be encoded by an omission. */
  readonly isField: boolean
  /** Whether the union's field may be left out. */
  readonly isOptionalKey: boolean
  /** Whether the union confuses nothing but `undefined` and `null`. */
  readonly isOnlyNullish: boolean
}

/**
 * Returns the source of a schema that is not ambiguous, and that decodes all plain data that a union of these members
 * has encoded. In the source, `…` stands for the members other than `undefined` and `null`.
 */
export const readerOf = (members: ReadonlyArray<AST>, { isField, isOnlyNullish, isOptionalKey }: Ambiguity): string => {
  const defined = members.filter((member) => !isUndefined(member))
  const isOptional = isField && (isOptionalKey || defined.length < members.length)
  const reader = isOnlyNullish ? "Schema.NullOr(…)" : plainReaderOf(isOptional ? defined : members)
  return isOptional ? `Schema.optional(${reader})` : reader
}

const isUndefined = ({ _tag }: AST): boolean => _tag === "Undefined" || _tag === "Void"

/** Returns a schema that leaves the encoded values as they are, since they don't reveal which member has written them. */
const plainReaderOf = (members: ReadonlyArray<AST>): string => {
  const forms = members.flatMap((member) => formsOf(SchemaAST.toEncoded(member)))
  const readers = new Set(forms.map((form) => isString(form) ? "Schema.String" : SCALAR_READERS[form._tag]))
  const isNullable = readers.delete("Schema.Null")
  if (readers.has(undefined)) return "Schema.Json"
  const reader = readers.size === 1 ? [...readers].join() : `Schema.Union([${[...readers].join(", ")}])`
  return isNullable ? `Schema.NullOr(${reader})` : reader
}

/** An encoded number is finite, since `NaN` and the infinities are encoded as strings. */
const SCALAR_READERS: Partial<Record<AST["_tag"], string>> = {
  Number: "Schema.Finite",
  Boolean: "Schema.Boolean",
  Null: "Schema.Null"
}

const formsOf = (ast: AST): ReadonlyArray<AST> => ast._tag === "Union" ? ast.types.flatMap(formsOf) : [ast]

const isString = (ast: AST): boolean =>
  ast._tag === "String" || ast._tag === "TemplateLiteral" || (ast._tag === "Literal" && typeof ast.literal === "string")
