// `Projection.sqlTable` on SQLite and on PostgreSQL, without a node.
import { assert, describe, it } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Deferred, Effect, Fiber, Layer, Redacted, Schema, Stream, String } from "effect"
import { SqlClient } from "effect/sql"
import * as Postgres from "@sworm/sworm/postgres"
import * as Projection from "@sworm/sworm/projection"
import { timeout_ms, waitUntil } from "../cluster/wait.ts"
import { startRelay } from "../postgres/relay.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { layerSqliteClient } from "../sql/clients.ts"
import { needing } from "../support/needs.ts"
import { namesOf, plainProgram } from "./billing.ts"
import { createTable, query, table, tableTotals } from "./report.ts"

const same = assert.deepStrictEqual
const WEEK_MS = 7 * 86_400_000
const change = <Row>(name: string, version: number, row?: Row) => ({ name, key: name, row, version })
const put = (name: string, version: number) => table.write([change(name, version, { total: version })])
const remove = (name: string, version: number) => table.write([change<never>(name, version)])
const tableOf = <S extends Schema.Schema<object>>(schema: S, options: Projection.SqlTableOptions) =>
  Projection.sqlTable(Projection.of(plainProgram().Account, "any", schema, () => undefined), options)

const postgres = Layer.unwrap(Effect.map(startServer(), ({ url }) => Postgres.layerSqlClient({ url })))

describe.each(["SQLite", "PostgreSQL"])("a table in %s", (kind) => {
  const client: Layer.Layer<SqlClient.SqlClient, unknown> = kind === "SQLite" ? layerSqliteClient(":memory:") : postgres
  const test = (title: string, body: () => Effect.fn.Return<void, unknown, SqlClient.SqlClient>) =>
    (kind === "SQLite" ? it : needing(withPostgres)).live(
      title,
      () => Effect.provide(Effect.andThen(createTable, Effect.gen(body)), client),
      timeout_ms
    )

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
})

needing(withPostgres).live(
  "a late write that overlaps a deletion doesn't bring the row back",
  () =>
    Effect.gen(function* () {
      const [sql, isDeleted] = [yield* SqlClient.SqlClient, yield* Deferred.make<void>()]
      yield* Effect.all([createTable, put("ada", 1)])
      const late = yield* Effect.forkChild(Effect.andThen(Deferred.await(isDeleted), put("ada", 2)))
      const isBlocked = Effect.map(query("SELECT 1 FROM pg_locks WHERE NOT granted"), (locks) => locks.length > 0)
      yield* sql.withTransaction(
        Effect.all([
          remove("ada", 3),
          Deferred.succeed(isDeleted, undefined),
          waitUntil("the late write waits", Effect.orDie(isBlocked))
        ])
      )
      yield* Fiber.join(late)
      same(yield* tableTotals, {})
    }).pipe(Effect.provide(postgres)),
  timeout_ms
)

for (const statement of ["BEGIN", "COMMIT"]) {
  needing(withPostgres).live(
    `a write whose connection falls silent at ${statement} can be interrupted`,
    () =>
      Effect.gen(function* () {
        const relay = yield* startRelay((yield* startServer()).url)
        yield* Effect.gen(function* () {
          yield* createTable
          relay.silenceAt(`${statement}\0`)
          const write = yield* Effect.forkDetach(put("ada", 1))
          yield* waitUntil("the statement is sent", Effect.sync(relay.isSilent))
          yield* Effect.forkDetach(Fiber.interrupt(write))
          yield* waitUntil("the write ends", Effect.sync(() => write.pollUnsafe() !== undefined))
        }).pipe(Effect.ensuring(relay.cut), Effect.provide(Postgres.layerSqlClient({ url: relay.url })))
      }),
    timeout_ms
  )
}

needing(withPostgres).live(
  "a user who can't create tables writes to another schema, with a client that converts names",
  () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const asAdmin = Effect.provide(Postgres.layerSqlClient({ url }))
      yield* asAdmin(Effect.forEach([
        "CREATE SCHEMA sales",
        "CREATE TABLE sales.open_bills (name TEXT PRIMARY KEY, version BIGINT, due_cents INT)",
        "CREATE TABLE sales.open_bills_tombstones (hash TEXT PRIMARY KEY, version BIGINT NOT NULL, UNIQUE (version, hash))",
        "CREATE USER app",
        "GRANT USAGE ON SCHEMA sales TO app",
        "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA sales TO app"
      ], query))
      const bills = tableOf(Schema.Struct({ dueCents: Schema.Int }), { table: "sales.openBills" })
      const client = PgClient.layer({
        url: Redacted.make(Object.assign(new URL(url), { username: "app" }).href),
        transformQueryNames: String.camelToSnake,
        transformResultNames: String.snakeToCamel
      })
      yield* Effect.provide(bills.write([change("ada", 1, { dueCents: 5 }), change<never>("bo", 1)]), client)
      same(yield* asAdmin(query("SELECT due_cents FROM sales.open_bills")), [{ due_cents: 5 }])
    }),
  timeout_ms
)
