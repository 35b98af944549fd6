/**
 * Writes the row of a process over the row that its instance has read, and carries out the verdict if the store rejects
 * the write (`protocol/rules/rows.ts`). A commit whose response was lost is recognized by its id when the next commit
 * is rejected.
 */
import { type Cause, Effect, Equal, Exit } from "effect"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import { hasFinalStop } from "../../process/image/formats.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type CommitOutcome, FAILED, STORED, SUPERSEDED, type TakenSnapshot } from "../../process/state/storage.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import {
  type ClaimDetails,
  detailsOf,
  isAmendment,
  isEmptyRow,
  type PendingChange,
  preconditionForNextCommit,
  type ProcessRow,
  type RowVerdict,
  sharesRegistration,
  verdictOn,
  withDetails
} from "../../protocol/rules/rows.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { nameKey } from "../../protocol/wire/entries.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import type { Lives } from "../names/lives.ts"
import type { LentRecord } from "../names/nameWriter.ts"
import { indexEntriesOf } from "../store/indexEntries.ts"
import type { Committed, RowChange, RowStore } from "../store/rowStore.ts"
import { spendKeys, type SpentKeysChange } from "../store/spentKeyItems.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { reportRollback, warnOfRewrite } from "../store/lostWriteReports.ts"
import { type FoundRow, mustGoBack } from "./lostWrites.ts"
import type { RecordWriter } from "./recordWriter.ts"
import type { RejectedInstances } from "./rejectedInstances.ts"
import { type SplitImage, splitImage } from "./rowItems.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

/** The maximum number of rejections before a commit fails. */
const MAX_REJECTIONS = 6

export interface RowWriterParts {
  readonly core: Core
  readonly rows: RowStore
  readonly lives: Lives
  readonly records: RecordWriter
  readonly rejected: RejectedInstances
}

/**
 * The outcome of writing a process's row. `"without the record"` means that the store has rejected a transaction with
 * both the row and the name's record, so the two have to be written one after the other.
 */
export type RowOutcome = CommitOutcome | "without the record"

/** One attempt to write a snapshot. */
interface RowAttempt {
  readonly process: LocalProcess
  readonly snapshot: Snapshot
  readonly taken: TakenSnapshot
  readonly lent: LentRecord | undefined
  /** When the first attempt began, on the clock that excludes stalls of the event loop. */
  readonly beganMs: number
  /** The number of earlier attempts that the store has rejected. */
  readonly rejectionCount: number
}

/** A row on its way to the store. */
interface SentRow {
  readonly attempt: RowAttempt
  readonly base: RowBase
  readonly change: RowChange
  readonly owned: SplitImage["owned"]
  /** The changes of groups, aliases and metadata that this row stores. */
  readonly pendingChanges: ReadonlyArray<PendingChange>
}

type RowStep = Effect.Effect<RowOutcome, StoreRequestFailure>

const storedExit = Exit.succeed(STORED)

const LOST_WRITES = "the store has lost earlier writes, and the process restarts from its stored state"
const OTHER_SERVER = "the store's server has changed during a send, and the process restarts from its stored state"

const withRecordWriteReported = (lent: LentRecord, written: Effect.Effect<RowOutcome>): Effect.Effect<RowOutcome> =>
  Effect.onExit(written, (exit) => Effect.sync(() => lent.giveBack(isSuccessExit(exit) && exit.value === STORED)))

/** Writes the rows of processes to the snapshot store with conditional writes, and handles rejected writes. */
export class RowWriter {
  readonly #parts: RowWriterParts

  constructor(parts: RowWriterParts) {
    this.#parts = parts
  }

