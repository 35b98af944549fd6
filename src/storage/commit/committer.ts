/**
 * Defines the order of a commit: what is written where before a snapshot counts as stored. Usually only the row has to
 * be written, and the other steps return immediately, so that the commit needs no fiber (`util/effect/fiberless.ts`).
 */
import { Effect } from "effect"
import type { LogParts } from "../../model/hosted/selfInternals.ts"
import type { Core } from "../../node/core.ts"
import { encodeDedup } from "../../process/image/dedupTable.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { SnapshotQueue } from "../../process/state/snapshotQueue.ts"
import {
  type CommitOutcome,
  FAILED,
  type ItemAccess,
  type StorageOwner,
  STORED,
  type TakenSnapshot
} from "../../process/state/storage.ts"
import type { MovedCall } from "../../protocol/rules/calls.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import { isInUse } from "../../protocol/rules/sends.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"
import type { DurableParts } from "../names/wiring.ts"
import type { StoredSends } from "../sends/storedSends.ts"
import { callerWatermarksOfProcess } from "../snapshots/finalSnapshots.ts"
import { isStandalone, SECOND_PROGRAM_ADVICE } from "../snapshots/storeGuard.ts"
import type { SnapshotParts } from "../snapshots/wiring.ts"
import { RecordWriter, type RejectedInstances } from "./recordWriter.ts"
import { logPartsOfStore } from "./rowItems.ts"
import { type RowOutcome, RowWriter } from "./rowWriter.ts"

const EMPTY_STATE = new Uint8Array()
const NONE: ReadonlyArray<never> = []

export type CommitterParts =
  & { readonly core: Core; readonly sends: StoredSends }
  & Pick<DurableParts, "durable" | "lives">
  & Pick<SnapshotParts, "merger" | "replication" | "rows" | "sharing">
  & { readonly outdated: RejectedInstances; readonly snapshotQueue: SnapshotQueue }

type CommitStep = Effect.Effect<CommitOutcome>

const storedStep: CommitStep = Effect.succeed(STORED)
const failedStep: CommitStep = Effect.succeed(FAILED)

/** A snapshot whose commit has begun, before the name's record in the name store is written. */
interface CommitInProgress {
  readonly process: LocalProcess
  readonly taken: TakenSnapshot
}

/** A snapshot that is ready to be sent to the replicas and written to the process's row in the snapshot store. */
interface PreparedCommit extends CommitInProgress {
  readonly claim: Claim
  readonly snapshot: Snapshot
  readonly replicas: ReadonlyArray<SectionId>
  /** Whether the name's record is written in the same transaction as the process's row. */
  readonly withRecord: boolean
  /** Whether the process's row in the snapshot store is written before the snapshot is sent to the replicas. */
  readonly isRowFirst: boolean
}

/**
 * Returns the responses that a snapshot must store in addition to those in the node's deduplication table. These
 * responses are held back until this snapshot is stored, the process is deleted, or their handler has finished.
 */
const pendingReplies = (process: LocalProcess, { answered }: TakenSnapshot): ReadonlyArray<MovedCall> => {
  const deletionReply = process.existing.selfDeletion?.heldResponse
  const halfDone = process.isFree ? NONE : process.handlers.halfDone
  if (deletionReply === undefined && halfDone.length === 0) return answered
  return answered.concat(deletionReply ?? [], excludeCalls(halfDone, answered))
}

const excludeCalls = (calls: ReadonlyArray<MovedCall>, others: ReadonlyArray<MovedCall>): ReadonlyArray<MovedCall> =>
  calls.filter((call) => !others.some(({ caller, seq }) => caller === call.caller && seq === call.seq))

/** Commits the snapshots of this node's processes to the name store, the replicas and the snapshot store, in order. */
export class Committer implements StorageOwner<LocalProcess> {
  readonly hasStore: boolean
  readonly logParts: LogParts | undefined
  readonly #parts: CommitterParts
  readonly #recordWriter: RecordWriter
  readonly #rowWriter: RowWriter | undefined

  constructor(parts: CommitterParts) {
    const { rows } = parts
    this.#parts = parts
    this.#recordWriter = new RecordWriter(parts)
    this.#rowWriter = rows && new RowWriter({ ...parts, rows, records: this.#recordWriter })
    this.hasStore = rows !== undefined
    this.logParts = rows && logPartsOfStore(rows)
  }

