/**
 * Begins and ends lives (`protocol/rules/lives.ts`). A life is one registration of a durable name, until the process is
 * deleted. One transaction writes both the process's row and the name's record, so the store decides whether a process
 * exists. The registry's claim or tombstone is written afterwards, and only notifies the other nodes.
 *
 * Failures:
 * - The response to a transaction is lost: the transaction is retried under the same id, which does no harm.
 * - The node is lost before it writes the claim: the process sleeps, or fails over by its record (`orphanedNames.ts`).
 * - The node is lost before it writes the tombstone: the failover finds the deletion in the store.
 */
import { Effect, Exit, Schedule } from "effect"
import type { EndOfLife } from "../../kinds/kind.ts"
import type { StoredName, WrittenName } from "../../model/rows/nameRecords.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { FirstRecord } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import { bytesOf } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { claimToStore, endedRegistrationsOfRecord, recordProvesDeleted } from "../../protocol/rules/durableNames.ts"
import { haveRegistrationsEnded, isTransactional, overlap, withLife, withoutLives } from "../../protocol/rules/lives.ts"
import { commitId, firstRow, NO_HEAD, type ProcessRow } from "../../protocol/rules/rows.ts"
import { encodeRow } from "../../protocol/wire/rows.ts"
import { indexEntriesOf } from "../store/indexEntries.ts"
import { commitEmptyRow, erase, MAX_READS, writeDeletion } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import { erasingSpentKeys, spendKeys } from "../store/spentKeyItems.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { type DurableNames, type RecordDraft, STORE_WAIT_MS } from "./durableNames.ts"
import { recordOf } from "./nameWriter.ts"

/**
 * The result of storing a new life: the process's first row, `"refused"` if the name's stored data has changed since it
 * was read, or `"over"` if this registration has already been deleted.
 */
export type Beginning = RowBase | "refused" | "over"

/** The row that a registration replaces. `isContinued` means that the new process takes over the state in that row. */
export interface ReplacedRow {
  readonly base: RowBase
  readonly isContinued: boolean
  /** The record that this node has acquired. */
  readonly record: StoredName
}

/** A life that an acquisition stores before `init`, if the store has nothing for the name. */
export interface EarlyLife {
  readonly claim: Claim
  readonly first: FirstRecord
  readonly record: WrittenName
  readonly row: ProcessRow
}

const RETRY_SCHEDULE = Schedule.exponential(50, 1.5)

/** Registers and deletes durable processes with transactions in the store. Such a registration is called a life. */
export class Lives {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #rows: RowStore | undefined

  constructor(core: Core, durable: DurableNames, rows: RowStore | undefined) {
    this.#core = core
    this.#durable = durable
    this.#rows = rows
  }

  /**
   * Gives a life to a process that has come from a host without the store, so that the process never returns there. The
   * process has just committed under `epoch`, so every later life of the name gets a higher number. A process that is
   * being moved or merged is skipped, since its claim must stay as it was sent to the other node.
   */
  convert(process: LocalProcess, epoch: number): void {
    const { names, nameLocks } = this.#core
    const { name, sworm } = process
    const claim = names.claimOf(process)
    if (
      claim?.epoch !== epoch || isTransactional(claim) || !process.isServing || nameLocks.isLocked(sworm, name)
    ) return
    const registrations = withLife(claim.registrations, epoch)
    names.apply(sworm, name, { _tag: "RaiseEpoch", epoch, registrations, isRunning: true })
  }

  // ---- beginning

