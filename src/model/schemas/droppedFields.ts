/**
 * Finds the fields of an encoded payload that its schema doesn't declare. Decoding drops such fields, which happens when a
 * later version of the program has sent the message.
 */
import { Function, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { matchesStruct, membersOf, schemasAtKey, type Struct, structsOf } from "./unknownFields.ts"

type StructValue = Readonly<Record<string, unknown>>

/** Returns `true` if a value certainly has no undeclared field. */
type Check = (value: unknown) => boolean

const MAX_NAMED_FIELDS = 5
const MAX_PATH_LENGTH = 100

export const NO_FIELDS: ReadonlyArray<string> = []

const arraysOf = (type: AST): ReadonlyArray<SchemaAST.Arrays> => membersOf(type).filter(SchemaAST.isArrays)

/** Whether decoding can drop a field somewhere in an object or an array of this schema. */
export const mayDropFields = (type: AST): boolean => structsOf(type).length > 0 || arraysOf(type).length > 0

const checkOfStruct = ({ records, types }: Struct): Check | undefined => {
  const checkOfField = (type: AST): Check | null => mayDropFields(type) ? lazyCheckOf(type) : null
  if (records.length === 1 && types.size === 0) {
    const [{ acceptsKey, type }] = records as [Struct["records"][number]]
    const check = checkOfField(type)
    return (value) => {
      for (const key in value as StructValue) {
        if (!acceptsKey(key) || check?.((value as StructValue)[key]) === false) return false
      }
      return true
    }
  }
  if (records.length > 0) return undefined
  const checks = new Map([...types].map(([key, type]) => [key, checkOfField(type)]))
  return (value) => {
    for (const key in value as StructValue) {
      const check = checks.get(key)
      if (check === undefined || (check !== null && !check((value as StructValue)[key]))) return false
    }
    return true
  }
}

const checkOfList = (element: AST): Check => {
  const check = lazyCheckOf(element)
  return (value) => (value as ReadonlyArray<unknown>).every(check)
}

/** The check is created at its first use, because a schema may contain itself. */
const lazyCheckOf = (type: AST): Check => {
  let check: Check | undefined
  return (value) => typeof value !== "object" || value === null || (check ??= checkOf(type))(value)
}

/**
 * Returns the check for the objects and arrays of a schema. It runs for most sends and for many calls, so structs,
 * records, unions and lists are checked without allocations. Other schemas fall back to the search.
 */
const checkOf = Function.memoize((type: AST): Check => {
  const [structs, arrays] = [structsOf(type), arraysOf(type)]
  const search: Check = (value) => undeclaredPaths([type], value, "").length === 0
  const structChecks = structs.map((struct) => checkOfStruct(struct) ?? search)
  const checkUnion: Check = (value) => {
    for (let index = 0; index < structs.length; index++) {
      if (matchesStruct(structs[index]!, value as StructValue) && structChecks[index]!(value)) return true
    }
    return structs.length === 0
  }
  const checkObject = structs.length === 1 ? structChecks[0]! : checkUnion
  const isList = arrays.length === 1 && arrays[0]!.elements.length === 0 && arrays[0]!.rest.length === 1
  const hasNestedFields = arrays.some(({ elements, rest }) => [...elements, ...rest].some(mayDropFields))
  const checkArray = !hasNestedFields ? Function.constTrue : isList ? checkOfList(arrays[0]!.rest[0]!) : search
  return (value) => Array.isArray(value) ? checkArray(value) : checkObject(value)
})

const checkOfEncoded = Function.memoize((schema: AST): Check => checkOf(SchemaAST.toEncoded(schema)))

/** Returns the paths of the fields that none of the possible schemas of a value declares. */
const undeclaredPaths = (types: ReadonlyArray<AST>, value: unknown, path: string): ReadonlyArray<string> => {
  if (typeof value !== "object" || value === null || !types.every(mayDropFields)) return []
  const isArray = Array.isArray(value)
  if (!isArray && types.every((type) => structsOf(type).length === 0)) return []
  return Object.entries(value).flatMap(([key, field]) => {
    const fieldPath = isArray ? `${path}[]` : path === "" ? key : `${path}.${key}`
    const schemas = schemasAtKey(types, value as StructValue, key)
    return schemas.length > 0 ? undeclaredPaths(schemas, field, fieldPath) : isArray ? [] : [fieldPath]
  })
}

/** Whether a schema certainly declares every field of a valid encoded value. */
export const declaresAllFields = ({ schema }: Pick<PlainCodec, "schema">, encoded: unknown): boolean =>
  typeof encoded !== "object" || encoded === null || checkOfEncoded(schema)(encoded)

/** Returns the paths of the fields that decoding has dropped from a valid payload, such as `items[].note`. */
export const droppedFields = (codec: Pick<PlainCodec, "schema">, encoded: unknown): ReadonlyArray<string> =>
  declaresAllFields(codec, encoded)
    ? NO_FIELDS
    : [...new Set(undeclaredPaths([SchemaAST.toEncoded(codec.schema)], encoded, ""))]

/** Names fields in a message. Another program chooses their names, so the list and each name are limited. */
export const quoteFields = (paths: ReadonlyArray<string>): string => {
  const named = paths.slice(0, MAX_NAMED_FIELDS).map((path) => `"${path.slice(0, MAX_PATH_LENGTH)}"`).join(", ")
  return paths.length === 1 ? `field ${named}` : `fields ${named}${paths.length > MAX_NAMED_FIELDS ? ", …" : ""}`
}

/** Returns why a call is rejected whose payload has fields that the program of the process's node doesn't declare. */
export const whyUnknownFields = (type: string, tag: string, paths: ReadonlyArray<string>): string =>
  `the message "${tag}" of "${type}" has no ${quoteFields(paths)} on this node. ` +
  "Add a field to the handlers before the callers, and remove it from the callers first"
