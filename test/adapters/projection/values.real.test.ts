// Nightly only.
// Writes every kind of field to every ordinary type of column.
import { describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import type { SqlClient } from "effect/sql"
import { readFileSync } from "node:fs"
import { expect } from "vitest"
import * as Postgres from "@sworm/sworm/postgres"
import { timeout_ms } from "../../cluster/wait.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { layerSqliteClient } from "../sql/clients.ts"
import { needing } from "../../support/needs.ts"
import { type Sample, samples, writeSample } from "./fieldSamples.ts"
import { query } from "./report.ts"

/** The stored values, as SQL text. */
type Stored = Partial<Record<Sample, string | null>>

/** The values that users' tables already contain, by database and type of column. Their queries rely on these forms. */
const RELEASED = JSON.parse(readFileSync(new URL("storedValues.json", import.meta.url), "utf8")) as Record<
  string,
  Expectations
>

/** For each type of column, the samples that it must store as given here. */
type Expectations = Readonly<Record<string, Stored>>

const SOME = '{"_tag":"Some","value":5}'
const NUMBERS = { integer: "5", digits: "10115", jsonNumber: "5", optionOrNull: "5", null: null, missing: null }
const UNWRAPPED = { some: "5", none: null }
const JSON_SCALARS = { jsonDigits: '"10115"', jsonNumber: "5", jsonTrue: "true" }
const IN_JSON = {
  ...JSON_SCALARS,
  unionDigits: '"10115"',
  integer: "5",
  boolean: "true",
  fraction: "1798968000.123456"
}
const IN_TEXT = { string: "it's \\ ok", bigint: "1152921504606846977", date: "2027-01-03T14:00:00.123Z", some: SOME }
const INSTANTS = (text: string): Stored => ({ date: text, utc: text, zoned: text, zonedText: text, none: null })

const inPostgres: Expectations = {
  TEXT: {
    ...NUMBERS,
    ...JSON_SCALARS,
    ...IN_TEXT,
    nul: "a\ufffdb",
    fraction: "1798968000.123456",
    unionDigits: "10115"
  },
  "VARCHAR(40)": { ...NUMBERS, ...IN_TEXT, jsonDigits: "10115" },
  INT: { ...NUMBERS, ...UNWRAPPED, fraction: "1798968000" },
  BIGINT: { ...NUMBERS, ...UNWRAPPED, bigint: "1152921504606846977" },
  NUMERIC: {
    ...NUMBERS,
    ...UNWRAPPED,
    fraction: "1798968000.123456",
    huge: "123456789012345670000",
    decimal: "12345678901234567.891"
  },
  REAL: { ...NUMBERS, ...UNWRAPPED },
  "DOUBLE PRECISION": { ...NUMBERS, ...UNWRAPPED, fraction: "1798968000.123456" },
  BOOLEAN: { boolean: "true", jsonTrue: "true", none: null },
  TIMESTAMPTZ: INSTANTS("2027-01-03 14:00:00.123+00"),
  DATE: INSTANTS("2027-01-03"),
  UUID: { null: null },
  BYTEA: { bytes: "\\x00ff" },
  JSON: { ...IN_JSON, some: SOME, jsonText: '{"n":1}', struct: '{"n":1}' },
  JSONB: {
    ...IN_JSON,
    some: '{"_tag": "Some", "value": 5}',
    jsonText: '{"n": 1}',
    cutStrings: '["😀\ufffd", "a\ufffd", "\\\\u0000"]'
  },
  "TEXT[]": { strings: '{"a \\"b\\" \\\\","NULL"}', cutStrings: '{😀\ufffd,a\ufffd,"\\\\u0000"}' },
  "INT[]": { integers: "{1,NULL}" }
}

const inSqlite: Expectations = {
  TEXT: {
    ...NUMBERS,
    ...JSON_SCALARS,
    ...IN_TEXT,
    boolean: "1",
    fraction: "1798968000.123456",
    huge: "123456789012345670000"
  },
  INTEGER: { ...NUMBERS, boolean: "1", bigint: "1152921504606846977", some: SOME },
  REAL: { integer: "5.0", null: null },
  NUMERIC: { ...NUMBERS, boolean: "1" },
  JSON: { ...JSON_SCALARS, struct: '{"n":1}', some: SOME },
  BLOB: { ...JSON_SCALARS, ...IN_TEXT },
  "": JSON_SCALARS
}

/** Writes all samples to a new table, and returns the stored values and the errors. */
const writeAll = Effect.fnUntraced(function* (table: string, type: string) {
  yield* query(`CREATE TABLE ${table} (name TEXT PRIMARY KEY, version BIGINT, value ${type})`)
  const errors: Array<unknown> = []
  for (const sample of Object.keys(samples) as Array<Sample>) {
    yield* Effect.catch(writeSample(table, sample), (error) => Effect.sync(() => errors.push(error)))
  }
  const rows = yield* query(`SELECT name, CAST(value AS TEXT) AS value FROM ${table}`)
  return { errors, stored: Object.fromEntries(rows.map(({ name, value }) => [name, value])) as Stored }
})

const postgres = Layer.unwrap(
  Effect.map(startServer(), ({ url }) => Postgres.layerSqlClient({ url: `${url}?options=-c%20TimeZone%3DUTC` }))
)

describe.each(["SQLite", "PostgreSQL"])("the columns of %s", (kind) => {
  const client: Layer.Layer<SqlClient.SqlClient, unknown> = kind === "SQLite" ? layerSqliteClient(":memory:") : postgres
  const tester = kind === "SQLite" ? it : needing(withPostgres)

  tester.live(
    "store each value unchanged, accept all that they have accepted, and name the field in each error",
    () =>
      Effect.gen(function* () {
        for (const [index, [type, expected]] of Object.entries(kind === "SQLite" ? inSqlite : inPostgres).entries()) {
          const { errors, stored } = yield* writeAll(`table_${index}`, type)
          expect.soft(stored, type).toMatchObject({ ...RELEASED[kind]![type], ...expected })
          for (const error of errors) {
            expect.soft(error, type).toMatch(/^the field "value" doesn't fit the column "value" of the type /)
          }
        }
      }).pipe(Effect.provide(client)),
    timeout_ms
  )
})
