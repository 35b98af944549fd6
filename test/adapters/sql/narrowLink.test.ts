// Batches adapt to what the database can take in time.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { noResponse } from "../../../adapters/sql/errors.ts"
import { GroupCommit, type WriteKind } from "../../../adapters/sql/GroupCommit.ts"
import { GroupRead } from "../../../adapters/sql/GroupRead.ts"

const LIMIT_MS = 15_000
const rowsOf = (length: number): Array<number> => Array.from({ length }, (_, at) => at)

/** A database that takes `msOf` for a batch of rows of 1.5 kB. */
const start = Effect.fnUntraced(function* (msOf: (rows: number) => number, way = "transaction") {
  const sizes: Array<number> = []
  let nowMs = 0
  const send = <A>(rows: ReadonlyArray<A>) =>
    Effect.suspend(() => {
      sizes.push(rows.length)
      nowMs += Math.min(LIMIT_MS, msOf(rows.length))
      return msOf(rows.length) > LIMIT_MS ? Effect.fail(noResponse(LIMIT_MS)) : Effect.succeed(rows)
    })
  const kind: WriteKind<number, number> = {
    isConditional: way !== "unconditional",
    rowKeyOf: String,
    bytesOf: () => 1500,
    shortcut: way === "shortcut" ? send : undefined,
    plan: (rows) => ({ statements: rows.map(() => ({ sql: "put", params: [] })), results: () => rows })
  }
  const commits = new GroupCommit({
    dialect: "pg",
    read: () => Effect.succeed([]),
    write: (all) => Effect.as(send(all), [])
  }, () => nowMs)
  yield* commits.run
  const reads = new GroupRead<number, number>(send, () => 1500, () => nowMs)
  const run = (count: number) =>
    way === "read"
      ? Effect.forEach(rowsOf(count), (row) => reads.get(row), { concurrency: "unbounded" })
      : commits.write(kind, rowsOf(count))
  return { sizes, run }
})

describe("a store on a slow network link", () => {
  for (const way of ["transaction", "shortcut", "read"]) {
    it.effect(`retries a ${way} that times out in smaller batches`, () =>
      Effect.gen(function* () {
        const { run, sizes } = yield* start((rows) => 1000 * rows, way)
        assert.deepStrictEqual(yield* run(40), rowsOf(40))
        assert.deepStrictEqual(sizes.filter((size) => size > 15), [40])
      }))

    it.effect(`fails a ${way} that times out again`, () =>
      Effect.gen(function* () {
        const { run } = yield* start(() => Infinity, way)
        assert.include((yield* Effect.flip(run(40))).detail, "has not responded")
      }))
  }

  it.effect("leaves the retry of unconditional writes to their callers", () =>
    Effect.gen(function* () {
      const { run } = yield* start((rows) => 1000 * rows, "unconditional")
      yield* Effect.flip(run(40))
      yield* run(40)
    }))

  it.effect("keeps transactions short, and lets them grow as the link gets faster", () =>
    Effect.gen(function* () {
      let rowMs = 20
      const { run, sizes } = yield* start((rows) => rowMs * rows)
      yield* run(200)
      assert.isAtMost(Math.max(...sizes.slice(1)), 30)
      rowMs = 0
      yield* run(2000)
      assert.isAbove(Math.max(...sizes), 500)
    }))

  it.effect("keeps reads short, and lets them grow as the link gets faster", () =>
    Effect.gen(function* () {
      let rowMs = 40
      const { run, sizes } = yield* start((rows) => rowMs * rows, "read")
      yield* run(200)
      assert.isAtMost(Math.max(...sizes.splice(0).slice(1)), 30)
      rowMs = 0
      yield* run(200)
      assert.include(sizes, 64)
    }))

  it.effect("keeps transactions large if small ones are as slow", () =>
    Effect.gen(function* () {
      const { run, sizes } = yield* start(() => 2000)
      yield* run(2000)
      assert.isBelow(sizes.length, 25)
    }))
})
