/**
 * Writes this node's durable names into the store, in batches: all that is noted while one batch is written goes into
 * the next. A record is read before it is replaced, unless it is recent (`recentRecords.ts`), and
 * `protocol/rules/durableNames.ts` decides what it becomes.
 *
 * Faults:
 * - The store fails or does not answer: the names are tried again, with growing pauses, until they are written.
 *   Other names don't wait for these pauses.
 * - The store refuses one record, and with it the batch: the batch is halved until the others are written.
 * - Another node has written a record in between: it is read again.
 * - Another copy of the process stands above this one, or the registration has ended elsewhere: `refused` is called.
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

/** When another node finishes the erasure of a row, if the record has not been told of it by then. */
const ERASE_MS = 10_000

/** A record that is written in the transaction of a row. */
export interface LentRecord {
  readonly record: WrittenName
  readonly giveBack: (isWritten: boolean) => void
}

/** The change of one name that is not written yet. */
interface UnwrittenName {
  readonly sworm: string
  readonly name: string
  write: Rules.NameWrite
  /** The first is that of its latest write. */
  outcomes: ReadonlyArray<Deferred.Deferred<Rules.WriteOutcome>>
  /** Whether `endedByForce` was called for it. */
  isReported?: boolean | undefined
}

/** A write, and the record that it replaces. */
interface Replacement {
  readonly pending: UnwrittenName
  stored: StoredName | undefined
  /** Whether the record was read for this write. */
  readonly isRead: boolean
}

export interface NameWriterParts {
  /** Called before an end is written over a claim with the mark `hasSends`: the answer, or this node, may be lost after it. */
  readonly endedByForce?: ((sworm: string, name: string, epoch: number) => void) | undefined
  /** Called when a record has kept the mark `hasSends`, which the written claim lacks. */
  readonly markPreserved?: ((sworm: string, name: string) => void) | undefined
  /** Whether the end of a claim leaves a row to be erased. */
  readonly hasRow?: ((sworm: string, claim: Claim) => boolean) | undefined
  readonly access: StoreAccess
  readonly recent: RecentRecords
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /** Called if the store keeps another claim than that of this node. */
  readonly refused: (
    sworm: string,
    name: string,
    outcome: Exclude<Rules.WriteOutcome, "written">,
    now: Rules.DurableName
  ) => void
}

export class NameWriter {
  readonly #parts: NameWriterParts
  readonly #waiting = new Map<string, UnwrittenName>()
  #writing: Map<string, UnwrittenName> = new Map()
  /** Waiting names whose write has failed, until the pause is over. */
  readonly #paused = new Set<string>()
  /** Names whose records are lent, with the writes that were waiting then. Later ones wait for the outcome. */
  readonly #lent = new Map<string, UnwrittenName | undefined>()
  #isBusy = false
  #isClosing = false
  #pauseMs = RETRY_MIN_MS

  constructor(parts: NameWriterParts) {
    this.#parts = parts
  }

  /** Number of names that are not written yet. */
  get size(): number {
    return this.#waiting.size + this.#writing.size + this.#lent.size
  }

  put(sworm: string, name: string, write: Rules.NameWrite): void {
    const key = keyOf(sworm, name)
    const before = this.#waiting.get(key)
    if (before === undefined) this.#waiting.set(key, { sworm, name, write, outcomes: [Deferred.makeUnsafe()] })
    else before.write = Rules.combineWrites(before.write, write)
    this.#begin()
  }

  #begin(): void {
    if (this.#isBusy) return
    this.#isBusy = true
    this.#parts.fork(Effect.andThen(Effect.yieldNow, this.#writeAll))
  }

  /** Waits until everything that was put of a name before is durable; `undefined` if that is so already. */
  settled(sworm: string, name: string): Effect.Effect<Rules.WriteOutcome> | undefined {
    if (this.size === 0) return undefined
    const key = keyOf(sworm, name)
    const pending = this.#waiting.get(key) ?? this.#writing.get(key) ?? this.#lent.get(key)
    return pending === undefined ? undefined : Deferred.await(pending.outcomes[0]!)
  }

