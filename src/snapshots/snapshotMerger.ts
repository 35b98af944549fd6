/**
 * Merges snapshots into a running process: those of a duplicate that has died before the conflict was resolved (H23), and a
 * stored one that is newer than the state from which the process has started.
 */
import { Effect } from "effect"
import type { Claim, Held } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import {
  afterAll,
  type HolderState,
  isIn,
  lineages,
  type Snapshot,
  type SnapshotTable
} from "../protocol/rules/snapshots.ts"
import { replaces } from "../image/merge.ts"
import { momentOf } from "../process/keyedCalls.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import { applyHandled, decodeHandled } from "../image/handled.ts"
import { reportClaimedTimers, reportUndecoded } from "./droppedStates.ts"
import { accountedBy, decodeSide, type Gathering, isUndecodableSide, type UndecodableSnapshot } from "./gathering.ts"
import { mergeInto } from "./mergeInto.ts"
import { Method } from "../requests/table.ts"
import type { Slot } from "../registry/nameEntries.ts"
import { isLeft } from "./formerHolders.ts"
import { stepDown } from "./stepDown.ts"

const NOTHING: ReadonlyArray<never> = []

export class SnapshotMerger {
  readonly #core: Core
  readonly #table: SnapshotTable
  readonly #gathering: Gathering

  constructor(core: Core, table: SnapshotTable, gathering: Gathering) {
    this.#core = core
    this.#table = table
    this.#gathering = gathering
    core.parts.requests.answer(Method.owed, ({ name, sworm, ...unmerged }) => this.takeIn(sworm, name, unmerged))
  }

  /** Claims of dead duplicates whose states have not been merged into the copy on this node. */
  unmergedStates(slot: Slot): ReadonlyArray<Held> {
    if (slot.only !== undefined) return NOTHING
    const { name, sworm, view } = slot
    const { members, node, processes } = this.#core.parts
    if (view.claims.length < 2) return NOTHING
    const process = processes.get(sworm, name)
    const top = view.claims[0]!
    if (process?.snapshots === undefined || top.section !== node.section || top.claim.mode !== "live") return []
    if (process.status !== "running" && process.status !== "passive") return []
    const after = [...process.snapshots.ancestry.after, ...top.claim.merged]
    return view.claims.filter(({ claim, section }) =>
      section !== node.section && claim.mode === "live" && claim.extras?.replicas !== undefined &&
      members.isGone(section) && !isIn(after, { holder: section, epoch: claim.epoch, seq: 0 })
    )
  }

  /** Merges what a dead duplicate had acknowledged; returns whether this copy contains it now. */
  takeIn(sworm: string, name: string, unmergedStates: HolderState): Effect.Effect<boolean> {
    const { directory, processes } = this.#core.parts
    const slot = directory.slot(sworm, name)
    const process = processes.get(sworm, name)
    const claim = this.#core.names.entry(sworm, name)?.claim
    if (slot === undefined || process?.snapshots === undefined || claim?.mode !== "live") return Effect.succeed(false)
    if (process.status !== "running" && process.status !== "passive") return Effect.succeed(false)
    if (isIn([...process.snapshots.ancestry.after, ...claim.merged], unmergedStates)) return Effect.succeed(true)
    const merged = this.#core.operations.run(sworm, name, () => this.merge(slot, []))
    return merged === undefined ? Effect.succeed(false) : Effect.as(merged, true)
  }

