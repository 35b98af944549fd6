/** Locks the nodes of older releases out of the tables that such nodes have created. */
import { Effect } from "effect"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { requireNoOtherRelease } from "../../src/model/rows/heartbeatRenewals.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { isInRealTime } from "../../src/util/pacing/scheduler.ts"
import type { Database } from "./database.ts"
import { isDenied } from "./errors.ts"
import { type Tables, VERSION } from "./tables.ts"

/**
 * Raises the version of the tables, unless a node of an older release still uses them. In that case the tables stay as
 * they are, so that the older nodes can still restart after an upgrade has been attempted too early.
 */
export const raiseVersion = Effect.fnUntraced(function* (
  database: Database,
  { about }: Tables,
  fromVersion: number,
  store: SnapshotStore
): Effect.fn.Return<void, SnapshotStoreError> {
  // Other programs renew their heartbeat in real time, so a virtual clock can't wait for them.
  if (isInRealTime(yield* Effect.context<never>())) yield* requireNoOtherRelease(store)
  const sql = `UPDATE ${about} SET value = '${VERSION}' ` +
    `WHERE key IN ('version', 'neededVersion') AND value = '${fromVersion}'`
  const advice =
    `the tables must be upgraded once. Start one node with the role that owns them, or run as that role: ${sql};`
  yield* Effect.mapError(
    database.write([{ sql, params: [] }]),
    (error) => isDenied(error) ? new SnapshotStoreError({ detail: `${error.detail}: ${advice}` }) : error
  )
})
