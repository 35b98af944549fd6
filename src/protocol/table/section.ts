/**
 * A section of the replicated state: a node's keys with their values and versions, and a log of its writes in version
 * order. Names in cold storage are in the log only, by their places.
 */
import type { ColdName } from "./coldNames.ts"
import { SectionEntries, type StoredEntry } from "./sectionEntries.ts"
import { WriteLog } from "./writeLog.ts"

/** The number of deletion marks that are dropped in one batch, which takes about a ms. */
const SWEEP_BATCH = 1000

export class Section {
  /**
   * The version up to which deletion marks had already been dropped when this copy of the section was created. This
   * copy never had the keys of those marks.
   */
  readonly sweptAtCreation: number
  version = 0
  swept = 0
  readonly entries: SectionEntries
  /** The deletion marks of erased keys. Each mark is also in `entries` and in the log. */
  readonly #deletionMarks = new WriteLog<StoredEntry>()
  #erasedCount = 0
  /** Entries, and places of names in cold storage. */
  readonly #log = new WriteLog<StoredEntry | number>()
  /** Number of names in cold storage. */
  coldSize = 0

  constructor(sweptAtCreation: number, seed: number) {
    this.entries = new SectionEntries(seed)
    this.sweptAtCreation = sweptAtCreation
  }

  /** Stores a value; returns the previous one. */
  write(key: string, version: number, value: unknown): unknown {
    const { before, entry } = this.entries.set(key, version, value)
    if (before !== undefined) this.#log.drop(before.version)
    this.version = version
    if (before !== undefined && before.value === undefined) this.#unmark(before)
    if (value === undefined) {
      this.#deletionMarks.push(version, entry)
      this.#erasedCount++
    }
    this.#log.push(version, entry)
    return before?.value
  }

  /** Records a name that went straight to cold storage. */
  addCold(version: number, place: number): void {
    this.version = version
    this.#log.push(version, place)
    this.coldSize++
  }

  /** Records that an entry went to cold storage. */
  markCold(key: string, version: number, place: number): void {
    this.entries.delete(key)
    this.#log.replace(version, place)
    this.coldSize++
  }

  /** Restores an entry from cold storage. */
  restoreFromCold(key: string, { entry: value, version }: ColdName): void {
    this.#log.replace(version, this.entries.set(key, version, value).entry)
    this.coldSize--
  }

  /** Records a new place of a name in cold storage. */
  updatePlace(version: number, place: number): void {
    this.#log.replace(version, place)
  }

  /** Places of all names in cold storage, in version order. */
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

  /** Drops the marks of keys that were erased up to a version. If they are many, `sweepMore` drops the rest. */
  sweep(version: number): void {
    if (version <= this.swept) return
    this.swept = version
    this.sweepMore()
  }

  /** Drops a batch of the marks that are due. Returns whether more marks may be due. */
  sweepMore(): boolean {
    const dueMarks: Array<StoredEntry> = []
    for (const mark of this.#deletionMarks.since(0)) {
      if (mark.version > this.swept || dueMarks.push(mark) === SWEEP_BATCH) break
    }
    for (const mark of dueMarks) {
      this.#unmark(mark)
      this.entries.delete(mark.key)
      this.#log.drop(mark.version)
    }
    return dueMarks.length === SWEEP_BATCH
  }

  #unmark({ version }: StoredEntry): void {
    this.#deletionMarks.drop(version)
    this.#erasedCount--
  }

  /** The writes after a version: entries, and places of names in cold storage. */
  since(version: number): Generator<StoredEntry | number> {
    return this.#log.since(version)
  }
}
