/**
 * Deals with a store that has lost commits, for example after a failover to a lagging standby. Normally the instance
 * writes its in-memory data again. But that data doesn't include the entries of collections, so a process with
 * collections goes back to the stored state.
 */
import { Effect, Exit } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { isExpiring, NO_GENERATIONS } from "../collections/rules.ts"
import { directoryKey } from "../store/housekeeping.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

export const warnOfLostWrites = ({ reports }: Core, { name, sworm }: LocalProcess): void => {
  const text =
    `The snapshot store has lost writes of "${name}" of "${sworm}" that it had confirmed, as after a restore or ` +
    "the failover to a replica that lags. Stop all nodes before a restore, and replicate the database synchronously"
  reports.warnAbout({ sworm, name }, text, "lost writes")
}

/**
 * Whether overwriting a row that is older than the instance, or missing, would pair the state with collection entries
 * from a different point in time.
 */
export const wouldMismatchEntries = (
  rows: RowStore,
  process: LocalProcess,
  row: ProcessRow | undefined
): Effect.Effect<boolean, StoreRequestFailure> => {
  const { collections = NO_GENERATIONS, isFromArgs, version } = process.snapshots!.row!
  // Expiring collections don't count: losing old responses to idempotent calls is better than losing the whole state.
  const hasEntries = ![...collections.keys()].every(isExpiring) || (row?.head.collections.size ?? 0) > 0
  if (version === 0 || !hasEntries || isFromArgs || process.snapshots!.isResetPending) return Exit.succeed(false)
  // A missing row is a mismatch only if the item that lists the collections is missing, too. If that item exists, only
  // the row was lost, and the entries are intact.
  return row === undefined
    ? Effect.map(rows.item(directoryKey(process)), (directory) => directory === undefined)
    : Exit.succeed(row.head.version < version)
}
