/** The interface between the stores and a database, and helpers for writing statements. */
import type { Effect } from "effect"
import type { SnapshotStoreError } from "../../src/SwormError.ts"

export type Value = string | number | Uint8Array | null

/** A statement with a `?` for each parameter. */
export interface Statement {
  readonly sql: string
  readonly params: ReadonlyArray<Value>
  /**
   * Runs the statement this many times, each time with the next equal slice of `params`. Only a database with
   * `canRepeat` supports this. For each execution that has changed nothing, the result has a row `{ at }` with the
   * index of that execution.
   */
  readonly times?: number | undefined
}

export type SqlRow = Readonly<Record<string, unknown>>
export type SqlRows = ReadonlyArray<SqlRow>

export type Dialect = "sqlite" | "pg"

/**
 * How long a batch of writes waits for a row that another transaction has locked. The limit is short, because the wait
 * delays all other writes in the batch.
 */
export const SHARED_LOCK_MS = 100

export interface Database {
  readonly dialect: Dialect
  /** Whether `write` takes statements with `times`. */
  readonly canRepeat?: boolean
  readonly read: (statement: Statement) => Effect.Effect<SqlRows, SnapshotStoreError>
  /**
   * Runs statements as one transaction, which is durable when this effect succeeds. Returns the rows of each statement.
   *
   * - With `isVolatile`, a power failure that ends all programs using the database may roll the transaction back.
   * - With `lockMs`, PostgreSQL waits only that long for a locked row, and a lock timeout is not retried.
   * - `isConditional` says that a late or repeated transaction does no harm, so that one round trip is enough.
   */
  readonly write: (
    statements: ReadonlyArray<Statement>,
    isVolatile?: boolean,
    lockMs?: number,
    isConditional?: boolean
  ) => Effect.Effect<ReadonlyArray<SqlRows>, SnapshotStoreError>
  /**
   * Runs a statement of `singleStatements.ts` as its own transaction, in one round trip. After a failure, the statement
   * may still be executed, even after later writes. Only PostgreSQL has this method.
   */
  readonly send?: (statement: Statement) => Effect.Effect<SqlRows, SnapshotStoreError>
}

/**
 * The column type for bytes. Names are bytes, too: PostgreSQL's `text` can't hold NUL, and bytes sort as UTF-8 does.
 */
export const BYTES: Readonly<Record<Dialect, string>> = { sqlite: "BLOB", pg: "BYTEA" }

/**
 * The SQL for a byte parameter whose value is hidden from the query planner. If a sworm's id is newer than the table's
 * statistics, PostgreSQL expects only one row with that id, and would search by the `sworm` column alone.
 */
export const OPAQUE_BYTES_PARAM: Readonly<Record<Dialect, string>> = {
  sqlite: "CAST(? AS BLOB)",
  pg: "(SELECT CAST(? AS BYTEA))"
}

const ROWS_MAX = 256

/**
 * Splits rows into parts whose lengths are powers of two, so that only a few different statements exist and each can
 * stay prepared.
 */
export const partsOf = <A>(rows: ReadonlyArray<A>): Array<ReadonlyArray<A>> => {
  const parts: Array<ReadonlyArray<A>> = []
  for (let at = 0; at < rows.length;) {
    const length = Math.min(ROWS_MAX, 2 ** Math.floor(Math.log2(rows.length - at)))
    parts.push(rows.slice(at, at + length))
    at += length
  }
  return parts
}

/** Pads rows to the next power of two by repeating the last row, so that only a few different statements exist. */
export const padToPowerOfTwo = <A>(rows: ReadonlyArray<A>): ReadonlyArray<A> => {
  const length = 2 ** Math.ceil(Math.log2(rows.length))
  return [...rows, ...Array.from({ length: length - rows.length }, () => rows.at(-1)!)]
}

/** Returns a `VALUES` list of typed parameters with the given number of rows. */
export const rowsOf = (types: ReadonlyArray<string>, rows: number): string => {
  const row = `(${types.map((type) => `CAST(? AS ${type})`).join(", ")})`
  return `VALUES ${row}${`, ${row}`.repeat(rows - 1)}`
}

/** A table of parameters, whose columns are `column1`, `column2` and so on. */
export const valuesOf = (types: ReadonlyArray<string>, rows: number): string => `(${rowsOf(types, rows)}) AS v`
