/**
 * A map of values by their names that never blocks the event loop for long. A `Map` copies all its entries when it
 * grows, which takes 80 ms with 500,000 entries, and 350 ms with two million. This map divides a large number of
 * entries among many parts, which grow one at a time. The entries are copied to the parts incrementally, before the
 * first map would grow again.
 */
import { type HasName, NameMap } from "./nameMap.ts"

const PART_COUNT = 256
/** The number of entries at which the map begins to copy its entries to several smaller maps. */
const SPLIT_THRESHOLD = 3 * 2 ** 14
/**
 * The number of entries that each insertion copies. Copying thus ends before 2^16 entries, where a `Map` would grow.
 */
const COPIES_PER_INSERT = 8

/** A map of values by their `name` that grows to millions of entries without long pauses. */
export class LargeMap<A extends HasName> {
  readonly #seed: number
  /**
   * This map has all entries until they have been copied to `#parts`. A plain map is faster for names that are looked
   * up repeatedly.
   */
  #singleMap: Map<string, A> | undefined = new Map()
  /**
   * The small maps among which the entries are divided. They are an incomplete copy while `#singleMap` exists, and hold
   * all entries afterwards.
   */
  #parts: ReadonlyArray<NameMap<A>> | undefined
  /** An iterator over the entries of `#singleMap` that are still to be copied to `#parts`. */
  #uncopiedEntries: Iterator<A> | undefined
  #size = 0

  /** `seed` is the secret hash seed, as in `NameMap`. */
  constructor(seed: number) {
    this.#seed = seed
  }

  get size(): number {
    return this.#singleMap === undefined ? this.#size : this.#singleMap.size
  }

  get(name: string): A | undefined {
    return this.#singleMap === undefined ? this.#parts![partOf(name)]!.get(name) : this.#singleMap.get(name)
  }

  has(name: string): boolean {
    return this.get(name) !== undefined
  }

  /** Adds a value, or replaces the value with the same name. */
  set(value: A): void {
    const singleMap = this.#singleMap
    if (singleMap !== undefined) {
      singleMap.set(value.name, value)
      if (this.#parts !== undefined || singleMap.size >= SPLIT_THRESHOLD) this.#copySome(singleMap, value)
      return
    }
    const part = this.#parts![partOf(value.name)]!
    const { size } = part
    part.set(value)
    this.#size += part.size - size
  }

  #copySome(singleMap: Map<string, A>, value: A): void {
    const parts = this.#parts ??= Array.from({ length: PART_COUNT }, () => new NameMap<A>(this.#seed))
    const uncopiedEntries = this.#uncopiedEntries ??= singleMap.values()
    // The new value is written to its part, too, because the name's previous value may already have been copied there.
    parts[partOf(value.name)]!.set(value)
    for (let count = 0; count < COPIES_PER_INSERT; count++) {
      const next = uncopiedEntries.next()
      if (next.done === true) {
        this.#size = singleMap.size
        this.#singleMap = undefined
        this.#uncopiedEntries = undefined
        return
      }
      parts[partOf(next.value.name)]!.set(next.value)
    }
  }

  delete(name: string): boolean {
    const isDeletedFromPart = this.#parts !== undefined && this.#parts[partOf(name)]!.delete(name)
    if (this.#singleMap !== undefined) return this.#singleMap.delete(name)
    if (isDeletedFromPart && --this.#size === 0) {
      this.#singleMap = new Map()
      this.#parts = undefined
    }
    return isDeletedFromPart
  }

  /**
   * Yields all values, in insertion order while the map is small. Entries may change during the iteration, but new
   * entries may then be left out.
   */
  *values(): Generator<A> {
    if (this.#singleMap !== undefined) yield* this.#singleMap.values()
    else for (const part of this.#parts!) yield* part.values()
  }
}

/**
 * Returns the index of the small map that holds a name, from the upper bits of its FNV-1a hash, which are better
 * distributed. The hash has no seed, so that simulations iterate in the same order each time.
 */
const partOf = (name: string): number => {
  let hash = 0x811c9dc5
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  return hash >>> 24
}
