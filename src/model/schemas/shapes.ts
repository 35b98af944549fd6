/** Describes the encoded form of a schema as plain data, to compare it between nodes. */
import { Schema, SchemaAST } from "effect"
import { type Field, hashOf, type Shape, unknown } from "../../protocol/rules/shapes.ts"

/** Limit of parts that are sent to other nodes; of a larger schema only a hash. */
const MAX_PARTS = 300
/** Limit of examined parts. */
const MAX_SEEN = 10_000
const MAX_DEPTH = 20

export const shapeOf = (schema: Schema.Top): Shape => {
  const seen: Array<SchemaAST.AST> = []
  let parts = 0
  const of = (ast: SchemaAST.AST): Shape => {
    // a recursive schema is described by a reference
    if (++parts > MAX_SEEN || seen.length === MAX_DEPTH || seen.includes(ast)) return { is: "cut", hash: 0 }
    seen.push(ast)
    const shape = partOf(ast, of)
    seen.pop()
    return shape
  }
  const shape = of(SchemaAST.toEncoded(Schema.toCodecJson(schema).ast))
  return parts > MAX_PARTS ? { is: "cut", hash: hashOf(shape) } : shape
}

const partOf = (ast: SchemaAST.AST, of: (ast: SchemaAST.AST) => Shape): Shape => {
  switch (ast._tag) {
    case "String":
    case "Number":
    case "Boolean":
    case "Null":
    case "Never":
      return { is: "plain", type: ast._tag.toLowerCase(), rules: rulesOf(ast) }
    case "TemplateLiteral":
      return { is: "plain", type: "string", rules: [`like ${ast.parts.map(placeOf).join("")}`] }
    case "Literal":
      return { is: "only", type: typeof ast.literal, value: JSON.stringify(ast.literal) }
    case "Union":
      return unionOf(ast.types.map(of))
    case "Suspend":
      return of(ast.thunk())
    case "Arrays":
      return {
        is: "array",
        fields: ast.elements.map((element, at) => fieldOf(String(at), element, of)),
        rest: ast.rest.length === 0 ? undefined : unionOf(ast.rest.map(of)),
        rules: rulesOf(ast)
      }
    case "Objects": {
      const fields = ast.propertySignatures.map(({ name, type }) => fieldOf(String(name), type, of))
      return {
        is: "object",
        fields: fields.sort((a, b) => a.name < b.name ? -1 : 1),
        rest: ast.indexSignatures.length === 0 ? undefined : unionOf(ast.indexSignatures.map(({ type }) => of(type))),
        rules: rulesOf(ast)
      }
    }
    default:
      return unknown
  }
}

const placeOf = (part: SchemaAST.AST): string => part._tag === "Literal" ? String(part.literal) : `<${part._tag}>`

const fieldOf = (name: string, ast: SchemaAST.AST, of: (ast: SchemaAST.AST) => Shape): Field => ({
  name,
  isOptional: SchemaAST.isOptional(ast),
  shape: of(ast)
})

/** Numbers that JSON lacks, as Effect encodes them. */
const UNENDING = ["Infinity", "-Infinity", "NaN"].map((text) => JSON.stringify(text))

/** Flattens nested unions, and treats all kinds of numbers as one. */
const unionOf = (shapes: ReadonlyArray<Shape>): Shape => {
  const all = shapes.flatMap((shape) => shape.is === "union" ? shape.of : [shape])
  const isNumber = UNENDING.every((text) => all.some((shape) => shape.is === "only" && shape.value === text))
  const rest = isNumber ? all.filter((shape) => shape.is !== "only" || !UNENDING.includes(shape.value)) : all
  return rest.length === 1 ? rest[0]! : { is: "union", of: rest }
}

/** Names of checks that are the same in every release of Effect; a custom function has none. */
const rulesOf = ({ checks }: SchemaAST.AST): ReadonlyArray<string> =>
  (checks ?? []).flatMap((check) => check._tag === "FilterGroup" ? check.checks : [check]).flatMap(
    ({ annotations }) => {
      const { id, payload } = (annotations?.["representation"] ?? {}) as {
        readonly id?: unknown
        readonly payload?: unknown
      }
      if (typeof id !== "string") return []
      const name = id.slice(id.lastIndexOf("/") + 1)
      // every JSON number is finite
      if (name === "isFinite") return []
      return [payload === null || payload === undefined ? name : `${name} ${JSON.stringify(payload)}`]
    }
  )
