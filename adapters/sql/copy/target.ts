/**
 * The target of a copy: the tables of a store in PostgreSQL.
 *
 * While a copy is incomplete, `about` has the source's `id`, a row `copy` with a token of the run, and a `neededVersion` that
 * no release has, so that every node refuses the tables. Each write is one statement that checks the token: a run that
 * another has replaced writes nothing more.
 */
import { Effect } from "effect"
import { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { Database, Statement } from "../database.ts"
import { INCOMPLETE, prepareTables, type Tables } from "../tables.ts"
import { aboutOf, type ColumnKind, type CopiedRow, layouts, StoreTable } from "./rows.ts"

/** The value of the row `copy` once the copy is complete. */
const COMPLETE = "complete"
const DELETED_AT_ONCE = 5000

/** Rows of `about` that describe the tables of one database, and are not copied. */
const OWN_ROWS: ReadonlyArray<string> = ["version", "neededVersion", "copy"]

/** Selects the mark of the cluster that uses the store. The last node to shut down removes it. */
const IS_MARK = "sworm = '' AND name = 'used by cluster'"

export const OTHER_DATA = "copy into another database, or give the tables another prefix"

type AboutRow = readonly [key: string, value: string]

const valueOf = (kind: ColumnKind, at: number): string =>
  ({ bytes: `decode(r->>${at}, 'base64')`, integer: `CAST(r->>${at} AS BIGINT)`, json: `r->>${at}` })[kind]

export class CopyTarget {
  readonly #database: Database
  readonly #about: string
  readonly #neededVersion: number
  /** The row of `about` that a write expects: that of the last run at first, then this run's. */
  #guard: AboutRow
  readonly tables: ReadonlyArray<StoreTable>
  /** Whether it is a complete store with the source's id, which nodes may have used: it must not be written. */
  readonly isComplete: boolean

  private constructor(database: Database, tables: Tables, about: ReadonlyMap<string, string>, id: string) {
    const run = about.get("copy") ?? COMPLETE
    this.#database = database
    this.#about = tables.about
    this.#neededVersion = Number(about.get("neededVersion")) % INCOMPLETE
    this.#guard = run === COMPLETE ? ["id", about.get("id")!] : ["copy", run]
    this.tables = layouts.map((layout) => new StoreTable(database, tables, layout))
    this.isComplete = run === COMPLETE && about.get("id") === id
  }

  /** Creates the tables if they are missing. Fails if they have names, states or nodes of another store than that of this `about`. */
  static open(
    database: Database,
    tables: Tables,
    source: ReadonlyMap<string, string>
  ): Effect.Effect<CopyTarget, SnapshotStoreError> {
    return Effect.gen(function* () {
      const [found] = yield* database.read({
        sql: "SELECT to_regclass(?) IS NULL AS missing",
        params: [tables.about]
      })
      if (found!["missing"] === true) yield* prepareTables(database, tables)
      const about = yield* aboutOf(database, tables)
      if (!(Number(source.get("neededVersion")) <= Number(about.get("version")))) {
        const detail = "a later release of Sworm has written the file: copy it with that one"
        return yield* new SnapshotStoreError({ detail })
      }
      const target = new CopyTarget(database, tables, about, source.get("id")!)
      if (about.get("id") === source.get("id")) return target
      const has = (table: string, condition: string) =>
        Effect.map(
          database.read({ sql: `SELECT 1 AS one FROM ${table} WHERE ${condition} LIMIT 1`, params: [] }),
          (rows) => rows.length > 0
        )
      for (const { name } of target.tables) {
        // rows without a sworm belong to a state, or are bookkeeping that every start of a node writes
        if (!(yield* has(name, "length(sworm) > 0"))) continue
        const detail = `the database has the data of another store in ${name}, and nothing was changed: ${OTHER_DATA}`
        return yield* new SnapshotStoreError({ detail })
      }
      if (yield* has(tables.snapshots, IS_MARK)) {
        const detail = "nodes use the database, or have not shut down cleanly, and nothing was changed: " +
          `stop them, or ${OTHER_DATA}`
        return yield* new SnapshotStoreError({ detail })
      }
      return target
    })
  }

  /** Closes the tables to nodes, and to earlier runs. */
  begin(source: ReadonlyMap<string, string>): Effect.Effect<void, SnapshotStoreError> {
    const run: AboutRow = ["copy", crypto.randomUUID()]
    const copied = [...source].filter(([key]) => !OWN_ROWS.includes(key))
    return Effect.map(
      this.#setAbout([...copied, ["neededVersion", String(INCOMPLETE + this.#neededVersion)], run]),
      () => void (this.#guard = run)
    )
  }

  /** Gathers statistics. They only make the first queries faster, so a failure doesn't count. */
  get analyze(): Effect.Effect<void> {
    const sql = `ANALYZE ${this.tables.map(({ name }) => name).join(", ")}`
    return Effect.ignore(this.#database.read({ sql, params: [] }))
  }

  /** Opens the tables to nodes. */
  get finish(): Effect.Effect<void, SnapshotStoreError> {
    return this.#setAbout([["neededVersion", String(this.#neededVersion)], ["copy", COMPLETE]])
  }

  append({ layout, name }: StoreTable, rows: ReadonlyArray<CopiedRow>): Effect.Effect<void, SnapshotStoreError> {
    const values = Object.values(layout.columns).map(valueOf)
    return this.#write({
      sql: `INSERT INTO ${name} (${Object.keys(layout.columns).join(", ")})
        SELECT ${values.join(", ")} FROM jsonb_array_elements(CAST(? AS JSONB)) r WHERE EXISTS (TABLE own)`,
      params: [JSON.stringify(rows)]
    })
  }

  /** Deletes what an earlier run has written behind a row. */
  deleteBehind(table: StoreTable, after: CopiedRow | undefined): Effect.Effect<void, SnapshotStoreError> {
    const { params, sql } = table.behind(after)
    const deleteSome = this.#write({
      sql: `DELETE FROM ${table.name}
        WHERE ctid = ANY(ARRAY(SELECT ctid ${sql} LIMIT ${DELETED_AT_ONCE})) AND EXISTS (TABLE own)`,
      params
    })
    // each part begins where the last one has ended: beside a long transaction, deleted rows stay in the index
    return Effect.flatMap(
      Effect.tap(table.keyBehind(after, DELETED_AT_ONCE), deleteSome),
      (last) => last === undefined ? Effect.void : this.deleteBehind(table, last)
    )
  }

  #setAbout(rows: ReadonlyArray<AboutRow>): Effect.Effect<void, SnapshotStoreError> {
    return this.#write({
      sql: `INSERT INTO ${this.#about} (key, value)
        SELECT r->>0, r->>1 FROM jsonb_array_elements(CAST(? AS JSONB)) r WHERE EXISTS (TABLE own)
        ON CONFLICT (key) DO UPDATE SET value = excluded.value`,
      params: [JSON.stringify(rows)]
    })
  }

  /** Runs a statement that has the condition `EXISTS (TABLE own)`. */
  #write({ params, sql }: Statement): Effect.Effect<void, SnapshotStoreError> {
    const written = Effect.suspend(() =>
      this.#database.write([{
        sql: `WITH own AS (SELECT 1 FROM ${this.#about} WHERE key = ? AND value = ? FOR UPDATE), done AS (${sql})
          SELECT count(*) AS own FROM own`,
        params: [...this.#guard, ...params]
      }])
    )
    return Effect.flatMap(written, ([rows]) => {
      const { own } = rows![0]!
      const detail = "another copy has begun to write into these tables: let that one finish"
      return Number(own) === 1 ? Effect.void : Effect.fail(new SnapshotStoreError({ detail }))
    })
  }
}
