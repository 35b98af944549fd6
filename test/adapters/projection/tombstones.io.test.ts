import { expect, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Tombstones } from "../../../adapters/projection/tombstones.ts"
import { SqlClient } from "effect/sql"
import { layerSqliteClient } from "../sql/clients.ts"

const WEEK = 7 * 24 * 3_600_000

const open = Effect.gen(function* () {
  const sql = Context.get(yield* Layer.build(layerSqliteClient(":memory:")), SqlClient.SqlClient)
  const tombstones = new Tombstones(sql, "deleted")
  yield* tombstones.lock()
  return { sql, tombstones }
})

it.effect("The newest deletion of a name blocks older writes, in whatever order the deletions arrive", () =>
  Effect.gen(function* () {
    const { tombstones } = yield* open
    for (const version of [10, 30, 20]) yield* tombstones.add(["a"], version)
    yield* tombstones.add(["other"], 40)
    const changes = [{ name: "a" }, { name: "b" }]
    expect(yield* tombstones.withoutDeleted(changes, 29)).toEqual([{ name: "b" }])
    expect(yield* tombstones.withoutDeleted(changes, 30)).toEqual(changes)
  }))

it.effect("A tombstone lasts for a week, and an older write is rejected", () =>
  Effect.gen(function* () {
    const { sql, tombstones } = yield* open
    for (const version of [1, 2, WEEK + 2]) yield* tombstones.add([`at ${version}`], version)
    expect(yield* sql`SELECT 1 FROM deleted`).toHaveLength(2)
    expect(yield* tombstones.withoutDeleted([{ name: "a" }], 2)).toHaveLength(1)
    expect(yield* Effect.flip(tombstones.withoutDeleted([{ name: "a" }], 1))).toContain("Check the clocks")
  }))
