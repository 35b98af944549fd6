/**
 * Writes this node's durable names into the store, in batches: all that is noted while one batch is written goes into
 * the next. A record is read before it is replaced, and `protocol/rules/durableNames.ts` decides what it becomes.
 *
 * Faults:
 * - The store fails or does not answer: the names are tried again, with growing pauses, until they are written.
 * - The store refuses one record, and with it the batch: the batch is halved until the others are written.
 * - Another node has written a record in between: it is read again.
 * - Another copy of the process stands above this one, or the registration has ended elsewhere: `refused` is called.
 */
import { Deferred, Effect, Exit } from "effect"
import {
  combined,
  dueAt,
  type DurableName,
  encodeDurableName,
  type NameWrite,
  type WriteOutcome,
  written
} from "../protocol/rules/durableNames.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { StoredName } from "../NameStore.ts"
import { keyOf } from "../util/keyOf.ts"
import type { StoreAccess } from "./storeAccess.ts"

const MAX_BATCH = 1000
const RETRY_MIN_MS = 50
const RETRY_MAX_MS = 2000

/** The change of one name that is not written yet. */
interface UnwrittenName {
  readonly sworm: string
  readonly name: string
  write: NameWrite
  /** The first is that of its latest write. */
  outcomes: ReadonlyArray<Deferred.Deferred<WriteOutcome>>
}

export interface NameWriterParts {
  /** Called when an end is stored over a claim with the mark `hasSends`. */
  readonly endedByForce?: ((sworm: string, name: string, epoch: number) => void) | undefined
  readonly access: StoreAccess
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /** Called if the store keeps another claim than that of this node. */
  readonly refused: (sworm: string, name: string, outcome: Exclude<WriteOutcome, "written">, now: DurableName) => void
}

export class NameWriter {
  readonly #parts: NameWriterParts
  #waiting = new Map<string, UnwrittenName>()
  #writing: ReadonlyMap<string, UnwrittenName> = new Map()
  #isBusy = false
  #pauseMs = RETRY_MIN_MS

  constructor(parts: NameWriterParts) {
    this.#parts = parts
  }

  /** Number of names that are not written yet. */
  get size(): number {
    return this.#waiting.size + this.#writing.size
  }

  put(sworm: string, name: string, write: NameWrite): void {
    const key = keyOf(sworm, name)
    const before = this.#waiting.get(key)
    if (before === undefined) this.#waiting.set(key, { sworm, name, write, outcomes: [Deferred.makeUnsafe()] })
    else before.write = combined(before.write, write)
    if (this.#isBusy) return
    this.#isBusy = true
    this.#parts.fork(Effect.andThen(Effect.yieldNow, this.#writeAll))
  }

  /** Waits until everything that was put of a name before is durable. */
  settled(sworm: string, name: string): Effect.Effect<WriteOutcome> {
    if (this.size === 0) return Exit.succeed("written")
    const key = keyOf(sworm, name)
    const pending = this.#waiting.get(key) ?? this.#writing.get(key)
    return pending === undefined ? Exit.succeed("written") : Deferred.await(pending.outcomes[0]!)
  }

  /** Writes what is left when the node ends, and its other fibers have ended. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.#putBack(this.#writing.values())
    return this.#writeAll
  })

  /** Queues names again that are not written, each before its later write. */
  #putBack(unwritten: Iterable<UnwrittenName>): void {
    for (const earlier of unwritten) {
      const key = keyOf(earlier.sworm, earlier.name)
      const later = this.#waiting.get(key)
      if (later === undefined) this.#waiting.set(key, earlier)
      else {
        later.write = combined(earlier.write, later.write)
        later.outcomes = [later.outcomes[0]!, ...earlier.outcomes]
      }
    }
    this.#writing = new Map()
  }

