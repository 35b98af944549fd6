/**
 * Owns the states that instances in memory leave behind when they close (`kinds/exits.ts`).
 *
 * The state of a process that has moved away is retained among the replicas that this node holds (`heldReplicas.ts`).
 * Any other final state stays on this node until the registry shows what became of it, and is then removed exactly
 * once: the next instance has continued from the state, or the process was deleted, or the state is reported as lost.
 * The state of an instance that had to stop without a lease or a quorum is _parked_: the next node that starts the
 * process can fetch the state (`snapshotCollector.ts`). A network partition or an outage therefore loses no state
 * unless another node has taken the process over. A leaving node also parks the states that it couldn't move, and
 * passes all its parked states to other hosts, which keep them like their own (`heirs.ts`).
 */
import { Effect } from "effect"
import type { ClosePolicy } from "../kinds/closePolicies.ts"
import type { Departure, FinalStateKeeper } from "../kinds/finalStateKeeper.ts"
import { mayReturn } from "../kinds/formerHolders.ts"
import { finalSnapshot } from "../kinds/snapshots.ts"
import { type Backup, finalImage, holdsState, type Loss, reportLoss, type Survivor } from "../kinds/stateLoss.ts"
import type { Bequest, ReplicaReply } from "../messaging/requests/messages/images.ts"
import { Method } from "../messaging/requests/table.ts"
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { haveSameState, type PackedState } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { claimId, nodeOf, type RegistrationId, type SectionId, sectionOfClaim } from "../protocol/rules/ids.ts"
import { overlap } from "../protocol/rules/lives.ts"
import type { Snapshot, SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { inSlices } from "../util/pacing/timeSlicing.ts"
import { polling } from "../util/time/pollingLoops.ts"
import { awaitReplicaHandoff } from "./awaitReplicaHandoff.ts"
import { bequeathStates, type PendingBequest } from "./bequeathStates.ts"
import type { Heirs } from "./heirs.ts"
import type { SnapshotSender } from "./snapshotSender.ts"
import { makeEntrust } from "./undecodableStates.ts"

const CHECK_INTERVAL_MS = 1000
const PARKING_WARNING = "have to stop here. This node keeps their states until they start again"

/**
 * The state that a closed instance has left behind. This object has no reference to the instance, so that the instance
 * can be garbage-collected.
 */
interface FinalState extends Loss {
  /** The state itself, if this node parks it for the next instance. Otherwise, the value is `undefined`. */
  readonly snapshot: Snapshot | undefined
  readonly registrations: ReadonlyArray<RegistrationId>
  /**
   * The source node of an unfinished move, if the instance closed during one. The other node of that move may have the
   * same state. The value is the instance's own node if the instance was moving away.
   */
  readonly source: SectionId | undefined
  wasFetched: boolean
  /** Whether an heir has accepted the state, and reports its loss from now on. */
  isBequeathed: boolean
}

/**
 * Whether a node parks the state of a closed instance of this type. Replicas are no substitute, since their nodes may
 * have had to stop, too.
 */
export const isParkable = ({ hasState, options }: HostedType): boolean =>
  hasState && (options.snapshot?.everyMs === 0 || options.handoff)

/**
 * Returns the source node of an instance that is moving here, if that node is leaving, and so won't keep the state that
 * it has sent. Returns `undefined` on a strict backend, which stores that state itself.
 */
const leavingSourceOf = ({ hosts, parts }: Core, process: LocalProcess, continuity: number): SectionId | undefined => {
  const { existing, name, sworm } = process
  const source = existing.incomingMove?.handoffSourceSection
  if (source === undefined || parts.authority || hosts.of(sworm).some(({ section }) => section === source)) return
  return parts.directory.entryAt(source, sworm, name)?.claim?.continuity === continuity ? source : undefined
}

/** Keeps or reports the states that closed instances leave behind. */
export class FinalStates implements FinalStateKeeper {
  readonly entrust: FinalStateKeeper["entrust"]
  readonly #core: Core
  readonly #table: SnapshotTable
  readonly #sender: SnapshotSender
  readonly #heirs: Heirs
  readonly #states = new Map<string, FinalState>()
  readonly #poll = polling(
    CHECK_INTERVAL_MS,
    () => this.#states.size > 0,
    () => inSlices(this.#states.values(), this.#removeIfFateIsKnown)
  )

  constructor(core: Core, table: SnapshotTable, sender: SnapshotSender, heirs: Heirs) {
    this.#heirs = heirs
    this.#core = core
    this.#table = table
    const { requests } = core.parts
    this.#sender = sender
    this.entrust = makeEntrust(core, sender)
    requests.answer(Method.parked, ({ epoch, name, sworm }) => Effect.sync(() => this.take(sworm, name, epoch)))
    requests.answer(Method.bequeath, (bequest) => Effect.sync(() => ({ outcome: this.#inherit(bequest), promised: 0 })))
  }

  /** Without `packed`, a periodic snapshot is assumed to be out of date. */
  backupOf(process: LocalProcess, packed?: PackedState, survivor: Survivor = "cluster"): Backup {
    const { hosts, names, parts: { members, node } } = this.#core
    const { epoch, isAtomic, name, snapshots, sworm } = process
    const [stored, replicas] = [snapshots?.packed, names.extras(sworm, name)?.replicas]
    const isHandedToReplicas = (replicas?.epoch ?? 0) > epoch
    // Nothing is lost if the instance has no state of its own, or has handed its final state to replicas. The same
    // holds for an `"eachCall"` process before its first snapshot, because it has acknowledged nothing.
    if (!(packed ?? holdsState(process)) || isHandedToReplicas || (isAtomic && stored === undefined)) return "complete"
    // A shutdown takes a snapshot even of a process that was never called, whose state `init` creates again.
    if (isAtomic && process.image.isInitial(process.handlers.settledState)) return "complete"
    const isReachableReplica = (replica: SectionId): boolean =>
      replica !== node.section &&
      (hosts.of(sworm).some(({ section }) => section === replica) || mayReturn(members, replica))
    const isSaved = survivor === "process" || (survivor === "cluster" && replicas?.nodes.some(isReachableReplica))
    if (stored === undefined || !isSaved) return "none"
    const isCurrent = (snapshots!.isStored || survivor === "process") && packed !== undefined &&
      haveSameState(packed, stored)
    return isAtomic || isCurrent ? "complete" : "earlier"
  }

  /** A passive process in memory stays where it is. */
  onPassive(): void {}

  readonly passOn: Effect.Effect<void> = Effect.suspend(() => awaitReplicaHandoff(this.#core, this.#table))

  keep(process: LocalProcess, { image, why }: ClosePolicy, move?: Departure): void {
    const { isAtomic, isFrozen, key, name, options, ref, sworm, type } = process
    if (process.status === "closed" || (image === "dropped" && why === undefined)) return
    const core = this.#core
    const { fork, node: { section: holder } } = core.parts
    const { continuity = 0, epoch = 0, mode, registrations = [] } = core.names.entry(sworm, name)?.claim ?? {}
    const leavingSource = image === "parked" && !isAtomic ? leavingSourceOf(core, process, continuity) : undefined
    const shouldPark = image === "parked" && mode === (leavingSource ? "prepared" : "live") && isParkable(type) &&
      (isAtomic || options.handoff)
    const needsFinalState = move === undefined && (shouldPark || image === "retained")
    const packed = needsFinalState || (why && process.snapshots)
      ? finalImage(process, leavingSource !== undefined)
      : undefined
    // A parked state gets the higher of two epochs. The claim's epoch is above the instance's if a failed move has
    // raised it, and the instance couldn't resume because the node had no lease.
    const id = {
      continuity,
      epoch: shouldPark ? Math.max(epoch, process.epoch) : core.names.nextEpoch(sworm, name),
      holder
    }
    const kind = shouldPark ? "parked" : "retained"
    const snapshot = needsFinalState && packed !== undefined
      ? finalSnapshot(core, process, kind, packed, id)
      : move?.snapshot
    if (snapshot !== undefined && !shouldPark) return void this.#table.put(key, snapshot, Infinity)
    const isHost = core.hosts.own(sworm) !== undefined
    // No loss is reported if a type with `handoff: false` discards its state on purpose because its node leaves.
    if (why === undefined || !(options.handoff || isHost)) return
    const backup = this.backupOf(process, packed)
    if (snapshot === undefined && backup === "complete") return
    const earlierState = this.#states.get(key)
    if (earlierState !== undefined && this.#isLost(earlierState) !== false) reportLoss(core, earlierState)
    if (shouldPark && isHost && this.#states.size === 0) core.reports.warn(`Processes of "${sworm}" ${PARKING_WARNING}`)
    const source = isFrozen ? holder : leavingSource
    this.#states.set(key, { ref, backup, why, snapshot, registrations, source, wasFetched: false, isBequeathed: false })
    this.#poll(fork)
  }

  has(sworm: string, name: string): boolean {
    return this.#states.has(keyOf(sworm, name))
  }

  /** Whether this node has parked a state of the sworm from which no later instance has continued, but one still can. */
  hasUnclaimedStates(sworm: string): boolean {
    for (const state of this.#states.values()) {
      if (state.ref.sworm === sworm && this.#isLost(state) === undefined) return true
    }
    return false
  }

  /**
   * Returns the state that this node has parked for a process, to the node that starts the process next. Returns
   * nothing if the state is older than `epoch`, the epoch of its instance's claim, or if `wantedHolder` hasn't parked it.
   */
  take(sworm: string, name: string, epoch: number, wantedHolder?: SectionId): ReadonlyArray<Snapshot> {
    const { authority, changed, directory, processes } = this.#core.parts
    // If this node has lost its lease and the process still runs, the process is stopped here, which parks its state.
    // After a stall, this request may be handled before the timer that normally does that.
    if (authority?.holds() === false && (processes.get(sworm, name)?.status ?? "closed") !== "closed") changed.emit()
    const state = this.#states.get(keyOf(sworm, name))
    if (state?.snapshot === undefined || state.snapshot.epoch < epoch) return []
    const { holder } = state.snapshot
    if ((wantedHolder ?? holder) !== holder) return []
    // The state of an instance that never finished moving here is returned only if no other live node has a claim for
    // the name. The source of that move may have resumed, or have chosen another target.
    const isOtherLiveClaim = ({ section }: Held): boolean => section !== holder && !directory.isGone(section)
    if ((state.source ?? holder) !== holder && directory.view(sworm, name).claims.some(isOtherLiveClaim)) {
      return []
    }
    state.wasFetched = true
    return [state.snapshot]
  }

  bequeath(sworm?: string): Effect.Effect<void> | undefined {
    const pending: Array<PendingBequest> = []
    for (const state of this.#states.values()) {
      const { backup, ref, registrations, snapshot, source, wasFetched, why } = state
      const isNeeded = (): boolean => !state.isBequeathed && this.#isLost(state) === undefined
      if (snapshot === undefined || (sworm ?? ref.sworm) !== ref.sworm || !isNeeded()) continue
      pending.push({
        bequest: { sworm: ref.sworm, name: ref.name, snapshot, registrations, source, backup, why, wasFetched },
        isNeeded,
        isOnlyCopy: () => backup !== "complete" && !state.wasFetched,
        onAccepted: () => void (state.isBequeathed = true),
        // A host without room for the state can't start the process either, even if it has fetched the state.
        onRefused: () => void (state.wasFetched = false)
      })
    }
    return pending.length === 0 ? undefined : bequeathStates(this.#core, this.#sender, pending)
  }

  /** Keeps the parked state of a leaving node. A node that leaves itself may have passed its states on already. */
  #inherit({ name, snapshot, sworm, ...rest }: Bequest): ReplicaReply["outcome"] {
    const { hosts, parts: { fork, memory } } = this.#core
    if (hosts.own(sworm) === undefined || memory.isFull(snapshot.state.byteLength)) return "full"
    const key = keyOf(sworm, name)
    const earlier = this.#states.get(key)
    // Both nodes of an unfinished move may have parked a state, and the failover chooses between them.
    if (earlier?.snapshot !== undefined && this.#isLost(earlier) === undefined) {
      return earlier.snapshot.holder === snapshot.holder && earlier.snapshot.epoch >= snapshot.epoch ? "kept" : "full"
    }
    if (earlier !== undefined && this.#isLost(earlier) === true) reportLoss(this.#core, earlier)
    const ref = { sworm, name, node: nodeOf(snapshot.holder), epoch: snapshot.epoch }
    this.#states.set(key, { ...rest, ref, snapshot, isBequeathed: false })
    this.#heirs.noteInherited(snapshot.holder)
    this.#poll(fork)
    return "kept"
  }

  /**
   * Drops the final states of a sworm that this node stops hosting, or of all sworms. Returns the lost states, which
   * the caller must report. A state whose fate is unknown isn't lost if another node has it.
   */
  abandon(sworm?: string): ReadonlyArray<Loss> {
    const abandonedStates = [...this.#states].filter(([, { ref }]) => sworm === undefined || ref.sworm === sworm)
    for (const [key] of abandonedStates) this.#states.delete(key)
    return abandonedStates.map(([, state]) => state)
      .filter((state) => !state.isBequeathed && (this.#isLost(state) ?? !state.wasFetched))
  }

  /**
   * Removes a closed instance's state once this node knows whether a later instance has continued from it, and reports
   * a loss if none has. A node that is cut off can't know that, and a leaving node calls `abandon` instead.
   */
  readonly #removeIfFateIsKnown = (state: FinalState): void => {
    const { hosts, parts: { processes, sections }, quorum } = this.#core
    const { name, sworm } = state.ref
    if (hosts.own(sworm) === undefined) return
    const canKnowFate = state.snapshot === undefined || (sections.synced && quorum.holds(processes.hosted(sworm)!))
    const isLost = canKnowFate ? this.#isLost(state) : undefined
    if (isLost !== undefined) this.#states.delete(keyOf(sworm, name))
    if (isLost === true) reportLoss(this.#core, this.#lossOf(state))
  }

  /** Describes a loss. Replicas are no backup if the strict backend has lost the registration, to which they belong. */
  #lossOf(state: FinalState): Loss {
    const { authority, directory } = this.#core.parts
    const { ref, registrations } = state
    const isRegistered = directory.view(ref.sworm, ref.name).claims
      .some(({ claim }) => overlap(claim.registrations, registrations))
    if (authority?.hasLostWrites !== true || isRegistered) return state
    return { ref, backup: "none", why: `${authority.store} has lost its registration` }
  }

  /**
   * Whether a closed instance's state is lost, because no later instance has continued from it. Returns `undefined` if
   * the next instance still can.
   */
  #isLost({ ref, registrations, snapshot, source, wasFetched }: FinalState): boolean | undefined {
    if (snapshot === undefined) return true
    const { continuity, epoch, holder } = snapshot
    const view = this.#core.parts.directory.view(ref.sworm, ref.name)
    const claims = view.claims.filter(({ claim }) => overlap(claim.registrations, registrations))
    // Without a claim, the process was deleted or is asleep. Unless it was deleted at this state's epoch, another
    // instance has run since, so the state is lost if nobody has fetched it.
    if (claims.length === 0) return !wasFetched && view.deletedEpoch !== epoch
    // For an instance that never finished moving here, a claim at the same epoch counts as later, because the source
    // may have offered that epoch to another node.
    const lastEpoch = (source ?? holder) === holder ? epoch : epoch - 1
    // Only a later instance that has served counts. A higher epoch proves nothing by itself, since a move may never
    // finish, and a node may decline to start the process.
    const hasServed = ({ claim }: Held): boolean =>
      claim.epoch > lastEpoch && claim.mode !== "prepared" &&
      (claim.mode !== "released" || claim.continuity !== continuity || (claim.extras?.replicas?.epoch ?? 0) > epoch)
    const continuesState = ({ claim }: Held): boolean =>
      claim.merged.includes(claimId(epoch, holder)) ||
      (source !== undefined && (claim.continuity === continuity || claim.merged.map(sectionOfClaim).includes(source)))
    const laterClaims = claims.filter(hasServed)
    return laterClaims.length === 0 ? undefined : !laterClaims.some(continuesState)
  }
}
