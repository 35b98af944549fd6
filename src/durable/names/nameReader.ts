/** Reads the records of durable names. Concurrent reads are combined into batches. */
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { Deferred, Effect, Exit } from "effect"
import type { StoredName } from "../../model/rows/nameRecords.ts"
import type { StoredParts } from "../../model/rows/transactions.ts"
import { inGroups } from "../../util/pacing/timeSlicing.ts"
import type { RecentRecords } from "./recentRecords.ts"
import type { StoreAccess } from "./storeAccess.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

const MAX_BATCH = 1000

type PendingRecord = Deferred.Deferred<StoredName | undefined, string>

/** Reads records from the store, and combines concurrent reads into batches. */
export class NameReader {
  readonly #access: StoreAccess
  readonly #recentRecords: RecentRecords
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  /** The names for the next batch, by sworm. */
  #queuedReads = new Map<string, Map<string, PendingRecord>>()

  constructor(access: StoreAccess, recent: RecentRecords, fork: (effect: Effect.Effect<unknown>) => void) {
    this.#access = access
    this.#recentRecords = recent
    this.#fork = fork
  }

  /** Reads the record of one name from the store. The error is a string that says what has failed. */
  read(sworm: string, name: string): Effect.Effect<StoredName | undefined, string> {
    return Effect.suspend(() => {
      if (this.#queuedReads.size === 0) this.#fork(Effect.andThen(Effect.yieldNow, this.#readAll))
      const names = this.#queuedReads.getOrInsertComputed(sworm, () => new Map())
      return Deferred.await(names.getOrInsertComputed(name, () => Deferred.makeUnsafe()))
    })
  }

  /** Reads with one request the records of a name, and also the process's row if `withRow` is set. */
  find(
    sworm: string,
    name: string,
    lookUp: SnapshotStore["lookUp"],
    withRow: boolean
  ): Effect.Effect<StoredParts, string> {
    const found = this.#access.use("read names", () => lookUp(sworm, name, withRow))
    return Fiberless.flatMap(found, (parts) => {
      this.#recentRecords.note(sworm, name, parts.own)
      return Exit.succeed(parts)
    })
  }

  readonly #readAll = Effect.suspend(() => {
    const queuedReads = this.#queuedReads
    this.#queuedReads = new Map()
    const readAll = ([sworm, names]: readonly [string, Map<string, PendingRecord>]) =>
      Effect.forEach(inGroups([...names], MAX_BATCH), (batch) => this.#readBatch(sworm, batch), { discard: true })
    return Effect.forEach(queuedReads, readAll, { concurrency: "unbounded", discard: true })
  })

  #readBatch(sworm: string, batch: ReadonlyArray<readonly [string, PendingRecord]>): Effect.Effect<void> {
    const read = this.#access.use("read names", (store) => store.read(sworm, batch.map(([name]) => name)))
    return Effect.map(Effect.exit(read), (exit) => {
      for (const [at, [name, pendingRecord]] of batch.entries()) {
        if (exit._tag === "Success") this.#recentRecords.note(sworm, name, exit.value[at])
        Deferred.doneUnsafe(pendingRecord, Exit.map(exit, (found) => found[at]))
      }
    })
  }
}
