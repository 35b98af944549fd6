// The store in a SQLite file, by the module of the runtime that runs this.
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { closeSync, openSync, readFileSync, renameSync, rmSync, statSync, writeFileSync, writeSync } from "node:fs"
import { join } from "node:path"
import { main } from "../../../adapters/cli/mod.ts"
import { openSqlite } from "../../../adapters/sql/sqlite.ts"
import { captured } from "../observe/inProcessCommand.ts"
import { nameOf, type Open, openLayer, temporary } from "./suite.ts"
import * as Sql from "@sworm/sworm/sql"

const inFile = (file: string): Open => openLayer(Sql.layerSqlite({ file }))

const data = (length: number): Uint8Array => new Uint8Array(length).fill(7)

describe("a store in a SQLite file", () => {
  const given = (
    text: string,
    run: (file: string) => Effect.Effect<void, unknown, Scope.Scope>
  ) => it.live(text, () => Effect.scoped(Effect.flatMap(temporary, (folder) => run(join(folder, "new", "store.db")))))

  given("creates its folder, and only the owner may read its files", (file) =>
    Effect.gen(function* () {
      yield* (yield* inFile(file)).snapshots.put("S", "a", data(10))
      for (const path of [file, `${file}-wal`]) assert.strictEqual(statSync(path).mode & 0o777, 0o600, path)
    }))

  given("flushes each write, except for those that matter only to running programs", (file) =>
    Effect.gen(function* () {
      const { read, write } = yield* openSqlite(file)
      const [FULL, NORMAL] = [2, 1]
      const levels: Array<unknown> = []
      for (const [at, isVolatile] of [false, true, false, true, undefined].entries()) {
        yield* write([], isVolatile)
        // its result is part of the prepared statement, so each needs a text of its own
        levels.push(...yield* read({ sql: `PRAGMA synchronous -- ${at}`, params: [] }))
      }
      assert.deepStrictEqual(levels, [FULL, NORMAL, FULL, NORMAL, FULL].map((synchronous) => ({ synchronous })))
    }))

  given("rejects a file that a later release has changed, and says so", (file) =>
    Effect.gen(function* () {
      yield* Effect.scoped(inFile(file))
      const sql = "UPDATE sworm_about SET value = '1000' WHERE key = 'neededVersion'"
      yield* Effect.scoped(Effect.flatMap(openSqlite(file), (database) => database.write([{ sql, params: [] }])))
      assert.include((yield* Effect.flip(inFile(file))).message, "Update Sworm")
    }))

  given("says what is wrong with a damaged file", (file) =>
    Effect.gen(function* () {
      yield* Effect.scoped(Effect.gen(function* () {
        const { names } = yield* inFile(file)
        yield* names.write(Array.from({ length: 500 }, (_, at) => nameOf(`n${at}`, 1, { data: data(200) })))
      }))
      const opened = openSync(file, "r+")
      const { size } = statSync(file)
      for (let at = 40 * 1024; at < size; at += 4096) writeSync(opened, data(4096), 0, 4096, at)
      closeSync(opened)
      yield* Effect.scoped(Effect.gen(function* () {
        const error = yield* Effect.flip(Effect.flatMap(inFile(file), ({ names }) => names.list("S", { limit: 500 })))
        assert.include(error.message, "put a backup in its place")
        assert.include(error.message, file)
      }))
      writeFileSync(file, "this is a letter, and a rather long one: ".repeat(100))
      for (const extension of ["-wal", "-shm"]) rmSync(file + extension, { force: true })
      assert.include((yield* Effect.flip(inFile(file))).message, "not a file of SQLite")
      assert.include(readFileSync(file, "utf8"), "a letter")
    }))

  given("can be backed up during writes, and restored from the backup", (file) =>
    Effect.gen(function* () {
      const copy = `${file}.copy`
      const id = yield* Effect.scoped(Effect.gen(function* () {
        const { names, snapshots } = yield* inFile(file)
        yield* names.write(Array.from({ length: 500 }, (_, at) => nameOf(`n${at}`)))
        yield* snapshots.put("S", "n0", data(50_000))
        let at = 0
        const writing = Effect.forever(Effect.suspend(() => names.write([nameOf(`later ${at++}`)])))
        yield* Effect.forkScoped(writing)
        assert.strictEqual((yield* captured(main(["backup", file, copy]))).code, 0)
        assert.strictEqual((yield* captured(main(["backup", file, copy]))).code, 1, "a copy is not replaced")
        return names.id
      }))
      for (const extension of ["", "-wal", "-shm"]) rmSync(file + extension, { force: true })
      renameSync(copy, file)
      const { names, snapshots } = yield* inFile(file)
      assert.strictEqual(names.id, id)
      assert.lengthOf(yield* names.list("S", { prefix: "n", limit: 1000 }), 500)
      assert.deepStrictEqual(yield* snapshots.get("S", "n0"), data(50_000))
    }))
})
