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
import type { StoredName, WrittenName } from "../../model/rows/nameRecords.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import * as Rules from "../../protocol/rules/durableNames.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { areSameItems } from "../../util/areSameItems.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import type { RecentRecords } from "./recentRecords.ts"
import type { StoreAccess } from "./storeAccess.ts"

const MAX_BATCH = 1000
const RETRY_MIN_MS = 50
const RETRY_MAX_MS = 2000

/**
 * A name's record that the caller writes itself, in one transaction with the process's row. The caller must then call
 * `giveBack` with the outcome.
 */
export interface LentRecord {
  readonly record: WrittenName
  readonly giveBack: (isWritten: boolean) => void
}

/** A queued change of one name's record that has not been written to the store yet. */
interface UnwrittenName {
  readonly sworm: string
  readonly name: string
  write: Rules.NameWrite
  /** The outcomes that callers wait for. The first element belongs to the latest write. */
  outcomes: ReadonlyArray<Deferred.Deferred<Rules.WriteOutcome>>
  /** Whether `endedByForce` has already been called for this change. */
  isReported?: boolean | undefined
}

/** A queued write of a name, and the stored record that the write replaces. */
interface RecordReplacement {
  readonly pending: UnwrittenName
  stored: StoredName | undefined
  /** Whether the stored record was read for this write, instead of being taken from the cache. */
  readonly isRead: boolean
}

export interface NameWriterParts {
  /**
   * Is called before a deletion overwrites a record that has the flag `hasSends`, so that pending sends may be lost.
   * The call precedes the write, because the store's response, or this node, may be lost afterwards.
   */
  readonly endedByForce?: ((sworm: string, name: string, epoch: number) => void) | undefined
  /** Is called when a stored record keeps the flag `hasSends`, although the claim that was written lacks the flag. */
  readonly markPreserved?: ((sworm: string, name: string) => void) | undefined
  readonly access: StoreAccess
  readonly recent: RecentRecords
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /**
   * Is called if the store rejects this node's write, because another instance owns the record or the process was
   * deleted.
   */
  readonly refused: (
    sworm: string,
    name: string,
    outcome: Exclude<Rules.WriteOutcome, "written">,
    now: Rules.DurableName
  ) => void
}

