/**
 * Writes the row of a process over the row that its instance has read, and carries out the verdict if the store rejects
 * the write (`protocol/rules/rows.ts`). A commit whose response was lost is recognized by its id when the next commit
 * is rejected.
 */
import { type Cause, Effect, Equal, Exit } from "effect"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type CommitOutcome, FAILED, STORED, SUPERSEDED, type TakenSnapshot } from "../../process/state/storage.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { endedRegistrationsOfRecord } from "../../protocol/rules/durableNames.ts"
import { areDifferentLives, haveRegistrationsEnded, isTransactional } from "../../protocol/rules/lives.ts"
import {
  amendedRow,
  type ClaimDetails,
  claimWithRowDetails,
  detailsOf,
  fencingVersionOfRow,
  isAmendment,
  isCommitInRanges,
  isEmptyRow,
  NO_HEAD,
  type PendingChange,
  preconditionForNextCommit,
  type ProcessRow,
  raiseVersionAboveEpoch,
  type RowVerdict,
  sharesRegistration,
  verdictOn
} from "../../protocol/rules/rows.ts"
import { mergedStatesOverRow, type Snapshot } from "../../protocol/rules/snapshots.ts"
import { nameKey } from "../../protocol/wire/entries.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"
import type { LentRecord } from "../names/nameWriter.ts"
import type { DurableParts } from "../names/wiring.ts"
import { indexEntriesOf } from "../snapshots/indexEntries.ts"
import { writeDeletion } from "../snapshots/rowDeletion.ts"
import type { Committed, RowChange, RowStore } from "../snapshots/rowStore.ts"
import { orMissing, type StoreRequestFailure } from "../snapshots/storeRequests.ts"
import type { SnapshotParts } from "../snapshots/wiring.ts"
import { resolutionOf } from "./conflictResolution.ts"
import { dropAfterLostWrites, handleOlderRow, wouldMismatchEntries } from "./lostWrites.ts"
import type { RecordWriter, RejectedInstances } from "./recordWriter.ts"
import { type SplitImage, splitImage, withdrawBlocks } from "./rowItems.ts"

/** The maximum number of rejections before a commit fails. */
const MAX_REJECTIONS = 6

export type RowWriterParts =
  & { readonly core: Core; readonly rows: RowStore; readonly records: RecordWriter }
  & Pick<DurableParts, "durable" | "lives">
  & Pick<SnapshotParts, "merger" | "sharing">
  & { readonly outdated: RejectedInstances }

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

const outcomeOf = ({ refused }: StoreRequestFailure): Effect.Effect<CommitOutcome> =>
  Exit.succeed(refused === undefined ? FAILED : { _tag: "Refused", detail: refused })

const outcomeOfCause = (cause: Cause.Cause<StoreRequestFailure>): Effect.Effect<RowOutcome> =>
  Effect.catch(Exit.failCause(cause), outcomeOf)

const withRecordWriteReported = (lent: LentRecord, written: Effect.Effect<RowOutcome>): Effect.Effect<RowOutcome> =>
  Effect.onExit(written, (exit) => Effect.sync(() => lent.giveBack(isSuccessExit(exit) && exit.value === STORED)))

