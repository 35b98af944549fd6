/**
 * The records of names that this node has just read or written. Their next write needs no read before it: it is conditional,
 * so the store refuses it if the record has been replaced meanwhile.
 *
 * That needs a revision to identify its record, and revisions begin again once an ended name is forgotten. So ended records
 * are not remembered, and others for far less time than that takes.
 */
import type { StoredName } from "../../NameStore.ts"
import { keyOf } from "../../util/keyOf.ts"

const MAX_AGE_MS = 60 * 60_000
/** Limit of each of the two generations. */
const MAX_RECORDS = 4096
const MAX_RECORD_BYTES = 4096

export interface RecentRecord {
  /** `undefined`: the name had no record. */
  readonly stored: StoredName | undefined
  readonly atMs: number
}

export class RecentRecords {
  readonly #nowMs: () => number
  #newer = new Map<string, RecentRecord>()
  #older = new Map<string, RecentRecord>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  note(sworm: string, name: string, stored: StoredName | undefined): void {
    if (stored !== undefined && (stored.endedMs !== undefined || stored.data.byteLength > MAX_RECORD_BYTES)) return
    if (this.#newer.size >= MAX_RECORDS) [this.#older, this.#newer] = [this.#newer, new Map()]
    this.#newer.set(keyOf(sworm, name), { stored, atMs: this.#nowMs() })
  }

  has(sworm: string, name: string): boolean {
    const key = keyOf(sworm, name)
    return this.#newer.has(key) || this.#older.has(key)
  }

  /** Returns a record once: a write that is tried again reads it. */
  take(sworm: string, name: string): RecentRecord | undefined {
    const key = keyOf(sworm, name)
    const recent = this.#newer.get(key) ?? this.#older.get(key)
    this.#newer.delete(key)
    this.#older.delete(key)
    return recent !== undefined && this.#nowMs() - recent.atMs < MAX_AGE_MS ? recent : undefined
  }
}
