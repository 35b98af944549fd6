/**
 * The ancestry of one instance of a process: the states of other instances that this instance descends from or has
 * merged. A snapshot that the ancestry doesn't include may have changes that this instance lacks.
 */
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import {
  type HolderState,
  includesState,
  type InstanceHistory,
  withMergedInstance,
  withMergedStates
} from "../protocol/rules/snapshots.ts"

const NONE: ReadonlyArray<never> = []

/** Tracks which states of other instances are included in the state of one instance. */
export class Ancestry {
  #mergedClaims: ReadonlyArray<ClaimId> = NONE
  /**
   * The subset of `#mergedClaims` from whose states this instance descends. The other merged instances have lost a
   * conflict.
   */
  #ancestorClaims: ReadonlyArray<ClaimId> = this.#mergedClaims

  /** The ids of the instances (their claims) whose states have been merged into the state of this instance. */
  get after(): ReadonlyArray<ClaimId> {
    return this.#mergedClaims
  }

  /** Whether the state of this instance descends from a snapshot of another instance. */
  descendsFrom(snapshot: HolderState): boolean {
    return includesState(this.#ancestorClaims, snapshot)
  }

  /**
   * Records that the states of the instances with these claim ids were merged into this instance. With `isAncestor`,
   * this instance also descends from those states.
   */
  recordMerge(claims: ReadonlyArray<ClaimId>, isAncestor: boolean): void {
    const wereListsSame = this.#ancestorClaims === this.#mergedClaims
    this.#mergedClaims = withMergedStates([...this.#mergedClaims, ...claims], [])
    if (isAncestor) {
      this.#ancestorClaims = wereListsSame
        ? this.#mergedClaims
        : withMergedStates([...this.#ancestorClaims, ...claims], [])
    }
  }

  /**
   * Records the merge of a running instance. Only that instance's last snapshot counts as an ancestor, since the
   * instance may have dropped the states that it has merged, and its node may have stored other states later.
   */
  recordMergeOfInstance(holder: SectionId, claim: InstanceHistory, isAncestor: boolean): void {
    this.recordMerge(withMergedInstance([], holder, claim), false)
    const epoch = claim.extras?.replicas?.epoch ?? 0
    if (isAncestor) this.recordMerge(withMergedInstance([], holder, { ...claim, epoch, merged: [] }), true)
  }
}
