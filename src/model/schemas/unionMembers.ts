/**
 * Compares two members of a union by their schemas. The first matching member encodes or decodes a value, so an earlier
 * member may accept and alter the values of a later member.
 */
import { Function, Option, SchemaAST, SchemaGetter, SchemaTransformation } from "effect"
import type { AST } from "effect/SchemaAST"

/** The depth to which two members of a union are compared. The depth is limited because schemas may be recursive. */
const MAX_DEPTH = 4

/** Encodes `undefined` by omitting the field. */
export const OMIT_UNDEFINED: SchemaTransformation.Transformation<undefined, null> = new SchemaTransformation
  .Transformation(
  SchemaGetter.transform((): undefined => undefined),
  SchemaGetter.transformOptional((): Option.Option<null> => Option.none())
)

/**
 * Whether `first` is certain to leave all values of `other` unchanged when the union tries `first` before `other`. That
 * is the case if `first` rejects those values, or encodes and decodes them as `other` does. Both schemas must come from
 * `Schema.toCodecJson`.
 */
export const preservesValuesOf = (first: AST, other: AST): boolean => {
  if (first === other || other.encoding?.[0].transformation === OMIT_UNDEFINED) return true
  if (isScalar(first) && isScalar(other)) return true
  if (other._tag === "Union" && !other.encoding) return other.types.every((type) => preservesValuesOf(first, type))
  if (first._tag === "Union" && !first.encoding) return first.types.every((type) => preservesValuesOf(type, other))
  return isDisjoint(first, other) || encodesAlike(first, other)
}

/**
 * Whether `first` rejects all values of `other`. The decoded sides are compared only for structs and arrays, because
 * those may accept a value and drop some of its fields.
 */
const isDisjoint = (first: AST, other: AST): boolean =>
  rejectsAll(SchemaAST.toEncoded(first), SchemaAST.toEncoded(other)) &&
  (first._tag !== "Objects" && first._tag !== "Arrays" || rejectsAll(SchemaAST.toType(first), SchemaAST.toType(other)))

const encodesAlike = (first: AST, other: AST): boolean => {
  if (first.encoding || other.encoding) return false
  if (first._tag === "Objects" && other._tag === "Objects") return preservesFields(first, other)
  if (first._tag === "Arrays" && other._tag === "Arrays") {
    return preservesEach(first.elements, other.elements) && preservesEach(first.rest, other.rest)
  }
  return false
}

/** Whether a member is a scalar without a transformation. Such a member never alters a value that it accepts. */
const isScalar = (ast: AST): boolean => ast.encoding === undefined && SCALARS.has(ast._tag)

const SCALARS: ReadonlySet<string> = new Set([
  "String",
  "Number",
  "Boolean",
  "Null",
  "Literal",
  "Enum",
  "TemplateLiteral"
])

const preservesEach = (first: ReadonlyArray<AST>, other: ReadonlyArray<AST>): boolean =>
  first.length === other.length && first.every((type, index) => preservesValuesOf(type, other[index]!))

/** Whether `first` preserves every field of `other`, and adds no field to the values of `other`. */
const preservesFields = (first: SchemaAST.Objects, other: SchemaAST.Objects): boolean => {
  if (first.indexSignatures.length > 0 || other.indexSignatures.length > 0) return false
  const [firstFields, otherFields] = [fieldsOf(first), fieldsOf(other)]
  return [...otherFields].every(([name, type]) =>
    firstFields.has(name) && preservesValuesOf(firstFields.get(name)!, type)
  ) &&
    [...firstFields].every(([name, type]) => otherFields.has(name) || (SchemaAST.isOptional(type) && !type.encoding))
}

/**
 * Returns the schemas of a struct's fields by name. The result is cached, because each member of a large union is
 * compared with all other members.
 */
const fieldsOf = Function.memoize((ast: SchemaAST.Objects): ReadonlyMap<PropertyKey, AST> =>
  new Map(ast.propertySignatures.map(({ name, type }) => [name, type]))
)

/**
 * Whether `first` is certain to reject every value of `other`. Both schemas must be decoded sides, or both encoded
 * sides.
 */
const rejectsAll = (first: AST, other: AST, depth = 0): boolean => {
  if (first === other || depth > MAX_DEPTH) return false
  if (first._tag === "Suspend") return rejectsAll(first.thunk(), other, depth + 1)
  if (other._tag === "Suspend") return rejectsAll(first, other.thunk(), depth + 1)
  if (other._tag === "Union") return other.types.every((type) => rejectsAll(first, type, depth))
  if (first._tag === "Union") return first.types.every((type) => rejectsAll(type, other, depth))
  if (first._tag === "Objects" && other._tag === "Declaration") {
    // An instance of a class matches a struct by its fields, which are the class's first type parameter.
    const fields = other.typeParameters[0]
    return fields?._tag === "Objects" && rejectsAll(first, fields, depth)
  }
  const [kinds, otherKinds] = [kindsOf(first), kindsOf(other)]
  if (kinds === undefined || otherKinds === undefined) return false
  if (!kinds.some((kind) => otherKinds.includes(kind))) return true
  if (first._tag === "Literal" && other._tag === "Literal") return first.literal !== other.literal
  return first._tag === "Objects" && other._tag === "Objects" && rejectsSomeField(first, other, depth + 1)
}

const rejectsSomeField = (first: SchemaAST.Objects, other: SchemaAST.Objects, depth: number): boolean => {
  const otherFields = fieldsOf(other)
  return first.propertySignatures.some(({ name, type }) => {
    const field = otherFields.get(name)
    if (field === undefined) return !SchemaAST.isOptional(type) && other.indexSignatures.length === 0
    return !(SchemaAST.isOptional(type) && SchemaAST.isOptional(field)) && rejectsAll(type, field, depth)
  })
}

/** Returns the kinds of values that a schema accepts, or `undefined` if the schema doesn't reveal them. */
const kindsOf = (ast: AST): ReadonlyArray<string> | undefined => {
  switch (ast._tag) {
    case "Null":
    case "Undefined":
    case "String":
    case "Number":
    case "Boolean":
    case "BigInt":
    case "Symbol":
      return [ast._tag.toLowerCase()]
    case "TemplateLiteral":
      return ["string"]
    case "Literal":
      return [typeof ast.literal]
    case "Enum":
      return ast.enums.map(([, value]) => typeof value)
    case "Arrays":
      return ["array"]
    case "Objects":
      // An empty struct accepts every object.
      return ast.propertySignatures.length + ast.indexSignatures.length === 0 ? undefined : ["object"]
    default:
      return undefined
  }
}
