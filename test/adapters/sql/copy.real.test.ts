// Nightly only.
// `sworm copy` from a SQLite file to a real PostgreSQL.
import { PgClient } from "@effect/sql-pg"
import { afterAll, assert, beforeAll } from "@effect/vitest"
import { SnapshotStore } from "@sworm/sworm"
import { Context, Effect, Exit, Layer, Redacted, Scope } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { openDatabaseSession, withoutPassword } from "../../../adapters/cli/postgres.ts"
import { type CopyOptions, type CopyProgress, copyStore } from "../../../adapters/sql/copy/copy.ts"
import { openSqlite } from "../../../adapters/sql/sqlite.ts"
import type { NameRecords, StoredName } from "../../../src/model/rows/nameRecords.ts"
import { needing } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { type Server, startServer, withPostgres } from "../postgres/servers.ts"
import { depositWith, startWith } from "../setup/nodes.ts"
import { newFile } from "../setup/support.ts"
import { wakeOf } from "./acquisitions.ts"
import { downgradeTo, OLD_VERSIONS } from "./oldTables.ts"
import { commitOf } from "./transactions.ts"
import * as Sql from "@sworm/sworm/sql"

const TIMEOUT_MS = 180_000
/** More than a batch. */
const NAMES = 2500

const nameAt = (at: number): string => ["\0", "ünï 🔑", "\ufeff'\\"][at] ?? `room ${at}`
const names = Array.from({ length: NAMES }, (_, at) => nameAt(at))

const recordAt = (at: number): StoredName => ({
  sworm: "Rooms",
  name: nameAt(at),
  revision: 1,
  data: Uint8Array.of(0, at & 255, 255),
  aliases: at < 3 ? [`alias ${nameAt(at)}`] : [],
  groups: at % 100 === 1 ? ["open 🔑"] : [],
  dueMs: at === 5 ? Number.MAX_SAFE_INTEGER : undefined,
  endedMs: at % 1000 === 7 ? 1234 : undefined
})

type Stores = Layer.Layer<SnapshotStore.SnapshotStore, unknown>

const using = <A, E>(
  stores: Stores,
  use: (names: NameRecords, snapshots: SnapshotStore.SnapshotStore) => Effect.Effect<A, E>
) =>
  Effect.scoped(Effect.flatMap(
    Layer.build(Layer.fresh(stores)),
    (context) => {
      const store = Context.get(context, SnapshotStore.SnapshotStore)
      return use(store.names, store)
    }
  ))

const inFile = (file: string): Stores => Sql.layerSqlite({ file })
const onServer = (url: string, options?: Sql.SqlOptions): Stores =>
  Layer.provide(Sql.layer(options), PgClient.layer({ url: Redacted.make(url) }))

/** Writes more than a batch of names, and states that are empty, fenced, and larger than a batch. */
const fill = (stores: Stores) =>
  using(stores, (store, snapshots) =>
    Effect.gen(function* () {
      yield* store.write(names.map((_, at) => recordAt(at)))
      // without a sworm, like the mark of a cluster, and at the end of a batch
      yield* snapshots.put("", "mark", Uint8Array.of(1))
      yield* snapshots.put("Rooms", "\0", new Uint8Array(4_200_000).fill(7))
      yield* snapshots.put("Rooms", "empty", new Uint8Array())
      yield* snapshots.commit(
        commitOf(2 ** 50, { sworm: "Rooms", name: "kept", id: "a", over: undefined, data: Uint8Array.of(2) })
      )
      yield* snapshots.fence("Rooms", "fenced", 9)
    }))

