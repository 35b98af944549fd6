/** The rows of a store's tables in a form that is the same in both dialects, read in the order of their primary keys. */
import { Effect } from "effect"
import { Buffer } from "node:buffer"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import { BYTES, type Database, type Statement } from "../database.ts"
import type { Tables } from "../tables.ts"

/** Limits of a batch. A row that is larger is a batch of its own. */
const ROWS_MAX = 2000
const BYTES_MAX = 4 * 1024 * 1024

export type ColumnKind = "bytes" | "integer" | "json"

export interface TableLayout {
  /** Its name without the prefix. */
  readonly name: "names" | "keys" | "snapshots"
  /** The columns of the primary key come first, and are bytes. */
  readonly columns: Readonly<Record<string, ColumnKind>>
  readonly keyLength: number
}

/** All tables besides `about`. Keyed answers are rows of `snapshots`, and ended names rows of `names`. */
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
      writer: "integer"
    }
  },
  { name: "keys", keyLength: 3, columns: { sworm: "bytes", key: "bytes", name: "bytes" } },
  {
    name: "snapshots",
    keyLength: 2,
    columns: { sworm: "bytes", name: "bytes", data: "bytes", epoch: "integer", copy: "bytes" }
  }
]

/** The values of a row as ASCII, which every encoding of a database holds: bytes in base64, and JSON with escapes. */
export type CopiedRow = ReadonlyArray<string | null>

const cellOf = (value: unknown, kind: ColumnKind): string | null => {
  if (value === null) return null
  if (kind === "bytes") return Buffer.from(value as Uint8Array).toString("base64")
  return String(value).replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`)
}

export const areSame = (a: ReadonlyArray<CopiedRow>, b: ReadonlyArray<CopiedRow>): boolean =>
  a.length === b.length && a.every((row, at) => row.every((cell, column) => cell === b[at]![column]))

/** One table of a store. */
export class StoreTable {
  readonly #database: Database
  readonly layout: TableLayout
  readonly name: string

  constructor(database: Database, tables: Tables, layout: TableLayout) {
    this.#database = database
    this.layout = layout
    this.name = tables[layout.name]
  }

  /** The rows behind `after`, or all, as the end of a query. An upper bound would make PostgreSQL read the whole sworm. */
  behind(after: CopiedRow | undefined): Statement {
    const key = Object.keys(this.layout.columns).slice(0, this.layout.keyLength)
    const values = key.map(() => `CAST(? AS ${BYTES[this.#database.dialect]})`)
    const where = after === undefined ? "" : ` WHERE (${key.join(", ")}) > (${values.join(", ")})`
    return {
      sql: `FROM ${this.name}${where} ORDER BY ${key.join(", ")}`,
      params: (after ?? []).slice(0, key.length).map((cell) => new Uint8Array(Buffer.from(cell!, "base64")))
    }
  }

  /** Reads the batch behind `after`; it is empty at the end. Equal tables have equal batches. */
  batch(after: CopiedRow | undefined): Effect.Effect<ReadonlyArray<CopiedRow>, SnapshotStoreError> {
    const { params, sql } = this.behind(after)
    const columns = Object.entries(this.layout.columns)
    const select = (what: string, limit: number) =>
      this.#database.read({ sql: `SELECT ${what} ${sql} LIMIT CAST(? AS BIGINT)`, params: [...params, limit] })
    return Effect.gen({ self: this }, function* () {
      const limit = "data" in this.layout.columns
        ? fitting((yield* select("length(data) AS bytes", ROWS_MAX)).map(({ bytes }) => Number(bytes)))
        : ROWS_MAX
      const rows = yield* select(columns.map(([column]) => column).join(", "), limit)
      return rows.map((row) => columns.map(([column, kind]) => cellOf(row[column], kind)))
    })
  }

  /** Returns the primary key of the row that is `distance` rows behind `after`, if there is one. */
  keyBehind(after: CopiedRow | undefined, distance: number): Effect.Effect<CopiedRow | undefined, SnapshotStoreError> {
    const { params, sql } = this.behind(after)
    const key = Object.keys(this.layout.columns).slice(0, this.layout.keyLength)
    const read = this.#database.read({ sql: `SELECT ${key.join(", ")} ${sql} LIMIT 1 OFFSET ${distance - 1}`, params })
    return Effect.map(read, ([row]) => row && key.map((column) => cellOf(row[column], "bytes")))
  }

  count(condition = "true"): Effect.Effect<number, SnapshotStoreError> {
    const sql = `SELECT count(*) AS count FROM ${this.name} WHERE ${condition}`
    return Effect.map(this.#database.read({ sql, params: [] }), ([row]) => Number(row!["count"]))
  }
}

/** The number of rows of these sizes that make a batch. */
const fitting = (sizes: ReadonlyArray<number>): number => {
  let sum = 0
  const over = sizes.findIndex((size) => (sum += size) > BYTES_MAX)
  return over < 0 ? sizes.length : Math.max(1, over)
}

/** Reads the table `about`. */
export const aboutOf = (
  database: Database,
  { about }: Tables
): Effect.Effect<ReadonlyMap<string, string>, SnapshotStoreError> =>
  Effect.map(
    database.read({ sql: `SELECT key, value FROM ${about}`, params: [] }),
    (rows) => new Map(rows.map(({ key, value }) => [String(key), String(value)]))
  )
