// An index is built on the rows of earlier releases, and again after 0.1.3 has changed them.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import type * as today from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import type * as Sql from "@sworm/sworm/sql"
import { timeout_ms } from "../../cluster/harness.ts"
import { indexed, onceBuilt, withoutIndex } from "../../engine/storage/indexes/twins.ts"
import { newFile } from "../../setup/support.ts"
import { importReleased } from "../version.ts"

it.live("[U2] an index is right after going back to 7753f74, and forth", () =>
  Effect.gen(function* () {
    const database = yield* newFile
    const old = withoutIndex(yield* Effect.promise(() => importReleased<typeof today>("7753f74", "mod.js")))
    const OldSetup = yield* Effect.promise(() => importReleased<typeof Setup>("7753f74", "adapters/setup/mod.js"))
    const onOld = Effect.provide(Layer.provide(old.layer, OldSetup.layer({ database })))
    const listed = Effect.provide(onceBuilt, Layer.provide(indexed.layer, Setup.layer({ database })))
    yield* onOld(Effect.forEach(["ended", "kept", "moved", "used"], (name) => old.create(name, "oslo")))
    assert.deepStrictEqual(yield* listed, ["ended oslo", "kept oslo", "moved oslo", "used oslo"])
    yield* onOld(
      Effect.all([old.end("ended"), old.move("moved", "rome"), old.create("used", ""), old.register("new", "bern")])
    )
    assert.deepStrictEqual(yield* listed, ["new bern", "kept oslo", "used oslo", "moved rome"])
  }), timeout_ms)

it.live("[U2] an index is built on the rows of 9e2a6c6, which have no head", () =>
  Effect.gen(function* () {
    const database = yield* newFile
    const library = yield* Effect.promise(() => importReleased<typeof today>("9e2a6c6", "mod.js"))
    const OldSql = yield* Effect.promise(() => importReleased<typeof Sql>("9e2a6c6", "adapters/sql/mod.js"))
    const old = withoutIndex(library)
    const backend = Layer.provide(library.Memory.layer, OldSql.layerSqlite({ file: database }))
    yield* Effect.provide(
      Effect.forEach(["x", "y"], (name) => old.create(name, "oslo")),
      Layer.provide(old.layer, backend)
    )
    yield* Effect.gen(function* () {
      assert.deepStrictEqual(yield* onceBuilt, ["x oslo", "y oslo"])
      assert.strictEqual((yield* indexed.create("x", "")).readings, 2)
      yield* indexed.end("y")
      assert.strictEqual((yield* indexed.create("y", "rome")).readings, 1)
      assert.deepStrictEqual(yield* onceBuilt, ["x oslo", "y rome"])
    }).pipe(Effect.provide(Layer.provide(indexed.layer, Setup.layer({ database }))))
  }), timeout_ms)
