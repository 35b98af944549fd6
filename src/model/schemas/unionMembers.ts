/**
 * Compares two members of a union by their schemas. The first matching member encodes a value, and the first matching one
 * decodes it, so a member may take, and change, values of another.
 */
import { Function, Option, SchemaAST, SchemaGetter, SchemaTransformation } from "effect"
import type { AST } from "effect/SchemaAST"

/** Depth limit of the comparison: schemas may be recursive. */
const MAX_DEPTH = 4

/** Encodes `undefined` by omitting the field. */
export const LEFT_OUT: SchemaTransformation.Transformation<undefined, null> = new SchemaTransformation.Transformation(
  SchemaGetter.transform((): undefined => undefined),
  SchemaGetter.transformOptional((): Option.Option<null> => Option.none())
)

/**
 * Whether `first`, tried before `other`, certainly leaves all values of `other` unchanged: it rejects them, or encodes
 * and decodes them in the same way. Both must come from `Schema.toCodecJson`.
 */
export const spares = (first: AST, other: AST): boolean => {
  if (first === other || other.encoding?.[0].transformation === LEFT_OUT) return true
  if (isScalar(first) && isScalar(other)) return true
  if (other._tag === "Union" && !other.encoding) return other.types.every((type) => spares(first, type))
  if (first._tag === "Union" && !first.encoding) return first.types.every((type) => spares(type, other))
  return isApart(first, other) || isAlike(first, other)
}

/**
 * Whether `first` refuses all values of `other`. Decoded values are compared only for structs and arrays, which accept
 * a value without keeping all of its fields.
 */
const isApart = (first: AST, other: AST): boolean =>
  refuses(SchemaAST.toEncoded(first), SchemaAST.toEncoded(other)) &&
  (first._tag !== "Objects" && first._tag !== "Arrays" || refuses(SchemaAST.toType(first), SchemaAST.toType(other)))

const isAlike = (first: AST, other: AST): boolean => {
  if (first.encoding || other.encoding) return false
  if (first._tag === "Objects" && other._tag === "Objects") return preservesFields(first, other)
  if (first._tag === "Arrays" && other._tag === "Arrays") {
    return sparesEach(first.elements, other.elements) && sparesEach(first.rest, other.rest)
  }
  return false
}

/** Members without a separate encoding: whichever takes a value leaves it unchanged. */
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

const sparesEach = (first: ReadonlyArray<AST>, other: ReadonlyArray<AST>): boolean =>
  first.length === other.length && first.every((type, at) => spares(type, other[at]!))

/** Whether it has every field of `other`, and adds none. */
const preservesFields = (first: SchemaAST.Objects, other: SchemaAST.Objects): boolean => {
  if (first.indexSignatures.length > 0 || other.indexSignatures.length > 0) return false
  const [own, others] = [fieldsOf(first), fieldsOf(other)]
  return [...others].every(([name, type]) => own.has(name) && spares(own.get(name)!, type)) &&
    [...own].every(([name, type]) => others.has(name) || (SchemaAST.isOptional(type) && !type.encoding))
}

/** Cached: each member of a large union is compared with all others. */
const fieldsOf = Function.memoize((ast: SchemaAST.Objects): ReadonlyMap<PropertyKey, AST> =>
  new Map(ast.propertySignatures.map(({ name, type }) => [name, type]))
)

/** Whether certainly no value of `other` fits `first`; both sides decoded, or both encoded. */
const refuses = (first: AST, other: AST, depth = 0): boolean => {
  if (first === other || depth > MAX_DEPTH) return false
  if (first._tag === "Suspend") return refuses(first.thunk(), other, depth + 1)
  if (other._tag === "Suspend") return refuses(first, other.thunk(), depth + 1)
  if (other._tag === "Union") return other.types.every((type) => refuses(first, type, depth))
  if (first._tag === "Union") return first.types.every((type) => refuses(type, other, depth))
  if (first._tag === "Objects" && other._tag === "Declaration") {
    // an instance of a class has its fields
    const fields = other.typeParameters[0]
    return fields?._tag === "Objects" && refuses(first, fields, depth)
  }
  const [kinds, others] = [kindsOf(first), kindsOf(other)]
  if (kinds === undefined || others === undefined) return false
  if (!kinds.some((kind) => others.includes(kind))) return true
  if (first._tag === "Literal" && other._tag === "Literal") return first.literal !== other.literal
  return first._tag === "Objects" && other._tag === "Objects" && refusesFields(first, other, depth + 1)
}

const refusesFields = (first: SchemaAST.Objects, other: SchemaAST.Objects, depth: number): boolean => {
  const others = fieldsOf(other)
  return first.propertySignatures.some(({ name, type }) => {
    const field = others.get(name)
    if (field === undefined) return !SchemaAST.isOptional(type) && other.indexSignatures.length === 0
    return !(SchemaAST.isOptional(type) && SchemaAST.isOptional(field)) && refuses(type, field, depth)
  })
}

/** Kinds of values that the schema accepts, if it tells. */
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
      // an empty struct accepts every object
      return ast.propertySignatures.length + ast.indexSignatures.length === 0 ? undefined : ["object"]
    default:
      return undefined
  }
}
