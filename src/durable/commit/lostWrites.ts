/**
 * Deals with a store that has lost commits, for example after a failover to a lagging standby. An instance writes its
 * in-memory data again, which saves the acknowledged changes, unless that would pair them with older data in the store:
 * with the entries of its collections, or with the other half of a send. The process then goes back to its row.
 */
import { Effect, Exit } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { isExpiring, NO_GENERATIONS } from "../collections/rules.ts"
import { directoryKey } from "../store/housekeeping.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

const ADVICE = "Stop all nodes before a restore, and replicate the database synchronously"

const describeLoss = ({ name, sworm }: NamedProcess): string =>
  `The snapshot store has lost writes of "${name}" of "${sworm}" that it had confirmed, as after a restore or the ` +
  "failover to a replica that lags"

export const warnOfRewrite = ({ reports }: Core, process: LocalProcess): void =>
  reports.warnAbout(process, `${describeLoss(process)}. The process stores them again. ${ADVICE}`, "lost writes")

export const reportRollback = ({ reports }: Core, process: LocalProcess, row: ProcessRow | undefined): void => {
  const { name, sworm } = process
  const target = row === undefined ? "its args" : `its state of ${new Date(row.takenMs).toISOString()}`
  reports.rolledBack(`"${name}" of "${sworm}" was rolled back to ${target}`)
  reports.warnAbout(process, `${describeLoss(process)}. The process is rolled back to ${target}. ${ADVICE}`, "rollback")
}

export const reportRestored = ({ reports }: Core, process: NamedProcess): void => {
  reports.rolledBack(`the deletion of "${process.name}" of "${process.sworm}" was rolled back`)
  reports.warnAbout(process, `${describeLoss(process)}. Its deletion is rolled back. ${ADVICE}`, "lost deletion")
}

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
