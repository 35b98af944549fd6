/**
 * Chooses what an instance does when the snapshot store has a row that the instance doesn't know: replace the row, take
 * its state, or merge. The choice is the `resolution` of `protocol/rules/rows.ts`.
 */
import { collectionsOf } from "../../model/hosted/declaredCollections.ts"
import type { Core } from "../../node/core.ts"
import { hasFinalStop } from "../../process/image/formats.ts"
import { type PackedState, unpackState } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessSnapshots } from "../../process/state/processSnapshots.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import { type InstanceFacts, type ProcessRow, sharesRegistration } from "../../protocol/rules/rows.ts"
import { includesState } from "../../protocol/rules/snapshots.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { areSame } from "../../protocol/wire/patches.ts"
import { orUndefined } from "../../util/orUndefined.ts"
import { hasHolderStopped } from "../snapshots/formerHolders.ts"
import type { StoreSharing } from "../snapshots/storeSharing.ts"

/**
 * Whether a stored row only repeats the state from which an instance with periodic snapshots has started. That happens
 * when the previous instance stores the same state again for new replicas. Merging such a row would needlessly drop
 * this instance's changes.
 */
const isStartingStateOf = ({ isAtomic, packed }: ProcessSnapshots, row: ProcessRow): boolean => {
  if (isAtomic || packed === undefined) return false
  const stateIn = (state: PackedState): Uint8Array => new Uint8Array(msgpack.encode(unpackState(state)))
  return orUndefined(() => areSame(stateIn(packed), stateIn(row.state))) ?? false
}

export const resolutionOf = (
  { parts: { directory, members, node } }: Core,
  sharing: StoreSharing,
  process: LocalProcess,
  claim: Claim,
  row: ProcessRow
): InstanceFacts["resolution"] => {
  const { hosted, name, sworm, type } = process
  const snapshots = process.snapshots!
  const { ancestry, isAtomic, row: cursor } = snapshots
  const isReset = cursor.isReset && !hasFinalStop(row.state, claim.spec)
  if (snapshots.storage.isTransactional(process)) return isReset ? "replace" : "take"
  const view = directory.view(sworm, name)
  const hasEnded = !sharesRegistration(row, claim.registrations) &&
    haveRegistrationsEnded(row.head.registrations, view.deletedIds)
  // A row counts as a repetition only if the process has no collections. Equal state bytes say nothing about collection
  // entries, which another instance may have written or cleared.
  const isRepeated = cursor.base?.state !== undefined && areSame(cursor.base.state, row.state) &&
    row.head.collections.size + collectionsOf(type.declared).size === 0
  if (hasEnded || isRepeated || isReset) return "replace"
  const isStoreBacked = sharing.isStoreBacked(process) ||
    (sharing.canBeStoreBacked(type) && row.head.collections.size > 0)
  if (isStoreBacked && cursor.hasOrigin) return "take"
  // The row is replaced if this instance wrote it, or if its state already includes the row's state through a replica,
  // a merge, or a node with another store.
  if (cursor.isWriterOf(row) || ancestry.descendsFrom(row)) return "replace"
  const hasResolveConflict = type.implementation?.resolveConflict !== undefined
  if (isAtomic && !hasResolveConflict && row.isComplete && row.continuity === claim.continuity) return "take"
  // After a move, the row may be too old to merge: if the nodes don't share a store, this node's store may still have a
  // row from long ago.
  const mayBeOld = cursor.hasMovedHere && !sharing.isShared(sworm) &&
    !(isAtomic && hasResolveConflict && hosted.names === "durable")
  const isAlreadyIncluded = includesState([...ancestry.after, ...claim.merged], row) ||
    isStartingStateOf(snapshots, row)
  // The row is merged only if the instance that wrote it has stopped. A live instance delivers its own state through
  // conflict resolution.
  const isOrphan = hasHolderStopped(view, row.holder, members.isGone(row.holder) || row.holder === node.section)
  return isOrphan && !isAlreadyIncluded && !mayBeOld ? "merge" : "replace"
}
