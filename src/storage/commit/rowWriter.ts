/**
 * Writes the row of a process over the one that its copy has read, and carries out the verdict after a refusal
 * (`protocol/rules/rows.ts`). A commit whose answer was lost is recognized by its id when the next one is refused.
 */
import { Effect, Equal, Exit } from "effect"
import type { WrittenName } from "../../NameStore.ts"
import type { LentRecord } from "../names/nameWriter.ts"
import type { DurableParts } from "../names/parts.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { type CommitOutcome, FAILED, STORED, SUPERSEDED, type Taken } from "../../process/storage.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { areApart, areEnded, hasLife } from "../../protocol/rules/lives.ts"
import {
  aboveEpoch,
  amended,
  claimAfter,
  type ClaimDetails,
  detailsOf,
  fenceAgainst,
  isAmendment,
  isAmong,
  isEmptyRow,
  isOfRegistration,
  NO_HEAD,
  preconditionAfter,
  type ProcessRow,
  type RowVerdict,
  verdictOn
} from "../../protocol/rules/rows.ts"
import { afterReplacing, type Snapshot } from "../../protocol/rules/snapshots.ts"
import { endedOf } from "../../protocol/rules/durableNames.ts"
import { nameKey } from "../../protocol/wire/entries.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { commitEnd } from "../snapshots/rowEnds.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import { orMissing, type Unstored } from "../snapshots/storeRequests.ts"
import { noteSetback, startOver, wouldTear } from "./lostWrites.ts"
import type { RecordWriter, RefusedCopies } from "./recordWriter.ts"
import { resolutionOf } from "./resolution.ts"
import { divide, withdrawBlocks } from "./rowItems.ts"
import * as Plain from "../../util/plain.ts"
import { isDone } from "../../util/done.ts"
import { indexEntriesOf } from "../snapshots/indexEntries.ts"

/** Limit of refusals in one attempt. */
const MAX_REFUSALS = 6

export type RowWriterParts =
  & { readonly core: Core; readonly rows: RowStore; readonly records: RecordWriter }
  & Pick<DurableParts, "durable" | "lives">
  & Pick<SnapshotParts, "merger" | "sharing">
  & { readonly outdated: RefusedCopies }

/** `"without the record"`: either the row or the record was another, so they have to be written one after the other. */
type RowOutcome = CommitOutcome | "without the record"

const outcomeOf = ({ refused }: Unstored): Effect.Effect<CommitOutcome> =>
  Exit.succeed(refused === undefined ? FAILED : { _tag: "Refused", detail: refused })

const mayLapse = ({ hosted, spec }: LocalProcess, claim: Claim): boolean =>
  extrasOf(claim).leaseMs !== undefined || (spec.restart === "temporary" && hosted.names !== "durable")

export class RowWriter {
  readonly #parts: RowWriterParts

  constructor(parts: RowWriterParts) {
    this.#parts = parts
  }

