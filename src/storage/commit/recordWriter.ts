/**
 * Writes a durable name's record as part of a commit. The record acts as the row's index: it has to wake the process
 * for its timers and sends, no matter when a node fails. With transactions, the record and the row are written
 * together. Otherwise, the record gets an early enough due time before the row is written, and is updated from the
 * claim afterwards.
 */
import { Effect, Exit } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import {
  type CommitOutcome,
  dueMsOf,
  FAILED,
  STORED,
  SUPERSEDED,
  type TakenSnapshot,
  WAKE_AFTER_STOP_MS
} from "../../process/state/storage.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { dueAt, isUnstored, LOST_REPLICAS } from "../../protocol/rules/durableNames.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { isInUse } from "../../protocol/rules/sends.ts"
import { areSameTimers, type TimerList } from "../../protocol/rules/timers.ts"
import type { LentRecord } from "../names/nameWriter.ts"
import type { DurableParts } from "../names/wiring.ts"
import type { SnapshotParts } from "../snapshots/wiring.ts"
import { changesRecordDueTime, storesTimersInRow } from "./rowTimers.ts"

/** The instances whose writes a store has rejected. The supervisor tracks them in `supervisor/outdatedInstances.ts`. */
export interface RejectedInstances {
  has(process: LocalProcess): boolean
  onRowWriteRejected(process: LocalProcess, row: ProcessRow): void
  deletedElsewhere(process: LocalProcess): void
  drop(process: LocalProcess): void
}

export type RecordWriterParts =
  & { readonly core: Core }
  & Pick<DurableParts, "durable" | "lives">
  & Pick<SnapshotParts, "replication" | "rows">
  & { readonly outdated: RejectedInstances }

const storedExit = Exit.succeed(STORED)

const timersOf = (claim: Claim, { image }: TakenSnapshot): TimerList =>
  image.timerState?.timers ?? extrasOf(claim).timers

/**
 * Returns when the process has to run next, for a timer or for its deletion, or `Infinity` if the snapshot changes
 * neither. Also remembers that the store may contain this due time.
 */
const recordDueTime = (
  { image, snapshots }: LocalProcess,
  { image: { timerState }, takenMs }: TakenSnapshot
): number => {
  const dueMs = timerState === image.stored?.image.timerState ? Infinity : dueMsOf(timerState, takenMs)
  snapshots!.recordPossibleDueTime(dueMs)
  return dueMs
}

/** Writes a durable name's record to the name store as part of a commit, so that the process wakes in time. */
export class RecordWriter {
  readonly #parts: RecordWriterParts

  constructor(parts: RecordWriterParts) {
    this.#parts = parts
  }

  /**
   * Whether this commit changes the name's record, and can write the record in the same transaction as the process's
   * row.
   */
  isWrittenWithRow(process: LocalProcess, taken: TakenSnapshot): boolean {
    const { core, durable, lives, replication, rows } = this.#parts
    const { name, snapshots, sworm } = process
    if (!durable.usesStore(rows?.transactions?.names) || !durable.storesNamesOf(sworm) || !snapshots!.isAtomic) {
      return false
    }
    const claim = core.names.claimOf(process)
    if (claim === undefined || snapshots!.row.base?.over.fence !== "none") return false
    if (taken.image.timerState?.isStopping === true) return false
    const before = extrasOf(claim).timers
    const after = timersOf(claim, taken)
    const isChanged = isUnstored(claim) ||
      (!areSameTimers(before, after) &&
        (changesRecordDueTime(process, before, after) || !storesTimersInRow(lives, process)))
    return durable.canLendRecord(sworm, name, isChanged) && replication.replicasOf(process).length === 0
  }

  /**
   * Returns the name's record as it should be after the commit, for the transaction that writes the process's row.
   * Returns `undefined` if the record has to be read first.
   */
  lend(process: LocalProcess, claim: Claim, taken: TakenSnapshot): LentRecord | undefined {
    recordDueTime(process, taken)
    return this.#parts.durable.lend(process, claim, { timers: timersOf(claim, taken), replicas: LOST_REPLICAS })
  }

  /**
   * Updates the process's claim after the name's record was written together with the row. The update doesn't write the
   * record again.
   */
  follow(process: LocalProcess, before: Claim, taken: TakenSnapshot, listReplicas: () => boolean): boolean {
    const { core: { names, parts }, durable } = this.#parts
    if (names.claimOf(process) !== before || taken.isVoid()) return listReplicas()
    return durable.runWithoutRecordWrites(process, () => {
      parts.owner.part.listTimers(process, timersOf(before, taken), true)
      return listReplicas()
    })
  }

  /**
   * Waits until the name's record is stored, if the process's row must not be written before. That is the case if the
   * snapshot has new timers or uses sends, and for the first row of a registration.
   */
  awaitRecordBeforeRow(process: LocalProcess, taken: TakenSnapshot): Effect.Effect<CommitOutcome> {
    const { core, durable } = this.#parts
    const { name, sworm } = process
    const dueMs = recordDueTime(process, taken)
    const claim = durable.storesNamesOf(sworm) ? core.names.entry(sworm, name)?.claim : undefined
    if (claim === undefined) return storedExit
    // The name's record is written again only if the new due time is earlier than the recorded one. Otherwise, the
    // writes in flight are enough.
    if (dueMs < Infinity && dueMs < (dueAt(claim, core.parts.wallMs()) ?? Infinity)) durable.claimed(sworm, name, claim)
    const isFirstRow = isTransactional(claim)
      ? process.snapshots!.row.base?.head.id === ""
      : durable.mayHaveRival(sworm, claim)
    const isNeeded = dueMs < Infinity || isInUse(taken.image.ledger) || isFirstRow
    return isNeeded ? this.settled(process) : storedExit
  }

  /**
   * Makes the name's record due before the process's deletion is written to its row, so that another node finishes the
   * deletion after a crash.
   */
  writeBeforeDeletion(process: LocalProcess): Effect.Effect<unknown> {
    const claim = this.#parts.core.names.claimOf(process)
    if (claim === undefined || extrasOf(claim).leaseMs !== undefined) return Exit.void
    process.snapshots!.recordPossibleDueTime(process.wallMs() + WAKE_AFTER_STOP_MS)
    return this.confirm(process)
  }

  /** Waits until the name's record in the name store matches the process's claim. */
  settled(process: LocalProcess): Effect.Effect<CommitOutcome> {
    const { durable, outdated } = this.#parts
    if (!durable.storesNamesOf(process.sworm) || (durable.isSettled && !outdated.has(process))) return storedExit
    return Effect.matchEager(durable.settled(process.sworm, process.name, "store"), {
      onFailure: () => FAILED,
      onSuccess: (outcome) => outcome === "written" && !outdated.has(process) ? STORED : SUPERSEDED
    })
  }

  /**
   * Writes the name's record to the name store again, and waits for the outcome. The write is repeated because the name
   * store detects an outdated instance of a process only during a write. If this instance is already known to be
   * outdated, the result is `SUPERSEDED`, and nothing is written.
   */
  confirm(process: LocalProcess): Effect.Effect<CommitOutcome> {
    const { core, durable, outdated } = this.#parts
    const { name, sworm } = process
    if (outdated.has(process)) return Exit.succeed(SUPERSEDED)
    durable.claimed(sworm, name, core.names.entry(sworm, name)?.claim)
    return this.settled(process)
  }

  isOutdated(process: LocalProcess): Effect.Effect<boolean> {
    return Effect.mapEager(this.confirm(process), () => this.#parts.outdated.has(process))
  }
}
