/**
 * Restores the state of a process in memory from its replicas, from the nodes that last ran it, and from an unfinished
 * move. After a network partition, several instances may have acknowledged calls, so their states are merged.
 *
 * A fenced sworm runs on only one side of a partition, and has no such merge to fall back on. Its processes therefore
 * wait while a node that may have their state is silent or may be cut off.
 */
import { Effect, Exit } from "effect"
import { DedupPruner } from "../kinds/dedupPruner.ts"
import { possibleHosts } from "../kinds/formerHolders.ts"
import type { FoundState, Recovery, Restorer, RestoreRequest } from "../kinds/kind.ts"
import {
  decodeInstanceImage,
  includedStatesOf,
  isUndecodable,
  restoredState,
  type UndecodableSnapshot
} from "../kinds/restoredState.ts"
import { sectionOf } from "../membership/memberViews.ts"
import type { HostedType, SnapshotPlan } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { onlyInMemory } from "../node/placement/durableHosts.ts"
import { snapshotPlanOf } from "../process/definition/options.ts"
import { type InstanceImage, mergeImages } from "../process/image/merge.ts"
import { withExtras } from "../protocol/rules/claimExtras.ts"
import { type Held, type Spec, union } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { isTransactional } from "../protocol/rules/lives.ts"
import { keepersOfMissingState } from "../protocol/rules/missingStates.ts"
import { currentMoment } from "../protocol/rules/responseCache.ts"
import { lineages, type Snapshot, withMergedStates } from "../protocol/rules/snapshots.ts"
import { isAbandoned } from "./abandonedLineages.ts"
import { reportDropped } from "./droppedStates.ts"
import type { Recalled } from "./replicaRequests.ts"
import { listedReplicas, type SnapshotCollector } from "./snapshotCollector.ts"
import { outdatesMove, snapshotOfMove, snapshotOfPrepared } from "./unfinishedMoves.ts"
import { UnreachableStates } from "./unreachableStates.ts"

/**
 * Leaves out the parked states of another lineage than the replicas', if their instances have listed no replicas. In a
 * fenced sworm, such an instance has acknowledged nothing: it started on a side that was cut off before the others
 * learned of it.
 */
const withoutRivals = (
  parked: ReadonlyArray<Snapshot>,
  found: ReadonlyArray<Snapshot>,
  held: ReadonlyArray<Held>
): ReadonlyArray<Snapshot> =>
  parked.filter(({ continuity }) =>
    found.every((snapshot) => snapshot.continuity === continuity) ||
    held.some(({ claim }) => claim.continuity === continuity && claim.extras?.replicas !== undefined)
  )

/** Finds the state with which a process in memory continues after a failover. */
export class StateRestorer implements Restorer {
  readonly #core: Core
  readonly #dedupPruner: DedupPruner
  readonly #collector: SnapshotCollector
  readonly #unreachableStates: UnreachableStates

  constructor(core: Core, collector: SnapshotCollector) {
    this.#core = core
    this.#dedupPruner = new DedupPruner(core.parts)
    this.#collector = collector
    this.#unreachableStates = new UnreachableStates(core)
  }

  usesStore(): boolean {
    return false
  }

  acquire(): Effect.Effect<number> {
    return Exit.succeed(0)
  }

