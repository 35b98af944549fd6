// The store behind a `SqlClient`, on SQLite and on a real PostgreSQL server.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { Effect, Exit, Layer, Scope } from "effect"
import { SqlClient } from "effect/sql"
import { join } from "node:path"
import * as Sql from "@sworm/sworm/sql"
import { fromClient } from "../../../adapters/sql/client.ts"
import type { Database } from "../../../adapters/sql/database.ts"
import { GroupCommit } from "../../../adapters/sql/GroupCommit.ts"
import { makeNames } from "../../../adapters/sql/nameStore.ts"
import { prepareTables, tablesOf } from "../../../adapters/sql/tables.ts"
import { needing } from "../../support/needs.ts"
import { layerSqliteClient } from "./clients.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { layerPostgres } from "./postgres.ts"
import { openLayer, suite, temporary } from "./suite.ts"

suite(
  "behind a SqlClient on SQLite",
  Effect.map(
    temporary,
    (folder) =>
      openLayer(Sql.layer().pipe(Layer.provide(Layer.suspend(() => layerSqliteClient(join(folder, "store.db"))))))
  )
)

needing(withPostgres).describe("PostgreSQL", () => {
  const scope = Scope.makeUnsafe()
  let port = 0
  let stores = 0
  beforeAll(async () => {
    port = (await Effect.runPromise(Scope.provide(startServer(), scope))).port
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  suite(
    "behind a SqlClient on PostgreSQL",
    Effect.sync(() => {
      const prefix = `store${stores++}_`
      return openLayer(Sql.layer({ prefix }).pipe(Layer.provide(Layer.suspend(() => layerPostgres(port)))))
    })
  )

  it.live("look-ups and a page of a group read few rows of a large table, with statistics and without", () =>
    Effect.gen(function* () {
      const sql = yield* SqlClient.SqlClient
      const plans: Array<Effect.Effect<ReadonlyArray<object>, unknown>> = []
      const database = yield* fromClient(sql)
      const tables = tablesOf("large_")
      const explaining: Database = {
        ...database,
        read: (statement) => {
          plans.push(database.read({ ...statement, sql: `EXPLAIN (ANALYZE, COSTS OFF) ${statement.sql}` }))
          return Effect.succeed([])
        }
      }
      const names = makeNames(
        explaining,
        new GroupCommit(database),
        tables,
        (yield* prepareTables(database, tables)).id
      )
      const series = "convert_to('n' || i, 'UTF8') AS name FROM generate_series(1, 30000) i"
      const run = (text: string) => database.write([{ sql: text, params: [] }])
      for (const table of [tables.names, tables.keys]) yield* run(`ALTER TABLE ${table} SET (autovacuum_enabled = off)`)
      yield* run(`INSERT INTO ${tables.names} (sworm, revision, writer, data, name)
        SELECT 'S', 1, 1, convert_to(repeat('x', 150), 'UTF8'), ${series}`)
      yield* run(`INSERT INTO ${tables.keys} (sworm, key, name) SELECT 'S', 'gg', ${series}`)
      const some = Array.from({ length: 64 }, (_, at) => `n${at}`)
      yield* names.read("S", some)
      yield* Effect.forEach(some, (alias) => names.withAlias("S", alias), { concurrency: "unbounded" })
      yield* names.list("S", { group: "g", after: "n8", limit: 100 })
      assert.lengthOf(plans, 3)
      for (const prepare of [Effect.void, run(`ANALYZE ${tables.names}, ${tables.keys}`)]) {
        yield* prepare
        const text = (yield* Effect.all(plans)).flat().flatMap(Object.values).join("\n")
        const rows = [...text.matchAll(/(?: rows=|Rows Removed by [\w ]+: )(\d+)/g)].map(([, count]) => Number(count))
        assert.includeMembers(rows, [100])
        assert.isBelow(Math.max(...rows), 1000, text)
      }
    }).pipe(Effect.provide(Layer.suspend(() => layerPostgres(port)))))
})
