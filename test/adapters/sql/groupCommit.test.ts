// Writes share transactions, within limits, and each caller gets its own result.
import { assert, describe, it } from "@effect/vitest"
import { SwormError } from "@sworm/sworm"
import { Effect, Fiber, Layer, type Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, Statement } from "effect/sql"
import type { Database } from "../../../adapters/sql/database.ts"
import { storeError } from "../../../adapters/sql/errors.ts"
import { GroupCommit, type WriteKind } from "../../../adapters/sql/GroupCommit.ts"
import { GroupRead } from "../../../adapters/sql/GroupRead.ts"
import * as Sql from "@sworm/sworm/sql"

interface Put {
  readonly key: string
  readonly bytes: number
}

/** Returns for each row the number of its transaction. */
const put: WriteKind<Put, string> = {
  rowKeyOf: ({ key }) => key,
  bytesOf: ({ bytes }) => bytes,
  plan: (rows) => ({
    statements: rows.map(({ key }) => ({ sql: "put", params: [key] })),
    results: (returned) => returned.map(([row]) => String(row?.["result"]))
  })
}

const error = new SwormError.SnapshotStoreError({ detail: "the disk is full" })

/** A database whose transactions take until the test continues, and fail if they write the key "bad". */
const start = (dialect: Database["dialect"] = "sqlite", failure = error) =>
  Effect.gen(function* () {
    const transactions: Array<ReadonlyArray<unknown>> = []
    const database: Database = {
      dialect,
      read: () => Effect.succeed([]),
      write: (statements) =>
        Effect.suspend(() => {
          const keys = statements.map(({ params: [key] }) => key)
          const number = transactions.push(keys)
          const results = keys.map((key) => [{ result: `${String(key)} in ${number}` }])
          return Effect.andThen(Effect.yieldNow, keys.includes("bad") ? Effect.fail(failure) : Effect.succeed(results))
        })
    }
    const commits = new GroupCommit(database)
    yield* commits.run
    const write = (key: string, bytes = 1) => commits.write(put, [{ key, bytes }])
    return { commits, transactions, write }
  })

const together = <A, E>(writes: ReadonlyArray<Effect.Effect<A, E, Scope.Scope>>) =>
  Effect.all(writes, { concurrency: "unbounded" })

