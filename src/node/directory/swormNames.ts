/** The index of one sworm: its names, aliases, groups and hosts, and how many names each node has. */
import { HASH_SEED } from "../../process/hashSeed.ts"
import type { Claim, Held } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Arrivals } from "../../protocol/rules/mergePacked.ts"
import { LargeMap } from "../../protocol/table/largeMap.ts"
import type { HostOffer } from "../../protocol/wire/wire.ts"
import { addCount } from "../../util/addCount.ts"
import { BloomFilter } from "./bloomFilter.ts"
import type { NameSlot } from "./nameSlot.ts"
import type { NameWaiters } from "./nameWaiters.ts"

const NONE: ReadonlyArray<string> = []
/** No Bloom filter is built for more names than this, since building it would take more than a few ms. */
const MAX_FILTER_NAMES = 50_000
/**
 * Once this many names have gone straight to cold storage, a lookup checks the Bloom filter before the map of slots.
 */
const MIN_COLD_NAMES_FOR_FILTER = 50_000

type NameTest = (name: string) => boolean

/** The part of the directory that indexes the names of one sworm. */
export class SwormNames {
  readonly id: string
  readonly slots: LargeMap<NameSlot> = new LargeMap(HASH_SEED)
  /** A Bloom filter of the names of all slots. It may still contain names whose slots have been removed. */
  #filter: BloomFilter | undefined
  /** Number of names that have gone straight to cold storage. */
  #coldArrivalCount = 0
  readonly aliases = new Map<string, Set<NameSlot>>()
  readonly groups = new Map<string, Set<string>>()
  /** The group members that no node is running at the moment, for example during a move. `groups` omits them. */
  readonly releasedMembers = new Set<NameSlot>()
  /** All processes that no node holds at the moment. */
  readonly unheld = new Set<NameSlot>()
  /** The number of names that each node holds, by the node's section id. */
  readonly counts = new Map<SectionId, number>()
  /** The number of processes that each node runs, by the node's section id. Adopted processes don't count as load. */
  readonly loads = new Map<SectionId, number>()
  readonly offers = new Map<SectionId, HostOffer>()
  /** When each living node that has stopped hosting the sworm did so. */
  readonly withdrawnAtMs = new Map<SectionId, number>()
  /** This counter increases whenever a node starts or stops hosting the sworm. */
  generation = 0

  constructor(id: string) {
    this.id = id
  }

  /** Updates the counts, groups and aliases after a registry entry of a name has changed. */
  changed(slot: NameSlot, before: Held | undefined, aliasesBefore: ReadonlyArray<string>): void {
    const after = slot.top
    if (before?.section !== after?.section) {
      if (before !== undefined) this.#adjustCounts(before, -1)
      if (after !== undefined) this.#adjustCounts(after, 1)
    }
    reindex(this.groups, before?.claim.groups ?? NONE, after?.claim.groups ?? NONE, slot.name)
    if (after === undefined && groupsOf(slot).length > 0) this.releasedMembers.add(slot)
    else if (this.releasedMembers.size > 0) this.releasedMembers.delete(slot)
    if (after === undefined && indexedClaim(slot) !== undefined) this.unheld.add(slot)
    else if (this.unheld.size > 0) this.unheld.delete(slot)
    reindex(this.aliases, aliasesBefore, aliasesOf(slot), slot)
  }

  /**
   * Returns the slot of a name. If many names are in cold storage, most lookups miss, and the filter detects a miss
   * faster than the map.
   */
  slot(name: string): NameSlot | undefined {
    const isAbsent = this.#coldArrivalCount >= MIN_COLD_NAMES_FOR_FILTER &&
      this.updatedFilter()?.mayHaveText(name) === false
    return isAbsent ? undefined : this.slots.get(name)
  }

  add(slot: NameSlot): void {
    this.slots.set(slot)
    this.#filter?.add(slot.name)
  }

  /** Returns the filter of the slots' names, and rebuilds a missing or full filter unless there are too many slots. */
  updatedFilter(): BloomFilter | undefined {
    if (this.#filter?.isFull !== false && this.slots.size <= MAX_FILTER_NAMES) {
      this.#filter = new BloomFilter(Array.from(this.slots.values(), ({ name }) => name))
    }
    return this.#filter
  }

  /**
   * Returns the predicates that decide which names from other nodes must not go straight to cold storage. A name is
   * excluded if something on this node waits for it, or if another node already has an entry for it.
   */
  slotPredicates(
    waiters: NameWaiters,
    isWatched?: NameTest,
    isAwaited?: NameTest
  ): Pick<Arrivals, "isNeeded" | "mayBeNeeded"> {
    const { aliases, id, slots } = this
    const dependsOnlyOnSlots = aliases.size === 0 && waiters.isEmpty && isWatched === undefined &&
      isAwaited === undefined
    if (dependsOnlyOnSlots && slots.size === 0) return { isNeeded: undefined, mayBeNeeded: undefined }
    const filter = dependsOnlyOnSlots ? this.updatedFilter() : undefined
    return {
      isNeeded: (name) =>
        slots.has(name) || aliases.has(name) || waiters.has(id, name) ||
        isWatched?.(name) === true || isAwaited?.(name) === true,
      mayBeNeeded: filter === undefined ? undefined : (bytes, from, to) => filter.mayHave(bytes, from, to)
    }
  }

  /** Counts names of a section that went straight to cold storage. */
  countColdArrivals(section: SectionId, count: number): void {
    this.#coldArrivalCount += count
    addCount(this.counts, section, count)
    addCount(this.loads, section, count)
  }

  #adjustCounts({ claim, section }: Held, delta: number): void {
    addCount(this.counts, section, delta)
    if (claim.mode !== "adopted") addCount(this.loads, section, delta)
  }
}

/**
 * Returns the claim whose groups and aliases are indexed. No node needs to be serving under that claim, because a
 * process keeps its groups and aliases while it moves, and after another of its instances has failed.
 */
const indexedClaim = (slot: NameSlot): Claim | undefined =>
  slot.first ?? (slot.isEmpty ? undefined : slot.view.suspended?.[0]?.claim)

export const groupsOf = (slot: NameSlot): ReadonlyArray<string> => indexedClaim(slot)?.groups ?? NONE

export const aliasesOf = (slot: NameSlot): ReadonlyArray<string> => indexedClaim(slot)?.extras?.aliases ?? NONE

const reindex = <A>(
  index: Map<string, Set<A>>,
  before: ReadonlyArray<string>,
  after: ReadonlyArray<string>,
  item: A
): void => {
  if (before === after) return
  for (const key of before) {
    const items = index.get(key)
    if (after.includes(key) || items === undefined) continue
    items.delete(item)
    if (items.size === 0) index.delete(key)
  }
  for (const key of after) {
    index.set(key, (index.get(key) ?? new Set<A>()).add(item))
  }
}
