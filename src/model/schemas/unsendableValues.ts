/**
 * `Schema.Any` accepts values that no encoding can represent, such as a symbol or a cyclic object. This module rejects
 * such values during encoding, like values that don't match a schema.
 */
import { Exit, type SchemaAST } from "effect"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { PlainConversion } from "../hosted/hostedSworm.ts"
import { type Path, showPath } from "./errorMessages.ts"

/** Whether a schema contains `Schema.Any`, so that its encoded values are unconstrained. */
export const containsAny = (ast: SchemaAST.AST, seen: Set<SchemaAST.AST> = new Set()): boolean => {
  if (seen.has(ast)) return false
  seen.add(ast)
  const someContainsAny = (parts: ReadonlyArray<SchemaAST.AST>): boolean =>
    parts.some((part) => containsAny(part, seen))
  switch (ast._tag) {
    case "Any":
      return true
    case "Arrays":
      return someContainsAny(ast.elements) || someContainsAny(ast.rest)
    case "Objects":
      return someContainsAny([...ast.propertySignatures, ...ast.indexSignatures].map(({ type }) => type))
    case "Union":
      return someContainsAny(ast.types)
    case "Suspend":
      return containsAny(ast.thunk(), seen)
    default:
      return false
  }
}

export const rejectingUnsendable = ({ decode, encode }: PlainConversion, errorPrefix: string): PlainConversion => ({
  decode,
  encode: (value) => {
    const exit = encode(value)
    const problem = exit._tag === "Success" ? whyUnsendable(exit.value, []) : undefined
    return problem === undefined ? exit : Exit.fail(errorPrefix + problem)
  }
})

const MAX_DEPTH = 32

const whyUnsendable = (value: unknown, path: Path): string | undefined => {
  try {
    msgpack.encode(value)
    return undefined
  } catch (error) {
    const fields = typeof value === "object" && value !== null && path.length < MAX_DEPTH ? Object.entries(value) : []
    for (const [key, field] of fields) {
      const problem = whyUnsendable(field, [...path, key])
      if (problem !== undefined) return problem
    }
    const reason = path.length < MAX_DEPTH ? String(error) : "it refers to itself, or is nested too deeply"
    return `it can't be sent: ${reason}${showPath(path)}`
  }
}
