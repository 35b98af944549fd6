/**
 * Merges snapshots into a running process: those of a duplicate instance that died before the conflict was resolved,
 * and the row that another instance has committed to the snapshot store. A store-backed process merges nothing, and
 * loads the row instead.
 */
import { Effect } from "effect"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { applyDedup, decodeDedup } from "../../process/image/dedupTable.ts"
import type { Claim, Held } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import {
  type HolderState,
  includesState,
  lineages,
  type Snapshot,
  withMergedStates
} from "../../protocol/rules/snapshots.ts"
import { winsByDefault } from "../../process/image/merge.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Core } from "../../node/core.ts"
import { currentMoment } from "../../protocol/rules/responseCache.ts"
import { reportClaimedTimers, reportUndecoded } from "./droppedStates.ts"
import { Method } from "../../messaging/requests/table.ts"
import { hasHolderStopped } from "./formerHolders.ts"
import type { FinalStates } from "./finalStates.ts"
import {
  claimWithRowDetails,
  isCommitInRanges,
  isEmptyRow,
  type ProcessRow,
  sharesRegistration
} from "../../protocol/rules/rows.ts"
import { mergeInstance } from "./mergeInstance.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import {
  decodeInstanceImage,
  includedStatesOf,
  isUndecodableImage,
  type SnapshotCollector,
  type UndecodableSnapshot
} from "./snapshotCollector.ts"
import type { StoreSharing } from "./storeSharing.ts"

const NO_CLAIMS: ReadonlyArray<never> = []

/**
 * Whether the process's stored row clearly has changes that this instance lacks. In unclear cases, the result is
 * `false`, and the next conditional write reveals any difference.
 */
const isBehindRow = ({ snapshots, type }: LocalProcess, claim: Claim, row: ProcessRow): boolean =>
  row.type === type.name && (sharesRegistration(row, claim.registrations) || row.continuity === claim.continuity) &&
  snapshots!.row.hasOrigin && !snapshots!.row.isReset && !isCommitInRanges(snapshots!.row.included, row.head)

/** Merges the snapshots of other instances into a running process, or reloads the process from the snapshot store. */
export class SnapshotMerger {
  readonly #core: Core
  readonly #finalStates: FinalStates
  readonly #collector: SnapshotCollector
  readonly #sharing: StoreSharing
  readonly #rows: RowStore | undefined

  constructor(
    core: Core,
    finalStates: FinalStates,
    collector: SnapshotCollector,
    sharing: StoreSharing,
    rows: RowStore | undefined
  ) {
    this.#sharing = sharing
    this.#rows = rows
    this.#core = core
    this.#finalStates = finalStates
    this.#collector = collector
    core.parts.requests.answer(
      Method.owed,
      ({ name, sworm, ...unmerged }) => this.mergeDeadDuplicate(sworm, name, unmerged)
    )
  }

  /**
   * Returns the claims of duplicate instances on dead nodes whose states have not been merged into the instance on this
   * node.
   */
  unmergedStates(slot: NameSlot): ReadonlyArray<Held> {
    if (slot.only !== undefined) return NO_CLAIMS
    const { name, sworm, view } = slot
    const { members, node, processes } = this.#core.parts
    if (view.claims.length < 2) return NO_CLAIMS
    const process = processes.get(sworm, name)
    const topClaim = view.claims[0]!
    if (process?.snapshots === undefined || topClaim.section !== node.section || topClaim.claim.mode !== "live") {
      return []
    }
    if (!process.isMovable) return []
    const after = [...process.snapshots.ancestry.after, ...topClaim.claim.merged]
    return view.claims.filter(({ claim, section }) =>
      section !== node.section && claim.mode === "live" && claim.extras?.replicas !== undefined &&
      members.isGone(section) && !includesState(after, { holder: section, epoch: claim.epoch, seq: 0 })
    )
  }

  /**
   * Merges the changes that a duplicate instance on a dead node had acknowledged. Returns whether this node's instance
   * includes those changes now.
   */
  mergeDeadDuplicate(sworm: string, name: string, unmergedStates: HolderState): Effect.Effect<boolean> {
    const { directory, processes } = this.#core.parts
    const slot = directory.slot(sworm, name)
    const process = processes.get(sworm, name)
    const claim = this.#core.names.entry(sworm, name)?.claim
    if (slot === undefined || process?.snapshots === undefined || claim?.mode !== "live") return Effect.succeed(false)
    if (!process.isMovable) return Effect.succeed(false)
    if (includesState([...process.snapshots.ancestry.after, ...claim.merged], unmergedStates)) {
      return Effect.succeed(true)
    }
    const merged = this.#core.nameLocks.run(sworm, name, () => this.merge(slot, []))
    return merged === undefined ? Effect.succeed(false) : Effect.as(merged, true)
  }

