/** Reads all that the start of a name needs by one statement: its record, the record with that alias, and its row. */
import { Effect } from "effect"
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { LookUp, StoredParts } from "../../src/model/rows/transactions.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { BYTES, type Database, type Dialect, filledUp, rowsOf, type SqlRows } from "./database.ts"
import { isAboutRows } from "./errors.ts"
import { GroupRead } from "./GroupRead.ts"
import { selectWithData, SLICE_BYTES } from "./largeRows.ts"
import { ALIAS, ownerOfAlias, recordOf } from "./names.ts"
import type { Tables } from "./tables.ts"
import { toBytes } from "./text.ts"

interface WantedName {
  readonly sworm: string
  readonly name: string
  readonly withRow: boolean
}

const COLUMNS = ["asked", "part", "name", "revision", "keys", "due", "ended"]

/** Pads a batch, and is not valid UTF-8. With `null`, the driver would prepare a statement for each number of names. */
const NO_NAME = Uint8Array.of(0xff)

export const makeLookUp = (database: Database, tables: Tables): LookUp => {
  const readAll = (
    wanted: ReadonlyArray<WantedName>
  ): Effect.Effect<ReadonlyArray<StoredParts>, SnapshotStoreError> => {
    const params = filledUp(wanted).flatMap(({ name, sworm, withRow }, at) =>
      at < wanted.length
        ? [at, toBytes(sworm), toBytes(name), toBytes(ALIAS + name), Number(withRow)]
        : [at, NO_NAME, NO_NAME, NO_NAME, 0]
    )
    const from = partsOfNames(tables, database.dialect, filledUp(wanted).length)
    return selectWithData(database, { columns: COLUMNS, from, params }).pipe(
      Effect.map((rows) => foundIn(rows, wanted)),
      // a damaged row must not hide the record, without which the process can't be reset
      Effect.catchIf(
        (error) => isAboutRows(error) && wanted.some(({ withRow }) => withRow),
        () => readAll(wanted.map((one) => ({ ...one, withRow: false })))
      )
    )
  }
  const reading = new GroupRead(readAll, bytesIn)
  return (sworm, name, withRow) => reading.get({ sworm, name, withRow })
}

const bytesIn = ({ aliased, own, row }: StoredParts): number =>
  (own?.data.length ?? 0) + (aliased?.data.length ?? 0) + (row?.data?.length ?? 0)

/** Selects up to three parts of each name. A row comes without its data if that exceeds its share of a request. */
const partsOfNames = ({ keys, names, snapshots }: Tables, dialect: Dialect, count: number): string => {
  const bytes = BYTES[dialect]
  // one search by the primary key for each name: both forms keep the planner from reading the table for a join
  const each = (table: string, name: string): string =>
    dialect === "pg"
      ? `v, LATERAL (SELECT * FROM ${table} WHERE sworm = v.column2 AND name = ${name} OFFSET 0) n`
      : `v CROSS JOIN ${table} n ON n.sworm = v.column2 AND n.name = ${name}`
  const owner = ownerOfAlias(keys, dialect, "v.column2", "v.column4")
  const record = "n.name, n.revision, n.keys, n.due, n.ended, n.data"
  const share = Math.min(SLICE_BYTES, MAX_REQUEST_BYTES / count)
  return `(WITH v AS (${rowsOf(["BIGINT", bytes, bytes, bytes, "BIGINT"], count)})
    SELECT v.column1 AS asked, 'own' AS part, ${record} FROM ${each(names, "v.column3")}
    UNION ALL SELECT v.column1, 'aliased', ${record} FROM ${each(names, owner)}
    UNION ALL SELECT v.column1, 'row', NULL, NULL, NULL, NULL, NULL, CASE WHEN length(n.data) <= ${share} THEN n.data END
      FROM ${each(snapshots, "v.column3")} WHERE v.column5 = 1) parts`
}

const foundIn = (rows: SqlRows, wanted: ReadonlyArray<WantedName>): ReadonlyArray<StoredParts> => {
  const found = wanted.map(({ withRow }): { -readonly [Part in keyof StoredParts]: StoredParts[Part] } => ({
    own: undefined,
    aliased: undefined,
    row: withRow ? { data: undefined } : undefined
  }))
  for (const row of rows) {
    const { asked, data, part } = row
    const at = Number(asked)
    if (part === "own" || part === "aliased") found[at]![part] = recordOf(wanted[at]!.sworm, row)
    else found[at]!.row = data instanceof Uint8Array ? { data: new Uint8Array(data) } : undefined
  }
  return found
}
