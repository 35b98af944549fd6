/** The cases of `Projection.sqlTable` that hold on both SQLite and PostgreSQL. */
import { assert } from "@effect/vitest"
import { Effect, Schema, Stream } from "effect"
import type { SqlClient } from "effect/sql"
import * as Projection from "@sworm/sworm/projection"
import { CurrentDeletions } from "../../../adapters/projection/identity.ts"
import { logged } from "../../support/logged.ts"
import { namesOf, plainProgram } from "./billing.ts"
import { createTable, query, table, tableTotals } from "./report.ts"

const same = assert.deepStrictEqual
const WEEK_MS = 7 * 86_400_000
export const change = <Row>(name: string, version: number, row?: Row) => ({ name, key: name, row, version })
export const put = (name: string, version: number) => table.write([change(name, version, { total: version })])
export const remove = (name: string, version: number) => table.write([change<never>(name, version)])
export const tableOf = <S extends Schema.Schema<object>>(schema: S, options: Projection.SqlTableOptions) =>
  Projection.sqlTable(Projection.of(plainProgram().Account, "any", schema, () => undefined), options)

/** `define` must run each case on an empty database. */
export const sqlTableCases = (
  kind: "SQLite" | "PostgreSQL",
  define: (title: string, effect: Effect.Effect<void, unknown, SqlClient.SqlClient>) => void
): void => {
  const test = (title: string, body: () => Effect.fn.Return<void, unknown, SqlClient.SqlClient>): void =>
    define(title, Effect.andThen(createTable, Effect.gen(body)))

  test("ignores a late update, a late deletion, and a late write of a deleted row", function* () {
    yield* Effect.all([put("updated", 5), put("updated", 4), remove("updated", 3)])
    yield* Effect.all([
      put("ada@example.com", 1),
      remove("ada@example.com", 5),
      remove("ada@example.com", 2),
      put("ada@example.com", 4)
    ])
    yield* Effect.all([remove("reused", 1), put("reused", 2)])
    same(yield* tableTotals, { updated: 5, reused: 2 })
    const tombstones = yield* query("SELECT * FROM report_tombstones")
    same(tombstones.map(Object.keys), new Array(3).fill(["hash", "version"]))
    for (const { hash } of tombstones) assert.match(hash as string, /^[0-9a-f]{64}$/)
  })

  test("applies the later of two changes that have the same version", function* () {
    yield* Effect.all([put("rewritten", 5), table.write([change("rewritten", 5, { total: 9 })])])
    yield* Effect.all([put("deleted", 5), remove("deleted", 5), remove("restored", 5), put("restored", 5)])
    same(yield* tableTotals, { rewritten: 9, restored: 5 })
  })

  test("judges each change of a batch by its own version", function* () {
    yield* Effect.all([put("kept", 5), put("deleted", 5), remove("late", 5)])
    yield* table.write([change<never>("deleted", 6), change<never>("kept", 4), change("late", 4, { total: 4 })])
    same(yield* tableTotals, { kept: 5 })
  })

  test("deletes no row below its name's minimum version, and no row for a name that isn't Unicode", function* () {
    yield* Effect.all([put("below", 4), put("at", 5), put("free", 1), put("\ufffd", 1)])
    const minVersionOf = (name: string): number => name === "below" || name === "at" ? 5 : 0
    const deletion = table.write(["below", "at", "free", "\ud800"].map((name) => change<never>(name, 9)))
    yield* Effect.provideService(deletion, CurrentDeletions, { minVersionOf, ownRowsFrom: 5, onSurvivor: assert.fail })
    same(yield* tableTotals, { below: 4, "\ufffd": 1 })
  })

  test("writes a batch that has more values than a statement can take", function* () {
    const columns = namesOf(70).map((_, at) => `c${at}`)
    yield* query(`CREATE TABLE wide (name TEXT PRIMARY KEY, version BIGINT, ${columns.join(" INT, ")} INT)`)
    const wide = tableOf(Schema.Struct(Object.fromEntries(columns.map((name) => [name, Schema.Int]))), {
      table: "wide"
    })
    const row = Object.fromEntries(columns.map((name) => [name, 1]))
    yield* wide.write(namesOf(500).map((name) => change(name, 1, row)))
    same((yield* query("SELECT name FROM wide WHERE c69 = 1")).length, 500)
  })

  test("drops a tombstone after a week, and then rejects the write that the tombstone would have stopped", function* () {
    yield* Effect.all([remove("old", 5), remove("new", 6 + WEEK_MS)])
    same((yield* query("SELECT * FROM report_tombstones")).length, 1)
    assert.match(`${yield* Effect.flip(put("old", 4))}`, /over a week older/)
  })

  test("lists and deletes more than one page of names, including names with quotes and placeholders", function* () {
    const names = [...namesOf(2100), "O'Brien; --", '"?" $1 \\', "É 🔑"]
    yield* table.write(names.map((name) => change(name, 1, { total: 1 })))
    same((yield* Stream.runCollect(table.names)).sort(), names.toSorted())
    yield* table.write(names.map((name) => change<never>(name, 2)))
    same(yield* tableTotals, {})
  })

  test("rejects a name that its column would alter, and deletes no other row for that name", function* () {
    yield* query("CREATE TABLE agents (name INT PRIMARY KEY, version BIGINT)")
    const agents = tableOf(Schema.Struct({}), { table: "agents" })
    assert.match(`${yield* Effect.flip(agents.write([change("008", 1, {})]))}`, /stores a name as "8"/)
    yield* agents.write([change("7", 2, {})])
    yield* agents.write([change<never>("007", 3)])
    same(yield* Stream.runCollect(agents.names), ["7"])
  })

  test("warns once for each mixed field whose string gets quotes in a column that is not for JSON", function* () {
    yield* query(`CREATE TABLE answers (name TEXT PRIMARY KEY, version BIGINT,
      first TEXT, second TEXT, plain TEXT, list TEXT, declared JSON, packed JSONB)`)
    const Mixed = Schema.Union([Schema.String, Schema.Array(Schema.String)])
    const answers = tableOf(
      Schema.Struct({ first: Mixed, second: Mixed, plain: Schema.String, list: Mixed, declared: Mixed, packed: Mixed }),
      { table: "answers" }
    )
    const row = { first: "Berlin", second: ["a"], plain: "Berlin", list: ["a"], declared: "Berlin", packed: "Berlin" }
    const { effect, lines } = logged(Effect.all([
      answers.write([change("a", 1, row), change("b", 1, row)]),
      answers.write([change("c", 1, { ...row, second: "Paris" })])
    ]))
    yield* effect
    same(lines.map((line) => /^The field "(\w+)" of the projection "any"/.exec(line)?.[1]), ["first", "second"])
    assert.match(lines[0]!, /"answers".*with quotes.*Declare the column as JSON/)
    assert.notInclude(lines.join(), "Berlin")
    same((yield* query(`SELECT name FROM answers WHERE first = '"Berlin"' AND plain = 'Berlin'`)).length, 3)
  })

  test("stores each kind of field, updates a row without a version, and keeps other columns", function* () {
    const [json, time] = kind === "SQLite" ? ["TEXT", "TEXT"] : ["JSONB", "TIMESTAMPTZ"]
    yield* query(`CREATE TABLE "order" (id INT PRIMARY KEY, rev BIGINT, name TEXT, paid BOOLEAN, big BIGINT, at ${time},
      tags ${json}, photo BYTEA, "group" TEXT, note TEXT)`)
    yield* query(`INSERT INTO "order" (id, "group", note) VALUES (7, 'old', 'mine')`)
    const orders = tableOf(
      Schema.Struct({
        name: Schema.String,
        paid: Schema.Boolean,
        big: Schema.BigInt,
        at: Schema.Date,
        tags: Schema.Array(Schema.String),
        photo: Schema.Uint8Array,
        group: Schema.optional(Schema.String)
      }),
      { table: "order", nameColumn: "id", versionColumn: "rev", tombstones: "gone" }
    )
    const row = {
      name: "it's ?",
      paid: true,
      big: 2n ** 60n + 1n,
      at: new Date(0),
      tags: ["a"],
      photo: Uint8Array.of(1, 2)
    }
    yield* orders.write([change("7", 1, row), change<never>("8", 1)])
    const found = yield* query(
      `SELECT name FROM "order" WHERE paid AND big = ${row.big} AND at = '1970-01-01T00:00:00.000Z'
      AND tags ->> 0 = 'a' AND length(photo) = 2 AND "group" IS NULL AND note = 'mine'`
    )
    same([found.map(({ name }) => name), yield* Stream.runCollect(orders.names)], [[row.name], ["7"]])
  })
}
