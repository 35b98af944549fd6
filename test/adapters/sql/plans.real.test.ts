// No statement reads a whole table: stores have millions of names.
import { assert, it } from "@effect/vitest"
import { SwormError } from "@sworm/sworm"
import { Effect } from "effect"
import { DatabaseSync, type SQLInputValue } from "node:sqlite"
import type { Database, SqlRows, Statement } from "../../../adapters/sql/database.ts"
import { GroupCommit } from "../../../adapters/sql/GroupCommit.ts"
import { makeNames } from "../../../adapters/sql/nameStore.ts"
import { makeSnapshots } from "../../../adapters/sql/snapshotStore.ts"
import { prepareTables, tablesOf } from "../../../adapters/sql/tables.ts"
import { ITEMS } from "../../../src/model/rows/transactions.ts"
import { startOf } from "./acquisitions.ts"
import { nameOf } from "./suite.ts"

it.live("all statements of a store in SQLite search by an index, whatever their batch size", () =>
  Effect.scoped(Effect.gen(function* () {
    const sqlite = new DatabaseSync(":memory:")
    const statements = new Map<string, Statement>()
    const run = (statement: Statement): SqlRows => {
      statements.set(statement.sql, statement)
      return sqlite.prepare(statement.sql).all(...statement.params as ReadonlyArray<SQLInputValue>)
    }
    const trying = <A>(work: () => A) =>
      Effect.try({ try: work, catch: (error) => new SwormError.SnapshotStoreError({ detail: String(error) }) })
    const database: Database = {
      dialect: "sqlite",
      read: (statement) => trying(() => run(statement)),
      write: (all) => trying(() => all.map(run))
    }
    const tables = tablesOf("t_")
    yield* prepareTables(database, tables)
    statements.clear()
    const commits = new GroupCommit(database)
    yield* commits.run
    const names = makeNames(database, commits, tables, "id")
    const snapshots = makeSnapshots(database, commits, tables, names)
    const records = Array.from({ length: 511 }, (_, at) => nameOf(`${at}`, 1, { aliases: [`a${at}`], groups: ["g"] }))
    const all = records.map(({ name }) => name)
    const each = <A, E>(run: (name: string) => Effect.Effect<A, E>) =>
      Effect.forEach(all, run, { concurrency: "unbounded", discard: true })

    yield* names.write(records)
    yield* names.write(records.map((record) => ({ ...record, revision: 2 })))
    const { commit, firstSworm, lookUp, range, removeRange, removeRow } = snapshots
    const data = Uint8Array.of(1)
    yield* each((name) => {
      const record = { ...records[Number(name)]!, revision: 3 }
      const items = [[`new ${name}`, data], [`old ${name}`, undefined]] as const
      return commit({ sworm: record.sworm, name, version: 1, id: name, over: undefined, data, items, record })
    })
    for (const isReversed of [false, true]) yield* range({ sworm: ITEMS, from: "new", to: "o", limit: 10, isReversed })
    yield* removeRange({ sworm: ITEMS, from: "new", to: "o", limit: 10 })
    yield* removeRow(records[0]!.sworm, "0", "0")
    yield* firstSworm("S")
    yield* names.read("S", all)
    yield* lookUp!("S", "a1", true)
    yield* each((name) => lookUp!("S", name, true))
    yield* names.withAlias("S", "a1")
    yield* each((name) => names.withAlias("S", `a${name}`))
    for (const group of [undefined, "g"]) {
      for (const prefix of [undefined, "1"]) {
        for (const after of [undefined, "1"]) yield* names.list("S", { group, prefix, after, limit: 10 })
      }
    }
    yield* names.due("S", { after: { dueMs: 0, name: "" }, untilMs: 10, limit: 10 })
    yield* snapshots.acquire(startOf("1/x"))
    yield* each((name) => snapshots.acquire(startOf("1/x", { name })))
    yield* names.owned("S", { after: { owner: "" }, limit: 10 })
    yield* names.forget(10)
    yield* each((name) => snapshots.put("S", name, new Uint8Array(1)))
    yield* each((name) => snapshots.get("S", name))
    yield* each((name) => snapshots.fence("S", name, 1))
    yield* each((name) => snapshots.remove("S", name))

    assert.isAbove(statements.size, 50)
    for (const { params, sql } of statements.values()) {
      const plan = sqlite.prepare(`EXPLAIN QUERY PLAN ${sql}`).all(...params as ReadonlyArray<SQLInputValue>)
      // `v` are the parameters, or one page; all other tables have a name or another letter
      const scans = plan.map(({ detail }) => String(detail)).filter((step) => /^SCAN (t_\w+|[a-uw-z])( |$)/.test(step))
      assert.deepStrictEqual(scans, [], sql)
    }
  })))
