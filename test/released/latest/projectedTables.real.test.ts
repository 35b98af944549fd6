// A projection that one version has written to a SQL table continues on another version, without a new backfill.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import * as Postgres from "@sworm/sworm/postgres"
import { layerSqliteClient } from "../../adapters/sql/clients.ts"
import { logged } from "../../support/logged.ts"
import * as answers from "../answers.ts"
import type { Database } from "../banks.ts"
import { describeHandovers, type Handover } from "../handovers.ts"
import * as today from "../usage.ts"
import { importWithRelease, releasesSince } from "../version.ts"

type Program = typeof today

const layerTableDatabase = ({ place, setup }: Database): Layer.Layer<SqlClient.SqlClient, unknown> =>
  setup === "sqlite" ? layerSqliteClient(`${place}.report`) : Postgres.layerSqlClient({ url: place })

const continuesTable = Effect.fnUntraced(function* ({ database, reader, step, writer }: Handover<Program>) {
  const sql = yield* SqlClient.SqlClient
  yield* sql`CREATE TABLE IF NOT EXISTS report (name TEXT PRIMARY KEY, version BIGINT NOT NULL, total INT)`
  const nameOf = (account: string): string => `${step} ${account}`
  const readColumn = (column: "total" | "version") =>
    Effect.map(
      sql<{ name: string; value: unknown }>`SELECT name, ${sql(column)} AS value FROM report WHERE name LIKE ${
        nameOf("%")
      }`,
      (rows) => Object.fromEntries(rows.map(({ name, value }) => [name.slice(nameOf("").length), Number(value)]))
    )
  const [totals, versions] = [readColumn("total"), readColumn("version")]
  const layerHost = ({ layerAccounts, layerNode }: Program) =>
    Layer.provideMerge(layerAccounts(), layerNode(database.place))
  /** Makes changes on a node that writes the table, and waits until the table has them. */
  const catchUp = (program: Program, changes: Effect.Effect<unknown, unknown, today.Billing> = Effect.void) =>
    Effect.provide(
      Effect.andThen(changes, program.caughtUp),
      Layer.provideMerge(program.layerTableWriter, layerHost(program))
    )
  const meter = (program: Program, ...accounts: ReadonlyArray<string>) =>
    Effect.forEach(accounts.map(nameOf), program.meter)
  const unregister = (program: Program, ...accounts: ReadonlyArray<string>) =>
    Effect.forEach(accounts.map(nameOf), program.unregister)

  yield* catchUp(writer, meter(writer, "kept", "changed", "deleted", "replaced", "replaced", "gone"))
  const lateWrite = {
    name: nameOf("gone"),
    key: nameOf("gone"),
    row: { total: 1 },
    version: (yield* versions)["gone"]!
  }
  yield* catchUp(writer, unregister(writer, "gone"))
  const [caughtUpTotals, caughtUpVersions] = [{ kept: 1, changed: 1, deleted: 1, replaced: 2 }, yield* versions]

  // A backfill would raise the versions, and without the tombstone, the late write would bring its row back.
  yield* catchUp(reader)
  yield* reader.table.write([lateWrite])
  assert.deepStrictEqual([yield* totals, yield* versions], [caughtUpTotals, caughtUpVersions])

  // This node doesn't write the table, so its changes stay pending.
  yield* Effect.provide(
    Effect.all([
      unregister(writer, "deleted", "replaced"),
      meter(writer, "changed", "changed", "replaced", "ünïcödé 🔑")
    ]),
    layerHost(writer)
  )
  assert.deepStrictEqual(yield* totals, caughtUpTotals)
  yield* catchUp(reader)
  assert.deepStrictEqual(yield* totals, { kept: 1, changed: 3, replaced: 1, "ünïcödé 🔑": 1 })
  assert.strictEqual((yield* versions)["kept"], caughtUpVersions["kept"])

  yield* catchUp(reader, Effect.all([meter(reader, "kept", "gone"), unregister(reader, "changed")]))
  assert.deepStrictEqual(yield* totals, { kept: 2, gone: 1, replaced: 1, "ünïcödé 🔑": 1 })
})

describeHandovers(
  "[U2] a projection keeps its rows and tombstones, and writes its pending changes",
  { file: "usage.ts", releases: releasesSince("3fa003e5"), today },
  (handover) => Effect.provide(continuesTable(handover), layerTableDatabase(handover.database))
)

describe("[U1] a mixed field in SQLite answers the queries", () => {
  const VALUES = { few: 7, many: 100, city: "Berlin", colours: ["red"] }
  /** Checks that the conditions find the expected rows, in the tables of a release and of this version. */
  const expectRows = Effect.fnUntraced(
    function* (release: "3fa003e5" | "57b42866", column: string, rowsByCondition: Readonly<Record<string, string>>) {
      const sql = yield* SqlClient.SqlClient
      const released = yield* Effect.promise(() => importWithRelease<typeof answers>(release, "answers.ts"))
      const { effect, lines } = logged(Effect.all([released.write("released", VALUES), answers.write("today", VALUES)]))
      for (const table of ["released", "today"]) {
        yield* sql.unsafe(`CREATE TABLE ${table} (name TEXT PRIMARY KEY, version BIGINT, v ${column})`)
      }
      yield* effect
      for (const table of ["released", "today"]) {
        for (const [condition, name] of Object.entries(rowsByCondition)) {
          const rows = yield* sql.unsafe(`SELECT name FROM ${table} WHERE ${condition}`)
          assert.deepStrictEqual(rows.map((row) => Object.values(row)[0]), [name], `${condition} in ${table}`)
        }
      }
      // The strings of 0.5.0 had no quotes, so its programs need the warning.
      assert.lengthOf(lines.filter((line) => line.includes('The field "v"')), column === "JSON" ? 0 : 1)
    },
    (effect) => Effect.provide(effect, layerSqliteClient(":memory:"))
  )

  it.live("of 0.5.0 for numbers, in a column without a type", () =>
    expectRows("3fa003e5", "", { "v < 50": "few", "v BETWEEN 50 AND 500": "many", "v = 7": "few" }))

  it.live.each(["", "TEXT", "JSON"])(
    "of 0.6.0 for JSON, in a column of the type %j",
    (column) =>
      expectRows("57b42866", column, {
        [`v = '"Berlin"'`]: "city",
        "v ->> '$' = 'Berlin'": "city",
        "v ->> '$' = 100": "many",
        "json(v) = '7'": "few",
        "v ->> 0 = 'red'": "colours"
      })
  )
})
