/**
 * A section is the part of the registry that one node writes: keys with their values and versions, and a log of the
 * writes in version order. An entry that is in cold storage appears only in the log, as its place.
 */
import type { ColdName } from "./coldNames.ts"
import { SectionEntries, type StoredEntry } from "./sectionEntries.ts"
import { WriteLog } from "./writeLog.ts"

/** The number of deletion markers that are dropped in one batch, which takes about a ms. */
const SWEEP_BATCH = 1000

/** This node's copy of the registry entries that one node has written. */
export class Section {
  /**
   * The version up to which the writing node had already dropped its deletion markers when this copy of its entries was
   * created. This copy never had the keys that those markers deleted.
   */
  readonly sweptAtCreation: number
  version = 0
  swept = 0
  readonly entries: SectionEntries
  /**
   * The markers of deleted keys, which stay until every node has seen the deletion. Each marker is also in `entries`
   * and in `#log`.
   */
  readonly #deletionMarkers = new WriteLog<StoredEntry>()
  #erasedCount = 0
  /** All current writes in version order. An item is an entry, or the address of an entry in cold storage. */
  readonly #log = new WriteLog<StoredEntry | number>()
  /** The number of this section's entries that are held as bytes, in cold storage. */
  coldSize = 0

  constructor(sweptAtCreation: number, seed: number) {
    this.entries = new SectionEntries(seed)
    this.sweptAtCreation = sweptAtCreation
  }

  /** Stores a value under a key, and returns the key's previous value. */
  write(key: string, version: number, value: unknown): unknown {
    const { before, entry } = this.entries.set(key, version, value)
    if (before !== undefined) this.#log.drop(before.version)
    this.version = version
    if (before !== undefined && before.value === undefined) this.#dropDeletionMarker(before)
    if (value === undefined) {
      this.#deletionMarkers.push(version, entry)
      this.#erasedCount++
    }
    this.#log.push(version, entry)
    return before?.value
  }

  /** Records a new entry that was put straight into cold storage, at the address `place`. */
  addCold(version: number, place: number): void {
    this.version = version
    this.#log.push(version, place)
    this.coldSize++
  }

  /** Records that an existing entry was moved to cold storage, at the address `place`. */
  markCold(key: string, version: number, place: number): void {
    this.entries.delete(key)
    this.#log.replace(version, place)
    this.coldSize++
  }

  /** Stores an entry as an object again, after it was decoded from cold storage. */
  restoreFromCold(key: string, { entry: value, version }: ColdName): void {
    this.#log.replace(version, this.entries.set(key, version, value).entry)
    this.coldSize--
  }

  /** Records that compaction has moved an entry to a new address in cold storage. */
  updatePlace(version: number, place: number): void {
    this.#log.replace(version, place)
  }

  /** Yields the addresses of this section's entries in cold storage, in version order. */
  *coldPlaces(): Generator<number> {
    if (this.coldSize === 0) return
    for (const item of this.#log.since(0)) if (typeof item === "number") yield item
  }

  get erased(): number {
    return this.#erasedCount
  }

  isErased(key: string): boolean {
    const entry = this.#erasedCount === 0 ? undefined : this.entries.get(key)
    return entry !== undefined && entry.value === undefined
  }

  /**
   * Drops the markers of keys that were deleted up to a version. If there are many markers, `sweepMore` drops the rest.
   */
  sweep(version: number): void {
    if (version <= this.swept) return
    this.swept = version
    this.sweepMore()
  }

  /** Drops a batch of the deletion markers up to the version `swept`. Returns whether more such markers may be left. */
  sweepMore(): boolean {
    const dueMarkers: Array<StoredEntry> = []
    for (const marker of this.#deletionMarkers.since(0)) {
      if (marker.version > this.swept || dueMarkers.push(marker) === SWEEP_BATCH) break
    }
    for (const marker of dueMarkers) {
      this.#dropDeletionMarker(marker)
      this.entries.delete(marker.key)
      this.#log.drop(marker.version)
    }
    return dueMarkers.length === SWEEP_BATCH
  }

  #dropDeletionMarker({ version }: StoredEntry): void {
    this.#deletionMarkers.drop(version)
    this.#erasedCount--
  }

  /** Yields the writes after a version. An item is an entry, or the address of an entry in cold storage. */
  since(version: number): Generator<StoredEntry | number> {
    return this.#log.since(version)
  }
}
