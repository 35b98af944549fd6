/** Changes parts of a schema's node, by Effect's constructors. */
import { SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"

/** Returns the same node if nothing changes: Effect caches parsers by the identity of nodes. */
export const changed = <A extends AST>(before: A, changes: Partial<A>): AST =>
  Object.entries(changes).every(([key, value]) => before[key as keyof A] === value)
    ? before
    : construct({ ...before, ...changes })

const construct = (parts: AST): AST => {
  const common = [parts.annotations, parts.checks, parts.encoding, parts.context] as const
  switch (parts._tag) {
    case "Union":
      return new SchemaAST.Union(parts.types, parts.options, ...common, parts.encodingChecks)
    case "Objects":
      return new SchemaAST.Objects(parts.propertySignatures, parts.indexSignatures, ...common, parts.encodingChecks)
    case "Arrays":
      return new SchemaAST.Arrays(parts.isMutable, parts.elements, parts.rest, ...common, parts.encodingChecks)
    case "Declaration":
      return new SchemaAST.Declaration(
        parts.typeParameters,
        parts.run,
        ...common,
        parts.encodingChecks,
        parts.encodingRun
      )
    case "Suspend":
      return new SchemaAST.Suspend(parts.thunk, ...common)
    case "Literal":
      return new SchemaAST.Literal(parts.literal, ...common)
    case "Enum":
      return new SchemaAST.Enum(parts.enums, ...common)
    case "TemplateLiteral":
      return new SchemaAST.TemplateLiteral(parts.parts, ...common)
    case "UniqueSymbol":
      return new SchemaAST.UniqueSymbol(parts.symbol, ...common)
    default:
      return new SchemaAST[parts._tag](...common)
  }
}