  /** Returns the newest state, and makes replicas reject snapshots of earlier epochs from now on. */
  find(request: RestoreRequest): Effect.Effect<Recovery> | undefined {
    const { epoch, moved, slot, spec } = request
    // A life is in a store, so a process that started here would lack its state (`node/placement/durableHosts.ts`).
    if (slot.view.claims.some(({ claim }) => isTransactional(claim))) {
      const { changed, directory } = this.#core.parts
      if (!directory.isStored(slot.sworm)) queueMicrotask(changed.emit)
      directory.noteStored(slot.sworm)
      return Exit.succeed({ _tag: "Wait", why: onlyInMemory(slot.sworm), isOutage: false })
    }
    const isReplicated = this.#mayHaveReplicas(slot, spec)
    const mayHaveSnapshot = isReplicated || this.#moveSources(slot).length > 0
    if (moved === undefined && !mayHaveSnapshot && this.#collector.holdersOf(slot).length === 0) return undefined
    const gather = (): Effect.Effect<Recalled> => {
      if (!mayHaveSnapshot) return Exit.succeed({ found: [], silent: [] })
      const nodes = isReplicated ? this.#collector.others() : this.#moveSources(slot)
      return this.#collector.gather(slot, epoch, nodes, this.#possibleReplicas(slot, spec, isReplicated))
    }
    const { claims: held } = slot.view
    const prepared = request.prepared && snapshotOfPrepared(this.#core, request.prepared)
    const { members, processes } = this.#core.parts
    const hosted = processes.hosted(slot.sworm)
    // A process with `replicas: 0` has accepted the loss of its state with its node.
    const isFenced = hosted !== undefined && this.#core.quorum.needsCheck(hosted) &&
      this.#snapshotPlanOf(slot.sworm, spec)?.replicas !== 0
    const asked = isFenced ? keepersOfMissingState(slot.view, []).filter((keeper) => !members.isGone(keeper)) : []
    return Effect.flatMapEager(
      this.#collector.fetchParked(slot, epoch),
      (parked) =>
        Effect.flatMap(gather(), ({ found, silent }) => {
          const candidates = [...found, ...isFenced ? withoutRivals(parked, found, held) : parked]
            .filter((snapshot) => !isAbandoned(this.#core, slot.sworm, held[0]?.claim, snapshot))
          const snapshots = this.#withMovedState(candidates, request, held)
          // A prepared state doesn't count here, since its source may have resumed with the same replicas.
          const keepers = isFenced ? keepersOfMissingState(slot.view, snapshots) : []
          if (prepared !== undefined) snapshots.unshift(prepared)
          const isPreparedNewest = prepared !== undefined && lineages(snapshots).every((newest) => newest === prepared)
          const describe = (lostNodes: ReadonlyArray<SectionId>): FoundState => {
            const state = isPreparedNewest ? undefined : this.#merge(snapshots, request, held)
            return this.#describe(request, state, silent, lostNodes)
          }
          if (keepers.length === 0 || request.discards !== undefined) return Exit.succeed(describe(keepers))
          const responded = asked.filter((keeper) => !silent.includes(keeper))
          return Effect.map(this.#waitForKeepers(keepers, responded), (wait) => wait ?? describe(keepers))
        })
    )
  }

  /** Returns the wait for the nodes that may have a missing state, unless each has responded or has certainly ended. */
  #waitForKeepers(
    keepers: ReadonlyArray<SectionId>,
    responded: ReadonlyArray<SectionId>
  ): Effect.Effect<Recovery | undefined> {
    const { cutOffNodes, parts: { members } } = this.#core
    return Effect.map(cutOffNodes.among(keepers), (cutOff): Recovery | undefined => {
      // A member is also awaited if it has returned during the search, since the search may have skipped it.
      const unheard = members.view().present.map(sectionOf)
        .filter((member) => keepers.includes(member) && !responded.includes(member))
      const awaited = unheard.length > 0 ? unheard : cutOff
      if (awaited.length === 0) return undefined
      const why = `these nodes may have its state, and don't respond: ${awaited.map(nodeOf).join(", ")}`
      return { _tag: "Wait", why, isOutage: false, ...unheard.length === 0 && { cutOffNodes: cutOff } }
    })
  }

  /** Adds the state that an unfinished move has left in a strict backend, unless a snapshot is newer. */
  #withMovedState(
    found: Array<Snapshot>,
    { moved, slot, spec }: RestoreRequest,
    held: ReadonlyArray<Held>
  ): Array<Snapshot> {
    const type = this.#typeOf(slot.sworm, spec)
    const snapshot = moved && type && snapshotOfMove(this.#core, type, held, moved)
    return snapshot === undefined || found.some((other) => outdatesMove(other, snapshot)) ? found : [...found, snapshot]
  }

  /**
   * Adds to a state whether it may lack changes: living nodes haven't responded, or only dead nodes had the state.
   * `lostNodes` had the state of a fenced sworm's process, which no longer waits for them.
   */
  #describe(
    { discards, prepared, slot }: RestoreRequest,
    state: FoundState["state"],
    silent: ReadonlyArray<SectionId>,
    lostNodes: ReadonlyArray<SectionId>
  ): FoundState {
    const { claims } = slot.view
    const replicas = state === undefined && prepared === undefined ? listedReplicas(slot) : []
    if (discards === "all" || isUndecodable(state) || silent.length + replicas.length + lostNodes.length === 0) {
      return { _tag: "Found", state }
    }
    const holders = claims.filter(({ claim }) => claim.mode === "live").map(({ section }) => section)
    return {
      _tag: "Found",
      state,
      isUncertain: true,
      // The instances whose states may be missing are recorded, so that a later `reset` can discard those states too.
      install: ({ snapshots }, claim) => {
        snapshots?.ancestry.recordMerge(withMergedStates([], includedStatesOf([], claims)), false)
        if (discards !== undefined) snapshots?.ancestry.discardUnseenStates(claim.epoch)
        // The list of the lost replicas is dropped, so that the next failover doesn't wait for a state that this
        // instance never had.
        return lostNodes.length > 0 ? withExtras(claim, { replicas: undefined }) : claim
      },
      report: (ref) =>
        lostNodes.length > 0
          ? this.#unreachableStates.reportLost(ref, lostNodes, (state ?? prepared) !== undefined)
          : silent.length > 0
          ? this.#unreachableStates.reportSilent(ref, silent, state ?? prepared ? "the newest state" : "its args")
          : this.#unreachableStates.report(ref, union(holders, replicas))
    }
  }

  #typeOf(sworm: string, { type }: Spec): HostedType | undefined {
    return this.#core.parts.processes.hosted(sworm)?.types.get(type)
  }

  #snapshotPlanOf(sworm: string, spec: Spec): SnapshotPlan | undefined {
    const type = this.#typeOf(sworm, spec)
    return type && snapshotPlanOf(type.options, spec.options)
  }

  /**
   * True if any node may have a snapshot of the process. That is so if the process takes snapshots, or if a
   * leaving node has handed the state to replicas. A source also hands its copy on if it leaves after its target has died.
   */
  #mayHaveReplicas(slot: NameSlot, spec: Spec): boolean {
    const [top] = slot.view.claims
    const hasLostTarget = top?.claim.mode === "prepared" && this.#core.parts.members.isGone(top.section)
    const takesSnapshots = this.#snapshotPlanOf(slot.sworm, spec) !== undefined
    return takesSnapshots || hasLostTarget || listedReplicas(slot).length > 0
  }