/** All that a node can learn from a store. */
const contentOf = (stores: Stores) =>
  using(stores, (store, snapshots) =>
    Effect.all({
      id: Effect.succeed(store.id),
      records: store.read("Rooms", names),
      group: store.list("Rooms", { group: "open 🔑", limit: 100 }),
      alias: store.withAlias("Rooms", "alias ünï 🔑"),
      states: Effect.forEach(
        ["\0", "empty", "kept", "fenced"],
        (name) => Effect.map(snapshots.get("Rooms", name), (data) => [data?.length, data?.at(-1)])
      ),
      areWritten: Effect.all([
        snapshots.commit(
          commitOf(2 ** 50, { sworm: "Rooms", name: "kept", id: "b", over: undefined, data: Uint8Array.of(3) })
        ),
        snapshots.commit(
          commitOf(8, { sworm: "Rooms", name: "fenced", id: "a", over: undefined, data: Uint8Array.of(3) })
        )
      ])
    }))

const copy = (file: string, url: string, options: Partial<CopyOptions> = {}) =>
  Effect.scoped(Effect.flatMap(
    openDatabaseSession(url),
    (database) =>
      copyStore({ file, database, fromPrefix: "sworm_", prefix: "sworm_", onProgress: () => Effect.void, ...options })
  ))

const refusalOf = <A>(copied: Effect.Effect<A, { readonly detail: string }>) =>
  Effect.map(Effect.flip(copied), ({ detail }) => detail)

const inSqlite = (file: string, sql: string) =>
  Effect.orDie(
    Effect.asVoid(Effect.scoped(Effect.flatMap(openSqlite(file), ({ write }) => write([{ sql, params: [] }]))))
  )
const inPostgres = (url: string, sql: string) =>
  Effect.orDie(Effect.scoped(Effect.flatMap(openDatabaseSession(url), ({ read }) => read({ sql, params: [] }))))

/** Runs an effect after the first batch of a step. */
const onceAt = (step: CopyProgress["step"], effect: Effect.Effect<unknown>): Partial<CopyOptions> => {
  let isDone = false
  return {
    onProgress: (progress) => progress.step !== step || isDone ? Effect.void : (isDone = true, Effect.asVoid(effect))
  }
}

const tests = needing(withPostgres)

