// A node whose projection is pointed at a table that is not its own, or is shared, on SQLite and on PostgreSQL.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Exit, Layer, Logger, Schema, type Scope, Stream } from "effect"
import { SqlClient } from "effect/sql"
import type { Memory } from "@sworm/sworm"
import * as Postgres from "@sworm/sworm/postgres"
import * as Projection from "@sworm/sworm/projection"
import * as Setup from "@sworm/sworm/setup"
import { TestCluster } from "@sworm/sworm/testing"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { layerSqliteClient } from "../sql/clients.ts"
import { needing } from "../../support/needs.ts"
import { namesOf, plainProgram, projectedProgram } from "./billing.ts"
import { inside } from "./cluster.ts"
import { query } from "./report.ts"

const same = assert.deepStrictEqual
const Row = Schema.Struct({ total: Schema.Int })
const postgres = Layer.unwrap(Effect.map(startServer(), ({ url }) => Postgres.layerSqlClient({ url })))

/** An account has a row until its second `Add`. */
const open = projectedProgram((total) => total < 2 ? { total } : undefined)
const tableOf = (table: string) => Projection.sqlTable(open.Report, { table })
const create = (table: string, more = "") =>
  query(`CREATE TABLE ${table} (name TEXT PRIMARY KEY, version BIGINT, total INT${more})`)
const namesIn = (table: string) =>
  Effect.map(query(`SELECT name FROM ${table} ORDER BY name`), (rows) => rows.map(({ name }) => name))
const remove = (table: string, name: string) => tableOf(table).write([{ name, key: name, row: undefined, version: 9 }])
const outcomeOf = <R>(effect: Effect.Effect<void, { readonly message: string }, R>) =>
  Effect.match(effect, { onFailure: ({ message }) => message, onSuccess: () => "caught up" })

/** Starts a node. Returns its warnings, and a function that runs an effect on it. */
const startNode = Effect.fnUntraced(function* <Services, R>(program: Layer.Layer<Services, never, R>) {
  const warnings: Array<string> = []
  const logger = Logger.layer([
    Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(`${message}`))
  ])
  const context = yield* Layer.build(
    Layer.provide(Layer.provideMerge(program, Setup.layer({ database: ":memory:" })), logger)
  )
  const run = <A, E>(effect: Effect.Effect<A, E, Services | Memory.Services>) => Effect.provideContext(effect, context)
  return { run, warnings }
})

