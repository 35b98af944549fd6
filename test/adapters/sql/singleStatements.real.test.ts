// The single statements of PostgreSQL have the same results as the transactions that they stand in for.
import { assert } from "@effect/vitest"
import { Context, Effect, Layer, Random } from "effect"
import { SqlClient } from "effect/sql"
import { fromClient } from "../../../adapters/sql/client.ts"
import type { Database } from "../../../adapters/sql/database.ts"
import { GroupCommit } from "../../../adapters/sql/GroupCommit.ts"
import { makeNames } from "../../../adapters/sql/nameStore.ts"
import { makeSnapshots } from "../../../adapters/sql/snapshotStore.ts"
import { prepareTables, tablesOf } from "../../../adapters/sql/tables.ts"
import type { RowCommit } from "../../../src/model/rows/transactions.ts"
import { needing } from "../../support/needs.ts"
import { logging, onOneServer, ownClient, storesOn } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { acquisitionSuite } from "./acquisitions.ts"
import { nameOf } from "./suite.ts"
import { bytesOf, commitOf, transactionSuite } from "./transactions.ts"

const open = Effect.fnUntraced(function* (database: Database, prefix: string) {
  const tables = tablesOf(prefix)
  const queue = new GroupCommit(database)
  yield* queue.run
  const names = makeNames(database, queue, tables, (yield* prepareTables(database, tables)).id)
  const { commit } = makeSnapshots(database, queue, tables, names)
  const contents = Effect.forEach(
    [`* FROM ${tables.snapshots}`, `sworm, name, revision, data, keys, due, ended FROM ${tables.names}`],
    (rows) => database.read({ sql: `SELECT ${rows} ORDER BY sworm, name`, params: [] })
  )
  return {
    names,
    contents,
    commit: (all: Array<RowCommit>) => Effect.forEach(all, commit, { concurrency: "unbounded" })
  }
})

/** Few versions, ids and revisions exist, so that many commits are repeated, outdated, or ahead of the store. */
const randomCommit = Effect.fnUntraced(function* (name: string) {
  const version = yield* Random.nextIntBetween(1, 3)
  const id = `${yield* Random.choice(["v", "w"])}.${version}`
  const revision = yield* Random.nextIntBetween(0, 3)
  const record = nameOf(name, revision, { data: bytesOf(id), dueMs: yield* Random.choice([undefined, 0, 7.5]) })
  return commitOf(version, {
    name,
    id,
    ...(yield* Random.nextBoolean) && { over: undefined },
    items: yield* Random.choice([[], [[name, bytesOf(id)], [name + id, new Uint8Array()]]] as const),
    record: revision === 0 ? undefined : { ...record, hasSameKeys: revision > 1 }
  })
})

needing(withPostgres).describe("single statements in PostgreSQL", () => {
  const aDatabase = onOneServer()

  transactionSuite("that are prepared", Effect.map(aDatabase(), ({ url }) => storesOn(ownClient({ url }))))
  acquisitionSuite("that are prepared", Effect.map(aDatabase(), ({ url }) => storesOn(ownClient({ url }))))

  logging("accept and reject the same random commits and records as transactions do", () =>
    Effect.gen(function* () {
      const client = Context.get(yield* Layer.build(ownClient({ url: (yield* aDatabase()).url })), SqlClient.SqlClient)
      const { send, ...transacting } = yield* fromClient(client)
      let sent = 0
      const counted: Database["send"] = (statement) => Effect.tap(send!(statement), Effect.sync(() => sent++))
      const [single, model] = [yield* open({ ...transacting, send: counted }, "a_"), yield* open(transacting, "b_")]
      for (let step = 0; step < 300; step++) {
        const names = Array.from({ length: yield* Random.nextIntBetween(1, 5) }, (_, at) => `${step >> 3} ${at}`)
        const commits = yield* Effect.forEach(names, randomCommit)
        const records = commits.flatMap(({ record }) => record ?? [])
        const write = (store: typeof model) => step % 5 === 0 ? store.names.write(records) : store.commit(commits)
        assert.deepStrictEqual(yield* write(single), yield* write(model), `step ${step}`)
      }
      assert.deepStrictEqual(yield* single.contents, yield* model.contents)
      assert.isAbove(sent, 200)
    }).pipe(Random.withSeed(1)))
})