/** Queues this node's writes to the store, writes them in batches, and retries them until they succeed. */
export class NameWriter {
  readonly #parts: NameWriterParts
  readonly #queuedWrites = new Map<string, UnwrittenName>()
  #currentBatch: Map<string, UnwrittenName> = new Map()
  /** The queued names whose write has failed. Batches skip these names until the pause before the retry is over. */
  readonly #pausedKeys = new Set<string>()
  /**
   * The names whose records a commit is writing in its own transaction (see `lend`), each with the write that was
   * queued at that time. Later writes of these names wait for the transaction's outcome.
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

  /**
   * Whether a commit may write this name's record in its own transaction. The record must be cached, and have a change
   * that isn't being written yet.
   */
  canLendRecord(sworm: string, name: string, isChanged: boolean): boolean {
    if (!isChanged && this.#queuedWrites.size === 0) return false
    const key = keyOf(sworm, name)
    const isBusy = this.#currentBatch.has(key) || this.#lentRecords.has(key) || this.#pausedKeys.has(key)
    return (isChanged || this.#queuedWrites.has(key)) && !isBusy && this.#parts.recent.has(sworm, name)
  }

  /**
   * Hands the write of a name's record to the caller, including any queued change. Returns `undefined` if the write
   * would not simply succeed, for example because another instance owns the record.
   */
  lend(sworm: string, name: string, ownWrite: Rules.NameWrite, finalClaim: Claim): LentRecord | undefined {
    if (!this.canLendRecord(sworm, name, true)) return undefined
    const { access, recent } = this.#parts
    const key = keyOf(sworm, name)
    const pending = this.#queuedWrites.get(key)
    const stored = recent.take(sworm, name)?.stored
    const known = stored && access.decode(stored)
    if (known === undefined || known === "undecodable") return undefined
    const write = {
      ...pending === undefined ? ownWrite : Rules.combineWrites(pending.write, ownWrite),
      claim: finalClaim,
      // The store accepts the transaction only from an instance that has the row.
      mayBeOutdated: false
    }
    const [after, outcome] = Rules.applyWrite(known, write)
    if (outcome !== "written" || after.forcedEndMs !== known.forcedEndMs) return undefined
    const record = recordOf({ sworm, name, write }, after, stored)
    this.#queuedWrites.delete(key)
    this.#lentRecords.set(key, pending)
    const giveBack = (isWritten: boolean): void => {
      this.#lentRecords.delete(key)
      if (isWritten) recent.note(sworm, name, record)
      if (pending !== undefined) isWritten ? completeWrite(pending, "written") : this.#requeue([pending])
      if (this.#queuedWrites.has(key)) this.#startWriting()
    }
    return { record, giveBack }
  }

  /** Writes the remaining names when the node shuts down, after its other fibers have ended. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.#isClosing = true
    this.#pausedKeys.clear()
    this.#requeue([...this.#currentBatch.values(), ...this.#lentRecords.values()].filter((item) => item !== undefined))
    this.#lentRecords.clear()
    return this.#writeAll
  })

  /** Queues unwritten names again. Each is combined with any later write of the same name. */
  #requeue(unwritten: Iterable<UnwrittenName>): void {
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
    this.#requeue(failed)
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
   * Writes a batch, and returns the names that couldn't be written. A batch whose write fails is halved and retried. If
   * even reading the records fails, the store is unavailable, so the batch is returned without halving.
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
   * Makes one attempt to write a batch of records. Returns the names whose records must be read again, since another
   * node may have replaced them.
   */
  #attempt(replacements: ReadonlyArray<RecordReplacement>): Effect.Effect<ReadonlyArray<UnwrittenName>, string> {
    const { access, endedByForce, markPreserved, recent, refused } = this.#parts
    return Effect.gen({ self: this }, function* () {
      const namesToReread = new Set<UnwrittenName>()
      const decisions = replacements.flatMap(({ isRead, pending, stored }) => {
        const known = stored === undefined ? undefined : access.decode(stored)
        if (known === "undecodable") {
          // An undecodable record is not overwritten: a later release has written it, so only that release can continue
          // the process.
          if (isRead) completeWrite(pending, "outdated")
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
        const record = stored !== undefined && Rules.isOnlyRelease(pending.write)
          ? { ...stored, revision: stored.revision + 1, owner: after.owner, hasSameKeys: true }
          : recordOf(pending, after, stored)
        const isChanged = stored === undefined || !isSameRecord(record, stored)
        // If the write would change nothing in a cached record, the record is read again. The cache may be stale, and
        // no conditional write would reveal that.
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
        // The name leaves the current batch before its caller is notified, because the caller resumes immediately, and
        // may call `lend` for the same name.
        if (outcome === "written") this.#currentBatch.delete(keyOf(pending.sworm, pending.name))
        completeWrite(pending, outcome)
        if (outcome !== "written") refused(pending.sworm, pending.name, outcome, after)
        else if (Rules.hasPreservedMark(after, pending.write)) markPreserved?.(pending.sworm, pending.name)
      }
      return [...namesToReread]
    })
  }

  /** Finds the records that a batch replaces. Those that aren't cached are read, with one request per sworm. */
  #withRecords(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<RecordReplacement>, string> {
    const { access, recent } = this.#parts
    const replacements = batch.map((pending): RecordReplacement => {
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

const completeWrite = ({ outcomes }: UnwrittenName, outcome: Rules.WriteOutcome): void => {
  for (const pendingOutcome of outcomes) Deferred.doneUnsafe(pendingOutcome, Exit.succeed(outcome))
}

const NONE: ReadonlyArray<string> = []

/** Builds the record to write to the store, with its indexed fields. */
export const recordOf = (
  { name, sworm, write: { atMs } }: Pick<UnwrittenName, "name" | "sworm"> & {
    readonly write: { readonly atMs: number }
  },
  after: Rules.DurableName,
  before: StoredName | undefined
): WrittenName => {
  const aliases = after.claim === undefined ? NONE : extrasOf(after.claim).aliases
  const groups = after.claim?.groups ?? NONE
  return {
    sworm,
    name,
    revision: (before?.revision ?? 0) + 1,
    data: Rules.encodeDurableName(after),
    aliases,
    groups,
    dueMs: after.claim && Rules.dueAt(after.claim, atMs),
    endedMs: after.claim === undefined ? atMs : undefined,
    owner: after.owner,
    hasSameKeys: before !== undefined && areSameItems(aliases, before.aliases) && areSameItems(groups, before.groups)
  }
}

/** Whether a record would be replaced by an equal one. */
const isSameRecord = ({ data, dueMs, owner }: StoredName, before: StoredName): boolean =>
  owner === before.owner && dueMs === before.dueMs && areSameItems(data, before.data)
