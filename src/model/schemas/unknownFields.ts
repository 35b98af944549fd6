/**
 * Preserves fields of an encoded value that its schema does not declare: decoding drops them, though a later version of
 * the program may have written them. They are collected before, and restored when the value is encoded again. Fields
 * within arrays are not collected, since elements have no identity.
 */
import { Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { areSameItems } from "../../util/areSameItems.ts"

type Fields = Readonly<Record<string, unknown>>

export interface UnknownFields {
  /** Members of a union that the value fits, or the only struct: fields are restored only into the same. */
  readonly structs: ReadonlyArray<Struct>
  readonly fields: Fields
  /** Unknown fields of nested structs, by declared field. */
  readonly within: ReadonlyMap<string, UnknownFields>
}

/** A struct or record in its encoded form. */
interface Struct {
  readonly types: ReadonlyMap<string, AST>
  /** Possible structs of its fields. Computed lazily, since a struct may contain itself. */
  within: ReadonlyMap<string, ReadonlyArray<Struct>> | undefined
  /** Fields whose values distinguish it from other members of its union. */
  readonly marks: ReadonlyArray<SchemaAST.PropertySignature>
  readonly records: ReadonlyArray<{ readonly takes: (key: string) => boolean; readonly type: AST }>
}

/** `type`: schema of the encoded value. */
export const collectUnknownFields = (type: AST, value: unknown): UnknownFields | undefined => {
  const known = structsOf(type)
  return isKnown(known, value) ? undefined : collect(known, value)
}

/** Whether every field is declared. Nearly always true, so this allocates nothing and is faster than decoding. */
const isKnown = (known: ReadonlyArray<Struct>, value: unknown): boolean => {
  if (known.length === 0 || typeof value !== "object" || value === null) return true
  const fields = value as Fields
  const structs = known.length === 1 ? known : fitting(known, fields)
  if (structs.length !== 1) return structs.length === 0
  const struct = structs[0]!
  const record = struct.records[0]
  if (record !== undefined) {
    const isRecord = struct.types.size === 0 && struct.records.length === 1 && record.takes === takesAll
    if (!isRecord) return false
    const within = structsOf(record.type)
    if (within.length > 0) { for (const key in fields) if (!isKnown(within, fields[key])) return false }
    return true
  }
  const declared = struct.within ??= withinOf(struct)
  for (const key in fields) {
    const within = declared.get(key)
    if (within === undefined || (within.length > 0 && !isKnown(within, fields[key]))) return false
  }
  return true
}

const collect = (known: ReadonlyArray<Struct>, value: unknown): UnknownFields | undefined => {
  if (known.length === 0 || !isFields(value)) return undefined
  const structs = fitting(known, value)
  if (structs.length === 0) return undefined
  let fields: Array<[string, unknown]> | undefined
  let within: Map<string, UnknownFields> | undefined
  for (const key of Object.keys(value)) {
    const field = value[key]
    if (!isDeclared(structs, key)) (fields ??= []).push([key, field])
    else if (isFields(field)) {
      const found = collect(structsAt(structs, key), field)
      if (found !== undefined) (within ??= new Map()).set(key, found)
    }
  }
  if (fields === undefined && within === undefined) return undefined
  return { structs, fields: Object.fromEntries(fields ?? []), within: within ?? new Map() }
}

/** Adds the fields to an encoded value, which keeps its own. */
export const withUnknownFields = (type: AST, value: unknown, unknown: UnknownFields): unknown =>
  restore(structsOf(type), value, unknown)

const restore = (known: ReadonlyArray<Struct>, value: unknown, { fields, structs, within }: UnknownFields): unknown => {
  if (!isFields(value) || !areSameItems(fitting(known, value), structs)) return value
  const inner = [...within].filter(([key]) => Object.hasOwn(value, key)).map((
    [key, unknown]
  ) => [key, restore(structsAt(structs, key), value[key], unknown)])
  // declared fields come first, so that the same value always gets the same encoding
  return { ...value, ...Object.fromEntries(inner), ...without(fields, value) }
}

/** Merges the unknown fields of two merged values. */
export const mergeUnknownFields = (
  mine: UnknownFields | undefined,
  theirs: UnknownFields | undefined
): UnknownFields | undefined => {
  if (mine === undefined || theirs === undefined) return mine ?? theirs
  if (!areSameItems(mine.structs, theirs.structs)) return mine
  const within = new Map(theirs.within)
  for (const [key, unknown] of mine.within) within.set(key, mergeUnknownFields(unknown, within.get(key))!)
  return { ...mine, fields: { ...mine.fields, ...without(theirs.fields, mine.fields) }, within }
}

const without = (fields: Fields, others: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !Object.hasOwn(others, key)))

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value)

