/** The databases of the stored figures: SQLite files, and a PostgreSQL server that this starts. Each commit is flushed. */
import { PgClient } from "@effect/sql-pg"
import { Effect, type Layer, Redacted, Scope } from "effect"
import { SqlClient } from "effect/sql"
import { openSync, readSync } from "node:fs"
import { join } from "node:path"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { startServer } from "../../test/adapters/postgres/servers.ts"
import { start } from "../program.ts"
import { load } from "../yardsticks/packages.ts"
import { endAtExit, folderOnDisk } from "./disk.ts"

export type Kind = "sqlite" | "postgres"
export type Row = Readonly<Record<string, unknown>>

/** Runs a prepared statement, whose parameters are `?`. */
export type Query = (sql: string, params?: ReadonlyArray<string>) => Promise<ReadonlyArray<Row>>

/** The options by which `Setup.layer` finds its tables. */
export interface Place {
  readonly database: string
  readonly schema?: string | undefined
}

/** An empty place for the tables of one program. */
export interface Database {
  readonly kind: Kind
  /** Like "PostgreSQL 15.4". */
  readonly version: string
  /** The address of the server, if there is one. */
  readonly url?: string
  readonly file?: string
  /** The prefix of a yardstick's tables. */
  readonly prefix: string
  readonly place: Place
  /** Effect's client; `undefined` if its package is not installed. */
  readonly client: () => Layer.Layer<SqlClient.SqlClient, unknown> | undefined
  /** Runs statements by the driver that Sworm's stores use. */
  readonly query: Query
  /** Counts the transactions that have written. Each of them has flushed. */
  readonly transactions: () => Promise<number>
}

/** The part that `node:sqlite` and `bun:sqlite` have in common. */
interface SqliteConnection {
  readonly prepare: (sql: string) => { readonly all: (...params: ReadonlyArray<string>) => ReadonlyArray<Row> }
}

export const FLUSHED_SQLITE: ReadonlyArray<string> = [
  "PRAGMA journal_mode = WAL",
  "PRAGMA synchronous = FULL",
  "PRAGMA fullfsync = ON"
]

const connectSqlite = async (file: string): Promise<Query> => {
  const driver = currentRuntimeName === "bun" ? "bun:sqlite" : "node:sqlite"
  const { Database, DatabaseSync = Database } = await import(driver)
  const connection: SqliteConnection = new DatabaseSync(file)
  for (const sql of FLUSHED_SQLITE) connection.prepare(sql).all()
  const prepared = new Map<string, ReturnType<SqliteConnection["prepare"]>>()
  return (sql, params = []) => {
    if (!prepared.has(sql)) prepared.set(sql, connection.prepare(sql))
    return Promise.resolve(prepared.get(sql)!.all(...params))
  }
}

/**
 * Reads `iChange` from the header of the WAL index, which each transaction increments. The file is never closed, since that
 * would drop SQLite's locks.
 */
const sqliteTransactions = (file: string): () => Promise<number> => {
  let descriptor: number | undefined
  const header = new Uint32Array(3)
  return () => {
    readSync(descriptor ??= openSync(`${file}-shm`, "r"), new Uint8Array(header.buffer), 0, header.byteLength, 0)
    return Promise.resolve(header[2]!)
  }
}

interface SqliteClientPackage {
  readonly SqliteClient: { readonly layer: (options: { filename: string }) => Layer.Layer<SqlClient.SqlClient> }
}

const sqliteDatabase = (file: string, version: string): Database => {
  let connected: Promise<Query> | undefined
  const clientPackage = `@effect/sql-sqlite-${currentRuntimeName === "bun" ? "bun" : "node"}`
  return {
    kind: "sqlite",
    version,
    file,
    prefix: "sworm_",
    place: { database: file },
    client: () => load<SqliteClientPackage>(clientPackage)?.SqliteClient.layer({ filename: file }),
    query: async (sql, params) => (await (connected ??= connectSqlite(file)))(sql, params),
    transactions: sqliteTransactions(file)
  }
}

const startSqlite = async (folder: string): Promise<(id: number) => Database> => {
  const [row] = await (await connectSqlite(":memory:"))("SELECT sqlite_version() AS version")
  return (id) => sqliteDatabase(join(folder, `${id}.db`), `SQLite ${row!["version"]}`)
}

const numbered = (sql: string): string => {
  let last = 0
  return sql.replaceAll("?", () => `$${++last}`)
}

const startPostgres = async (folder: string): Promise<(id: number) => Database> => {
  // PostgreSQL's default: the small log of the tests' servers would cause checkpoints during the rounds
  const starting = startServer({ under: folder, settings: ["max_wal_size=1GB"] })
  const { kill, url } = await Effect.runPromise(Scope.provide(starting, Scope.makeUnsafe()))
  endAtExit(() => void Effect.runFork(kill))
  const client = () => PgClient.layer({ url: Redacted.make(url) })
  const { run } = await start(client())
  const connection = await run(Scope.provide(SqlClient.SqlClient.use((sql) => sql.reserve), Scope.makeUnsafe()))
  const texts = new Map<string, string>()
  const query: Query = (sql, params = []) => {
    if (!texts.has(sql)) texts.set(sql, numbered(sql))
    return run(connection.execute(texts.get(sql)!, params, undefined))
  }
  const transactions = async (): Promise<number> =>
    Number((await query("SELECT pg_snapshot_xmax(pg_current_snapshot())::text AS next"))[0]!["next"])
  const [row] = await query("SELECT split_part(current_setting('server_version'), ' ', 1) AS version")
  const version = `PostgreSQL ${row!["version"]}`
  return (id) => {
    const place = { database: url, schema: `bench${id}` }
    return { kind: "postgres", version, url, prefix: `bench${id}_`, place, client, query, transactions }
  }
}

/** Returns a function that gives a new database each time. All of them end with this program. */
export const openDatabases = async (kind: Kind, folder: string = folderOnDisk()): Promise<() => Database> => {
  const create = await (kind === "postgres" ? startPostgres : startSqlite)(folder)
  let count = 0
  return () => create(++count)
}