  write(
    process: LocalProcess,
    snapshot: Snapshot,
    taken: Taken,
    lent: LentRecord | undefined
  ): Effect.Effect<RowOutcome> {
    const { timings } = this.#parts.core.parts
    const beganMs = timings.unblockedMs
    const attempt = (refusals: number): Effect.Effect<RowOutcome, Unstored> =>
      Plain.flatMap(this.#commit(process, snapshot, taken, lent?.record), (isCommitted) => {
        process.snapshots!.row.storeMs = Math.max(0, timings.unblockedMs - beganMs)
        if (isCommitted) return Exit.succeed(STORED)
        if (lent !== undefined) return Exit.succeed("without the record" as const)
        if (taken.isVoid() || refusals === MAX_REFUSALS) return Exit.succeed(FAILED)
        return Effect.flatMap(
          this.#afterRefusal(process, taken),
          (outcome) => outcome === undefined ? attempt(refusals + 1) : Exit.succeed(outcome)
        )
      })
    const written = Plain.catchCause(attempt(0), (cause) => Effect.catch(Exit.failCause(cause), outcomeOf))
    if (lent === undefined) return written
    return Effect.onExit(written, (exit) => Effect.sync(() => lent.giveBack(isDone(exit) && exit.value === STORED)))
  }

  #commit(
    process: LocalProcess,
    snapshot: Snapshot,
    taken: Taken,
    record?: WrittenName
  ): Effect.Effect<boolean, Unstored> {
    const { core, rows } = this.#parts
    const { ancestry, row: cursor, storage } = process.snapshots!
    const claim = core.names.claimOf(process)
    const base = claim === undefined || taken.isVoid() ? undefined : this.#baseFor(process, claim)
    if (claim === undefined || base === undefined) return Exit.succeed(false)
    const { orders } = cursor
    const { continuity } = snapshot
    const { collections, items, owned, parts, state, unused } = divide(rows, process, base, taken)
    const details = storage.storesOrders(process) ? this.#detailsOf(process, claim, base) : undefined
    const indexed = indexEntriesOf(process, process.type, state)
    const { registrations } = claim
    const head = { ...base.head, id: cursor.nextId(rows), registrations, details, collections, indexed }
    const after = afterReplacing(snapshot, process.type.implementation?.resolveConflict && base.snapshot)
    const change = { snapshot: { ...snapshot, after, state }, head, items, parts, unused, record }
    return Plain.flatMap(rows.commit(process, base, change), (committed) => {
      cursor.answered()
      if (committed === undefined) return Exit.succeed(false)
      cursor.fence = 0
      cursor.mayHaveEnded = false
      cursor.settle(orders)
      // a copy that has gone back meanwhile lacks this row
      if (!cursor.includes(head)) return Exit.succeed(true)
      if (after !== snapshot.after) ancestry.comesAfter(after, false)
      cursor.isReset = cursor.isAnew = false
      if (taken.image.lastWrite !== undefined) taken.image.lastWrite.before = "committed"
      if (collections.size > 0) rows.cache.advance(base.head, committed.head, items)
      const { blocks, expiry, logs } = owned
      const over = preconditionAfter(committed.head)
      const storedParts = committed.hasParts ? owned.parts : []
      cursor.advance({ over, head: committed.head, continuity, blocks, expiry, logs, parts: storedParts })
      return Exit.succeed(true)
    })
  }

  /** Returns `undefined` if the row has to be read first. */
  #baseFor({ snapshots, sworm }: LocalProcess, { epoch, registrations }: Claim): RowBase | undefined {
    const { rows, sharing } = this.#parts
    const cursor = snapshots!.row
    if (cursor.base === undefined || areEnded(registrations, cursor.base.head.ended)) return undefined
    if (rows.isFenced && !sharing.isShared(sworm)) {
      cursor.base = { ...cursor.base, over: aboveEpoch(cursor.base.over, epoch - 1) }
    }
    return cursor.base.over.fence === "due" ? undefined : cursor.base
  }

  #detailsOf({ name, snapshots, sworm }: LocalProcess, claim: Claim, { head: { details } }: RowBase): ClaimDetails {
    const isSame = snapshots!.isStoredInEpoch && details !== undefined && details.metadata === claim.metadata &&
      details.groups === claim.groups && details.aliases === extrasOf(claim).aliases
    const { replica } = this.#parts.core.parts.sections
    return isSame ? details : detailsOf(claim, replica.versionOf(replica.own, nameKey(sworm, name)))
  }

  /** Commits an end that this copy has decided from its image, as long as it `isDue`. */
  end(process: LocalProcess, isDue: () => boolean = () => true): Effect.Effect<CommitOutcome> {
    const { core, lives, records, rows } = this.#parts
    const snapshots = process.snapshots!
    const cursor = snapshots.row
    const ended = Effect.gen({ self: this }, function* () {
      const { otherChangedMs } = cursor
      if (!snapshots.storage.hasLife(process)) yield* records.writeBeforeEnd(process)
      for (let refusals = 0; refusals < MAX_REFUSALS && cursor.otherChangedMs === otherChangedMs; refusals++) {
        const claim = core.names.claimOf(process)
        if (claim === undefined || !isDue()) return FAILED
        const base = this.#baseFor(process, claim)
        const after = base &&
          (yield* lives.has(process.sworm, claim)
            ? lives.endOver(process, claim, base)
            : commitEnd(core, rows, process, base, claim))
        if (after === "outdated") return (yield* records.isOutdated(process)) ? SUPERSEDED : FAILED
        if (after !== undefined) cursor.base = after
        const outcome = after === undefined ? yield* this.#afterRefusal(process, undefined) : STORED
        if (outcome !== undefined) return outcome
      }
      return FAILED
    })
    return Effect.matchEffect(ended, {
      onFailure: (failure) => {
        cursor.mayHaveEnded = true
        snapshots.commitAgain()
        return outcomeOf(failure)
      },
      onSuccess: (outcome) => {
        if (outcome === SUPERSEDED) snapshots.commitAgain()
        return Exit.succeed(outcome)
      }
    })
  }

  /** Reads the row. Returns `undefined` if the copy may replace it. Without `taken` the copy is about to end. */
  readonly #afterRefusal = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    taken: Taken | undefined
  ): Effect.fn.Return<CommitOutcome | undefined, Unstored> {
    const { core, merger, outdated, rows, sharing } = this.#parts
    const cursor = process.snapshots!.row
    const { base: before, version } = cursor
    const over = cursor.fence > 0 ? aboveEpoch(before?.over ?? preconditionAfter(NO_HEAD), cursor.fence) : before?.over
    const row = yield* orMissing(rows.read(process, over))
    if (row !== undefined && cursor.base === before) noteSetback(this.#parts, process, row, version)
    const isUnchanged = before?.over.id === (row?.head.id ?? "")
    if (taken !== undefined && !isUnchanged) yield* withdrawBlocks(rows, process, taken, row)
    const verdict = yield* row === undefined ? this.#verdictOnMissing(process) : this.#verdictOn(process, row)
    const isLost = verdict === "replace" && taken !== undefined &&
      (yield* wouldTear(this.#parts, process, row, version))
    const claim = core.names.claimOf(process)
    if (verdict === undefined || claim === undefined || cursor.base !== before || taken?.isVoid() === true) {
      return FAILED
    }
    // an outdated copy yields only to a row of this one, and a busy one would win every race
    const isRace = row !== undefined && !isUnchanged && !isEmptyRow(row) && row.epoch < claim.epoch &&
      !cursor.includes(row.head)
    cursor.fence = isRace && row.holder !== core.parts.node.section ? fenceAgainst(row) : 0
    if (row === undefined || verdict === "replace") {
      const base = rows.baseOf(process, row, over)
      if (isLost) return yield* Effect.as(startOver(this.#parts, process, claim, base), SUPERSEDED)
      const isNews = row !== undefined && !isUnchanged && (isAmendment(row.head) || !cursor.includes(row.head))
      if (isNews && sharing.isCached(process)) this.#adopt(process, claim, row)
      return void cursor.advance(isUnchanged ? { ...before, over: base.over } : base)
    }
    cursor.base = undefined
    if (verdict === "take" || verdict === "merge") {
      // forked: it waits for the turn that waits for this outcome
      core.parts.fork(merger.reload(process, row, verdict))
    } else if (verdict === "yield") {
      const refused = yield* rows.requests.use.refusalNow
      if (refused !== undefined) return { _tag: "Refused", detail: refused }
      outdated.refusedByRow(process, row)
    } else if (taken === undefined) return STORED
    // The end may be a lapse, which a process that is not cached outlives once the sides of the split meet.
    else if (sharing.isCached(process) || !mayLapse(process, claim)) outdated.endedElsewhere(process)
    if (verdict !== "end" && cursor.orders.length > 0) yield* this.#amend(process, claim, row)
    return SUPERSEDED
  })

  /** A life has a row from its beginning. If that is gone, the record tells whether it was lost, or deleted after the end. */
  #verdictOnMissing(process: LocalProcess): Effect.Effect<"replace" | undefined> {
    if (!process.snapshots!.storage.hasLife(process)) return Exit.succeed("replace")
    return Effect.map(this.#parts.records.confirm(process), (outcome) => outcome === STORED ? "replace" : undefined)
  }

  /** Returns `undefined` if that can't be decided now. */
  readonly #verdictOn = Effect.fnUntraced({ self: this }, function* (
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
    // an end has erased the entries, even if later ends have pushed this registration off the row's list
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
    const isOwn = isOfRegistration(row, registrations) || row.continuity === claim.continuity ||
      isAmong(included, row.head)
    if (isOwn || verdict === "end" || verdict === "yield" || !durable.storesNamesOf(sworm)) return verdict
    // of two registrations, the record knows which one has the name
    const recorded = yield* records.confirm(process)
    if (recorded !== STORED) return recorded === SUPERSEDED ? "yield" : undefined
    if (hasLife(claim)) return "replace"
    const record = yield* Effect.orElseSucceed(durable.read(sworm, name), () => undefined)
    return record && (isOfRegistration(row, endedOf(record)) ? "replace" : verdict)
  })

  /** Applies the orders of an outdated copy to the row, so that they don't wait until that copy goes first. */
  readonly #amend = Effect.fnUntraced({ self: this }, function* (
    this: RowWriter,
    process: LocalProcess,
    claim: Claim,
    first: ProcessRow
  ): Effect.fn.Return<void, Unstored> {
    const { rows } = this.#parts
    const cursor = process.snapshots!.row
    const { orders } = cursor
    let row: ProcessRow | undefined = first
    for (let refusals = 0; refusals < MAX_REFUSALS; refusals++, row = yield* rows.read(process)) {
      if (row?.head.details === undefined || areApart(row.head.registrations, claim.registrations)) return
      const snapshot = amended(row, claim, orders, rows.newId())
      const change = { snapshot, head: snapshot.head, items: [], parts: [], unused: [] }
      if ((yield* rows.commit(process, rows.baseOf(process, row), change)) !== undefined) return cursor.settle(orders)
    }
  })

  /** Takes the orders that another copy has committed, from a row whose image this one doesn't need. */
  #adopt({ name, snapshots, sworm }: LocalProcess, claim: Claim, row: ProcessRow): void {
    const { names, parts } = this.#parts.core
    if (!isOfRegistration(row, claim.registrations)) return
    const { extras, groups, metadata } = claimAfter(row, claim, snapshots!.row.orders)
    snapshots!.row.otherChangedMs = parts.nowMs()
    names.apply(sworm, name, { _tag: "Change", change: { _tag: "Restore", groups, extras } })
    if (!Equal.equals(metadata, claim.metadata)) {
      names.apply(sworm, name, { _tag: "Change", change: { _tag: "Metadata", metadata } })
    }
  }
}
