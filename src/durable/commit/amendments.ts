/**
 * Stores changes of metadata, groups, aliases and the lease in a row whose state another instance has written. That
 * instance adopts the changes when the store rejects its next commit (`rowWriter.ts`), and keeps running.
 */
import { Effect } from "effect"
import type { Claim } from "../../protocol/rules/claims.ts"
import { areDifferentLives } from "../../protocol/rules/lives.ts"
import {
  amendedRow,
  fencingVersionOfRow,
  type PendingChange,
  type Precondition,
  raiseVersionAboveEpoch
} from "../../protocol/rules/rows.ts"
import { MAX_READS } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

/** Applies changes to the row of the registration of `claim`, and returns whether they are stored. */
export const amendRow: (
  rows: RowStore,
  process: NamedProcess,
  claim: Claim,
  changes: ReadonlyArray<PendingChange>
) => Effect.Effect<boolean, StoreRequestFailure> = Effect.fnUntraced(function* (rows, process, claim, changes) {
  for (let over: Precondition | undefined, reads = 0; reads < MAX_READS; reads++) {
    const row = yield* rows.read(process, over)
    if (row?.head.details === undefined || areDifferentLives(row.head.registrations, claim.registrations)) return false
    const snapshot = amendedRow(row, claim, changes, rows.newId())
    const base = rows.baseOf(process, row, over)
    const change = { snapshot, head: snapshot.head, items: [], parts: [], unused: [] }
    if ((yield* rows.commit(process, base, change)) !== undefined) return true
    // A busy instance could win every race for the row, so the next read fences a row that keeps changing.
    const hasChanged = over !== undefined && over.id !== row.head.id
    over = hasChanged ? raiseVersionAboveEpoch(base.over, fencingVersionOfRow(row)) : base.over
  }
  return false
})
