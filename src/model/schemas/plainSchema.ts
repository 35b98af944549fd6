/**
 * Encodes values as plain data, for the wire and for stores: JSON-shaped, by Effect's codecs. In a union the first
 * matching member encodes a value, and the first matching one decodes it. So members are reordered until none accepts
 * what another would keep more of, and `undefined` beside `null` is omitted where the key may be missing. Nodes of
 * earlier releases read all of that.
 */
import { Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { changed } from "./changed.ts"
import { LEFT_OUT, spares } from "./unionMembers.ts"

export const plainSchema = <S extends Schema.Constraint>(schema: S): Schema.toCodecJson<S> =>
  Schema.make(arrange(Schema.toCodecJson(schema).ast))

/** Reorders the unions of a schema for constructors in the same way. */
export const orderedSchema = <S extends Schema.Top>(schema: S): S => {
  const ast = arrange(schema.ast)
  return ast === schema.ast ? schema : Schema.make<S>(ast)
}

/** Memoized, since a recursive schema refers to itself. */
const arrange = Function.memoize((ast: AST): AST => {
  const encoding = ast.encoding && same(ast.encoding, (link) => {
    const to = arrange(link.to)
    return to === link.to ? link : new SchemaAST.Link(to, link.transformation)
  })
  switch (ast._tag) {
    case "Union": {
      const types = SchemaAST.isOptional(ast) && ast.types.some(takesNull) ? same(ast.types, leaveOut) : ast.types
      return changed(ast, { encoding, types: same(arrangeMembers(types), arrange) })
    }
    case "Objects":
      return changed(ast, {
        encoding,
        propertySignatures: same(ast.propertySignatures, arrangeField),
        indexSignatures: same(ast.indexSignatures, arrangeIndex)
      })
    case "Arrays":
      return changed(ast, { encoding, elements: same(ast.elements, arrange), rest: same(ast.rest, arrange) })
    case "Declaration":
      return changed(ast, { encoding, typeParameters: same(ast.typeParameters, arrange) })
    case "Suspend":
      return changed(ast, { encoding, thunk: () => arrange(ast.thunk()) })
    default:
      return changed(ast, { encoding })
  }
})

const arrangeField = (field: SchemaAST.PropertySignature): SchemaAST.PropertySignature =>
  arrange(field.type) === field.type ? field : new SchemaAST.PropertySignature(field.name, arrange(field.type))

const arrangeIndex = (index: SchemaAST.IndexSignature): SchemaAST.IndexSignature =>
  arrange(index.type) === index.type ? index : new SchemaAST.IndexSignature(index.parameter, arrange(index.type))

const same = <A, As extends ReadonlyArray<A>>(parts: As & ReadonlyArray<A>, change: (part: A, at: number) => A): As => {
  const made = parts.map(change)
  return made.every((part, at) => part === parts[at]) ? parts : made as unknown as As
}

/** Whether `null` is one of its values, or the encoding of another than `undefined`. */
const takesNull = (type: AST): boolean => {
  if (type._tag === "Undefined") return false
  if (type._tag === "Union" && !type.encoding) return type.types.some(takesNull)
  const { _tag } = SchemaAST.toEncoded(type)
  // members that accept any plain data
  return _tag === "Null" || _tag === "Declaration" || _tag === "Any"
}

const leaveOut = (type: AST): AST => {
  if (type._tag === "Undefined" && type.encoding) {
    return changed(type, { encoding: [new SchemaAST.Link(type.encoding[0].to, LEFT_OUT)] })
  }
  return type._tag === "Union" && !type.encoding ? changed(type, { types: same(type.types, leaveOut) }) : type
}

const arrangeMembers = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  if (areSure(types)) return types
  const ordered = inOrder(types)
  return areSure(ordered) ? ordered : exactFirst(ordered)
}

/** Whether no member accepts, and changes, values of a later one. */
const areSure = (types: ReadonlyArray<AST>): boolean =>
  types.every((type, at) => types.every((first, firstAt) => firstAt >= at || spares(first, type)))

/**
 * Sorts members: one that would lose data by another comes first. If two would change each other's values, they keep
 * their declared order.
 */
const inOrder = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  const ordered: Array<AST> = []
  const left = [...types]
  while (left.length > 0) {
    const next = left.findIndex((type, at) =>
      !left.some((other, otherAt) => !spares(type, other) && (otherAt < at || spares(other, type)))
    )
    // a cycle: each should come before another
    if (next < 0) return types
    ordered.push(...left.splice(next, 1))
  }
  return same(types, (_, at) => ordered[at]!)
}

/**
 * Where no order is right for all values, as for `{ id, name? }` beside `{ id, mail? }`, structs are tried first for
 * values without fields that only another one has.
 */
const exactFirst = (types: ReadonlyArray<AST>): ReadonlyArray<AST> => {
  const structs = types.filter((type) => namesOf(type) !== undefined)
  const others = types.filter((type) => !structs.includes(type))
  if (structs.length < 2 || !others.every((other) => structs.every((first) => spares(first, other)))) return types
  const names = new Set(structs.flatMap((type) => namesOf(type) ?? []))
  return [...new Set([...structs.map((type) => withOnlyOwn(type, names)), ...types])]
}

/** Names of the encoded fields, if there can be no others. */
const namesOf = (type: AST): ReadonlyArray<PropertyKey> | undefined => {
  if (type.encoding) return namesOf(type.encoding.at(-1)!.to)
  return type._tag === "Objects" && type.indexSignatures.length === 0
    ? type.propertySignatures.map(({ name }) => name)
    : undefined
}

const withOnlyOwn = (type: AST, names: ReadonlySet<PropertyKey>): AST => {
  const own = namesOf(type) ?? []
  const none = [...names].filter((name) => !own.includes(name)).map((name) =>
    new SchemaAST.PropertySignature(name, NEVER)
  )
  const add = (ast: AST): AST => {
    if (ast._tag === "Objects" && !ast.encoding) {
      return changed(ast, { propertySignatures: [...ast.propertySignatures, ...none] })
    }
    const last = ast.encoding!.at(-1)!
    const exact = new SchemaAST.Link(add(last.to), last.transformation)
    return changed(ast, { encoding: same(ast.encoding!, (link) => link === last ? exact : link) })
  }
  return none.length === 0 ? type : add(type)
}

/** Schema of a field that must be missing. */
const NEVER = new SchemaAST.Never(undefined, undefined, undefined, new SchemaAST.Context(true, false))

/** Whether decoding restores the field for all values. */
export const isExact = (type: AST): boolean =>
  type.encoding
    ? isExact(type.encoding.at(-1)!.to)
    : type._tag === "Objects" && type.propertySignatures.some((field) => field.type === NEVER)