  /** Returns the record and the empty row with which an acquisition begins the life of `claim`. */
  early({ name, sworm }: NamedProcess, claim: Claim): EarlyLife {
    const { node: { section: holder }, wallMs } = this.#core.parts
    const atMs = wallMs()
    const after = { epoch: claim.epoch, holder, owner: holder, claim: claimToStore(claim, atMs), ended: [] }
    const record = recordOf({ sworm, name, write: { atMs } }, after, undefined)
    const id = commitId(this.#rows!.newId(), 0)
    const empty = firstRow(NO_HEAD, undefined, claim, { holder, id, wallMs: atMs })
    const row = { ...empty, head: { ...empty.head, version: 1 } }
    const first = { data: record.data, dueMs: record.dueMs, atMs, row: { id, data: encodeRow(row, row.head) } }
    return { claim, first, record, row }
  }

  /**
   * Stores a life after its first `init`, provided that this node still owns the name, and the stored row is still the one
   * from which the process has started. The record may have this life already, without what `init` has added.
   */
  readonly begin = Effect.fnUntraced({ self: this }, function* (
    this: Lives,
    process: LocalProcess,
    claim: Claim,
    stored: ReplacedRow
  ): Effect.fn.Return<Beginning, StoreRequestFailure> {
    const [rows, { directory, node }] = [this.#rows!, this.#core.parts]
    const withRetries = this.#makeRetrier()
    const { isContinued } = stored
    for (let base = stored.base, reads = 0; reads < MAX_READS; reads++) {
      const { after, known } = yield* withRetries(
        this.#readRecordDraft(process, reads === 0 ? stored.record : undefined)
      )
      if (haveRegistrationsEnded(withoutLives(claim.registrations), endedRegistrationsOfRecord(known))) return "over"
      // The name also counts as free if the registry shows that the stored registration has been deleted. The
      // record learns only later of a deletion by a host that keeps the sworm in memory.
      const isStored = overlap(known?.claim?.registrations ?? [], claim.registrations) && known!.epoch === claim.epoch
      const ended = isStored ? [] : known?.claim?.registrations ?? []
      const isNameFree = haveRegistrationsEnded(ended, directory.view(process.sworm, process.name).deletedIds)
      const isOutdated = known !== undefined &&
        (known.owner !== node.section || (!isStored && known.epoch >= claim.epoch))
      if (!isNameFree || isOutdated) return "refused"
      let row: ProcessRow | undefined
      if (reads > 0 || isContinued) {
        row = yield* withRetries(rows.read(process, base.over))
        if ((row?.head.id ?? "") !== stored.base.head.id) return "refused"
        if (reads > 0) base = rows.baseOf(process, row, base.over)
      }
      const record = after({ claim, ended, deletedEpoch: 0 })
      const firstBase = yield* withRetries(
        this.#commitRegistration(process, claim, base, record, isContinued ? row : undefined)
      )
      if (firstBase === undefined) continue
      this.#durable.rememberWrittenRecord(record, claim)
      return firstBase
    }
    return "refused"
  })

  /**
   * Returns the transaction that stores a new registration, with an empty row or with the state of the row `continued`.
   * The transaction is safe to retry.
   */
  #commitRegistration(
    process: LocalProcess,
    claim: Claim,
    base: RowBase,
    record: WrittenName,
    continued: ProcessRow | undefined
  ): Effect.Effect<RowBase | undefined, StoreRequestFailure> {
    const [rows, { node, wallMs }] = [this.#rows!, this.#core.parts]
    const stamp = { holder: node.section, id: commitId(rows.newId(), 0), wallMs: wallMs() }
    // The row of another life lists that life as ended, but this life's own first row must not.
    const before = overlap(base.head.registrations, claim.registrations)
      ? { ...base.head, registrations: [] }
      : base.head
    const row = firstRow(before, continued, claim, stamp)
    if (continued === undefined) {
      return commitEmptyRow(rows, process, base, withFirstState(process, claim, row), { items: [], record })
    }
    return Effect.map(
      rows.commit(process, base, { snapshot: row, head: row.head, items: [], parts: [], unused: [], record }),
      (committed) => committed && rows.baseOf(process, { ...row, head: committed.head })
    )
  }

  /** Returns a function that retries failed requests. All retries share one deadline, `STORE_WAIT_MS` from now. */
  #makeRetrier(): <A>(request: Effect.Effect<A, StoreRequestFailure>) => Effect.Effect<A, StoreRequestFailure> {
    const { nowMs } = this.#core.parts
    const untilMs = nowMs() + STORE_WAIT_MS
    const isRetryable = ({ isDamaged, refused }: StoreRequestFailure): boolean =>
      refused === undefined && isDamaged !== true && nowMs() < untilMs
    return (request) =>
      Effect.catchIf(
        request,
        isRetryable,
        () => Effect.retry(request, { while: isRetryable, schedule: RETRY_SCHEDULE })
      )
  }

  // ---- ending

  /**
   * Commits a deletion that an instance has decided on, provided that the store still has the row `base`. Returns
   * `undefined` if the store has another row. Returns `"outdated"` if the name's record belongs to a later instance,
   * whose lease may have been renewed without a commit.
   */
  readonly commitDeletionIfRowUnchanged = Effect.fnUntraced({ self: this }, function* (
    this: Lives,
    process: LocalProcess,
    claim: Claim,
    base: RowBase,
    spendsKeys: boolean
  ): Effect.fn.Return<RowBase | "outdated" | undefined, StoreRequestFailure> {
    const rows = this.#rows!
    const spent = spendsKeys ? yield* spendKeys(rows, process, base.head) : undefined
    const draft = yield* this.#readRecordDraft(process)
    if (recordProvesDeleted(draft.known, claim.registrations)) {
      return yield* writeDeletion(this.#core, rows, process, base, claim)
    }
    if ((draft.known?.epoch ?? 0) > claim.epoch) return "outdated"
    const [deletion, record] = [
      { ...claim, changeSpentKeys: spent && (() => spent) },
      recordAfterDeletion(draft, claim)
    ]
    return yield* writeDeletion(this.#core, rows, process, base, deletion, record, rows.servers.serverOf(process))
  })

  /**
   * Deletes the registration of `claim` with a transaction, whatever the process's stored row is. With `isForced`, the
   * process is deleted even if it may have pending sends.
   */
  end(process: NamedProcess, claim: Claim, isForced: boolean): Effect.Effect<EndOfLife, StoreRequestFailure> {
    const record = Effect.flatMap(this.#readRecordDraft(process), (draft): Effect.Effect<WrittenName, EndOfLife> => {
      if (recordProvesDeleted(draft.known, claim.registrations)) return Exit.fail("over")
      const mayHaveSends = draft.known?.claim?.extras?.hasSends === true && !isForced
      return mayHaveSends ? Exit.fail("bound") : Exit.succeed(recordAfterDeletion(draft, claim))
    })
    const { name, sworm } = process
    const base = this.#core.parts.processes.get(sworm, name)?.snapshots?.row?.base
    const deletion = { ...claim, changeSpentKeys: erasingSpentKeys }
    return Effect.matchEffect(erase(this.#core, this.#rows!, process, deletion, base, record), {
      onFailure: (failure) => {
        // If the record's `hasSends` flag has blocked the deletion, this node writes the record again. That write
        // clears a stale flag, or reveals an instance that this node doesn't know yet.
        if (failure === "bound") this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim)
        return typeof failure === "string" ? Exit.succeed(failure) : Exit.fail(failure)
      },
      onSuccess: (after) => Exit.succeed<EndOfLife>(after === undefined ? "over" : "ended")
    })
  }

  #readRecordDraft(
    { name, sworm }: NamedProcess,
    acquired?: StoredName
  ): Effect.Effect<RecordDraft, StoreRequestFailure> {
    return Effect.mapError(Effect.suspend(() => this.#durable.draft(sworm, name, acquired)), (detail) => ({ detail }))
  }
}

/** Adds the first state of a process to the row of its registration, if an index or a timer depends on that state. */
const withFirstState = (process: LocalProcess, { continuity }: Claim, row: ProcessRow): ProcessRow => {
  const { snapshots, type } = process
  if (snapshots?.packed === undefined) return row
  const state = bytesOf(snapshots.packed)
  const head = { ...row.head, indexed: indexEntriesOf(process, type, state) }
  return { ...row, continuity, isComplete: true, type: type.name, state, head }
}

/**
 * Returns the name's record as it is after the process is deleted. The registrations in the stored record are marked as
 * deleted, too, because this instance may not know them all.
 */
const recordAfterDeletion = ({ after, known }: RecordDraft, { epoch, registrations }: Claim): WrittenName =>
  after({ claim: undefined, ended: [...known?.claim?.registrations ?? [], ...registrations], deletedEpoch: epoch })
