/** Copies a node of a schema's AST with some parts replaced, using Effect's constructors. */
import { SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"

/** Returns the original node if nothing changes, because Effect caches parsers by the identity of nodes. */
export const withChanges = <A extends AST>(node: A, changes: Partial<A>): AST =>
  Object.entries(changes).every(([key, value]) => node[key as keyof A] === value)
    ? node
    : constructNode({ ...node, ...changes })

const constructNode = (parts: AST): AST => {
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
