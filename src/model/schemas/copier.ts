/**
 * Compiles a schema to a _copier_, which returns what another node would get for a value: only the declared fields, and
 * no mutable object of the original. A copier takes a fraction of the time of encoding and decoding, because it runs
 * only the schema's own transformations, and none of its checks.
 */
import { Exit, Function, Option, Predicate, Redacted, Schema, SchemaAST, SchemaTransformation } from "effect"
import type { AST } from "effect/SchemaAST"
import { mapParts, withChanges } from "./copyAst.ts"
import { copyData } from "./copyData.ts"
import { plainSchema } from "./plainSchema.ts"

/** Copies a value, or throws if the value doesn't have the structure of the schema. */
export type Copier = (value: unknown) => unknown

type Properties = Record<PropertyKey, unknown>

const mismatch = (): never => {
  throw new TypeError("the value doesn't match its schema")
}

const isObject = (value: unknown): value is Properties => typeof value === "object" && value !== null

/** Returns whether a value has the type of a scalar schema, whatever the schema's checks. */
const guardOf = (ast: AST): (value: unknown) => boolean => {
  switch (ast._tag) {
    case "String":
    case "TemplateLiteral":
      return Predicate.isString
    case "Number":
      return Predicate.isNumber
    case "Literal":
      return (value) => value === ast.literal
    default:
      return Schema.is(Schema.make<Schema.Top>(withChanges(SchemaAST.toType(ast), { checks: undefined })))
  }
}

/** Returns the copier of a schema. The function is memoized, because a recursive schema refers to itself. */
export const copierOf: (ast: AST) => Copier = Function.memoize((ast: AST): Copier => {
  if (ast.encoding !== undefined) return throughEncoding(endingInCopy(ast), () => copierOf(SchemaAST.toType(ast)))
  switch (ast._tag) {
    case "Objects":
      return objectCopier(ast)
    case "Arrays":
      return arrayCopier(ast)
    case "Union":
      return lazily(() => unionCopier(ast))
    case "Suspend":
      return lazily(() => copierOf(ast.thunk()))
    case "Declaration":
      return declarationCopier(ast)
    case "Any":
    case "Unknown":
    case "ObjectKeyword":
      return copyData
    case "Void":
      return Function.constUndefined
    case "Never":
      return mismatch
    default: {
      const fits = guardOf(ast)
      return (value) => fits(value) ? value : mismatch()
    }
  }
})

/** Compiles a copier at its first use. */
export const lazily = (compile: () => Copier): Copier => {
  let copy: Copier | undefined
  return (value) => (copy ??= compile())(value)
}

// ---- transformations

/**
 * Encodes and decodes a value, since a transformation may drop or change some of its data. If the schema rejects the
 * value, for example because it forbids encoding, the copier `orElse` takes over.
 */
const throughEncoding = (ast: AST, orElse: () => Copier, copyEncoded: Copier = Function.identity): Copier => {
  const schema = Schema.make<Schema.Codec<unknown>>(ast)
  const [encode, decode] = [Schema.encodeUnknownExit(schema), Schema.decodeUnknownExit(schema)]
  return (value) => {
    const encoded = encode(value)
    const decoded = encoded._tag === "Success" ? decode(copyEncoded(encoded.value)) : encoded
    return decoded._tag === "Success" ? decoded.value : Exit.hasDies(decoded) ? mismatch() : orElse()(value)
  }
}

/** Returns a schema that runs the transformations of `ast`, and then copies the result instead of checking it. */
const endingInCopy = (ast: AST): AST => {
  if (ast.encoding !== undefined) {
    const { to, transformation } = ast.encoding.at(-1)!
    const encoding = ast.encoding.with(-1, new SchemaAST.Link(endingInCopy(to), transformation))
    return withChanges(ast, { encoding: encoding as unknown as SchemaAST.Encoding })
  }
  const anything = new SchemaAST.Any(undefined, undefined, undefined, ast.context)
  const copying = SchemaTransformation.transform({ decode: Function.identity, encode: lazily(() => copierOf(ast)) })
  return withChanges(anything, { encoding: [new SchemaAST.Link(anything, copying)] })
}

