/** Converts the fields of a projected row to SQL parameters, by each field's schema and by its column's type. */
import { Option, Schema, SchemaAST } from "effect"
import { fullShapeOf, type Shape } from "../../src/services/extensionPoints.ts"
import type { ColumnFamily } from "./catalog.ts"

/**
 * What a field's schema allows in its JSON encoding, besides `null`: only strings, other scalars as well, or also arrays
 * and objects.
 */
type FieldKind = "string" | "scalar" | "json"

/** A value in its two encodings. */
interface FieldValue {
  readonly encoded: unknown
  readonly json: unknown
}

export interface RowColumns {
  readonly names: ReadonlyArray<string>
  /**
   * Returns a parameter for each of `names`, given the kinds of their columns. `onQuoted` gets the name of each field whose
   * string is stored as JSON, with quotes.
   */
  readonly valuesOf: (
    row: unknown,
    columns: ReadonlyArray<ColumnFamily>,
    isSqlite: boolean,
    onQuoted?: (name: string) => void
  ) => ReadonlyArray<unknown>
}

type EncodedFields = Readonly<Record<string, unknown>>

const kindOf = (shape: Shape): FieldKind => {
  const types = (shape.is === "union" ? shape.of : [shape]).map((member) => "type" in member ? member.type : "unknown")
  if (types.includes("unknown")) return "json"
  return types.every((type) => type === "string" || type === "null") ? "string" : "scalar"
}

/** PostgreSQL stores neither NUL nor half of a surrogate pair. */
const toStorableText = (text: string): string => text.toWellFormed().replaceAll("\0", "\ufffd")

/** `JSONB` also rejects the escapes of those characters. The first two alternatives skip the escapes that are valid. */
const toStorableJson = (text: string): string =>
  text.replaceAll(
    /\\ud[89ab]..\\ud[c-f]..|\\[^u]|\\u(0000|d[89a-f]..)/gi,
    (escape, invalid) => invalid === undefined ? escape : "\ufffd"
  )

const arrayLiteralOf = (element: unknown): string => {
  if (Array.isArray(element)) return `{${element.map(arrayLiteralOf).join()}}`
  if (element === null) return "NULL"
  return `"${(typeof element === "object" ? JSON.stringify(element) : String(element)).replaceAll(/["\\]/g, "\\$&")}"`
}

/** The kinds of PostgreSQL's columns that accept any JSON text. */
const ACCEPT_JSON: ReadonlyArray<ColumnFamily> = ["jsonb", "json", "text", "short text", "bytes"]

const parameterInPostgres = (field: FieldKind, column: ColumnFamily, { encoded, json }: FieldValue): unknown => {
  if (encoded instanceof Uint8Array) return encoded
  if (json === undefined || json === null) return null
  if (Option.isOption(encoded) && !ACCEPT_JSON.includes(column)) {
    const value = { encoded: Option.getOrUndefined(encoded), json: (json as { readonly value?: unknown }).value }
    return parameterInPostgres("scalar", column, value)
  }
  if (column === "array" && Array.isArray(json)) return toStorableText(arrayLiteralOf(json))
  // A field that is always a string reaches a JSON column as it is, since such a string may be JSON text already.
  const isJsonColumn = column === "jsonb" || column === "json"
  const isJson = typeof json === "object" || (isJsonColumn ? field !== "string" : column === "text" && field === "json")
  // PostgreSQL would cut a float8 to 15 digits on its way into a NUMERIC column.
  const value = isJson ? JSON.stringify(json) : column === "numeric" && typeof json === "number" ? String(json) : json
  if (typeof value !== "string") return value
  // The offset before the name of the time zone has the instant.
  if (column === "time") return value.replace(/\[.*\]$/, "")
  return toStorableText(column === "jsonb" ? toStorableJson(value) : value)
}

const parameterInSqlite = (field: FieldKind, column: ColumnFamily, { encoded, json }: FieldValue): unknown => {
  if (encoded instanceof Uint8Array) return encoded
  if (json === undefined || json === null) return null
  // SQLite sorts all text above all numbers. A driver may pass a number as a REAL, whose JSON would be "5.0".
  if (field === "json" && column === "any" && typeof json === "number") {
    return Number.isSafeInteger(json) ? BigInt(json) : json
  }
  if (typeof json === "object" || (field === "json" && column !== "other")) return JSON.stringify(json)
  const value = typeof json === "boolean" ? Number(json) : json
  // A driver may pass every number as a REAL, which a TEXT column would store as "5.0".
  return column === "text" ? String(value) : value
}

/** Of all conversions of a string, only JSON makes it longer. */
const isQuoted = (parameter: unknown, { json }: FieldValue): boolean =>
  typeof json === "string" && typeof parameter === "string" && parameter.length > json.length

/** Returns the columns of a schema, or `undefined` unless the schema encodes to a struct. */
export const columnsOf = (schema: Schema.Top): RowColumns | undefined => {
  const ast = SchemaAST.toEncoded(schema.ast)
  if (ast._tag !== "Objects" || ast.indexSignatures.length > 0) return undefined
  const names = ast.propertySignatures.map(({ name }) => String(name))
  const shape = fullShapeOf(schema)
  const kindsByName = new Map(shape.is === "object" ? shape.fields.map(({ name, shape }) => [name, kindOf(shape)]) : [])
  const codec = schema as Schema.Codec<unknown, EncodedFields>
  const [encode, toJson] = [Schema.encodeSync(codec), Schema.encodeSync(Schema.toCodecJson(codec))]
  return {
    names,
    valuesOf: (row, columns, isSqlite, onQuoted) => {
      const [encoded, json] = [encode(row), toJson(row) as EncodedFields]
      const parameterOf = isSqlite ? parameterInSqlite : parameterInPostgres
      return names.map((name, index) => {
        const [field, value] = [kindsByName.get(name) ?? "json", { encoded: encoded[name], json: json[name] }]
        const parameter = parameterOf(field, columns[index]!, value)
        if (field === "json" && isQuoted(parameter, value)) onQuoted?.(name)
        return parameter
      })
    }
  }
}
