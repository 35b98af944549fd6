/** Payloads in the query of a `GET` request, in OpenAPI's default style: `form`, exploded. */
import { Effect, Schema, SchemaAST } from "effect"
import { plainSchema } from "../../src/model/schemas/plainSchema.ts"
import { type HttpRequest, type HttpResponse, refuse } from "./access.ts"

const textTree = (payload: Schema.Top): SchemaAST.AST => SchemaAST.toEncoded(Schema.toCodecStringTree(payload).ast)

const membersOf = (ast: SchemaAST.AST): ReadonlyArray<SchemaAST.AST> =>
  ast._tag === "Union" ? ast.types.flatMap(membersOf) : [ast]

const isText = (ast: SchemaAST.AST): boolean =>
  membersOf(ast).every(({ _tag }) => !["Objects", "Arrays", "Suspend", "Declaration", "Unknown", "Any"].includes(_tag))

const isList = (ast: SchemaAST.AST): boolean => ast._tag === "Arrays" && [...ast.elements, ...ast.rest].every(isText)

/** Whether a query can hold every value of a payload: its fields are text, or lists of text. */
export const fitsQuery = (payload: Schema.Top): boolean => {
  const tree = textTree(payload)
  return tree._tag === "Objects" && tree.indexSignatures.length === 0 &&
    tree.propertySignatures.every(({ type }) => membersOf(type).every((member) => isText(member) || isList(member)))
}

/** The required fields that are lists. An empty list leaves no trace in a query. */
const requiredLists = (payload: Schema.Top): ReadonlyArray<string> => {
  const tree = textTree(payload)
  const fields = tree._tag === "Objects" ? tree.propertySignatures : []
  return fields.filter(({ type }) => !SchemaAST.isOptional(type) && membersOf(type).some(isList))
    .map(({ name }) => String(name))
}

/** Returns a reader of the payload in a query, which gives it the form that it has in a body. */
export const queryPayload = (payload: Schema.Top): (request: HttpRequest) => Effect.Effect<unknown, HttpResponse> => {
  const fromText = Schema.decodeUnknownEffect(
    Schema.toCodecArrayFromSingle(Schema.toCodecStringTree(payload)) as unknown as Schema.Codec<unknown>
  )
  const toJson = Schema.encodeUnknownEffect(plainSchema(payload) as unknown as Schema.Codec<unknown>)
  const lists = requiredLists(payload)
  return ({ url }) => {
    const query = new URLSearchParams(/\?.*/su.exec(url)?.[0])
    const fields = Object.fromEntries([...new Set([...lists, ...query.keys()])].map((key) => {
      const values = query.getAll(key)
      return [key, values.length === 1 ? values[0] : values]
    }))
    return Effect.mapError(Effect.flatMap(fromText(fields), toJson), (error) => refuse(400, `query: ${error.message}`))
  }
}
