/** Converts the fields of a projected row to SQL parameters. */
import { Schema, SchemaAST } from "effect"

export interface RowColumns {
  readonly names: ReadonlyArray<string>
  /** Returns a parameter for each of `names`. */
  readonly valuesOf: (row: unknown, isSqlite: boolean) => ReadonlyArray<unknown>
}

type EncodedFields = Readonly<Record<string, unknown>>

/** Drivers differ in the objects that they accept, so all objects except bytes are passed in their JSON encoding. */
const parameterOf = (encoded: unknown, json: unknown, isSqlite: boolean): unknown => {
  if (encoded instanceof Uint8Array) return encoded
  if (json === undefined || json === null) return null
  if (typeof json === "boolean" && isSqlite) return Number(json)
  return typeof json === "object" ? JSON.stringify(json) : json
}

/** Returns the columns of a schema, or `undefined` unless the schema encodes to a struct. */
export const columnsOf = (schema: Schema.Top): RowColumns | undefined => {
  const ast = SchemaAST.toEncoded(schema.ast)
  if (ast._tag !== "Objects" || ast.indexSignatures.length > 0) return undefined
  const names = ast.propertySignatures.map(({ name }) => String(name))
  const codec = schema as Schema.Codec<unknown, EncodedFields>
  const [encode, toJson] = [Schema.encodeSync(codec), Schema.encodeSync(Schema.toCodecJson(codec))]
  return {
    names,
    valuesOf: (row, isSqlite) => {
      const [encoded, json] = [encode(row), toJson(row) as EncodedFields]
      return names.map((name) => parameterOf(encoded[name], json[name], isSqlite))
    }
  }
}