  /**
   * Returns the nodes that may have the only copy of an acknowledged change, although no claim lists them. The source
   * of a move retains the state. And a call is acknowledged before other nodes learn which replicas the claim lists, so
   * any host may have that copy, even if it has begun to leave since.
   */
  #possibleReplicas(slot: NameSlot, spec: Spec, isReplicated: boolean): ReadonlyArray<SectionId> {
    const isAtomic = this.#snapshotPlanOf(slot.sworm, spec)?.everyMs === 0
    if (!isReplicated || !isAtomic) return this.#moveSources(slot)
    const leaving = this.#core.parts.members.view().present.filter(({ status }) => status === "leaving")
    return [...this.#moveSources(slot), ...[...possibleHosts(this.#core, slot.sworm), ...leaving].map(sectionOf)]
  }

  /** Returns the live nodes that have just moved the process away, and may retain its state if the target has died. */
  #moveSources({ view }: NameSlot): ReadonlyArray<SectionId> {
    const { members } = this.#core.parts
    const releasedClaims = view.claims.filter(({ claim: { mode, successor }, section }) =>
      mode === "released" && successor !== undefined && !members.isGone(section)
    )
    return releasedClaims.map(({ section }) => section)
  }

  /** Merges the last states of independent instances into one state. */
  #merge(
    found: ReadonlyArray<Snapshot>,
    { discards, slot: { name, sworm }, spec }: RestoreRequest,
    held: ReadonlyArray<Held>
  ): FoundState["state"] {
    const core = this.#core
    const { deletedEpoch } = core.parts.directory.view(sworm, name)
    const snapshots = lineages(found.filter(({ epoch, type }) => epoch > deletedEpoch && type === spec.type))
    const type = this.#typeOf(sworm, spec)
    if (type === undefined || snapshots.length === 0) return undefined
    const process = { type, sworm, name }
    let merged: InstanceImage | undefined
    let included: ReadonlyArray<Snapshot> = []
    let undecodable: UndecodableSnapshot | undefined
    for (const snapshot of snapshots) {
      const side = decodeInstanceImage(type, snapshot, currentMoment(core.parts))
      if (isUndecodable(side)) {
        undecodable ??= side
        continue
      }
      const next: InstanceImage = merged === undefined
        ? side
        : mergeImages(process, merged, side, (text) => core.reports.warnAbout({ sworm, name }, text))
      // A dropped state is not reported if both states have the same `continuity`, because it may just be an earlier
      // snapshot.
      const isCombined = next !== merged && next !== side
      if (merged !== undefined && (isCombined || merged.continuity !== side.continuity)) {
        reportDropped(core, process, [merged, side], next)
      }
      included = next === merged ? included : next === side ? [snapshot] : [...included, snapshot]
      merged = next
    }
    const image = discards === undefined ? undecodable ?? merged : merged ?? undecodable
    const state = restoredState(core, this.#dedupPruner, image!, { snapshots, included, held })
    return isUndecodable(state) ? state : { ...state, skipped: undecodable?.undecodable }
  }
}
