/** Migrates the tables of earlier releases, which also locks the nodes of those releases out. */
import { Effect } from "effect"
import { requireNoOtherRelease } from "../../src/model/rows/heartbeatRenewals.ts"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { isInRealTime } from "../../src/util/pacing/scheduler.ts"
import type { Database } from "./database.ts"
import { isDenied, isLocked, isTimedOut } from "./errors.ts"
import { addOwners, OWNERS_VERSION, prepareTables, type Tables, VERSION, withoutParams } from "./tables.ts"

/**
 * Migrates the tables in one transaction, unless a node of an older release still uses them. In that case the tables stay
 * as they are, so that the older nodes can still restart after an upgrade has been attempted too early.
 */
export const migrate = Effect.fnUntraced(function* (
  database: Database,
  tables: Tables,
  foundVersion: number,
  store: SnapshotStore
): Effect.fn.Return<void, SnapshotStoreError> {
  // Other programs renew their heartbeat in real time, so a virtual clock can't wait for them.
  if (isInRealTime(yield* Effect.context<never>())) yield* requireNoOtherRelease(store)
  const migrated = yield* Effect.result(migrateTables(database, tables, foundVersion))
  // The transaction fails if another node has added the columns first.
  if (migrated._tag === "Success" || (yield* prepareTables(database, tables)).neededVersion === VERSION) return
  return yield* migrated.failure
})

/** Runs the migration's transaction. If this program can't, the error has the statements for an administrator. */
export const migrateTables = (
  database: Database,
  tables: Tables,
  foundVersion: number,
  neededVersion = VERSION
): Effect.Effect<unknown, SnapshotStoreError> => {
  const statements = [
    ...foundVersion < OWNERS_VERSION ? addOwners(tables, database.dialect) : [],
    `UPDATE ${tables.about} SET value = '${VERSION}' WHERE key = 'version'`,
    `UPDATE ${tables.about} SET value = '${neededVersion}' WHERE key = 'neededVersion'`
  ]
  return Effect.mapError(Effect.suspend(() => database.write(statements.map(withoutParams))), (error) => {
    if (!isDenied(error) && !isLocked(error) && !isTimedOut(error)) return error
    const advice = isDenied(error)
      ? "Start one node with the role that owns them, or run as that role"
      : `End the transactions that use ${tables.names}, and try again. If the table is very large, run as its owner`
    const sql = `BEGIN; ${statements.join("; ")}; COMMIT;`
    return new SnapshotStoreError({ detail: `${error.detail}: the tables must be upgraded once. ${advice}: ${sql}` })
  })
}
