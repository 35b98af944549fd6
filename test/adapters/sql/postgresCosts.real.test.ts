// Nightly only.
// The costs of statements in PostgreSQL, in pages that it visits: they depend neither on statistics nor on a long transaction.
import { PgClient } from "@effect/sql-pg"
import { assert } from "@effect/vitest"
import { Array, Effect, Layer, Redacted, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient } from "effect/sql"
import { connectionsOf } from "../../../adapters/postgres/connections.ts"
import { openPassiveStore } from "../../../adapters/postgres/openStore.ts"
import { CONFIGURE_IF_DIRECT } from "../../../adapters/postgres/planCaching.ts"
import { rightsOfBackend } from "../../../adapters/postgres/tables.ts"
import { fromClient } from "../../../adapters/sql/client.ts"
import { layouts, StoreTable } from "../../../adapters/sql/copy/rows.ts"
import { CopyTarget } from "../../../adapters/sql/copy/target.ts"
import { tablesOf } from "../../../adapters/sql/tables.ts"
import { ITEMS, type ItemWrite } from "../../../src/model/rows/transactions.ts"
import { needing } from "../../support/needs.ts"
import { ALL, logging, onOneServer, PATIENT, storesOn, type TestDatabase } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { startOf } from "./acquisitions.ts"
import { nameOf } from "./suite.ts"

const ONE = Uint8Array.of(1)

/** Opens the stores on one session, whose statistics can be had at once. */
const open = Effect.fnUntraced(function* ({ administer, url }: TestDatabase) {
  const sql = yield* Effect.provide(PgClient.makeClient({ url: Redacted.make(url) }), Reactivity.layer)
  const stores = yield* storesOn(Layer.succeed(SqlClient.SqlClient)(sql))
  const counting = (counter: string) => <A, E>(work: Effect.Effect<A, E>) => {
    const count = Effect.andThen(
      sql`select 1 from pg_stat_force_next_flush()`,
      sql.unsafe<{ sum: number }>(`select sum(${counter}(oid))::int from pg_class where relname ~ '^sworm'`)
    )
    return Effect.map(Effect.all([count, work, count]), ([[before], , [after]]) => after!.sum - before!.sum)
  }
  const [pagesOf, entriesOf] = [counting("pg_stat_get_blocks_fetched"), counting("pg_stat_get_tuples_returned")]
  /** Adds living names with their rows and keys, and as many items and ended names. */
  const fill = (from: number, to: number, sworm = "S") =>
    Effect.forEach([
      `sworm_names select '${sworm}', name, 1, data, null, n, null, 0, ('1/' || n % 3)::bytea`,
      `sworm_names select '${sworm}', 'x' || name, 1, data, null, null, 100 + n, 0`,
      `sworm_keys select '${sworm}', unnest(array['a' || name, 'gall']), name`,
      `sworm_snapshots select '${sworm}', name, data, 1, 'first'`,
      ...sworm === "S" ? ["sworm_snapshots select '', name, data"] : []
    ], (rows) =>
      sql.unsafe(`insert into ${rows} from (select n, lpad(n::text, 6, '0')::bytea as name,
        repeat('x', 300)::bytea as data from generate_series(${from}, ${to}) n) v`))
  return { ...stores.snapshots, ...stores, administer, entriesOf, fill, pagesOf, sql }
})

type Store = Effect.Success<ReturnType<typeof open>>

