/**
 * Deals with a store that has lost commits, as after the failover to a standby that lags. It gets the image again. But no image has
 * the entries of collections, so a process with those goes back to what the store has.
 */
import { Effect, Exit } from "effect"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { hasLife } from "../../protocol/rules/lives.ts"
import { commitId, firstRow, isEmptyRow, isOfRegistration, type ProcessRow } from "../../protocol/rules/rows.ts"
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
  reports.warn(text, "lost writes")
}

/** Makes a process with collections take its row, if that is older than the one it knows. */
export const noteSetback = (core: Core, process: LocalProcess, { head }: RowBase, row: ProcessRow): void => {
  if (row.head.version === 0 || row.head.version >= head.version || !isOfRegistration(row, head.registrations)) return
  warn(core, process)
  if (head.collections.size > 0) process.snapshots!.row.voidCommits()
}

/** Whether every commit of a process with collections is lost. Their directory outlasts the loss of the row alone. */
export const hasLostAll = (
  { rows, sharing }: LossParts,
  process: LocalProcess,
  row: ProcessRow | undefined
): Effect.Effect<boolean, Unstored> => {
  const hasEntries = (process.snapshots!.row.collections?.size ?? 0) > 0 && sharing.isShared(process.sworm)
  if (!hasEntries || (row !== undefined && !isEmptyRow(row))) return Exit.succeed(false)
  return Effect.map(rows.item(directoryKey(process)), (directory) => directory === undefined)
}

/** Starts such a process from its args. A life gets its empty row back first, or a replica would stand in for that. */
export const startOver = Effect.fnUntraced(function* (
  { core, outdated, rows }: LossParts,
  process: LocalProcess,
  claim: Claim,
  base: RowBase
): Effect.fn.Return<void, Unstored> {
  process.snapshots!.row.base = undefined
  warn(core, process)
  if (base.head.id === "" && hasLife(claim)) {
    const stamp = { holder: core.parts.node.section, id: commitId(rows.newId(), 0), wallMs: core.parts.wallMs() }
    yield* commitEmpty(rows, process, base, firstRow(base.head, undefined, claim, stamp), { items: [] })
  }
  outdated.drop(process)
})