/** Whether the transformation of a field or an element may add or remove it. */
const mayChangePresence = (ast: AST): boolean =>
  ast.encoding !== undefined && (SchemaAST.isOptional(ast) || SchemaAST.isOptional(SchemaAST.toEncoded(ast)))

/** Lets Effect find the parts of an object or an array, for the rare schemas in which that is difficult. */
const partByPart = (ast: SchemaAST.Objects | SchemaAST.Arrays): Copier => {
  const [schema, type] = [withChanges(ast, { checks: undefined }), SchemaAST.toType(ast)]
  return throughEncoding(mapParts(schema, endingInCopy), () => type === ast ? mismatch : copierOf(type))
}

// ---- objects and arrays

const objectCopier = (ast: SchemaAST.Objects): Copier => {
  const { indexSignatures: [index, ...otherIndexes], propertySignatures } = ast
  if (propertySignatures.length === 0) {
    // An empty struct accepts any value, and keeps its fields.
    if (index === undefined) return copyData
    if (otherIndexes.length === 0 && index.parameter === Schema.String.ast && !mayChangePresence(index.type)) {
      return recordCopier(copierOf(index.type))
    }
  }
  const isSpecial = ({ name, type }: SchemaAST.PropertySignature): boolean =>
    name in Object.prototype || mayChangePresence(type)
  if (index !== undefined || propertySignatures.some(isSpecial)) return partByPart(ast)
  const fields = propertySignatures.map(({ name, type }) => ({
    name,
    copy: copierOf(type),
    isRequired: !SchemaAST.isOptional(type)
  }))
  return (value) => {
    if (!isObject(value)) return mismatch()
    const result: Properties = {}
    for (const { copy, isRequired, name } of fields) {
      const field = value[name]
      if (field !== undefined || isRequired) result[name] = copy(field)
      else if (name in value) result[name] = undefined
    }
    return result
  }
}

const recordCopier = (copy: Copier): Copier => (value) =>
  isObject(value) ? Object.fromEntries(Object.entries(value).map(([key, field]) => [key, copy(field)])) : mismatch()

const arrayCopier = (ast: SchemaAST.Arrays): Copier => {
  if (ast.rest.length > 1 || [...ast.elements, ...ast.rest].some(mayChangePresence)) return partByPart(ast)
  const [elements, [rest = mismatch]] = [ast.elements.map(copierOf), ast.rest.map(copierOf)]
  const copy = elements.length === 0 ? rest : (element: unknown, at: number) => (elements[at] ?? rest)(element)
  return (value) => Array.isArray(value) ? value.map(copy) : mismatch()
}

// ---- declarations

const declarationCopier = (ast: SchemaAST.Declaration): Copier => {
  if (ast.run === Schema.Date.ast.run) return (value) => value instanceof Date ? new Date(value) : mismatch()
  if (ast.run === Schema.Uint8Array.ast.run) {
    return (value) => value instanceof Uint8Array ? new Uint8Array(value) : mismatch()
  }
  const getLink = ast.annotations?.["toCodecJson"] ?? ast.annotations?.["toCodec"]
  const parameters = ast.typeParameters.map((parameter) => Schema.make(parameter))
  const link: SchemaAST.Link | undefined = Predicate.isFunction(getLink) ? getLink(parameters) : undefined
  if (link === undefined) return copyData
  const throughLink = throughEncoding(endingInCopy(new SchemaAST.Any(undefined, undefined, [link])), () => mismatch)
  const [first, second] = ast.typeParameters.map(copierOf)
  if (first === undefined) return throughLink
  // These containers are common, and their links are slow. The link of `Redacted` may also forbid encoding.
  return (value) => {
    if (second !== undefined) {
      return value instanceof Map ? new Map(Array.from(value, ([k, v]) => [first(k), second(v)])) : throughLink(value)
    }
    if (Option.isOption(value)) return Option.map(value, first)
    if (Redacted.isRedacted(value)) return Redacted.make(first(Redacted.value(value)), { label: value.label })
    return value instanceof Set ? new Set(Array.from(value, first)) : throughLink(value)
  }
}

