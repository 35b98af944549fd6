// Nodes migrate old tables, and tools use them as they are. `test/released` has the tables of real releases.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, type Scope, Stream } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { statSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { SnapshotStore, States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import { backup } from "../../../adapters/sql/backup.ts"
import { openSqlite } from "../../../adapters/sql/sqlite.ts"
import { VERSION } from "../../../adapters/sql/tables.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing, onNode as withNode } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { administrator, onOneServer, ownClient, storesOn } from "../postgres/databases.ts"
import { psql, withPostgres } from "../postgres/servers.ts"
import { newFile } from "../setup/support.ts"
import { Diaries, Diary, LINES, linesOf, makeOldStore, NAMES, onNode } from "../snapshots/diaries.ts"
import { startOf } from "./acquisitions.ts"
import { downgradeTo, OLD_VERSIONS, type OldVersion } from "./oldTables.ts"
import { type Open, openLayer } from "./suite.ts"

const STARTER = fileURLToPath(new URL("starter.ts", import.meta.url))

type Step<A = unknown> = Effect.Effect<A, unknown, Scope.Scope>

interface Place {
  readonly database: string
  readonly open: Open
  readonly run: (sql: string) => Step<ReadonlyArray<Record<string, unknown>>>
  /** Makes a migration stall after it has altered the table. `release` lets the next one through. */
  readonly stall: Step<{ readonly isStalled: Step<boolean>; readonly release: Step }>
}

const readAll = (database: string, options?: Sql.ImportOptions) =>
  onNode({ database, ...options }, Effect.forEach(NAMES, linesOf))

const versionOf = ({ run }: Place) =>
  Effect.map(run("SELECT value FROM sworm_about WHERE key = 'neededVersion'"), ([row]) => Number(row!["value"]))

const withOldDiaries = Effect.fnUntraced(function* (place: Place, version: OldVersion) {
  yield* readAll(place.database, { importFrom: yield* makeOldStore })
  yield* Effect.forEach(downgradeTo(version), place.run)
  return place
})

const migrationSuite = (database: string, make: Step<Place>): void => {
  for (const version of OLD_VERSIONS) versionSuite(`of version ${version} in ${database}`, make, version)
}

const versionSuite = (which: string, make: Step<Place>, version: OldVersion): void => {
  const makeOld = Effect.flatMap(make, (place) => withOldDiaries(place, version))

  it.live(`concurrent starts on tables ${which} all succeed`, () =>
    Effect.gen(function* () {
      const place = yield* makeOld
      const stores = yield* Effect.replicateEffect(place.open, 8, { concurrency: "unbounded" })
      for (const [at, { snapshots }] of stores.entries()) {
        expect((yield* snapshots.acquire(startOf("1/x", { name: `${at}` }))).outcome).toBe("registered")
      }
      expect([yield* versionOf(place), yield* readAll(place.database)]).toEqual([VERSION, [LINES, LINES]])
    }))

  needing(withNode).live(
    `a node migrates tables ${which} after a kill during their migration`,
    () =>
      Effect.gen(function* () {
        const place = yield* makeOld
        const { isStalled, release } = yield* place.stall
        const starter = spawn(process.execPath, [STARTER, place.database], { stdio: "inherit" })
        const exited = once(starter, "exit")
        const kill = Effect.promise(() => (starter.kill("SIGKILL"), exited))
        yield* Effect.ensuring(waitUntil("the migration stalls", isStalled), kill)
        expect(yield* kill).toEqual([null, "SIGKILL"])
        yield* release
        expect(yield* versionOf(place)).toBe(version)
        expect([yield* readAll(place.database), yield* versionOf(place)]).toEqual([[LINES, LINES], VERSION])
      })
  )

  it.live(`a node imports an old store into tables ${which}`, () =>
    Effect.gen(function* () {
      const [place, old] = [yield* make, yield* makeOldStore]
      yield* Effect.andThen(Effect.scoped(place.open), Effect.forEach(downgradeTo(version), place.run))
      const imports = { importFrom: { ...old, keys: old.listing }, importNamesFrom: old.names }
      expect([yield* readAll(place.database, imports), old.entries()]).toEqual([[LINES, LINES], []])
    }))

  it.live(`tools read, drop and sweep processes in tables ${which} without migrating them`, () =>
    Effect.gen(function* () {
      const place = yield* makeOld
      const { database } = place
      const tool = SnapshotStore.SnapshotStore.use((store) =>
        Effect.gen(function* () {
          expect(yield* States.check(Diaries)).toMatchObject({ states: 2, failures: 0 })
          expect(yield* Stream.runCount(States.stream(Diaries, Diary))).toBe(2)
          expect((yield* store.lookUp("Diaries", "ada", true)).own?.name).toBe("ada")
          const { err, out } = yield* sworm("", ["drop", database, "Diaries", "--yes"])
          expect(out, err).toBe('Deleted 2 processes of "Diaries"\n')
          yield* store.names.forget(Infinity)
          expect(yield* store.names.read("Diaries", NAMES)).toEqual([undefined, undefined])
        })
      )
      yield* Effect.provide(tool, Setup.layerStore({ database }))
      expect([yield* versionOf(place), yield* readAll(database)]).toEqual([version, [[], []]])
    }))
}

