/** Describes how a value changes on its way to another node, if people could notice that. */
import { Equal, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { type Path, showPath } from "./misfits.ts"

/** Ignores fields that `schema` does not have, missing fields of `undefined`, and values that it declares `void`. */
export const difference = (sent: unknown, arrived: unknown, schema: AST): string | undefined =>
  differenceAt(sent, arrived, [SchemaAST.toType(schema)], [])

const differenceAt = (
  sent: unknown,
  arrived: unknown,
  types: ReadonlyArray<AST>,
  path: Path
): string | undefined => {
  // any value is assignable to `void`: `Ref.set`, for one, succeeds with an object
  if (types.length > 0 && types.every(SchemaAST.isVoid)) return undefined
  const [from, to] = [kindOf(sent), kindOf(arrived)]
  if (from !== to) return Equal.equals(sent, arrived) ? undefined : `${from} arrives as ${to}${showPath(path)}`
  if (typeof sent !== "object" || sent === null || (from !== "Object" && from !== "Array")) return undefined
  const [before, after] = [sent as FieldValues, arrived as FieldValues]
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const known = types.flatMap((type) => fieldTypes(type, key))
    if (!(key in after) && (before[key] === undefined || known.length === 0)) continue
    const found = differenceAt(before[key], after[key], known, [...path, key])
    if (found !== undefined) return found
  }
  return undefined
}

type FieldValues = Readonly<Record<string, unknown>>

/** Possible schemas of a field, over all members of a union. */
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