/** Returns the possible schemas of a field or an element, given those of an encoded value. An undeclared field has none. */
export const typesAt = (types: ReadonlyArray<AST>, value: Fields, key: string): ReadonlyArray<AST> => {
  const found = Array.isArray(value)
    ? types.flatMap((type) => membersOf(type)).flatMap((type) =>
      type._tag === "Arrays" ? elementsAt(type, Number(key)) : []
    )
    : fieldsAt(fitting(types.flatMap(structsOf), value), key)
  return [...new Set(found)]
}

// ---- schemas

const elementsAt = ({ elements, rest }: SchemaAST.Arrays, index: number): ReadonlyArray<AST> =>
  index < elements.length ? [elements[index]!] : rest

const NONE: ReadonlyArray<Struct> = []

/** Possible structs of a value; none if the schema accepts whole objects. */
const structsOf = Function.memoize((type: AST): ReadonlyArray<Struct> => {
  if (type._tag !== "Objects" && type._tag !== "Union" && type._tag !== "Suspend") return NONE
  const members = membersOf(type)
  const isWhole = members.some((member) => OPEN.has(member._tag) || isEmpty(member))
  return isWhole ? NONE : members.filter((member) => member._tag === "Objects").map(structOf)
})

const OPEN: ReadonlySet<string> = new Set(["Any", "Unknown", "ObjectKeyword", "Declaration"])

/** `Schema.Struct({})` keeps every object as it is. */
const isEmpty = (type: AST): boolean =>
  type._tag === "Objects" && type.propertySignatures.length + type.indexSignatures.length === 0

const membersOf = (type: AST, seen: ReadonlyArray<AST> = []): ReadonlyArray<AST> => {
  if (seen.includes(type)) return []
  if (type._tag === "Union") return type.types.flatMap((member) => membersOf(member, [...seen, type]))
  return type._tag === "Suspend" ? membersOf(type.thunk(), [...seen, type]) : [type]
}

const structOf = Function.memoize((type: SchemaAST.Objects): Struct => ({
  types: new Map(type.propertySignatures.map((field) => [String(field.name), field.type])),
  within: undefined,
  marks: type.propertySignatures.filter((field) => !SchemaAST.isOptional(field.type) || isMark(field.type)),
  records: type.indexSignatures.map(({ parameter, type }) => ({ takes: takesKey(parameter), type }))
}))

const withinOf = ({ types }: Struct): ReadonlyMap<string, ReadonlyArray<Struct>> =>
  new Map([...types].map(([key, type]) => [key, structsOf(type)]))

const takesAll = (): boolean => true

/** A key that is not a string pattern counts as accepting all keys. */
const takesKey = (parameter: AST): (key: string) => boolean =>
  parameter._tag === "TemplateLiteral" ? Schema.is(Schema.make<Schema.Schema<string>>(parameter)) : takesAll

/** A field of one struct, or of several. */
const isMark = (type: AST): boolean => type._tag === "Literal" || (type._tag === "Union" && type.types.every(isMark))

const mayBe = (type: AST, value: unknown): boolean =>
  type._tag === "Union"
    ? !isMark(type) || type.types.some((member) => mayBe(member, value))
    : type._tag !== "Literal" || type.literal === value

const fitting = (structs: ReadonlyArray<Struct>, value: Fields): ReadonlyArray<Struct> =>
  structs.length === 1 ? structs : structs.filter(({ marks }) =>
    marks.every(({ name, type }) => {
      const field = value[String(name)]
      return field === undefined ? SchemaAST.isOptional(type) : mayBe(type, field)
    })
  )

const isDeclared = (structs: ReadonlyArray<Struct>, key: string): boolean =>
  structs.some(({ records, types }) => types.has(key) || records.some(({ takes }) => takes(key)))

const fieldsAt = (structs: ReadonlyArray<Struct>, key: string): ReadonlyArray<AST> =>
  structs.flatMap(({ records, types }) => {
    const type = types.get(key)
    return type === undefined ? records.filter(({ takes }) => takes(key)).map(({ type }) => type) : [type]
  })

const structsAt = (structs: ReadonlyArray<Struct>, key: string): ReadonlyArray<Struct> => {
  const types = fieldsAt(structs, key)
  return types.length === 1 ? structsOf(types[0]!) : types.flatMap(structsOf)
}
