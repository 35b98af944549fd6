/** The entries of a section. Those of names are found by sworm and name, so that a change of a name builds no key. */
import { nameKey, parseKey } from "../wire/entries.ts"
import { LargeMap } from "./largeMap.ts"

/** A stored value; `undefined` marks an erased key, until every node has the erasure. */
export class StoredEntry {
  /** For the entry of a name. */
  readonly sworm: string | undefined
  /** The name, or else the whole key. */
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

export class SectionEntries {
  readonly #names = new Map<string, LargeMap<StoredEntry>>()
  readonly #others: LargeMap<StoredEntry>
  readonly #seed: number
  /** Caches the last sworm: most programs have few, and change many names of one. */
  #lastSworm: string | undefined
  #last: LargeMap<StoredEntry> | undefined
  #size = 0

  /** `seed`: that of `NameMap`. */
  constructor(seed: number) {
    this.#others = new LargeMap(seed)
    this.#seed = seed
  }

  get size(): number {
    return this.#size
  }

  get(key: string): StoredEntry | undefined {
    const parsed = parseKey(key)
    return parsed?._tag === "Name" ? this.#namesOf(parsed.sworm)?.get(parsed.name) : this.#others.get(key)
  }

  /** Stores a value; returns the entry before. */
  set(
    key: string,
    version: number,
    value: unknown
  ): { readonly before: StoredEntry | undefined; readonly entry: StoredEntry } {
    const parsed = parseKey(key)
    const isName = parsed?._tag === "Name"
    const entries = isName ? this.#namesOf(parsed.sworm) ?? this.#add(parsed.sworm) : this.#others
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
      : this.#others.delete(key)
    if (isDeleted === true) this.#size--
  }

  *[Symbol.iterator](): Generator<StoredEntry> {
    yield* this.#others.values()
    for (const names of this.#names.values()) yield* names.values()
  }

  #namesOf(sworm: string): LargeMap<StoredEntry> | undefined {
    if (sworm !== this.#lastSworm) {
      this.#lastSworm = sworm
      this.#last = this.#names.get(sworm)
    }
    return this.#last
  }

  #add(sworm: string): LargeMap<StoredEntry> {
    const names = new LargeMap<StoredEntry>(this.#seed)
    this.#names.set(sworm, names)
    return this.#last = names
  }
}
