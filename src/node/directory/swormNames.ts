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
/** A filter for this many names is made in a few ms. */
const MAX_FILTERED = 50_000
/** From this many names in cold storage on, a look-up asks the filter first. */
const FILTERED_FROM = 50_000

type NameTest = (name: string) => boolean

export class SwormNames {
  readonly id: string
  readonly slots: LargeMap<Slot> = new LargeMap(HASH_SEED)
  /** Has the names of all slots, and of some earlier ones. */
  #filter: NameFilter | undefined
  /** Number of names that have gone straight to cold storage. */
  #arrived = 0
  readonly aliases = new Map<string, Set<Slot>>()
  readonly groups = new Map<string, Set<string>>()
  /** Names with groups whose first claim is released or suspended. `groups` does not have them. */
  readonly releasedMembers = new Set<Slot>()
  /** Number of names, by section. */
  readonly counts = new Map<SectionId, number>()
  /** Number of processes, by section: adopted names are no load. */
  readonly loads = new Map<SectionId, number>()
  readonly offers = new Map<SectionId, Offer>()
  /** Raised whenever a node starts or stops hosting the sworm. */
  generation = 0

  constructor(id: string) {
    this.id = id
  }

  /** Updates the index after a change of a name. */
  changed(slot: Slot, before: Held | undefined, aliasesBefore: ReadonlyArray<string>): void {
    const after = slot.top
    if (before?.section !== after?.section) {
      if (before !== undefined) this.#count(before, -1)
      if (after !== undefined) this.#count(after, 1)
    }
    reindex(this.groups, before?.claim.groups ?? NONE, after?.claim.groups ?? NONE, slot.name)
    if (after === undefined && groupsOf(slot).length > 0) this.releasedMembers.add(slot)
    else if (this.releasedMembers.size > 0) this.releasedMembers.delete(slot)
    reindex(this.aliases, aliasesBefore, aliasesOf(slot), slot)
  }

  /** The slot of a name. With many names in cold storage most have none, which the filter tells faster than the map. */
  slot(name: string): Slot | undefined {
    const isAbsent = this.#arrived >= FILTERED_FROM && this.updatedFilter()?.mayHaveText(name) === false
    return isAbsent ? undefined : this.slots.get(name)
  }

  add(slot: Slot): void {
    this.slots.set(slot)
    this.#filter?.add(slot.name)
  }

  /** A filter for the names of the slots; `undefined` if it would take long to make. */
  updatedFilter(): NameFilter | undefined {
    if (this.#filter?.isFull !== false && this.slots.size <= MAX_FILTERED) {
      this.#filter = new NameFilter(Array.from(this.slots.values(), ({ name }) => name))
    }
    return this.#filter
  }

  /** Tells which arriving names have to be slots: someone waits for them, or they have entries of several nodes. */
  needed(waiters: NameWaiters, isWatched?: NameTest, isAwaited?: NameTest): Pick<Arrivals, "isNeeded" | "mayBeNeeded"> {
    const { aliases, id, slots } = this
    const areSlotsOnly = aliases.size === 0 && waiters.isEmpty && isWatched === undefined && isAwaited === undefined
    if (areSlotsOnly && slots.size === 0) return { isNeeded: undefined, mayBeNeeded: undefined }
    const filter = areSlotsOnly ? this.updatedFilter() : undefined
    return {
      isNeeded: (name) =>
        slots.has(name) || aliases.has(name) || waiters.has(id, name) ||
        isWatched?.(name) === true || isAwaited?.(name) === true,
      mayBeNeeded: filter === undefined ? undefined : (bytes, from, to) => filter.mayHave(bytes, from, to)
    }
  }

  /** Names of a section went to cold storage as they arrived. */
  arrived(section: SectionId, names: number): void {
    this.#arrived += names
    addCount(this.counts, section, names)
    addCount(this.loads, section, names)
  }

  #count({ claim, section }: Held, by: number): void {
    addCount(this.counts, section, by)
    if (claim.mode !== "adopted") addCount(this.loads, section, by)
  }
}

/** The first claim, even a released or suspended one: a process keeps its names while it moves, or outlives another copy. */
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
