/**
 * Commits the snapshots of processes in memory: first to their replicas, and then as a list of those in the claim.
 *
 * A failover trusts that list (`protocol/rules/missingStates.ts`). In a fenced sworm, a process therefore acknowledges a
 * change only once its list is confirmed. Otherwise a process on the losing side of a network partition could switch to a
 * replica of that side, while the other side continues from the former replica (`test/model/cutOffStates.ts`).
 *
 * The first snapshot of a process also waits until its claim is confirmed. The other side could otherwise register the
 * name again, and that snapshot would later replace the other side's state, because its lineage is older.
 */
import * as Fiberless from "../util/effect/fiberless.ts"
import { Effect, Exit } from "effect"
import { listSnapshot, snapshotOfCommit } from "../kinds/snapshots.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SnapshotQueue } from "../process/state/snapshotQueue.ts"
import { type CommitOutcome, type Committer, FAILED, STORED, type TakenSnapshot } from "../process/state/storage.ts"
import type { Replicas } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { differOnlyInShortTicks, type TimerList } from "../protocol/rules/timers.ts"
import { areSameItems } from "../util/areSameItems.ts"
import type { SnapshotReplication } from "./replication.ts"

/**
 * The largest replicated state, as a multiple of `maxStateBytes`. A node accepts requests of twice that option, and a
 * snapshot also has to fit the remembered responses into its request.
 */
const MAX_STATE_RATIO = 1.5
/** The room for the responses to remote calls, as a multiple of `maxStateBytes`. Those for idempotency keys take as much. */
const MAX_RESPONSES_RATIO = 0.25
/**
 * This many times `mailboxCapacity` turns may wait for the replicas. A quick handler needs no mailbox for a burst, which
 * must stay true although all turns of the burst end within one round trip.
 */
const WAITING_TURNS_RATIO = 64

const storedExit = Exit.succeed(STORED)
const failedExit = Exit.succeed(FAILED)

interface FirstSnapshot {
  readonly process: LocalProcess
  readonly taken: TakenSnapshot
}

interface SentSnapshot {
  readonly process: LocalProcess
  readonly snapshot: Snapshot
  readonly replicas: ReadonlyArray<SectionId>
  readonly bytes: number
}

/** Sends each snapshot of a process to its replicas. */
export class ReplicaCommitter implements Committer<LocalProcess> {
  readonly store = undefined
  readonly #core: Core
  readonly #replication: SnapshotReplication
  readonly #snapshotQueue: SnapshotQueue
  /** Invariant: every snapshot that a process has sent since its confirmed list has gone to the nodes of that list. */
  readonly #confirmedLists = new WeakMap<LocalProcess, Replicas>()

  constructor(core: Core, replication: SnapshotReplication, snapshotQueue: SnapshotQueue) {
    this.#core = core
    this.#replication = replication
    this.#snapshotQueue = snapshotQueue
  }

  commit(process: LocalProcess, taken: TakenSnapshot): Effect.Effect<CommitOutcome> {
    const { claimConfirmations, names } = this.#core
    const { hosted, name, sworm } = process
    const isFirst = !this.#confirmedLists.has(process) && names.extras(sworm, name)?.replicas === undefined
    if (!isFirst || !this.#needsConfirmation(process)) return this.#replicate(process, taken)
    return Fiberless.andThen(claimConfirmations.confirm(hosted, name), this, this.#replicateFirst, { process, taken })
  }

  #needsConfirmation({ hosted, isAtomic }: LocalProcess): boolean {
    return isAtomic && this.#core.quorum.needsCheck(hosted)
  }

  #replicateFirst(isConfirmed: boolean, { process, taken }: FirstSnapshot): Effect.Effect<CommitOutcome> {
    return isConfirmed ? this.#replicate(process, taken) : failedExit
  }

  #replicate(process: LocalProcess, taken: TakenSnapshot): Effect.Effect<CommitOutcome> {
    const claim = this.#core.names.claimOf(process)
    if (claim === undefined || taken.isVoid() || !this.mayCommit(process)) return failedExit
    const snapshot = snapshotOfCommit(this.#core, process, claim, taken)
    const bytes = taken.state.byteLength
    const replicas = this.#replication.replicasOf(process, bytes)
    // A node outside the list may keep this snapshot even if the commit fails. The list is then written again, so that a
    // failover recognizes that snapshot as outdated.
    const confirmedList = this.#confirmedLists.get(process)
    if (confirmedList !== undefined && !areSameItems(confirmedList.nodes, replicas)) {
      this.#confirmedLists.delete(process)
    }
    const replicated = this.#replication.replicate(process, replicas, snapshot, taken)
    return Fiberless.andThen(replicated, this, this.#listReplicas, { process, snapshot, replicas, bytes })
  }

  #listReplicas(outcome: CommitOutcome, sent: SentSnapshot): Effect.Effect<CommitOutcome> {
    if (outcome !== STORED) return Exit.succeed(outcome)
    const { process, replicas, snapshot } = sent
    const needsConfirmation = this.#needsConfirmation(process)
    const isUnconfirmed = needsConfirmation && !this.#confirmedLists.has(process)
    if (!listSnapshot(this.#core, process, snapshot, replicas, isUnconfirmed)) return failedExit
    return needsConfirmation ? this.#confirmList(sent) : this.#finish(sent)
  }

  #confirmList(sent: SentSnapshot): Effect.Effect<CommitOutcome> {
    const { claimConfirmations, names } = this.#core
    const { process, snapshot } = sent
    const { hosted, name } = process
    const list = names.claimOf(process)?.extras?.replicas
    if (list === undefined) return failedExit
    if (list.seq === this.#confirmedLists.get(process)?.seq) return this.#finish(sent)
    this.#confirmedLists.delete(process)
    return Effect.flatMap(claimConfirmations.confirm(hosted, name), (isConfirmed) => {
      if (!isConfirmed || names.claimOf(process)?.epoch !== snapshot.epoch) return failedExit
      this.#confirmedLists.set(process, list)
      return this.#finish(sent)
    })
  }

  #finish({ bytes, process, replicas }: SentSnapshot): Effect.Effect<CommitOutcome> {
    this.#replication.resendIfReplicasChanged(process, replicas, bytes)
    return storedExit
  }

  /** A side of a network partition that has no quorum acknowledges nothing. */
  mayCommit({ hosted }: LocalProcess): boolean {
    return this.#core.quorum.doLiveMembersFormQuorum(hosted)
  }

  get maxResponseBytes(): number {
    return MAX_RESPONSES_RATIO * this.#core.parts.options.maxStateBytes
  }

  maxWaitingTurns(mailboxCapacity: number): number {
    return WAITING_TURNS_RATIO * mailboxCapacity
  }

  whyTooLarge(stateBytes: number): string | undefined {
    const { maxStateBytes } = this.#core.parts.options
    return stateBytes <= MAX_STATE_RATIO * maxStateBytes
      ? undefined
      : `its state takes ${stateBytes} bytes, too much for a replica with maxStateBytes of ${maxStateBytes}. ` +
        "Split the state, raise that option on all nodes, or give the type snapshot: false"
  }

  /** A tick of a timer with a short period is only in the snapshot, since a claim goes to all nodes or to a database. */
  noteStoredTimers({ name, sworm }: LocalProcess, before: TimerList, after: TimerList): boolean {
    return differOnlyInShortTicks(before, after) && this.#core.names.deferTimers(sworm, name, after) !== undefined
  }

  schedule(process: LocalProcess, inMs: number): void {
    this.#snapshotQueue.add(process, inMs)
  }
}