const canExpire = ({ hosted, spec }: LocalProcess, claim: Claim): boolean =>
  extrasOf(claim).leaseMs !== undefined || (spec.restart === "temporary" && hosted.names !== "durable")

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
    const written = Fiberless.orElse(firstAttempt, undefined, outcomeOfCause, undefined)
    return lent === undefined ? written : withRecordWriteReported(lent, written)
  }

  #attempt(attempt: RowAttempt): RowStep {
    const { lent, process, snapshot, taken } = attempt
    const { core, rows } = this.#parts
    const { row: cursor, storage } = process.snapshots!
    const claim = core.names.claimOf(process)
    const base = claim === undefined || taken.isVoid() ? undefined : this.#expectedStoredRow(process, claim)
    if (claim === undefined || base === undefined) return this.#onRejection(attempt)
    const { pendingChanges } = cursor
    const { collections, items, owned, parts, state, unused } = splitImage(rows, process, base, taken)
    const details = storage.storesClaimChangesInRow(process) ? this.#detailsOf(process, claim, base) : undefined
    const indexed = indexEntriesOf(process, process.type, state)
    const { registrations } = claim
    const head = { ...base.head, id: cursor.nextId(rows), registrations, details, collections, indexed }
    const after = mergedStatesOverRow(snapshot, process.type.implementation?.resolveConflict && base.snapshot)
    const change = { snapshot: { ...snapshot, after, state }, head, items, parts, unused, record: lent?.record }
    const sent: SentRow = { attempt, base, change, owned, pendingChanges }
    return Fiberless.andThen(rows.commit(process, base, change), this, this.#onCommitResponse, sent)
  }

  #onCommitResponse(committed: Committed | undefined, sent: SentRow): RowStep {
    const { attempt, change, pendingChanges } = sent
    const cursor = attempt.process.snapshots!.row
    cursor.recordResponse()
    if (committed === undefined) return this.#onRejection(attempt)
    cursor.fence = 0
    cursor.mayBeDeleted = false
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
    { attempt: { process, snapshot, taken }, base, change, owned }: SentRow
  ): void {
    const { ancestry, row: cursor } = process.snapshots!
    const { head: { collections }, items, snapshot: { after, continuity } } = change
    if (after !== snapshot.after) ancestry.recordMerge(after, false)
    cursor.isReset = cursor.isFromArgs = false
    if (taken.image.lastWrite !== undefined) taken.image.lastWrite.before = "committed"
    if (collections.size > 0) this.#parts.rows.cache.advance(base.head, committed.head, items)
    const { blocks, expiry, logs } = owned
    const over = preconditionForNextCommit(committed.head)
    const parts = committed.hasParts ? owned.parts : []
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
    process.snapshots!.row.storeMs = Math.max(0, this.#parts.core.parts.timings.unblockedMs - beganMs)
  }

  /**
   * Returns the row that the next conditional write expects in the store, or `undefined` if the row has to be read
   * first.
   */
  #expectedStoredRow({ snapshots, sworm }: LocalProcess, { epoch, registrations }: Claim): RowBase | undefined {
    const { rows, sharing } = this.#parts
    const cursor = snapshots!.row
    if (cursor.base === undefined || haveRegistrationsEnded(registrations, cursor.base.head.ended)) return undefined
    if (rows.isFenced && !sharing.isShared(sworm)) {
      cursor.base = { ...cursor.base, over: raiseVersionAboveEpoch(cursor.base.over, epoch - 1) }
    }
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
  end(process: LocalProcess, isDue: () => boolean = () => true): Effect.Effect<CommitOutcome> {
    const { core, lives, records, rows } = this.#parts
    const snapshots = process.snapshots!
    const cursor = snapshots.row
    const commitDeletion = Effect.gen({ self: this }, function* () {
      const { otherChangedMs } = cursor
      if (!snapshots.storage.isTransactional(process)) yield* records.writeBeforeDeletion(process)
      for (
        let rejectionCount = 0;
        rejectionCount < MAX_REJECTIONS && cursor.otherChangedMs === otherChangedMs;
        rejectionCount++
      ) {
        const claim = core.names.claimOf(process)
        if (claim === undefined || !isDue()) return FAILED
        const base = this.#expectedStoredRow(process, claim)
        const after = base &&
          (yield* lives.has(process.sworm, claim)
            ? lives.commitDeletionIfRowUnchanged(process, claim, base)
            : writeDeletion(core, rows, process, base, claim))
        if (after === "outdated") return (yield* records.isOutdated(process)) ? SUPERSEDED : FAILED
        if (after !== undefined) cursor.base = after
        const outcome = after === undefined ? yield* this.#resolveRejection(process, undefined) : STORED
        if (outcome !== undefined) return outcome
      }
      return FAILED
    })
    return Effect.matchEffect(commitDeletion, {
      onFailure: (failure) => {
        cursor.mayBeDeleted = true
        snapshots.commitAgain()
        return outcomeOf(failure)
      },
      onSuccess: (outcome) => {
        if (outcome === SUPERSEDED) snapshots.commitAgain()
        return Exit.succeed(outcome)
      }
    })
  }

  /**
   * Reads the stored row after a rejected commit, decides what this instance must do about the row, and does that.
   * Returns `undefined` if the instance may overwrite the row. `taken` is `undefined` if the commit was a deletion.
   */
  readonly #resolveRejection = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    taken: TakenSnapshot | undefined
  ): Effect.fn.Return<CommitOutcome | undefined, StoreRequestFailure> {
    const { core, merger, outdated, rows, sharing } = this.#parts
    const cursor = process.snapshots!.row
    const { base: previousBase, version } = cursor
    const over = cursor.fence > 0
      ? raiseVersionAboveEpoch(previousBase?.over ?? preconditionForNextCommit(NO_HEAD), cursor.fence)
      : previousBase?.over
    const row = yield* orMissing(rows.read(process, over))
    if (row !== undefined && cursor.base === previousBase) handleOlderRow(this.#parts, process, row, version)
    const isUnchanged = previousBase?.over.id === (row?.head.id ?? "")
    if (taken !== undefined && !isUnchanged) yield* withdrawBlocks(rows, process, taken, row)
    const verdict = yield* row === undefined ? this.#decideOnMissingRow(process) : this.#decideOnStoredRow(process, row)
    const hasLostEntries = verdict === "replace" && taken !== undefined &&
      (yield* wouldMismatchEntries(this.#parts, process, row, version))
    const claim = core.names.claimOf(process)
    if (verdict === undefined || claim === undefined || cursor.base !== previousBase || taken?.isVoid() === true) {
      return FAILED
    }
    // If an outdated instance on another node has written the row, the next read fences that instance out. The outdated
    // instance gives up only after it has seen a row of this instance, and could otherwise win every race to write.
    const isWriteRace = row !== undefined && !isUnchanged && !isEmptyRow(row) && row.epoch < claim.epoch &&
      !cursor.includes(row.head)
    cursor.fence = isWriteRace && row.holder !== core.parts.node.section ? fencingVersionOfRow(row) : 0
    if (row === undefined || verdict === "replace") {
      const base = rows.baseOf(process, row, over)
      if (hasLostEntries) return yield* Effect.as(dropAfterLostWrites(this.#parts, process, claim, base), SUPERSEDED)
      const hasChangeByOtherInstance = row !== undefined && !isUnchanged &&
        (isAmendment(row.head) || !cursor.includes(row.head))
      if (hasChangeByOtherInstance && sharing.isStoreBacked(process)) this.#adoptStoredClaimDetails(process, claim, row)
      return void cursor.advance(isUnchanged ? { ...previousBase, over: base.over } : base)
    }
    cursor.base = undefined
    if (verdict === "take" || verdict === "merge") {
      // The reload is forked to avoid a deadlock: the reload waits for the current turn, which waits for the outcome of
      // this commit.
      core.parts.fork(merger.reload(process, row, verdict))
    } else if (verdict === "yield") {
      const refused = yield* rows.requests.use.freshLockoutReason
      if (refused !== undefined) return { _tag: "Refused", detail: refused }
      outdated.onRowWriteRejected(process, row)
    } else if (taken === undefined) return STORED
    // The row says that the process was deleted, so this instance stops. The exception is a registration that may only
    // have expired, for example with its lease: unless the process is store-backed, it survives once the network
    // partition heals.
    else if (sharing.isStoreBacked(process) || !canExpire(process, claim)) outdated.deletedElsewhere(process)
    if (verdict !== "end" && cursor.pendingChanges.length > 0) {
      yield* this.#storePendingClaimChanges(process, claim, row)
    }
    return SUPERSEDED
  })

  /**
   * Decides what to do if the process's row is missing. A process with a life (`protocol/rules/lives.ts`) has a row
   * from its registration on, so the name's record has to show whether the row was lost, or removed after a deletion.
   */
  #decideOnMissingRow(process: LocalProcess): Effect.Effect<"replace" | undefined> {
    if (!process.snapshots!.storage.isTransactional(process)) return Exit.succeed("replace")
    return Effect.map(this.#parts.records.confirm(process), (outcome) => outcome === STORED ? "replace" : undefined)
  }

  /**
   * Decides what this instance does about the stored row after a rejected commit. Returns `undefined` if that can't be
   * decided now.
   */
  readonly #decideOnStoredRow = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    row: ProcessRow
  ): Effect.fn.Return<RowVerdict | undefined> {
    const { core, durable, records, sharing } = this.#parts
    const { name, snapshots, sworm, type } = process
    const claim = core.names.claimOf(process)
    if (claim === undefined) return undefined
    const { epoch, registrations } = claim
    const { collections, included, version } = snapshots!.row
    // A process with collections stops if a newer, empty row shows that a deletion has erased its entries. This also
    // holds if the row no longer lists the deleted registration, because later deletions have displaced it.
    const isErased = isEmptyRow(row) && row.head.registrations.length === 0 && row.head.version > version
    if (isErased && (collections?.size ?? 0) > 0) return "end"
    const resolution = resolutionOf(core, sharing, process, claim, row)
    const verdict = verdictOn(row, {
      epoch,
      holder: core.parts.node.section,
      type: type.name,
      registrations,
      included,
      resolution
    })
    const isOwnRow = sharesRegistration(row, registrations) || row.continuity === claim.continuity ||
      isCommitInRanges(included, row.head)
    if (isOwnRow || verdict === "end" || verdict === "yield" || !durable.storesNamesOf(sworm)) return verdict
    // The row belongs to another registration of the name, so the name's record in the name store decides which
    // registration is the valid one.
    const recordOutcome = yield* records.confirm(process)
    if (recordOutcome !== STORED) return recordOutcome === SUPERSEDED ? "yield" : undefined
    if (isTransactional(claim)) return "replace"
    const record = yield* Effect.orElseSucceed(durable.read(sworm, name), () => undefined)
    return record && (sharesRegistration(row, endedRegistrationsOfRecord(record)) ? "replace" : verdict)
  })

  /**
   * Applies an outdated instance's pending changes of groups, aliases and metadata to the stored row, so that these
   * changes needn't wait until that instance can commit.
   */
  readonly #storePendingClaimChanges = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    claim: Claim,
    firstRow: ProcessRow
  ): Effect.fn.Return<void, StoreRequestFailure> {
    const { rows } = this.#parts
    const cursor = process.snapshots!.row
    const { pendingChanges } = cursor
    let row: ProcessRow | undefined = firstRow
    for (let rejectionCount = 0; rejectionCount < MAX_REJECTIONS; rejectionCount++, row = yield* rows.read(process)) {
      if (row?.head.details === undefined || areDifferentLives(row.head.registrations, claim.registrations)) return
      const snapshot = amendedRow(row, claim, pendingChanges, rows.newId())
      const change = { snapshot, head: snapshot.head, items: [], parts: [], unused: [] }
      if ((yield* rows.commit(process, rows.baseOf(process, row), change)) !== undefined) {
        return cursor.removeStoredClaimChanges(pendingChanges)
      }
    }
  })

  /**
   * Adopts the metadata, groups and aliases that another instance has committed, from a row whose state this instance
   * is about to overwrite.
   */
  #adoptStoredClaimDetails({ name, snapshots, sworm }: LocalProcess, claim: Claim, row: ProcessRow): void {
    const { names, parts } = this.#parts.core
    if (!sharesRegistration(row, claim.registrations)) return
    const { extras, groups, metadata } = claimWithRowDetails(row, claim, snapshots!.row.pendingChanges)
    snapshots!.row.otherChangedMs = parts.nowMs()
    names.apply(sworm, name, { _tag: "Change", change: { _tag: "Restore", groups, extras } })
    if (!Equal.equals(metadata, claim.metadata)) {
      names.apply(sworm, name, { _tag: "Change", change: { _tag: "Metadata", metadata } })
    }
  }
}
