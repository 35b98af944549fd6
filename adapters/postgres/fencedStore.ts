/** Implements `FencedStore` with a table that holds each value together with the fencing token of its writer. */
import { Effect } from "effect"
import { type FencedStore, isSame, type Written } from "../../src/Fenced.ts"
import type { FencingToken } from "../../src/Process.ts"
import { FencedStoreError } from "../../src/SwormError.ts"
import { toAsciiJson } from "../sql/nameEncoding.ts"
import type { PgRow, ServerConnection } from "./connections.ts"
import { keyParam } from "./encoding.ts"
import type { PostgresError } from "./PostgresError.ts"
import type { StoreTables } from "./tables.ts"
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"

/** Identifies an instance among the instances with the same epoch. The id is JSON, because `text` can't hold NUL. */
const instanceIdOf = ({ boot, node }: FencingToken): string => toAsciiJson([node, boot])

const decodeRow = (row: PgRow): Written => {
  const [node, boot] = JSON.parse(String(row["copy"])) as readonly [string, number]
  const token = { epoch: Number(row["epoch"]), node, boot }
  return row["value"] === null ? { token } : { token, value: JSON.parse(String(row["value"])) as unknown }
}

/** The primary key of a row is a hash, because a key may be too long for an index. */
const ROW_ID_SQL = "sha256($1::text::bytea)"

/**
 * The sequence number of this program's latest write, which is stored in the column `turn`. A write that has timed out
 * may reach the table after later writes of the same instance, and the number prevents it from overwriting them.
 */
const writes = /* @__PURE__ */ sharedByCopies("postgres/fencedWrites", () => ({ count: 0 }))

/** Creates the store. Each request waits for `prepared`, which completes when the tables exist. */
export const makeFencedStore = (
  connection: ServerConnection,
  { fenced }: StoreTables,
  prepared: Effect.Effect<void, PostgresError>,
  limitMs: number
): FencedStore => {
  const run = (operation: string, sql: string, params: ReadonlyArray<string | null>, isRepeatable: boolean) =>
    Effect.andThen(prepared, connection.run({ operation, sql, params, limitMs, isRepeatable }))
  const read = (key: string): Effect.Effect<Written | undefined, PostgresError> =>
    Effect.map(
      run("read a value", `select epoch, copy, value from ${fenced} where id = ${ROW_ID_SQL}`, [keyParam(key)], true),
      ([row]) => row === undefined ? undefined : decodeRow(row)
    )
  const sql = `insert into ${fenced} as f (id, key, epoch, copy, turn, value)
      select ${ROW_ID_SQL}, $6::text, $2::text::bigint, $3::text, $4::text::bigint, $5::text
        from set_config('synchronous_commit', case when current_setting('synchronous_commit') = 'remote_apply'
          then 'remote_apply' else 'on' end, true)
    on conflict (id) do update set epoch = excluded.epoch, copy = excluded.copy, turn = excluded.turn,
        value = coalesce(excluded.value, f.value)
      where excluded.epoch > f.epoch or (excluded.epoch = f.epoch and excluded.copy = f.copy and excluded.turn > f.turn)
    returning epoch, copy, value`
  return {
    read: (key) => Effect.mapError(read(key), toFencedStoreError),
    write: (key, { token, value }) => {
      const params = [
        keyParam(key),
        String(token.epoch),
        instanceIdOf(token),
        String(++writes().count),
        value === undefined ? null : toAsciiJson(value),
        // The column `key` exists only for people who read the table.
        toAsciiJson(key).slice(1, -1)
      ]
      const write = Effect.flatMap(
        run("write a value", sql, params, false),
        // If no row is returned, the upsert has changed nothing, because this write or a later write is already stored.
        // The stored value is then read.
        ([row]) => row === undefined ? read(key) : Effect.succeed(decodeRow(row))
      )
      // A write whose connection was lost is retried, which the sequence number in the column `turn` makes harmless. If
      // the retry finds another instance's token, the connection error is reported, because the first attempt may have
      // succeeded before that instance wrote.
      const retryWrite = (connectionError: PostgresError) =>
        Effect.filterOrFail(
          write,
          (stored) => stored !== undefined && isSame(stored.token, token),
          () => connectionError
        )
      return write.pipe(
        Effect.catchIf(({ reason }) => reason === "Unreachable", retryWrite),
        Effect.mapError(toFencedStoreError),
        Effect.flatMap((stored) =>
          stored === undefined
            ? Effect.fail(new FencedStoreError({ detail: "the value was deleted while it was written" }))
            : Effect.succeed(stored)
        )
      )
    }
  }
}

const toFencedStoreError = ({ message }: PostgresError): FencedStoreError => new FencedStoreError({ detail: message })