  /**
   * Commits a snapshot. Step 1: if the process uses sends, records that in its claim, so that no node drops the sends.
   */
  commit(process: LocalProcess, taken: TakenSnapshot): CommitStep {
    const commit: CommitInProgress = { process, taken }
    if (!isInUse(taken.image.ledger)) return this.#writeRecord(true, commit)
    return Fiberless.andThen(this.#parts.sends.mark(process), this, this.#writeRecord, commit)
  }

  /**
   * Step 2: writes the name's record to the name store, so that the process wakes in time for its timers and sends. If
   * the store has transactions, step 4 may write the record together with the state instead.
   */
  #writeRecord(isSendsFlagSet: boolean, commit: CommitInProgress): CommitStep {
    const { process, taken } = commit
    if (!isSendsFlagSet) return failedStep
    if (this.#recordWriter.isWrittenWithRow(process, taken)) return this.#store(commit, true)
    return Fiberless.andThen(this.#recordWriter.awaitRecordBeforeRow(process, taken), this, this.#afterRecord, commit)
  }

  #afterRecord(recordOutcome: CommitOutcome, commit: CommitInProgress): CommitStep {
    return recordOutcome === STORED ? this.#store(commit, false) : Effect.succeed(recordOutcome)
  }

  #store({ process, taken }: CommitInProgress, withRecord: boolean): CommitStep {
    const { core, replication, rows } = this.#parts
    // A side of a network partition that has no quorum acknowledges nothing.
    const claim = core.names.claimOf(process)
    if (claim === undefined || taken.isVoid() || !this.mayCommit(process)) return failedStep
    const snapshot = this.#snapshotOf(process, claim, taken)
    const replicas = replication.replicasOf(process)
    // An instance that can merge conflicts writes its row before its replicas, unless this instance wrote the previous
    // row. The reason is that `mergedStatesOverRow` excludes unacknowledged turns from merges only for the row's
    // writer.
    const { isAtomic, row } = process.snapshots!
    const mergesConflicts = isAtomic && rows?.isFenced === true &&
      process.type.implementation?.resolveConflict !== undefined
    const isRowFirst = mergesConflicts && (row.base === undefined || !row.isWriterOf(row.base))
    const commit: PreparedCommit = { process, taken, claim, snapshot, replicas, withRecord, isRowFirst }
    return Fiberless.andThen(isRowFirst ? storedStep : this.#replicate(STORED, commit), this, this.#writeRow, commit)
  }

  /** Step 3: sends the snapshot to the replicas, if the process has any. */
  #replicate<Outcome extends RowOutcome>(
    previousOutcome: Outcome,
    { process, replicas, snapshot, taken }: PreparedCommit
  ): Effect.Effect<Outcome | CommitOutcome> {
    return previousOutcome === STORED
      ? this.#parts.replication.replicate(process, replicas, snapshot, taken)
      : Effect.succeed(previousOutcome)
  }

  /**
   * Step 4: writes the process's row and its items to the snapshot store, on the condition that the row is still the
   * one that this instance has read.
   */
  #writeRow(replicated: CommitOutcome, commit: PreparedCommit): CommitStep {
    if (replicated !== STORED) return Effect.succeed(replicated)
    const { claim, isRowFirst, process, snapshot, taken, withRecord } = commit
    const record = withRecord ? this.#recordWriter.lend(process, claim, taken) : undefined
    if (withRecord && record === undefined) return this.commit(process, taken)
    const write: Effect.Effect<RowOutcome> = this.#rowWriter?.write(process, snapshot, taken, record) ?? storedStep
    const written = isRowFirst ? Fiberless.andThen(write, this, this.#replicate<RowOutcome>, commit) : write
    return Fiberless.andThen(written, this, this.#writeClaim, commit)
  }

  /** Step 5: updates the process's claim, which tells a failover where the snapshots are. */
  #writeClaim(written: RowOutcome, commit: PreparedCommit): CommitStep {
    const { claim, process, taken, withRecord } = commit
    if (written === "without the record") return this.commit(process, taken)
    if (written !== STORED) return Effect.succeed(written)
    const { lives, sharing } = this.#parts
    const isListed = withRecord ? this.#updateClaimAfterRecord(commit) : this.#listReplicas(commit)
    if (!isTransactional(claim)) lives.convert(process, claim.epoch)
    // If the process is store-backed, the commit succeeds even if the claim wasn't updated. A rollback would leave the
    // state behind the collection entries that were just stored.
    return isListed || sharing.isStoreBacked(process) ? storedStep : failedStep
  }

