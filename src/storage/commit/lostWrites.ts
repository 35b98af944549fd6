/**
 * Deals with a store that has lost commits, as after the failover to a standby that lags. It gets the image again. But no image has
 * the entries of collections, so a process with those goes back to what the store has.
 */
import { Effect, Exit } from "effect"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { isExpiring, NO_GENERATIONS } from "../../protocol/rules/collections.ts"
import { overlap } from "../../protocol/rules/lives.ts"
import { commitId, firstRow, type ProcessRow, sharesRegistration } from "../../protocol/rules/rows.ts"
import { directoryKey } from "../snapshots/housekeeping.ts"
import { commitEmpty } from "../snapshots/rowEnds.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { Unstored } from "../snapshots/storeRequests.ts"
import type { StoreSharing } from "../snapshots/storeSharing.ts"
import type { RefusedCopies } from "./recordWriter.ts"

interface LossParts {
  readonly core: Core
  readonly outdated: RefusedCopies
  readonly rows: RowStore
  readonly sharing: StoreSharing
}

const warn = ({ reports }: Core, { name, sworm }: LocalProcess): void => {
  const text =
    `The snapshot store has lost writes of "${name}" of "${sworm}" that it had confirmed, as after a restore or ` +
    "the failover to a replica that lags. Stop all nodes before a restore, and replicate the database synchronously"
  reports.warnAbout({ sworm, name }, text, "lost writes")
}

/** Whether the cursor's version is one of this node's store. The source of a move may have another. */
const isOfThisStore = (sharing: StoreSharing, process: LocalProcess): boolean => {
  const [{ sworm }, { row, storage }] = [process, process.snapshots!]
  return !row.hasMovedHere || sharing.isShared(sworm) || (storage.hasLife(process) && !sharing.isDivided(sworm))
}

/** Whether this row is older than the one whose `version` the process knew before the read. */
const isBehind = ({ head }: ProcessRow, version: number): boolean => head.version > 0 && head.version < version

/** Makes a process with entries take its row, if that has an earlier state of it. */
export const noteSetback = (
  { core, sharing }: LossParts,
  process: LocalProcess,
  row: ProcessRow,
  version: number
): void => {
  const claim = core.names.claimOf(process)
  if (claim === undefined || !isBehind(row, version) || !sharesRegistration(row, claim.registrations)) return
  if (!isOfThisStore(sharing, process)) return
  warn(core, process)
  const cursor = process.snapshots!.row
  if (!cursor.isAnew && (cursor.collections?.size ?? 0) + row.head.collections.size > 0) cursor.disown()
}

/** Whether replacing this row would give a state other entries than its own. */
export const wouldTear = (
  { rows, sharing }: LossParts,
  process: LocalProcess,
  row: ProcessRow | undefined,
  version: number
): Effect.Effect<boolean, Unstored> => {
  const { collections = NO_GENERATIONS, isAnew, isReset } = process.snapshots!.row
  // the answers to old keys are not worth the whole state
  const hasEntries = ![...collections.keys()].every(isExpiring) || (row?.head.collections.size ?? 0) > 0
  if (version === 0 || !hasEntries || isAnew || isReset || !isOfThisStore(sharing, process)) return Exit.succeed(false)
  // the directory of the collections outlasts the loss of the row alone
  return row === undefined
    ? Effect.map(rows.item(directoryKey(process)), (directory) => directory === undefined)
    : Exit.succeed(isBehind(row, version))
}

/** Drops a copy that `wouldTear`. If the store has no row of it, it gets an empty one, or a replica would stand in for that. */
export const startOver = Effect.fnUntraced(function* (
  { core, outdated, rows }: LossParts,
  process: LocalProcess,
  claim: Claim,
  base: RowBase
): Effect.fn.Return<void, Unstored> {
  process.snapshots!.row.base = undefined
  warn(core, process)
  if (base.continuity !== claim.continuity && !overlap(base.head.registrations, claim.registrations)) {
    const stamp = { holder: core.parts.node.section, id: commitId(rows.newId(), 0), wallMs: core.parts.wallMs() }
    yield* commitEmpty(rows, process, base, firstRow(base.head, undefined, claim, stamp), { items: [] })
  }
  outdated.drop(process)
})
