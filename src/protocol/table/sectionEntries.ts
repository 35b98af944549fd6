/**
 * The registry entries of one section. The entries of processes are indexed by sworm and name, so that updating an
 * entry doesn't build a key string.
 */
import { nameKey, parseKey } from "../wire/entries.ts"
import { LargeMap } from "./largeMap.ts"

/**
 * A key of the registry with its value and version. The value `undefined` marks a deleted key, until every node has
 * seen the deletion.
 */
export class StoredEntry {
  /** The process's sworm if this is the registry entry of a process, and otherwise `undefined`. */
  readonly sworm: string | undefined
  /** The process's name if this is the registry entry of a process, and otherwise the whole key. */
  readonly name: string
  readonly version: number
  readonly value: unknown

  constructor(sworm: string | undefined, name: string, version: number, value: unknown) {
    this.sworm = sworm
    this.name = name
    this.version = version
    this.value = value
  }

  get key(): string {
    return this.sworm === undefined ? this.name : nameKey(this.sworm, this.name)
  }
}

/** A map from registry keys to the entries that one node has written. */
export class SectionEntries {
  readonly #names = new Map<string, LargeMap<StoredEntry>>()
  readonly #otherEntries: LargeMap<StoredEntry>
  readonly #seed: number
  /** Caches the last sworm, since most programs have few sworms, and change many names of one sworm in a row. */
  #lastSworm: string | undefined
  #lastNames: LargeMap<StoredEntry> | undefined
  #size = 0

  /** `seed` is the secret hash seed, as in `NameMap`. */
  constructor(seed: number) {
    this.#otherEntries = new LargeMap(seed)
    this.#seed = seed
  }

  get size(): number {
    return this.#size
  }

  get(key: string): StoredEntry | undefined {
    const parsed = parseKey(key)
    return parsed?._tag === "Name" ? this.#namesOf(parsed.sworm)?.get(parsed.name) : this.#otherEntries.get(key)
  }

  /** Stores a value, and returns the previous entry and the new entry. */
  set(
    key: string,
    version: number,
    value: unknown
  ): { readonly before: StoredEntry | undefined; readonly entry: StoredEntry } {
    const parsed = parseKey(key)
    const isName = parsed?._tag === "Name"
    const entries = isName ? this.#namesOf(parsed.sworm) ?? this.#addSworm(parsed.sworm) : this.#otherEntries
    const name = isName ? parsed.name : key
    const before = entries.get(name)
    if (before === undefined) this.#size++
    const entry = new StoredEntry(isName ? parsed.sworm : undefined, name, version, value)
    entries.set(entry)
    return { before, entry }
  }

  delete(key: string): void {
    const parsed = parseKey(key)
    const isDeleted = parsed?._tag === "Name"
      ? this.#namesOf(parsed.sworm)?.delete(parsed.name)
      : this.#otherEntries.delete(key)
    if (isDeleted === true) this.#size--
  }

  *[Symbol.iterator](): Generator<StoredEntry> {
    yield* this.#otherEntries.values()
    for (const names of this.#names.values()) yield* names.values()
  }

  #namesOf(sworm: string): LargeMap<StoredEntry> | undefined {
    if (sworm !== this.#lastSworm) {
      this.#lastSworm = sworm
      this.#lastNames = this.#names.get(sworm)
    }
    return this.#lastNames
  }

  #addSworm(sworm: string): LargeMap<StoredEntry> {
    const names = new LargeMap<StoredEntry>(this.#seed)
    this.#names.set(sworm, names)
    return this.#lastNames = names
  }
}