tests.describe("a copy from SQLite to PostgreSQL", () => {
  const scope = Scope.makeUnsafe()
  let server: Server
  let folder: string
  let made = 0
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "sworm-copy-"))
    server = await Effect.runPromise(Scope.provide(startServer(), scope))
  }, TIMEOUT_MS)
  afterAll(async () => {
    await Effect.runPromise(Scope.close(scope, Exit.void))
    rmSync(folder, { recursive: true, force: true })
  })

  /** A filled file, and an empty database. */
  const makeBoth = Effect.fnUntraced(function* (settings = "") {
    const name = `copy_${++made}`
    const file = join(folder, `${name}.db`)
    yield* fill(inFile(file))
    yield* inPostgres(server.url, `CREATE DATABASE ${name} ${settings}`)
    return { file, url: server.url.replace(/[^/]*$/, name) }
  })

  tests.live("is complete even in a LATIN1 database, and a second run only verifies it", () =>
    Effect.gen(function* () {
      const { file, url } = yield* makeBoth("ENCODING LATIN1 LOCALE 'C' TEMPLATE template0")
      const shop = { prefix: "shop_", schema: "user" }
      const first = yield* sworm("", ["copy", file, url, "--prefix", shop.prefix, "--schema", shop.schema])
      assert.strictEqual(first.out, "Copied, and verified: 2497 names, 3 ended names and 3 states\n", first.err)
      assert.match(
        first.err,
        /copying "user".shop_names: 2500 of 2500 rows\n[^]*verifying "user".shop_snapshots: 5 of 5 rows\n$/
      )
      assert.deepStrictEqual(yield* contentOf(onServer(url, shop)), yield* contentOf(inFile(file)))
      assert.isTrue((yield* copy(file, url, shop)).wasComplete)

      yield* using(onServer(url, shop), (_, snapshots) => snapshots.put("Rooms", "later", Uint8Array.of(1)))
      assert.include(yield* refusalOf(copy(file, url, shop)), "has this store already")
      assert.isDefined(yield* using(onServer(url, shop), (_, snapshots) => snapshots.get("Rooms", "later")))
    }), TIMEOUT_MS)

  tests.live("accepts empty tables, and rejects those of another store", () =>
    Effect.gen(function* () {
      const { file, url } = yield* makeBoth()
      const id = yield* using(
        onServer(url),
        (store, snapshots) => Effect.as(snapshots.put("Rooms", "theirs", Uint8Array.of(1)), store.id)
      )
      assert.include(yield* refusalOf(copy(file, url)), "the data of another store in sworm_snapshots")
      yield* using(onServer(url), (store, snapshots) => {
        assert.strictEqual(store.id, id)
        return snapshots.remove("Rooms", "theirs")
      })
      yield* copy(file, url)
      assert.deepStrictEqual(yield* contentOf(onServer(url)), yield* contentOf(inFile(file)))
    }), TIMEOUT_MS)

  const oldTables = OLD_VERSIONS.flatMap((version) => [["the source's", version], ["the target's", version]] as const)
  for (const [old, version] of [["no", 2] as const, ...oldTables]) {
    tests.live(
      `has no owners, but keeps the epochs of replaced ones, if ${old} tables are of version ${version}`,
      () =>
        Effect.gen(function* () {
          const { file, url } = yield* makeBoth()
          const replacing = wakeOf("1/x", { sworm: "Rooms", name: nameAt(3), replaces: { revision: 1, epoch: 50 } })
          yield* using(inFile(file), (_, { acquire }) => acquire(replacing))
          if (old === "the source's") yield* Effect.forEach(downgradeTo(version), (sql) => inSqlite(file, sql))
          if (old === "the target's") {
            yield* using(onServer(url), () => Effect.void)
            yield* Effect.forEach(downgradeTo(version), (sql) => inPostgres(url, sql))
          }
          yield* copy(file, url)
          const hasReplaced = old !== "the source's" || version > 2
          assert.deepStrictEqual(yield* using(onServer(url), (store) => store.read("Rooms", [nameAt(3)])), [
            { ...recordAt(3), revision: 2, ...hasReplaced && { replacedEpoch: 50 } }
          ])
          if (old !== "the source's") return
          // An earlier release has made the same copy.
          yield* Effect.forEach(downgradeTo(version), (sql) => inPostgres(url, sql))
          assert.isTrue((yield* copy(file, url)).wasComplete)
        }),
      TIMEOUT_MS
    )
  }

  tests.live("can't be used by nodes after an interruption, and can be resumed", () =>
    Effect.gen(function* () {
      const { file, url } = yield* makeBoth()
      assert.isTrue(Exit.hasInterrupts(yield* Effect.exit(copy(file, url, onceAt("copying", Effect.interrupt)))))
      assert.match(String(yield* Effect.flip(contentOf(onServer(url)))), /the copy into its tables is not complete/)
      const versions = inPostgres(url, "SELECT xmin::text, count(*)::int FROM sworm_names GROUP BY 1 ORDER BY 2 DESC")
      const [written, ...others] = yield* versions
      assert.deepStrictEqual([written!["count"], others], [2000, []])
      yield* copy(file, url)
      assert.deepStrictEqual((yield* versions)[0], written, "the first batch is not written again")
      assert.deepStrictEqual(yield* contentOf(onServer(url)), yield* contentOf(inFile(file)))
    }), TIMEOUT_MS)

  tests.live("notices a changed file, and copies it in the next run", () =>
    Effect.gen(function* () {
      const { file, url } = yield* makeBoth()
      for (const [step, name] of [["copying", "room 10"], ["verifying", "room 999"]] as const) {
        const change = inSqlite(file, `DELETE FROM sworm_names WHERE name = CAST('${name}' AS BLOB)`)
        assert.include(yield* refusalOf(copy(file, url, onceAt(step, change))), "has changed while it was copied")
      }
      assert.strictEqual((yield* copy(file, url)).names, 2495)
      assert.deepStrictEqual(yield* contentOf(onServer(url)), yield* contentOf(inFile(file)))
    }), TIMEOUT_MS)

  tests.live("detects a differing value, an extra row, and a concurrent copy", () =>
    Effect.gen(function* () {
      const { file, url } = yield* makeBoth()
      const changes = [
        "UPDATE sworm_snapshots SET epoch = 8 WHERE epoch = 9",
        "INSERT INTO sworm_keys VALUES ('\\xff', '\\xff', '\\xff')"
      ]
      for (const sql of changes) {
        const refusal = yield* refusalOf(copy(file, url, onceAt("verifying", inPostgres(url, sql))))
        assert.include(refusal, "differs from what was written")
      }
      const other = inPostgres(url, "UPDATE sworm_about SET value = 'another run' WHERE key = 'copy'")
      assert.include(yield* refusalOf(copy(file, url, onceAt("copying", other))), "another copy has begun")
      yield* copy(file, url)
      assert.deepStrictEqual(yield* contentOf(onServer(url)), yield* contentOf(inFile(file)))
    }), TIMEOUT_MS)

  tests.live(
    "rejects a file that is in use, too new or not a store, and creates no table",
    () =>
      Effect.gen(function* () {
        const { file, url } = yield* makeBoth()
        assert.include(yield* using(inFile(file), () => refusalOf(copy(file, url))), "stop all nodes")
        assert.include(
          yield* refusalOf(copy(file, url, { fromPrefix: "shop_" })),
          'no store whose tables begin with "shop_"'
        )
        assert.include(yield* refusalOf(copy(file, url, { prefix: "a b" })), "a prefix can't begin")
        yield* inSqlite(file, "ALTER TABLE sworm_names ADD COLUMN later TEXT")
        assert.include(yield* refusalOf(copy(file, url)), "sworm_names.later, which this release of Sworm doesn't know")
        assert.include(yield* refusalOf(copy(`${file}.text`, url)), "there is no")
        writeFileSync(`${file}.text`, "no database".repeat(100))
        assert.include(yield* refusalOf(copy(`${file}.text`, url)), "not a file of SQLite")
        assert.deepStrictEqual(yield* inPostgres(url, "SELECT 1 FROM pg_tables WHERE tablename LIKE 'sworm%'"), [])
      }),
    TIMEOUT_MS
  )

  tests.live("accepts tables on which a node has run without data, once it has stopped", () =>
    Effect.gen(function* () {
      const [{ url }, file] = [yield* makeBoth(), yield* newFile]
      yield* depositWith({ database: file }, 5)
      const refusal = yield* Effect.scoped(Effect.andThen(startWith({ database: url }), refusalOf(copy(file, url))))
      assert.include(refusal, "nodes use the database")
      yield* copy(file, url)
      assert.strictEqual(yield* depositWith({ database: url }, 1), 6)
    }), TIMEOUT_MS)

  tests.live("never prints a password", () =>
    Effect.gen(function* () {
      const { file } = yield* makeBoth()
      const at = (password: string) => `postgres://nobody:${password}@127.0.0.1:${server.port}/postgres`
      const cases = [
        [[file, at("hunter2")], 1, /nobody/],
        [[file, `${at("hunter2")}?application_name=me@host`], 1, /nobody/],
        [[file, at("12?hunter2=hunter2")], 1, /%3F/],
        [[at("hunter2"), file], 2, /Give the file/],
        [[file, file, at("hunter2")], 2, /Give the file/],
        [[file, at("12/hunter2")], 2, /%2F/],
        [[file, `--to=${at("hunter2")}`], 2, /--to/]
      ] as const
      for (const [args, expected, text] of cases) {
        const { code, err, out } = yield* sworm("", ["copy", ...args])
        assert.notInclude(out + err, "hunter2")
        assert.match(out + err, text)
        assert.strictEqual(code, expected)
      }
      assert.strictEqual(withoutPassword("a%40b a@b c", `${at("a%40b")}?password=c&user=me@host`), "… … …")
    }), TIMEOUT_MS)
})
