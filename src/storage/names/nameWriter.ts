/**
 * Writes this node's durable names to the store in batches: all changes that are queued while one batch is written go
 * into the next. A record is read before it is replaced, unless it is cached (`recentRecords.ts`).
 * `protocol/rules/durableNames.ts` computes the new record.
 *
 * Failures:
 * - The store fails or doesn't respond: the names are retried with growing pauses until they are written. Other names
 *   don't wait for these pauses.
 * - The store rejects one record, and with it the batch: the batch is halved until the other records are written.
 * - Another node has written a record in between: the record is read again.
 * - Another instance of the process has a higher claim, or the registration has ended elsewhere: `refused` is called.
 */
import { Deferred, Effect, Exit } from "effect"
import * as Rules from "../../protocol/rules/durableNames.ts"
import { areEnded } from "../../protocol/rules/lives.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { StoredName, WrittenName } from "../../NameStore.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { RecentRecords } from "./recentRecords.ts"
import type { StoreAccess } from "./storeAccess.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { areSameItems } from "../../util/areSameItems.ts"
import { repeatWhile } from "../../util/loops.ts"

const MAX_BATCH = 1000
const RETRY_MIN_MS = 50
const RETRY_MAX_MS = 2000

/** After this delay, another node finishes the erasure of a row, unless the record shows by then that it is done. */
const ERASURE_TAKEOVER_MS = 10_000

/** A record whose write is left to the transaction of a row. The borrower must call `giveBack` with the outcome. */
export interface LentRecord {
  readonly record: WrittenName
  readonly giveBack: (isWritten: boolean) => void
}

/** The change of one name that is not written yet. */
interface UnwrittenName {
  readonly sworm: string
  readonly name: string
  write: Rules.NameWrite
  /** The outcomes that callers wait for. The first belongs to the latest write. */
  outcomes: ReadonlyArray<Deferred.Deferred<Rules.WriteOutcome>>
  /** Whether `endedByForce` was called for it. */
  isReported?: boolean | undefined
}

/** A write, and the record that it replaces. */
interface Replacement {
  readonly pending: UnwrittenName
  stored: StoredName | undefined
  /** Whether the record comes from a read for this write, instead of from the cache. */
  readonly isRead: boolean
}

export interface NameWriterParts {
  /**
   * Is called before a deletion overwrites a claim with the mark `hasSends`. It comes first because the response, or
   * this node, may be lost after the write.
   */
  readonly endedByForce?: ((sworm: string, name: string, epoch: number) => void) | undefined
  /** Is called when a record still has the mark `hasSends`, although the written claim lacks it. */
  readonly markPreserved?: ((sworm: string, name: string) => void) | undefined
  /** Whether the end of a claim leaves a row to be erased. */
  readonly hasRow?: ((sworm: string, claim: Claim) => boolean) | undefined
  readonly access: StoreAccess
  readonly recent: RecentRecords
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /** Is called if the store keeps a claim other than this node's. */
  readonly refused: (
    sworm: string,
    name: string,
    outcome: Exclude<Rules.WriteOutcome, "written">,
    now: Rules.DurableName
  ) => void
}

export class NameWriter {
  readonly #parts: NameWriterParts
  readonly #queuedWrites = new Map<string, UnwrittenName>()
  #currentBatch: Map<string, UnwrittenName> = new Map()
  /** The queued names whose write has failed. They are skipped until the pause is over. */
  readonly #pausedKeys = new Set<string>()
  /**
   * The names whose records are lent to a transaction, each with the write that was queued at that time. Later writes
   * wait for the transaction's outcome.
   */
  readonly #lentRecords = new Map<string, UnwrittenName | undefined>()
  #isBusy = false
  #isClosing = false
  #pauseMs = RETRY_MIN_MS

  constructor(parts: NameWriterParts) {
    this.#parts = parts
  }

  /** Number of names that are not written yet. */
  get size(): number {
    return this.#queuedWrites.size + this.#currentBatch.size + this.#lentRecords.size
  }

