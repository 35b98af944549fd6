/** Parses an encoded value into its structs, and divides their fields into those that the schema declares and all others. */
import { Function } from "effect"
import type { AST } from "effect/SchemaAST"
import { mayDropFields } from "./droppedFields.ts"
import { type Fields, isDeclared, matchingStructs, schemasAtKey, type Struct, structsOf } from "./unknownFields.ts"

/** The key under which a struct carries its unknown fields. */
export const CARRIED: unique symbol = Symbol.for("sworm/unknownFields")

export interface EncodedStruct {
  readonly schema: Struct
  readonly declared: Fields
  readonly unknown: Fields | undefined
  readonly isInArray: boolean
}

type ReplaceStruct = (struct: EncodedStruct) => unknown
type MapValue = (value: object, isInArray: boolean, replace: ReplaceStruct) => unknown

/** Copies an encoded value of the schema `type`, and replaces each of its structs, beginning with the innermost. */
export const mapStructs = (type: AST, value: unknown, replace: ReplaceStruct): unknown =>
  isObject(value) ? mapperOfType(type)(value, false, replace) : value

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null

const mapperOf = (types: ReadonlyArray<AST>): MapValue =>
  types.length === 1 ? mapperOfType(types[0]!) : newMapper(types)

const mapperOfType = Function.memoize((type: AST): MapValue => newMapper([type]))

const newMapper = (types: ReadonlyArray<AST>): MapValue => {
  if (!types.every(mayDropFields)) return Function.identity
  const candidates = types.flatMap(structsOf)
  const isList = types.length === 1 && types[0]!._tag === "Arrays" && types[0]!.elements.length === 0 &&
    types[0]!.rest.length === 1
  const mapArray = (elements: ReadonlyArray<unknown>, replace: ReplaceStruct): unknown => {
    const mapperAt = (index: number): MapValue => mapperOf(schemasAtKey(types, elements as never, `${index}`))
    const ofAll = isList ? mapperAt(0) : undefined
    return elements.map((element, index) =>
      isObject(element) ? (ofAll ?? mapperAt(index))(element, true, replace) : element
    )
  }
  return (value, isInArray, replace) => {
    if (Array.isArray(value)) return mapArray(value, replace)
    const fields = value as Fields & { readonly [CARRIED]?: Fields }
    const structs = matchingStructs(candidates, fields)
    if (structs.length === 0) return value
    const declared: Record<string, unknown> = { ...fields }
    delete declared[CARRIED as never]
    for (const key of Object.keys(fields)) {
      const field = fields[key]
      if (!isDeclared(structs, key)) delete declared[key]
      else if (isObject(field)) declared[key] = mapperOf(schemasAtKey(types, fields, key))(field, isInArray, replace)
    }
    return replace({
      schema: structs[0]!,
      declared,
      unknown: undeclared(structs, fields[CARRIED] ?? fields),
      isInArray
    })
  }
}

/** A struct may have been copied into a schema that declares one of its carried fields. The declared field wins then. */
const undeclared = (structs: ReadonlyArray<Struct>, fields: Fields): Fields | undefined => {
  const keys = Object.keys(fields).filter((key) => !isDeclared(structs, key))
  return keys.length === 0 ? undefined : Object.fromEntries(keys.map((key) => [key, fields[key]]))
}

export const joinFields = ({ declared, unknown }: EncodedStruct): Fields =>
  unknown === undefined ? declared : { ...declared, ...unknown }
