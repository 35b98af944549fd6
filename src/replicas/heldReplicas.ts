/** Holds the snapshots that other nodes have replicated to this node, and drops those that are no longer needed. */
import { Effect, Exit } from "effect"
import { awaitsFailover, hasHolderStopped } from "../kinds/formerHolders.ts"
import type { NamedSnapshot, PatchedSnapshot, ReplicaReply } from "../messaging/requests/messages/images.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { snapshotPlanOf } from "../process/definition/options.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { nodeOf, sectionId } from "../protocol/rules/ids.ts"
import { isTransactional } from "../protocol/rules/lives.ts"
import { includesState, isNewer, type Snapshot, type SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { PatchedBytes } from "../protocol/wire/patchedBytes.ts"
import { checkPatch, checkSplitPatch } from "../protocol/wire/patches.ts"
import type { Peer } from "../Transport.ts"
import { makeRescan } from "../util/pacing/timeSlicing.ts"
import { Alarms, later } from "../util/time/alarms.ts"
import type { OrphanedSnapshots } from "./orphanedSnapshots.ts"
import type { ReplicaRoom } from "./replicaRoom.ts"

/**
 * The delay before this replica tells a process's node about a snapshot that the process hasn't merged. The delay is
 * needed because the registry shows a merge only shortly afterwards.
 */
const NOTIFY_DELAY_MS = 500

const NOTIFY_TIMEOUT_MS = 5000

/** A state may grow by this much even while this node's memory is full, so that its process keeps responding. */
const SMALL_GROWTH_BYTES = 4096

/** Merges a snapshot that this node holds into its process, if the process runs on this node. */
type MergeSnapshot = (sworm: string, name: string, unmerged: Snapshot) => Effect.Effect<unknown>

interface HeldReplicasParts {
  readonly table: SnapshotTable
  readonly orphaned: OrphanedSnapshots
  readonly room: ReplicaRoom
}

/** Holds snapshots as a replica for the processes of other nodes, and drops the snapshots that are no longer needed. */
export class HeldReplicas {
  readonly #core: Core
  readonly table: SnapshotTable
  readonly #orphaned: OrphanedSnapshots
  readonly #room: ReplicaRoom
  readonly #mergeSnapshot: MergeSnapshot
  readonly #alarms: Alarms
  /**
   * The names for which this node is telling the process's node about a snapshot that the process may not have merged.
   */
  readonly #notifyingKeys = new Set<string>()
  /** Checks, after a change of members, whether each snapshot that this node holds is still needed. */
  readonly look: () => void

  constructor(core: Core, { orphaned, room, table }: HeldReplicasParts, mergeUnmerged: MergeSnapshot) {
    this.#core = core
    this.#mergeSnapshot = mergeUnmerged
    this.table = table
    this.#orphaned = orphaned
    this.#room = room
    this.#alarms = new Alarms(core.parts.nowMs, (millis, run) => core.parts.fork(later(millis, run)))
    this.look = makeRescan(() => this.table.names(), (name) => this.#checkName(...name), core.parts.fork)
    const { requests } = core.parts
    requests.answer(Method.keep, (body, from) => this.#onKeep([body], from).pipe(Effect.mapEager(([reply]) => reply!)))
    requests.answer(Method.keepAll, (bodies, from) => this.#onKeep(bodies, from))
    requests.answer(Method.spare, (body) => Exit.succeed(this.#onSpare(body)))
    requests.answer(Method.patch, (body) => Exit.succeed(this.#onPatch(body)))
    requests.answer(Method.patchParts, (body) => Exit.succeed(this.#onPatch(body)))
    requests.answer(
      Method.recall,
      ({ epoch, name, sworm }) => Exit.succeed(this.table.promise(keyOf(sworm, name), epoch))
    )
  }

  /**
   * A new node becomes a replica only once all members know it, since the next holder asks only the
   * nodes that it knows. The request fails until then, so that the sender selects another replica.
   */
  #onKeep(all: ReadonlyArray<NamedSnapshot>, from: Peer): Effect.Effect<ReadonlyArray<ReplicaReply>> {
    const sender = sectionId(from.id, from.boot)
    const sworms = new Set<string>()
    for (const { snapshot, sworm } of all) if (snapshot.holder === sender) sworms.add(sworm)
    const mayTakeAll = sworms.values().reduce<Effect.Effect<boolean>>(
      (others, sworm) =>
        Effect.flatMapEager(
          others,
          (mayTake) => mayTake ? this.#core.readiness.mayTakeState(sworm, from.id) : Exit.succeed(false)
        ),
      Exit.succeed(true)
    )
    const hold = ({ name, snapshot, sworm }: NamedSnapshot): ReplicaReply =>
      this.#onSnapshot(sworm, name, snapshot, snapshot.holder !== sender)
    // The refusal is a failed request, so that the sender retries it.
    return Effect.flatMapEager(
      mayTakeAll,
      (mayTake) => mayTake ? Exit.succeed(all.map(hold)) : Effect.die("not all members know this node yet")
    )
  }

  /**
   * Holds a snapshot from the process's node, or from a replica that is leaving. The latter may be the only copy of a
   * state whose failover keeps failing, and each of those attempts has made this node promise a higher epoch.
   */
  #onSnapshot(sworm: string, name: string, snapshot: Snapshot, isFromReplica = false): ReplicaReply {
    const { directory } = this.#core.parts
    const view = directory.view(sworm, name)
    const { claims: [topClaim], deletedEpoch } = view
    const isSuperseded = topClaim !== undefined && !directory.isGone(topClaim.section) &&
      topClaim.claim.epoch > snapshot.epoch && !(isFromReplica && awaitsFailover(directory, view))
    if (isSuperseded || snapshot.epoch <= deletedEpoch) return { outcome: "superseded", promised: 0 }
    const key = keyOf(sworm, name)
    const result = this.#lacksMemory(key, snapshot)
      ? "full"
      : isFromReplica
      ? this.table.inherit(key, snapshot)
      : this.table.put(key, snapshot)
    this.#room.check()
    if (result === "full") return { outcome: "full", promised: 0 }
    // No change of the registry may follow that would start the spare copies of this snapshot.
    if (isFromReplica && awaitsFailover(directory, view)) this.#orphaned.add(sworm, name)
    const promised = this.table.promised(key)
    return result === "stale" && promised > snapshot.epoch
      ? { outcome: "promised", promised }
      : { outcome: "kept", promised: 0 }
  }

  #lacksMemory(key: string, { holder, state }: Snapshot): boolean {
    if (!this.#core.parts.memory.isReserveExhausted(state.byteLength)) return false
    const replaced = this.table.of(key).find((heldSnapshot) => heldSnapshot.holder === holder)
    return replaced === undefined || state.byteLength > replaced.state.byteLength + SMALL_GROWTH_BYTES
  }

  /** Holds a spare copy, unless the process has an instance in this node's view. The sender then tries again later. */
  #onSpare({ name, snapshot, sworm }: NamedSnapshot): ReplicaReply {
    const { directory } = this.#core.parts
    const view = directory.view(sworm, name)
    const isNeeded = awaitsFailover(directory, view) && snapshot.epoch > view.deletedEpoch
    return { outcome: isNeeded ? this.#orphaned.accept(sworm, name, snapshot) : "superseded", promised: 0 }
  }

  /**
   * Applies a patch and holds the resulting snapshot, if this node has the earlier snapshot on which the patch is
   * based.
   */
  #onPatch({ epoch, name, patch, seq, snapshot, sworm }: PatchedSnapshot): ReplicaReply {
    const baseState = this.table.of(keyOf(sworm, name)).find((heldSnapshot) =>
      heldSnapshot.holder === snapshot.holder && heldSnapshot.epoch === epoch && heldSnapshot.seq === seq
    )?.state
    if (baseState === undefined) return { outcome: "no base", promised: 0 }
    const base = baseState instanceof Uint8Array ? new PatchedBytes([baseState]) : baseState
    const maxBytes = 2 * this.#core.parts.options.maxStateBytes
    const state = "at" in patch
      ? base.patchSplit(checkSplitPatch(patch, baseState.byteLength, maxBytes))
      : base.patch(checkPatch(patch, baseState.byteLength, maxBytes))
    return this.#onSnapshot(sworm, name, { ...snapshot, state })
  }

  #checkName(sworm: string, name: string): void {
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (slot !== undefined) this.recheckHeldSnapshots(slot)
  }

  /**
   * Checks whether the snapshots that this node holds for a name are still needed, after the name's registry entries
   * have changed.
   */
  recheckHeldSnapshots(slot: NameSlot): void {
    if (this.table.isEmpty) return
    const { name, sworm } = slot
    const key = keyOf(sworm, name)
    if (!this.table.has(key)) return
    const { directory } = this.#core.parts
    const { view } = slot
    const topClaim = view.claims[0]
    const isOrphan = awaitsFailover(directory, view)
    if (isOrphan) this.#orphaned.add(sworm, name)
    else this.#orphaned.delete(key)
    if (topClaim === undefined) return this.table.drop(key)
    for (const heldSnapshot of this.table.of(key)) {
      if (heldSnapshot.epoch <= view.deletedEpoch || (!isOrphan && this.#isObsolete(heldSnapshot, topClaim, sworm))) {
        this.table.drop(key, heldSnapshot.holder)
      } else if (this.#isUnmerged(slot, heldSnapshot)) {
        this.#notifySoon(slot)
      }
    }
    // Once no snapshot is left, this replica also drops its promise to reject earlier epochs, provided that the epoch
    // in the registry now rejects the same writes.
    const isEmpty = this.table.of(key).length === 0
    if (isEmpty && !directory.isGone(topClaim.section) && topClaim.claim.epoch >= this.table.promised(key)) {
      this.table.drop(key)
    }
  }

  /**
   * Whether nobody needs a snapshot that this node holds. That is so if the process's current replicas have the
   * snapshot's content, if the running process takes no snapshots, or if it has become durable.
   */
  #isObsolete(heldSnapshot: Snapshot, { claim, section }: Held, sworm: string): boolean {
    const { directory, node, processes } = this.#core.parts
    if (isTransactional(claim) && directory.isStored(sworm)) return true
    const listedReplicas = extrasOf(claim).replicas
    if (listedReplicas === undefined) {
      const type = processes.hosted(sworm)?.types.get(claim.spec?.type ?? "")
      // The snapshot stays if the process takes snapshots, because the process has not listed its new replicas yet.
      // A leaving node has closed the sworm, and can't tell.
      return type !== undefined && snapshotPlanOf(type.options, claim.spec?.options) === undefined &&
        claim.mode === "live" &&
        claim.epoch >= heldSnapshot.epoch
    }
    if (heldSnapshot.holder !== section) return includesState(listedReplicas.after, heldSnapshot)
    // The process's node has turned out to be alive. That node never updates a spare copy, which a later failover
    // could take for the latest state.
    if (this.table.isSpare(heldSnapshot)) return listedReplicas.nodes.some((replica) => !directory.isGone(replica))
    // A leaving replica may have passed on the listed snapshot itself.
    return isNewer(listedReplicas, heldSnapshot) && !listedReplicas.nodes.includes(node.section)
  }

  /**
   * Whether the running instance may lack this snapshot's state, and the node that took the snapshot won't merge that
   * state itself.
   */
  #isUnmerged({ view }: NameSlot, { holder }: Snapshot): boolean {
    const { directory } = this.#core.parts
    const topClaim = view.claims[0]
    if (topClaim?.claim.mode !== "live" || topClaim.section === holder || directory.isGone(topClaim.section)) {
      return false
    }
    return hasHolderStopped(view, holder, directory.isGone(holder))
  }

  #notifySoon({ name, sworm }: NameSlot): void {
    const key = keyOf(sworm, name)
    if (this.#notifyingKeys.has(key)) return
    this.#notifyingKeys.add(key)
    const { directory, fork, node, requests } = this.#core.parts
    this.#alarms.in(NOTIFY_DELAY_MS, () => {
      const slot = directory.slot(sworm, name)
      const topClaim = slot?.view.claims[0]
      const unmerged = this.table.of(key).find((heldSnapshot) =>
        slot !== undefined && this.#isUnmerged(slot, heldSnapshot)
      )
      if (topClaim === undefined || unmerged === undefined) return void this.#notifyingKeys.delete(key)
      const { epoch, holder, seq } = unmerged
      const notifyHolder: Effect.Effect<unknown, unknown> = topClaim.section === node.section
        ? Effect.suspend(() => this.#mergeSnapshot(sworm, name, unmerged))
        : requests.ask(nodeOf(topClaim.section), Method.owed, { sworm, name, holder, epoch, seq }, NOTIFY_TIMEOUT_MS)
      const checkAgain = Effect.sync(() => {
        this.#notifyingKeys.delete(key)
        this.#checkName(sworm, name)
      })
      fork(Effect.ensuring(Effect.ignore(notifyHolder), checkAgain))
    })
  }
}