/** Measures each kind of request, for `count` names. */
const costsIn = Effect.fnUntraced(function* (store: Store, first: number, count: number) {
  const { acquire, commit, items, names, pagesOf, range, removeRange, removeRow, snapshots, sql } = store
  const some = Array.makeBy(count, (at) => String(first + at).padStart(6, "0"))
  const each = <A, E>(run: (name: string) => Effect.Effect<A, E>) =>
    Effect.forEach(some, run, { concurrency: "unbounded" })
  const page = { from: "0", to: "1", limit: 50 }
  const record = (name: string, revision: number) => nameOf(name, revision, { aliases: [name], groups: ["all"] })
  const change = (name: string, version: number, over?: string, items: ReadonlyArray<ItemWrite> = []) =>
    ({ sworm: "S", name, version, id: `${version}`, over, data: ONE, items }) as const
  const database = yield* fromClient(sql)
  const requests: Record<string, Effect.Effect<unknown, unknown>> = {
    page: items("S", some[0]!, page),
    reversedPage: items("S", some[0]!, { ...page, isReversed: true }),
    itemsByKeys: items("S", some[0]!, { keys: some }),
    range: range({ ...page, sworm: "S" }),
    openRange: range({ ...page, sworm: "S", to: undefined }),
    firstSworm: Effect.forEach(["A", "S", "S0"], store.firstSworm),
    get: each((name) => snapshots.get("S", name)),
    read: names.read("S", some),
    withAlias: each((name) => names.withAlias("S", name)),
    lookUp: each((name) => store.lookUp!("S", name, true)),
    list: names.list("S", { limit: 500 }),
    listAfter: names.list("S", { prefix: "0", after: "000050", limit: 50 }),
    group: names.list("S", { group: "all", limit: 50 }),
    groupAfter: names.list("S", { group: "all", prefix: "0", after: "000050", limit: 50 }),
    emptyGroup: names.list("S", { group: "none", limit: 50 }),
    due: names.due("S", { after: { dueMs: 0, name: "" }, untilMs: 1e9, limit: 50 }),
    copy: Effect.forEach(layouts, (layout) => new StoreTable(database, tablesOf("sworm_"), layout).batch(["", "", ""])),
    acquireNew: each((name) => acquire(startOf("1/x", { name: `acquired${name}` }))),
    acquireOwned: each((name) => acquire(startOf("1/x", { name }))),
    acquireDeleted: each((name) => acquire(startOf("1/x", { name: `x${name}` }))),
    replaceOwner: each((name) => acquire(startOf("1/x", { name, replaces: { revision: 1, epoch: 1 } }))),
    owned: names.owned("S", { after: { owner: "" }, limit: 50 }),
    ownedAfterName: names.owned("S", { after: { owner: "1/1", name: "001000" }, limit: 50 }),
    ownedAfterOwner: names.owned("S", { after: { owner: "1/1" }, limit: 50 }),
    write: names.write(some.map((name) => record(name, 3))),
    commit: each((name) => commit(change(name, 2, "first"))),
    commitAll: each((name) =>
      commit({ ...change(name, 3, "2", [[name, undefined], [`new${name}`, ONE]]), record: record(name, 4) })
    ),
    commitFirst: each((name) => commit({ ...change(`new${name}`, 1), record: record(`new${name}`, 1) })),
    removeRange: removeRange({ ...page, sworm: ITEMS }),
    removeRow: each((name) => removeRow("S", `new${name}`, "1")),
    remove: each((name) => snapshots.remove("S", name)),
    forget: names.forget(50)
  }
  return yield* Effect.forEach(
    Object.entries(requests),
    ([kind, request]) => Effect.map(pagesOf(request), (pages) => ({ kind: `${kind} of ${count}`, pages }))
  )
})