describe.each(["SQLite", "PostgreSQL"])("a table in %s", (kind) => {
  const client: Layer.Layer<SqlClient.SqlClient, unknown> = kind === "SQLite" ? layerSqliteClient(":memory:") : postgres
  const test = (title: string, body: () => Effect.fn.Return<void, unknown, SqlClient.SqlClient | Scope.Scope>) =>
    (kind === "SQLite" ? it : needing(withPostgres)).live(
      title,
      () => Effect.provide(Effect.scoped(Effect.gen(body)), client),
      timeout_ms
    )

  test("loses the row of a deleted process, even if a trigger forbids updates of that row", function* () {
    yield* create("frozen")
    yield* query("INSERT INTO frozen VALUES ('a', 1, 1)")
    const trigger = "CREATE TRIGGER frozen BEFORE UPDATE ON frozen FOR EACH ROW"
    if (kind === "SQLite") yield* query(`${trigger} BEGIN SELECT RAISE(ABORT, 'frozen'); END`)
    else {
      yield* query("CREATE FUNCTION forbid() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'frozen'; END$$")
      yield* query(`${trigger} EXECUTE FUNCTION forbid()`)
    }
    yield* remove("frozen", "a")
    same(yield* namesIn("frozen"), [])
  })

  test("loses the rows that Sworm has written, even if a trigger would reject them now", function* () {
    yield* create("guarded")
    const { run } = yield* startNode(open.writingTo(tableOf("guarded")))
    yield* run(Effect.andThen(open.add("closed", "erased", "open"), open.caughtUp))
    const trigger = "CREATE TRIGGER guard BEFORE INSERT ON guarded FOR EACH ROW"
    if (kind === "SQLite") yield* query(`${trigger} BEGIN SELECT RAISE(ABORT, 'no such user'); END`)
    else {
      yield* query("CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'no such user'; END$$")
      yield* query(`${trigger} EXECUTE FUNCTION guard()`)
    }
    yield* run(Effect.all([open.add("closed"), open.end("erased"), open.caughtUp]))
    same(yield* namesIn("guarded"), ["open"])
  })

  test("keeps another writer's recent row if it has never accepted a row of the projection", function* () {
    yield* query("CREATE TABLE live (name TEXT PRIMARY KEY, version BIGINT NOT NULL, total INT, id INT NOT NULL)")
    const table = tableOf("live")
    const deletions: Array<boolean> = []
    const write: typeof table.write = (changes) =>
      Effect.onExit(
        table.write(changes),
        (exit) =>
          Effect.sync(() => changes.some(({ row }) => row === undefined) && deletions.push(Exit.isSuccess(exit)))
      )
    const { run } = yield* startNode(open.writingTo({ ...table, write }))
    yield* run(open.caughtUp)
    yield* query(`INSERT INTO live VALUES ('fresh', ${Date.now()}, 1, 1)`)
    yield* run(Effect.andThen(open.add("fresh"), open.end("fresh")))
    yield* waitUntil("a deletion", () => deletions.length > 0)
    same([deletions[0], yield* namesIn("live")], [false, ["fresh"]])
  })

  test("gets no DELETE if it can't take the projection's rows", function* () {
    const definitions = {
      lacks_field: "name TEXT PRIMARY KEY, version BIGINT, invoice TEXT",
      lacks_key: "name TEXT, version BIGINT, total INT",
      needs_more: "name TEXT PRIMARY KEY, version BIGINT NOT NULL, total INT, id INT NOT NULL"
    }
    for (const [table, columns] of Object.entries(definitions)) {
      yield* query(`CREATE TABLE ${table} (${columns})`)
      yield* query(
        table === "needs_more"
          ? `INSERT INTO ${table} VALUES ('a', 1, 1, 1)`
          : `INSERT INTO ${table} (name) VALUES ('a')`
      )
      assert.isTrue(yield* Effect.isFailure(remove(table, "a")), table)
      same(yield* namesIn(table), ["a"])
    }
  })

  test("keeps the rows that Sworm never wrote while it looks foreign, except those of unregistered processes", function* () {
    yield* create("orders")
    yield* query("INSERT INTO orders VALUES ('closed', 1, 7), ('erased', 1, 7), ('mine', NULL, 7), ('stranger', 1, 7)")
    let isConnected = false
    const table = tableOf("orders")
    const gated = {
      ...table,
      write: (changes: Parameters<typeof table.write>[0]) => isConnected ? table.write(changes) : Effect.fail("not yet")
    }
    const { run } = yield* startNode(open.writingTo(gated))
    yield* run(Effect.all([open.add("closed", "erased", "mine"), open.add("closed", "erased"), open.end("erased")]))
    isConnected = true
    assert.match(yield* run(outcomeOf(open.caughtUp)), /has not deleted 1 row/)
    same(yield* namesIn("orders"), ["closed", "mine", "stranger"])
    yield* run(Effect.andThen(open.add("mine"), Effect.ignore(open.caughtUp)))
    same(yield* namesIn("orders"), ["closed", "stranger"])
    yield* run(open.rebuild({ deleteUnknown: true }))
    same(yield* namesIn("orders"), [])
  })

  test("loses no row to a second projection, and both report the shared table", function* () {
    yield* Effect.all([create("orders"), create("own")])
    const { Account, Billing, add, end, layer } = plainProgram()
    const writerOf = (name: string, table: string, hasRow: (total: number) => boolean) => {
      const projection = Projection.of(Account, name, Row, ({ total }) => hasRow(total) ? { total } : undefined)
      const caughtUp = outcomeOf(Projection.caughtUp(Billing, projection))
      return { caughtUp, layer: Projection.layer(Billing, projection, Projection.sqlTable(projection, { table })) }
    }
    const writers = [
      writerOf("open", "orders", (total) => total < 2),
      writerOf("closed", "orders", (total) => total >= 2),
      writerOf("all", "own", () => true)
    ] as const
    const { run } = yield* startNode(
      Layer.provideMerge(Layer.mergeAll(writers[0].layer, writers[1].layer, writers[2].layer), layer)
    )
    const settle = run(Effect.forEach(writers, ({ caughtUp }) => caughtUp))
    yield* waitUntil("both writers have started", Effect.map(settle, ([first]) => first !== "caught up"))
    yield* Effect.all([run(add(...namesOf(3))), settle, run(add("n1", "n2")), settle, run(end("n2"))])
    const [first, second, third] = yield* settle
    assert.match(first!, /same table as the projection "closed".*a table of its own/)
    assert.match(second!, /same table as the projection "open"/)
    same([third, yield* namesIn("orders")], ["caught up", ["n0", "n1"]])
    const kinds = run(Effect.map(inside, ({ obstacles }) => obstacles().map(({ kind }) => kind)))
    yield* waitUntil("the monitor has noticed", Effect.map(kinds, (found) => found.includes("shared table")))
  })

  test("keeps its rows if it has the right names, but rejects every row", function* () {
    yield* create("typed", ", CHECK (total > 100)")
    yield* query("INSERT INTO typed VALUES ('closed', 1, 700), ('open', 1, 700)")
    const { run, warnings } = yield* startNode(open.writingTo(tableOf("typed")))
    yield* run(
      Effect.all([open.add("closed", "open"), open.add("closed"), Projection.rebuild(open.Billing, open.Report)])
    )
    yield* waitUntil("a row is rejected", Effect.sync(() => warnings.join().includes("can't write the row")))
    yield* run(Effect.flip(Projection.caughtUp(open.Billing, open.Report, { timeout: "1 second" })))
    same(yield* namesIn("typed"), ["closed", "open"])
  })

  test("is written through a wrapper that provides a client of its own", function* () {
    yield* create("wrapped")
    const [table, sql] = [tableOf("wrapped"), yield* Effect.context<SqlClient.SqlClient>()]
    const wrapper = {
      ...table,
      write: (changes: Parameters<typeof table.write>[0]) => Effect.provideContext(table.write(changes), sql),
      names: Stream.provideContext(table.names, sql)
    }
    const { run } = yield* startNode(Layer.provide(open.writingTo(wrapper), Layer.fresh(layerSqliteClient(":memory:"))))
    yield* run(Effect.andThen(open.add("ada"), open.caughtUp))
    same(yield* namesIn("wrapped"), ["ada"])
  })

  test("logs a row that survives its deletion, and catches up", function* () {
    yield* create("kept")
    yield* kind === "SQLite"
      ? query("CREATE TRIGGER soft BEFORE DELETE ON kept BEGIN SELECT RAISE(IGNORE); END")
      : Effect.forEach([
        "CREATE FUNCTION keep() RETURNS trigger AS 'BEGIN RETURN NULL; END' LANGUAGE plpgsql",
        "CREATE TRIGGER soft BEFORE DELETE ON kept FOR EACH ROW EXECUTE FUNCTION keep()"
      ], query)
    const { run, warnings } = yield* startNode(open.writingTo(tableOf("kept")))
    yield* run(Effect.all([open.add("ada"), open.caughtUp, open.end("ada"), open.caughtUp]))
    assert.match(warnings.join(), /has deleted the row of "ada", but the row is still in the table/)
  })
})

