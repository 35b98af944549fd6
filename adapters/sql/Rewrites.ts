/**
 * Replaces a snapshot in PostgreSQL by one statement, in one round trip, where a transaction takes two.
 *
 * A statement that commits by itself may arrive after its connection has failed, and after later writes. So it is an optimistic
 * update: it changes only the version of the row that this store has written last, which the system column `xmin` identifies.
 * If it changes nothing, or fails, the snapshot is written by a transaction, which gives the row another version.
 */
import { Cause, Effect } from "effect"
import type { SnapshotWriter } from "../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { type Database, SHARED_LOCK_MS, type SqlRow } from "./database.ts"
import { toBytes } from "./text.ts"
import { isLocked } from "./errors.ts"

/** The `xmin` of the rows that this transaction writes, for `RETURNING`. Partitioned tables can't return the column itself. */
export const VERSION = "CAST(txid_current() % 4294967296 AS TEXT) AS version"

/** Limit of remembered versions. A row whose version is forgotten takes a transaction once. */
const VERSIONS_MAX = 10_000

export interface SnapshotRow {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
  readonly key: string
  readonly data: Uint8Array
  readonly writer: SnapshotWriter | undefined
  /** Set if its update has failed, and may yet have been executed: then a refusal of the transaction proves nothing. */
  doubt: SnapshotStoreError | undefined
}

interface RowVersion {
  readonly epoch: number
  readonly version: string
}

export class Rewrites {
  readonly #send: NonNullable<Database["send"]>
  readonly #sql: string
  readonly #written = new Map<string, RowVersion>()

  constructor(send: NonNullable<Database["send"]>, table: string) {
    this.#send = send
    this.#sql = `UPDATE ${table} SET data = ?
      WHERE sworm = ? AND name = ? AND epoch = ? AND copy = ? AND xmin = CAST(CAST(? AS TEXT) AS xid)
      AND set_config('lock_timeout', '${SHARED_LOCK_MS}', true) <> '' RETURNING ${VERSION}`
  }

  /** Remembers the version that a statement has returned for a row. */
  note({ key, writer }: SnapshotRow, { version }: SqlRow): void {
    if (writer === undefined) return
    if (this.#written.size >= VERSIONS_MAX) this.#written.clear()
    this.#written.set(key, { epoch: writer.epoch, version: String(version) })
  }

  /** Returns `true` if it has written the row; `undefined` if that takes a transaction. */
  attempt(row: SnapshotRow): Effect.Effect<true | undefined> {
    const { data, key, name, sworm, writer } = row
    const last = this.#written.get(key)
    if (last === undefined || last.epoch !== writer?.epoch) return Effect.undefined
    const params = [data, sworm, name, writer.epoch, toBytes(writer.copy), last.version]
    return Effect.matchCause(this.#send({ sql: this.#sql, params }), {
      onFailure: (cause) => {
        const error = Cause.squash(cause)
        this.#written.delete(key)
        const failure = error instanceof SnapshotStoreError ? error : new SnapshotStoreError({ detail: String(error) })
        if (!isLocked(failure)) row.doubt = failure
        return undefined
      },
      onSuccess: ([returned]) => {
        if (returned === undefined) return void this.#written.delete(key)
        this.note(row, returned)
        return true
      }
    })
  }
}