  /**
   * Merges the snapshots of duplicate instances on dead nodes into the process. `unableSender` is a live node whose
   * instance can't send its state, so that its snapshots are merged, too.
   */
  merge(slot: NameSlot, unmergedStates: ReadonlyArray<Held>, unableSender?: SectionId): Effect.Effect<void> {
    const { name, sworm } = slot
    const { names, parts: { members, node, processes } } = this.#core
    const process = processes.get(sworm, name)
    if (process?.snapshots === undefined) return Effect.void
    const { snapshots } = process
    const gathered = Effect.suspend(() =>
      this.#collector.gather(slot, names.nextEpoch(sworm, name), this.#collector.others())
    )
    return this.#whileFrozen(process, gathered, ({ found, stored }, claim) => {
      const after = [...snapshots.ancestry.after, ...claim.merged]
      // Duplicates on live nodes are skipped, because conflict resolution merges them.
      const others = lineages(found).filter((snapshot) =>
        snapshot.holder !== node.section && snapshot.type === process.type.name &&
        snapshot.epoch > slot.view.deletedEpoch &&
        hasHolderStopped(
          slot.view,
          snapshot.holder,
          snapshot.holder === unableSender || members.isGone(snapshot.holder)
        ) &&
        !includesState(after, snapshot)
      )
      const ahead = others.filter((other) =>
        snapshots.isIncludedInOtherState(withMergedStates(other.after, [other]), node.section)
      )
      const isStoreBacked = this.#sharing.isStoreBacked(process)
      const undecodable = isStoreBacked && stored !== undefined && isBehindRow(process, claim, stored)
        ? this.#loadFromRow(process, claim, stored)
        : this.#mergeInto(process, claim, isStoreBacked ? [] : others, ahead)
      if (undecodable !== undefined) return undecodable
      snapshots.ancestry.recordMerge(withMergedStates([], includedStatesOf(others, unmergedStates)), false)
      if (!snapshots.isAtomic) {
        for (const held of unmergedStates) reportClaimedTimers(this.#core, process, claim, held)
      }
      return undefined
    })
  }

  /**
   * Loads or merges the stored row that caused a commit to be rejected, unless the process's epoch has changed
   * meanwhile.
   */
  reload(process: LocalProcess, rejectingRow: ProcessRow, resolution: "take" | "merge"): Effect.Effect<void> {
    const { epoch, name, snapshots, sworm } = process
    if (snapshots === undefined || !process.isMovable) return Effect.void
    const load = Effect.orElseSucceed(this.#rows!.load(process), () => undefined)
    const merge = () =>
      this.#whileFrozen(process, load, (row, claim) => {
        if (
          claim.epoch !== epoch || row?.holder !== rejectingRow.holder || row.epoch !== rejectingRow.epoch
        ) return undefined
        if (isEmptyRow(row) || isCommitInRanges(snapshots.row.included, row.head)) return undefined
        if (resolution === "take") return this.#loadFromRow(process, claim, row)
        const after = withMergedStates(row.after, [row])
        const isBehind = snapshots.isIncludedInOtherState(after, this.#core.parts.node.section)
        const undecodable = this.#mergeInto(process, claim, [row], isBehind ? [row] : [])
        if (undecodable === undefined) snapshots.ancestry.recordMerge(after, false)
        return undecodable
      })
    return this.#core.nameLocks.run(sworm, name, merge) ?? Effect.void
  }

  /**
   * Replaces the state of a frozen process by the state in the snapshot store. Returns `false` if that state can't be
   * read.
   */
  takeRow(process: LocalProcess): Effect.Effect<boolean> {
    return Effect.map(Effect.orElseSucceed(this.#rows!.load(process), () => undefined), (row) => {
      const claim = this.#core.names.claimOf(process)
      return row !== undefined && claim !== undefined && process.isFrozen &&
        this.#loadFromRow(process, claim, row) === undefined
    })
  }

  /**
   * Replaces a frozen process's data, metadata, groups and aliases by those in its stored row, and raises its epoch.
   */
  #loadFromRow(process: LocalProcess, claim: Claim, row: LoadedRow): UndecodableSnapshot | undefined {
    const { names, parts } = this.#core
    const { name, sworm, type } = process
    const { ancestry, row: cursor } = process.snapshots!
    const side = decodeInstanceImage(type, row, currentMoment(parts))
    if (isUndecodableImage(side)) return side
    const handled = decodeDedup(row.handled, parts.nowMs())
    // If the row has no timers, only those in the published claim are used. Timers that this node hasn't published come
    // from commits, which the store must have lost in that case.
    const claimed = parts.directory.entryAt(parts.node.section, sworm, name)?.claim?.extras?.timers ?? []
    mergeInstance(this.#core, process, claim, side, { isBehind: true, isTaken: true, claimed })
    applyDedup(parts, sworm, name, process, handled, { isComplete: false, isUnstored: true })
    ancestry.recordMerge(withMergedStates(row.after, [row]), true)
    cursor.advance(this.#rows!.baseOf(process, row))
    cursor.otherChangedMs = parts.nowMs()
    process.existing.selfDeletion?.invalidate()
    const { extras, groups, merged, metadata, registrations } = claimWithRowDetails(row, claim, cursor.pendingChanges)
    const epoch = Math.max(names.nextEpoch(sworm, name), row.epoch + 1)
    const other = { registrations, groups, extras, metadata, merged }
    names.apply(sworm, name, { _tag: "Merge", epoch, continuity: row.continuity, other })
    return undefined
  }

  /**
   * Freezes the process while `find` and `change` run, and replicates its state afterwards. If `change` needs a state
   * that can't be decoded, this instance closes, so that a node that can decode the state takes over.
   */
  #whileFrozen<A>(
    process: LocalProcess,
    find: Effect.Effect<A>,
    change: (found: A, claim: Claim) => UndecodableSnapshot | undefined
  ): Effect.Effect<void> {
    const { name, sworm } = process
    const { names, parts: { options }, reports } = this.#core
    return Effect.suspend(() => process.lifecycle.freeze("merge")).pipe(
      Effect.andThen(find),
      Effect.map((found) => {
        const claim = names.entry(sworm, name)?.claim
        return process.lifecycle.isStopped && claim?.mode === "live" ? change(found, claim) : undefined
      }),
      Effect.timeoutOrElse({ duration: options.handoffTimeoutMs, orElse: () => Effect.undefined }),
      Effect.flatMap((decodingFailure) => {
        if (decodingFailure === undefined) return Effect.void
        const text =
          `"${name}" of "${sworm}" stops here, so that it does not overwrite a state: ${decodingFailure.undecodable}`
        reports.warnAbout(process, `${text}. It continues on a node that can read that state`, `steps down ${sworm}`)
        return this.#finalStates.exit(process, "unreadable")
      }),
      Effect.ensuring(Effect.sync(() => {
        const claim = names.entry(sworm, name)?.claim
        if (process.isFrozen && claim?.mode === "live") process.serve(claim.epoch)
        process.snapshots?.schedule(0)
      }))
    )
  }

  /**
   * Merges snapshots into a frozen process, and raises its epoch. The snapshots in `ahead` have every change that the
   * process has acknowledged. If a needed snapshot can't be decoded, nothing changes and that failure is returned.
   */
  #mergeInto(
    process: LocalProcess,
    claim: Claim,
    others: ReadonlyArray<Snapshot>,
    ahead: ReadonlyArray<Snapshot>
  ): UndecodableSnapshot | undefined {
    const core = this.#core
    const { name, sworm, type } = process
    const decodedInstances = others.map((other) => decodeInstanceImage(type, other, currentMoment(core.parts)))
    const isNeeded = (other: Snapshot): boolean =>
      type.implementation?.resolveConflict !== undefined || winsByDefault(other, claim, ahead.includes(other))
    const decodingFailure = decodedInstances.find((side, at): side is UndecodableSnapshot =>
      isUndecodableImage(side) && isNeeded(others[at]!)
    )
    if (decodingFailure !== undefined) return decodingFailure
    const handled = others.map(({ handled: table }) => decodeDedup(table, core.parts.nowMs()))
    let { continuity } = claim
    let includedSnapshots: ReadonlyArray<Snapshot> = []
    for (const [at, other] of others.entries()) {
      const theirs = decodedInstances[at]!
      const isBehind = includedSnapshots.length === 0 && ahead.includes(other)
      if (!isUndecodableImage(theirs)) {
        const survivor = mergeInstance(core, process, { ...claim, continuity }, theirs, { isBehind })
        includedSnapshots = survivor === "mine"
          ? includedSnapshots
          : survivor === "theirs"
          ? [other]
          : [...includedSnapshots, other]
        if (survivor === "theirs") continuity = theirs.continuity
      } else reportUndecoded(core, process, claim, { section: other.holder, continuity: other.continuity })
    }
    for (const [at, table] of handled.entries()) {
      applyDedup(core.parts, sworm, name, process, table, {
        isComplete: false,
        includesResponses: includedSnapshots.includes(others[at]!),
        isUnstored: core.parts.hasSnapshotStore
      })
    }
    // The new epoch must exceed all merged epochs, because an instance gives up when it finds a stored row with a
    // higher epoch.
    const epoch = Math.max(core.names.nextEpoch(sworm, name), ...others.map(({ epoch }) => epoch + 1))
    core.names.apply(sworm, name, { _tag: "Merge", epoch, continuity })
    return undefined
  }
}
