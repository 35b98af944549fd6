/**
 * The ancestry of one copy of a process: the states of other copies that it descends from or has merged, and when it has last
 * compared itself with the snapshot store. A stored state that it does not account for may have changes that it lacks.
 */
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import { afterAll, afterCopy, type CopyHistory, type HolderState, isIn } from "../protocol/rules/snapshots.ts"

export class Ancestry {
  #after: ReadonlyArray<ClaimId> = []
  /** The claims in `#after` from whose states this one descends. The states of the others have lost a conflict. */
  #origin: ReadonlyArray<ClaimId> = []
  readonly #firstEpoch: number
  /**
   * The last epoch under which this copy has written to the store. A later snapshot of this node is that of another copy,
   * which had left memory before this one came.
   */
  #writtenEpoch = 0
  #checkedEpoch: number | undefined
  #isStoreUnread = false

  constructor(epoch: number) {
    // a start reads the store
    this.#checkedEpoch = this.#firstEpoch = epoch
  }

  /** Claims whose states have been merged into this one. */
  get after(): ReadonlyArray<ClaimId> {
    return this.#after
  }

  /** Whether the state of this copy, held by `holder`, descends from a snapshot. */
  descendsFrom(snapshot: HolderState, holder: SectionId): boolean {
    const isOwn = snapshot.holder === holder && snapshot.epoch >= this.#firstEpoch &&
      snapshot.epoch <= this.#writtenEpoch
    return isOwn || isIn(this.#origin, snapshot)
  }

  /** Records that a snapshot of this epoch is on its way to the store. */
  writes(epoch: number): void {
    this.#writtenEpoch = Math.max(this.#writtenEpoch, epoch)
  }

  /** Records that the states of these claims were merged into this one. `isTaken`: this one descends from them. */
  comesAfter(claims: ReadonlyArray<ClaimId>, isTaken: boolean): void {
    this.#after = afterAll([...this.#after, ...claims], [])
    if (isTaken) this.#origin = afterAll([...this.#origin, ...claims], [])
  }

  /**
   * Like `comesAfter`, for a live copy. It need not descend from those that it has merged, whose states it may have dropped,
   * nor from what its node has stored after its own last snapshot.
   */
  comesAfterCopy(holder: SectionId, claim: CopyHistory, isTaken: boolean): void {
    this.comesAfter(afterCopy([], holder, claim), false)
    const epoch = claim.extras?.replicas?.epoch ?? 0
    if (isTaken) this.comesAfter(afterCopy([], holder, { ...claim, epoch, merged: [] }), true)
  }

  /** Called at the target of a move, whose source may be an outdated copy. */
  movedFrom(source: SectionId, claim: CopyHistory): void {
    this.comesAfterCopy(source, claim, true)
    this.#checkedEpoch = undefined
  }

  /** Whether the process has come by a move, and has not compared its state with the store since. */
  get hasMovedHere(): boolean {
    return this.#checkedEpoch === undefined
  }

  /** The last epoch under which the snapshot store had no change that this copy lacks (`snapshots/catchUp.ts`). */
  get checkedEpoch(): number | undefined {
    return this.#checkedEpoch
  }

  checked(epoch: number): void {
    this.#checkedEpoch = epoch
  }

  /** Whether the copy has gone on without the store's answer, and has to read the store before it writes there. */
  get isStoreUnread(): boolean {
    return this.#isStoreUnread
  }

  noteStoreUnread(isUnread: boolean): void {
    this.#isStoreUnread = isUnread
  }
}
