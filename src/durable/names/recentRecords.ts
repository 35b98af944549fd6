/**
 * Caches the records that this node has just read or written, so that their next write needs no read. That is safe
 * because the write is conditional: the store rejects it if the record has been replaced meanwhile.
 *
 * The condition relies on a revision identifying its record, but revisions start again once the record of a deleted
 * process is purged. So such records aren't cached, and all others expire long before a purge could happen.
 */
import type { StoredName } from "../../model/rows/nameRecords.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"

const MAX_AGE_MS = 60 * 60_000
/** The maximum number of records in each of the cache's two generations. */
const MAX_RECORDS = 4096
const MAX_RECORD_BYTES = 4096

export interface RecentRecord {
  /** The name's record in the store, or `undefined` if the store had no record of the name. */
  readonly stored: StoredName | undefined
  readonly atMs: number
}

/** A bounded cache of the records that this node has recently read from the store, or written to it. */
export class RecentRecords {
  readonly #nowMs: () => number
  #newerGeneration = new Map<string, RecentRecord>()
  #olderGeneration = new Map<string, RecentRecord>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  note(sworm: string, name: string, stored: StoredName | undefined): void {
    if (stored !== undefined && (stored.endedMs !== undefined || stored.data.byteLength > MAX_RECORD_BYTES)) return
    if (this.#newerGeneration.size >= MAX_RECORDS) {
      ;[this.#olderGeneration, this.#newerGeneration] = [this.#newerGeneration, new Map()]
    }
    this.#newerGeneration.set(keyOf(sworm, name), { stored, atMs: this.#nowMs() })
  }

  has(sworm: string, name: string): boolean {
    const key = keyOf(sworm, name)
    return this.#newerGeneration.has(key) || this.#olderGeneration.has(key)
  }

  /** Removes and returns a cached record, so that a retried write reads the record from the store. */
  take(sworm: string, name: string): RecentRecord | undefined {
    const key = keyOf(sworm, name)
    const recent = this.#newerGeneration.get(key) ?? this.#olderGeneration.get(key)
    this.#newerGeneration.delete(key)
    this.#olderGeneration.delete(key)
    return recent !== undefined && this.#nowMs() - recent.atMs < MAX_AGE_MS ? recent : undefined
  }
}
