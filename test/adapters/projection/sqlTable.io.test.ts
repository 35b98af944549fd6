// `Projection.sqlTable` on a SQLite database in memory, without a node.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { layerSqliteClient } from "../sql/clients.ts"
import { query } from "./report.ts"
import { change, sqlTableCases, tableOf } from "./sqlTableCases.ts"

describe("a table in SQLite", () => {
  sqlTableCases(
    "SQLite",
    (title, effect) => it.effect(title, () => Effect.provide(effect, layerSqliteClient(":memory:")))
  )

  it.effect.each(["v)", "v BLOB)", "v JSON)", "v ANY) STRICT"])(
    "keeps a number of a mixed field a number, in a table that ends with %s",
    (ending) =>
      Effect.gen(function* () {
        yield* query(`CREATE TABLE answers (name TEXT PRIMARY KEY, version INT, ${ending}`)
        const values = [7, 100, -0.5, 2 ** 60, "7", [7]]
        yield* tableOf(Schema.Struct({ v: Schema.Json }), { table: "answers" })
          .write(values.map((v, index) => change(`n${index}`, 1, { v })))
        const find = (condition: string) =>
          Effect.map(query(`SELECT name FROM answers WHERE ${condition}`), (rows) => rows.map(({ name }) => name))
        expect(yield* find("v < 50")).toEqual(["n0", "n2"])
        expect(yield* find("v BETWEEN 50 AND 1e19")).toEqual(["n1", "n3"])
        // Every value can still be read as JSON.
        expect(yield* find(`json(v) IN ('7', '-0.5', '"7"', '[7]')`)).toEqual(["n0", "n2", "n4", "n5"])
      }).pipe(Effect.provide(layerSqliteClient(":memory:")))
  )
})