describe("group commit", () => {
  it.effect("writes at most a thousand rows at a time, and each key once in a transaction, in order", () =>
    Effect.gen(function* () {
      const { transactions, write } = yield* start()
      const keys = Array.from({ length: 2_500 }, (_, at) => `${at}`)
      const results = yield* together(keys.map((key) => write(key)))
      assert.deepStrictEqual(results.map(([result]) => result!.split(" in ")[0]), keys)
      assert.isAtMost(transactions.length, 4)
      assert.isAtMost(Math.max(...transactions.map(({ length }) => length)), 1_000)

      const again = yield* together([write("a"), write("b"), write("a"), write("a")])
      const numbers = again.map(([result]) => Number(result!.split(" in ")[1]))
      assert.isTrue(numbers[0]! < numbers[2]! && numbers[2]! < numbers[3]!, numbers.join())
    }))

  it.effect("does not wait for the event loop with lone writes, but never starves it", () =>
    Effect.gen(function* () {
      const answer = Effect.succeed([[]])
      const commits = new GroupCommit({ dialect: "pg", read: () => Effect.succeed([]), write: () => answer })
      yield* commits.run
      let turns = 0
      yield* Effect.forkScoped(Effect.forever(Effect.sync(() => turns++)))
      yield* Effect.replicateEffect(commits.write(put, [{ key: "a", bytes: 1 }]), 160)
      assert.closeTo(turns, 10, 3)
    }))

  it.effect("writes no more than some megabytes at a time, and rejects more than it can hold", () =>
    Effect.gen(function* () {
      const { transactions, write } = yield* start()
      const MB = 1024 * 1024
      yield* together(Array.from({ length: 40 }, (_, at) => write(`${at}`, MB)))
      assert.isAbove(transactions.length, 4)
      const outcomes = yield* together(Array.from({ length: 300 }, (_, at) => Effect.exit(write(`${at}`, 2 * MB))))
      const refused = outcomes.filter(({ _tag }) => _tag === "Failure")
      assert.isAbove(refused.length, 100)
      assert.include(String(refused[0]), "too slow")
      yield* write("later")
    }))

  it.effect("rejects a row that is too large for PostgreSQL before it is sent", () =>
    Effect.gen(function* () {
      const { transactions, write } = yield* start("pg")
      assert.include((yield* Effect.flip(write("huge", 2 ** 30))).message, "256 MiB")
      yield* write("large", 2 ** 27)
      assert.deepStrictEqual(transactions, [["large"]])
    }))

  it.effect("fails the writes of a failed transaction, and then continues", () =>
    Effect.gen(function* () {
      const { commits, write } = yield* start()
      const outcomes = yield* together([write("first"), write("bad"), write("other")].map(Effect.result))
      assert.include(outcomes.map(({ _tag }) => _tag), "Failure")
      assert.deepStrictEqual(yield* Effect.flip(write("bad")), error)
      const broken: WriteKind<Put, string> = { ...put, plan: () => assert.fail("can't be encoded") }
      assert.include((yield* Effect.flip(commits.write(broken, [{ key: "a", bytes: 1 }]))).message, "can't be encoded")
      assert.lengthOf(yield* write("good"), 1)
    }))

  it.effect("fails only the row that the database rejects", () =>
    Effect.gen(function* () {
      const keys = Array.from({ length: 100 }, (_, at) => at === 37 ? "bad" : `${at}`)
      for (const code of ["22P05", "23514", "54000", "P0001", "XX001", 18, 275]) {
        const refusal = storeError("the database", { code, message: "refused" })
        const { transactions, write } = yield* start(typeof code === "number" ? "sqlite" : "pg", refusal)
        const outcomes = yield* together(keys.map((key) => Effect.result(write(key))))
        assert.deepStrictEqual(keys.filter((_, at) => outcomes[at]!._tag === "Failure"), ["bad"], `${code}`)
        assert.isAtMost(transactions.length, 16)

        const reading = new GroupRead((rows: ReadonlyArray<string>) =>
          rows.includes("bad") ? Effect.fail(refusal) : Effect.succeed(rows)
        )
        const read = yield* together(keys.map((key) => Effect.orElseSucceed(reading.get(key), () => "failed")))
        assert.deepStrictEqual(read, keys.with(37, "failed"))
      }
    }))

  it.effect("retries no transaction that may have been committed", () =>
    Effect.gen(function* () {
      for (const code of ["08006", "57P01", "40003", "XX000", 10, undefined]) {
        const { commits, transactions } = yield* start("pg", storeError("the database", { code, message: "unknown" }))
        yield* Effect.flip(commits.write(put, ["a", "bad", "b"].map((key) => ({ key, bytes: 1 }))))
        yield* commits.write(put, [{ key: "later", bytes: 1 }])
        assert.deepStrictEqual(transactions, [["a", "bad", "b"], ["later"]], `${code}`)
      }
    }))

  it.effect("skips writes that were interrupted while queued, and fails queued and later writes when it closes", () =>
    Effect.gen(function* () {
      const { commits, queued, transactions, write } = yield* Effect.scoped(Effect.gen(function* () {
        const started = yield* start()
        const running = yield* Effect.forkChild(started.write("running"), { startImmediately: true })
        const interrupted = yield* Effect.forkChild(started.write("interrupted"), { startImmediately: true })
        yield* Fiber.interrupt(interrupted)
        yield* Fiber.join(running)
        const queued = yield* Effect.forkChild(started.write("queued"), { startImmediately: true })
        return { ...started, queued }
      }))
      assert.deepStrictEqual(transactions, [["running"]])
      assert.include(String(queued.pollUnsafe()), "closed")
      assert.include((yield* Effect.flip(write("late"))).message, "closed")
      assert.include((yield* Effect.flip(commits.write(put, []))).message, "closed")
    }))
})

describe("a store in SQL", () => {
  const clientOf = (dialect: "mysql" | "mssql" | "sqlite") =>
    Layer.effect(SqlClient.SqlClient)(SqlClient.make({
      acquirer: Effect.never,
      compiler: Statement.makeCompiler({
        dialect,
        placeholder: () => "?",
        onIdentifier: (name) => name,
        onCustom: () => ["", []],
        onRecordUpdate: () => ["", []]
      }),
      driver: "test",
      spanAttributes: []
    })).pipe(Layer.provide(Reactivity.layer))
  const failureOf = (options: Sql.SqlOptions, dialect: "mysql" | "mssql" | "sqlite") =>
    Layer.build(Sql.layer(options).pipe(Layer.provide(clientOf(dialect)))).pipe(
      Effect.flip,
      Effect.map(({ message }) => message)
    )

  it.effect("rejects databases that it can't use, and prefixes that no table can have", () =>
    Effect.gen(function* () {
      assert.include(yield* failureOf({}, "mysql"), "SQLite and in PostgreSQL")
      assert.include(yield* failureOf({}, "mssql"), "SQLite and in PostgreSQL")
      assert.include(yield* failureOf({ schema: "sworm" }, "sqlite"), "needs PostgreSQL")
      for (const prefix of ["", "A", "1a", "a-b", 'a"; DROP TABLE x; --', "a".repeat(31)]) {
        assert.include(yield* failureOf({ prefix }, "sqlite"), "prefix")
      }
    }))

  const advised = [
    [13, "make room"],
    [5, "another program has locked it"],
    [261, "another program has locked it"],
    [8, "read-only"],
    [11, "put a backup in its place"],
    ["53100", "make room"],
    ["25006", "connect to the primary"],
    ["42501", "rights"],
    ["57P01", "shutting down"],
    ["XX000", "as it said"],
    [undefined, "as it said"]
  ] as const
  for (const [code, advice] of advised) {
    it(`says what to do about the error ${code}`, () => {
      assert.include(storeError("store.db", { code, message: "as it said" }).message, advice)
    })
  }
})
