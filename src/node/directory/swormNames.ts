/** The index of one sworm: its names, aliases, groups and hosts, and how many names each node has. */
import type { Claim, Held } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Arrivals } from "../../protocol/rules/arrivals.ts"
import { LargeMap } from "../../protocol/table/largeMap.ts"
import { HASH_SEED } from "../../util/hashSeed.ts"
import type { Offer } from "../../protocol/wire/wire.ts"
import type { Slot } from "./nameEntries.ts"
import { NameFilter } from "./nameFilter.ts"
import type { NameWaiters } from "./nameWaiters.ts"
import { addCount } from "../../util/addCount.ts"

const NONE: ReadonlyArray<string> = []
/** No filter is built for more slots than this, since building it would take more than a few ms. */
const MAX_FILTER_NAMES = 50_000
/** Once this many names have gone straight to cold storage, a lookup checks the filter before the map. */
const MIN_COLD_NAMES_FOR_FILTER = 50_000

type NameTest = (name: string) => boolean

export class SwormNames {
  readonly id: string
  readonly slots: LargeMap<Slot> = new LargeMap(HASH_SEED)
  /** A Bloom filter of the names of all slots. It may still contain names whose slots have been removed. */
  #filter: NameFilter | undefined
  /** Number of names that have gone straight to cold storage. */
  #coldArrivalCount = 0
  readonly aliases = new Map<string, Set<Slot>>()
  readonly groups = new Map<string, Set<string>>()
  /** Names with groups whose first claim is released or suspended. `groups` does not have them. */
  readonly releasedMembers = new Set<Slot>()
  /** Number of names, by section. */
  readonly counts = new Map<SectionId, number>()
  /** The number of processes by section. Adopted names don't count as load. */
  readonly loads = new Map<SectionId, number>()
  readonly offers = new Map<SectionId, Offer>()
  /** This counter increases whenever a node starts or stops hosting the sworm. */
  generation = 0

  constructor(id: string) {
    this.id = id
  }

  /** Updates the index after a change of a name. */
  changed(slot: Slot, before: Held | undefined, aliasesBefore: ReadonlyArray<string>): void {
    const after = slot.top
    if (before?.section !== after?.section) {
      if (before !== undefined) this.#adjustCounts(before, -1)
      if (after !== undefined) this.#adjustCounts(after, 1)
    }
    reindex(this.groups, before?.claim.groups ?? NONE, after?.claim.groups ?? NONE, slot.name)
    if (after === undefined && groupsOf(slot).length > 0) this.releasedMembers.add(slot)
    else if (this.releasedMembers.size > 0) this.releasedMembers.delete(slot)
    reindex(this.aliases, aliasesBefore, aliasesOf(slot), slot)
  }

  /**
   * Returns the slot of a name. If many names are in cold storage, most lookups miss, and the filter detects a miss
   * faster than the map.
   */
  slot(name: string): Slot | undefined {
    const isAbsent = this.#coldArrivalCount >= MIN_COLD_NAMES_FOR_FILTER &&
      this.updatedFilter()?.mayHaveText(name) === false
    return isAbsent ? undefined : this.slots.get(name)
  }

  add(slot: Slot): void {
    this.slots.set(slot)
    this.#filter?.add(slot.name)
  }

  /** Returns the filter of the slots' names, and rebuilds a missing or full filter unless there are too many slots. */
  updatedFilter(): NameFilter | undefined {
    if (this.#filter?.isFull !== false && this.slots.size <= MAX_FILTER_NAMES) {
      this.#filter = new NameFilter(Array.from(this.slots.values(), ({ name }) => name))
    }
    return this.#filter
  }

  /**
   * Returns the predicates that select the arriving names that need slots, because something on this node waits for
   * them or another node already has an entry for them.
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
 * Returns the claim whose groups and aliases are indexed. It may be released or suspended, because a process keeps its
 * groups and aliases while it moves, or while it outlives another instance.
 */
const indexedClaim = (slot: Slot): Claim | undefined =>
  slot.first ?? (slot.isEmpty ? undefined : slot.view.suspended?.[0]?.claim)

export const groupsOf = (slot: Slot): ReadonlyArray<string> => indexedClaim(slot)?.groups ?? NONE

export const aliasesOf = (slot: Slot): ReadonlyArray<string> => indexedClaim(slot)?.extras?.aliases ?? NONE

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
