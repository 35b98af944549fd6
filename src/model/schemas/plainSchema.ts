/**
 * Derives schemas that encode values as JSON-shaped data for the wire and for stores, using Effect's codecs.
 *
 * In a union, the first matching member encodes or decodes a value, even if a later member would preserve more of the
 * value. The members are therefore reordered so that no member loses data that a later member would preserve. If an
 * optional field accepts both `undefined` and `null`, `undefined` is encoded by omitting the field. Nodes of earlier
 * releases can read the resulting data.
 */
import { Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { mapOrReuse, mapParts, withChanges } from "./copyAst.ts"
import { OMIT_UNDEFINED, preservesValuesOf } from "./unionMembers.ts"

export const plainSchema = <S extends Schema.Constraint>(schema: S): Schema.toCodecJson<S> =>
  Schema.make(reorderUnions(Schema.toCodecJson(schema).ast))

/** Reorders the unions of a schema as `plainSchema` does, so that constructors pick the same member as the codec. */
export const orderedSchema = <S extends Schema.Top>(schema: S): S => {
  const ast = reorderUnions(schema.ast)
  return ast === schema.ast ? schema : Schema.make<S>(ast)
}

/** Reorders all unions of a schema. The function is memoized, because a recursive schema refers to itself. */
const reorderUnions = Function.memoize((ast: AST): AST => {
  if (ast._tag !== "Union") return mapParts(ast, reorderUnions)
  const types = SchemaAST.isOptional(ast) && ast.types.some(acceptsNull)
    ? mapOrReuse(ast.types, omitUndefined)
    : ast.types
  return mapParts(withChanges(ast, { types: reorderMembers(types) }), reorderUnions)
})

/** Whether the schema has a value other than `undefined` that is encoded as `null`. */
const acceptsNull = (type: AST): boolean => {
  if (type._tag === "Undefined") return false
  if (type._tag === "Union" && !type.encoding) return type.types.some(acceptsNull)
  const { _tag } = SchemaAST.toEncoded(type)
  // `Declaration` and `Any` accept any plain data, including `null`.
  return _tag === "Null" || _tag === "Declaration" || _tag === "Any"
}

/** Makes the schema of an optional field encode `undefined` by omitting the field. */
export const omitUndefined = (type: AST): AST => {
  if (type._tag === "Undefined" && type.encoding) {
    return withChanges(type, { encoding: [new SchemaAST.Link(type.encoding[0].to, OMIT_UNDEFINED)] })
  }
  return type._tag === "Union" && !type.encoding
    ? withChanges(type, { types: mapOrReuse(type.types, omitUndefined) })
    : type
}

const reorderMembers = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  if (isSafeOrder(types)) return types
  const ordered = sortMembers(types)
  return isSafeOrder(ordered) ? ordered : withStrictVariantsFirst(ordered)
}

/** Whether no member of a union accepts and alters the values of a later member. */
const isSafeOrder = (types: ReadonlyArray<AST>): boolean =>
  types.every((type, index) =>
    types.every((first, firstIndex) => firstIndex >= index || preservesValuesOf(first, type))
  )

/**
 * Sorts the members of a union, so that each member precedes those that would lose some of its data. Two members that
 * would alter each other's values stay in their declared order.
 */
const sortMembers = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  const ordered: Array<AST> = []
  const remaining = [...types]
  while (remaining.length > 0) {
    const next = remaining.findIndex((type, index) =>
      !remaining.some((other, otherIndex) =>
        !preservesValuesOf(type, other) && (otherIndex < index || preservesValuesOf(other, type))
      )
    )
    // If each remaining member must come after another member, no order is correct, and the declared order is kept.
    if (next < 0) return types
    ordered.push(...remaining.splice(next, 1))
  }
  return mapOrReuse(types, (_, index) => ordered[index]!)
}

/**
 * Handles unions for which no order is correct, such as `{ id, name? }` and `{ id, mail? }`. Prepends a strict variant
 * of each struct, which rejects values with fields that only the other structs declare.
 */
const withStrictVariantsFirst = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  const structs = types.filter((type) => fieldNamesOf(type) !== undefined)
  const others = types.filter((type) => !structs.includes(type))
  if (structs.length < 2 || !others.every((other) => structs.every((first) => preservesValuesOf(first, other)))) {
    return types
  }
  const names = new Set(structs.flatMap((type) => fieldNamesOf(type) ?? []))
  return [...new Set([...structs.map((type) => strictVariantOf(type, names)), ...types])]
}

/**
 * Returns the names of a struct's encoded fields, or `undefined` for other schemas and for structs with index
 * signatures.
 */
const fieldNamesOf = (type: AST): ReadonlyArray<PropertyKey> | undefined => {
  if (type.encoding) return fieldNamesOf(type.encoding.at(-1)!.to)
  return type._tag === "Objects" && type.indexSignatures.length === 0
    ? type.propertySignatures.map(({ name }) => name)
    : undefined
}

const strictVariantOf = (type: AST, names: ReadonlySet<PropertyKey>): AST => {
  const ownNames = fieldNamesOf(type) ?? []
  const forbiddenFields = [...names].filter((name) => !ownNames.includes(name)).map((name) =>
    new SchemaAST.PropertySignature(name, ABSENT_FIELD_SCHEMA)
  )
  const forbidFields = (ast: AST): AST => {
    if (ast._tag === "Objects" && !ast.encoding) {
      return withChanges(ast, { propertySignatures: [...ast.propertySignatures, ...forbiddenFields] })
    }
    const lastLink = ast.encoding!.at(-1)!
    const strictLink = new SchemaAST.Link(forbidFields(lastLink.to), lastLink.transformation)
    return withChanges(ast, { encoding: mapOrReuse(ast.encoding!, (link) => link === lastLink ? strictLink : link) })
  }
  return forbiddenFields.length === 0 ? type : forbidFields(type)
}

/** The schema of a field that must be absent. */
const ABSENT_FIELD_SCHEMA = new SchemaAST.Never(undefined, undefined, undefined, new SchemaAST.Context(true, false))

/** Whether a member of a union is one of the strict variants that `withStrictVariantsFirst` has added. */
export const isStrictVariant = (type: AST): boolean =>
  type.encoding
    ? isStrictVariant(type.encoding.at(-1)!.to)
    : type._tag === "Objects" && type.propertySignatures.some((field) => field.type === ABSENT_FIELD_SCHEMA)
