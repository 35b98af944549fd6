/** The index over all replicated entries: who has which name, the groups, and the hosts of each sworm. */
import { Effect, Option } from "effect"
import type { Arrivals } from "../../protocol/rules/arrivals.ts"
import { type Claim, compareClaims, type Held, type NameEntry, type NameView } from "../../protocol/rules/claims.ts"
import { isStillFailed } from "../../protocol/rules/garbage.ts"
import { compareText, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import {
  type GivenUpEntry,
  type MetaEntry,
  type Offer,
  parseKey,
  parseStoreKey,
  parseUndecodableKey
} from "../../protocol/wire/wire.ts"
import type { Entry, RegistryChange } from "../../Registry.ts"
import type { Location } from "../../messaging/calls/locator.ts"
import type { ProcessRef } from "../../SwormError.ts"
import type { Port } from "../../util/port.ts"
import type { Topic } from "../../util/topic.ts"
import { History, type HistoryOptions } from "./history.ts"
import { Records } from "./records.ts"
import { entryOf, isSameCopy, Slot } from "./nameEntries.ts"
import { NameOrders } from "./nameOrders.ts"
import { NameWaiters } from "./nameWaiters.ts"
import { RestingHolder } from "./recentHolders.ts"
import { OWN_SHARE, RestingNames, type RestingOptions } from "./restingNames.ts"
import { aliasesOf, groupsOf, SwormNames } from "./swormNames.ts"
import { Watches } from "./watches.ts"
import { keyOf } from "../../util/keyOf.ts"

const NOTHING: NameView = { claims: [], tombed: [], lapsed: [], endedEpoch: 0, endReason: undefined, highestEpoch: 0 }

/** The directory's reports and questions to the rooms above. */
export interface DirectoryListener {
  /** Whether a name can't go to cold storage now: an operation on it is under way, or its process is not just running. */
  readonly isInUse: (slot: Slot) => boolean
  /** Called after every change of a name, for the reconciler. */
  readonly onName: (slot: Slot) => void
  /** Called when the last claim of a name has ended, before any caller or watcher learns that. */
  readonly onVacant: (slot: Slot, last: Claim | undefined) => void
  /** Tells which names of other nodes concern something that this node keeps; `undefined` if none can. */
  readonly isAwaited: (sworm: string) => ((name: string) => boolean) | undefined
  /** Called when a node starts or stops hosting a sworm. */
  readonly onHosts: (sworm: string) => void
  /** Called when a node records a failed process, or drops the record. */
  readonly onGivenUp: (sworm: string, name: string) => void
}

export interface DirectoryOptions extends RestingOptions, HistoryOptions {
  /** Number of names from which on they go to cold storage. */
  readonly coolFrom: number
  readonly listener: Port<DirectoryListener>
}

export class Directory {
  readonly #options: DirectoryOptions
  readonly #sworms = new Map<string, SwormNames>()
  /** Caches the last sworm: most programs have few, and ask for the same one many times. */
  #last: SwormNames | undefined
  /** The callers of `changed`. */
  readonly waiters: NameWaiters = new NameWaiters()
  /** Caches the last lookup: a registration asks for the same name ten times. */
  #lastName: string | undefined
  #lastSworm = ""
  #lastSlot: Slot | undefined
  readonly #resting: RestingNames
  /** Whether the last name that was looked up is neither here nor in cold storage. */
  #isLastAbsent = false
  /** The holder of the last name, if that is in cold storage and was read. */
  #lastHolder: RestingHolder | undefined
  readonly changes: Topic<RegistryChange>
  readonly watches: Watches
  readonly orders: NameOrders = new NameOrders((sworm, group) =>
    group === undefined ? this.#names(sworm) : this.claimedIn(sworm, group)
  )
  /** Reasons why no node can decode the state of a name. */
  readonly undecodable: Records<string> = new Records()
  /** Ids of the stores in which nodes keep durable names. */
  readonly #stores: Records<string> = new Records()
  readonly history: History
  readonly metas: Records<MetaEntry> = new Records()
  readonly givenUp: Records<GivenUpEntry> = new Records()
  /** Names whose former process is still closing after the end of its registration. */
  readonly closing: Records<unknown> = new Records()
  /** Adoptions that have just been replaced, with the epoch of their tombstone, by the key of their name (`registry/replacing.ts`). */
  readonly replacements: Map<string, { readonly epoch: number; readonly claim: Claim }> = new Map()

  constructor(options: DirectoryOptions, changes: Topic<RegistryChange>) {
    this.#options = options
    this.changes = changes
    this.#resting = new RestingNames(options, () => this.#hasFewNames())
    this.history = new History(options)
    this.watches = new Watches(this)
  }

  get #listener(): DirectoryListener | undefined {
    return this.#options.listener.connected
  }

  #sworm(id: string): SwormNames {
    let sworm = this.#known(id)
    if (sworm === undefined) this.#sworms.set(id, this.#last = sworm = new SwormNames(id))
    return sworm
  }

  #known(id: string): SwormNames | undefined {
    if (this.#last?.id !== id) this.#last = this.#sworms.get(id)
    return this.#last
  }

  /** Applies a change of a section. */
  apply(section: SectionId, key: string, value: unknown): void {
    const text = typeof value === "string" ? value : undefined
    const undecodable = parseUndecodableKey(key)
    if (undecodable !== undefined) return this.undecodable.set(undecodable.sworm, undecodable.name, section, text)
    const storeKey = parseStoreKey(key)
    if (storeKey !== undefined) return this.#stores.set(storeKey, "", section, text)
    const parsed = parseKey(key)
    if (parsed === undefined) return
    const sworm = this.#sworm(parsed.sworm)
    switch (parsed._tag) {
      case "Sworm": {
        if (value === undefined) sworm.offers.delete(section)
        else sworm.offers.set(section, value as Offer)
        sworm.generation++
        return this.#listener?.onHosts(parsed.sworm)
      }
      case "Meta":
        return this.metas.set(parsed.sworm, parsed.name, section, value as MetaEntry | undefined)
      case "GivenUp":
        this.givenUp.set(parsed.sworm, parsed.name, section, value as GivenUpEntry | undefined)
        return this.#listener?.onGivenUp(parsed.sworm, parsed.name)
      case "Closing":
        this.closing.set(parsed.sworm, parsed.name, section, value)
        return this.waiters.wake(parsed.sworm, parsed.name)
      case "Name":
        return this.#applyName(sworm, parsed.name, section, value as NameEntry | undefined)
    }
  }

  #applyName(
    sworm: SwormNames,
    name: string,
    section: SectionId,
    entry: NameEntry | undefined
  ): void {
    const slot = sworm.slots.get(name) ?? this.#thaw(sworm, name) ??
      this.#add(sworm, new Slot(sworm.id, name))
    const before = slot.top
    const firstBefore = slot.first
    const aliasesBefore = aliasesOf(slot)
    const groupsBefore = groupsOf(slot)
    slot.set(section, entry)
    const after = slot.top
    sworm.changed(slot, before, aliasesBefore)
    this.orders.regroup(sworm.id, name, groupsBefore, groupsOf(slot))
    if (slot.isEmpty) {
      sworm.slots.delete(name)
      this.orders.delete(sworm.id, name)
      this.#lastName = undefined
    } else if (slot.first === undefined) this.#listener?.onVacant(slot, firstBefore)
    this.#notify(slot, before, after)
    this.#notifyAliases(slot, aliasesBefore)
    // A watch reports no sleep, so it has to report the end of a name that was fetched from the store but never ran.
    const endsAsleep = firstBefore?.mode === "released" && slot.first === undefined && entry?.tombstone !== undefined &&
      this.isStored(sworm.id)
    this.watches.changed(slot, endsAsleep ? { section, claim: firstBefore } : before)
    this.history.note(slot, before, after)
    this.#listener?.onName(slot)
    if (slot.only !== undefined) this.#resting.changed(slot)
  }

  /** Whether this node knows fewer names than a share of `coolFrom`. */
  #hasFewNames(share = 1): boolean {
    const { cold, coolFrom } = this.#options
    let names = cold().coldSize
    if (names >= share * coolFrom) return false
    for (const { slots } of this.#sworms.values()) names += slots.size
    return names < share * coolFrom
  }

  /**
   * Prepares for names of another node that may go to cold storage as they arrive, without a slot. `expected`: the number
   * of keys that a joining node is about to receive.
   */
  arrivals(section: SectionId, sworm: string, expected = 0): Arrivals | undefined {
    const { coolFrom, isGone } = this.#options
    // the reconciler looks at the names of a dead node
    if (isGone(section) || (expected < coolFrom && this.#hasFewNames())) return undefined
    const names = this.#sworm(sworm)
    const { changes, orders } = this
    const onStored = (name: string, epoch: number): void => {
      orders.add(sworm, name)
      changes.publish({ sworm, name, ref: { sworm, name, node: nodeOf(section), epoch }, before: undefined })
    }
    return {
      ...names.needed(this.waiters, this.watches.watched(sworm), this.#listener?.isAwaited(sworm)),
      onStored: changes.hasSubscribers || orders.has(sworm) ? onStored : undefined,
      onStoredCount: (arrived) => {
        this.#lastName = undefined
        names.arrived(section, arrived)
      }
    }
  }

  /** Whether the first claim of a name may go straight to cold storage: nothing on this node depends on the name. */
  mayBeginCold(sworm: string, name: string): boolean {
    return this.isUnknown(sworm, name) && !this.#hasFewNames(OWN_SHARE) &&
      !this.waiters.has(sworm, name) &&
      this.watches.watched(sworm)?.(name) !== true && this.#listener?.isAwaited(sworm)?.(name) !== true
  }

  /** Indexes a claim that went straight to cold storage. */
  beganCold(sworm: string, name: string, section: SectionId, { continuity, epoch }: Claim): void {
    const holder = new RestingHolder(sworm, name, section, epoch, continuity)
    this.#sworm(sworm).arrived(section, 1)
    this.orders.add(sworm, name)
    // the start goes on to ask for this name
    this.warmSlot(sworm, name)
    this.#isLastAbsent = false
    this.#lastHolder = holder
    this.history.started(sworm, name, { section, claim: holder })
    if (!this.changes.hasSubscribers) return
    this.changes.publish({ sworm, name, ref: Option.getOrUndefined(holder.found), before: undefined })
  }

  #add(sworm: SwormNames, slot: Slot): Slot {
    sworm.add(slot)
    // An order that is being built would miss a name that leaves cold storage, too.
    this.orders.add(sworm.id, slot.name)
    this.#lastName = undefined
    return slot
  }

  #thaw(sworm: SwormNames, name: string): Slot | undefined {
    const slot = this.#resting.thaw(sworm.id, name)
    return slot === undefined ? undefined : this.#add(sworm, slot)
  }

  /** Whether names are waiting to go to cold storage. */
  get isCooling(): boolean {
    return this.#resting.isWaiting
  }

  /** Moves some resting names to cold storage; returns whether more are due. */
  cool(): boolean {
    return this.#resting.cool(
      (slot) => this.#listener?.isInUse(slot) === true || this.watches.isPending(slot),
      ({ name, sworm }) => {
        this.#known(sworm)?.slots.delete(name)
        this.#lastName = undefined
      }
    )
  }

  /** The slot of a name for reading only: that of a name in cold storage is temporary. */
  #read(sworm: string, name: string): Slot | undefined {
    const slot = this.warmSlot(sworm, name)
    if (slot !== undefined || this.#isLastAbsent || this.#resting.isEmpty) return slot
    const resting = this.#resting.read(sworm, name)
    if (resting === undefined) this.#isLastAbsent = true
    return resting
  }

  #notify(slot: Slot, before: Held | undefined, after: Held | undefined): void {
    if (isSameCopy(before, after)) return
    const { name, sworm } = slot
    this.waiters.wake(sworm, name)
    if (!this.waiters.isEmpty) aliasesOf(slot).forEach((alias) => this.waiters.wake(sworm, alias))
    if (!this.changes.hasSubscribers) return
    const ref = after === undefined ? undefined : slot.ref
    this.changes.publish({ sworm, name, ref, before: before === undefined ? undefined : slot.refOf(before) })
  }

  #notifyAliases(slot: Slot, before: ReadonlyArray<string>): void {
    for (const alias of aliasesOf(slot)) {
      if (this.waiters.has(slot.sworm, alias) && !before.includes(alias)) this.waiters.wake(slot.sworm, alias)
    }
  }

  // ---- one name

  /** The slot of a name, which is taken out of cold storage for that. */
  slot(sworm: string, name: string): Slot | undefined {
    const slot = this.warmSlot(sworm, name)
    if (slot !== undefined || this.#isLastAbsent || this.#resting.isEmpty) return slot
    const names = this.#known(sworm)
    const thawed = names === undefined ? undefined : this.#thaw(names, name)
    if (thawed === undefined) this.#isLastAbsent = true
    return thawed
  }

  /** The slot of a name that is not in cold storage. */
  warmSlot(sworm: string, name: string): Slot | undefined {
    if (name !== this.#lastName || sworm !== this.#lastSworm) {
      this.#lastName = name
      this.#lastSworm = sworm
      this.#isLastAbsent = false
      this.#lastHolder = undefined
      this.#lastSlot = this.#known(sworm)?.slot(name)
    }
    return this.#lastSlot
  }

  view(sworm: string, name: string): NameView {
    return this.#read(sworm, name)?.view ?? NOTHING
  }

  /** The first claim of a name, whether a node runs it or not. */
  firstClaim(sworm: string, name: string): Claim | undefined {
    return this.#read(sworm, name)?.first
  }

  /** The claim that describes a registered name: its first, or the last one while its continuation or its successor is expected. */
  registeredClaim(sworm: string, name: string): Claim | undefined {
    const slot = this.#read(sworm, name)
    return slot?.first ?? this.#continuing(slot) ??
      (this.awaitsSuccessor(sworm, name) ? this.replacements.get(keyOf(sworm, name))!.claim : undefined)
  }

  /** Whether no node has an entry of the name, and no process has it as an alias. */
  isUnknown(sworm: string, name: string): boolean {
    if (this.warmSlot(sworm, name) !== undefined || this.hasAliases(sworm)) return false
    if (this.#isLastAbsent || this.#resting.isEmpty) return true
    return this.#isLastAbsent = this.#options.cold().coldHolder(sworm, name) === undefined
  }

  /** This section's entry of a name, without taking it out of cold storage. */
  entryAt(section: SectionId, sworm: string, name: string): NameEntry | undefined {
    return this.#read(sworm, name)?.entryOf(section)
  }

  /** Whether the name is registered, as a name or an alias, in whatever mode. */
  isClaimed(sworm: string, name: string): boolean {
    return this.view(sworm, name).claims.length > 0 || this.mayContinue(sworm, name) ||
      this.bestOf(sworm, name) !== undefined
  }

  /** Whether an adoption has been replaced, and the claim of its successor is still expected. */
  awaitsSuccessor(sworm: string, name: string): boolean {
    return this.replacements.size > 0 &&
      this.replacements.get(keyOf(sworm, name))?.epoch === this.view(sworm, name).highestEpoch
  }

  /** Whether a copy may outlive the failure or the lease of another. Its node is about to continue or end it. */
  mayContinue(sworm: string, name: string): boolean {
    if (this.#continuing(this.#read(sworm, name)) !== undefined) return true
    const aliased = this.#known(sworm)?.aliases.get(name)
    return aliased !== undefined && [...aliased].some((slot) => this.#continuing(slot) !== undefined)
  }

  #continuing(slot: Slot | undefined): Claim | undefined {
    const runs = ({ claim, section }: Held): boolean => claim.mode !== "released" && !this.#options.isGone(section)
    return slot?.view.suspended?.find(runs)?.claim
  }

  /** The latest record of a process that has failed permanently, unless its name has been registered or unregistered since. */
  failure(sworm: string, name: string): readonly [SectionId, GivenUpEntry] | undefined {
    const current = [...this.givenUp.of(sworm, name)].filter(([, { epoch }]) =>
      isStillFailed(this.view(sworm, name), epoch)
    )
    return current.sort(([, a], [, b]) => b.stamp - a.stamp)[0]
  }

  /** The reason why nobody answers for a registered name, if it is known. */
  whyNot(sworm: string, name: string): string | undefined {
    if (this.ref(sworm, name) !== undefined) return undefined
    const told = this.undecodable.of(sworm, this.resolve(sworm, name)?.name ?? name)
    for (const [section, why] of told) if (!this.#options.isGone(section)) return why
    return undefined
  }

  /** The slot of a name, or of the process that has it as an alias. */
  resolve(sworm: string, name: string): Slot | undefined {
    const names = this.#known(sworm)
    const slot = this.#read(sworm, name)
    if (names === undefined || names.aliases.size === 0 || slot?.top !== undefined) return slot
    return this.bestOf(sworm, name) ?? slot
  }

  hasAliases(sworm: string): boolean {
    return (this.#known(sworm)?.aliases.size ?? 0) > 0
  }

  /** All processes with this alias. */
  allOf(sworm: string, alias: string): ReadonlyArray<Slot> {
    return [...this.#known(sworm)?.aliases.get(alias) ?? []].filter((slot) => slot.first !== undefined)
  }

  /** Of the processes with this alias, the one whose claim stands first. */
  bestOf(sworm: string, alias: string): Slot | undefined {
    if (!this.hasAliases(sworm)) return undefined
    let best: Slot | undefined
    for (const slot of this.allOf(sworm, alias)) {
      if (best === undefined || compareClaims(slot.view.claims[0]!, best.view.claims[0]!) < 0) best = slot
    }
    return best
  }

  /** The living holder of a name or alias. */
  ref(sworm: string, name: string): ProcessRef | undefined {
    const slot = this.resolve(sworm, name)
    const ref = slot?.ref
    return ref === undefined || this.#options.isGone(slot!.top!.section) ? undefined : ref
  }

  /** Whether a look-up of the name finds exactly this copy. */
  isFound(sworm: string, name: string, section: SectionId, epoch: number): boolean {
    const top = this.warmSlot(sworm, name)?.top
    // not by the cache of holders: this is asked once for each name
    const resting = top === undefined ? this.#lastHolder ?? this.#options.cold().coldHolder(sworm, name) : undefined
    return (resting?.section ?? top?.section) === section && (resting?.epoch ?? top?.claim.epoch) === epoch &&
      !this.#options.isGone(section)
  }

  /** `ref` as an option that is cached: look-ups allocate nothing. */
  found(sworm: string, name: string): Option.Option<ProcessRef> {
    const resting = this.restingHolder(sworm, name)
    if (resting !== undefined) return this.#options.isGone(resting.section) ? Option.none() : resting.found
    const slot = this.resolve(sworm, name)
    const holder = slot?.holder
    return slot === undefined || holder === undefined || this.#options.isGone(holder) ? Option.none() : slot.found
  }

  /** The holder of a name that is in cold storage, as most names are. */
  restingHolder(sworm: string, name: string): RestingHolder | undefined {
    return this.#resting.recentHolder(sworm, name) ?? this.#readHolder(sworm, name)
  }

  #readHolder(sworm: string, name: string): RestingHolder | undefined {
    if (this.#resting.isEmpty || this.warmSlot(sworm, name) !== undefined || this.#isLastAbsent) return undefined
    return this.#lastHolder ??= this.#resting.readHolder(sworm, name)
  }

  find(sworm: string, name: string): Location | undefined {
    const resting = this.restingHolder(sworm, name)
    if (resting !== undefined) return this.#options.isGone(resting.section) ? undefined : resting
    const slot = this.resolve(sworm, name)
    const top = slot?.top
    if (top === undefined || this.#options.isGone(top.section)) return undefined
    const { continuity, epoch, mode, spec } = top.claim
    return {
      name: slot!.name,
      section: top.section,
      epoch,
      continuity,
      isAdopted: mode === "adopted" && spec === undefined
    }
  }

  entry(sworm: string, name: string): Entry | undefined {
    const slot = this.resolve(sworm, name)
    const top = slot?.top
    return top === undefined || this.#options.isGone(top.section) ? undefined : entryOf(slot!, top)
  }

  // ---- all names of a sworm

  /** Reads every name that has an entry for `orders`. Cold storage comes last, since names may move there during a break. */
  *#names(sworm: string): Generator<string | undefined> {
    for (const { name } of this.#known(sworm)?.slots.values() ?? []) yield name
    for (const key of this.#resting.keys()) yield key.sworm === sworm ? key.name : undefined
  }

  /** The names in a group, with those that no node runs just now. */
  *claimedIn(sworm: string, group: string): Generator<string> {
    const names = this.#known(sworm)
    yield* names?.groups.get(group) ?? []
    for (const slot of names?.releasedMembers ?? []) {
      if ((slot.first ?? this.#continuing(slot))?.groups.includes(group) === true) yield slot.name
    }
  }

  groups(sworm: string): Array<string> {
    return [...this.#known(sworm)?.groups.keys() ?? []].sort(compareText)
  }

  /** Number of processes of a section. */
  load(sworm: string, section: SectionId): number {
    return this.#known(sworm)?.loads.get(section) ?? 0
  }

  loads(sworm: string): Iterable<readonly [SectionId, number]> {
    return this.#known(sworm)?.loads ?? []
  }

  counts(sworm: string): Iterable<readonly [SectionId, number]> {
    return this.#known(sworm)?.counts ?? []
  }

  isGone(section: SectionId): boolean {
    return this.#options.isGone(section)
  }

  // ---- hosts

  offer(sworm: string, section: SectionId): Offer | undefined {
    return this.#known(sworm)?.offers.get(section)
  }

  /** The id of the store in which a node keeps the names of the sworm; `undefined` if they are not durable there. */
  storeOf(sworm: string, section: SectionId): string | undefined {
    return this.#stores.of(sworm, "").get(section)
  }

  /** Whether a store keeps the sworm's names: then a name without a claim may be asleep. */
  isStored(sworm: string): boolean {
    return this.#stores.of(sworm, "").size > 0
  }

  /** Changes whenever the hosts of the sworm change. */
  generation(sworm: string): number {
    return this.#known(sworm)?.generation ?? 0
  }

  sworms(): ReadonlyArray<string> {
    const inUse = [...this.#sworms.values()].filter(({ counts, offers, slots }) =>
      offers.size + slots.size + counts.size > 0
    )
    return inUse.map(({ id }) => id).sort(compareText)
  }

  /** All names of a sworm, or of all, after the first `skipped`; for reading only. */
  *slots(sworm?: string, skipped = 0): Generator<Slot> {
    let at = 0
    for (const [id, { slots }] of this.#sworms) {
      if (sworm !== undefined && id !== sworm) continue
      for (const slot of slots.values()) if (at++ >= skipped) yield slot
    }
    yield* this.#resting.slots(sworm, Math.max(0, skipped - at))
  }

  /** Waits for the next change of the holder or of a closing copy, or until the name becomes an alias. */
  changed(sworm: string, name: string): Effect.Effect<void> {
    return Effect.callback<void>((resume) => Effect.sync(this.waiters.add(sworm, name, () => resume(Effect.void))))
  }
}