  write(
    process: LocalProcess,
    snapshot: Snapshot,
    taken: TakenSnapshot,
    lent: LentRecord | undefined
  ): Effect.Effect<RowOutcome> {
    const beganMs = this.#parts.core.parts.timings.unblockedMs
    const firstAttempt = this.#attempt({ process, snapshot, taken, lent, beganMs, rejectionCount: 0 })
    const written = Fiberless.orElse(firstAttempt, this, this.#onCause, process)
    return lent === undefined ? written : withRecordWriteReported(lent, written)
  }

  #onCause(cause: Cause.Cause<StoreRequestFailure>, process: LocalProcess): Effect.Effect<RowOutcome> {
    return Effect.catch(Exit.failCause(cause), (failure) => this.#onFailure(process, failure))
  }

  /** A failed write is tried again, unless another cluster has taken the store. */
  #onFailure(process: LocalProcess, { refused }: StoreRequestFailure): Effect.Effect<CommitOutcome> {
    return refused === undefined
      ? Exit.succeed(FAILED)
      : Effect.as(this.#parts.rejected.restart(process, refused), SUPERSEDED)
  }

  #attempt(attempt: RowAttempt, spent?: SpentKeysChange): RowStep {
    const { lent, process, snapshot, taken } = attempt
    const { core, rows } = this.#parts
    const cursor = process.snapshots!.row!
    const claim = core.names.claimOf(process)
    const base = claim === undefined || taken.isVoid() ? undefined : this.#expectedStoredRow(process, claim)
    if (claim === undefined || base === undefined) return this.#onRejection(attempt)
    const server = rows.servers.serverOf(process)
    if (server === undefined && rows.servers.binds) {
      return Effect.andThen(rows.servers.current, () => this.#attempt(attempt))
    }
    if (cursor.spendsKeys && spent === undefined) {
      return Effect.flatMap(spendKeys(rows, process, base.head), (change) => this.#attempt(attempt, change))
    }
    const { pendingChanges } = cursor
    const { collections, items, owned, parts, state, unused } = splitImage(rows, process, base, taken)
    const details = core.parts.authority === undefined ? this.#detailsOf(process, claim, base) : undefined
    const indexed = indexEntriesOf(process, process.type, state)
    const { registrations } = claim
    const head = { ...base.head, id: cursor.nextId(rows), registrations, details, collections, indexed }
    const change = { snapshot: { ...snapshot, state }, head, items, parts, unused, record: lent?.record, server }
    if (spent !== undefined) {
      head.spent = spent.generations
      change.parts = [...parts, ...spent.items]
    }
    const sent: SentRow = { attempt, base, change, owned, pendingChanges }
    return Fiberless.andThen(rows.commit(process, base, change), this, this.#onCommitResponse, sent)
  }

  #onCommitResponse(committed: Committed | undefined, sent: SentRow): RowStep {
    const { attempt, change, pendingChanges } = sent
    const cursor = attempt.process.snapshots!.row!
    if (committed === undefined) return this.#onRejection(attempt)
    cursor.becomeLoaded()
    cursor.removeStoredClaimChanges(pendingChanges)
    // The committed row becomes the base of the next commit, unless the instance has been rolled back meanwhile, and so
    // lacks the row's state.
    if (cursor.includes(change.head)) this.#rememberCommittedRow(committed, sent)
    this.#recordStoreTime(attempt)
    return storedExit
  }

  /** Remembers a committed row as the row that the next conditional write expects in the store. */
  #rememberCommittedRow(
    committed: Committed,
    { attempt: { process, taken }, base, change, owned }: SentRow
  ): void {
    const cursor = process.snapshots!.row!
    const { head: { collections }, items, snapshot: { continuity } } = change
    cursor.isFromArgs = false
    if (taken.image.lastWrite !== undefined) taken.image.lastWrite.before = "committed"
    if (collections.size > 0) this.#parts.rows.cache.advance(base.head, committed.head, items)
    const { blocks, expiry, logs, parts } = owned
    const over = preconditionForNextCommit(committed.head)
    cursor.advance({ over, head: committed.head, continuity, blocks, expiry, logs, parts })
  }

  #onRejection(attempt: RowAttempt): RowStep {
    const { lent, process, rejectionCount, taken } = attempt
    this.#recordStoreTime(attempt)
    if (lent !== undefined) return Exit.succeed("without the record")
    if (taken.isVoid() || rejectionCount === MAX_REJECTIONS) return Exit.succeed(FAILED)
    return Effect.flatMap(
      this.#resolveRejection(process, taken),
      (outcome) =>
        outcome === undefined
          ? this.#attempt({ ...attempt, rejectionCount: rejectionCount + 1 })
          : Exit.succeed(outcome)
    )
  }

