/** Describes how encoding and decoding change a value on its way to another node, if users could notice the change. */
import { Equal, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { type Path, showPath } from "./errorMessages.ts"

/**
 * Describes the first difference between two values. Ignores fields that `schema` doesn't declare, missing fields that
 * were `undefined`, and values that `schema` declares as `void`.
 */
export const describeDifference = (sent: unknown, arrived: unknown, schema: AST): string | undefined =>
  findDifferenceAtPath(sent, arrived, [SchemaAST.toType(schema)], [])

const findDifferenceAtPath = (
  sent: unknown,
  arrived: unknown,
  types: ReadonlyArray<AST>,
  path: Path
): string | undefined => {
  // Any value is assignable to `void`. For example, `Ref.set` succeeds with an object.
  if (types.length > 0 && types.every(SchemaAST.isVoid)) return undefined
  const [sentKind, arrivedKind] = [kindOf(sent), kindOf(arrived)]
  if (sentKind !== arrivedKind) {
    return Equal.equals(sent, arrived) ? undefined : `${sentKind} arrives as ${arrivedKind}${showPath(path)}`
  }
  if (typeof sent !== "object" || sent === null || (sentKind !== "Object" && sentKind !== "Array")) return undefined
  const [before, after] = [sent as FieldValues, arrived as FieldValues]
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const fieldSchemas = types.flatMap((type) => fieldTypes(type, key))
    if (!(key in after) && (before[key] === undefined || fieldSchemas.length === 0)) continue
    const description = findDifferenceAtPath(before[key], after[key], fieldSchemas, [...path, key])
    if (description !== undefined) return description
  }
  return undefined
}

type FieldValues = Readonly<Record<string, unknown>>

/** Returns the possible schemas of a field, across all members of a union. */
const fieldTypes = (type: AST, key: string): ReadonlyArray<AST> => {
  switch (type._tag) {
    case "Union":
      return type.types.flatMap((member) => fieldTypes(member, key))
    case "Suspend":
      return fieldTypes(type.thunk(), key)
    case "Objects":
      return type.propertySignatures.filter(({ name }) => name === key).map((field) => field.type)
    case "Arrays":
      return [type.elements[Number(key)] ?? type.rest[0]].filter((element) => element !== undefined)
    default:
      return []
  }
}

export const kindOf = (value: unknown): string =>
  typeof value !== "object" || value === null
    ? value === null ? "null" : typeof value
    : value.constructor?.name ?? "Object"
