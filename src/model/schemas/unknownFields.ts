/**
 * Preserves the fields of an encoded value that its schema doesn't declare. A later version of the program may have
 * written such fields, and decoding would drop them. They are collected before decoding, and restored when the value is
 * encoded again. Their position identifies them, so fields inside arrays are left to `carriedFields.ts`.
 */
import { Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { areSameItems } from "../../util/areSameItems.ts"

export type Fields = Readonly<Record<string, unknown>>

export interface UnknownFields {
  /**
   * The struct schemas that the value matches. The unknown fields are restored only into a value that matches the same
   * schemas.
   */
  readonly structs: ReadonlyArray<Struct>
  readonly fields: Fields
  /** The unknown fields of nested structs, by the name of the declared field that contains them. */
  readonly nested: ReadonlyMap<string, UnknownFields>
}

/** The schema of a struct or record in its encoded form, prepared for finding undeclared fields. */
export interface Struct {
  readonly types: ReadonlyMap<string, AST>
  /**
   * The struct schemas that each field's value may match. The map is computed lazily, because a struct may contain
   * itself.
   */
  nested: ReadonlyMap<string, ReadonlyArray<Struct>> | undefined
  /** The required and literal fields, which distinguish this struct from the other members of its union. */
  readonly discriminators: ReadonlyArray<SchemaAST.PropertySignature>
  readonly records: ReadonlyArray<{ readonly acceptsKey: (key: string) => boolean; readonly type: AST }>
}

/** Collects the fields of an encoded value that `type`, the schema of the encoded side, doesn't declare. */
export const collectUnknownFields = (type: AST, value: unknown): UnknownFields | undefined => {
  const candidates = structsOf(type)
  return hasOnlyDeclaredFields(candidates, value) ? undefined : collect(candidates, value)
}

/**
 * Whether the schemas declare every field of a value. That is nearly always so, and this fast path therefore avoids
 * allocations.
 */
const hasOnlyDeclaredFields = (candidates: ReadonlyArray<Struct>, value: unknown): boolean => {
  if (candidates.length === 0 || typeof value !== "object" || value === null) return true
  const fields = value as Fields
  const structs = candidates.length === 1 ? candidates : matchingStructs(candidates, fields)
  if (structs.length !== 1) return structs.length === 0
  const struct = structs[0]!
  const record = struct.records[0]
  if (record !== undefined) {
    const isRecord = struct.types.size === 0 && struct.records.length === 1 && record.acceptsKey === acceptsAnyKey
    if (!isRecord) return false
    const nestedStructs = structsOf(record.type)
    if (nestedStructs.length > 0) {
      for (const key in fields) if (!hasOnlyDeclaredFields(nestedStructs, fields[key])) return false
    }
    return true
  }
  const declared = struct.nested ??= structsByField(struct)
  for (const key in fields) {
    const nestedStructs = declared.get(key)
    if (
      nestedStructs === undefined || (nestedStructs.length > 0 && !hasOnlyDeclaredFields(nestedStructs, fields[key]))
    ) return false
  }
  return true
}

const collect = (candidates: ReadonlyArray<Struct>, value: unknown): UnknownFields | undefined => {
  if (candidates.length === 0 || !isFields(value)) return undefined
  const structs = matchingStructs(candidates, value)
  if (structs.length === 0) return undefined
  let fields: Array<[string, unknown]> | undefined
  let nested: Map<string, UnknownFields> | undefined
  for (const key of Object.keys(value)) {
    const field = value[key]
    if (!isDeclared(structs, key)) (fields ??= []).push([key, field])
    else if (isFields(field)) {
      const nestedFields = collect(structsAtKey(structs, key), field)
      if (nestedFields !== undefined) (nested ??= new Map()).set(key, nestedFields)
    }
  }
  if (fields === undefined && nested === undefined) return undefined
  return { structs, fields: Object.fromEntries(fields ?? []), nested: nested ?? new Map() }
}

/** Adds the unknown fields to an encoded value. Fields that the value already has are not overwritten. */
export const withUnknownFields = (type: AST, value: unknown, unknownFields: UnknownFields): unknown =>
  restore(structsOf(type), value, unknownFields)

const restore = (
  candidates: ReadonlyArray<Struct>,
  value: unknown,
  { fields, structs, nested }: UnknownFields
): unknown => {
  if (!isFields(value) || !areSameItems(matchingStructs(candidates, value), structs)) return value
  const restoredFields = [...nested].filter(([key]) => Object.hasOwn(value, key)).map((
    [key, unknownFields]
  ) => [key, restore(structsAtKey(structs, key), value[key], unknownFields)])
  // Declared fields come first, so that the same value always gets the same encoding.
  return { ...value, ...Object.fromEntries(restoredFields), ...without(fields, value) }
}

/**
 * Merges the undeclared fields of the states of two instances that are being merged. If both have a field, `mine` wins.
 */
export const mergeUnknownFields = (
  mine: UnknownFields | undefined,
  theirs: UnknownFields | undefined
): UnknownFields | undefined => {
  if (mine === undefined || theirs === undefined) return mine ?? theirs
  if (!areSameItems(mine.structs, theirs.structs)) return mine
  const nested = new Map(theirs.nested)
  for (const [key, unknownFields] of mine.nested) nested.set(key, mergeUnknownFields(unknownFields, nested.get(key))!)
  return { ...mine, fields: { ...mine.fields, ...without(theirs.fields, mine.fields) }, nested }
}

const without = (fields: Fields, others: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !Object.hasOwn(others, key)))

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value)

