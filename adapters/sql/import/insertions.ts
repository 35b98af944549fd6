/** Writes a row or an item only if the table has no data under its key. */
import type { Effect } from "effect"
import type { RowHead } from "../../../src/protocol/rules/rows.ts"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import { BYTES, type Dialect, partsOf, rowsOf } from "../database.ts"
import type { GroupCommit, WriteKind } from "../GroupCommit.ts"
import { ROW_KEY_SQL, sortedByPrimaryKey, toBytes, writtenFlagsOfRows } from "../nameEncoding.ts"
import { encodeRowAddress, type RowAddress } from "../snapshotStore.ts"
import type { Tables } from "../tables.ts"

/** The commit that has written a row, which the row's next commit names as its precondition. */
type LastCommit = Pick<RowHead, "id" | "version">

interface Insertion extends RowAddress {
  readonly data: Uint8Array
  readonly commit: LastCommit | undefined
}

/** Returns whether the value was written. */
export type Insert = (
  sworm: string,
  name: string,
  data: Uint8Array,
  commit: LastCommit | undefined
) => Effect.Effect<boolean, SnapshotStoreError>

export const makeInsert = (queue: GroupCommit, { snapshots }: Tables, dialect: Dialect): Insert => {
  const bytes = BYTES[dialect]
  const insertions: WriteKind<Insertion, boolean> = {
    rowKeyOf: ({ key }) => key,
    bytesOf: ({ data, name }) => 200 + name.length + data.length,
    plan: (rows) => ({
      // A row without data is a fence, which keeps its version.
      statements: partsOf(sortedByPrimaryKey(rows)).map((part) => ({
        sql: `INSERT INTO ${snapshots} AS s (sworm, name, data, epoch, copy)
          ${rowsOf([bytes, bytes, bytes, "BIGINT", bytes], part.length)}
          ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data WHERE s.data IS NULL
          RETURNING ${ROW_KEY_SQL[dialect]}`,
        params: part.flatMap(({ commit, data, name, sworm }) =>
          commit === undefined
            ? [sworm, name, data, null, null]
            : [sworm, name, data, commit.version, toBytes(commit.id)]
        )
      })),
      results: (returned) => writtenFlagsOfRows(rows, returned.flat())
    })
  }
  return (sworm, name, data, commit) => queue.writeOne(insertions, { ...encodeRowAddress(sworm, name), data, commit })
}
