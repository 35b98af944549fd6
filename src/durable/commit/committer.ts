/**
 * Defines the order of a durable commit: what is written before a snapshot counts as stored. Usually only the row has
 * to be written, and the other steps return immediately, so that the commit needs no fiber
 * (`util/effect/fiberless.ts`).
 */
import { Effect, Exit } from "effect"
import { listSnapshot, snapshotOfCommit } from "../../kinds/snapshots.ts"
import type { LogParts } from "../../model/hosted/selfInternals.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { SnapshotQueue } from "../../process/state/snapshotQueue.ts"
import {
  type CommitOutcome,
  type Committer,
  FAILED,
  type ItemAccess,
  type ProcessStore,
  STORED,
  SUPERSEDED,
  type TakenSnapshot
} from "../../process/state/storage.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import type { TimerList } from "../../protocol/rules/timers.ts"
import type { LateBound } from "../../util/lateBound.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { Lives } from "../names/lives.ts"
import { isInUse } from "../sends/rules.ts"
import { InstanceChecks } from "../store/instanceChecks.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { RecordWriter } from "./recordWriter.ts"
import { logPartsOfStore } from "./rowItems.ts"
import { changesRecordDueTime, storesTimersInRow } from "./rowTimers.ts"
import type { RowOutcome, RowWriter } from "./rowWriter.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

export interface CommitterParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly lives: Lives
  readonly rows: RowStore
  readonly records: RecordWriter
  readonly rowWriter: RowWriter
  readonly snapshotQueue: SnapshotQueue
  /** Records in a process's claim that the process uses sends, and returns whether that is stored. */
  readonly markSends: LateBound<(process: LocalProcess) => Effect.Effect<boolean>>
}

type CommitStep = Effect.Effect<CommitOutcome>

const storedStep: CommitStep = Effect.succeed(STORED)
const failedStep: CommitStep = Effect.succeed(FAILED)
const NO_REPLICAS: ReadonlyArray<never> = []

/** A snapshot whose commit has begun. */
interface CommitInProgress {
  readonly process: LocalProcess
  readonly taken: TakenSnapshot
}

/** A snapshot whose row is being written. */
interface PreparedCommit extends CommitInProgress {
  readonly claim: Claim
  readonly snapshot: Snapshot
  /** Whether the name's record is written in the same transaction as the process's row. */
  readonly withRecord: boolean
}

/** Commits the snapshots of this node's durable processes to their records and rows. */
export class RowCommitter implements Committer<LocalProcess>, ProcessStore<LocalProcess> {
  readonly store: ProcessStore<LocalProcess> = this
  readonly logParts: LogParts
  readonly hasDetailsInRows: boolean
  readonly #parts: CommitterParts
  readonly #instanceChecks: InstanceChecks

  constructor(parts: CommitterParts) {
    this.#parts = parts
    this.#instanceChecks = new InstanceChecks(parts.core, parts.rows)
    this.logParts = logPartsOfStore(parts.rows)
    this.hasDetailsInRows = parts.core.parts.authority === undefined
  }

  /** Step 1: if the process uses sends, records that in its claim, so that no deletion drops them unnoticed. */
  commit(process: LocalProcess, taken: TakenSnapshot): CommitStep {
    if (process.snapshots!.row!.status === "rejected") return Exit.succeed(SUPERSEDED)
    const commit: CommitInProgress = { process, taken }
    if (!isInUse(taken.image.ledger)) return this.#writeRecord(true, commit)
    return Fiberless.andThen(this.#parts.markSends.part(process), this, this.#writeRecord, commit)
  }

  /**
   * Step 2: writes the name's record, so that the process wakes in time for its timers and sends. Step 3 may write the
   * record together with the row instead.
   */
  #writeRecord(isSendsFlagSet: boolean, commit: CommitInProgress): CommitStep {
    const { process, taken } = commit
    const { records } = this.#parts
    if (!isSendsFlagSet) return failedStep
    if (records.isWrittenWithRow(process, taken)) return this.#writeRow(commit, true)
    return Fiberless.andThen(records.awaitRecordBeforeRow(process, taken), this, this.#afterRecord, commit)
  }

  #afterRecord(recordOutcome: CommitOutcome, commit: CommitInProgress): CommitStep {
    return recordOutcome === STORED ? this.#writeRow(commit, false) : Effect.succeed(recordOutcome)
  }

