// The size limits of pages and of copied batches, on a SQLite database in memory.
import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { DatabaseSync } from "node:sqlite"
import * as Sql from "@sworm/sworm/sql"
import { boundedPage } from "../../../adapters/sql/boundedPage.ts"
import { areSame, type CopiedRow, StoreTable } from "../../../adapters/sql/copy/rows.ts"
import { padToPowerOfTwo, partsOf, type Statement } from "../../../adapters/sql/database.ts"
import { SnapshotStore } from "../../../src/SnapshotStore.ts"
import { stub, times } from "../../support/stubs.ts"
import { layerSqliteClient } from "./clients.ts"

const MIB = 2 ** 20

/** Creates a table with a row of each size. Its key has two columns, and the second column repeats. */
const tableOf = Effect.fnUntraced(function* (sizes: ReadonlyArray<number>) {
  const sqlite = yield* Effect.acquireRelease(
    Effect.sync(() => new DatabaseSync(":memory:")),
    (open) => Effect.sync(() => open.close())
  )
  sqlite.exec("CREATE TABLE t (sworm BLOB, name BLOB, data BLOB, PRIMARY KEY (sworm, name))")
  const insert = sqlite.prepare("INSERT INTO t VALUES (?, ?, zeroblob(?))")
  sizes.forEach((size, at) => insert.run(Uint8Array.of(at >> 8), Uint8Array.of(at), size))
  const read = ({ params, sql }: Statement) => Effect.sync(() => sqlite.prepare(sql).all(...params))
  const layout = { name: "snapshots", keyLength: 2, columns: { sworm: "bytes", name: "bytes", data: "bytes" } } as const
  return { read, table: new StoreTable(stub({ dialect: "sqlite", read }), stub({ snapshots: "t" }), layout) }
})

it.effect.each([[false, [4 * MIB - 1, 1]], [true, [3, 2, 1, 4 * MIB - 1]]] as const)(
  "A page ends with the row that reaches 4 MiB (reversed: %s)",
  ([isReversed, sizes]) =>
    Effect.gen(function* () {
      const { read } = yield* tableOf([4 * MIB - 1, 1, 2, 3])
      const { from } = boundedPage("t", "sqlite", { columns: ["n.name"], from: "t n", params: [] }, isReversed)
      expect(yield* read({ sql: `SELECT length(data) AS size FROM ${from}`, params: [] }))
        .toEqual(sizes.map((size) => ({ size })))
    })
)

it.effect.each(
  [
    ["2,000 rows", times(2001, () => 0), [2000, 1]],
    ["4 MiB, or one larger row", [4 * MIB - 1, 1, 1, 4 * MIB + 1], [2, 1, 1]]
  ] as const
)("A copied batch has at most %s", ([, sizes, lengths]) =>
  Effect.gen(function* () {
    const { table } = yield* tableOf(sizes)
    let batch: ReadonlyArray<CopiedRow> = []
    for (const length of [...lengths, 0]) expect((batch = yield* table.batch(batch.at(-1))).length).toBe(length)
  }))

it.effect("A distant key is counted from the row after the given one", () =>
  Effect.gen(function* () {
    const { table } = yield* tableOf([0, 0, 0])
    const [first, , last] = yield* table.batch(undefined)
    expect([yield* table.nthKeyAfter(first, 2), yield* table.nthKeyAfter(first, 3)]).toEqual([
      last!.slice(0, 2),
      undefined
    ])
  }))

it("Batches are the same only if they agree in their length and in every cell", () => {
  const batch = [["a", "b"], ["c", null]]
  expect(
    [structuredClone(batch), [batch[0]!], [...batch, ["d", ""]], [batch[0]!, ["c", ""]]].map((other) =>
      areSame(batch, other)
    )
  )
    .toEqual([true, false, false, false])
})

it("Statements have a power of two of rows, and at most 256", () => {
  const parts = partsOf(times(523, Number))
  expect([parts.map(({ length }) => length), parts.flat()]).toEqual([[256, 256, 8, 2, 1], times(523, Number)])
  expect([[1], [1, 2], [1, 2, 3]].map(padToPowerOfTwo)).toEqual([[1], [1, 2], [1, 2, 3, 3]])
})

it.live("Reading names and forgetting tombstones continue beyond one statement, also among equal times", () =>
  Effect.gen(function* () {
    const store = (yield* SnapshotStore).names
    const names = times(1003, String)
    const record = { sworm: "S", revision: 1, data: new Uint8Array(), aliases: [], groups: [], dueMs: undefined }
    yield* store.write(names.map((name) => ({ ...record, name, endedMs: name === "0" ? 6 : 5 })))
    const stored = Effect.map(store.read("S", names), (records) => records.flatMap((found) => found?.name ?? []))
    expect(yield* stored).toEqual(names)
    yield* store.forget(6)
    expect(yield* stored).toEqual(["0"])
  }).pipe(Effect.provide(Layer.provide(Sql.layer(), layerSqliteClient(":memory:")))))
