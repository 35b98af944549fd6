/** Reads payloads from the query string of a `GET` request, in OpenAPI's default style: `form`, exploded. */
import { Effect, Schema, SchemaAST } from "effect"
import { plainSchema } from "../../src/model/schemas/plainSchema.ts"
import { type HttpRequest, type HttpResponse, rejectionResponse } from "./httpHelpers.ts"

const stringTreeOf = (payload: Schema.Top): SchemaAST.AST => SchemaAST.toEncoded(Schema.toCodecStringTree(payload).ast)

const membersOf = (ast: SchemaAST.AST): ReadonlyArray<SchemaAST.AST> =>
  ast._tag === "Union" ? ast.types.flatMap(membersOf) : [ast]

const isString = (ast: SchemaAST.AST): boolean =>
  membersOf(ast).every(({ _tag }) => !["Objects", "Arrays", "Suspend", "Declaration", "Unknown", "Any"].includes(_tag))

const isStringList = (ast: SchemaAST.AST): boolean =>
  ast._tag === "Arrays" && [...ast.elements, ...ast.rest].every(isString)

/**
 * Whether a query string can hold every value of a payload, which requires that its fields are strings or lists of
 * strings.
 */
export const fitsQuery = (payload: Schema.Top): boolean => {
  const tree = stringTreeOf(payload)
  return tree._tag === "Objects" && tree.indexSignatures.length === 0 &&
    tree.propertySignatures.every(({ type }) =>
      membersOf(type).every((member) => isString(member) || isStringList(member))
    )
}

/**
 * Returns the required fields that are lists. These need special care, because an empty list doesn't appear in a query
 * string.
 */
const requiredLists = (payload: Schema.Top): ReadonlyArray<string> => {
  const tree = stringTreeOf(payload)
  const fields = tree._tag === "Objects" ? tree.propertySignatures : []
  return fields.filter(({ type }) => !SchemaAST.isOptional(type) && membersOf(type).some(isStringList))
    .map(({ name }) => String(name))
}

/**
 * Returns a function that reads a payload from a query string, and converts it to the JSON form that a request body
 * would have.
 */
export const queryPayload = (payload: Schema.Top): (request: HttpRequest) => Effect.Effect<unknown, HttpResponse> => {
  const decodeStrings = Schema.decodeUnknownEffect(
    Schema.toCodecArrayFromSingle(Schema.toCodecStringTree(payload)) as unknown as Schema.Codec<unknown>
  )
  const toJson = Schema.encodeUnknownEffect(plainSchema(payload) as unknown as Schema.Codec<unknown>)
  const listFields = requiredLists(payload)
  return ({ url }) => {
    const query = new URLSearchParams(/\?.*/su.exec(url)?.[0])
    const fields = Object.fromEntries([...new Set([...listFields, ...query.keys()])].map((key) => {
      const values = query.getAll(key)
      return [key, values.length === 1 ? values[0] : values]
    }))
    return Effect.mapError(
      Effect.flatMap(decodeStrings(fields), toJson),
      (error) => rejectionResponse(400, `query: ${error.message}`)
    )
  }
}