  #recordStoreTime({ beganMs, process }: RowAttempt): void {
    process.snapshots!.row!.storeMs = Math.max(0, this.#parts.core.parts.timings.unblockedMs - beganMs)
  }

  /**
   * Returns the row that the next conditional write expects in the store, or `undefined` if the row has to be read
   * first.
   */
  #expectedStoredRow({ snapshots }: LocalProcess, { registrations }: Claim): RowBase | undefined {
    const cursor = snapshots!.row!
    if (cursor.base === undefined || haveRegistrationsEnded(registrations, cursor.base.head.ended)) return undefined
    return cursor.base.over.fence === "due" ? undefined : cursor.base
  }

  #detailsOf({ name, snapshots, sworm }: LocalProcess, claim: Claim, { head: { details } }: RowBase): ClaimDetails {
    const areDetailsUnchanged = snapshots!.isStoredInEpoch && details !== undefined &&
      details.metadata === claim.metadata &&
      details.groups === claim.groups && details.aliases === extrasOf(claim).aliases
    const { replica } = this.#parts.core.parts.sections
    return areDetailsUnchanged ? details : detailsOf(claim, replica.versionOf(replica.own, nameKey(sworm, name)))
  }

  /**
   * Commits the deletion of a process, which this instance has decided on from its own state. A rejected write is
   * retried only while `isDue` returns `true`.
   */
  end(process: LocalProcess, spendsKeys: boolean, isDue: () => boolean = () => true): Effect.Effect<CommitOutcome> {
    const { core, lives, records } = this.#parts
    const snapshots = process.snapshots!
    const cursor = snapshots.row!
    const commitDeletion = Effect.gen({ self: this }, function* () {
      const { otherChangedMs } = cursor
      for (
        let rejectionCount = 0;
        rejectionCount < MAX_REJECTIONS && cursor.otherChangedMs === otherChangedMs;
        rejectionCount++
      ) {
        const claim = core.names.claimOf(process)
        if (claim === undefined || !isDue()) return FAILED
        const base = this.#expectedStoredRow(process, claim)
        const after = base && (yield* lives.commitDeletionIfRowUnchanged(process, claim, base, spendsKeys))
        if (after === "outdated") return (yield* records.confirm(process)) === SUPERSEDED ? SUPERSEDED : FAILED
        if (after !== undefined) cursor.becomeDeleted(after)
        const outcome = after === undefined ? yield* this.#resolveRejection(process, undefined) : STORED
        if (outcome !== undefined) return outcome
      }
      return FAILED
    })
    return Effect.catch(commitDeletion, (failure) => {
      cursor.becomeDeleting()
      snapshots.commitAgain()
      return this.#onFailure(process, failure)
    })
  }

  /**
   * Reads the stored row after a rejected commit, and carries out the verdict. Returns `undefined` if the instance may
   * overwrite the row. `taken` is `undefined` if the commit was a deletion.
   */
  readonly #resolveRejection = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    taken: TakenSnapshot | undefined
  ): Effect.fn.Return<CommitOutcome | undefined, StoreRequestFailure> {
    const { core, records, rejected, rows } = this.#parts
    const cursor = process.snapshots!.row!
    const { base: previous } = cursor
    // The server is asked first, so that the row is never older than that server.
    const server = rows.servers.binds ? yield* rows.servers.current : undefined
    const found = yield* this.#findRow(process)
    const { row } = found
    const currentClaim = (): Claim | undefined =>
      cursor.base === previous && taken?.isVoid() !== true ? core.names.claimOf(process) : undefined
    const claim = currentClaim()
    if (claim === undefined) return FAILED
    const verdict = verdictFor(process, claim, row)
    if (verdict === "end") {
      if (taken === undefined) return STORED
      rejected.deletedElsewhere(process)
      return SUPERSEDED
    }
    if (verdict === "restart") {
      const lockout = yield* rows.requests.use.freshLockoutReason
      yield* lockout === undefined ? rejected.onRowRejected(process, row!.holder) : rejected.restart(process, lockout)
      return SUPERSEDED
    }
    // If an unchanged row has rejected a commit, another instance has fenced the row, and may have the record.
    const isUnchanged = previous?.over.id === (row?.head.id ?? "")
    const recordOutcome = verdict === "ask the record" || isUnchanged ? yield* records.confirm(process) : STORED
    if (recordOutcome !== STORED) return recordOutcome
    // A deletion erases the entries of collections anyway, but the lost commits may have sent the process's money away.
    const mayGoBack = verdict !== "overwrite" && (taken !== undefined || rows.servers.hasSends)
    if (mayGoBack && (yield* mustGoBack(rows, process, found))) {
      reportRollback(core, process, row)
      return yield* Effect.as(rejected.restart(process, LOST_WRITES), SUPERSEDED)
    }
    if (verdict === "rewrite") warnOfRewrite(core, process)
    const latestClaim = currentClaim()
    if (latestClaim === undefined) return FAILED
    if (server !== undefined && server !== rows.servers.serverOf(process)) {
      if (process.owner.sends?.mayKnowMoreThanRow(process) === true) {
        return yield* Effect.as(rejected.restart(process, OTHER_SERVER), SUPERSEDED)
      }
      cursor.server = server
      if (isUnchanged && previous!.over.fence !== "due") return undefined
    }
    if (row !== undefined && !isUnchanged && isAmendment(row.head)) this.#adoptDetails(process, latestClaim, row)
    const base = rows.baseOf(process, row, previous?.over)
    cursor.advance(isUnchanged ? { ...previous, over: base.over } : base)
    return undefined
  })

  /** Reads the row of a running process. A damaged row counts as missing, since the instance has the state in memory. */
  #findRow(process: LocalProcess): Effect.Effect<FoundRow, StoreRequestFailure> {
    return Effect.matchEffect(this.#parts.rows.read(process, process.snapshots!.row!.base?.over), {
      onSuccess: (row) => Exit.succeed({ row, isDamaged: false }),
      onFailure: (failure) =>
        failure.isDamaged === true ? Exit.succeed({ row: undefined, isDamaged: true }) : Exit.fail(failure)
    })
  }

  /** Adopts the metadata, groups and aliases with which another instance has amended the row. */
  #adoptDetails({ name, snapshots, sworm }: LocalProcess, claim: Claim, row: ProcessRow): void {
    const { names, parts } = this.#parts.core
    if (row.head.details === undefined || !sharesRegistration(row, claim.registrations)) return
    const { extras, groups, metadata } = withDetails(claim, row.head.details, snapshots!.pendingChanges)
    snapshots!.row!.otherChangedMs = parts.nowMs()
    names.apply(sworm, name, { _tag: "Change", change: { _tag: "Restore", groups, extras } })
    if (!Equal.equals(metadata, claim.metadata)) {
      names.apply(sworm, name, { _tag: "Change", change: { _tag: "Metadata", metadata } })
    }
  }
}

const verdictFor = ({ snapshots }: LocalProcess, claim: Claim, row: ProcessRow | undefined): RowVerdict => {
  const { collections, included, version } = snapshots!.row!
  // A process with collections stops if a newer, empty row shows that a deletion has erased its entries. This also
  // holds if the row no longer lists the deleted registration, because later deletions have displaced it.
  const isErased = row !== undefined && isEmptyRow(row) && row.head.registrations.length === 0 &&
    row.head.version > version
  if (isErased && (collections?.size ?? 0) > 0) return "end"
  // A reset doesn't cancel a `stop`, because its caller may have received the response already.
  const isReset = snapshots!.isResetPending && row !== undefined && !hasFinalStop(row.state, claim.spec)
  return verdictOn(row, { ...claim, included, version, isReset })
}
