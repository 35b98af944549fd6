// The store in a SQLite file on a small disk, which the test mounts.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { SwormError } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { smallDisk } from "./smallDisk.ts"
import { nameOf, type Open, openLayer } from "./suite.ts"

const inFile = (file: string): Open => openLayer(Sql.layerSqlite({ file }))

const data = (length: number): Uint8Array => new Uint8Array(length).fill(7)

describe("a store in a SQLite file", () => {
  it.live("on a full disk: says so, keeps all it has, and continues when there is room", (context) =>
    Effect.scoped(Effect.gen(function* () {
      const folder = yield* smallDisk(2)
      if (folder === undefined) return context.skip("this user can't mount a small disk")
      const filler = join(folder, "filler")
      writeFileSync(filler, data(1_000_000))
      const { names, snapshots } = yield* inFile(join(folder, "store.db"))
      let stored = 0
      const fill: Effect.Effect<never, SwormError.SnapshotStoreError> = Effect.forever(
        Effect.suspend(() =>
          Effect.tap(snapshots.put("S", `n${stored}`, data(20_000)), () => Effect.sync(() => stored++))
        )
      )
      assert.include((yield* Effect.flip(fill)).message, "the disk is full")
      assert.isAbove(stored, 5)
      for (let at = 0; at < stored; at++) assert.deepStrictEqual(yield* snapshots.get("S", `n${at}`), data(20_000))
      assert.isUndefined(yield* snapshots.get("S", `n${stored}`))
      rmSync(filler)
      yield* snapshots.put("S", `n${stored}`, data(20_000))
      assert.deepStrictEqual(yield* names.write([nameOf("a")]), [true])
    })))
})
