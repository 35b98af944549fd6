/** Describes the encoded form of a schema as plain data, so that nodes can compare their schemas. */
import { Schema, SchemaAST } from "effect"
import { type Field, hashOf, type Shape, unknown } from "../../protocol/rules/schemaShapes.ts"
import { Probe } from "../../util/effect/internalsProbe.ts"

/** A schema with more AST nodes than this is sent to other nodes only as a hash. */
const MAX_PARTS = 300
/** The maximum number of a schema's AST nodes that are visited to describe the schema. */
const MAX_VISITED_PARTS = 10_000
const MAX_DEPTH = 20

const describeSchema = (
  schema: Schema.Top,
  describeOne: typeof describeNode
): { readonly shape: Shape; readonly partCount: number } => {
  const ancestors: Array<SchemaAST.AST> = []
  let partCount = 0
  const describe = (ast: SchemaAST.AST): Shape => {
    // The description is cut off where a schema refers to itself, or exceeds a limit.
    if (++partCount > MAX_VISITED_PARTS || ancestors.length === MAX_DEPTH || ancestors.includes(ast)) {
      return { is: "cut", hash: 0 }
    }
    ancestors.push(ast)
    const shape = describeOne(ast, describe)
    ancestors.pop()
    return shape
  }
  const shape = describe(SchemaAST.toEncoded(Schema.toCodecJson(schema).ast))
  return { shape, partCount }
}

export const shapeOf = (schema: Schema.Top): Shape => {
  const { partCount, shape } = describeSchema(schema, describeNode)
  return partCount > MAX_PARTS ? { is: "cut", hash: hashOf(shape) } : shape
}

/** Returns the shape of a schema, however large it is. Unlike the shape that nodes compare, it also describes enums. */
export const fullShapeOf = (schema: Schema.Top): Shape =>
  describeSchema(
    schema,
    (ast, describe) =>
      ast._tag === "Enum"
        ? unionOf(
          ast.enums.map(([, value]): Shape => ({ is: "only", type: typeof value, value: JSON.stringify(value) }))
        )
        : describeNode(ast, describe)
  ).shape

const describeNode = (ast: SchemaAST.AST, describe: (ast: SchemaAST.AST) => Shape): Shape => {
  switch (ast._tag) {
    case "String":
    case "Number":
    case "Boolean":
    case "Null":
    case "Never":
      return { is: "plain", type: ast._tag.toLowerCase(), rules: rulesOf(ast) }
    case "TemplateLiteral":
      return { is: "plain", type: "string", rules: [`like ${ast.parts.map(templatePartOf).join("")}`] }
    case "Literal":
      return { is: "only", type: typeof ast.literal, value: JSON.stringify(ast.literal) }
    case "Union":
      return unionOf(ast.types.map(describe))
    case "Suspend":
      return describe(ast.thunk())
    case "Arrays":
      return {
        is: "array",
        fields: ast.elements.map((element, index) => fieldOf(String(index), element, describe)),
        rest: ast.rest.length === 0 ? undefined : unionOf(ast.rest.map(describe)),
        rules: rulesOf(ast)
      }
    case "Objects": {
      const fields = ast.propertySignatures.map(({ name, type }) => fieldOf(String(name), type, describe))
      return {
        is: "object",
        fields: fields.sort((a, b) => a.name < b.name ? -1 : 1),
        rest: ast.indexSignatures.length === 0
          ? undefined
          : unionOf(ast.indexSignatures.map(({ type }) => describe(type))),
        rules: rulesOf(ast)
      }
    }
    default:
      return unknown
  }
}

const templatePartOf = (part: SchemaAST.AST): string =>
  part._tag === "Literal" ? String(part.literal) : `<${part._tag}>`

const fieldOf = (name: string, ast: SchemaAST.AST, describe: (ast: SchemaAST.AST) => Shape): Field => ({
  name,
  isOptional: SchemaAST.isOptional(ast),
  shape: describe(ast)
})

/** The strings as which Effect encodes the numbers that JSON lacks. */
const NON_FINITE_NUMBERS = ["Infinity", "-Infinity", "NaN"].map((text) => JSON.stringify(text))

/** Flattens nested unions, and treats all kinds of numbers as one. */
const unionOf = (shapes: ReadonlyArray<Shape>): Shape => {
  const members = shapes.flatMap((shape) => shape.is === "union" ? shape.of : [shape])
  const isNumber = NON_FINITE_NUMBERS.every((text) =>
    members.some((shape) => shape.is === "only" && shape.value === text)
  )
  const remaining = isNumber
    ? members.filter((shape) => shape.is !== "only" || !NON_FINITE_NUMBERS.includes(shape.value))
    : members
  return remaining.length === 1 ? remaining[0]! : { is: "union", of: remaining }
}

/** Returns the names of a schema's checks, from Effect's annotations. Custom checks have no name. */
const rulesOf = ({ checks }: SchemaAST.AST): ReadonlyArray<string> =>
  (checks ?? []).flatMap((check) => check._tag === "FilterGroup" ? check.checks : [check]).flatMap(
    ({ annotations }) => {
      const { id, payload } = (annotations?.["representation"] ?? {}) as {
        readonly id?: unknown
        readonly payload?: unknown
      }
      if (typeof id !== "string") return []
      const name = id.slice(id.lastIndexOf("/") + 1)
      // Every JSON number is finite, so this check makes no difference.
      if (name === "isFinite") return []
      return [payload === null || payload === undefined ? name : `${name} ${JSON.stringify(payload)}`]
    }
  )

/** Tests that Effect names its checks as it does on the nodes with which this node compares its schemas. */
export const checkNamesProbe: Probe = /* @__PURE__ */ new Probe(() =>
  rulesOf(Schema.Number.check(Schema.isFinite(), Schema.isInt()).ast).join() === "isInt"
)
