/**
 * A section of the replicated state: a node's keys with their values and versions, and a log of its writes in version
 * order. Names in cold storage are in the log only, by their places.
 */
import type { ColdName } from "./coldNames.ts"
import { SectionEntries, type StoredEntry } from "./sectionEntries.ts"
import { WriteLog } from "./writeLog.ts"

export class Section {
  /** Version up to which marks of erased keys had been dropped when this copy was created: it never had those keys. */
  readonly begunAt: number
  version = 0
  swept = 0
  readonly entries = new SectionEntries()
  /** Versions of the erased keys, oldest first. */
  readonly #erased = new Map<string, number>()
  /** Entries, and places of names in cold storage. */
  readonly #log = new WriteLog<StoredEntry | number>()
  /** Number of names in cold storage. */
  coldSize = 0

  constructor(begunAt: number) {
    this.begunAt = begunAt
  }

  /** Stores a value; returns the previous one. */
  write(key: string, version: number, value: unknown): unknown {
    const { before, entry } = this.entries.set(key, version, value)
    if (before !== undefined) this.#log.drop(before.version)
    this.version = version
    if (this.#erased.size > 0) this.#erased.delete(key)
    if (value === undefined) this.#erased.set(key, version)
    this.#log.push(version, entry)
    return before?.value
  }

  /** Records a name that went straight to cold storage. */
  stored(version: number, place: number): void {
    this.version = version
    this.#log.push(version, place)
    this.coldSize++
  }

  /** Records that an entry went to cold storage. */
  cooled(key: string, version: number, place: number): void {
    this.entries.delete(key)
    this.#log.replace(version, place)
    this.coldSize++
  }

  /** Restores an entry from cold storage. */
  thawed(key: string, { entry: value, version }: ColdName): void {
    this.#log.replace(version, this.entries.set(key, version, value).entry)
    this.coldSize--
  }

  /** Records a new place of a name in cold storage. */
  moved(version: number, place: number): void {
    this.#log.replace(version, place)
  }

  /** Places of all names in cold storage, in version order. */
  *coldPlaces(): Generator<number> {
    if (this.coldSize === 0) return
    for (const item of this.#log.since(0)) if (typeof item === "number") yield item
  }

  get erased(): number {
    return this.#erased.size
  }

  isErased(key: string): boolean {
    return this.#erased.size > 0 && this.#erased.has(key)
  }

  /** Drops the marks of keys that were erased up to a version. */
  sweep(version: number): void {
    if (version <= this.swept) return
    this.swept = version
    for (const [key, at] of this.#erased) {
      if (at > version) break
      this.#erased.delete(key)
      this.entries.delete(key)
      this.#log.drop(at)
    }
  }

  /** The writes after a version: entries, and places of names in cold storage. */
  since(version: number): Generator<StoredEntry | number> {
    return this.#log.since(version)
  }
}