it.live("two tables of one name in different databases are not shared", () =>
  Effect.scoped(Effect.gen(function* () {
    const { Account, Billing, add, layer } = plainProgram()
    const writerOf = Effect.fnUntraced(function* (name: string) {
      const database = Layer.succeedContext(yield* Layer.build(Layer.fresh(layerSqliteClient(":memory:"))))
      yield* Effect.provide(create("report"), database)
      const projection = Projection.of(Account, name, Row, ({ total }) => ({ total }))
      const writer = Projection.layer(Billing, projection, Projection.sqlTable(projection, { table: "report" }))
      return { caughtUp: Projection.caughtUp(Billing, projection), layer: Layer.provide(writer, database) }
    })
    const [one, other] = [yield* writerOf("one"), yield* writerOf("other")]
    const { run } = yield* startNode(Layer.provideMerge(Layer.merge(one.layer, other.layer), layer))
    yield* run(Effect.all([add("ada"), one.caughtUp, other.caughtUp]))
    same(yield* run(outcomeOf(one.caughtUp)), "caught up")
  })), timeout_ms)

it("after a restart with another database, `caughtUp` waits until that database has all rows", async () => {
  const programOn = (database: Context.Context<SqlClient.SqlClient>) =>
    Layer.provide(open.writingTo(tableOf("report")), Layer.succeedContext(database))
  const openDatabase = Effect.tap(
    Layer.build(Layer.fresh(layerSqliteClient(":memory:"))),
    (database) => Effect.provideContext(create("report"), database)
  )
  await Effect.runPromise(
    Effect.scoped(
      Effect.flatMap(
        Effect.all([openDatabase, openDatabase]),
        ([first, second]) =>
          Effect.promise(() =>
            TestCluster.run(programOn(first), { nodes: ["a"] }, function* (cluster) {
              yield* cluster.on("a", Effect.andThen(open.add("ada", "bo"), open.caughtUp))
              yield* cluster.restart("a", { program: programOn(second) })
              yield* cluster.on("a", open.caughtUp)
              same(yield* Effect.provideContext(namesIn("report"), second), ["ada", "bo"])
            })
          )
      )
    )
  )
}, timeout_ms)

