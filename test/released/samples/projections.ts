/** A projection whose table lags behind, with its identity, its pending changes and its tombstones. */
import { Effect, Layer } from "effect"
import assert from "node:assert/strict"
import { declareReport, readColumn } from "../reports.ts"
import { AfterJoin, defineSample } from "../sample.ts"

const { add, catchUp, layer, table, unregister } = declareReport()

export const sample = defineSample({
  layer: ({ place }) => Layer.provide(layer(place), AfterJoin),
  *prepare() {
    yield* Effect.andThen(add("kept", "changed", "deleted", "replaced", "replaced", "gone"), catchUp)
    yield* Effect.andThen(unregister("gone"), catchUp)
  },
  *write() {
    yield* Effect.andThen(unregister("deleted", "replaced"), add("changed", "changed", "replaced", "ünïcödé 🔑"))
  },
  *read() {
    assert.deepEqual(yield* readColumn("total"), { kept: 1, changed: 1, deleted: 1, replaced: 2 })
    const versions = yield* readColumn("version")
    yield* catchUp
    // Without its tombstone, this late write would bring a row back.
    yield* table.write([{ name: "gone", key: "gone", row: { total: 1 }, version: versions["kept"]! }])
    assert.deepEqual(yield* readColumn("total"), { kept: 1, changed: 3, replaced: 1, "ünïcödé 🔑": 1 })
    assert.equal((yield* readColumn("version"))["kept"], versions["kept"], "The table was rebuilt needlessly.")

    yield* Effect.all([add("kept", "gone"), unregister("changed"), catchUp])
    assert.deepEqual(yield* readColumn("total"), { kept: 2, gone: 1, replaced: 1, "ünïcödé 🔑": 1 })
  }
})
