// Nightly only.
// Collections, spilled answers and `States` on real databases.
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Layer, Option } from "effect"
import { existsSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { agreesWithMap, RESTARTING } from "../../engine/durable/data/model.ts"
import { GROUPED, itemKeys, ONE, plainProgram, upTo } from "../../engine/durable/data/shelves.ts"
import { newFile } from "../setup/support.ts"

const same = assert.deepStrictEqual
const program = plainProgram({ ...RESTARTING, ...GROUPED })
const on = (database: string, { layer } = program) =>
  Effect.provide(Layer.provideMerge(layer, Setup.layer({ database })))
const check = (database: string, schema?: string) =>
  Effect.provide(States.check(program.Shelves), Setup.layerStore({ database, schema }))

const model = (database: string) =>
  Effect.forEach(
    [program, plainProgram(RESTARTING)],
    (one, at) =>
      on(database, one)(Effect.forEach(upTo(3, 10 * at), (seed) => agreesWithMap(one, seed), { concurrency: 3 }))
  )

const count = (keys: ReadonlyArray<unknown>) =>
  Effect.flatMap(
    program.client(),
    (shelf) => Effect.forEach(keys, (key) => shelf.Count({ key: `${key}` }), { concurrency: 200 })
  )
const ODD = ["\0", "🔑".repeat(500)]

/** A file with the largest turns, and with spilled answers. */
const filled = Effect.tap(
  newFile,
  (file) =>
    on(file)(
      Effect.all([
        program.fill(upTo(10_000), "x"),
        program.fill(upTo(31), "x".repeat(131_000)),
        count(upTo(10_000)),
        count(ODD)
      ])
    )
)

const hasAllUntilItEnds = Effect.fnUntraced(function* (database: string) {
  same(yield* check(database), { states: 1, entries: 10_000, failures: 0, unreadable: [] })
  yield* on(database)(Effect.gen(function* () {
    same(yield* count([...ODD, "new", "new"]), [10_001, 10_002, 10_003, 10_003])
    const found = yield* program.turn((self) => program.numbers.getAll(self, upTo(1000)))
    same(found.map(Option.getOrThrow).join("").length, 31 * 131_000 + 969)
    yield* program.fill(upTo(10_000, 5000), "y")
    yield* (yield* program.Shelves).unregister(ONE)
    yield* waitUntil(
      "the entries are deleted",
      Effect.map(Effect.delay(itemKeys("entry"), 200), ({ length }) => length === 0)
    )
  }))
})

it.live("collections on SQLite behave like a Map", () => Effect.flatMap(newFile, model))

it.live("a backup contains collection entries and stored responses", () =>
  Effect.gen(function* () {
    const [file, copy] = [yield* filled, yield* newFile]
    same(yield* Sql.backup({ file, copy }), { names: 1, snapshots: 1 })
    yield* hasAllUntilItEnds(copy)
  }))

it.live("Setup.layerStore creates no file", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    for (const database of [file, ":memory:"]) {
      assert.match(String(yield* Effect.flip(check(database))), /there is no file|needs the SQLite file/)
    }
    assert.isFalse(existsSync(file))
  }))

it.live("Setup.layerStore rejects a file without a store, which would pass any check", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    const other = yield* Effect.acquireRelease(Effect.sync(() => new DatabaseSync(file)), (open) =>
      Effect.sync(() => open.close()))
    other.exec("CREATE TABLE orders (id int)")
    same([yield* Effect.isFailure(check(file)), other.prepare("SELECT name FROM sqlite_master").all().length], [
      true,
      1
    ])
  }))

needing(withPostgres).live(
  "a copy to PostgreSQL has collection entries and stored responses, and its collections behave like a Map",
  () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const { code, err } = yield* sworm("", ["copy", yield* filled, url])
      same(code, 0, err)
      yield* hasAllUntilItEnds(url)
      yield* model(url)
    })
)

needing(withPostgres).live("Setup.layerStore rejects a schema without a store", () =>
  Effect.gen(function* () {
    assert.isTrue(yield* Effect.isFailure(check((yield* startServer()).url, "mistyped")))
  }))

needing(withPostgres).live("expired responses are deleted from SQLite and PostgreSQL", () =>
  Effect.gen(function* () {
    const clock = yield* Clock.Clock
    const inTwoDaysMs = () => clock.currentTimeMillisUnsafe() + 2 * 86_400_000
    const inTwoDays = Object.create(clock, {
      currentTimeMillisUnsafe: { value: inTwoDaysMs },
      currentTimeMillis: { value: Effect.sync(inTwoDaysMs) }
    })
    const areGone = Effect.map(Effect.forEach(["answers", "expiry"], itemKeys), (keys) => keys.flat().length === 0)
    const expire = Effect.fnUntraced(function* (database: string) {
      assert.isFalse(yield* on(database)(Effect.andThen(count(upTo(1000)), areGone)))
      const later = Effect.andThen(waitUntil("the answers are deleted", Effect.delay(areGone, 500)), count([0]))
      same(yield* Effect.provideService(on(database)(later), Clock.Clock, inTwoDays), [1001])
    })
    yield* Effect.forEach([yield* newFile, (yield* startServer()).url], expire, { concurrency: 2 })
  }))