  /** Whether the record is known, and has a change that is not on its way yet. */
  canLend(sworm: string, name: string, isChanged: boolean): boolean {
    if (!isChanged && this.#waiting.size === 0) return false
    const key = keyOf(sworm, name)
    const isBusy = this.#writing.has(key) || this.#lent.has(key) || this.#paused.has(key)
    return (isChanged || this.#waiting.has(key)) && !isBusy && this.#parts.recent.has(sworm, name)
  }

  /** Leaves a write to the caller, with the one that waits; `undefined` if the record would not simply take it. */
  lend(sworm: string, name: string, own: Rules.NameWrite, final: Claim): LentRecord | undefined {
    if (!this.canLend(sworm, name, true)) return undefined
    const { access, markPreserved, recent } = this.#parts
    const key = keyOf(sworm, name)
    const pending = this.#waiting.get(key)
    const stored = recent.take(sworm, name)?.stored
    const known = stored && access.decode(stored)
    if (known === undefined || known === "undecodable" || Rules.isRival(known.claim, own.claim!)) return undefined
    const write = { ...pending === undefined ? own : Rules.combineWrites(pending.write, own), claim: final }
    const [after, outcome] = Rules.applyWrite(known, write)
    if (outcome !== "written" || after.forcedEndMs !== known.forcedEndMs) return undefined
    const record = recordOf({ sworm, name, write }, after, stored, false)
    this.#waiting.delete(key)
    this.#lent.set(key, pending)
    const giveBack = (isWritten: boolean): void => {
      this.#lent.delete(key)
      if (isWritten) recent.note(sworm, name, record)
      if (isWritten && Rules.hasPreservedMark(after, write)) markPreserved?.(sworm, name)
      if (pending !== undefined) isWritten ? settle(pending, "written") : this.#putBack([pending])
      if (this.#waiting.has(key)) this.#begin()
    }
    return { record, giveBack }
  }

  /** Writes what is left when the node ends, and its other fibers have ended. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.#isClosing = true
    this.#paused.clear()
    this.#putBack([...this.#writing.values(), ...this.#lent.values()].filter((one) => one !== undefined))
    this.#lent.clear()
    return this.#writeAll
  })

  /** Queues names again that are not written, each before its later write. */
  #putBack(unwritten: Iterable<UnwrittenName>): void {
    for (const earlier of unwritten) {
      const key = keyOf(earlier.sworm, earlier.name)
      const later = this.#waiting.get(key)
      if (later === undefined) this.#waiting.set(key, earlier)
      else {
        later.write = Rules.combineWrites(earlier.write, later.write)
        later.isReported = earlier.isReported
        later.outcomes = [later.outcomes[0]!, ...earlier.outcomes]
      }
    }
  }

  readonly #writeAll = repeatWhile(() => this.#isBusy = (this.#writing = this.#take()).size > 0, () => this.#writeBatch)

  #take(): Map<string, UnwrittenName> {
    const some = new Map<string, UnwrittenName>()
    for (const [key, pending] of this.#waiting) {
      if (this.#paused.has(key) || this.#lent.has(key)) continue
      this.#waiting.delete(key)
      if (some.set(key, pending).size === MAX_BATCH) break
    }
    return some
  }

  readonly #writeBatch = Effect.gen({ self: this }, function* () {
    const batch = [...this.#writing.values()]
    const failed = yield* this.#write(batch)
    if (failed.length < batch.length) this.#pauseMs = RETRY_MIN_MS
    if (failed.length === 0) return
    this.#putBack(failed)
    this.#writing = new Map()
    if (this.#isClosing) return yield* this.#pause
    if (this.#paused.size === 0) this.#parts.fork(Effect.map(this.#pause, () => this.#begin()))
    for (const { name, sworm } of failed) this.#paused.add(keyOf(sworm, name))
  })

  readonly #pause = Effect.map(Effect.suspend(() => Effect.sleep(this.#pauseMs)), () => {
    this.#pauseMs = Math.min(RETRY_MAX_MS, this.#pauseMs * 2)
    this.#paused.clear()
  })

  /** Returns the names that it could not write. If they can't even be read, the store is away, and halves are no use. */
  #write(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<UnwrittenName>> {
    if (batch.length === 0) return Exit.succeed(batch)
    return Effect.gen({ self: this }, function* () {
      const replacements = yield* Effect.option(this.#withRecords(batch))
      if (replacements._tag === "None") return batch
      const unsure = yield* Effect.exit(this.#attempt(replacements.value))
      if (unsure._tag === "Success") return yield* this.#write(unsure.value)
      if (replacements.value.some(({ isRead }) => !isRead)) return yield* this.#write(batch)
      const half = batch.length >> 1
      if (half === 0) return batch
      return [...yield* this.#write(batch.slice(0, half)), ...yield* this.#write(batch.slice(half))]
    })
  }

  /** Writes what it can, and returns the names whose records have to be read: another node may have replaced them. */
  #attempt(replacements: ReadonlyArray<Replacement>): Effect.Effect<ReadonlyArray<UnwrittenName>, string> {
    const { access, endedByForce, hasRow, markPreserved, recent, refused } = this.#parts
    return Effect.gen({ self: this }, function* () {
      const unsure = new Set<UnwrittenName>()
      const decided = replacements.flatMap(({ isRead, pending, stored }) => {
        const known = stored === undefined ? undefined : access.decode(stored)
        if (known === "undecodable") {
          // a later release has written it, and is the one to continue the name
          if (isRead) settle(pending, "outdated")
          else unsure.add(pending)
          return []
        }
        const [after, outcome] = Rules.applyWrite(known, pending.write)
        const isForced = after.forcedEndMs !== undefined && after.forcedEndMs !== known?.forcedEndMs &&
          pending.write.dropsSenders !== true
        if (isForced && !isRead) {
          unsure.add(pending)
          return []
        }
        if (isForced && pending.isReported !== true) endedByForce?.(pending.sworm, pending.name, after.epoch)
        pending.isReported ||= isForced
        const hadRow = known?.claim === undefined
          ? stored?.dueMs !== undefined
          : hasRow?.(pending.sworm, known.claim) === true
        const record = recordOf(pending, after, stored, hadRow)
        const isChanged = stored === undefined || !isSame(record, stored)
        // only a write or a read confirms a recent record
        if (!isChanged && !isRead) unsure.add(pending)
        return [{ pending, after, outcome, isChanged, record }]
      })
      const changed = decided.filter(({ isChanged }) => isChanged)
      const isWritten = changed.length === 0
        ? []
        : yield* access.use("write names", (store) => store.write(changed.map(({ record }) => record)))
      for (const [at, { pending, record }] of changed.entries()) {
        if (isWritten[at] === true) recent.note(record.sworm, record.name, record)
        else unsure.add(pending)
      }
      for (const { after, outcome, pending } of decided) {
        if (unsure.has(pending)) continue
        // its caller goes on at once, and may borrow the record
        if (outcome === "written") this.#writing.delete(keyOf(pending.sworm, pending.name))
        settle(pending, outcome)
        if (outcome !== "written") refused(pending.sworm, pending.name, outcome, after)
        else if (Rules.hasPreservedMark(after, pending.write)) markPreserved?.(pending.sworm, pending.name)
      }
      return [...unsure]
    })
  }

  /** Finds the records that a batch replaces. Those that are not recent are read, by one request for each sworm. */
  #withRecords(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<Replacement>, string> {
    const { access, recent } = this.#parts
    const replacements = batch.map((pending): Replacement => {
      const known = recent.take(pending.sworm, pending.name)
      return { pending, stored: known?.stored, isRead: known === undefined }
    })
    const unknown = replacements.filter(({ isRead }) => isRead)
    const read = Effect.forEach(new Set(unknown.map(({ pending }) => pending.sworm)), (sworm) => {
      const some = unknown.filter(({ pending }) => pending.sworm === sworm)
      return Effect.map(
        access.use("read names", (store) => store.read(sworm, some.map(({ pending }) => pending.name))),
        (found) => some.forEach((one, at) => one.stored = found[at])
      )
    }, { discard: true })
    return Effect.as(read, replacements)
  }
}

const settle = ({ outcomes }: UnwrittenName, outcome: Rules.WriteOutcome): void => {
  for (const waiting of outcomes) Deferred.doneUnsafe(waiting, Exit.succeed(outcome))
}

const NONE: ReadonlyArray<string> = []

/** An ended record stays due, and so can be found, until its row is erased. */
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
    dueMs: isErasing ? Math.floor(after.ended.at(-1)!.atMs) + ERASE_MS : after.claim && Rules.dueAt(after.claim, atMs),
    endedMs: after.claim === undefined && !isErasing ? atMs : undefined,
    hasSameKeys: before !== undefined && areSameItems(aliases, before.aliases) && areSameItems(groups, before.groups)
  }
}

/** Whether a record would be replaced by an equal one. */
const isSame = ({ data, dueMs }: StoredName, before: StoredName): boolean =>
  dueMs === before.dueMs && areSameItems(data, before.data)
