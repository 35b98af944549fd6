/** The source of a copy: a store in a SQLite file that no other program uses. Its content is only read. */
import { Effect, type Scope } from "effect"
import { existsSync } from "node:fs"
import { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { Database } from "../database.ts"
import { openExisting } from "../sqlite.ts"
import { tablesOf } from "../tables.ts"
import { layouts, readAboutTable, StoreTable } from "./rows.ts"

/** How long each statement may take: counting millions of rows takes minutes. */
const STEP_MS_MAX = 60 * 60 * 1000

export interface CopySource {
  /** The key-value pairs of the table `about`, which include the store's `id` and the version of its tables. */
  readonly about: ReadonlyMap<string, string>
  readonly tables: ReadonlyArray<StoreTable>
  /** Fails if another program has written to the file since it was opened. */
  readonly failIfChanged: Effect.Effect<void, SnapshotStoreError>
}

const failWith = (detail: string): Effect.Effect<never, SnapshotStoreError> =>
  Effect.fail(new SnapshotStoreError({ detail }))

export const openSource = Effect.fnUntraced(function* (
  file: string,
  prefix: string
): Effect.fn.Return<CopySource, SnapshotStoreError, Scope.Scope> {
  if (!existsSync(file)) return yield* failWith(`there is no ${file}`)
  if (yield* isInUse(file)) {
    return yield* failWith(
      `another program has ${file} open, and what it writes later would be lost: stop all nodes, and copy again`
    )
  }
  const database = yield* openExisting(file, ["PRAGMA query_only = ON"], STEP_MS_MAX)
  // SQLite changes `data_version` whenever another connection commits.
  const readDataVersion = Effect.map(
    database.read({ sql: "PRAGMA data_version", params: [] }),
    ([row]) => row!["data_version"]
  )
  const initialVersion = yield* readDataVersion
  const tables = yield* checkTables(database, file, prefix)
  const about = yield* readAboutTable(database, tables)
  if (!about.has("id")) {
    return yield* failWith(`the store in ${file} has no id: it is damaged, put a backup in its place`)
  }
  const changedMessage = `${file} has changed while it was copied: stop all nodes that use it, and copy again`
  return {
    about,
    tables: layouts.map((layout) => new StoreTable(database, tables, layout)),
    failIfChanged: Effect.flatMap(
      readDataVersion,
      (currentVersion) => currentVersion === initialVersion ? Effect.void : failWith(changedMessage)
    )
  }
})

/**
 * Whether another program has the file open. This also detects idle nodes: with a write-ahead log, each open connection
 * holds a shared lock.
 */
const isInUse = (file: string): Effect.Effect<boolean> =>
  Effect.match(
    Effect.scoped(openExisting(file, ["PRAGMA locking_mode = EXCLUSIVE", "PRAGMA schema_version"], STEP_MS_MAX)),
    { onFailure: ({ detail }) => detail.includes("database is locked"), onSuccess: () => false }
  )

/** Returns the store's tables. Rejects tables and columns that this release doesn't know, which would not be copied. */
const checkTables = Effect.fnUntraced(function* (database: Database, file: string, prefix: string) {
  const rows = yield* database.read({
    sql: `SELECT t.name || '.' || c.name AS name FROM sqlite_master t, pragma_table_info(t.name) c
      WHERE t.type = 'table' AND t.name GLOB ?`,
    params: [`${prefix}*`]
  })
  const foundColumns = new Set(rows.map(({ name }) => String(name)))
  if (!foundColumns.has(`${prefix}about.key`)) {
    return yield* failWith(`${file} has no store whose tables begin with "${prefix}"`)
  }
  const knownColumns = [{ name: "about", columns: { key: "", value: "" } }, ...layouts]
    .flatMap(({ columns, name }) => Object.keys(columns).map((column) => `${prefix}${name}.${column}`))
  const hasOwners = foundColumns.delete(`${prefix}names.owner`)
  const missingColumn = knownColumns
    .find((name) => !foundColumns.delete(name) && (hasOwners || name !== `${prefix}names.replaced`))
  if (missingColumn !== undefined) {
    return yield* failWith(`${file} lacks ${missingColumn}: it is damaged, put a backup in its place`)
  }
  const [unknownColumn] = foundColumns
  if (unknownColumn === undefined) return { ...tablesOf(prefix), hasOwners }
  return yield* failWith(
    `${file} has ${unknownColumn}, which this release of Sworm doesn't know: copy it with the release that has written it, or ` +
      `give tables of your own a name that doesn't begin with "${prefix}"`
  )
})
