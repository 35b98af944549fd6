/** Implements the records of names in memory. */
import { Effect } from "effect"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import type {
  DueQuery,
  NameQuery,
  NameRecords,
  NameWithOwner,
  OwnedQuery,
  StoredName,
  WrittenName
} from "./nameRecords.ts"
import { SortedKeys } from "./sortedKeys.ts"
import { storageKey } from "./storageKey.ts"
import { acquiredRecord, type Acquisition } from "./transactions.ts"

/** Returns the key of the sorted list that holds the names of a group, or of a whole sworm if `group` is `undefined`. */
const sortedListKey = (sworm: string, group: string | undefined): string => JSON.stringify([sworm, group])

const sortedListKeysOf = (record: StoredName | undefined): ReadonlyArray<string> =>
  record === undefined || record.endedMs !== undefined
    ? []
    : [undefined, ...record.groups].map((group) => sortedListKey(record.sworm, group))

const aliasKeysOf = (record: StoredName | undefined): ReadonlyArray<string> =>
  record === undefined || record.endedMs !== undefined
    ? []
    : record.aliases.map((alias) => storageKey(record.sworm, alias))

const compareDue = (a: Pick<StoredName, "dueMs" | "name">, b: Pick<StoredName, "dueMs" | "name">): number =>
  a.dueMs! - b.dueMs! || compareUtf8(a.name, b.name)

/** The records of names. The methods are synchronous, so that a commit can write a record together with its row. */
export class MemoryNames {
  readonly #records = new Map<string, StoredName>()
  /** The sorted names of each sworm and of each group, without deleted processes, so that a page needs no scan. */
  readonly #sortedLists = new Map<string, SortedKeys>()
  /** The names that have each alias, without deleted processes, because every start of a process looks up an alias. */
  readonly #namesByAlias = new Map<string, Set<string>>()
  readonly store: NameRecords<never>

  constructor(id: string) {
    this.store = {
      id,
      read: (sworm, names) => Effect.sync(() => names.map((name) => this.get(sworm, name))),
      withAlias: (sworm, alias) => Effect.sync(() => this.withAlias(sworm, alias)),
      write: (records) => Effect.sync(() => records.map((record) => this.write(record))),
      list: (sworm, query) => Effect.sync(() => this.#page(sworm, query).map((name) => this.get(sworm, name)!)),
      countPage: (sworm, query) =>
        Effect.sync(() => {
          const names = this.#page(sworm, query)
          return { count: names.length, last: names.length < query.limit ? undefined : names.at(-1) }
        }),
      due: (sworm, query) => Effect.sync(() => this.#due(sworm, query)),
      owned: (sworm, query) => Effect.sync(() => this.#owned(sworm, query)),
      forget: (beforeMs) =>
        Effect.sync(() => {
          for (const [key, { endedMs = Infinity }] of this.#records) if (endedMs < beforeMs) this.#records.delete(key)
        })
    }
  }

  #page(sworm: string, query: NameQuery): ReadonlyArray<string> {
    return this.#sortedLists.get(sortedListKey(sworm, query.group))?.page(query) ?? []
  }

  get(sworm: string, name: string): StoredName | undefined {
    return this.#records.get(storageKey(sworm, name))
  }

  /** Returns the first record, by name, that has this alias. */
  withAlias(sworm: string, alias: string): StoredName | undefined {
    const [name] = [...this.#namesByAlias.get(storageKey(sworm, alias)) ?? []].sort(compareUtf8)
    return name === undefined ? undefined : this.get(sworm, name)
  }

  /** The sworms that have a registered name. */
  get sworms(): ReadonlySet<string> {
    return new Set(this.#liveRecords().map(({ sworm }) => sworm))
  }

  /** Whether the record has the revision that follows the stored one. */
  accepts({ name, revision, sworm }: WrittenName): boolean {
    return revision === (this.get(sworm, name)?.revision ?? 0) + 1
  }

  write({ hasSameKeys: _, ...record }: WrittenName): boolean {
    if (!this.accepts(record)) return false
    const { name, sworm } = record
    const before = this.get(sworm, name)
    for (const key of sortedListKeysOf(before)) {
      this.#sortedLists.get(key)?.delete(name)
      if (this.#sortedLists.get(key)?.isEmpty === true) this.#sortedLists.delete(key)
    }
    for (const key of aliasKeysOf(before)) {
      this.#namesByAlias.get(key)?.delete(name)
      if (this.#namesByAlias.get(key)?.size === 0) this.#namesByAlias.delete(key)
    }
    for (const key of sortedListKeysOf(record)) {
      this.#sortedLists.getOrInsertComputed(key, () => new SortedKeys()).add(name)
    }
    for (const key of aliasKeysOf(record)) this.#namesByAlias.getOrInsertComputed(key, () => new Set()).add(name)
    const replaced = before?.replacedEpoch === undefined ? undefined : { replacedEpoch: before.replacedEpoch }
    this.#records.set(storageKey(sworm, name), { ...record, ...replaced, data: record.data.slice() })
    return true
  }

  /** Applies an acquisition to a record that exists, and returns whether it is granted. */
  acquire(stored: StoredName, acquisition: Acquisition): boolean {
    const { first, owner, replaces, takesRegistered } = acquisition
    const isWanted = stored.endedMs === undefined ? takesRegistered : first !== undefined
    if (!isWanted || ((stored.owner ?? owner) !== owner && stored.revision !== replaces?.revision)) return false
    this.#records.set(storageKey(stored.sworm, stored.name), acquiredRecord(stored, acquisition, stored.revision + 1))
    return true
  }

  #owned(sworm: string, { after, limit }: OwnedQuery): ReadonlyArray<NameWithOwner> {
    const compare = (a: NameWithOwner, b: OwnedQuery["after"]): number =>
      compareUtf8(a.owner, b.owner) || (b.name === undefined ? -1 : compareUtf8(a.name, b.name))
    return this.#liveRecords()
      .flatMap(({ name, owner, sworm: of }) => of === sworm && owner !== undefined ? { owner, name } : [])
      .filter((owned) => compare(owned, after) > 0).sort(compare).slice(0, limit)
  }

  #liveRecords(): Array<StoredName> {
    return [...this.#records.values()].filter(({ endedMs }) => endedMs === undefined)
  }

  #due(sworm: string, { after, limit, untilMs }: DueQuery): ReadonlyArray<StoredName> {
    const isDue = (record: StoredName): boolean =>
      record.sworm === sworm && record.dueMs !== undefined && record.dueMs <= untilMs && compareDue(record, after) > 0
    return this.#liveRecords().filter(isDue).sort(compareDue).slice(0, limit)
  }
}
