import { expect, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { readColumns, readPlace } from "../../../adapters/projection/catalog.ts"
import { SqlClient } from "effect/sql"
import { layerSqliteClient } from "../sql/clients.ts"

const open = Effect.suspend(() =>
  Effect.map(Layer.build(layerSqliteClient(":memory:")), Context.get(SqlClient.SqlClient))
)

it.effect("SQLite's columns are found in any case, and classified by their affinity", () =>
  Effect.gen(function* () {
    const sql = yield* open
    yield* sql`CREATE TABLE t (A varchar(9), b CHARINT, c JSON, d, e REAL)`
    const { find } = yield* readColumns(sql, "main.t")
    expect([..."aBcdef"].map((name) => find(name)?.kind)).toEqual(["text", "other", "json", "any", "other", undefined])
  }))

it.effect("A table's place depends on its database and name, but not on the spelling", () =>
  Effect.gen(function* () {
    const sql = yield* open
    const place = yield* readPlace(sql, "t")
    expect(yield* readPlace(sql, "MAIN.T")).toBe(place)
    expect([yield* readPlace(sql, "u"), yield* readPlace(yield* open, "t")]).not.toContain(place)
  }))
