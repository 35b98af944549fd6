/**
 * The ancestry of one copy of a process: the states of other copies that it descends from or has merged. A snapshot that it
 * does not account for may have changes that it lacks.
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

export class Ancestry {
  #after: ReadonlyArray<ClaimId> = NONE
  /** The claims in `#after` from whose states this one descends. The states of the others have lost a conflict. */
  #origin: ReadonlyArray<ClaimId> = this.#after

  /** Claims whose states have been merged into this one. */
  get after(): ReadonlyArray<ClaimId> {
    return this.#after
  }

  /** Whether the state of this copy descends from the snapshot of another. */
  descendsFrom(snapshot: HolderState): boolean {
    return includesState(this.#origin, snapshot)
  }

  /** Records that the states of these claims were merged into this one. `isTaken`: this one descends from them. */
  comesAfter(claims: ReadonlyArray<ClaimId>, isTaken: boolean): void {
    const areSame = this.#origin === this.#after
    this.#after = withMergedStates([...this.#after, ...claims], [])
    if (isTaken) this.#origin = areSame ? this.#after : withMergedStates([...this.#origin, ...claims], [])
  }

  /**
   * Like `comesAfter`, for a live copy. It need not descend from those that it has merged, whose states it may have dropped,
   * nor from what its node has stored after its own last snapshot.
   */
  comesAfterCopy(holder: SectionId, claim: InstanceHistory, isTaken: boolean): void {
    this.comesAfter(withMergedInstance([], holder, claim), false)
    const epoch = claim.extras?.replicas?.epoch ?? 0
    if (isTaken) this.comesAfter(withMergedInstance([], holder, { ...claim, epoch, merged: [] }), true)
  }
}
