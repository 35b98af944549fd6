// Nightly only.
// Indexes on real databases.
import { assert, it } from "@effect/vitest"
import { Index, SnapshotStore } from "@sworm/sworm"
import { Array, Effect, Layer } from "effect"
import { vi } from "vitest"
import { encodeIndexEntry, indexPrefix } from "../../../src/durable/indexes/rules.ts"
import type { ItemWrite } from "../../../src/model/rows/transactions.ts"
import { bySite, indexed, listed, onceBuilt, withoutIndex } from "../../engine/durable/indexes/twins.ts"
import { needing } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { newFile } from "../setup/support.ts"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"

const same = assert.deepStrictEqual
const { Fleet, create, end, move, register } = indexed
const on = (database: string, { layer } = indexed) =>
  Effect.provide(Layer.provideMerge(layer, Setup.layer({ database })))

const NAMES = Array.makeBy(250, (at) => `${1000 + at}`)
const inOslo = (names: ReadonlyArray<string>): ReadonlyArray<string> => names.map((name) => `${name} oslo`)

const build = Effect.fnUntraced(function* (database: string) {
  yield* on(database, withoutIndex())(Effect.forEach(NAMES, (name) => create(name, "oslo"), { concurrency: 50 }))
  same(yield* on(database)(onceBuilt), inOslo(NAMES))
})

/** Needs no build, and follows changes, also with the longest name and key. */
const isWhole = Effect.gen(function* () {
  same(yield* listed, inOslo(NAMES))
  const [name, site] = ["🔑".repeat(128), "\0".padEnd(491, "x")]
  yield* Effect.all([end("1000"), move("1001", "rome"), register(name, site)])
  same(yield* listed, [`${name} ${site}`, ...inOslo(NAMES.slice(2)), "1001 rome"])
})

/** Counts the requests and the items that a query for 50 names reads. `plans.real.test.ts` has the cost of such a request. */
const readsAmong = Effect.fnUntraced(function* (count: number) {
  const transactions = yield* SnapshotStore.SnapshotStore
  const prefix = indexPrefix("Fleet", "Twin", "bySite")
  const data = Uint8Array.of(0)
  const entries = Array.makeBy(count, (at): ItemWrite => [encodeIndexEntry(prefix, ["bern", at], `${at}`), data])
  for (const [at, items] of Array.chunksOf(entries, 5000).entries()) {
    yield* transactions.commit({
      sworm: "Filler",
      name: `${count} ${at}`,
      version: 1,
      id: "1",
      over: undefined,
      data,
      items
    })
  }
  const { range } = transactions
  const sizes: Array<number> = []
  const spy = vi.spyOn(transactions, "range").mockImplementation((asked) =>
    Effect.tap(range(asked), ({ length }) => Effect.sync(() => asked.from.startsWith(prefix) && sizes.push(length)))
  )
  same(yield* Index.count(Fleet, bySite, { prefix: ["bern"], after: 499, before: 550 }), 50)
  spy.mockRestore()
  return sizes
})

const readsTheSame = Effect.forEach(
  [1000, 100_000],
  (count) => Effect.map(readsAmong(count), (sizes) => same(sizes, [0, 50, 0]))
)

it.live("an index is built on SQLite, is in a backup, and reads only matching rows", () =>
  Effect.gen(function* () {
    const [file, copy] = [yield* Effect.tap(newFile, build), yield* newFile]
    yield* Sql.backup({ file, copy })
    yield* on(copy)(Effect.andThen(isWhole, readsTheSame))
  }), 120_000)

needing(withPostgres).live(
  "an index is copied to PostgreSQL, is built there, and reads only matching rows",
  () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const { code, err } = yield* sworm("", ["copy", yield* Effect.tap(newFile, build), url])
      same(code, 0, err)
      same(yield* on(url)(listed), inOslo(NAMES))
      yield* build(url)
      yield* on(url)(Effect.andThen(isWhole, readsTheSame))
    }),
  120_000
)
