/**
 * `Schema.Any` accepts values that no encoding can represent, such as a symbol or a cyclic object. They are rejected when
 * they are encoded, like values that do not fit a schema.
 */
import { Exit, type SchemaAST } from "effect"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { PlainConversion } from "../hosted/hosted.ts"
import { type Path, showPath } from "./misfits.ts"

/** Whether the encoding of a schema is unconstrained. */
export const isOpen = (ast: SchemaAST.AST, seen: Set<SchemaAST.AST> = new Set()): boolean => {
  if (seen.has(ast)) return false
  seen.add(ast)
  const isAnyOpen = (parts: ReadonlyArray<SchemaAST.AST>): boolean => parts.some((part) => isOpen(part, seen))
  switch (ast._tag) {
    case "Any":
      return true
    case "Arrays":
      return isAnyOpen(ast.elements) || isAnyOpen(ast.rest)
    case "Objects":
      return isAnyOpen([...ast.propertySignatures, ...ast.indexSignatures].map(({ type }) => type))
    case "Union":
      return isAnyOpen(ast.types)
    case "Suspend":
      return isOpen(ast.thunk(), seen)
    default:
      return false
  }
}

export const checked = ({ decode, encode }: PlainConversion, what: string): PlainConversion => ({
  decode,
  encode: (value) => {
    const exit = encode(value)
    const wrong = exit._tag === "Success" ? findUnsent(exit.value, []) : undefined
    return wrong === undefined ? exit : Exit.fail(what + wrong)
  }
})

const MAX_DEPTH = 32

const findUnsent = (value: unknown, path: Path): string | undefined => {
  try {
    msgpack.encode(value)
    return undefined
  } catch (error) {
    const fields = typeof value === "object" && value !== null && path.length < MAX_DEPTH ? Object.entries(value) : []
    for (const [key, field] of fields) {
      const found = findUnsent(field, [...path, key])
      if (found !== undefined) return found
    }
    const why = path.length < MAX_DEPTH ? String(error) : "it refers to itself, or is nested too deeply"
    return `it can't be sent: ${why}${showPath(path)}`
  }
}
