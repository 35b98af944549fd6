/**
 * Writes a durable name's record as part of a commit. The record acts as the row's index: it has to wake the process
 * for its timers and sends, no matter when a node fails. If this node knows the stored record, one transaction
 * writes both. Otherwise, the record gets an early enough due time before the row is written, and is updated from the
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
  type TakenSnapshot
} from "../../process/state/storage.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { dueAt, isUnstored, LOST_REPLICAS } from "../../protocol/rules/durableNames.ts"
import { areSameTimers, type TimerList } from "../../protocol/rules/timers.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { LentRecord } from "../names/nameWriter.ts"
import { isInUse } from "../sends/rules.ts"
import { changesRecordDueTime, storesTimersInRow } from "./rowTimers.ts"

export interface RecordWriterParts {
  readonly core: Core
  readonly durable: DurableNames
}

const isRejected = ({ snapshots }: LocalProcess): boolean => snapshots!.row!.status === "rejected"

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

/** Writes a durable name's record as part of a commit, so that the process wakes in time. */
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
    const { core, durable } = this.#parts
    const { name, snapshots, sworm } = process
    if (!durable.storesNamesOf(sworm)) return false
    const claim = core.names.claimOf(process)
    if (claim === undefined || snapshots!.row!.base?.over.fence !== "none") return false
    if (taken.image.timerState?.isStopping === true) return false
    const before = extrasOf(claim).timers
    const after = timersOf(claim, taken)
    const isChanged = isUnstored(claim) ||
      (!areSameTimers(before, after) &&
        (changesRecordDueTime(process, before, after) || !storesTimersInRow(claim)))
    return durable.canLendRecord(sworm, name, isChanged)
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
  follow(process: LocalProcess, before: Claim, taken: TakenSnapshot, listSnapshot: () => unknown): void {
    const { core: { names, parts }, durable } = this.#parts
    if (names.claimOf(process) !== before || taken.isVoid()) return void listSnapshot()
    durable.runWithoutRecordWrites(process, () => {
      parts.owner.part.listTimers(process, timersOf(before, taken), true)
      listSnapshot()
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
    const isFirstRow = process.snapshots!.row!.base?.head.id === ""
    const isNeeded = dueMs < Infinity || isInUse(taken.image.ledger) || isFirstRow
    return isNeeded ? this.settled(process) : storedExit
  }

  /** Waits until the name's stored record matches the process's claim. */
  settled(process: LocalProcess): Effect.Effect<CommitOutcome> {
    const { durable } = this.#parts
    if (durable.isSettled && !isRejected(process)) return storedExit
    return Effect.matchEager(durable.settled(process.sworm, process.name, "store"), {
      onFailure: () => FAILED,
      onSuccess: (outcome) => outcome === "written" && !isRejected(process) ? STORED : SUPERSEDED
    })
  }

  /**
   * Writes the name's record again, and waits for the outcome. The write is repeated because the
   * store detects an outdated instance of a process only during a write. If this instance is already known to be
   * outdated, the result is `SUPERSEDED`, and nothing is written.
   */
  confirm(process: LocalProcess): Effect.Effect<CommitOutcome> {
    const { core, durable } = this.#parts
    const { name, sworm } = process
    if (isRejected(process)) return Exit.succeed(SUPERSEDED)
    durable.claimed(sworm, name, core.names.entry(sworm, name)?.claim)
    return this.settled(process)
  }
}
