/**
 * Conflict resolution (rule R7 in protocol.md) on the node of the surviving instance, which merges the state of the
 * superseded instance. `conflictResolver.ts` describes the whole exchange. A request can arrive several times, so an
 * instance that the survivor's claim already lists as merged is not merged again.
 */
import { Effect, Exit, Metric } from "effect"
import type { MergeReply, SupersededImage } from "../messaging/requests/messages/images.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { applyDedup, type CallerWatermarks, decodeDedup } from "../process/image/dedupTable.ts"
import { decodeAttachments, decodeImage } from "../process/image/formats.ts"
import type { Attachments } from "../process/image/image.ts"
import { winsByDefault } from "../process/image/merge.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { STORED } from "../process/state/storage.ts"
import { applyChange, extrasOf, mergedExtras, withExtras } from "../protocol/rules/claimExtras.ts"
import { type Claim, compareClaims, type Held, union } from "../protocol/rules/claims.ts"
import { type ClaimId, claimId, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { isTransactional, overlap } from "../protocol/rules/lives.ts"
import { currentMoment } from "../protocol/rules/responseCache.ts"
import { includesState, type SnapshotId, withMergedInstance } from "../protocol/rules/snapshots.ts"
import { BadFrame } from "../protocol/wire/wire.ts"
import { reportClaimedTimers, reportUndecoded } from "../storage/snapshots/droppedStates.ts"
import { hasDetailsInRow, mergeInstance } from "../storage/snapshots/mergeInstance.ts"
import type { SnapshotMerger } from "../storage/snapshots/snapshotMerger.ts"
import type { StoreSharing } from "../storage/snapshots/storeSharing.ts"
import { describe } from "../util/describe.ts"
import { catchAsDefect, isCompleted, isSuccessExit } from "../util/effect/exits.ts"

export const resolvedConflicts = Metric.counter("sworm_conflicts_settled", {
  description: "Names that ran twice after a split, and whose other copy was merged into this node's",
  incremental: true
})

/**
 * The maximum number of merged instances that a claim lists. A superseded instance finds itself in that list long
 * before so many later merges have pushed it out.
 */
const MAX_MERGED = 64

/** The reply that makes the superseded instance send its state again. */
const RETRY_LATER_REPLY: MergeReply = { ok: false, version: 0 }

/**
 * The instances that have become the winners of conflicts because other nodes could not decode their state, each with
 * the ids of those nodes.
 */
export type RaisedInstances = WeakMap<LocalProcess, Set<SectionId>>

/** The superseded instance's claim, and the ancestors of its state that the claim doesn't list yet. */
type Loser = Pick<SupersededImage, "claim" | "section" | "unlistedAncestry">

/** Merges the states that the losers of conflicts send into the surviving instances on this node. */
export class ConflictMerger {
  readonly #core: Core
  readonly #outrankedNodes: RaisedInstances
  readonly #merger: SnapshotMerger
  readonly #sharing: StoreSharing
  /**
   * For each process, the superseded instances that sent no state, and whose snapshots were searched for instead. The
   * value says whether a snapshot was merged.
   */
  readonly #snapshotSearches = new WeakMap<LocalProcess, Map<ClaimId, boolean>>()

  constructor(core: Core, raised: RaisedInstances, merger: SnapshotMerger, sharing: StoreSharing) {
    this.#sharing = sharing
    this.#merger = merger
    this.#core = core
    this.#outrankedNodes = raised
    core.parts.requests.answer(Method.settle, (request) => this.#merge(request))
    core.parts.requests.answer(
      Method.settleAll,
      ({ copies: requests, watermarks }) => this.#mergeAll(requests, watermarks)
    )
  }

  /**
   * Merges a batch of states from superseded instances. A merge that can't finish immediately continues in the
   * background, and the reply makes that instance send its request again.
   */
  #mergeAll(
    requests: ReadonlyArray<SupersededImage | BadFrame>,
    watermarks: CallerWatermarks
  ): Effect.Effect<ReadonlyArray<MergeReply>> {
    const merged = requests.map((request) => {
      if (request instanceof BadFrame) return RETRY_LATER_REPLY
      const merging = catchAsDefect(() => this.#merge(request, watermarks))
      if (isSuccessExit(merging)) return merging.value
      if (!isCompleted(merging)) this.#core.parts.fork(merging)
      return RETRY_LATER_REPLY
    })
    return Exit.succeed(merged)
  }

  /**
   * Merges the state of one superseded instance. `batchWatermarks` are the watermarks for deduplicating calls that all
   * requests of a batch share.
   */
  #merge(request: SupersededImage, batchWatermarks: CallerWatermarks = []): Effect.Effect<MergeReply> {
    const { name, snapshot, state, sworm, withState } = request
    const theirs: Loser = request
    const core = this.#core
    const decoded = decodeDedup(request.handled, core.parts.nowMs())
    const type = core.parts.processes.hosted(sworm)?.types.get(theirs.claim.spec?.type ?? "")
    const attachments = decodeAttachments(type, request.attachments, currentMoment(core.parts))
    const handled = { ...decoded, watermarks: [...decoded.watermarks, ...batchWatermarks] }
    const merge = (): Effect.Effect<MergeReply> => {
      const claim = core.names.entry(sworm, name)?.claim
      const process = core.parts.processes.get(sworm, name)
      const id = claimId(theirs.claim.epoch, theirs.section)
      if (claim === undefined || (claim.mode !== "adopted" && process === undefined)) {
        return Exit.succeed(RETRY_LATER_REPLY)
      }
      // A process is not merged into an adopted name. The adopted name gives way as soon as the process's claim arrives
      // here.
      if (claim.mode === "adopted" && theirs.claim.mode !== "adopted") return Exit.succeed(RETRY_LATER_REPLY)
      // The merge waits while the process has yet to run its `init` after a move, because that `init` would replace the
      // merged state.
      const mayFreeze = process === undefined || process.isMovable ||
        (process.isFrozen && process.deferredStart === undefined)
      // Instances of different lives of a durable name are not merged: the later registration makes the other instance
      // stop.
      const isOtherRegistration = isTransactional(claim) && isTransactional(theirs.claim) &&
        !overlap(claim.registrations, theirs.claim.registrations)
      if (!mayFreeze || isOtherRegistration) return Exit.succeed(RETRY_LATER_REPLY)
      if (claim.merged.includes(id)) return this.#commitMerge(process, id)
      if (compareClaims({ section: core.parts.node.section, claim }, theirs) > 0) return Exit.succeed(RETRY_LATER_REPLY)
      // If the process is store-backed, the sent state is ignored, because the row already has every change that either
      // instance has acknowledged.
      const isStoreBacked = process !== undefined && this.#sharing.isStoreBacked(process)
      const mergeLastSnapshot = (withState && !isStoreBacked) || process === undefined
        ? undefined
        : this.#mergeLastSnapshot(process, theirs)
      if (mergeLastSnapshot !== undefined) return Effect.as(mergeLastSnapshot, RETRY_LATER_REPLY)
      const undecodable = withState && process !== undefined && !isStoreBacked
        ? this.#whyUndecodable(process, claim, theirs, state)
        : undefined
      const hasOutrankedSender = process !== undefined &&
        this.#outrankedNodes.get(process)?.has(theirs.section) === true
      if (undecodable !== undefined && !hasOutrankedSender) return Exit.succeed({ ...RETRY_LATER_REPLY, undecodable })
      if (undecodable !== undefined) {
        const detail = `this instance continues without the state from "${
          nodeOf(theirs.section)
        }", which can't be read here: `
        core.reports.emit({ _tag: "StateLost", ref: process!.ref, detail: detail + undecodable })
      }
      return Effect.flatMapEager(process?.lifecycle.freeze("merge") ?? Exit.void, (): Effect.Effect<MergeReply> => {
        // The claim is read again, because a handler may have changed the claim or deleted the process before it froze.
        const claim = core.names.entry(sworm, name)?.claim
        if (claim === undefined || (process !== undefined && !process.lifecycle.isStopped)) {
          return Exit.succeed(RETRY_LATER_REPLY)
        }
        const hasImage = process !== undefined && (withState || !process.type.hasState)
        const merged = hasImage && !isStoreBacked && !isAlreadyMerged(process, claim, theirs.section, snapshot)
          ? this.#mergeImages(process, claim, theirs, state, attachments)
          : "mine"
        // No dropped timers are reported for an `"eachCall"` instance here, because its timers were merged together
        // with its state.
        const areTimersMerged = process?.isAtomic === true && (hasImage || this.#hasSnapshotOf(process, theirs))
        if (process !== undefined && !areTimersMerged) reportClaimedTimers(core, process, claim, theirs)
        const isRecalled = process !== undefined && !withState && this.#hasSnapshotOf(process, theirs)
        if (isRecalled) this.#snapshotSearches.get(process)?.set(id, true)
        process?.snapshots?.ancestry.recordMergeOfInstance(
          theirs.section,
          theirs.claim,
          merged !== "mine",
          request.unlistedAncestry
        )
        // If the other instance's state is discarded, retries of the calls that it handled run again. Casts never run
        // again.
        applyDedup(core.parts, sworm, name, process, handled, {
          isComplete: false,
          includesResponses: merged !== "mine"
        })
        const epoch = Math.max(core.names.nextEpoch(sworm, name), theirs.claim.epoch + 1)
        if (process !== undefined) this.#outrankedNodes.get(process)?.delete(theirs.section)
        core.parts.fork(Metric.update(resolvedConflicts, 1))
        core.reports.log.add("Conflict", sworm, name, nodeOf(theirs.section))
        const combinedClaim = isStoreBacked && hasDetailsInRow(process, claim, theirs.claim)
          ? withExtras(claim, { link: extrasOf(claim).link ?? extrasOf(theirs.claim).link })
          : { ...claim, groups: union(claim.groups, theirs.claim.groups), extras: mergedExtras(claim, theirs.claim) }
        const { extras, groups, metadata } =
          (isStoreBacked ? process.snapshots!.row.inherit(request.pendingChanges ?? []) : [])
            .reduce<Claim>(applyChange, combinedClaim)
        core.names.apply(sworm, name, {
          _tag: "Merge",
          epoch,
          continuity: merged === "theirs" ? theirs.claim.continuity : claim.continuity,
          other: {
            registrations: union(claim.registrations, theirs.claim.registrations),
            groups,
            extras,
            metadata,
            // The instances that were merged into the other instance count as merged here, too, if that instance has
            // sent its state.
            merged: union(withState ? theirs.claim.merged : [], claim.merged, [id]).slice(-MAX_MERGED)
          }
        })
        return this.#commitMerge(process, id)
      })
    }
    return core.nameLocks.run(sworm, name, merge) ?? Exit.succeed(RETRY_LATER_REPLY)
  }

  /**
   * Merges the last snapshot of an instance that has sent no state. This must happen before that instance counts as
   * merged, which drops its snapshots. Returns `undefined` if there is nothing left to wait for.
   */
  #mergeLastSnapshot(process: LocalProcess, theirs: Held): Effect.Effect<void> | undefined {
    const { name, snapshots, sworm, type } = process
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (snapshots === undefined || !type.hasState || slot === undefined) return undefined
    const id = claimId(theirs.claim.epoch, theirs.section)
    const searches = this.#snapshotSearches.get(process) ?? new Map<ClaimId, boolean>()
    if (searches.has(id)) return undefined
    this.#snapshotSearches.set(process, new Map([...searches].slice(-MAX_MERGED)).set(id, false))
    return this.#merger.merge(slot, [], theirs.section)
  }

  /** Whether the process has merged a snapshot of the other instance's current epoch. */
  #hasSnapshotOf({ snapshots }: LocalProcess, { claim, section }: Held): boolean {
    return snapshots !== undefined &&
      includesState(snapshots.ancestry.after, { holder: section, epoch: claim.epoch, seq: 1 })
  }

  /** Returns the decoding error of the superseded instance's state, if the merge needs that state. */
  #whyUndecodable(process: LocalProcess, mine: Claim, theirs: Loser, encoded: unknown): string | undefined {
    const decoded = this.#needsOtherState(process, mine, theirs) ? process.type.state.decode(encoded) : undefined
    return decoded?._tag === "Failure" ? describe(decoded) : undefined
  }

  /** Whether the result of the merge depends on the superseded instance's state. */
  #needsOtherState(process: LocalProcess, mine: Claim, theirs: Loser): boolean {
    return process.type.implementation?.resolveConflict !== undefined ||
      winsByDefault(theirs.claim, mine, this.#isBehind(process, theirs))
  }

  /** Whether the other instance has every change that this instance has acknowledged. */
  #isBehind({ snapshots }: LocalProcess, { claim, section, unlistedAncestry = [] }: Loser): boolean {
    const after = withMergedInstance([], section, { ...claim, merged: [...claim.merged, ...unlistedAncestry] })
    return snapshots?.isIncludedInOtherState(after, this.#core.parts.node.section) === true
  }

  /**
   * Confirms the merge. A process with snapshots first waits until its replicas have the merged state, because the
   * superseded instance closes on confirmation, and a later loss of this node must not lose that instance's changes.
   */
  #commitMerge(process: LocalProcess | undefined, id: ClaimId): Effect.Effect<MergeReply> {
    const { replica } = this.#core.parts.sections
    const isRecalled = process !== undefined && this.#snapshotSearches.get(process)?.get(id) === true
    const confirmation = (version: number): MergeReply => ({ ok: true, version, isRecalled: isRecalled || undefined })
    return Effect.flatMapEager(
      process?.snapshots?.commit ?? Exit.succeed(STORED),
      (commitOutcome) =>
        Exit.succeed(commitOutcome === STORED ? confirmation(replica.version(replica.own)) : RETRY_LATER_REPLY)
    )
  }

  /**
   * Merges the other instance's state into the process. Returns whose state the process now has, which decides whose
   * lineage continues.
   */
  #mergeImages(
    process: LocalProcess,
    mine: Claim,
    theirs: Loser,
    encoded: unknown,
    attachments: Attachments
  ): "mine" | "theirs" | "both" {
    const { type } = process
    const decoded = type.hasState
      ? decodeImage(type, encoded, attachments)
      : Exit.succeed({ ...attachments, state: undefined })
    const { claim, section } = theirs
    if (decoded._tag === "Failure") {
      // The dropped state is reported only if the merge didn't need it. Otherwise, its loss has been reported already.
      if (!this.#needsOtherState(process, mine, theirs)) {
        reportUndecoded(this.#core, process, mine, { section, ...claim })
      }
      return "mine"
    }
    const otherSide = { section, epoch: claim.epoch, continuity: claim.continuity, ...decoded.value }
    return mergeInstance(this.#core, process, mine, otherSide, {
      isBehind: this.#isBehind(process, theirs),
      claimed: extrasOf(claim).timers
    })
  }
}

/**
 * Whether this process already contains the other instance's state, because a replica's snapshot of that state was
 * merged while the other node was considered dead.
 */
const isAlreadyMerged = (
  { snapshots }: LocalProcess,
  { merged }: Claim,
  holder: SectionId,
  snapshotId: SnapshotId | undefined
): boolean =>
  snapshots !== undefined && snapshotId !== undefined &&
  includesState([...snapshots.ancestry.after, ...merged], { holder, ...snapshotId })
