/**
 * Compacts the names that haven't changed for a while. A node has an entry for every name of the
 * cluster, so those names move to the replica's cold storage (`protocol/table/coldNames.ts`), and lose their slots.
 * On a node with many names, new names start in cold storage. Reading a cold name creates a temporary slot, and
 * changing it first takes it out of cold storage.
 */
import { Context } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import type { ColdKey, ColdName } from "../../protocol/table/coldNames.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { SLICE_SIZE } from "../../util/pacing/timeSlicing.ts"
import { ChangedNames } from "./changedNames.ts"
import { NameSlot } from "./nameSlot.ts"
import { ColdNameHolder, RecentHolders } from "./recentHolders.ts"

/** Names that have not changed for this long go to cold storage. */
export const CoolAfterMs: Context.Reference<number> = Context.Reference("sworm/CoolAfterMs", {
  defaultValue: () => 30_000
})

/**
 * No name goes to cold storage while the node knows fewer names than this. So few names take little memory, and a
 * failover is twice as fast if it needn't take names out of cold storage.
 */
export const ColdStorageThreshold: Context.Reference<number> = Context.Reference("sworm/CoolFrom", {
  defaultValue: () => 20_000
})

/**
 * The claims of this node's new processes go straight to cold storage once the node knows this fraction of
 * `ColdStorageThreshold` names. That doesn't slow down a failover, which reads the copies of those claims on other
 * nodes.
 */
export const OWN_CLAIMS_FRACTION: number = 1 / 10

/**
 * If more names than this are waiting to go to cold storage, the oldest go there immediately. During a mass start, the
 * slots of idle names would otherwise take most of the memory.
 */
const MAX_QUEUED_NAMES = 50_000
/** The most names that one batch moves to cold storage. A batch takes about a millisecond. */
const BATCH_SIZE = 500
/** The most temporary slots that are cached for names in cold storage. */
const MAX_CACHED_SLOTS = 65_536

export type ColdStorage = Pick<
  Replica,
  "coldHolder" | "coldKeys" | "coldNames" | "coldSize" | "cool" | "readCold" | "sections" | "thaw"
>

export interface ColdStorageOptions {
  readonly cold: () => ColdStorage
  readonly coolAfterMs: number
  readonly nowMs: () => number
  readonly isGone: (section: SectionId) => boolean
}

/** Moves names that haven't changed for a while to cold storage, and reads them from there. */
export class ColdStorageManager {
  readonly #options: ColdStorageOptions
  /** Whether this node knows so few names that none goes to cold storage. */
  readonly #hasFewNames: () => boolean
  readonly #changedNames = new ChangedNames()
  /** The names that were in use when they were due for cold storage, and have been queued again. */
  readonly #postponedNames = new ChangedNames()
  /** The temporary slots of names that were recently read from cold storage, by sworm and name. */
  readonly #cachedSlots = new Map<string, NameSlot>()
  readonly #holders = new RecentHolders()

  constructor(options: ColdStorageOptions, hasFewNames: () => boolean) {
    this.#options = options
    this.#hasFewNames = hasFewNames
  }

  get isEmpty(): boolean {
    return this.#options.cold().coldSize === 0
  }

  /** Whether names are waiting to go to cold storage. */
  get isWaiting(): boolean {
    return this.#changedNames.size + this.#postponedNames.size > 0
  }

  /** Queues a name that has just changed. It goes to cold storage unless it changes again within `coolAfterMs`. */
  changed(slot: NameSlot): void {
    this.#changedNames.push(slot, this.#options.nowMs())
  }

