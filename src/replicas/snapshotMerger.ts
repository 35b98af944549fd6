/** Merges the snapshots of a duplicate instance that died before its conflict was resolved into the running process. */
import { Effect } from "effect"
import type { Exits } from "../kinds/exits.ts"
import { hasHolderStopped } from "../kinds/formerHolders.ts"
import {
  decodeInstanceImage,
  includedStatesOf,
  isUndecodable,
  type UndecodableSnapshot
} from "../kinds/restoredState.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { applyDedup, decodeDedup } from "../process/image/dedupTable.ts"
import { winsByDefault } from "../process/image/merge.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Claim, Held } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { currentMoment } from "../protocol/rules/responseCache.ts"
import {
  type HolderState,
  includesState,
  lineages,
  type Snapshot,
  withMergedStates
} from "../protocol/rules/snapshots.ts"
import { isAbandoned } from "./abandonedLineages.ts"
import { reportClaimedTimers, reportUndecoded } from "./droppedStates.ts"
import { mergeInstance } from "./mergeInstance.ts"
import type { SnapshotCollector } from "./snapshotCollector.ts"

/** Merges the snapshots of other instances into a running process. */
export class SnapshotMerger {
  readonly #core: Core
  readonly #exits: Exits
  readonly #collector: SnapshotCollector

  constructor(core: Core, exits: Exits, collector: SnapshotCollector) {
    this.#core = core
    this.#exits = exits
    this.#collector = collector
    core.parts.requests.answer(
      Method.owed,
      ({ name, sworm, ...unmerged }) => this.mergeDeadDuplicate(sworm, name, unmerged)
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
    // A process that has become durable merges nothing, because its row wins.
    if (!process.isMovable || process.isDurable) return Effect.succeed(false)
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
    return this.#whileFrozen(process, gathered, ({ found }, claim) => {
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
      const wanted = others.filter((other) => !isAbandoned(this.#core, sworm, claim, other))
      const undecodable = this.#mergeInto(process, claim, wanted, ahead)
      if (undecodable !== undefined) return undecodable
      snapshots.ancestry.recordMerge(withMergedStates([], includedStatesOf(others, unmergedStates)), false)
      if (!snapshots.isAtomic) {
        for (const held of unmergedStates) reportClaimedTimers(this.#core, process, claim, held)
      }
      return undefined
    })
  }

  /**
   * Freezes the process while `find` and `change` run, and replicates its state afterwards. If `change` needs a state
   * that can't be decoded, this instance closes, so that a node that can decode the state takes over.
   *
   * An instance whose node has lost the quorum merges nothing, since that would raise its epoch above that of the instance
   * which the other side has started.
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
        const mayChange = process.lifecycle.isStopped && !process.code.isRunForbidden && claim?.mode === "live"
        return mayChange ? change(found, claim) : undefined
      }),
      Effect.timeoutOrElse({ duration: options.handoffTimeoutMs, orElse: () => Effect.undefined }),
      Effect.flatMap((decodingFailure) => {
        if (decodingFailure === undefined) return Effect.void
        const text =
          `"${name}" of "${sworm}" stops here, so that it does not overwrite a state: ${decodingFailure.undecodable}`
        reports.warnAbout(process, `${text}. It continues on a node that can read that state`, `steps down ${sworm}`)
        return this.#exits.exit(process, "unreadable")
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
      isUndecodable(side) && isNeeded(others[at]!)
    )
    if (decodingFailure !== undefined) return decodingFailure
    const handled = others.map(({ handled: table }) => decodeDedup(table, core.parts.nowMs()))
    let { continuity } = claim
    let includedSnapshots: ReadonlyArray<Snapshot> = []
    for (const [at, other] of others.entries()) {
      const theirs = decodedInstances[at]!
      const isBehind = includedSnapshots.length === 0 && ahead.includes(other)
      if (!isUndecodable(theirs)) {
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
        includesResponses: includedSnapshots.includes(others[at]!)
      })
    }
    const epoch = Math.max(core.names.nextEpoch(sworm, name), ...others.map(({ epoch }) => epoch + 1))
    core.names.apply(sworm, name, { _tag: "Merge", epoch, continuity })
    return undefined
  }
}
