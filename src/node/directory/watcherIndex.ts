/** Finds the watchers of a name without visiting the others. */
import { addCount } from "../../util/addCount.ts"

/** The names that a watcher follows: one name, or all names with a prefix. */
export type WatchedNames = { readonly name: string } | { readonly prefix: string }

/** Keeps the watchers of one sworm by name and by prefix. A watcher may be kept under several names. */
export class WatcherIndex<Watcher> {
  readonly #byName = new Map<string, Set<Watcher>>()
  readonly #byPrefix = new Map<string, Set<Watcher>>()
  /** The number of watched prefixes of each length. A name is looked up once for each length. */
  readonly #prefixLengths = new Map<number, number>()

  add(names: WatchedNames, watcher: Watcher): void {
    if ("prefix" in names && !this.#byPrefix.has(names.prefix)) addCount(this.#prefixLengths, names.prefix.length, 1)
    const [table, key] = this.#placeOf(names)
    table.getOrInsertComputed(key, () => new Set()).add(watcher)
  }

  delete(names: WatchedNames, watcher: Watcher): void {
    const [table, key] = this.#placeOf(names)
    const watchers = table.get(key)
    if (watchers?.delete(watcher) !== true || watchers.size > 0) return
    table.delete(key)
    if ("prefix" in names) addCount(this.#prefixLengths, key.length, -1)
  }

  #placeOf(names: WatchedNames): readonly [Map<string, Set<Watcher>>, string] {
    return "prefix" in names ? [this.#byPrefix, names.prefix] : [this.#byName, names.name]
  }

  /** Returns the watchers of a name, of its prefixes, and of these aliases. */
  of(name: string, aliases: ReadonlyArray<string> = []): Set<Watcher> {
    const found = new Set(this.#byName.get(name))
    for (const alias of aliases) for (const watcher of this.#byName.get(alias) ?? []) found.add(watcher)
    for (const length of this.#prefixLengths.keys()) {
      for (const watcher of this.#byPrefix.get(name.slice(0, length)) ?? []) found.add(watcher)
    }
    return found
  }

  covers(name: string): boolean {
    return this.#byName.has(name) ||
      this.#prefixLengths.keys().some((length) => this.#byPrefix.has(name.slice(0, length)))
  }
}
