/**
 * The rows of a store's tables in a form that is the same in both dialects, read in the order of their primary keys.
 */
import { Effect } from "effect"
import { Buffer } from "node:buffer"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import { BYTES, type Database, type Statement } from "../database.ts"
import type { Tables } from "../tables.ts"

/** The maximum number of rows that are copied in one batch. */
const ROWS_MAX = 2000
/** The maximum size of a batch of copied rows. A single row that exceeds this size forms a batch of its own. */
const BYTES_MAX = 4 * 1024 * 1024

export type ColumnKind = "bytes" | "integer" | "json"

export interface TableLayout {
  /** The name of the table without the prefix. */
  readonly name: "names" | "keys" | "snapshots"
  /** The table's columns. The first `keyLength` columns form the primary key, and have the kind `"bytes"`. */
  readonly columns: Readonly<Record<string, ColumnKind>>
  readonly keyLength: number
}

/**
 * The layouts of all tables except `about`. Responses to idempotent calls are rows of `snapshots`, and the tombstones
 * of deleted processes are rows of `names`. The column `owner` is left out, since no node runs during a copy.
 */
export const layouts: ReadonlyArray<TableLayout> = [
  {
    name: "names",
    keyLength: 2,
    columns: {
      sworm: "bytes",
      name: "bytes",
      revision: "integer",
      data: "bytes",
      keys: "json",
      due: "integer",
      ended: "integer",
      writer: "integer",
      replaced: "integer"
    }
  },
  { name: "keys", keyLength: 3, columns: { sworm: "bytes", key: "bytes", name: "bytes" } },
  {
    name: "snapshots",
    keyLength: 2,
    columns: { sworm: "bytes", name: "bytes", data: "bytes", epoch: "integer", copy: "bytes" }
  }
]

/** The values of a row as ASCII, which every database encoding can store. Bytes are base64, and JSON is escaped. */
export type CopiedRow = ReadonlyArray<string | null>

const cellOf = (value: unknown, kind: ColumnKind): string | null => {
  if (value === null) return null
  if (kind === "bytes") return Buffer.from(value as Uint8Array).toString("base64")
  return String(value).replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`)
}

export const areSame = (a: ReadonlyArray<CopiedRow>, b: ReadonlyArray<CopiedRow>): boolean =>
  a.length === b.length && a.every((row, at) => row.every((cell, column) => cell === b[at]![column]))

/** Reads one table of a store in batches, in the order of its primary key. */
export class StoreTable {
  readonly #database: Database
  readonly #hasOwners: boolean
  readonly layout: TableLayout
  readonly name: string

  constructor(database: Database, tables: Tables, layout: TableLayout) {
    this.#database = database
    this.#hasOwners = tables.hasOwners
    this.layout = layout
    this.name = tables[layout.name]
  }

  /**
   * Returns the `FROM` clause for the rows that follow the row `after`, or for all rows. The clause sets no upper bound
   * on the key, because such a bound would make PostgreSQL read all rows of a sworm.
   */
  fromClauseAfterRow(after: CopiedRow | undefined): Statement {
    const key = Object.keys(this.layout.columns).slice(0, this.layout.keyLength)
    const values = key.map(() => `CAST(? AS ${BYTES[this.#database.dialect]})`)
    const where = after === undefined ? "" : ` WHERE (${key.join(", ")}) > (${values.join(", ")})`
    return {
      sql: `FROM ${this.name}${where} ORDER BY ${key.join(", ")}`,
      params: (after ?? []).slice(0, key.length).map((cell) => new Uint8Array(Buffer.from(cell!, "base64")))
    }
  }

  /** Reads the batch that follows `after`, which is empty at the end of the table. Equal tables yield equal batches. */
  batch(after: CopiedRow | undefined): Effect.Effect<ReadonlyArray<CopiedRow>, SnapshotStoreError> {
    const { params, sql } = this.fromClauseAfterRow(after)
    const columns = Object.entries(this.layout.columns)
    const select = (expressions: string, limit: number) =>
      this.#database.read({ sql: `SELECT ${expressions} ${sql} LIMIT CAST(? AS BIGINT)`, params: [...params, limit] })
    return Effect.gen({ self: this }, function* () {
      const limit = "data" in this.layout.columns
        ? countFittingRows((yield* select("length(data) AS bytes", ROWS_MAX)).map(({ bytes }) => Number(bytes)))
        : ROWS_MAX
      const selected = columns.map(([column]) =>
        column === "replaced" && !this.#hasOwners ? "NULL AS replaced" : column
      )
      const rows = yield* select(selected.join(", "), limit)
      return rows.map((row) => columns.map(([column, kind]) => cellOf(row[column], kind)))
    })
  }

  /** Returns the primary key of the row that comes `distance` rows after `after`, if that row exists. */
  nthKeyAfter(
    after: CopiedRow | undefined,
    distance: number
  ): Effect.Effect<CopiedRow | undefined, SnapshotStoreError> {
    const { params, sql } = this.fromClauseAfterRow(after)
    const key = Object.keys(this.layout.columns).slice(0, this.layout.keyLength)
    const read = this.#database.read({ sql: `SELECT ${key.join(", ")} ${sql} LIMIT 1 OFFSET ${distance - 1}`, params })
    return Effect.map(read, ([row]) => row && key.map((column) => cellOf(row[column], "bytes")))
  }

  count(condition = "true"): Effect.Effect<number, SnapshotStoreError> {
    const sql = `SELECT count(*) AS count FROM ${this.name} WHERE ${condition}`
    return Effect.map(this.#database.read({ sql, params: [] }), ([row]) => Number(row!["count"]))
  }
}

/** Returns how many rows of these sizes fit into one batch. */
const countFittingRows = (sizes: ReadonlyArray<number>): number => {
  let sum = 0
  const firstExcessIndex = sizes.findIndex((size) => (sum += size) > BYTES_MAX)
  return firstExcessIndex < 0 ? sizes.length : Math.max(1, firstExcessIndex)
}

/** Reads the table `about`, which holds the store's id and the version of its tables as key-value pairs. */
export const readAboutTable = (
  database: Database,
  { about }: Tables
): Effect.Effect<ReadonlyMap<string, string>, SnapshotStoreError> =>
  Effect.map(
    database.read({ sql: `SELECT key, value FROM ${about}`, params: [] }),
    (rows) => new Map(rows.map(({ key, value }) => [String(key), String(value)]))
  )