  /** Step 3: writes the row and its items, on the condition that the row is still the one that this instance knows. */
  #writeRow({ process, taken }: CommitInProgress, withRecord: boolean): CommitStep {
    const { core, records, rowWriter } = this.#parts
    const claim = core.names.claimOf(process)
    if (claim === undefined || taken.isVoid() || !this.mayCommit(process)) return failedStep
    const snapshot = snapshotOfCommit(core, process, claim, taken)
    const record = withRecord ? records.lend(process, claim, taken) : undefined
    if (withRecord && record === undefined) return this.commit(process, taken)
    const commit: PreparedCommit = { process, taken, claim, snapshot, withRecord }
    return Fiberless.andThen(rowWriter.write(process, snapshot, taken, record), this, this.#writeClaim, commit)
  }

  /**
   * Step 4: notes in the process's claim that a snapshot exists. The commit succeeds even if the claim has changed
   * meanwhile, since the row decides.
   */
  #writeClaim(written: RowOutcome, { claim, process, snapshot, taken, withRecord }: PreparedCommit): CommitStep {
    if (written === "without the record") return this.commit(process, taken)
    if (written !== STORED) return Effect.succeed(written)
    const { core, lives, records } = this.#parts
    if (withRecord) records.follow(process, claim, taken, () => listSnapshot(core, process, snapshot, NO_REPLICAS))
    else listSnapshot(core, process, snapshot, NO_REPLICAS)
    if (!isTransactional(claim)) lives.convert(process, claim.epoch)
    return storedStep
  }

  /**
   * Whether the quorum allows a commit. If the quorum was lost only because nodes have left gracefully, a process
   * may still store its last changes. Further turns are not committed, since their calls may have been rejected for
   * lack of a quorum.
   */
  mayCommit({ hosted, snapshots }: LocalProcess): boolean {
    const { quorum } = this.#parts.core
    return quorum.doLiveMembersFormQuorum(hosted) ||
      (!snapshots!.isCommitting && quorum.haveOtherMembersStopped(hosted))
  }

  get maxResponseBytes(): number {
    return Infinity
  }

  /** The waiting turns share one transaction, which must stay small. */
  maxWaitingTurns(mailboxCapacity: number): number {
    return mailboxCapacity
  }

  /** Each store has its own limit, and reports it when it rejects a commit. */
  whyTooLarge(): undefined {
    return undefined
  }

  schedule(process: LocalProcess, inMs: number): void {
    this.#parts.snapshotQueue.add(process, inMs)
  }

  itemsOf({ name, sworm }: LocalProcess): ItemAccess {
    const { core, rows } = this.#parts
    return {
      newId: () => rows.newId(),
      memory: core.parts.memory,
      cache: rows.cache,
      read: (query) => rows.requests.run(`read entries of "${name}"`, (store) => store.items(sworm, name, query))
    }
  }

  noteStoredTimers(process: LocalProcess, before: TimerList, after: TimerList): boolean {
    const { core: { names }, durable } = this.#parts
    const { name, sworm } = process
    if (!storesTimersInRow(names.entry(sworm, name)?.claim)) return false
    names.deferTimers(sworm, name, after)
    if (changesRecordDueTime(process, before, after)) durable.claimed(sworm, name, names.entry(sworm, name)?.claim)
    return true
  }

  awaitRecord(process: LocalProcess): CommitStep {
    return this.#parts.records.settled(process)
  }

  isOnCurrentServer(process: LocalProcess): boolean {
    return this.#parts.rows.servers.isCurrent(process)
  }

  get leaseTerm(): number | undefined {
    return this.#parts.core.quorum.readLeases.term
  }

  isInDoubt(process: LocalProcess): boolean {
    return this.#instanceChecks.isInDoubt(process)
  }

  checkUnchanged(process: LocalProcess, isShown: boolean): Effect.Effect<boolean> | undefined {
    const serverCheck = this.#parts.rows.servers.awaitCheck()
    const confirmation = isShown ? this.#instanceChecks.confirm(process) : undefined
    return serverCheck === undefined ? confirmation : Effect.andThen(serverCheck, confirmation ?? Exit.succeed(true))
  }

  writeDeletion(process: LocalProcess, spendsKeys: boolean): CommitStep {
    return this.#parts.rowWriter.end(process, spendsKeys)
  }
}
