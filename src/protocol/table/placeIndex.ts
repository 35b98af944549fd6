/**
 * A hash table from 32-bit hashes to places of records. It is divided into segments that grow one at a time, so that no
 * growth takes long. After the key directory of Bitcask (Sheehy and Smith, 2010).
 */

/** Reserved places: an empty slot, and a slot whose record was removed. */
export const EMPTY = 0
const REMOVED = 1
/** The first place that a record can have. */
export const FIRST_PLACE = 2

/** The table has so many segments that growing one takes at most a ms with ten million names. */
const SEGMENT_BITS = 9
const SEGMENTS = 2 ** SEGMENT_BITS
/** The first size of a segment: allocating a table takes longer than filling a small one. */
const MIN_SLOTS = 64

const EMPTY_TABLE = new Int32Array(2)
const PREFETCH_SINK = new Int32Array(1)

export class PlaceIndex {
  /** Each segment is a table of (hash, place) pairs with linear probing. */
  readonly #tables: Array<Int32Array> = Array.from({ length: SEGMENTS }, () => EMPTY_TABLE)
  /** For each segment the number of slots that are not empty, including those of removed records. */
  readonly #usedSlots = new Uint32Array(SEGMENTS)
  /** The position of the last search. */
  #table: Int32Array = EMPTY_TABLE
  #slot = 0
  #hash = 0

  /** Returns the first place with this hash, or `EMPTY` if no record has the hash. */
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
    // The result is stored, because the compiler would remove loads whose result is unused.
    PREFETCH_SINK[0] = loaded
  }

  /** The next place with the hash of the last search. */
  next(): number {
    this.#slot = nextSlot(this.#slot, this.#table)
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
      slot = nextSlot(slot, table)
    }
  }

  add(hash: number, place: number): void {
    const segment = hash & SEGMENTS - 1
    const used = this.#usedSlots[segment]!
    if (8 * (used + 1) > 3 * this.#tables[segment]!.length) this.#rebuild(segment)
    const table = this.#tables[segment]!
    let slot = slotOf(hash, table)
    while (table[slot + 1]! > REMOVED) slot = nextSlot(slot, table)
    if (table[slot + 1] === EMPTY) this.#usedSlots[segment]!++
    table[slot] = hash
    table[slot + 1] = place
  }

  remove(hash: number, place: number): void {
    this.move(hash, place, REMOVED)
  }

  /** Replaces the place of a record. */
  move(hash: number, place: number, newPlace: number): void {
    let found = this.first(hash)
    while (found !== place && found !== EMPTY) found = this.next()
    if (found === place) this.#table[this.#slot + 1] = newPlace
  }

  /** Drops slots of removed records, and makes room for more. */
  #rebuild(segment: number): void {
    const oldTable = this.#tables[segment]!
    let liveCount = 0
    for (let slot = 0; slot < oldTable.length; slot += 2) if (oldTable[slot + 1]! > REMOVED) liveCount++
    const slots = Math.max(MIN_SLOTS, 2 ** Math.ceil(Math.log2(2 * (liveCount + 2))))
    const table = this.#tables[segment] = new Int32Array(2 * slots)
    this.#usedSlots[segment] = liveCount
    for (let slot = 0; slot < oldTable.length; slot += 2) {
      if (oldTable[slot + 1]! <= REMOVED) continue
      let newSlot = slotOf(oldTable[slot]!, table)
      while (table[newSlot + 1] !== EMPTY) newSlot = nextSlot(newSlot, table)
      table[newSlot] = oldTable[slot]!
      table[newSlot + 1] = oldTable[slot + 1]!
    }
  }
}

const slotOf = (hash: number, table: Int32Array): number => ((hash >>> SEGMENT_BITS) << 1) & (table.length - 1)

const nextSlot = (slot: number, table: Int32Array): number => (slot + 2) & (table.length - 1)
