/** Recognizes the inputs that a schema's constructor would leave as they are, since a guard takes a quarter of its time. */
import { Schema } from "effect"
import type { AST } from "effect/SchemaAST"
import { mapParts } from "./copyAst.ts"

const mayFillInDefaults = (ast: AST): boolean => {
  let isFound = ast._tag === "Suspend" || ast.context?.constructorDefault !== undefined
  mapParts(ast, (part) => (isFound ||= mayFillInDefaults(part), part))
  return isFound
}

/** Returns a guard for the valid values of a struct, or `undefined` if its constructor may complete even a valid value. */
export const completeGuardOf = (schema: Schema.Top): ((input: unknown) => boolean) | undefined =>
  schema.ast._tag === "Objects" && !mayFillInDefaults(schema.ast) ? Schema.is(schema) : undefined
