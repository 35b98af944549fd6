/**
 * Conflict resolution (PROTOCOL R7), at the node of the surviving copy: merges the state of the superseded one. `conflict.ts`
 * has the whole exchange. A request can arrive several times, so a claim that is listed as merged is not merged again.
 */
import { Effect, Exit, Metric } from "effect"
import { type Claim, compareClaims, type Held, union } from "../protocol/rules/claims.ts"
import { applyChange, extrasOf, mergedExtras, withExtras } from "../protocol/rules/claimExtras.ts"
import { type ClaimId, claimId, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { includesState, type SnapshotId, withMergedInstance } from "../protocol/rules/snapshots.ts"
import { hasLife, overlap } from "../protocol/rules/lives.ts"
import { BadFrame } from "../protocol/wire/wire.ts"
import { describe } from "../util/describe.ts"
import { attempted, isDone, isOver } from "../util/done.ts"
import { decodeAttachments, decodeImage } from "../process/image/formats.ts"
import type { Attachments } from "../process/image/image.ts"
import { momentOf } from "../protocol/rules/keyedAnswers.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import { applyHandled, decodeHandled, type Floors } from "../process/image/handled.ts"
import { replaces } from "../process/image/merge.ts"
import { reportClaimedTimers, reportUndecoded } from "../storage/snapshots/droppedStates.ts"
import { hasDetailsInRow, mergeInto } from "../storage/snapshots/mergeInto.ts"
import type { SnapshotMerger } from "../storage/snapshots/snapshotMerger.ts"
import { Method } from "../messaging/requests/table.ts"
import type { MergeReply, SupersededImage } from "../messaging/requests/messages/images.ts"
import { STORED } from "../process/storage.ts"
import type { StoreSharing } from "../storage/snapshots/storeSharing.ts"

export const settled = Metric.counter("sworm_conflicts_settled", {
  description: "Names that ran twice after a split, and whose other copy was merged into this node's",
  incremental: true
})

/** Maximum number of merged claims that are listed. A superseded copy has seen itself there long before so many others were merged. */
const MAX_MERGED = 64

/** The superseded copy has to send its state again. */
const NOT_NOW: MergeReply = { ok: false, version: 0 }

/** Copies that survive because others could not read their state, with the sections of those others. */
export type Raised = WeakMap<LocalProcess, Set<SectionId>>

export class Merging {
  readonly #core: Core
  readonly #raised: Raised
  readonly #merger: SnapshotMerger
  readonly #sharing: StoreSharing
  /** The copies without a state whose snapshots a process has looked for, and whether it has merged one. */
  readonly #recalled = new WeakMap<LocalProcess, Map<ClaimId, boolean>>()

  constructor(core: Core, raised: Raised, merger: SnapshotMerger, sharing: StoreSharing) {
    this.#sharing = sharing
    this.#merger = merger
    this.#core = core
    this.#raised = raised
    core.parts.requests.answer(Method.settle, (copy) => this.#merge(copy))
    core.parts.requests.answer(Method.settleAll, ({ copies, floors }) => this.#mergeAll(copies, floors))
  }

  /** Merges a batch. A merge that has to wait continues in the background, and its copy sends the request again. */
  #mergeAll(
    copies: ReadonlyArray<SupersededImage | BadFrame>,
    floors: Floors
  ): Effect.Effect<ReadonlyArray<MergeReply>> {
    const merged = copies.map((copy) => {
      if (copy instanceof BadFrame) return NOT_NOW
      const merging = attempted(() => this.#merge(copy, floors))
      if (isDone(merging)) return merging.value
      if (!isOver(merging)) this.#core.parts.fork(merging)
      return NOT_NOW
    })
    return Exit.succeed(merged)
  }

  /** Merges one state. `told` are the floors of a batch. */
  #merge(copy: SupersededImage, told: Floors = []): Effect.Effect<MergeReply> {
    const { name, snapshot, state, sworm, withState } = copy
    const theirs: Held = { section: copy.section, claim: copy.claim }
    const core = this.#core
    const decoded = decodeHandled(copy.handled, core.parts.nowMs())
    const type = core.parts.processes.hosted(sworm)?.types.get(theirs.claim.spec?.type ?? "")
    const attachments = decodeAttachments(type, copy.attachments, momentOf(core.parts))
    const handled = { ...decoded, floors: [...decoded.floors, ...told] }
    const merge = (): Effect.Effect<MergeReply> => {
      const claim = core.names.entry(sworm, name)?.claim
      const process = core.parts.processes.get(sworm, name)
      const id = claimId(theirs.claim.epoch, theirs.section)
      if (claim === undefined || (claim.mode !== "adopted" && process === undefined)) return Exit.succeed(NOT_NOW)
      // an adopted name yields to a process, as soon as that claim arrives here
      if (claim.mode === "adopted" && theirs.claim.mode !== "adopted") return Exit.succeed(NOT_NOW)
      // A deferred start would replace the merged state.
      const mayFreeze = process === undefined || process.isMovable || (process.isFrozen && process.late === undefined)
      // the claim of the later life ends the other copy
      const isOtherLife = hasLife(claim) && hasLife(theirs.claim) &&
        !overlap(claim.registrations, theirs.claim.registrations)
      if (!mayFreeze || isOtherLife) return Exit.succeed(NOT_NOW)
      if (claim.merged.includes(id)) return this.#commitMerge(process, id)
      if (compareClaims({ section: core.parts.node.section, claim }, theirs) > 0) return Exit.succeed(NOT_NOW)
      // the row has all that either copy has acknowledged
      const isCached = process !== undefined && this.#sharing.isCached(process)
      const recalling = (withState && !isCached) || process === undefined
        ? undefined
        : this.#recallFirst(process, theirs)
      if (recalling !== undefined) return Effect.as(recalling, NOT_NOW)
      const undecodable = withState && process !== undefined && !isCached
        ? this.#whyUndecodable(process, claim, theirs, state)
        : undefined
      const isRaised = process !== undefined && this.#raised.get(process)?.has(theirs.section) === true
      if (undecodable !== undefined && !isRaised) return Exit.succeed({ ...NOT_NOW, undecodable })
      if (undecodable !== undefined) {
        const detail = `this instance continues without the state from "${
          nodeOf(theirs.section)
        }", which can't be read here: `
        core.reports.emit({ _tag: "StateLost", ref: process!.ref, detail: detail + undecodable })
      }
      return Effect.flatMapEager(process?.lifecycle.freeze("merge") ?? Exit.void, (): Effect.Effect<MergeReply> => {
        // read only now: the message that was being handled may have changed or ended the claim
        const claim = core.names.entry(sworm, name)?.claim
        if (claim === undefined || (process !== undefined && !process.lifecycle.isStopped)) return Exit.succeed(NOT_NOW)
        const hasImage = process !== undefined && (withState || !process.type.hasState)
        const merged = hasImage && !isCached && !isKnown(process, claim, theirs.section, snapshot)
          ? this.#mergeImages(process, claim, theirs, state, attachments)
          : "mine"
        // the timers of an `"eachCall"` copy are in its image, and were merged with it
        const isInImage = process?.isAtomic === true && (hasImage || this.#hasSnapshotOf(process, theirs))
        if (process !== undefined && !isInImage) reportClaimedTimers(core, process, claim, theirs)
        const isRecalled = process !== undefined && !withState && this.#hasSnapshotOf(process, theirs)
        if (isRecalled) this.#recalled.get(process)?.set(id, true)
        process?.snapshots?.ancestry.comesAfterCopy(theirs.section, theirs.claim, merged !== "mine")
        // without the other's state, calls that it answered are executed again; casts are not, in any case
        applyHandled(core.parts, sworm, name, process, handled, { isAll: false, withAnswers: merged !== "mine" })
        const epoch = Math.max(core.names.nextEpoch(sworm, name), theirs.claim.epoch + 1)
        if (process !== undefined) this.#raised.get(process)?.delete(theirs.section)
        core.parts.fork(Metric.update(settled, 1))
        core.reports.log.add("Conflict", sworm, name, nodeOf(theirs.section))
        const united = isCached && hasDetailsInRow(process, claim, theirs.claim)
          ? withExtras(claim, { link: extrasOf(claim).link ?? extrasOf(theirs.claim).link })
          : { ...claim, groups: union(claim.groups, theirs.claim.groups), extras: mergedExtras(claim, theirs.claim) }
        const { extras, groups, metadata } = (isCached ? process.snapshots!.row.inherit(copy.orders ?? []) : [])
          .reduce<Claim>(applyChange, united)
        core.names.apply(sworm, name, {
          _tag: "Merge",
          epoch,
          continuity: merged === "theirs" ? theirs.claim.continuity : claim.continuity,
          other: {
            registrations: union(claim.registrations, theirs.claim.registrations),
            groups,
            extras,
            metadata,
            // the other's state contains what that copy had merged
            merged: union(withState ? theirs.claim.merged : [], claim.merged, [id]).slice(-MAX_MERGED)
          }
        })
        return this.#commitMerge(process, id)
      })
    }
    return core.operations.run(sworm, name, merge) ?? Exit.succeed(NOT_NOW)
  }

  /**
   * Merges the last snapshot of a copy that has sent no state, before that copy counts as merged and its snapshots are dropped.
   * `undefined` if there is nothing left to wait for.
   */
  #recallFirst(process: LocalProcess, theirs: Held): Effect.Effect<void> | undefined {
    const { name, snapshots, sworm, type } = process
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (snapshots === undefined || !type.hasState || slot === undefined) return undefined
    const id = claimId(theirs.claim.epoch, theirs.section)
    const recalled = this.#recalled.get(process) ?? new Map<ClaimId, boolean>()
    if (recalled.has(id)) return undefined
    this.#recalled.set(process, new Map([...recalled].slice(-MAX_MERGED)).set(id, false))
    return this.#merger.merge(slot, [], theirs.section)
  }

  /** Whether the process has merged a snapshot of the other copy's present epoch. */
  #hasSnapshotOf({ snapshots }: LocalProcess, { claim, section }: Held): boolean {
    return snapshots !== undefined &&
      includesState(snapshots.ancestry.after, { holder: section, epoch: claim.epoch, seq: 1 })
  }

  /** The decoding error of the superseded copy's state, if the merge needs that state. */
  #whyUndecodable(process: LocalProcess, mine: Claim, theirs: Held, encoded: unknown): string | undefined {
    const decoded = this.#needs(process, mine, theirs) ? process.type.state.decode(encoded) : undefined
    return decoded?._tag === "Failure" ? describe(decoded) : undefined
  }

  /** Whether the result of the merge depends on the superseded copy's state. */
  #needs(process: LocalProcess, mine: Claim, theirs: Held): boolean {
    return process.type.implementation?.resolveConflict !== undefined ||
      replaces(theirs.claim, mine, this.#isBehind(process, theirs))
  }

  /** Whether the other copy has every change that this one has acknowledged. */
  #isBehind({ snapshots }: LocalProcess, { claim, section }: Held): boolean {
    return snapshots?.isIncludedIn(withMergedInstance([], section, claim), this.#core.parts.node.section) === true
  }

  /**
   * Confirms the merge, with snapshots once the replicas have the merged state: the superseded copy closes then, and a later loss
   * of this node must not lose what it had.
   */
  #commitMerge(process: LocalProcess | undefined, id: ClaimId): Effect.Effect<MergeReply> {
    const { replica } = this.#core.parts.sections
    const isRecalled = process !== undefined && this.#recalled.get(process)?.get(id) === true
    const done = (version: number): MergeReply => ({ ok: true, version, isRecalled: isRecalled || undefined })
    return Effect.flatMapEager(
      process?.snapshots?.commit ?? Exit.succeed(STORED),
      (kept) => Exit.succeed(kept === STORED ? done(replica.version(replica.own)) : NOT_NOW)
    )
  }

  /**
   * Merges the other copy's state into the process. Returns whose state it has now, which decides whose state lineage goes
   * on.
   */
  #mergeImages(
    process: LocalProcess,
    mine: Claim,
    theirs: Held,
    encoded: unknown,
    attachments: Attachments
  ): "mine" | "theirs" | "both" {
    const { type } = process
    const decoded = type.hasState
      ? decodeImage(type, encoded, attachments)
      : Exit.succeed({ ...attachments, state: undefined })
    const { claim, section } = theirs
    if (decoded._tag === "Failure") {
      // a state that the merge needs has been reported as lost
      if (!this.#needs(process, mine, theirs)) reportUndecoded(this.#core, process, mine, { section, ...claim })
      return "mine"
    }
    const side = { section, epoch: claim.epoch, continuity: claim.continuity, ...decoded.value }
    return mergeInto(this.#core, process, mine, side, {
      isBehind: this.#isBehind(process, theirs),
      claimed: extrasOf(claim).timers
    })
  }
}

/**
 * Whether this process contains the other copy's state already: a replica's snapshot of it was merged while its node
 * was thought dead.
 */
const isKnown = (
  { snapshots }: LocalProcess,
  { merged }: Claim,
  holder: SectionId,
  kept: SnapshotId | undefined
): boolean =>
  snapshots !== undefined && kept !== undefined &&
  includesState([...snapshots.ancestry.after, ...merged], { holder, ...kept })