/** The uncommitted rows overflow SQLite's cache into the log, and the query then never ends. */
const ENDLESS_TRIGGER = `CREATE TRIGGER stall AFTER UPDATE ON sworm_about BEGIN
  INSERT INTO sworm_snapshots (sworm, name, data) VALUES (x'00', x'00', zeroblob(20000000));
  SELECT (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n); END`

const inSqlite = Effect.map(newFile, (file): Place => {
  const run: Place["run"] = (sql) =>
    Effect.scoped(Effect.flatMap(openSqlite(file), ({ read }) => read({ sql, params: [] })))
  const isStalled = Effect.sync(() => (statSync(`${file}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 10_000_000)
  const stall = Effect.as(run(ENDLESS_TRIGGER), { isStalled, release: run("DROP TRIGGER stall") })
  return { database: file, open: openLayer(Sql.layerSqlite({ file })), run, stall }
})

migrationSuite("SQLite", inSqlite)

it.live.each(OLD_VERSIONS)(
  "a backup leaves tables of version %i as they are, and a node opens the backup",
  (version) =>
    Effect.gen(function* () {
      const [place, copy] = [yield* withOldDiaries(yield* inSqlite, version), yield* newFile]
      expect(yield* backup({ file: place.database, copy })).toMatchObject({ names: 2 })
      expect([yield* versionOf(place), yield* readAll(copy)]).toEqual([version, [LINES, LINES]])
    })
)

needing(withPostgres).describe("the migration in PostgreSQL", () => {
  const aDatabase = onOneServer()
  const make = Effect.map(aDatabase(), ({ administer, url }): Place => ({
    database: url,
    open: storesOn(ownClient({ url })),
    run: administer,
    stall: Effect.as(Effect.forEach(["begin", "select from sworm_about for update"], administer), {
      isStalled: Effect.map(administer("select from pg_locks where not granted"), ({ length }) => length > 0),
      release: administer("rollback")
    })
  }))
  const adviceIn = ({ detail }: { readonly detail: string }): string => /: (BEGIN; .*)/.exec(detail)![1]!

  migrationSuite("PostgreSQL", make)

  it.live("gives a role that can't alter the tables the statements for their owner", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      yield* Effect.scoped(storesOn(ownClient({ url })))
      const grant = "grant select, insert, update, delete on all tables in schema public to app"
      yield* Effect.forEach([...downgradeTo(2), "create role app login", grant], administer)
      const open = storesOn(ownClient({ url: Object.assign(new URL(url), { username: "app" }).href }))
      expect(psql(url, adviceIn(yield* Effect.flip(open)))).toMatch(/COMMIT$/)
      expect((yield* (yield* open).snapshots.acquire(startOf("1/x"))).outcome).toBe("registered")
      expect(yield* administer("select from pg_indexes where indexname = 'sworm_names_owned'")).toHaveLength(1)
    }))

  it.live("gives up beside a long transaction, says so, and lets readers through meanwhile", () =>
    Effect.gen(function* () {
      const place = yield* withOldDiaries(yield* make, 2)
      const reader = yield* administrator(place.database)
      yield* Effect.forEach(["begin", "select from sworm_names"], place.run)
      const start = yield* Effect.forkScoped(Effect.flip(place.open))
      const waiters = reader("select from pg_locks where not granted")
      yield* waitUntil("the migration waits", Effect.map(waiters, ({ length }) => length > 0))
      yield* reader("select from sworm_names")
      const error = yield* Fiber.join(start)
      expect(error.detail).toContain("End the transactions that use sworm_names")
      yield* place.run("rollback")
      expect(yield* versionOf(place)).toBe(2)
      expect(psql(place.database, adviceIn(error))).toMatch(/COMMIT$/)
      expect(yield* readAll(place.database)).toEqual([LINES, LINES])
    }))
})
