// An index that a release has built stays valid. An index is built on rows without entries, and again after 0.1.3 has changed them.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { DatabaseSync } from "node:sqlite"
import type * as today from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import type * as Sql from "@sworm/sworm/sql"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { indexed, onceBuilt, withoutIndex } from "../../engine/storage/indexes/twins.ts"
import { newFile } from "../../adapters/setup/support.ts"
import { importReleased, type Release, releasesSince } from "../version.ts"

/** Returns the program of `twins.ts` on a release. Each `run` starts a node, and stops it afterwards. */
const programOn = Effect.fnUntraced(function* (release: Release, database: string) {
  const library = yield* Effect.promise(() => importReleased<typeof today>(release, "mod.js"))
  const OldSetup = yield* Effect.promise(() => importReleased<typeof Setup>(release, "adapters/setup/mod.js"))
  const program = withoutIndex(library)
  return { ...program, library, run: Effect.provide(Layer.provide(program.layer, OldSetup.layer({ database }))) }
})

/** Adds the index to that program. A device at the site "unknown" has no valid key here, and so stops a build. */
const indexedOn = Effect.fnUntraced(function* (release: Release, database: string) {
  const program = yield* programOn(release, database)
  const { Index } = program.library
  const bySite = Index.of(program.Twin, "bySite", ({ firmware, site }) => {
    if (site === "unknown") throw new Error("no such site")
    return [site, firmware]
  })
  const status = Effect.match(Index.count(program.Fleet, bySite), {
    onSuccess: () => "built",
    onFailure: (error) => error._tag === "IndexUnavailable" ? error.reason : error._tag
  })
  const reaches = (expected: "built" | "UnreadableState") =>
    waitUntil(`the status of the index is ${expected}`, Effect.map(status, (seen) => seen === expected))
  return { ...program, reaches }
})

const runToday = (database: string) => Effect.provide(Layer.provide(indexed.layer, Setup.layer({ database })))

/** Reads the generation of the index, which is 0 for the first build and grows with each further one. */
const generationIn = (file: string): number => {
  const database = new DatabaseSync(file)
  const row = database.prepare(
    "SELECT CAST(data AS TEXT) AS build FROM sworm_snapshots WHERE CAST(name AS TEXT) LIKE 'build of index%'"
  ).get()
  database.close()
  return (JSON.parse(row!["build"] as string) as { generation: number }).generation
}

for (const release of releasesSince("22978dd")) {
  it.live(`[U2] an index of ${release} is queried and updated without another build`, () =>
    Effect.gen(function* () {
      const database = yield* newFile
      const old = yield* indexedOn(release, database)
      yield* old.run(Effect.all([
        old.reaches("built"),
        Effect.forEach(["ended", "gone", "moved"], (name) => old.create(name, "oslo")),
        old.register("unused", "ålesund 🔑", -7),
        old.end("gone")
      ]))
      const generation = generationIn(database)
      yield* runToday(database)(Effect.gen(function* () {
        assert.deepStrictEqual(yield* onceBuilt, ["ended oslo", "moved oslo", "unused ålesund 🔑"])
        yield* Effect.all([indexed.end("ended"), indexed.move("moved", "rome"), indexed.create("gone", "bern")])
        assert.deepStrictEqual(yield* onceBuilt, ["gone bern", "moved rome", "unused ålesund 🔑"])
      }))
      assert.strictEqual(generationIn(database), generation)
    }), timeout_ms)

  it.live(`[U2] a build that ${release} has left unfinished is completed`, () =>
    Effect.gen(function* () {
      const database = yield* newFile
      const [plain, old] = [yield* programOn(release, database), yield* indexedOn(release, database)]
      yield* plain.run(
        Effect.all([plain.create("a", "oslo"), plain.create("b", "unknown"), plain.register("c", "bern")])
      )
      yield* old.run(old.reaches("UnreadableState"))
      const generation = generationIn(database)
      // Queries report the stored failure until the build has continued.
      const listed = waitUntil("the index is built", Effect.orElseSucceed(onceBuilt, () => undefined))
      assert.deepStrictEqual(yield* runToday(database)(listed), ["c bern", "a oslo", "b unknown"])
      assert.strictEqual(generationIn(database), generation)
    }), timeout_ms)
}

for (const builder of ["22978dd", "today"] as const) {
  it.live(
    `[U2] an index of ${builder} is correct after 7753f74 has changed its rows and left its entries behind`,
    () =>
      Effect.gen(function* () {
        const database = yield* newFile
        const old = yield* programOn("7753f74", database)
        const listed = runToday(database)(onceBuilt)
        yield* old.run(Effect.forEach(["ended", "kept", "moved", "used"], (name) => old.create(name, "oslo")))
        if (builder === "today") {
          assert.deepStrictEqual(yield* listed, ["ended oslo", "kept oslo", "moved oslo", "used oslo"])
        } else {
          const { reaches, run } = yield* indexedOn(builder, database)
          yield* run(reaches("built"))
        }
        yield* old.run(
          Effect.all([old.end("ended"), old.move("moved", "rome"), old.create("used", ""), old.register("new", "bern")])
        )
        assert.deepStrictEqual(yield* listed, ["new bern", "kept oslo", "used oslo", "moved rome"])
        assert.isAbove(generationIn(database), 0)
      }),
    timeout_ms
  )
}

it.live("[U2] an index is built on the rows of release 9e2a6c6, which have no header", () =>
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
