/**
 * Deals with a store that has lost commits, for example after a failover to a lagging standby. An instance writes its
 * in-memory data again, which saves the acknowledged changes, unless that would pair them with older data in the store:
 * with the entries of its collections, or with the other half of a send. The process then goes back to its row.
 */
import { Effect, Exit } from "effect"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { isExpiring, NO_GENERATIONS } from "../collections/rules.ts"
import { directoryKey } from "../store/housekeeping.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

/** The row that an instance has read after a rejected commit. A damaged row counts as missing, but hasn't been lost. */
export interface FoundRow {
  readonly row: ProcessRow | undefined
  readonly isDamaged: boolean
}

/** Whether the instance has acknowledged changes that its row lacks, and must not store them again. */
export const mustGoBack = (
  rows: RowStore,
  process: LocalProcess,
  { isDamaged, row }: FoundRow
): Effect.Effect<boolean, StoreRequestFailure> => {
  const { collections = NO_GENERATIONS, isFromArgs, version } = process.snapshots!.row!
  if (version === 0 || isFromArgs || process.snapshots!.isResetPending) return Exit.succeed(false)
  if (row !== undefined && row.head.version >= version) return Exit.succeed(false)
  if (rows.servers.hasSends && !isDamaged) return Exit.succeed(true)
  // Expiring collections don't count: losing old responses to idempotent calls is better than losing the whole state.
  const hasEntries = ![...collections.keys()].every(isExpiring) || (row?.head.collections.size ?? 0) > 0
  // A missing row is a mismatch only if the item that lists the collections is missing, too. If that item exists, only
  // the row was lost, and the entries are intact.
  return hasEntries && row === undefined
    ? Effect.map(rows.item(directoryKey(process)), (directory) => directory === undefined)
    : Exit.succeed(hasEntries)
}
