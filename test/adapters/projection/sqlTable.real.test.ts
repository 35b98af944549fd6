// `Projection.sqlTable` on SQLite and on PostgreSQL, without a node.
import { assert, describe } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Deferred, Effect, Fiber, Layer, Redacted, Schema, String } from "effect"
import { SqlClient } from "effect/sql"
import * as Postgres from "@sworm/sworm/postgres"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { startRelay } from "../postgres/relay.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { needing } from "../../support/needs.ts"
import { createTable, query, tableTotals } from "./report.ts"
import { change, put, remove, sqlTableCases, tableOf } from "./sqlTableCases.ts"

const same = assert.deepStrictEqual
const postgres = Layer.unwrap(Effect.map(startServer(), ({ url }) => Postgres.layerSqlClient({ url })))

describe("a table in PostgreSQL", () => {
  sqlTableCases(
    "PostgreSQL",
    (title, effect) => needing(withPostgres).live(title, () => Effect.provide(effect, postgres), timeout_ms)
  )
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
