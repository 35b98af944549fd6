/**
 * Reads everything that a process needs to start, in one statement. The statement returns the process's record
 * and its row. If another process uses the name as an alias, the statement also
 * returns that process's record.
 */
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { Effect } from "effect"
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { StoredParts } from "../../src/model/rows/transactions.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { BYTES, type Database, type Dialect, padToPowerOfTwo, rowsOf, type SqlRows } from "./database.ts"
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
    const from = partsOfNames(tables, database.dialect, padToPowerOfTwo(requests).length)
    return selectWithData(database, { columns: COLUMNS, from, params }).pipe(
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
 * Returns the SQL that selects, for each of `count` names, its record in the store, the record that has the name
 * as an alias, and its snapshot row. A snapshot's data is omitted if it exceeds its share of the response's size limit.
 */
const partsOfNames = ({ keys, names, snapshots }: Tables, dialect: Dialect, count: number): string => {
  const bytesType = BYTES[dialect]
  // The join is written, in each dialect, so that it forces one primary-key search per name. The planner might
  // otherwise scan the whole table.
  const joinByName = (table: string, name: string): string =>
    dialect === "pg"
      ? `v, LATERAL (SELECT * FROM ${table} WHERE sworm = v.column2 AND name = ${name} OFFSET 0) n`
      : `v CROSS JOIN ${table} n ON n.sworm = v.column2 AND n.name = ${name}`
  const aliasOwnerSql = ownerOfAlias(keys, dialect, "v.column2", "v.column4")
  const recordColumns = "n.name, n.revision, n.keys, n.due, n.ended, n.data"
  const maxRowBytes = Math.min(SLICE_BYTES, MAX_REQUEST_BYTES / count)
  return `(WITH v AS (${rowsOf(["BIGINT", bytesType, bytesType, bytesType, "BIGINT"], count)})
    SELECT v.column1 AS asked, 'own' AS part, ${recordColumns} FROM ${joinByName(names, "v.column3")}
    UNION ALL SELECT v.column1, 'aliased', ${recordColumns} FROM ${joinByName(names, aliasOwnerSql)}
    UNION ALL SELECT v.column1, 'row', NULL, NULL, NULL, NULL, NULL, CASE WHEN length(n.data) <= ${maxRowBytes} THEN n.data END
      FROM ${joinByName(snapshots, "v.column3")} WHERE v.column5 = 1) parts`
}

const toStoredParts = (rows: SqlRows, requests: ReadonlyArray<LookUpRequest>): ReadonlyArray<StoredParts> => {
  const partsByRequest = requests.map(({ withRow }): { -readonly [Part in keyof StoredParts]: StoredParts[Part] } => ({
    own: undefined,
    aliased: undefined,
    row: withRow ? { data: undefined } : undefined
  }))
  for (const row of rows) {
    const { asked, data, part } = row
    const at = Number(asked)
    if (part === "own" || part === "aliased") partsByRequest[at]![part] = recordOf(requests[at]!.sworm, row)
    else partsByRequest[at]!.row = data instanceof Uint8Array ? { data: new Uint8Array(data) } : undefined
  }
  return partsByRequest
}
