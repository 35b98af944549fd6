/** Copies a node of a schema's AST with some parts replaced, using Effect's constructors. */
import { SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"

/** Returns the original node if nothing changes, because Effect caches parsers by the identity of nodes. */
export const withChanges = <A extends AST>(node: A, changes: Partial<A>): AST =>
  Object.entries(changes).every(([key, value]) => node[key as keyof A] === value)
    ? node
    : constructNode({ ...node, ...changes })

/** Applies `change` to each schema that a node refers to, including those of its encoded forms. */
export const mapParts = (ast: AST, change: (part: AST) => AST): AST => {
  const encoding = ast.encoding &&
    mapOrReuse(ast.encoding, (link) => {
      const to = change(link.to)
      return to === link.to ? link : new SchemaAST.Link(to, link.transformation)
    })
  switch (ast._tag) {
    case "Union":
      return withChanges(ast, { encoding, types: mapOrReuse(ast.types, change) })
    case "Objects":
      return withChanges(ast, {
        encoding,
        propertySignatures: mapOrReuse(ast.propertySignatures, (field) => {
          const type = change(field.type)
          return type === field.type ? field : new SchemaAST.PropertySignature(field.name, type)
        }),
        indexSignatures: mapOrReuse(ast.indexSignatures, (index) => {
          const type = change(index.type)
          return type === index.type ? index : new SchemaAST.IndexSignature(index.parameter, type)
        })
      })
    case "Arrays":
      return withChanges(ast, {
        encoding,
        elements: mapOrReuse(ast.elements, change),
        rest: mapOrReuse(ast.rest, change)
      })
    case "Declaration":
      return withChanges(ast, { encoding, typeParameters: mapOrReuse(ast.typeParameters, change) })
    case "Suspend":
      return withChanges(ast, { encoding, thunk: () => change(ast.thunk()) })
    default:
      return withChanges(ast, { encoding })
  }
}

/** Maps a list, and returns the original list if no element changes. */
export const mapOrReuse = <A, As extends ReadonlyArray<A>>(
  parts: As & ReadonlyArray<A>,
  change: (part: A, index: number) => A
): As => {
  const mapped = parts.map(change)
  return mapped.every((part, index) => part === parts[index]) ? parts : mapped as unknown as As
}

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