  put(sworm: string, name: string, write: Rules.NameWrite): void {
    const key = keyOf(sworm, name)
    const queuedWrite = this.#queuedWrites.get(key)
    if (queuedWrite === undefined) {
      this.#queuedWrites.set(key, { sworm, name, write, outcomes: [Deferred.makeUnsafe()] })
    } else queuedWrite.write = Rules.combineWrites(queuedWrite.write, write)
    this.#startWriting()
  }

  #startWriting(): void {
    if (this.#isBusy) return
    this.#isBusy = true
    this.#parts.fork(Effect.andThen(Effect.yieldNow, this.#writeAll))
  }

  /** Waits until all earlier writes of a name are durable. Returns `undefined` if they already are. */
  settled(sworm: string, name: string): Effect.Effect<Rules.WriteOutcome> | undefined {
    if (this.size === 0) return undefined
    const key = keyOf(sworm, name)
    const pending = this.#queuedWrites.get(key) ?? this.#currentBatch.get(key) ?? this.#lentRecords.get(key)
    return pending === undefined ? undefined : Deferred.await(pending.outcomes[0]!)
  }

  /** Whether the record is cached, and has a change that isn't being written yet. */
  canLend(sworm: string, name: string, isChanged: boolean): boolean {
    if (!isChanged && this.#queuedWrites.size === 0) return false
    const key = keyOf(sworm, name)
    const isBusy = this.#currentBatch.has(key) || this.#lentRecords.has(key) || this.#pausedKeys.has(key)
    return (isChanged || this.#queuedWrites.has(key)) && !isBusy && this.#parts.recent.has(sworm, name)
  }

  /**
   * Lends a record to the caller, who then writes it, including any queued change. Returns `undefined` if the write
   * would not simply succeed, for example because another instance owns the record.
   */
  lend(sworm: string, name: string, ownWrite: Rules.NameWrite, finalClaim: Claim): LentRecord | undefined {
    if (!this.canLend(sworm, name, true)) return undefined
    const { access, markPreserved, recent } = this.#parts
    const key = keyOf(sworm, name)
    const pending = this.#queuedWrites.get(key)
    const stored = recent.take(sworm, name)?.stored
    const known = stored && access.decode(stored)
    if (known === undefined || known === "undecodable" || Rules.isRival(known.claim, ownWrite.claim!)) return undefined
    const write = {
      ...pending === undefined ? ownWrite : Rules.combineWrites(pending.write, ownWrite),
      claim: finalClaim
    }
    const [after, outcome] = Rules.applyWrite(known, write)
    if (outcome !== "written" || after.forcedEndMs !== known.forcedEndMs) return undefined
    const record = recordOf({ sworm, name, write }, after, stored, false)
    this.#queuedWrites.delete(key)
    this.#lentRecords.set(key, pending)
    const giveBack = (isWritten: boolean): void => {
      this.#lentRecords.delete(key)
      if (isWritten) recent.note(sworm, name, record)
      if (isWritten && Rules.hasPreservedMark(after, write)) markPreserved?.(sworm, name)
      if (pending !== undefined) isWritten ? settle(pending, "written") : this.#putBack([pending])
      if (this.#queuedWrites.has(key)) this.#startWriting()
    }
    return { record, giveBack }
  }

  /** Writes the remaining names when the node shuts down, after its other fibers have ended. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.#isClosing = true
    this.#pausedKeys.clear()
    this.#putBack([...this.#currentBatch.values(), ...this.#lentRecords.values()].filter((item) => item !== undefined))
    this.#lentRecords.clear()
    return this.#writeAll
  })

  /** Queues unwritten names again. Each is combined with any later write of the same name. */
  #putBack(unwritten: Iterable<UnwrittenName>): void {
    for (const earlier of unwritten) {
      const key = keyOf(earlier.sworm, earlier.name)
      const later = this.#queuedWrites.get(key)
      if (later === undefined) this.#queuedWrites.set(key, earlier)
      else {
        later.write = Rules.combineWrites(earlier.write, later.write)
        later.isReported = earlier.isReported
        later.outcomes = [later.outcomes[0]!, ...earlier.outcomes]
      }
    }
  }

  readonly #writeAll = repeatWhile(
    () => this.#isBusy = (this.#currentBatch = this.#takeBatch()).size > 0,
    () => this.#writeBatch
  )

  #takeBatch(): Map<string, UnwrittenName> {
    const batch = new Map<string, UnwrittenName>()
    for (const [key, pending] of this.#queuedWrites) {
      if (this.#pausedKeys.has(key) || this.#lentRecords.has(key)) continue
      this.#queuedWrites.delete(key)
      if (batch.set(key, pending).size === MAX_BATCH) break
    }
    return batch
  }

  readonly #writeBatch = Effect.gen({ self: this }, function* () {
    const batch = [...this.#currentBatch.values()]
    const failed = yield* this.#write(batch)
    if (failed.length < batch.length) this.#pauseMs = RETRY_MIN_MS
    if (failed.length === 0) return
    this.#putBack(failed)
    this.#currentBatch = new Map()
    if (this.#isClosing) return yield* this.#pause
    if (this.#pausedKeys.size === 0) this.#parts.fork(Effect.map(this.#pause, () => this.#startWriting()))
    for (const { name, sworm } of failed) this.#pausedKeys.add(keyOf(sworm, name))
  })

  readonly #pause = Effect.map(Effect.suspend(() => Effect.sleep(this.#pauseMs)), () => {
    this.#pauseMs = Math.min(RETRY_MAX_MS, this.#pauseMs * 2)
    this.#pausedKeys.clear()
  })

