/** Commits the snapshots of processes in memory: first to their replicas, and then as a list of those in the claim. */
import * as Fiberless from "../util/effect/fiberless.ts"
import { type Effect, Exit } from "effect"
import { listSnapshot, snapshotOfCommit } from "../kinds/snapshots.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SnapshotQueue } from "../process/state/snapshotQueue.ts"
import { type CommitOutcome, type Committer, FAILED, STORED, type TakenSnapshot } from "../process/state/storage.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import type { SnapshotReplication } from "./replication.ts"

/**
 * The largest replicated state, as a multiple of `maxStateBytes`. A node accepts requests of twice that option, and a
 * snapshot also has to fit the remembered responses into its request.
 */
const MAX_STATE_RATIO = 1.5

const storedExit = Exit.succeed(STORED)
const failedExit = Exit.succeed(FAILED)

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

  constructor(core: Core, replication: SnapshotReplication, snapshotQueue: SnapshotQueue) {
    this.#core = core
    this.#replication = replication
    this.#snapshotQueue = snapshotQueue
  }

  commit(process: LocalProcess, taken: TakenSnapshot): Effect.Effect<CommitOutcome> {
    const claim = this.#core.names.claimOf(process)
    if (claim === undefined || taken.isVoid() || !this.mayCommit(process)) return failedExit
    const snapshot = snapshotOfCommit(this.#core, process, claim, taken)
    const bytes = taken.state.byteLength
    const replicas = this.#replication.replicasOf(process, bytes)
    const replicated = this.#replication.replicate(process, replicas, snapshot, taken)
    return Fiberless.andThen(replicated, this, this.#listReplicas, { process, snapshot, replicas, bytes })
  }

  #listReplicas(
    outcome: CommitOutcome,
    { bytes, process, replicas, snapshot }: SentSnapshot
  ): Effect.Effect<CommitOutcome> {
    if (outcome !== STORED) return Exit.succeed(outcome)
    if (!listSnapshot(this.#core, process, snapshot, replicas)) return failedExit
    this.#replication.resendIfReplicasChanged(process, replicas, bytes)
    return storedExit
  }

  /** A side of a network partition that has no quorum acknowledges nothing. */
  mayCommit({ hosted }: LocalProcess): boolean {
    return this.#core.quorum.doLiveMembersFormQuorum(hosted)
  }

  whyTooLarge(stateBytes: number): string | undefined {
    const { maxStateBytes } = this.#core.parts.options
    return stateBytes <= MAX_STATE_RATIO * maxStateBytes
      ? undefined
      : `its state takes ${stateBytes} bytes, too much for a replica with maxStateBytes of ${maxStateBytes}. ` +
        "Split the state, raise that option on all nodes, or give the type snapshot: false"
  }

  schedule(process: LocalProcess, inMs: number): void {
    this.#snapshotQueue.add(process, inMs)
  }
}
