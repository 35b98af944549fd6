/**
 * Merges the state of an instance that has lost a conflict into the survivor. `supervisor/conflictResolver.ts`
 * describes the exchange between the two nodes.
 */
import { describe } from "../util/describe.ts"
import { Effect, Exit } from "effect"
import { unmergedClaims } from "../kinds/formerHolders.ts"
import type { Conflicts, Loser, Merge } from "../kinds/kind.ts"
import { type MergeReply, RETRY_MERGE } from "../messaging/requests/messages/images.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { decodeImage } from "../process/image/stateForm.ts"
import { winsByDefault } from "../process/image/merge.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Claim, Held } from "../protocol/rules/claims.ts"
import { type ClaimId, claimId, nodeOf } from "../protocol/rules/ids.ts"
import { includesState, withMergedInstance } from "../protocol/rules/snapshots.ts"
import { reportClaimedTimers, reportUndecoded } from "./droppedStates.ts"
import { mergeInstance } from "./mergeInstance.ts"
import { RECALL_RETRY_MS } from "./replicaRequests.ts"
import type { SnapshotMerger } from "./snapshotMerger.ts"

/** The maximum number of losers for which a survivor remembers the search for their snapshots. */
const MAX_SEARCHES = 64

/** How long that search waits for a replica that counts as dead. */
const REUNION_WAIT_MS = 1000

/** Resolves the conflicts between instances in memory. */
export class StateMerges implements Conflicts {
  readonly sendsState = true
  readonly #core: Core
  readonly #merger: SnapshotMerger
  /**
   * For each process, the superseded instances that sent no state, and whose snapshots were searched for instead. The
   * value says whether a snapshot was merged.
   */
  readonly #snapshotSearches = new WeakMap<LocalProcess, Map<ClaimId, boolean>>()

  constructor(core: Core, merger: SnapshotMerger) {
    this.#core = core
    this.#merger = merger
  }

  /** A merge would lose a call of `stop`, unless the instance acknowledges only what it has replicated. */
  mustSurvive({ isAtomic, isStopDue }: LocalProcess): boolean {
    return isStopDue && !isAtomic
  }

  hasRecalled(process: LocalProcess, loser: ClaimId): boolean {
    return this.#snapshotSearches.get(process)?.get(loser) === true
  }

  /** Merges the snapshots of duplicate instances on dead nodes, which may contain acknowledged calls. */
  catchUp(slot: NameSlot): (() => Effect.Effect<unknown>) | undefined {
    const { members } = this.#core.parts
    const unmerged = unmergedClaims(
      this.#core,
      slot,
      ({ claim, section }) => claim.mode === "live" && members.isGone(section)
    )
    return unmerged.length === 0 ? undefined : () => this.#merger.merge(slot, unmerged)
  }

