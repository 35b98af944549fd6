/**
 * Stores names and snapshots in a SQL database, so that a whole cluster can stop and continue later.
 *
 * @example
 * ```ts no-run layers
 * import { Layer } from "effect"
 * import { Memory } from "@sworm/sworm"
 * import * as Sql from "@sworm/sworm/sql"
 *
 * export const Backend = Memory.layer.pipe(
 *   Layer.provide(Sql.layerSqlite({ file: "sworm.db" }))
 * )
 * ```
 *
 * @module sql
 */
import { Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { fromClient } from "./client.ts"
import type { ImportOptions } from "./import/options.ts"
import { openSqlite } from "./sqlite.ts"
import { DEFAULT_PREFIX, makeStores } from "./stores.ts"

export { backup, type BackupContent, type BackupOptions } from "./backup.ts"
export type { ImportOptions, OldNameStore, OldSnapshotStore } from "./import/options.ts"

/** The options of `Sql.layerSqlite`. */
export interface SqliteOptions extends ImportOptions {
  /**
   * The path of the database file, which must be on a local disk. A missing file and its directory are created with
   * access for the current user only.
   *
   * All nodes on one machine can share the file.
   */
  readonly file: string
}

/**
 * Stores names and state in one SQLite file, using the built-in SQLite module of Deno, Bun or Node.
 * A write succeeds only once it is on disk, and concurrent writes share one flush.
 *
 * @example
 * ```ts fragment no-run layers
 * const Stores = Sql.layerSqlite({ file: "shop.db" })
 * export const Backend = Layer.provide(Memory.layer, Stores)
 * ```
 */
export const layerSqlite = (options: SqliteOptions): Layer.Layer<SnapshotStore, SnapshotStoreError> =>
  Layer.effectContext(Effect.gen(function* () {
    const { file } = checkedOptions("Sql.layerSqlite", Known.sqlite, options)
    return yield* makeStores(yield* openSqlite(file), DEFAULT_PREFIX, undefined, options)
  }))

/** The options of `Sql.layer`. */
export interface SqlOptions extends ImportOptions {
  /** Prefix of the table names: lower-case letters, digits and `_`. Default `"sworm_"`. */
  readonly prefix?: string | undefined
  /**
   * The PostgreSQL schema of the tables, which can contain lower-case letters, digits and `_`. Sworm creates a missing
   * schema if the database user has permission. Default: that of the `search_path`, usually `public`.
   */
  readonly schema?: string | undefined
}

/**
 * Stores names and state in the SQLite or PostgreSQL database of a `SqlClient`. Sworm creates the tables on the first
 * start. After that, the database user only needs permission to read and write them.
 *
 * @example
 * ```ts no-run layers
 * import { Layer } from "effect"
 * import { Memory } from "@sworm/sworm"
 * import * as Postgres from "@sworm/sworm/postgres"
 * import * as Sql from "@sworm/sworm/sql"
 *
 * const Database = Postgres.layerSqlClient({
 *   url: "postgres://shop:password@10.0.0.9/shop"
 * })
 *
 * export const Backend = Memory.layer.pipe(
 *   Layer.provide(Sql.layer()),
 *   Layer.provide(Database)
 * )
 * ```
 */
export const layer = (
  options: SqlOptions = {}
): Layer.Layer<SnapshotStore, SnapshotStoreError, SqlClient.SqlClient> =>
  Layer.effectContext(Effect.gen(function* () {
    const { prefix = DEFAULT_PREFIX, schema } = checkedOptions("Sql.layer", Known.sql, options)
    if (!/^[a-z_][a-z0-9_]{0,29}$/.test(prefix)) {
      const detail = `the prefix "${prefix}" can't begin the names of tables: use up to 30 of a-z, 0-9 and _`
      return yield* new SnapshotStoreError({ detail })
    }
    const database = yield* fromClient(yield* SqlClient.SqlClient)
    if (schema !== undefined && (database.dialect !== "pg" || !/^[a-z_][a-z0-9_]{0,62}$/.test(schema))) {
      const detail = `the schema "${schema}" can't be used: it needs PostgreSQL, and up to 63 of a-z, 0-9 and _`
      return yield* new SnapshotStoreError({ detail })
    }
    return yield* makeStores(database, prefix, schema, options)
  }))
