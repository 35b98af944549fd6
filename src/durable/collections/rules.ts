/**
 * The entries of a collection are stored as items, which are key-value pairs beside the process's row in the snapshot
 * store. Their keys have the form `entry GENERATION KEY`, and the row's header has the current generation of each
 * collection. Clearing a collection drops its generation, which takes constant time, and a background sweeper deletes
 * the items later.
 *
 * Uncommitted writes form a linked list in the process's image, so rolling back a turn also rolls back its writes.
 */

export const MAX_KEY_BYTES = 512
export const MAX_VALUE_BYTES = 128 * 1024
export const MAX_PAGE_ENTRIES = 1000
/** The most writes to collections that one turn may make. `MAX_TURN_BYTES` limits their total size. */
export const MAX_TURN_WRITES = 10_000
export const MAX_TURN_BYTES = 4 * 1024 * 1024

export type EntryKey = string | number

/**
 * Maps the name of each collection that has had an entry to its generation, the id that prefixes the collection's
 * stored keys until the collection is cleared.
 */
export type Generations = ReadonlyMap<string, string>

export const NO_GENERATIONS: Generations = new Map()

// ---- keys

const NUMBER_KEY_DIGITS = 16

/** Encodes a key so that the UTF-8 order of encoded keys equals the order of the keys. */
export const encodeKey = (key: EntryKey): string =>
  typeof key === "string"
    ? `t${key}`
    : (key < 0 ? "n" : "p") + String(key < 0 ? key + Number.MAX_SAFE_INTEGER : key).padStart(NUMBER_KEY_DIGITS, "0")

export const decodeKey = (key: string): EntryKey =>
  key[0] === "t" ? key.slice(1) : Number(key.slice(1)) - (key[0] === "n" ? Number.MAX_SAFE_INTEGER : 0)

export const entryPrefix = (generation: string): string => `entry ${generation} `

/** Returns the lowest string above all strings that begin with a prefix, or `undefined` if no such string exists. */
export const endOfPrefix = (prefix: string): string | undefined => {
  const points = Array.from(prefix, (char) => char.codePointAt(0)!)
  const last = points.findLastIndex((point) => point < 0x10ffff)
  // The increment skips the surrogate range, whose code points are not characters.
  return last < 0
    ? undefined
    : String.fromCodePoint(...points.slice(0, last), points[last] === 0xd7ff ? 0xe000 : points[last]! + 1)
}

/** Returns the lowest string that sorts after `key`. */
export const keyAfter = (key: string): string => `${key}\0`

// ---- writes that are not committed

/** An uncommitted write to a collection, as a node of a linked list that leads back to the last committed write. */
export interface PendingWrite {
  /** The key under which the entry is stored, or `undefined` if the write clears a collection. */
  readonly key: string | undefined
  readonly value: Uint8Array | undefined
  /** The generations of all collections after this write. */
  readonly generations: Generations
  /** The number of writes and their bytes, summed over this write and all earlier writes. */
  readonly count: number
  readonly bytes: number
  /**
   * The previous write. Once this write is committed, the field is set to `"committed"`, so that earlier writes can be
   * garbage-collected.
   */
  before: PendingWrite | "committed" | undefined
  /**
   * A range of keys that a read has found empty right after this write. Later reads don't query the store for this
   * range, because the store still has the entries that the uncommitted writes have removed.
   */
  emptied?: ItemRange
  /**
   * The whole range of the read that set `emptied`. It is set only if the pending writes up to this write have touched
   * nothing in the range outside `emptied`.
   */
  summarized?: ItemRange | undefined
}

/** A range of item keys, which includes `from` and excludes `to`. */
export interface ItemRange {
  readonly from: string
  readonly to: string
}

export const isPending = (write: PendingWrite | undefined): boolean =>
  write !== undefined && write.before !== "committed"

export const withWrite = (
  before: PendingWrite | undefined,
  generations: Generations,
  key?: string,
  value?: Uint8Array
): PendingWrite => ({
  key,
  value,
  generations,
  count: (before?.count ?? 0) + 1,
  bytes: (before?.bytes ?? 0) + (key?.length ?? 0) + (value?.length ?? 0),
  before
})

/**
 * Returns the latest uncommitted value for each selected key, which is `undefined` for a removed entry. Only writes
 * after `since` count.
 */
export const pendingItems = (
  last: PendingWrite | undefined,
  isSelected: (key: string) => boolean,
  since?: PendingWrite
): Map<string, Uint8Array | undefined> => {
  const items = new Map<string, Uint8Array | undefined>()
  for (let write = last; write !== undefined && write.before !== "committed"; write = write.before) {
    if (write === since) break
    if (write.key !== undefined && !items.has(write.key) && isSelected(write.key)) items.set(write.key, write.value)
  }
  return items
}

/** Returns the latest uncommitted write that has an `emptied` range for which `isSelected` is true. */
export const findEmptied = (
  last: PendingWrite | undefined,
  isSelected: (range: ItemRange) => boolean
): PendingWrite | undefined => {
  for (let write = last; write !== undefined && write.before !== "committed"; write = write.before) {
    if (write.emptied !== undefined && isSelected(write.emptied)) return write
  }
  return undefined
}

// ---- collections that expire

const EXPIRING_PREFIX = "\n"

/** Returns the name of an internal collection whose entries are all written before `wallMs`. */
export const expiringAt = (wallMs: number): string => `${EXPIRING_PREFIX}${wallMs}`

export const isExpiring = (collection: string): boolean => collection.startsWith(EXPIRING_PREFIX)

/** Drops the collections whose entries were all written before a time. Returns the same map if nothing has expired. */
export const withoutExpired = (generations: Generations, beforeMs: number): Generations => {
  const remaining = [...generations].filter(([name]) => !isExpiring(name) || Number(name.slice(1)) > beforeMs)
  return remaining.length === generations.size ? generations : new Map(remaining)
}
