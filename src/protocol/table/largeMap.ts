/**
 * A map of things by their names that never holds the event loop for long. A `Map` copies all its entries when it grows, which
 * takes 80 ms with 500,000 of them, and 350 ms with two million. Here large numbers are divided among many maps, which grow one
 * at a time. The entries are copied there a few at a time, before the first map would grow once more.
 */
import { type HasName, NameMap } from "./nameMap.ts"

const PARTS = 256
/** Number of entries at which copying begins, and how many are copied with each new one: it ends before 2^16, when a `Map` grows. */
const COPIED_FROM = 3 * 2 ** 14
const COPIED_AT_ONCE = 8

export class LargeMap<A extends HasName> {
  readonly #seed: number
  /** Has all entries until `#parts` does. A plain map is faster for names that are looked up again and again. */
  #whole: Map<string, A> | undefined = new Map()
  /** The copy, while it is made; then the map itself. */
  #parts: ReadonlyArray<NameMap<A>> | undefined
  /** The entries that are still to be copied. */
  #uncopied: Iterator<A> | undefined
  #size = 0

  /** `seed`: that of `NameMap`. */
  constructor(seed: number) {
    this.#seed = seed
  }

  get size(): number {
    return this.#whole === undefined ? this.#size : this.#whole.size
  }

  get(name: string): A | undefined {
    return this.#whole === undefined ? this.#parts![partOf(name)]!.get(name) : this.#whole.get(name)
  }

  has(name: string): boolean {
    return this.get(name) !== undefined
  }

  /** Adds a value, or replaces that of the same name. */
  set(value: A): void {
    const whole = this.#whole
    if (whole !== undefined) {
      whole.set(value.name, value)
      if (this.#parts !== undefined || whole.size >= COPIED_FROM) this.#copySome(whole, value)
      return
    }
    const part = this.#parts![partOf(value.name)]!
    const { size } = part
    part.set(value)
    this.#size += part.size - size
  }

  #copySome(whole: Map<string, A>, value: A): void {
    const parts = this.#parts ??= Array.from({ length: PARTS }, () => new NameMap<A>(this.#seed))
    const uncopied = this.#uncopied ??= whole.values()
    // its former value may have been copied
    parts[partOf(value.name)]!.set(value)
    for (let count = 0; count < COPIED_AT_ONCE; count++) {
      const next = uncopied.next()
      if (next.done === true) {
        this.#size = whole.size
        this.#whole = undefined
        this.#uncopied = undefined
        return
      }
      parts[partOf(next.value.name)]!.set(next.value)
    }
  }

  delete(name: string): boolean {
    const isCopied = this.#parts !== undefined && this.#parts[partOf(name)]!.delete(name)
    if (this.#whole !== undefined) return this.#whole.delete(name)
    if (isCopied && --this.#size === 0) {
      this.#whole = new Map()
      this.#parts = undefined
    }
    return isCopied
  }

  /** All values: in the order in which they were added if they are few. Entries may change meanwhile: then new ones may be left out. */
  *values(): Generator<A> {
    if (this.#whole !== undefined) yield* this.#whole.values()
    else for (const part of this.#parts!) yield* part.values()
  }
}

/** FNV-1a, with its upper bits, which are the better ones. It has no seed, so that simulations iterate in the same order each time. */
const partOf = (name: string): number => {
  let hash = 0x811c9dc5
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  return hash >>> 24
}
