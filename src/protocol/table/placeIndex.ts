/**
 * A hash table from the 32-bit hashes of names to the places of their records in cold storage. The table is divided
 * into segments that grow one at a time, so that no growth takes long. After the key directory of Bitcask (Sheehy and
 * Smith, 2010).
 */

/** Marks an unused slot of the hash table. No record has this address. */
export const EMPTY = 0
/** Marks a slot of the hash table whose record was removed. No record has this address. */
const REMOVED = 1
/** The lowest place that a record can have, since lower values mark unused slots. */
export const FIRST_PLACE = 2

/**
 * The hash table has 2^`SEGMENT_BITS` segments, so that growing one segment takes at most a ms with ten million names.
 */
const SEGMENT_BITS = 9
const SEGMENTS = 2 ** SEGMENT_BITS
/**
 * The initial number of slots in a segment of the hash table. The number is not lower because allocating an array takes
 * longer than filling a small array.
 */
const MIN_SLOTS = 64

const EMPTY_TABLE = new Int32Array(2)
const PREFETCH_SINK = new Int32Array(1)

/** Finds the places of records in cold storage by the hashes of their names. */
export class PlaceIndex {
  /** Each segment is a table of (hash, place) pairs with linear probing. */
  readonly #tables: Array<Int32Array> = Array.from({ length: SEGMENTS }, () => EMPTY_TABLE)
  /** For each segment the number of slots that are not empty, including those of removed records. */
  readonly #usedSlots = new Uint32Array(SEGMENTS)
  /** The segment, slot and hash at which the last search has stopped, from where `next` continues. */
  #table: Int32Array = EMPTY_TABLE
  #slot = 0
  #hash = 0

  /** Returns the address of the first record with this hash, or `EMPTY` if no record has the hash. */
  first(hash: number): number {
    const table = this.#tables[hash & SEGMENTS - 1]!
    this.#table = table
    this.#hash = hash
    this.#slot = slotOf(hash, table)
    return this.#search()
  }

  /** Loads the slots of the first `count` hashes into the processor's cache. */
  prefetch(hashes: Int32Array, count: number): void {
    let loadedBits = 0
    for (let at = 0; at < count; at++) {
      const table = this.#tables[hashes[at]! & SEGMENTS - 1]!
      loadedBits ^= table[slotOf(hashes[at]!, table)]!
    }
    // The result is stored, because the compiler would remove loads whose result is unused.
    PREFETCH_SINK[0] = loadedBits
  }

  /**
   * Returns the address of the next record with the hash that was passed to `first`, or `EMPTY` if there are no more.
   */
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
    const usedSlotCount = this.#usedSlots[segment]!
    if (8 * (usedSlotCount + 1) > 3 * this.#tables[segment]!.length) this.#rebuild(segment)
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

  /** Replaces the address of a record that has moved. */
  move(hash: number, place: number, newPlace: number): void {
    let found = this.first(hash)
    while (found !== place && found !== EMPTY) found = this.next()
    if (found === place) this.#table[this.#slot + 1] = newPlace
  }

  /** Rebuilds one segment of the hash table without the slots of removed records, and with room for more records. */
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