  merge(process: LocalProcess, claim: Claim, loser: Loser): Effect.Effect<Merge | MergeReply> {
    const mergeLastSnapshot = loser.withState ? undefined : this.#mergeLastSnapshot(process, loser)
    if (mergeLastSnapshot !== undefined) return Effect.as(mergeLastSnapshot, RETRY_MERGE)
    const undecodable = loser.withState ? this.#whyUndecodable(process, claim, loser) : undefined
    if (undecodable !== undefined) {
      if (!loser.wasOutranked) return Exit.succeed({ ...RETRY_MERGE, undecodable })
      const detail = `this instance continues without the state from "${
        nodeOf(loser.section)
      }", which can't be read here: `
      this.#core.reports.emit({ _tag: "StateLost", ref: process.ref, detail: detail + undecodable })
    }
    return Effect.mapEager(process.lifecycle.freeze("merge"), () => this.#mergeWhileFrozen(process, loser))
  }

  #mergeWhileFrozen(process: LocalProcess, loser: Loser): Merge | MergeReply {
    const { section, unlistedAncestry, withState } = loser
    // The claim is read again, because a handler may have changed the claim or deleted the process before it froze.
    const claim = this.#core.names.entry(process.sworm, process.name)?.claim
    if (claim === undefined || !process.lifecycle.isStopped) return RETRY_MERGE
    const hasImage = withState || !process.type.hasState
    const source = hasImage && !isAlreadyMerged(process, claim, loser)
      ? this.#mergeImages(process, claim, loser)
      : "mine"
    // The timers of an `"eachCall"` instance were merged together with its state.
    const areTimersMerged = process.isAtomic && (hasImage || hasSnapshotOf(process, loser))
    if (!areTimersMerged) reportClaimedTimers(this.#core, process, claim, loser)
    if (!withState && hasSnapshotOf(process, loser)) {
      this.#snapshotSearches.get(process)?.set(claimId(loser.claim.epoch, section), true)
    }
    process.snapshots?.ancestry.recordMergeOfInstance(section, loser.claim, source !== "mine", unlistedAncestry)
    return { source }
  }

  /**
   * Merges the last snapshot of an instance that has sent no state. This must happen before that instance counts as
   * merged, which drops its snapshots. Returns `undefined` if there is nothing left to wait for.
   */
  #mergeLastSnapshot(process: LocalProcess, { claim, section }: Loser): Effect.Effect<void> | undefined {
    const { name, snapshots, sworm, type } = process
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (snapshots === undefined || !type.hasState || slot === undefined) return undefined
    const id = claimId(claim.epoch, section)
    const searches = this.#snapshotSearches.get(process) ?? new Map<ClaimId, boolean>()
    if (searches.has(id)) return undefined
    this.#snapshotSearches.set(process, new Map([...searches].slice(-MAX_SEARCHES)).set(id, false))
    // The sides of a partition reconnect one link at a time, so the loser's replicas may still count as dead here.
    const replicas = extrasOf(claim).replicas?.nodes ?? []
    const isReunited = (): boolean => !replicas.some((replica) => this.#core.parts.members.isGone(replica))
    const awaitReplicas = Effect.repeat(Effect.sleep(RECALL_RETRY_MS), { until: isReunited })
    const search = () => this.#merger.merge(slot, [], section)
    return isReunited() ? search() : Effect.andThen(Effect.timeoutOption(awaitReplicas, REUNION_WAIT_MS), search)
  }

  /** Returns the decoding error of the loser's state, if the merge needs that state. */
  #whyUndecodable(process: LocalProcess, mine: Claim, loser: Loser): string | undefined {
    const decoded = this.#needsOtherState(process, mine, loser) ? process.type.state.decode(loser.state) : undefined
    return decoded?._tag === "Failure" ? describe(decoded) : undefined
  }

  /** Whether the result of the merge depends on the loser's state. */
  #needsOtherState(process: LocalProcess, mine: Claim, loser: Loser): boolean {
    return process.type.implementation?.resolveConflict !== undefined ||
      winsByDefault(loser.claim, mine, this.#isBehind(process, loser))
  }

  /** Whether the other instance has every change that this instance has acknowledged. */
  #isBehind({ snapshots }: LocalProcess, { claim, section, unlistedAncestry = [] }: Loser): boolean {
    const after = withMergedInstance([], section, { ...claim, merged: [...claim.merged, ...unlistedAncestry] })
    return snapshots?.isIncludedInOtherState(after, this.#core.parts.node.section) === true
  }

  /** Merges the loser's state into the process, and returns whose state the process has afterwards. */
  #mergeImages(process: LocalProcess, mine: Claim, loser: Loser): Merge["source"] {
    const { type } = process
    const { attachments, claim, section, state } = loser
    const decoded = type.hasState
      ? decodeImage(type, state, attachments)
      : Exit.succeed({ ...attachments, state: undefined })
    if (decoded._tag === "Failure") {
      // The dropped state is reported only if the merge didn't need it. Otherwise, its loss has been reported already.
      if (!this.#needsOtherState(process, mine, loser)) {
        reportUndecoded(this.#core, process, mine, { section, ...claim })
      }
      return "mine"
    }
    const otherSide = { section, epoch: claim.epoch, continuity: claim.continuity, ...decoded.value }
    return mergeInstance(this.#core, process, mine, otherSide, {
      isBehind: this.#isBehind(process, loser),
      claimed: extrasOf(claim).timers
    })
  }
}

/** Whether the process has merged a snapshot of the other instance's current epoch. */
const hasSnapshotOf = ({ snapshots }: LocalProcess, { claim, section }: Held): boolean =>
  snapshots !== undefined && includesState(snapshots.ancestry.after, { holder: section, epoch: claim.epoch, seq: 1 })

/**
 * Whether this process already contains the loser's state, because a replica's snapshot of that state was merged while
 * the other node was considered dead.
 */
const isAlreadyMerged = ({ snapshots }: LocalProcess, { merged }: Claim, { section, snapshot }: Loser): boolean =>
  snapshots !== undefined && snapshot !== undefined &&
  includesState([...snapshots.ancestry.after, ...merged], { holder: section, ...snapshot })
