/**
 * Names that rest. A node has an entry for every name of the cluster; those that have not changed for a while move to the
 * replica's cold storage (`protocol/table/coldNames.ts`), and have no slot here. On a node with many names, new ones begin there.
 * Reading such a name makes a temporary slot; a change takes the name out of cold storage first.
 */
import { Context } from "effect"
import type { ColdKey, ColdName } from "../../protocol/table/coldNames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { keyOf } from "../../util/keyOf.ts"
import { SLICE_SIZE } from "../../util/slices.ts"
import { ChangedNames } from "./changedNames.ts"
import { Slot } from "./nameEntries.ts"
import { RecentHolders, RestingHolder } from "./recentHolders.ts"
import type { Replica } from "../../protocol/rules/replica.ts"

/** Names that have not changed for this long go to cold storage. */
export const CoolAfterMs: Context.Reference<number> = Context.Reference("sworm/CoolAfterMs", {
  defaultValue: () => 30_000
})

/**
 * With fewer names than this, all stay objects: they take little memory then, and a failover is twice as fast if no name has
 * to leave cold storage for it.
 */
export const CoolFrom: Context.Reference<number> = Context.Reference("sworm/CoolFrom", {
  defaultValue: () => 20_000
})

/**
 * New claims of this node go straight to cold storage from this share of `CoolFrom` on. A failover reads the copies on other
 * nodes, so it is not slower for that.
 */
export const OWN_SHARE: number = 1 / 10

/**
 * If more names than this wait, the oldest go at once. When many start, most objects would otherwise be those of names that
 * rest already.
 */
const MAX_WAITING = 50_000
/** Batch size, which takes about a ms. */
const MAX_COOLED = 500
/** Limit of cached slots of names in cold storage. */
const MAX_RECENT = 65_536

export type ColdStorage = Pick<
  Replica,
  "coldHolder" | "coldKeys" | "coldNames" | "coldSize" | "cool" | "readCold" | "sections" | "thaw"
>

export interface RestingOptions {
  readonly cold: () => ColdStorage
  readonly coolAfterMs: number
  readonly nowMs: () => number
  readonly isGone: (section: SectionId) => boolean
}

export class RestingNames {
  readonly #options: RestingOptions
  /** Whether this node knows so few names that none goes to cold storage. */
  readonly #areFew: () => boolean
  readonly #waiting = new ChangedNames()
  /** Names that were in use when it was their turn, and wait once more. */
  readonly #used = new ChangedNames()
  /** Slots of recently read names, by key. */
  readonly #recent = new Map<string, Slot>()
  readonly #holders = new RecentHolders()

  constructor(options: RestingOptions, areFew: () => boolean) {
    this.#options = options
    this.#areFew = areFew
  }

  get isEmpty(): boolean {
    return this.#options.cold().coldSize === 0
  }

  /** Whether names are waiting to go to cold storage. */
  get isWaiting(): boolean {
    return this.#waiting.size + this.#used.size > 0
  }

  /** A name has changed, and may rest from now on. */
  changed(slot: Slot): void {
    this.#waiting.push(slot, this.#options.nowMs())
  }

  /**
   * Moves names that have rested for long enough to cold storage, a limited number at a time. `dropped` is called for each
   * slot that is not needed any more. Returns whether more names are due.
   */
  cool(isInUse: (slot: Slot) => boolean, dropped: (slot: Slot) => void): boolean {
    const { cold, coolAfterMs, isGone, nowMs } = this.#options
    const now = nowMs()
    const areFew = this.#areFew()
    const isRested = (names: ChangedNames): boolean => names.oldestMs <= now - coolAfterMs
    const due = (): ChangedNames | undefined =>
      this.#waiting.size > MAX_WAITING || isRested(this.#waiting)
        ? this.#waiting
        : isRested(this.#used)
        ? this.#used
        : undefined
    for (let count = 0; count < MAX_COOLED; count++) {
      const names = due()
      if (names === undefined) return false
      const slot = names.take()
      const section = slot?.top?.section
      if (slot === undefined || slot.isCold || section === undefined || areFew) continue
      if (isGone(section) || isInUse(slot)) this.#used.push(slot, now)
      else if (cold().cool(section, slot.sworm, slot.name)) {
        slot.isCold = true
        dropped(slot)
      }
    }
    return due() !== undefined
  }

  /** Takes a name out of cold storage; returns its new slot. */
  thaw(sworm: string, name: string): Slot | undefined {
    this.#holders.delete(sworm, name)
    if (this.#recent.size > 0) this.#recent.delete(keyOf(sworm, name))
    const found = this.#options.cold().thaw(sworm, name)
    if (found === undefined) return undefined
    const slot = slotOf(found)
    this.changed(slot)
    return slot
  }

  /** The holder of a name, if it is cached: then the name has no slot. */
  recentHolder(sworm: string, name: string): RestingHolder | undefined {
    return this.#holders.get(sworm, name)
  }

  /** Reads the holder of a name that is not cached. */
  readHolder(sworm: string, name: string): RestingHolder | undefined {
    const read = this.#options.cold().coldHolder(sworm, name)
    if (read === undefined) return undefined
    const holder = new RestingHolder(sworm, name, read.section, read.epoch, read.continuity)
    this.#holders.note(sworm, holder)
    return holder
  }

  /** The slot of a name, for reading only. */
  read(sworm: string, name: string): Slot | undefined {
    const key = keyOf(sworm, name)
    const recent = this.#recent.get(key)
    if (recent !== undefined) return recent
    const found = this.#options.cold().readCold(sworm, name)
    if (found === undefined) return undefined
    if (this.#recent.size >= MAX_RECENT) this.#recent.clear()
    const slot = coldSlotOf(found)
    this.#recent.set(key, slot)
    return slot
  }

  /**
   * Reads the names of all sworms in cold storage, without their claims. It follows the order of their writes, which compaction
   * doesn't change, so a reader that takes breaks misses no name that stays in cold storage.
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

  /** The slots of all names of a sworm, or of all, after the first `skipped`; for reading only. */
  *slots(sworm: string | undefined, skipped: number): Generator<Slot> {
    for (const found of this.#options.cold().coldNames(sworm, skipped)) yield coldSlotOf(found)
  }
}

const slotOf = ({ entry, name, section, sworm }: ColdName): Slot => {
  const slot = new Slot(sworm, name)
  slot.set(section, entry)
  return slot
}

const coldSlotOf = (found: ColdName): Slot => {
  const slot = slotOf(found)
  slot.isCold = true
  return slot
}
