/**
 * Begins and ends lives (`protocol/rules/lives.ts`), each with one transaction that writes the name's row and its
 * record. The store therefore decides whether a process exists. The claim and the tombstone are written afterwards, and
 * only notify the other nodes.
 *
 * Only cached processes with durable names have lives, and only in a store that has both rows and records.
 *
 * Failures:
 * - The response to a transaction is lost: the transaction is retried under the same id, which does no harm.
 * - The node is lost before it writes the claim: the next message wakes the process.
 * - The node is lost before it writes the tombstone: the failover finds the deletion in the store.
 * - A host has separate stores for rows and records, and so ends registrations by tombstones: no life begins until that
 *   host has gone.
 */
import { Effect, Exit, Schedule } from "effect"
import type { WrittenName } from "../../NameStore.ts"
import { sectionOf } from "../../membership/views.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { hasImage } from "../../process/unusedOptions.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { endedOf, hasEndedIn } from "../../protocol/rules/durableNames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { areEnded, hasLife, withLife, withoutLives } from "../../protocol/rules/lives.ts"
import { commitId, firstRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import { LIVES_KEY } from "../../protocol/wire/entries.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import type { StoredState } from "../snapshots/recall.ts"
import { commitEmpty, commitEnd, erase, MAX_READS } from "../snapshots/rowEnds.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { NamedProcess } from "../snapshots/storedAnswers.ts"
import type { StoreRequestFailure } from "../snapshots/storeRequests.ts"
import type { StoreSharing } from "../snapshots/storeSharing.ts"
import { type DurableNames, type RecordDraft, SETTLE_MS } from "./durableNames.ts"
import { indexesOf } from "../../model/hosted/indexes.ts"
import { bytesOf } from "../../process/image/packedState.ts"
import { possibleHosts } from "../snapshots/formerHolders.ts"
import { indexEntriesOf } from "../snapshots/indexEntries.ts"

/**
 * The result of beginning a life: its row, `"refused"` if the name has changed since it was read, or `"over"` if this
 * registration has already ended.
 */
export type Beginning = RowBase | "refused" | "over"

/**
 * The result of ending a life. `"over"` means that it had ended before. `"bound"` means that it continues, since the
 * store may still have its sends or senders.
 */
export type EndOfLife = "ended" | "over" | "bound"

type CommittedEnd = Effect.Effect<RowBase | "outdated" | undefined, StoreRequestFailure>

const RETRY_SCHEDULE = Schedule.exponential(50, 1.5)

export class Lives {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #sharing: StoreSharing
  readonly #rows: RowStore | undefined

  constructor(core: Core, durable: DurableNames, { rows, sharing }: Pick<SnapshotParts, "rows" | "sharing">) {
    this.#core = core
    this.#durable = durable
    this.#sharing = sharing
    this.#rows = rows
  }

  // ---- which names have lives

  get #hasStore(): boolean {
    return this.#durable.isIn(this.#rows?.transactions?.names)
  }

  /** Must be called before this node offers to host a sworm with durable names. */
  announce(): void {
    const { node, sections } = this.#core.parts
    if (this.#hasStore && !this.#hasAnnounced(node.section)) sections.write(LIVES_KEY, true)
  }

  #hasAnnounced(section: SectionId): boolean {
    return this.#core.parts.sections.replica.get(section, LIVES_KEY) === true
  }

  /** Whether a node ends the lives of a sworm by transactions. */
  areTransactionalOn(sworm: string, section: SectionId): boolean {
    return this.#hasAnnounced(section) && this.#core.parts.directory.storeOf(sworm, section) !== undefined
  }

  /** Whether a claim is that of a life which this node can end. */
  has(sworm: string, claim: Claim | undefined): boolean {
    return hasLife(claim) && this.#durable.storesNamesOf(sworm) && this.#hasStore
  }

  /** Whether a registration of this type gets a life now. */
  mayBegin(sworm: string, type: HostedType | undefined): boolean {
    if (type === undefined || !this.#durable.storesNamesOf(sworm) || !this.#hasStore) return false
    return hasImage(type) && this.#sharing.canCache(type) && this.areTransactionalOnAllHosts(sworm)
  }

  /** Whether this node is the home of a name on a strict backend, and a registration of this type gets a life now. */
  beginsHere(sworm: string, name: string, type: string): boolean {
    const { placing, parts: { authority, node, processes } } = this.#core
    const hosted = processes.hosted(sworm)
    // A sticky placement has no home, and may select another node each time.
    if (authority === undefined || hosted === undefined || hosted.placement.isSticky === true) return false
    return this.mayBegin(sworm, hosted.types.get(type)) && placing.target(hosted, name, type, node.id)?.id === node.id
  }

  /** Whether all hosts of a sworm begin and end lives by transactions. */
  areTransactionalOnAllHosts(sworm: string): boolean {
    return possibleHosts(this.#core, sworm).every((member) => this.areTransactionalOn(sworm, sectionOf(member)))
  }

  /**
   * Turns a registration without a life number into a life. Its process has just committed under `epoch`, so every
   * later life begins above that number. A claim that is being moved or merged is skipped, since it must stay as it was
   * offered.
   */
  convert(process: LocalProcess, epoch: number): void {
    const { names, operations } = this.#core
    const { name, sworm, type } = process
    const claim = this.mayBegin(sworm, type) ? names.claimOf(process) : undefined
    if (claim?.epoch !== epoch || hasLife(claim) || !process.isServing || operations.isUnderWay(sworm, name)) return
    const registrations = withLife(claim.registrations, epoch)
    names.apply(sworm, name, { _tag: "Rise", epoch, registrations, isRunning: true })
  }

  // ---- beginning

  /**
   * Begins the life of a claim, if the name is free, and its row is still the one from which the process has started.
   */
  readonly begin = Effect.fnUntraced({ self: this }, function* (
    this: Lives,
    process: LocalProcess,
    claim: Claim,
    stored: StoredState
  ): Effect.fn.Return<Beginning, StoreRequestFailure> {
    const [rows, { directory }] = [this.#rows!, this.#core.parts]
    const withRetries = this.#makeRetrier()
    const isContinued = stored.recalled !== undefined
    for (let base = stored.base, reads = 0; reads < MAX_READS; reads++) {
      const { after, known } = yield* withRetries(this.#draft(process))
      if (areEnded(withoutLives(claim.registrations), endedOf(known))) return "over"
      // The record's claim may already have a tombstone: without a life, the deletion reaches the record only later.
      const ended = known?.claim?.registrations ?? []
      const isNameFree = areEnded(ended, directory.view(process.sworm, process.name).tombed)
      if (!isNameFree || (known?.epoch ?? 0) >= claim.epoch) return "refused"
      let row: ProcessRow | undefined
      if (reads > 0 || isContinued) {
        row = yield* withRetries(rows.read(process, base.over))
        if ((row?.head.id ?? "") !== stored.base.head.id) return "refused"
        if (reads > 0) base = rows.baseOf(process, row, base.over)
      }
      const record = after({ claim, ended, endedEpoch: 0 })
      const firstBase = yield* withRetries(
        this.#commitFirst(process, claim, base, record, isContinued ? row : undefined)
      )
      if (firstBase === undefined) continue
      this.#durable.noteWritten(record, claim)
      return firstBase
    }
    return "refused"
  })

  /** Returns the transaction that begins a life, with an empty row or the state of `continued`. It is safe to retry. */
  #commitFirst(
    process: LocalProcess,
    claim: Claim,
    base: RowBase,
    record: WrittenName,
    continued: ProcessRow | undefined
  ): Effect.Effect<RowBase | undefined, StoreRequestFailure> {
    const [rows, { node, wallMs }] = [this.#rows!, this.#core.parts]
    const stamp = { holder: node.section, id: commitId(rows.newId(), 0), wallMs: wallMs() }
    const row = firstRow(base.head, continued, claim, stamp)
    if (continued === undefined) {
      return commitEmpty(rows, process, base, withFirstState(process, claim, row), { items: [], record })
    }
    return Effect.map(
      rows.commit(process, base, { snapshot: row, head: row.head, items: [], parts: [], unused: [], record }),
      (committed) => committed && rows.baseOf(process, { ...row, head: committed.head })
    )
  }

  /** Returns a function that retries failed requests. All retries share one deadline, `SETTLE_MS` from now. */
  #makeRetrier(): <A>(request: Effect.Effect<A, StoreRequestFailure>) => Effect.Effect<A, StoreRequestFailure> {
    const { nowMs } = this.#core.parts
    const untilMs = nowMs() + SETTLE_MS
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
   * Commits a deletion that an instance has decided on, over the row that it has read. Returns `undefined` if the store
   * has another row, and `"outdated"` if the record belongs to a later instance, whose lease may have been renewed
   * without a commit.
   */
  endOver(process: LocalProcess, claim: Claim, base: RowBase): CommittedEnd {
    return Effect.flatMap(this.#draft(process), (draft): CommittedEnd => {
      const { known } = draft
      if (hasEndedIn(known, claim.registrations)) return commitEnd(this.#core, this.#rows!, process, base, claim)
      if ((known?.epoch ?? 0) > claim.epoch) return Exit.succeed("outdated")
      return commitEnd(this.#core, this.#rows!, process, base, claim, recordAfterEnd(draft, claim))
    })
  }

  /**
   * Ends the life of a claim, whatever its current row is. With `isForced`, the life ends even if it may have sends.
   */
  end(process: NamedProcess, claim: Claim, isForced: boolean): Effect.Effect<EndOfLife, StoreRequestFailure> {
    const record = Effect.flatMap(this.#draft(process), (draft): Effect.Effect<WrittenName, EndOfLife> => {
      if (hasEndedIn(draft.known, claim.registrations)) return Exit.fail("over")
      const isBound = draft.known?.claim?.extras?.hasSends === true && !isForced
      return isBound ? Exit.fail("bound") : Exit.succeed(recordAfterEnd(draft, claim))
    })
    const { name, sworm } = process
    const base = this.#core.parts.processes.get(sworm, name)?.snapshots?.row.base
    return Effect.matchEffect(erase(this.#core, this.#rows!, process, claim, base, record), {
      onFailure: (failure) => {
        // The mark may be stale, or belong to an instance that this node doesn't know yet. Writing the claim resolves
        // both.
        if (failure === "bound") this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim)
        return typeof failure === "string" ? Exit.succeed(failure) : Exit.fail(failure)
      },
      onSuccess: (after) => Exit.succeed<EndOfLife>(after === undefined ? "over" : "ended")
    })
  }

  #draft({ name, sworm }: NamedProcess): Effect.Effect<RecordDraft, StoreRequestFailure> {
    return Effect.mapError(Effect.suspend(() => this.#durable.draft(sworm, name)), (detail) => ({ detail }))
  }
}

/** Puts the first state of an indexed process into the row with which its life begins. */
const withFirstState = (process: LocalProcess, { continuity }: Claim, row: ProcessRow): ProcessRow => {
  const { snapshots, type } = process
  if (snapshots?.packed === undefined || indexesOf(type).length === 0) return row
  const state = bytesOf(snapshots.packed)
  const head = { ...row.head, indexed: indexEntriesOf(process, type, state) }
  return { ...row, continuity, isComplete: true, type: type.name, state, head }
}

/**
 * Returns the record after the end of a life. It also ends the stored claim's registrations, which this instance may
 * lack.
 */
const recordAfterEnd = ({ after, known }: RecordDraft, { epoch, registrations }: Claim): WrittenName =>
  after({ claim: undefined, ended: [...known?.claim?.registrations ?? [], ...registrations], endedEpoch: epoch })
