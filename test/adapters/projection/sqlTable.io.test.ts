// `Projection.sqlTable` on a SQLite database in memory, without a node.
import { describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layerSqliteClient } from "../sql/clients.ts"
import { sqlTableCases } from "./sqlTableCases.ts"

describe("a table in SQLite", () => {
  sqlTableCases(
    "SQLite",
    (title, effect) => it.effect(title, () => Effect.provide(effect, layerSqliteClient(":memory:")))
  )
})
