/**
 * The target of a copy: the tables of a store in PostgreSQL.
 *
 * While a copy is incomplete, the metadata table `about` holds the source's `id`, a row `copy` with a random token that
 * identifies the running copy command, and a `neededVersion` that no release supports, so that every node rejects the
 * tables. Each write is one statement that checks the token, so a copy command writes nothing more once a later command
 * has replaced the token.
 */
import { Effect } from "effect"
import { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { Database, Statement } from "../database.ts"
import { migrateTables } from "../migrate.ts"
import { INCOMPLETE, OWNERS_VERSION, prepareTables, type Tables, VERSION } from "../tables.ts"
import { type ColumnKind, type CopiedRow, layouts, readAboutTable, StoreTable } from "./rows.ts"

/** The value of the key `copy` in the metadata table `about` once the copy is complete. */
const COMPLETE = "complete"
const DELETE_CHUNK_ROWS = 5000

/**
 * The keys of the metadata table `about` that are not copied, because they describe the tables of one particular
 * database.
 */
const UNCOPIED_ABOUT_KEYS: ReadonlyArray<string> = ["version", "neededVersion", "copy"]

/** Selects the row that identifies the cluster that uses the store. The last node to shut down removes that row. */
const CLUSTER_MARK_CONDITION = "sworm = '' AND name = 'used by cluster'"

export const OTHER_TARGET_ADVICE = "copy into another database, or give the tables another prefix"

type AboutRow = readonly [key: string, value: string]

const columnSqlOf = (kind: ColumnKind, at: number): string =>
  ({ bytes: `decode(r->>${at}, 'base64')`, integer: `CAST(r->>${at} AS BIGINT)`, json: `r->>${at}` })[kind]

/** Writes the copied rows to the PostgreSQL tables, and locks nodes out of those tables until the copy is complete. */
export class CopyTarget {
  readonly #database: Database
  readonly #aboutTable: string
  readonly #neededVersion: number
  /** Migrates the tables if an earlier release has created them. */
  readonly #migrate: Effect.Effect<unknown, SnapshotStoreError>
  /**
   * The row that must be in the metadata table `about` for a write to take effect, which prevents two copy commands
   * from writing at the same time. `begin` replaces the row that was found there with this command's own token.
   */
  #guardRow: AboutRow
  readonly tables: ReadonlyArray<StoreTable>
  /** Whether the target is already a complete copy of the source. Nodes may have used it, so it must not be written. */
  readonly isComplete: boolean

  private constructor(database: Database, tables: Tables, about: ReadonlyMap<string, string>, id: string) {
    const copyToken = about.get("copy") ?? COMPLETE
    const version = Number(about.get("neededVersion")) % INCOMPLETE
    this.#database = database
    this.#aboutTable = tables.about
    this.#neededVersion = Math.max(VERSION, version)
    this.#migrate = version < VERSION ? migrateTables(database, tables, version, INCOMPLETE + VERSION) : Effect.void
    this.#guardRow = copyToken === COMPLETE ? ["id", about.get("id")!] : ["copy", copyToken]
    this.isComplete = copyToken === COMPLETE && about.get("id") === id
    const hasOwners = version >= OWNERS_VERSION || !this.isComplete
    this.tables = layouts.map((layout) => new StoreTable(database, { ...tables, hasOwners }, layout))
  }

  /**
   * Creates the tables if they are missing. Fails if they hold names or states of a store other than `source`, or if
   * nodes use them.
   */
  static open(
    database: Database,
    tables: Tables,
    source: ReadonlyMap<string, string>
  ): Effect.Effect<CopyTarget, SnapshotStoreError> {
    return Effect.gen(function* () {
      const [tableCheck] = yield* database.read({
        sql: "SELECT to_regclass(?) IS NULL AS missing",
        params: [tables.about]
      })
      if (tableCheck!["missing"] === true) yield* prepareTables(database, tables)
      const about = yield* readAboutTable(database, tables)
      if (!(Number(source.get("neededVersion")) <= VERSION)) {
        const detail = "a later release of Sworm has written the file: copy it with that one"
        return yield* new SnapshotStoreError({ detail })
      }
      const target = new CopyTarget(database, tables, about, source.get("id")!)
      if (about.get("id") === source.get("id")) return target
      const hasRows = (table: string, condition: string) =>
        Effect.map(
          database.read({ sql: `SELECT 1 AS one FROM ${table} WHERE ${condition} LIMIT 1`, params: [] }),
          (rows) => rows.length > 0
        )
      for (const { name } of target.tables) {
        // Rows with an empty `sworm` column don't count as data. They are either items of a state, which has a row of
        // its own, or bookkeeping that every starting node writes.
        if (!(yield* hasRows(name, "length(sworm) > 0"))) continue
        const detail =
          `the database has the data of another store in ${name}, and nothing was changed: ${OTHER_TARGET_ADVICE}`
        return yield* new SnapshotStoreError({ detail })
      }
      if (yield* hasRows(tables.snapshots, CLUSTER_MARK_CONDITION)) {
        const detail = "nodes use the database, or have not shut down cleanly, and nothing was changed: " +
          `stop them, or ${OTHER_TARGET_ADVICE}`
        return yield* new SnapshotStoreError({ detail })
      }
      return target
    })
  }

  /** Marks the tables as incomplete, which locks out nodes and any earlier copy command that is still running. */
  begin(source: ReadonlyMap<string, string>): Effect.Effect<void, SnapshotStoreError> {
    const copyToken: AboutRow = ["copy", crypto.randomUUID()]
    const copiedAboutRows = [...source].filter(([key]) => !UNCOPIED_ABOUT_KEYS.includes(key))
    const rows = [...copiedAboutRows, ["neededVersion", String(INCOMPLETE + this.#neededVersion)] as const, copyToken]
    return Effect.map(Effect.andThen(this.#migrate, this.#setAbout(rows)), () => void (this.#guardRow = copyToken))
  }

  /** Gathers planner statistics. They only make the first queries faster, so a failure is ignored. */
  get analyze(): Effect.Effect<void> {
    const sql = `ANALYZE ${this.tables.map(({ name }) => name).join(", ")}`
    return Effect.ignore(this.#database.read({ sql, params: [] }))
  }

  /** Marks the copy as complete, so that nodes can use the tables. */
  get finish(): Effect.Effect<void, SnapshotStoreError> {
    return this.#setAbout([["neededVersion", String(this.#neededVersion)], ["copy", COMPLETE]])
  }

  append({ layout, name }: StoreTable, rows: ReadonlyArray<CopiedRow>): Effect.Effect<void, SnapshotStoreError> {
    const values = Object.values(layout.columns).map(columnSqlOf)
    return this.#write({
      sql: `INSERT INTO ${name} (${Object.keys(layout.columns).join(", ")})
        SELECT ${values.join(", ")} FROM jsonb_array_elements(CAST(? AS JSONB)) r WHERE EXISTS (TABLE own)`,
      params: [JSON.stringify(rows)]
    })
  }

  /** Deletes the rows that follow the row `after`, which an earlier, interrupted copy has written. */
  deleteFollowingRows(table: StoreTable, after: CopiedRow | undefined): Effect.Effect<void, SnapshotStoreError> {
    const { params, sql } = table.fromClauseAfterRow(after)
    const deleteChunk = this.#write({
      sql: `DELETE FROM ${table.name}
        WHERE ctid = ANY(ARRAY(SELECT ctid ${sql} LIMIT ${DELETE_CHUNK_ROWS})) AND EXISTS (TABLE own)`,
      params
    })
    // Each chunk begins where the previous one ended, because deleted rows stay in the index while a long transaction
    // is open.
    return Effect.flatMap(
      Effect.tap(table.nthKeyAfter(after, DELETE_CHUNK_ROWS), deleteChunk),
      (lastDeletedKey) => lastDeletedKey === undefined ? Effect.void : this.deleteFollowingRows(table, lastDeletedKey)
    )
  }

  #setAbout(rows: ReadonlyArray<AboutRow>): Effect.Effect<void, SnapshotStoreError> {
    return this.#write({
      sql: `INSERT INTO ${this.#aboutTable} (key, value)
        SELECT r->>0, r->>1 FROM jsonb_array_elements(CAST(? AS JSONB)) r WHERE EXISTS (TABLE own)
        ON CONFLICT (key) DO UPDATE SET value = excluded.value`,
      params: [JSON.stringify(rows)]
    })
  }

  /**
   * Runs a write, and fails if another copy command has taken over the tables. The statement must have the condition
   * `EXISTS (TABLE own)`, which holds only while `#guardRow` is in the table `about`.
   */
  #write({ params, sql }: Statement): Effect.Effect<void, SnapshotStoreError> {
    const guardedWrite = Effect.suspend(() =>
      this.#database.write([{
        sql: `WITH own AS (SELECT 1 FROM ${this.#aboutTable} WHERE key = ? AND value = ? FOR UPDATE), done AS (${sql})
          SELECT count(*) AS own FROM own`,
        params: [...this.#guardRow, ...params]
      }])
    )
    return Effect.flatMap(guardedWrite, ([rows]) => {
      const { own } = rows![0]!
      const detail = "another copy has begun to write into these tables: let that one finish"
      return Number(own) === 1 ? Effect.void : Effect.fail(new SnapshotStoreError({ detail }))
    })
  }
}