  readonly #writeAll = Effect.whileLoop({
    while: () => this.#isBusy = this.#waiting.size > 0,
    body: () => {
      this.#writing = this.#take()
      return this.#writeBatch
    },
    step: () => void (this.#writing = new Map())
  })

  #take(): ReadonlyMap<string, UnwrittenName> {
    if (this.#waiting.size <= MAX_BATCH) {
      const all = this.#waiting
      this.#waiting = new Map()
      return all
    }
    const some = new Map([...this.#waiting].slice(0, MAX_BATCH))
    for (const key of some.keys()) this.#waiting.delete(key)
    return some
  }

  readonly #writeBatch = Effect.gen({ self: this }, function* () {
    const batch = [...this.#writing.values()]
    const failed = yield* this.#write(batch)
    if (failed.length < batch.length) this.#pauseMs = RETRY_MIN_MS
    if (failed.length === 0) return
    this.#putBack(failed)
    yield* Effect.sleep(this.#pauseMs)
    this.#pauseMs = Math.min(RETRY_MAX_MS, this.#pauseMs * 2)
  })

  /** Returns the names that it could not write. If they can't even be read, the store is away, and halves are no use. */
  #write(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<UnwrittenName>> {
    if (batch.length === 0) return Exit.succeed(batch)
    return Effect.gen({ self: this }, function* () {
      const before = yield* Effect.option(this.#read(batch))
      if (before._tag === "None") return batch
      const conflicts = yield* Effect.exit(this.#attempt(batch, before.value))
      if (conflicts._tag === "Success") return yield* this.#write(conflicts.value)
      const half = batch.length >> 1
      return half === 0
        ? batch
        : [...yield* this.#write(batch.slice(0, half)), ...yield* this.#write(batch.slice(half))]
    })
  }

  /** Writes what it can, and returns the names whose records another node has replaced meanwhile. */
  #attempt(
    batch: ReadonlyArray<UnwrittenName>,
    before: ReadonlyArray<StoredName | undefined>
  ): Effect.Effect<ReadonlyArray<UnwrittenName>, string> {
    return Effect.gen({ self: this }, function* () {
      const decided = batch.flatMap((pending, at) => {
        const stored = before[at]
        const known = stored === undefined ? undefined : this.#parts.access.decode(stored)
        if (known === "undecodable") {
          // a later release has written it, and is the one to continue the name
          settle(pending, "outdated")
          return []
        }
        const [after, outcome] = written(known, pending.write)
        const isForced = after.forcedEndMs !== undefined && after.forcedEndMs !== known?.forcedEndMs
        return [{ pending, after, outcome, stored, isForced, record: recordOf(pending, after, stored) }]
      })
      const changed = decided.filter(({ record, stored }) => stored === undefined || !isSame(record, stored))
      const isWritten = changed.length === 0 ? [] : yield* this.#parts.access.use(
        "write names",
        (store) => store.write(changed.map(({ record }) => record))
      )
      const conflicts = new Set(changed.filter((_, at) => isWritten[at] !== true))
      for (const one of decided) {
        if (conflicts.has(one)) continue
        const { after, outcome, pending } = one
        settle(pending, outcome)
        if (one.isForced) this.#parts.endedByForce?.(pending.sworm, pending.name, after.epoch)
        if (outcome !== "written") this.#parts.refused(pending.sworm, pending.name, outcome, after)
      }
      return [...conflicts].map(({ pending }) => pending)
    })
  }

  /** Reads the records of a batch, in its order: one request for each sworm. */
  #read(batch: ReadonlyArray<UnwrittenName>): Effect.Effect<ReadonlyArray<StoredName | undefined>, string> {
    const records = new Map<UnwrittenName, StoredName | undefined>()
    const read = Effect.forEach(new Set(batch.map(({ sworm }) => sworm)), (sworm) => {
      const some = batch.filter((pending) => pending.sworm === sworm)
      return Effect.map(
        this.#parts.access.use("read names", (store) => store.read(sworm, some.map(({ name }) => name))),
        (found) => some.forEach((pending, at) => records.set(pending, found[at]))
      )
    }, { discard: true })
    return Effect.map(read, () => batch.map((pending) => records.get(pending)))
  }
}

const settle = ({ outcomes }: UnwrittenName, outcome: WriteOutcome): void => {
  for (const waiting of outcomes) Deferred.doneUnsafe(waiting, Exit.succeed(outcome))
}

const NONE: ReadonlyArray<string> = []

const recordOf = (
  { name, sworm, write: { atMs } }: UnwrittenName,
  after: DurableName,
  before: StoredName | undefined
): StoredName => ({
  sworm,
  name,
  revision: (before?.revision ?? 0) + 1,
  data: encodeDurableName(after),
  aliases: after.claim === undefined ? NONE : extrasOf(after.claim).aliases,
  groups: after.claim?.groups ?? NONE,
  dueMs: after.claim === undefined ? undefined : dueAt(after.claim, atMs),
  endedMs: after.claim === undefined ? atMs : undefined
})

/** Whether a record would be replaced by an equal one. */
const isSame = ({ data, dueMs }: StoredName, before: StoredName): boolean =>
  dueMs === before.dueMs && data.byteLength === before.data.byteLength &&
  data.every((byte, at) => byte === before.data[at])