needing(withPostgres).describe("the costs of the stores in PostgreSQL", () => {
  const aDatabase = onOneServer({ settings: ["autovacuum=off"] })

  const cases = Array.cartesian(["none", "those of another sworm", "fresh ones"], ["custom", "generic"])
  for (const [statistics, plans] of cases) {
    logging(`don't grow with the tables; statistics: ${statistics}; ${plans} plans`, () =>
      Effect.gen(function* () {
        const store = yield* open(yield* aDatabase())
        if (plans === "generic") yield* store.sql.unsafe(CONFIGURE_IF_DIRECT.replace("$1", "pg_backend_pid()"))
        if (statistics === "those of another sworm") yield* Effect.andThen(store.fill(1, 500, "T"), store.sql`analyze`)
        const costsWith = Effect.fnUntraced(function* (from: number, to: number) {
          yield* store.fill(from, to)
          if (statistics === "fresh ones") yield* store.sql`analyze`
          return [...yield* costsIn(store, to, 1), ...yield* costsIn(store, to - 20, 16)]
        })
        const [few, many] = [yield* costsWith(1, 3000), yield* costsWith(3001, 30_000)]
        assert.deepStrictEqual(
          many.filter(({ pages }, at) => pages > 2 * few[at]!.pages + 20).map(({ kind }) => kind),
          []
        )
      }))
  }

  logging("a generic plan finds the only alias beside a large group in a few pages", () =>
    Effect.gen(function* () {
      const { names, pagesOf, sql } = yield* open(yield* aDatabase())
      yield* names.write(Array.makeBy(10_000, (at) => nameOf(`${at * 7919 % 10_000}`, 1, { groups: ["all"] })))
      yield* names.write([nameOf("last", 1, { aliases: ["boss"] })])
      yield* sql`vacuum analyze`
      yield* sql.unsafe(CONFIGURE_IF_DIRECT.replace("$1", "pg_backend_pid()"))
      assert.strictEqual((yield* names.withAlias("S", "boss"))?.name, "last")
      assert.isBelow(yield* pagesOf(names.withAlias("S", "boss")), 30)
    }))

  const LONG_TRANSACTION = ["begin isolation level repeatable read", "select 1"]

  logging("deletions in parts visit each row about once beside a long transaction", () =>
    Effect.gen(function* () {
      const { administer, entriesOf, fill, names, sql } = yield* open(yield* aDatabase())
      const about = new Map([["id", names.id!], ["neededVersion", "1"]])
      const target = yield* CopyTarget.open(yield* fromClient(sql), tablesOf("sworm_"), about)
      yield* fill(1, 25_000)
      yield* Effect.forEach(LONG_TRANSACTION, administer)
      assert.isBelow(yield* entriesOf(names.forget(1e9)), 2 * 25_000)
      assert.isBelow(yield* entriesOf(target.deleteFollowingRows(target.tables[1]!, undefined)), 3 * 50_000)
      const left = sql`select 1 from sworm_keys union select 1 from sworm_names where ended is not null`
      assert.isEmpty(yield* left)
    }))

  logging("a look-up doesn't visit the deleted keys of other names", () =>
    Effect.gen(function* () {
      const { administer, entriesOf, fill, lookUp, sql } = yield* open(yield* aDatabase())
      yield* fill(1, 3000)
      yield* Effect.forEach(LONG_TRANSACTION, administer)
      yield* sql`delete from sworm_keys`
      assert.isBelow(yield* entriesOf(lookUp!("S", "new", true)), 10)
    }))

  logging("a commit doesn't visit the old versions of its row for each item", () =>
    Effect.gen(function* () {
      const { administer, commit, entriesOf } = yield* open(yield* aDatabase())
      yield* Effect.forEach(LONG_TRANSACTION, administer)
      const commits = Effect.forEach(Array.range(1, 10), (version) => {
        const items = Array.makeBy(512, (at): ItemWrite => [`${version} ${at}`, ONE])
        return commit({ sworm: "S", name: "a", version, id: `${version}`, over: undefined, data: ONE, items })
      })
      assert.isBelow(yield* entriesOf(commits), 512)
    }))

  logging("the backend reads and deletes each change about once", () =>
    Effect.gen(function* () {
      const { administer, entriesOf, sql } = yield* open(yield* aDatabase())
      // the backend runs on the session of a client whose driver it doesn't know
      const client = { withoutTransforms: () => sql } as unknown as SqlClient.SqlClient
      const { store } = yield* openPassiveStore(connectionsOf(client), PATIENT, rightsOfBackend)
      yield* store.prepared
      yield* sql`insert into sworm_changes select n, 'key', 'value', 1 from generate_series(1, 20000) n`
      yield* sql`update sworm_revision set revision = 20000`
      store.onNotification(20_000)
      yield* Effect.forEach(LONG_TRANSACTION, administer)
      const all = Stream.takeUntil(store.watch(ALL, { from: 1 }), ({ revision }) => revision === 20_000)
      assert.isBelow(yield* entriesOf(Stream.runDrain(all)), 2 * 20_000)
      assert.isBelow(yield* entriesOf(Effect.forEach(Array.range(1, 19), (n) => store.prune(1000 * n))), 2 * 20_000)
      assert.deepStrictEqual(yield* sql`select min(revision)::int from sworm_changes`, [{ min: 19_001 }])
    }))
})