  /**
   * Writes a batch, and returns the names that couldn't be written. If even the read fails, the store is unavailable,
   * so halving the batch wouldn't help.
   */
  #write(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<UnwrittenName>> {
    if (batch.length === 0) return Exit.succeed(batch)
    return Effect.gen({ self: this }, function* () {
      const replacements = yield* Effect.option(this.#withRecords(batch))
      if (replacements._tag === "None") return batch
      const namesToReread = yield* Effect.exit(this.#attempt(replacements.value))
      if (namesToReread._tag === "Success") return yield* this.#write(namesToReread.value)
      if (replacements.value.some(({ isRead }) => !isRead)) return yield* this.#write(batch)
      const half = batch.length >> 1
      if (half === 0) return batch
      return [...yield* this.#write(batch.slice(0, half)), ...yield* this.#write(batch.slice(half))]
    })
  }

  /**
   * Writes the records that it can, and returns the names whose records must be read again, since another node may have
   * replaced them.
   */
  #attempt(replacements: ReadonlyArray<Replacement>): Effect.Effect<ReadonlyArray<UnwrittenName>, string> {
    const { access, endedByForce, hasRow, markPreserved, recent, refused } = this.#parts
    return Effect.gen({ self: this }, function* () {
      const namesToReread = new Set<UnwrittenName>()
      const decisions = replacements.flatMap(({ isRead, pending, stored }) => {
        const known = stored === undefined ? undefined : access.decode(stored)
        if (known === "undecodable") {
          // A later release has written this record, so only that release can continue the process.
          if (isRead) settle(pending, "outdated")
          else namesToReread.add(pending)
          return []
        }
        const [after, outcome] = Rules.applyWrite(known, pending.write)
        const isForced = after.forcedEndMs !== undefined && after.forcedEndMs !== known?.forcedEndMs &&
          pending.write.dropsSenders !== true
        if (isForced && !isRead) {
          namesToReread.add(pending)
          return []
        }
        if (isForced && pending.isReported !== true) endedByForce?.(pending.sworm, pending.name, after.epoch)
        pending.isReported ||= isForced
        const hadRow = known?.claim === undefined
          ? stored?.dueMs !== undefined
          : hasRow?.(pending.sworm, known.claim) === true
        const record = recordOf(pending, after, stored, hadRow)
        const isChanged = stored === undefined || !isSameRecord(record, stored)
        // A cached record may be stale, and without a write only a read can confirm it.
        if (!isChanged && !isRead) namesToReread.add(pending)
        return [{ pending, after, outcome, isChanged, record }]
      })
      const changes = decisions.filter(({ isChanged }) => isChanged)
      const isWritten = changes.length === 0
        ? []
        : yield* access.use("write names", (store) => store.write(changes.map(({ record }) => record)))
      for (const [at, { pending, record }] of changes.entries()) {
        if (isWritten[at] === true) recent.note(record.sworm, record.name, record)
        else namesToReread.add(pending)
      }
      for (const { after, outcome, pending } of decisions) {
        if (namesToReread.has(pending)) continue
        // The name is removed first, because its caller resumes immediately, and may borrow the record.
        if (outcome === "written") this.#currentBatch.delete(keyOf(pending.sworm, pending.name))
        settle(pending, outcome)
        if (outcome !== "written") refused(pending.sworm, pending.name, outcome, after)
        else if (Rules.hasPreservedMark(after, pending.write)) markPreserved?.(pending.sworm, pending.name)
      }
      return [...namesToReread]
    })
  }

  /** Finds the records that a batch replaces. Those that aren't cached are read, with one request per sworm. */
  #withRecords(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<Replacement>, string> {
    const { access, recent } = this.#parts
    const replacements = batch.map((pending): Replacement => {
      const known = recent.take(pending.sworm, pending.name)
      return { pending, stored: known?.stored, isRead: known === undefined }
    })
    const uncached = replacements.filter(({ isRead }) => isRead)
    const read = Effect.forEach(new Set(uncached.map(({ pending }) => pending.sworm)), (sworm) => {
      const swormReplacements = uncached.filter(({ pending }) => pending.sworm === sworm)
      return Effect.map(
        access.use("read names", (store) => store.read(sworm, swormReplacements.map(({ pending }) => pending.name))),
        (found) => swormReplacements.forEach((item, at) => item.stored = found[at])
      )
    }, { discard: true })
    return Effect.as(read, replacements)
  }
}

