/**
 * A hash table from 32-bit hashes to places of records. It is divided into segments that grow one at a time, so that no
 * growth takes long. After the key directory of Bitcask (Sheehy and Smith, 2010).
 */

/** Reserved places: an empty slot, and a slot whose record was removed. */
export const EMPTY = 0
const REMOVED = 1
/** The first place that a record can have. */
export const FIRST_PLACE = 2

/** With ten million names the largest growth takes a ms. */
const SEGMENT_BITS = 9
const SEGMENTS = 2 ** SEGMENT_BITS
/** The first size of a segment: allocating a table takes longer than filling a small one. */
const MIN_SLOTS = 64

const NOTHING = new Int32Array(2)
const SINK = new Int32Array(1)

export class PlaceIndex {
  /** For each segment pairs of a hash and a place, with linear probing. */
  readonly #tables: Array<Int32Array> = Array.from({ length: SEGMENTS }, () => NOTHING)
  /** For each segment the number of slots that are not empty, including those of removed records. */
  readonly #used = new Uint32Array(SEGMENTS)
  /** The position of the last search. */
  #table: Int32Array = NOTHING
  #slot = 0
  #hash = 0

  /** The first place with this hash; `EMPTY` if there is none. */
  first(hash: number): number {
    const table = this.#tables[hash & SEGMENTS - 1]!
    this.#table = table
    this.#hash = hash
    this.#slot = slotOf(hash, table)
    return this.#search()
  }

  /** Loads the slots of the first `count` hashes into the processor's cache. */
  prefetch(hashes: Int32Array, count: number): void {
    let loaded = 0
    for (let at = 0; at < count; at++) {
      const table = this.#tables[hashes[at]! & SEGMENTS - 1]!
      loaded ^= table[slotOf(hashes[at]!, table)]!
    }
    // the compiler would remove loads whose result is not used
    SINK[0] = loaded
  }

  /** The next place with the hash of the last search. */
  next(): number {
    this.#slot = after(this.#slot, this.#table)
    return this.#search()
  }

  #search(): number {
    const table = this.#table
    const hash = this.#hash
    let slot = this.#slot
    while (true) {
      const place = table[slot + 1]!
      if (place === EMPTY || (table[slot] === hash && place !== REMOVED)) {
        this.#slot = slot
        return place
      }
      slot = after(slot, table)
    }
  }

  add(hash: number, place: number): void {
    const segment = hash & SEGMENTS - 1
    const used = this.#used[segment]!
    if (8 * (used + 1) > 3 * this.#tables[segment]!.length) this.#rebuild(segment)
    const table = this.#tables[segment]!
    let slot = slotOf(hash, table)
    while (table[slot + 1]! > REMOVED) slot = after(slot, table)
    if (table[slot + 1] === EMPTY) this.#used[segment]!++
    table[slot] = hash
    table[slot + 1] = place
  }

  remove(hash: number, place: number): void {
    this.move(hash, place, REMOVED)
  }

  /** Replaces the place of a record. */
  move(hash: number, place: number, by: number): void {
    let found = this.first(hash)
    while (found !== place && found !== EMPTY) found = this.next()
    if (found === place) this.#table[this.#slot + 1] = by
  }

  /** Drops slots of removed records, and makes room for more. */
  #rebuild(segment: number): void {
    const before = this.#tables[segment]!
    let live = 0
    for (let slot = 0; slot < before.length; slot += 2) if (before[slot + 1]! > REMOVED) live++
    const slots = Math.max(MIN_SLOTS, 2 ** Math.ceil(Math.log2(2 * (live + 2))))
    const table = this.#tables[segment] = new Int32Array(2 * slots)
    this.#used[segment] = live
    for (let slot = 0; slot < before.length; slot += 2) {
      if (before[slot + 1]! <= REMOVED) continue
      let to = slotOf(before[slot]!, table)
      while (table[to + 1] !== EMPTY) to = after(to, table)
      table[to] = before[slot]!
      table[to + 1] = before[slot + 1]!
    }
  }
}

const slotOf = (hash: number, table: Int32Array): number => ((hash >>> SEGMENT_BITS) << 1) & (table.length - 1)

const after = (slot: number, table: Int32Array): number => (slot + 2) & (table.length - 1)
