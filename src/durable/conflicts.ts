/**
 * Resolves a conflict between two durable instances. The row has every change that either has acknowledged, so nothing
 * is merged: the survivor only proves by a commit that it has the row. If the store rejects that commit, the survivor
 * restarts from the row, and the loser tries again.
 */
import { Effect, Exit, Ref } from "effect"
import { unmergedClaims } from "../kinds/formerHolders.ts"
import type { Conflicts, Loser, Merge } from "../kinds/kind.ts"
import { includedStatesOf } from "../kinds/restoredState.ts"
import { type MergeReply, RETRY_MERGE } from "../messaging/requests/messages/images.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { applyChange, extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import { type Claim, includesAll } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { withMergedStates } from "../protocol/rules/snapshots.ts"

/** Resolves the conflicts between durable instances. */
export class RowConflicts implements Conflicts {
  readonly sendsState = false
  readonly #core: Core
  readonly #inMemory: Conflicts

  constructor(core: Core, inMemory: Conflicts) {
    this.#inMemory = inMemory
    this.#core = core
  }

  /** A process never returns to a host that keeps its sworm in memory. */
  mustSurvive({ sworm }: LocalProcess, survivor: SectionId): boolean {
    return this.#core.parts.directory.storeOf(sworm, survivor) === undefined
  }

  hasRecalled(): boolean {
    return false
  }

  merge(process: LocalProcess, claim: Claim, loser: Loser): Effect.Effect<Merge | MergeReply> {
    // While a cluster gets a database, a failover may have started the survivor from its args, although the state was
    // only cut off. As long as the survivor hasn't changed anything, it takes the state from the loser's memory.
    if (loser.withState && process.isFree && process.image.isInitial(Ref.getUnsafe(process.state))) {
      return this.#inMemory.merge(process, claim, loser)
    }
    return Effect.flatMap(
      process.snapshots!.confirm,
      (isCurrent) =>
        isCurrent
          ? Effect.map(process.lifecycle.freeze("merge"), () => this.#succeed(process, loser))
          : Exit.succeed(RETRY_MERGE)
    )
  }

  #succeed(process: LocalProcess, loser: Loser): Merge | MergeReply {
    const { claim: theirs, pendingChanges = [], section, unlistedAncestry, withState } = loser
    const { names, reports } = this.#core
    const mine = names.entry(process.sworm, process.name)?.claim
    if (mine === undefined || !process.lifecycle.isStopped) return RETRY_MERGE
    const { ancestry, row: cursor } = process.snapshots!
    ancestry.recordMergeOfInstance(section, theirs, false, unlistedAncestry)
    if (withState) {
      const detail = `its second instance on "${nodeOf(section)}" had its state in memory, and the stored state wins`
      reports.emit({ _tag: "StateDropped", ref: process.ref, detail })
    }
    // If the row has the metadata, groups and aliases of both registrations, the two claims must not be merged.
    const hasDetails = cursor!.hasDetails && includesAll(mine.registrations, theirs.registrations)
    const amend = (combined: Claim): Claim => {
      const claim = hasDetails ? withExtras(mine, { link: extrasOf(combined).link }) : combined
      return cursor!.inherit(pendingChanges).reduce<Claim>(applyChange, claim)
    }
    return { source: "mine", amend }
  }

  /** An instance that has outlived another commits once, by which it learns whether the other has changed the row. */
  catchUp(slot: NameSlot): (() => Effect.Effect<unknown>) | undefined {
    const { members, processes } = this.#core.parts
    const stopped = unmergedClaims(
      this.#core,
      slot,
      ({ claim, section }) => claim.mode === "released" || members.isGone(section)
    )
    return stopped.length === 0 ? undefined : () => {
      const snapshots = processes.get(slot.sworm, slot.name)!.snapshots!
      snapshots.ancestry.recordMerge(withMergedStates([], includedStatesOf([], stopped)), false)
      snapshots.expire()
      snapshots.schedule(0)
      return Exit.void
    }
  }
}