const settle = ({ outcomes }: UnwrittenName, outcome: Rules.WriteOutcome): void => {
  for (const pendingOutcome of outcomes) Deferred.doneUnsafe(pendingOutcome, Exit.succeed(outcome))
}

const NONE: ReadonlyArray<string> = []

/**
 * Builds the record to store. The record of a deleted process stays due until its row is erased, so that it is found.
 */
export const recordOf = (
  { name, sworm, write: { atMs, erased } }: Pick<UnwrittenName, "name" | "sworm" | "write">,
  after: Rules.DurableName,
  before: StoredName | undefined,
  hadRow: boolean
): WrittenName => {
  const isErasing = after.claim === undefined && hadRow &&
    !areEnded(Rules.endOf(after).registrations.slice(-1), erased ?? NONE)
  const aliases = after.claim === undefined ? NONE : extrasOf(after.claim).aliases
  const groups = after.claim?.groups ?? NONE
  return {
    sworm,
    name,
    revision: (before?.revision ?? 0) + 1,
    data: Rules.encodeDurableName(after),
    aliases,
    groups,
    dueMs: isErasing
      ? Math.floor(after.ended.at(-1)!.atMs) + ERASURE_TAKEOVER_MS
      : after.claim && Rules.dueAt(after.claim, atMs),
    endedMs: after.claim === undefined && !isErasing ? atMs : undefined,
    hasSameKeys: before !== undefined && areSameItems(aliases, before.aliases) && areSameItems(groups, before.groups)
  }
}

/** Whether a record would be replaced by an equal one. */
const isSameRecord = ({ data, dueMs }: StoredName, before: StoredName): boolean =>
  dueMs === before.dueMs && areSameItems(data, before.data)
