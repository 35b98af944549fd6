/**
 * Reads everything that a process needs to start, in one statement: its record, its row, and the record of a process that
 * has the name as an alias. An acquisition returns the same parts (`acquisitions.ts`).
 */
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { Effect } from "effect"
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { StoredParts } from "../../src/model/rows/transactions.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { BYTES, type Database, type Dialect, padToPowerOfTwo, rowsOf, type SqlRows } from "./database.ts"
import { ownerColumns } from "./encodedRows.ts"
import { isRowError } from "./errors.ts"
import { GroupRead } from "./GroupRead.ts"
import { selectWithData, SLICE_BYTES } from "./largeRows.ts"
import { toBytes } from "./nameEncoding.ts"
import { ALIAS, ownerOfAlias, recordOf } from "./nameStore.ts"
import type { Tables } from "./tables.ts"

interface LookUpRequest {
  readonly sworm: string
  readonly name: string
  readonly withRow: boolean
}

const COLUMNS = ["asked", "part", "name", "revision", "keys", "due", "ended"]
const OWNER_COLUMNS = ["owner", "replaced"]

/**
 * This name pads a batch, and matches nothing because it is not valid UTF-8. With `null` as padding, the driver would
 * prepare a separate statement for each number of names.
 */
const PADDING_NAME = Uint8Array.of(0xff)

export const makeStartLookup = (database: Database, tables: Tables): SnapshotStore["lookUp"] => {
  const readAll = (
    requests: ReadonlyArray<LookUpRequest>
  ): Effect.Effect<ReadonlyArray<StoredParts>, SnapshotStoreError> => {
    const params = padToPowerOfTwo(requests).flatMap(({ name, sworm, withRow }, at) =>
      at < requests.length
        ? [at, toBytes(sworm), toBytes(name), toBytes(ALIAS + name), Number(withRow)]
        : [at, PADDING_NAME, PADDING_NAME, PADDING_NAME, 0]
    )
    const [{ dialect }, count] = [database, padToPowerOfTwo(requests).length]
    const types = ["BIGINT", BYTES[dialect], BYTES[dialect], BYTES[dialect], "BIGINT"]
    const maxRowBytes = Math.min(SLICE_BYTES, MAX_REQUEST_BYTES / count)
    const from = `(WITH v AS (${rowsOf(types, count)}) ${partsOfNames(tables, dialect, String(maxRowBytes))}) parts`
    const columns = tables.hasOwners ? [...COLUMNS, ...OWNER_COLUMNS] : COLUMNS
    return selectWithData(database, { columns, from, params }).pipe(
      Effect.map((rows) => toStoredParts(rows, requests)),
      // If a row is corrupt, the read is repeated without the snapshot rows. The store's record must stay
      // readable, because it is needed to reset the process.
      Effect.catchIf(
        (error) => isRowError(error) && requests.some(({ withRow }) => withRow),
        () => readAll(requests.map((request) => ({ ...request, withRow: false })))
      )
    )
  }
  const batchedReads = new GroupRead(readAll, bytesIn)
  return (sworm, name, withRow) => batchedReads.get({ sworm, name, withRow })
}

const bytesIn = ({ aliased, own, row }: StoredParts): number =>
  (own?.data.length ?? 0) + (aliased?.data.length ?? 0) + (row?.data?.length ?? 0)

/**
 * Returns the SQL for the row `n` of `table` that belongs to each name of the table `v`. The join forces one primary-key
 * search per name, since the planner might otherwise scan the whole table.
 */
export const joinByName = (dialect: Dialect, table: string, name = "v.column3"): string =>
  dialect === "pg"
    ? `LATERAL (SELECT * FROM ${table} WHERE sworm = v.column2 AND name = ${name} OFFSET 0) n ON true`
    : `${table} n ON n.sworm = v.column2 AND n.name = ${name}`

/**
 * Returns the SQL that selects the parts of each name in the table `v`, whose first columns are the index of the request,
 * the sworm, the name, the name as the key of an alias, and whether the row is wanted. The data of a row is omitted if it
 * exceeds `maxRowBytes`.
 */
export const partsOfNames = (tables: Tables, dialect: Dialect, maxRowBytes: string, condition = "true"): string => {
  const { keys, names, snapshots } = tables
  const from = (table: string, name?: string): string =>
    `FROM v ${dialect === "pg" ? "JOIN" : "CROSS JOIN"} ${joinByName(dialect, table, name)} WHERE ${condition}`
  const columns = ["n.name", "n.revision", "n.keys", "n.due", "n.ended", ...ownerColumns(tables)]
  return `SELECT v.column1 AS asked, 'own' AS part, ${columns.join(", ")}, n.data ${from(names)}
    UNION ALL SELECT v.column1, 'aliased', ${columns.join(", ")}, n.data
      ${from(names, ownerOfAlias(keys, dialect, "v.column2", "v.column4"))}
    UNION ALL SELECT v.column1, 'row', ${"NULL, ".repeat(columns.length)}
      CASE WHEN length(n.data) <= ${maxRowBytes} THEN n.data END ${from(snapshots)} AND v.column5 = 1`
}

export const toStoredParts = (rows: SqlRows, requests: ReadonlyArray<LookUpRequest>): ReadonlyArray<StoredParts> => {
  const partsByRequest = requests.map(({ withRow }): { -readonly [Part in keyof StoredParts]: StoredParts[Part] } => ({
    own: undefined,
    aliased: undefined,
    row: withRow ? { data: undefined } : undefined
  }))
  for (const row of rows) {
    const { asked, data, part } = row
    const at = Number(asked)
    if (part === "own" || part === "aliased") partsByRequest[at]![part] = recordOf(requests[at]!.sworm, row)
    else if (part === "row") {
      partsByRequest[at]!.row = data instanceof Uint8Array ? { data: new Uint8Array(data) } : undefined
    }
  }
  return partsByRequest
}