  /**
   * Moves one batch of names that haven't changed for `coolAfterMs` to cold storage, and calls `onCooled` with each of
   * their slots. Returns whether more names are due.
   */
  cool(isInUse: (slot: NameSlot) => boolean, onCooled: (slot: NameSlot) => void): boolean {
    const { cold, coolAfterMs, isGone, nowMs } = this.#options
    const now = nowMs()
    const hasFewNames = this.#hasFewNames()
    const hasWaitedLongEnough = (queue: ChangedNames): boolean => queue.oldestMs <= now - coolAfterMs
    const dueQueue = (): ChangedNames | undefined =>
      this.#changedNames.size > MAX_QUEUED_NAMES || hasWaitedLongEnough(this.#changedNames)
        ? this.#changedNames
        : hasWaitedLongEnough(this.#postponedNames)
        ? this.#postponedNames
        : undefined
    for (let count = 0; count < BATCH_SIZE; count++) {
      const queue = dueQueue()
      if (queue === undefined) return false
      const slot = queue.take()
      const section = slot?.top?.section
      if (slot === undefined || slot.isCold || section === undefined || hasFewNames) continue
      if (isGone(section) || isInUse(slot)) this.#postponedNames.push(slot, now)
      else if (cold().cool(section, slot.sworm, slot.name)) {
        slot.isCold = true
        onCooled(slot)
      }
    }
    return dueQueue() !== undefined
  }

  /** Takes a name out of cold storage, and returns its new slot. */
  thaw(sworm: string, name: string): NameSlot | undefined {
    this.#holders.delete(sworm, name)
    if (this.#cachedSlots.size > 0) this.#cachedSlots.delete(keyOf(sworm, name))
    const coldName = this.#options.cold().thaw(sworm, name)
    if (coldName === undefined) return undefined
    const slot = slotOf(coldName)
    this.changed(slot)
    return slot
  }

  /** Returns the location of a process from the cache of recent lookups. Only names in cold storage are cached. */
  recentHolder(sworm: string, name: string): ColdNameHolder | undefined {
    return this.#holders.get(sworm, name)
  }

  /** Reads the location of a process from cold storage, and may add it to the cache of recent lookups. */
  readHolder(sworm: string, name: string): ColdNameHolder | undefined {
    const coldHolder = this.#options.cold().coldHolder(sworm, name)
    if (coldHolder === undefined) return undefined
    const holder = new ColdNameHolder(sworm, name, coldHolder.section, coldHolder.epoch, coldHolder.continuity)
    this.#holders.offer(sworm, holder)
    return holder
  }

  /** Returns a temporary, read-only slot for a name in cold storage. */
  read(sworm: string, name: string): NameSlot | undefined {
    const key = keyOf(sworm, name)
    const cachedSlot = this.#cachedSlots.get(key)
    if (cachedSlot !== undefined) return cachedSlot
    const coldName = this.#options.cold().readCold(sworm, name)
    if (coldName === undefined) return undefined
    if (this.#cachedSlots.size >= MAX_CACHED_SLOTS) this.#cachedSlots.clear()
    const slot = coldSlotOf(coldName)
    this.#cachedSlots.set(key, slot)
    return slot
  }

  /**
   * Yields the names of all sworms in cold storage, without their claims. The names come in the order of their writes,
   * which compaction preserves, so a reader that pauses misses no name that stays in cold storage.
   */
  *keys(): Generator<ColdKey> {
    const cold = this.#options.cold()
    for (const section of [...cold.sections()]) {
      for (let keys = cold.coldKeys(section, 0, SLICE_SIZE); keys.length > 0;) {
        yield* keys
        keys = cold.coldKeys(section, keys.at(-1)!.version, SLICE_SIZE)
      }
    }
  }

  /** Yields read-only slots for the cold names of one sworm or of all sworms, omitting the first `skipped`. */
  *slots(sworm: string | undefined, skipped: number): Generator<NameSlot> {
    for (const coldName of this.#options.cold().coldNames(sworm, skipped)) yield coldSlotOf(coldName)
  }
}

const slotOf = ({ entry, name, section, sworm }: ColdName): NameSlot => {
  const slot = new NameSlot(sworm, name)
  slot.set(section, entry)
  return slot
}

const coldSlotOf = (coldName: ColdName): NameSlot => {
  const slot = slotOf(coldName)
  slot.isCold = true
  return slot
}
