// The locks that SQLite holds on a store last as long as the store is open: without them, another program takes itself for
// the last user, and deletes the log with all acknowledged writes in it.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, readdirSync } from "node:fs"
import { join } from "node:path"
import * as Sql from "@sworm/sworm/sql"
import { run, toolRuntime } from "../../../scripts/run.ts"
import { nameOf, openLayer, temporary } from "./suite.ts"

const open = (file: string) => openLayer(Sql.layerSqlite({ file }))

/** A program that wants the file for itself, which SQLite grants only if no other program holds a lock on it. */
const TAKE =
  `new (require("node:sqlite").DatabaseSync)(process.argv[1]).exec("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE")`

const isLocked = (file: string): Effect.Effect<boolean> =>
  Effect.promise(async () => {
    const { code, output } = await run(toolRuntime().command, ["-e", TAKE, file], { capture: true })
    if (code !== 0) assert.include(output, "database is locked")
    return code !== 0
  })

describe("a store in a SQLite file stays locked", () => {
  it.live("until it is closed, although its program opens it again, and copies it", () =>
    Effect.gen(function* () {
      const file = join(yield* temporary, "store.db")
      yield* Effect.scoped(Effect.gen(function* () {
        yield* (yield* open(file)).names.write([nameOf("a")])
        yield* Effect.scoped(open(file))
        assert.isTrue(yield* isLocked(file), "after a second layer")
        yield* Sql.backup({ file, copy: `${file}.copy` })
        assert.isTrue(yield* isLocked(file), "after a backup")
      }))
      assert.isFalse(yield* isLocked(file))
    }))

  it.live("when several layers create it concurrently", () =>
    Effect.gen(function* () {
      const folder = yield* temporary
      const file = join(folder, "store.db")
      const stores = yield* Effect.all([open(file), open(file), open(file)], { concurrency: "unbounded" })
      assert.strictEqual(new Set(stores.map(({ names }) => names.id)).size, 1)
      assert.isTrue(yield* isLocked(file))
      assert.sameMembers(readdirSync(folder), ["store.db", "store.db-shm", "store.db-wal"])
    }))
})

it.live("a backup can't overwrite a file of its own store", () =>
  Effect.gen(function* () {
    const folder = yield* temporary
    const file = join(folder, "store.partial")
    yield* Effect.scoped(open(file))
    for (const copy of [join(folder, "store"), `${file}-wal`, `${file}-shm`]) {
      assert.include((yield* Effect.flip(Sql.backup({ file, copy }))).message, "give it another name")
    }
    assert.isTrue(existsSync(file))
  }))