/**
 * Returns the possible schemas of one field or element of an encoded value. The result is empty for an undeclared
 * field.
 */
export const schemasAtKey = (types: ReadonlyArray<AST>, value: Fields, key: string): ReadonlyArray<AST> => {
  const schemas = Array.isArray(value)
    ? types.flatMap((type) => membersOf(type)).flatMap((type) =>
      type._tag === "Arrays" ? schemasAtIndex(type, Number(key)) : []
    )
    : fieldSchemasAtKey(matchingStructs(types.flatMap(structsOf), value), key)
  return [...new Set(schemas)]
}

// ---- schemas

const schemasAtIndex = ({ elements, rest }: SchemaAST.Arrays, index: number): ReadonlyArray<AST> =>
  index < elements.length ? [elements[index]!] : rest

const NO_STRUCTS: ReadonlyArray<Struct> = []

/** Returns the structs that a value may match. The result is empty if the schema preserves all fields of an object. */
export const structsOf = Function.memoize((type: AST): ReadonlyArray<Struct> => {
  if (type._tag !== "Objects" && type._tag !== "Union" && type._tag !== "Suspend") return NO_STRUCTS
  const members = membersOf(type)
  const preservesAllFields = members.some((member) => OPEN_TAGS.has(member._tag) || isEmptyStruct(member))
  return preservesAllFields ? NO_STRUCTS : members.filter((member) => member._tag === "Objects").map(structOf)
})

const OPEN_TAGS: ReadonlySet<string> = new Set(["Any", "Unknown", "ObjectKeyword", "Declaration"])

/** Whether a schema is `Schema.Struct({})`, which keeps every object as it is. */
const isEmptyStruct = (type: AST): boolean =>
  type._tag === "Objects" && type.propertySignatures.length + type.indexSignatures.length === 0

export const membersOf = (type: AST, ancestors: ReadonlyArray<AST> = []): ReadonlyArray<AST> => {
  if (ancestors.includes(type)) return []
  if (type._tag === "Union") return type.types.flatMap((member) => membersOf(member, [...ancestors, type]))
  return type._tag === "Suspend" ? membersOf(type.thunk(), [...ancestors, type]) : [type]
}

const structOf = Function.memoize((type: SchemaAST.Objects): Struct => ({
  types: new Map(type.propertySignatures.map((field) => [String(field.name), field.type])),
  nested: undefined,
  discriminators: type.propertySignatures.filter((field) =>
    !SchemaAST.isOptional(field.type) || isDiscriminator(field.type)
  ),
  records: type.indexSignatures.map(({ parameter, type }) => ({ acceptsKey: keyTestOf(parameter), type }))
}))

const structsByField = ({ types }: Struct): ReadonlyMap<string, ReadonlyArray<Struct>> =>
  new Map([...types].map(([key, type]) => [key, structsOf(type)]))

const acceptsAnyKey = (): boolean => true

/**
 * Returns a test for the keys of a record. Only template literals are checked, and other key schemas accept all keys.
 */
const keyTestOf = (parameter: AST): (key: string) => boolean =>
  parameter._tag === "TemplateLiteral" ? Schema.is(Schema.make<Schema.Schema<string>>(parameter)) : acceptsAnyKey

/** Whether a schema is a literal or a union of literals, and can therefore discriminate between structs. */
const isDiscriminator = (type: AST): boolean =>
  type._tag === "Literal" || (type._tag === "Union" && type.types.every(isDiscriminator))

const mayMatch = (type: AST, value: unknown): boolean =>
  type._tag === "Union"
    ? !isDiscriminator(type) || type.types.some((member) => mayMatch(member, value))
    : type._tag !== "Literal" || type.literal === value

export const matchesStruct = ({ discriminators }: Struct, value: Fields): boolean => {
  for (const { name, type } of discriminators) {
    const field = value[String(name)]
    if (!(field === undefined ? SchemaAST.isOptional(type) : mayMatch(type, field))) return false
  }
  return true
}

export const matchingStructs = (structs: ReadonlyArray<Struct>, value: Fields): ReadonlyArray<Struct> =>
  structs.length === 1 ? structs : structs.filter((struct) => matchesStruct(struct, value))

export const isDeclared = (structs: ReadonlyArray<Struct>, key: string): boolean =>
  structs.some(({ records, types }) => types.has(key) || records.some(({ acceptsKey }) => acceptsKey(key)))

const fieldSchemasAtKey = (structs: ReadonlyArray<Struct>, key: string): ReadonlyArray<AST> =>
  structs.flatMap(({ records, types }) => {
    const type = types.get(key)
    return type === undefined ? records.filter(({ acceptsKey }) => acceptsKey(key)).map(({ type }) => type) : [type]
  })

const structsAtKey = (structs: ReadonlyArray<Struct>, key: string): ReadonlyArray<Struct> => {
  const types = fieldSchemasAtKey(structs, key)
  return types.length === 1 ? structsOf(types[0]!) : types.flatMap(structsOf)
}