// ---- unions

const OBJECT_TAGS: ReadonlyArray<AST["_tag"]> = ["Objects", "Arrays", "Declaration"]
const OPEN_TAGS: ReadonlyArray<AST["_tag"]> = ["Any", "Unknown", "ObjectKeyword", "Void"]

const membersOf = (ast: AST): ReadonlyArray<AST> => {
  if (ast.encoding !== undefined) return [ast]
  return ast._tag === "Union" ? ast.types.flatMap(membersOf) : ast._tag === "Suspend" ? membersOf(ast.thunk()) : [ast]
}

const mayAcceptObjects = (ast: AST): boolean =>
  membersOf(SchemaAST.toType(ast)).some(({ _tag }) => OBJECT_TAGS.includes(_tag) || OPEN_TAGS.includes(_tag))

const mayChangeScalars = (ast: AST): boolean =>
  ast._tag === "Void" || (ast.encoding !== undefined && !OBJECT_TAGS.includes(ast._tag))

const unionCopier = (ast: SchemaAST.Union): Copier => {
  const members = membersOf(ast)
  // If the member isn't obvious, the codec chooses it, as it does for another node.
  const byCodec = lazily(() =>
    throughEncoding(plainSchema(Schema.make<Schema.Top>(ast)).ast, () => firstMatch, copyData)
  )
  const firstMatch = lazily(() => firstMatchingMember(members))
  const candidates = members.filter(mayAcceptObjects)
  const copyObject = candidates.length > 1 ? byTag(candidates) ?? byCodec : candidates.map(copierOf)[0] ?? mismatch
  const guards = members.filter((member) => !OBJECT_TAGS.includes(member._tag)).map(guardOf)
  const copyScalar: Copier = (value) => guards.some((fits) => fits(value)) ? value : byCodec(value)
  const copyOther = members.some(mayChangeScalars) ? byCodec : copyScalar
  return (value) => isObject(value) ? copyObject(value) : copyOther(value)
}

/** Copies a value that can't be sent, because it fails a check or contains something other than data. */
const firstMatchingMember = (members: ReadonlyArray<AST>): Copier => {
  const parsers = members.map((member) =>
    Schema.decodeUnknownExit(Schema.make<Schema.Codec<unknown>>(SchemaAST.toType(member)), { disableChecks: true })
  )
  return (value) => {
    const member = members.find((_, at) => parsers[at]!(value)._tag === "Success")
    return member === undefined ? mismatch() : copierOf(member)(value)
  }
}

/** Returns the required literal fields of a struct or a class. */
const literalsOf = (ast: AST): ReadonlyMap<PropertyKey, unknown> => {
  const struct = ast._tag === "Declaration" && ast.encoding?.[0].to === ast.typeParameters[0]
    ? ast.encoding?.[0].to
    : ast
  const fields = struct?._tag === "Objects" ? struct.propertySignatures : []
  return new Map(
    fields.flatMap(({ name, type }) =>
      type._tag === "Literal" && !SchemaAST.isOptional(type) ? [[name, type.literal]] : []
    )
  )
}

/** Returns a copier that chooses the member by its tag, if a literal field tells all members apart. */
const byTag = (members: ReadonlyArray<AST>): Copier | undefined => {
  const literals = members.map(literalsOf)
  for (const field of literals[0]!.keys()) {
    const copiers = new Map(members.map((member, at) => [literals[at]!.get(field), copierOf(member)]))
    if (copiers.size < members.length || copiers.has(undefined)) continue
    return (value) => (copiers.get((value as Properties)[field]) ?? mismatch)(value)
  }
  return undefined
}