  /** Merges the snapshots of dead duplicates into the process, and those of `unable`, a copy that can't send its state. */
  merge(slot: Slot, unmergedStates: ReadonlyArray<Held>, unable?: SectionId): Effect.Effect<void> {
    const { name, sworm } = slot
    const { names, parts: { members, node, processes } } = this.#core
    const process = processes.get(sworm, name)
    if (process?.snapshots === undefined) return Effect.void
    const { snapshots } = process
    const gathered = Effect.suspend(() =>
      this.#gathering.gather(slot, names.nextEpoch(sworm, name), this.#gathering.others())
    )
    return this.#whileFrozen(process, gathered, ({ failure, found }, claim) => {
      const after = [...snapshots.ancestry.after, ...claim.merged]
      // duplicates on living nodes are merged by conflict resolution
      const others = lineages(found).filter((one) =>
        one.holder !== node.section && one.type === process.type.name && one.epoch > slot.view.endedEpoch &&
        isLeft(slot.view, one.holder, one.holder === unable || members.isGone(one.holder)) && !isIn(after, one)
      )
      const ahead = others.filter((other) => snapshots.isIncludedIn(afterAll(other.after, [other]), node.section))
      if (failure !== undefined && failure.isDamaged !== true) snapshots.ancestry.noteStoreUnread(true)
      const undecodable = this.#mergeInto(process, claim, others, ahead)
      if (undecodable !== undefined) return undecodable
      snapshots.ancestry.comesAfter(afterAll([], accountedBy(others, unmergedStates)), false)
      if (!snapshots.isEachCall) {
        for (const held of unmergedStates) reportClaimedTimers(this.#core, process, claim, held)
      }
      return undefined
    })
  }

  /** Merges the stored state into the process (`catchUp.ts`), if the process still has this epoch. */
  mergeStored(process: LocalProcess, epoch: number, stored: Snapshot, isAhead: boolean): Effect.Effect<void> {
    const { name, snapshots, status, sworm } = process
    if (status !== "running" && status !== "passive") return Effect.void
    const merge = () =>
      this.#whileFrozen(process, Effect.void, (_, claim) => {
        if (claim.epoch !== epoch) return undefined
        const after = afterAll(stored.after, [stored])
        const isBehind = isAhead || snapshots?.isIncludedIn(after, this.#core.parts.node.section) === true
        const undecodable = this.#mergeInto(process, claim, [stored], isBehind ? [stored] : [])
        if (undecodable === undefined) snapshots?.ancestry.comesAfter(after, isAhead)
        return undecodable
      })
    return this.#core.operations.run(sworm, name, merge) ?? Effect.void
  }

  /**
   * Freezes the process while `find` and `change` run, and replicates its state afterwards. If `change` needs a state that
   * can't be decoded, the process steps down.
   */
  #whileFrozen<A>(
    process: LocalProcess,
    find: Effect.Effect<A>,
    change: (found: A, claim: Claim) => UndecodableSnapshot | undefined
  ): Effect.Effect<void> {
    const { name, sworm } = process
    const { names, parts: { options, owner } } = this.#core
    return process.freeze().pipe(
      Effect.andThen(find),
      Effect.map((found) => {
        const claim = names.entry(sworm, name)?.claim
        return process.isFrozen && claim?.mode === "live" ? change(found, claim) : undefined
      }),
      Effect.timeoutOrElse({ duration: options.handoffTimeoutMs, orElse: () => Effect.undefined }),
      Effect.flatMap((needed) =>
        needed === undefined ? Effect.void : stepDown(this.#core, this.#table, process, needed.undecodable)
      ),
      Effect.ensuring(Effect.sync(() => {
        const claim = names.entry(sworm, name)?.claim
        if (process.isFrozen && claim?.mode === "live") process.serve(claim.epoch)
        owner.part.keepLater(process, 0)
      }))
    )
  }

  /**
   * Merges snapshots into a frozen process, and raises its epoch. Those `ahead` have all that it has acknowledged. Changes
   * nothing if it needs one that can't be decoded, and returns that.
   */
  #mergeInto(
    process: LocalProcess,
    claim: Claim,
    others: ReadonlyArray<Snapshot>,
    ahead: ReadonlyArray<Snapshot>
  ): UndecodableSnapshot | undefined {
    const core = this.#core
    const { name, sworm, type } = process
    const sides = others.map((other) => decodeSide(type, other, momentOf(core.parts)))
    const isNeeded = (other: Snapshot): boolean =>
      type.implementation?.resolveConflict !== undefined || replaces(other, claim, ahead.includes(other))
    const needed = sides.find((side, at): side is UndecodableSnapshot =>
      isUndecodableSide(side) && isNeeded(others[at]!)
    )
    if (needed !== undefined) return needed
    const handled = others.map(({ handled: table }) => decodeHandled(table, core.parts.nowMs()))
    let { continuity } = claim
    let taken: ReadonlyArray<Snapshot> = []
    for (const [at, other] of others.entries()) {
      const theirs = sides[at]!
      const isBehind = taken.length === 0 && ahead.includes(other)
      if (!isUndecodableSide(theirs)) {
        const whose = mergeInto(core, process, { ...claim, continuity }, theirs, { isBehind })
        taken = whose === "mine" ? taken : whose === "theirs" ? [other] : [...taken, other]
        if (whose === "theirs") continuity = theirs.continuity
      } else reportUndecoded(core, process, claim, { section: other.holder, continuity: other.continuity })
    }
    for (const [at, table] of handled.entries()) {
      applyHandled(core.parts, sworm, name, process, table, {
        isAll: false,
        withAnswers: taken.includes(others[at]!),
        isUnstored: core.parts.hasSnapshotStore
      })
    }
    // the store refuses an epoch below that of its snapshot
    const epoch = Math.max(core.names.nextEpoch(sworm, name), ...others.map(({ epoch }) => epoch + 1))
    core.names.apply(sworm, name, { _tag: "Merge", epoch, continuity })
    return undefined
  }
}