needing(withPostgres).describe("a table in PostgreSQL", () => {
  it.live("deletes the possible names of a batch, and counts the others as deleted", () =>
    Effect.gen(function* () {
      const [id, otherId] = [crypto.randomUUID(), crypto.randomUUID()]
      yield* query("CREATE TABLE ids (name UUID PRIMARY KEY, version BIGINT, total INT)")
      yield* query(`INSERT INTO ids (name) VALUES ('${id}'), ('${otherId}')`)
      yield* create("texts")
      yield* query("INSERT INTO texts (name) VALUES ('\ufffd'), ('undefined')")
      const changes = ["undefined", id, "a\0b", "\ud800", "7"].map((name) => ({
        name,
        key: name,
        row: undefined,
        version: 9
      }))
      yield* Effect.all([tableOf("ids").write(changes), tableOf("texts").write(changes)])
      same([yield* namesIn("ids"), yield* namesIn("texts")], [[otherId], ["\ufffd"]])
    }).pipe(Effect.provide(postgres)), timeout_ms)

  it.live("has tombstones of its own if its name has the maximum length", () =>
    Effect.gen(function* () {
      const table = "t".repeat(63)
      yield* Effect.all([create(table), query(`INSERT INTO ${table} (name) VALUES ('a')`), remove(table, "a")])
      same(yield* namesIn(table), [])
    }).pipe(Effect.provide(postgres)), timeout_ms)

  it.live("deletes from a table whose trigger fills a required column", () =>
    Effect.gen(function* () {
      yield* create("stamped", ", at TIMESTAMPTZ NOT NULL")
      yield* query(
        "CREATE FUNCTION stamp() RETURNS trigger AS 'BEGIN NEW.at = now(); RETURN NEW; END' LANGUAGE plpgsql"
      )
      yield* query("CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp()")
      yield* Effect.all([query("INSERT INTO stamped (name) VALUES ('a')"), remove("stamped", "a")])
      same(yield* namesIn("stamped"), [])
    }).pipe(Effect.provide(postgres)), timeout_ms)
})
