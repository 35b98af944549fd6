/**
 * Replicates the snapshots of this node's processes. The replicas of a name are the next nodes in its placement order,
 * on other machines if there are any. Once all of them have a snapshot, the claim lists these nodes, so that a failover
 * waits for their responses (`stateRestorer.ts`), even if the members have changed since (failure history H23 in
 * protocol.md).
 */
import { type Cause, Effect, Exit, Metric } from "effect"
import type { ReplicaReply } from "../messaging/requests/messages/images.ts"
import { hasFailedAs, type NoResponse } from "../messaging/requests/exchange.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { Host } from "../node/placement/hosts.ts"
import type { Candidate } from "../Placement.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { type CommitOutcome, FAILED, STORED, SUPERSEDED, type TakenSnapshot } from "../process/state/storage.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { hash32, rendezvous } from "../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { areSameItems } from "../util/areSameItems.ts"
import * as Fiberless from "../util/effect/fiberless.ts"
import { makeRescan } from "../util/pacing/timeSlicing.ts"
import { FullReplicas } from "./fullReplicas.ts"
import { describeFullReplica, type ReplicaRoom } from "./replicaRoom.ts"
import { prepareSending, REPLICA_TIMEOUT_MS, type SnapshotSender, type SnapshotSending } from "./snapshotSender.ts"

const sentCounter = Metric.counter("sworm_snapshots_sent", {
  description: "Snapshots that this node has sent to other nodes"
})
const sentBytesCounter = Metric.counter("sworm_snapshots_sent_bytes", {
  description: "Bytes of the states in these snapshots"
})

export const notReplicated = Metric.counter("sworm_snapshots_not_kept", {
  description: "Snapshots that no other node has stored: each is sent again",
  incremental: true
})

/**
 * A node that didn't respond is avoided for this long if other nodes are available. On a strict backend, a silent node
 * is probed at this interval instead, and is avoided until it responds.
 */
export const SKIP_REPLICA_MS = 10_000

interface AvoidedNode {
  readonly untilMs: number
}

/** A snapshot of this size that is on its way to one replica. */
interface SnapshotDelivery {
  readonly process: LocalProcess
  readonly section: SectionId
  readonly bytes: number
}

/** Selects the replicas of this node's processes, and sends the snapshots to them. */
export class SnapshotReplication {
  readonly #core: Core
  readonly #avoidedNodes = new Map<string, AvoidedNode>()
  readonly #fullReplicas: FullReplicas
  readonly #room: ReplicaRoom
  readonly #sender: SnapshotSender
  /** The selected replicas of each process, with the list of hosts that they were selected from. */
  readonly #selectedReplicas = new WeakMap<LocalProcess, readonly [ReadonlyArray<Host>, ReadonlyArray<SectionId>]>()

  /** Replicates states to new replicas after a change of the members or the hosts. */
  readonly look: () => void
  /** Replicates the states that have too few replicas. */
  readonly #addMissingReplicas: () => void

