// The statements and transactions that stored calls take. Each transaction is one flush of the disk.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { DatabaseSync, type SQLInputValue } from "node:sqlite"
import { Memory, Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import type { Database, SqlRows, Statement } from "../../../adapters/sql/database.ts"
import { GroupCommit } from "../../../adapters/sql/GroupCommit.ts"
import { storeError } from "../../../adapters/sql/errors.ts"
import { makeNames } from "../../../adapters/sql/nameStore.ts"
import { makeSnapshots } from "../../../adapters/sql/snapshotStore.ts"
import { makeStartLookup } from "../../../adapters/sql/startLookup.ts"
import { prepareTables, tablesOf } from "../../../adapters/sql/tables.ts"
import { readsLargeStates } from "./largeStates.ts"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { payload: { amount: Schema.Int }, success: Schema.Int })],
  snapshot: "eachCall"
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}

const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: ({ amount }, { state }) => Ref.updateAndGet(state, (count) => count + amount) }
})

/** Starts a node with these counters, each of which has had a call. */
const start = (names: ReadonlyArray<string>, sqlite = new DatabaseSync(":memory:")) =>
  Effect.gen(function* () {
    const run = ({ params, sql }: Statement): SqlRows =>
      sqlite.prepare(sql).all(...params as ReadonlyArray<SQLInputValue>)
    let counts = { reads: 0, transactions: 0, statements: 0 }
    const database: Database = {
      dialect: "sqlite",
      read: (statement) =>
        Effect.try({
          try: () => {
            counts.reads++
            return run(statement)
          },
          catch: (error) => new SwormError.SnapshotStoreError({ detail: String(error) })
        }),
      write: (statements) =>
        Effect.sync(() => {
          counts.transactions++
          counts.statements += statements.length
          return statements.map(run)
        })
    }
    const tables = tablesOf("t_")
    const { id } = yield* prepareTables(database, tables)
    const queue = new GroupCommit(database)
    yield* queue.run
    const records = makeNames(database, queue, tables, id)
    const snapshots = makeSnapshots(database, queue, tables, records)
    const services = yield* Layer.build(Counters.layer.pipe(
      Layer.provide(CounterLayer),
      Layer.provide(Memory.layer),
      Layer.provide(Layer.succeed(SnapshotStore.SnapshotStore)(snapshots))
    ))
    const counters = Context.get(services, Counters)
    const add = (name: string, amount = 1) => counters.ensure(Counter, name, {}).Add({ amount })
    yield* Effect.forEach(names, (name) => add(name), { concurrency: "unbounded" })
    // The node reads the store in the background during its first turns.
    yield* Effect.replicateEffect(Effect.yieldNow, 20)
    const countsOf = <A, E>(work: Effect.Effect<A, E>) =>
      Effect.suspend(() => {
        counts = { reads: 0, transactions: 0, statements: 0 }
        return Effect.map(work, () => ({ ...counts }))
      })
    return { add, counters, countsOf, database, snapshots, tables }
  })

describe("a call to a durable process with a snapshot after each call", () => {
  it.effect("takes one statement, and none if it changes nothing", () =>
    Effect.gen(function* () {
      const { add, countsOf } = yield* start(["a"])
      const tenCalls = Effect.replicateEffect(add("a"), 10)
      assert.deepStrictEqual(yield* countsOf(tenCalls), { reads: 0, transactions: 10, statements: 10 })
      assert.deepStrictEqual(yield* countsOf(add("a", 0)), { reads: 0, transactions: 0, statements: 0 })
    }))

  it.effect("shares one statement with concurrent calls to other processes", () =>
    Effect.gen(function* () {
      const names = Array.from({ length: 32 }, (_, at) => `${at}`)
      const { add, countsOf } = yield* start(names)
      const calls = Effect.forEach(names, (name) => add(name), { concurrency: "unbounded" })
      assert.deepStrictEqual(yield* countsOf(calls), { reads: 0, transactions: 1, statements: 1 })
    }))
})

describe.for([1, 32])("%i concurrent callers", (callers) => {
  const names = Array.from({ length: callers }, (_, at) => `${at}`)
  const each = <A, E>(call: (name: string) => Effect.Effect<A, E>) =>
    Effect.forEach(names, (name) => call(name), { concurrency: "unbounded" })

  it.effect("of new names share two transactions", () =>
    Effect.gen(function* () {
      const { add, countsOf } = yield* start(["first"])
      // Three statements acquire the names, and two write the rows and the records with the first turns.
      assert.deepStrictEqual(yield* countsOf(each(add)), { reads: 0, transactions: 2, statements: 5 })
    }))

  it.effect("of sleeping processes share their transactions, whatever their groups", () =>
    Effect.gen(function* () {
      const sqlite = new DatabaseSync(":memory:")
      yield* Effect.scoped(Effect.flatMap(
        start([...names, "first"], sqlite),
        ({ counters }) => each((name) => counters.join("all", name))
      ))
      const { add, countsOf } = yield* start(["first"], sqlite)
      assert.deepInclude(yield* countsOf(each(add)), { reads: 0, transactions: 2 })
      assert.deepStrictEqual(yield* each((name) => add(name, 0)), names.map(() => 2))
    }))
})

it.effect("large states that are read concurrently take a statement for every 4 MiB", () =>
  Effect.gen(function* () {
    const { countsOf, snapshots } = yield* start(["a"])
    assert.strictEqual((yield* countsOf(readsLargeStates(snapshots))).reads, 3)
  }))

it.effect("a look-up finds a name's record although its snapshot row is damaged", () =>
  Effect.gen(function* () {
    const { database, tables } = yield* start(["a"])
    const damage = storeError("the database", { code: 11, message: "database disk image is malformed" })
    const read: Database["read"] = (statement) =>
      Effect.filterOrFail(database.read(statement), (rows) => rows.every(({ part }) => part !== "row"), () => damage)
    const { own, row } = yield* makeStartLookup({ ...database, read }, tables)("Counters", "a", true)
    assert.deepStrictEqual([own?.name, row], ["a", undefined])
  }))
