/** The table that remembers the versions of deleted rows, so that a late write can't bring such a row back. */
import { Array, Effect } from "effect"
import type { SqlClient, SqlError, Statement } from "effect/sql"
import { createHash } from "node:crypto"
import { isSqlite, partsOfName } from "./catalog.ts"

/**
 * Versions count milliseconds. A tombstone is removed once another is newer by a week, and a write of that age is
 * rejected, since it can no longer be checked.
 */
const RETAINED_VERSIONS = 7 * 24 * 3_600_000

const hashOf = (name: string): string => createHash("sha256").update(name).digest("hex")

/** PostgreSQL cuts a name to this length. */
const MAX_NAME_BYTES = 63

/** Returns the default name for the tombstones of a table. That name must not be cut to the table's own name. */
export const defaultTombstones = (sql: SqlClient.SqlClient, table: string): string => {
  const isTooLong = !isSqlite(sql) && new TextEncoder().encode(partsOfName(sql, table).at(-1)).length >= MAX_NAME_BYTES
  return isTooLong
    ? table.replace(/[^.]*$/, (name) => `sworm_${hashOf(name).slice(0, 16)}_tombstones`)
    : `${table}_tombstones`
}

/** All methods must run in one transaction with the changes of the rows, beginning with `lock`. */
export class Tombstones {
  readonly #sql: SqlClient.SqlClient
  readonly #name: string
  readonly #table: Statement.Identifier

  constructor(sql: SqlClient.SqlClient, name: string) {
    this.#sql = sql
    this.#name = name
    this.#table = sql(name)
  }

  /** Creates the table if it is missing, and makes other writers wait, so that no deletion passes an upsert unseen. */
  lock(): Effect.Effect<unknown, SqlError.SqlError> {
    const sql = this.#sql
    // The second constraint provides the index by version.
    const create = sql`CREATE TABLE IF NOT EXISTS ${this.#table}
      (hash TEXT PRIMARY KEY, version BIGINT NOT NULL, UNIQUE (version, hash))`
    // SQLite has one writer, and a transaction waits for that role only if it writes before it reads.
    return isSqlite(sql)
      ? Effect.catch(sql`DELETE FROM ${this.#table} WHERE 0`, () => create)
      : this.#lockInPostgres(create)
  }

  #lockInPostgres(create: Effect.Effect<unknown, SqlError.SqlError>): Effect.Effect<void, SqlError.SqlError> {
    const sql = this.#sql
    const [quotedName] = sql`${this.#table}`.compile()
    const lockId = Number.parseInt(hashOf(this.#name).slice(0, 12), 16)
    return Effect.gen(function* () {
      // At a stricter level, the transaction would not see the tombstones of the writer for which it has waited.
      yield* sql`SET TRANSACTION ISOLATION LEVEL READ COMMITTED`
      // These limits keep a frozen writer, or a row that the user has locked, from blocking all other rows.
      yield* sql`SELECT set_config('idle_in_transaction_session_timeout', '10s', true), set_config('lock_timeout', '2s', true)`
      const missing = yield* sql`SELECT 1 WHERE to_regclass(${quotedName}) IS NULL`
      yield* sql`SELECT 1 FROM pg_advisory_xact_lock(CAST(${lockId} AS BIGINT))`
      // PostgreSQL demands the right to create tables even if the table exists.
      if (missing.length > 0) yield* create
    })
  }

  add(names: Array.NonEmptyReadonlyArray<string>, version: number): Effect.Effect<unknown, SqlError.SqlError> {
    const sql = this.#sql
    const tombstones = Array.map(names, (name) => ({ hash: hashOf(name), version }))
    return Effect.andThen(
      sql`INSERT INTO ${this.#table} AS t ${sql.insert(tombstones)}
        ON CONFLICT (hash) DO UPDATE SET version = excluded.version WHERE t.version < excluded.version`.unprepared,
      sql`DELETE FROM ${this.#table} WHERE version < ${version - RETAINED_VERSIONS}`
    )
  }

  /** Returns the changes whose names have not been deleted at a higher version. */
  withoutDeleted<Change extends { readonly name: string }>(
    changes: ReadonlyArray<Change>,
    version: number
  ): Effect.Effect<ReadonlyArray<Change>, SqlError.SqlError | string> {
    const sql = this.#sql
    return Effect.gen({ self: this }, function* () {
      const [last] = yield* sql`SELECT CAST(max(version) AS TEXT) AS version FROM ${this.#table}`
      const lastVersion = Number(last!["version"])
      if (lastVersion <= version) return changes
      if (lastVersion > version + RETAINED_VERSIONS) {
        return yield* Effect.fail(
          `the write is over a week older than a tombstone in "${this.#name}". Check the clocks`
        )
      }
      const hashes = changes.map(({ name }) => hashOf(name))
      const found = yield* sql`SELECT hash FROM ${this.#table} WHERE version > ${version} AND hash IN ${sql.in(hashes)}`
        .unprepared
      const deleted = new Set(found.map((row) => row["hash"]))
      return changes.filter((_, at) => !deleted.has(hashes[at]))
    })
  }
}