  constructor(core: Core, sender: SnapshotSender, room: ReplicaRoom) {
    this.#core = core
    this.#sender = sender
    this.#room = room
    this.#fullReplicas = new FullReplicas(core.parts.nowMs)
    const { fork, processes } = core.parts
    const withSnapshots = () => processes.hasSnapshots ? processes.all() : []
    this.look = makeRescan(withSnapshots, (process) => this.#checkReplicas(process), fork)
    this.#addMissingReplicas = makeRescan(withSnapshots, (process) => {
      const listedCount = this.#listedReplicas(process)?.length ?? Infinity
      if (listedCount < (process.snapshots?.plan.replicas ?? 0)) this.#checkReplicas(process)
    }, fork)
  }

  /** Sends a snapshot to these replicas. The only host of a sworm has none, and its snapshots count as stored. */
  replicate(
    process: LocalProcess,
    replicas: ReadonlyArray<SectionId>,
    snapshot: Snapshot,
    taken: TakenSnapshot
  ): Effect.Effect<CommitOutcome> {
    if (replicas.length === 0) return Exit.succeed(STORED)
    const sending = prepareSending(process, snapshot, taken)
    const { context } = this.#core.parts
    sentCounter.updateUnsafe(replicas.length, context)
    sentBytesCounter.updateUnsafe(replicas.length * sending.bytes, context)
    // One replica is the default, and needs no fiber.
    const sent = replicas.length === 1
      ? this.#sendToReplica(process, replicas[0]!, sending)
      : this.#sendToReplicas(process, replicas, sending)
    return Fiberless.andThen(sent, this, this.#onReplicated, process)
  }

  #onReplicated(outcome: CommitOutcome, process: LocalProcess): Effect.Effect<CommitOutcome> {
    if (outcome === STORED) this.#room.noteReplicated(process)
    else notReplicated.updateUnsafe(1, this.#core.parts.context)
    return Exit.succeed(outcome)
  }

  /** Returns the replicas for the next commit, whose state has this size. */
  replicasOf(process: LocalProcess, bytes: number): ReadonlyArray<SectionId> {
    const selected = this.#select(process, bytes)
    return selected.length < (process.snapshots?.plan.replicas ?? 0)
      ? this.#padWithCurrentReplicas(process, selected)
      : selected
  }

  /** Selects the replicas: the next nodes in placement order. */
  #select(process: LocalProcess, bytes: number): ReadonlyArray<SectionId> {
    const hosts = this.#core.hosts.of(process.hosted.id, process.type.name)
    const cachedSelection = this.#selectedReplicas.get(process)
    const isCached = cachedSelection?.[0] === hosts && this.#areAllNodesUsable
    return isCached ? cachedSelection[1] : this.#selectAmong(hosts, process, bytes)
  }

  get #areAllNodesUsable(): boolean {
    return this.#avoidedNodes.size === 0 && !this.#fullReplicas.hasRejections()
  }

  #selectAmong(hosts: ReadonlyArray<Host>, process: LocalProcess, bytes: number): ReadonlyArray<SectionId> {
    const { hosted, name, snapshots } = process
    const { directory, machine, node, nowMs } = this.#core.parts
    for (const [id, { untilMs }] of this.#avoidedNodes) if (untilMs < nowMs()) this.#avoidedNodes.delete(id)
    const machineOf = (section: SectionId): string => directory.offer(hosted.id, section)?.machine ?? section
    const chosenReplicas: Array<SectionId> = []
    const usedMachines = new Set([machine ?? node.section])
    // If there are too few other nodes, cordoned nodes are used, then nodes on a machine that has the state already,
    // and finally silent and full nodes.
    const penaltyOf = ({ id, isCordoned, section }: Host): number =>
      (this.#avoidedNodes.has(id) || this.#lacksRoom(process, section, bytes) ? 4 : 0) +
      (usedMachines.has(machineOf(section)) ? 2 : 0) + (isCordoned ? 1 : 0)
    let others = hosts.filter(({ id }) => id !== node.id)
    while (chosenReplicas.length < (snapshots?.plan.replicas ?? 0) && others.length > 0) {
      const penalties = others.map(penaltyOf)
      const lowest = Math.min(...penalties)
      const next = this.#pickNextReplica(process, name, others.filter((_, at) => penalties[at] === lowest))
      chosenReplicas.push(next.section)
      usedMachines.add(machineOf(next.section))
      others = others.filter((other) => other !== next)
    }
    if (this.#areAllNodesUsable) this.#selectedReplicas.set(process, [hosts, chosenReplicas])
    return chosenReplicas
  }

  /**
   * Adds the process's current replicas to a selection that has too few nodes, since the shortage of nodes may be
   * temporary.
   */
  #padWithCurrentReplicas(process: LocalProcess, chosenReplicas: ReadonlyArray<SectionId>): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    const listedNodes = this.#listedReplicas(process) ?? []
    const others = listedNodes.filter((candidate) =>
      candidate !== node.section && !chosenReplicas.includes(candidate) && !members.isGone(candidate)
    )
    return [...chosenReplicas, ...others].slice(0, process.snapshots?.plan.replicas ?? 0)
  }

  /** Picks the next replica by the sworm's placement, or by hashing if the placement is sticky or picks no node. */
  #pickNextReplica({ hosted }: LocalProcess, name: string, candidates: ReadonlyArray<Host>): Host {
    const picked: Candidate | undefined = hosted.placement.isSticky === true
      ? undefined
      : this.#core.nodeSelector.pick(hosted, name, candidates)
    return candidates.find((candidate) => candidate === picked) ?? rendezvous(hash32(name), candidates) ??
      candidates[0]!
  }

  #sendToReplicas(
    process: LocalProcess,
    replicas: ReadonlyArray<SectionId>,
    sending: SnapshotSending
  ): Effect.Effect<CommitOutcome> {
    const sendTo = (replica: SectionId) => this.#sendToReplica(process, replica, sending)
    return Effect.map(Effect.forEach(replicas, sendTo, { concurrency: "unbounded" }), worstOf)
  }

  #sendToReplica(process: LocalProcess, section: SectionId, sending: SnapshotSending): Effect.Effect<CommitOutcome> {
    if (this.#lacksRoom(process, section, sending.bytes)) {
      this.#room.noteWaiting(process)
      return Exit.succeed(FAILED)
    }
    const delivery: SnapshotDelivery = { process, section, bytes: sending.bytes }
    const answered = Fiberless.andThen(this.#sender.send(section, sending), this, this.#onReply, delivery)
    return Fiberless.orElse(answered, this, this.#onNoResponse, delivery)
  }

  #onReply(
    { outcome, promised }: ReplicaReply,
    { bytes, process, section }: SnapshotDelivery
  ): Effect.Effect<CommitOutcome> {
    if (outcome === "full") this.#noteFull(nodeOf(section), process, bytes)
    if (outcome === "promised") return Exit.succeed(this.#raiseEpoch(process, promised) ? FAILED : SUPERSEDED)
    return Exit.succeed(outcome === "superseded" ? SUPERSEDED : outcome === "kept" ? STORED : FAILED)
  }

  #onNoResponse(
    cause: Cause.Cause<NoResponse>,
    { bytes, process, section }: SnapshotDelivery
  ): Effect.Effect<CommitOutcome> {
    // A node with a lower `maxStateBytes` is healthy, and merely has no room for this snapshot.
    if (hasFailedAs(cause, "TooLarge")) this.#noteFull(nodeOf(section), process, bytes)
    else if (this.#core.parts.authority === undefined) this.#avoid(nodeOf(section))
    else this.#avoidWhileSilent(section)
    return Exit.succeed(FAILED)
  }

  #avoid(node: string): void {
    this.#avoidedNodes.set(node, { untilMs: this.#core.parts.nowMs() + SKIP_REPLICA_MS })
  }

  #noteFull(node: string, process: LocalProcess, bytes: number): void {
    this.#fullReplicas.noteRejected(node, process, bytes)
    this.#core.reports.warn(describeFullReplica(`"${node}" has no more room for snapshots of other nodes: it`))
  }

  #lacksRoom(process: LocalProcess, section: SectionId, bytes: number): boolean {
    return this.#fullReplicas.hasRejections() &&
      this.#fullReplicas.lacksRoom(
        nodeOf(section),
        process,
        bytes,
        this.#listedReplicas(process)?.includes(section) === true
      )
  }

  /**
   * Avoids a node until it responds to a probe, or is gone. A strict backend keeps an unreachable member for as long as
   * that member has its lease, and each snapshot that tried the node again would wait for its timeout.
   */
  #avoidWhileSilent(section: SectionId): void {
    const { fork, members, requests } = this.#core.parts
    const node = nodeOf(section)
    if (this.#avoidedNodes.get(node)?.untilMs === Infinity) return
    const avoided: AvoidedNode = { untilMs: Infinity }
    this.#avoidedNodes.set(node, avoided)
    const isCurrent = (): boolean => this.#avoidedNodes.get(node) === avoided
    fork(Effect.gen({ self: this }, function* () {
      while (isCurrent() && !members.isGone(section)) {
        yield* Effect.sleep(SKIP_REPLICA_MS)
        if (yield* Effect.isSuccess(requests.ask(node, Method.contact, undefined, REPLICA_TIMEOUT_MS))) break
      }
      if (isCurrent()) this.#avoidedNodes.delete(node)
      this.#addMissingReplicas()
    }))
  }

  /**
   * Raises the epoch of a running process above `promised`, the epoch below which a replica has promised a failover to
   * reject snapshots. Returns `false` if another node's instance outranks this one. A process that is being moved keeps
   * its epoch, because a higher epoch would invalidate the move while this node releases the process. The target node
   * replicates the process again.
   */
  #raiseEpoch(process: LocalProcess, promised: number): boolean {
    const { name, status, sworm } = process
    // A frozen process is skipped unless a call is running. With a running call, the process needs the new epoch: the
    // call may wait for this snapshot, and the move waits for the call.
    if (status === "closed" || (status === "frozen" && process.isFree)) return true
    const { directory, node } = this.#core.parts
    const claim = this.#core.names.claimOf(process)
    if (claim === undefined || directory.view(sworm, name).claims[0]?.section !== node.section) return false
    const epoch = Math.max(this.#core.names.nextEpoch(sworm, name), promised + 1)
    this.#core.names.apply(sworm, name, { _tag: "RaiseEpoch", epoch, isRunning: true })
    return true
  }

  #listedReplicas(process: LocalProcess): ReadonlyArray<SectionId> | undefined {
    return extrasOf(this.#core.names.claimOf(process) ?? {}).replicas?.nodes
  }

  #checkReplicas(process: LocalProcess): void {
    if (process.snapshots?.packed === undefined || process.snapshots.plan.replicas === 0) return
    const listedNodes = this.#listedReplicas(process)
    if (listedNodes !== undefined) {
      this.resendIfReplicasChanged(process, listedNodes, process.snapshots.packed.byteLength)
    }
  }

  /** Schedules another snapshot if `nodes` are no longer the replicas that the process should have. */
  resendIfReplicasChanged(process: LocalProcess, nodes: ReadonlyArray<SectionId>, bytes: number): void {
    if (areSameItems(nodes, this.replicasOf(process, bytes))) return
    process.snapshots?.expire()
    process.snapshots?.schedule(0)
  }
}

const worstOf = (outcomes: ReadonlyArray<CommitOutcome>): CommitOutcome =>
  outcomes.every((outcome) => outcome === STORED) ? STORED : outcomes.includes(SUPERSEDED) ? SUPERSEDED : FAILED