  #updateClaimAfterRecord(commit: PreparedCommit): boolean {
    return this.#recordWriter.follow(commit.process, commit.claim, commit.taken, () => this.#listReplicas(commit))
  }

  #listReplicas({ process, replicas, snapshot }: PreparedCommit): boolean {
    return this.#parts.replication.list(process, snapshot, replicas)
  }

  /**
   * Whether the quorum allows a commit. If the quorum was lost only because nodes have left gracefully, a process
   * may still store its last changes. Further turns are not committed, since their calls may have been rejected for
   * lack of a quorum.
   */
  mayCommit(process: LocalProcess): boolean {
    const { quorum } = this.#parts.core
    if (quorum.doLiveMembersFormQuorum(process.hosted)) return true
    return this.hasStore && !process.snapshots!.isCommitting && quorum.haveOtherMembersStopped(process.hosted)
  }

  /** Builds a snapshot without its state, which is added only where the whole state is sent or stored. */
  #snapshotOf(process: LocalProcess, { continuity, epoch }: Claim, taken: TakenSnapshot): Snapshot {
    const { core } = this.#parts
    const { name, snapshots, sworm, type } = process
    const watermarks = callerWatermarksOfProcess(core, process)
    const answered = pendingReplies(process, taken)
    return {
      epoch,
      seq: taken.seq,
      holder: core.parts.node.section,
      after: snapshots!.ancestry.after,
      takenMs: taken.takenMs,
      continuity,
      isComplete: snapshots!.isAtomic,
      type: type.name,
      state: EMPTY_STATE,
      handled: encodeDedup(core.parts, sworm, name, process, { answered, watermarks, isForFailover: true })
    }
  }

  schedule(process: LocalProcess, inMs: number): void {
    this.#parts.snapshotQueue.add(process, inMs)
  }

  /**
   * Whether the process's row in the snapshot store also stores changes of groups, aliases and metadata. A strict
   * backend needs no such copy, because its database has the only claim.
   */
  storesClaimChangesInRow({ type }: LocalProcess): boolean {
    return this.#parts.core.parts.authority === undefined && this.#parts.sharing.canBeStoreBacked(type)
  }

  isStoreBacked(process: LocalProcess): boolean {
    return this.#parts.sharing.isStoreBacked(process)
  }

  isTransactional({ name, sworm, type }: LocalProcess): boolean {
    const { core, lives, sharing } = this.#parts
    return sharing.canBeStoreBacked(type) && lives.has(sworm, core.names.entry(sworm, name)?.claim)
  }

  writeDeletion(process: LocalProcess, isDue?: () => boolean): Effect.Effect<CommitOutcome> | undefined {
    return this.#parts.sharing.isStoreBacked(process) ? this.#rowWriter!.end(process, isDue) : undefined
  }

  itemsOf(process: LocalProcess): ItemAccess | undefined {
    const { rows, sharing } = this.#parts
    const transactions = rows?.transactions
    if (rows === undefined || transactions === undefined || !sharing.canBeStoreBacked(process.type)) return undefined
    const { name, sworm } = process
    return {
      isShared: sharing.canStoreEntries(process),
      newId: () => rows.newId(),
      memory: this.#parts.core.parts.memory,
      cache: rows.cache,
      read: (query) => rows.requests.run(`read entries of "${name}"`, () => transactions.items(sworm, name, query))
    }
  }

  awaitRecord(process: LocalProcess): Effect.Effect<CommitOutcome> {
    return this.#recordWriter.settled(process)
  }

  isOutdated(process: LocalProcess): Effect.Effect<boolean> {
    return this.#recordWriter.isOutdated(process)
  }

  get outdatedReason(): string {
    return isStandalone(this.#parts.core.parts)
      ? `another program that uses the same database has changed this process. ${SECOND_PROGRAM_ADVICE}`
      : "another instance behind a network partition owns this process"
  }
}
