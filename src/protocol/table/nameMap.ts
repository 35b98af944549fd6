/**
 * A map of values by their names, which uses the hashes of the names as its keys. V8 14.6 internalizes each string that
 * is looked up in a `Map`. That takes 0.2 to 0.4 µs for a new name, and the runtime's table of such strings grows in a
 * single pause, of 100 ms or more with a million names.
 */

export interface HasName {
  readonly name: string
}

/** A map of values by their `name`, which avoids using strings as the keys of a `Map`. */
export class NameMap<A extends HasName> {
  readonly #seed: number
  /** An entry is stored under its hash, or under its name if another entry already had that hash. */
  readonly #entries = new Map<number | string, A>()
  /** For each hash, the number of entries that are stored by name. */
  readonly #collisions = new Map<number, number>()

  /**
   * `seed` is secret, so that no one can choose names that fall into one bucket. The order of entries doesn't depend on
   * the seed.
   */
  constructor(seed: number) {
    this.#seed = seed
  }

  get size(): number {
    return this.#entries.size
  }

  get(name: string): A | undefined {
    const hash = nameHash(this.#seed, name)
    const entryAtHash = this.#entries.get(hash)
    if (entryAtHash !== undefined && entryAtHash.name === name) return entryAtHash
    return this.#hasCollided(hash) ? this.#entries.get(name) : undefined
  }

  /** Adds a value, or replaces the value with the same name. */
  set(value: A): void {
    const { name } = value
    const hash = nameHash(this.#seed, name)
    const entryAtHash = this.#entries.get(hash)
    const isByHash = entryAtHash === undefined ? !this.#hasCollided(hash) : entryAtHash.name === name
    if (!isByHash && !this.#entries.has(name)) this.#countCollision(hash, 1)
    this.#entries.set(isByHash ? hash : name, value)
  }

  delete(name: string): boolean {
    const hash = nameHash(this.#seed, name)
    if (this.#entries.get(hash)?.name === name) return this.#entries.delete(hash)
    const isDeleted = this.#hasCollided(hash) && this.#entries.delete(name)
    if (isDeleted) this.#countCollision(hash, -1)
    return isDeleted
  }

  /** All values, in the order in which their names were added. Entries may change meanwhile, as in a `Map`. */
  values(): IterableIterator<A> {
    return this.#entries.values()
  }

  #hasCollided(hash: number): boolean {
    return this.#collisions.size > 0 && this.#collisions.has(hash)
  }

  #countCollision(hash: number, change: number): void {
    const count = (this.#collisions.get(hash) ?? 0) + change
    if (count === 0) this.#collisions.delete(hash)
    else this.#collisions.set(hash, count)
  }
}

/**
 * Hashes a name with seeded FNV-1a and a final mix. The hash has 30 bits, so that no runtime allocates it on the heap.
 */
export const nameHash = (seed: number, name: string): number => {
  let hash = seed | 0
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  return Math.imul(hash ^ hash >>> 15, 0x85ebca6b) >> 2
}
