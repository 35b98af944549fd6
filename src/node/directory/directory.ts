/**
 * Indexes the replicated entries of all nodes: which node holds each name, the members of groups, and the hosts of each
 * sworm.
 */
import { Effect, Option } from "effect"
import type { Location } from "../../messaging/calls/locator.ts"
import { type Claim, compareClaims, type Held, type NameEntry, type NameView } from "../../protocol/rules/claims.ts"
import { isStillFailed } from "../../protocol/rules/garbageCollection.ts"
import { compareText, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Arrivals } from "../../protocol/rules/mergePacked.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import {
  type HostOffer,
  type MetaEntry,
  parseKey,
  parseStoreKey,
  parseUndecodableKey,
  type PermanentFailureEntry
} from "../../protocol/wire/wire.ts"
import type { Entry, RegistryChange } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import type { Topic } from "../../util/concurrency/topic.ts"
import type { LateBound } from "../../util/lateBound.ts"
import { ColdStorageManager, type ColdStorageOptions, OWN_CLAIMS_FRACTION } from "./coldStorageManager.ts"
import { History, type HistoryOptions } from "./history.ts"
import { entryOf, isSameInstance, NameSlot } from "./nameSlot.ts"
import { NameWaiters } from "./nameWaiters.ts"
import { ColdNameHolder } from "./recentHolders.ts"
import { ReplicatedRecords } from "./replicatedRecords.ts"
import { SortedNameCache } from "./sortedNameCache.ts"
import { aliasesOf, groupsOf, SwormNames } from "./swormNames.ts"
import { Watches } from "./watches.ts"

const EMPTY_VIEW: NameView = {
  claims: [],
  deletedIds: [],
  lapsed: [],
  deletedEpoch: 0,
  endReason: undefined,
  highestEpoch: 0
}

/** The callbacks through which the directory notifies and queries the higher layers. */
export interface DirectoryListener {
  /**
   * True if a name must not be moved to cold storage, because an operation on the name is in progress, or its process
   * is in a transitional status.
   */
  readonly isInUse: (slot: NameSlot) => boolean
  /**
   * Called whenever a registry entry of a name has changed, so that the reconciler can check whether this node must
   * act.
   */
  readonly onName: (slot: NameSlot) => void
  /** Called when a name has lost its last claim, before any caller or watcher is notified. */
  readonly onVacant: (slot: NameSlot, last: Claim | undefined) => void
  /**
   * Returns a predicate for the names of other nodes on which some data of this node depends, or `undefined` if there
   * are no such names.
   */
  readonly isAwaited: (sworm: string) => ((name: string) => boolean) | undefined
  /** Called when a node starts or stops hosting a sworm. */
  readonly onHosts: (sworm: string) => void
  /** Called when a node records that a process has failed permanently, or removes that information. */
  readonly onGivenUp: (sworm: string, name: string) => void
}

export interface DirectoryOptions extends ColdStorageOptions, HistoryOptions {
  /** Names are moved to cold storage only once this node knows at least this many names. */
  readonly coolFrom: number
  readonly isOwn: (section: SectionId) => boolean
  readonly listener: LateBound<DirectoryListener>
}

/**
 * This node's index of the registry, which answers where each process runs. A _claim_ says that a node runs a name's
 * process, and a _section_ holds all entries that one boot of a node has written.
 */
export class Directory {
  readonly #options: DirectoryOptions
  readonly #sworms = new Map<string, SwormNames>()
  /** Caches the sworm that was used last, since most programs use the same sworm many times in a row. */
  #lastSwormNames: SwormNames | undefined
  /** The callers of `changed` that are still waiting. */
  readonly waiters: NameWaiters = new NameWaiters()
  /** Caches the last lookup, since a single registration looks up the same name about ten times. */
  #lastName: string | undefined
  #lastSworm = ""
  #lastSlot: NameSlot | undefined
  readonly #coldStorage: ColdStorageManager
  /** Whether the most recent lookup found that its name is neither in the in-memory index nor in cold storage. */
  #isLastNameUnknown = false
  /** The location of the process that was looked up most recently, if that location was read from cold storage. */
  #lastHolder: ColdNameHolder | undefined
  readonly changes: Topic<RegistryChange>
  readonly watches: Watches
  readonly sortedNames: SortedNameCache = new SortedNameCache((sworm, group) =>
    group === undefined ? this.#allNames(sworm) : this.claimedIn(sworm, group)
  )
  /** For each process whose state a node can't decode, the reason that the node has reported. */
  readonly undecodable: ReplicatedRecords<string> = new ReplicatedRecords()
  /** The ids of the stores in which the nodes persist durable names. */
  readonly #storeIds: ReplicatedRecords<string> = new ReplicatedRecords()
  /** The sworms that this node hosts, and that are known to have had a durable host. Their rows outlast that host. */
  readonly #onceStored = new Set<string>()
  readonly history: History
  readonly metaEntries: ReplicatedRecords<MetaEntry> = new ReplicatedRecords()
  readonly givenUp: ReplicatedRecords<PermanentFailureEntry> = new ReplicatedRecords()
  /** The names of deleted processes whose last instance is still closing on some node. */
  readonly closing: ReplicatedRecords<unknown> = new ReplicatedRecords()
  /**
   * The adopted processes that another `adopt` has just replaced, each with its last claim and the epoch of its
   * tombstone. The key identifies the sworm and the name. See `registry/replaceAdoption.ts`.
   */
  readonly replacements: Map<string, { readonly epoch: number; readonly claim: Claim }> = new Map()

  constructor(options: DirectoryOptions, changes: Topic<RegistryChange>) {
    this.#options = options
    this.changes = changes
    this.#coldStorage = new ColdStorageManager(options, () => this.#hasFewNames())
    this.history = new History(options)
    this.watches = new Watches(this)
  }

  get #listener(): DirectoryListener | undefined {
    return this.#options.listener.connected
  }

  #getOrAddSworm(id: string): SwormNames {
    let sworm = this.#findSworm(id)
    if (sworm === undefined) this.#sworms.set(id, this.#lastSwormNames = sworm = new SwormNames(id))
    return sworm
  }

  #findSworm(id: string): SwormNames | undefined {
    if (this.#lastSwormNames?.id !== id) this.#lastSwormNames = this.#sworms.get(id)
    return this.#lastSwormNames
  }

  /** Updates the index after a node has written or removed an entry in its section of the registry. */
  apply(section: SectionId, key: string, value: unknown): void {
    const text = typeof value === "string" ? value : undefined
    const undecodable = parseUndecodableKey(key)
    if (undecodable !== undefined) return this.undecodable.set(undecodable.sworm, undecodable.name, section, text)
    const storeKey = parseStoreKey(key)
    if (storeKey !== undefined) {
      this.#storeIds.set(storeKey, "", section, text)
      this.#getOrAddSworm(storeKey).generation++
      return text === undefined ? undefined : this.noteStored(storeKey)
    }
    const parsed = parseKey(key)
    if (parsed === undefined) return
    const sworm = this.#getOrAddSworm(parsed.sworm)
    switch (parsed._tag) {
      case "Sworm": {
        if (value === undefined) this.#withdrawOffer(sworm, section)
        else sworm.offers.set(section, value as HostOffer)
        sworm.generation++
        if (this.#options.isOwn(section)) {
          if (value === undefined) this.#onceStored.delete(sworm.id)
          else if (this.storesOf(sworm.id).length > 0) this.noteStored(sworm.id)
        }
        return this.#listener?.onHosts(parsed.sworm)
      }
      case "Meta":
        return this.metaEntries.set(parsed.sworm, parsed.name, section, value as MetaEntry | undefined)
      case "GivenUp":
        this.givenUp.set(parsed.sworm, parsed.name, section, value as PermanentFailureEntry | undefined)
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
    const slot = sworm.slots.get(name) ?? this.#takeFromColdStorage(sworm, name) ??
      this.#addSlot(sworm, new NameSlot(sworm.id, name))
    const before = slot.top
    const previousFirstClaim = slot.first
    const aliasesBefore = aliasesOf(slot)
    const groupsBefore = groupsOf(slot)
    slot.set(section, entry)
    const after = slot.top
    sworm.changed(slot, before, aliasesBefore)
    this.sortedNames.regroup(sworm.id, name, groupsBefore, groupsOf(slot))
    if (slot.isEmpty) {
      sworm.slots.delete(name)
      this.sortedNames.delete(sworm.id, name)
      this.#lastName = undefined
    } else if (slot.first === undefined) this.#listener?.onVacant(slot, previousFirstClaim)
    this.#notifyOfNewHolder(slot, before, after)
    this.#notifyAliases(slot, aliasesBefore)
    // Watchers aren't told when a process goes to sleep, so they still consider it registered. If such a process is
    // loaded from the store and deleted without having run, its released claim is passed on, so that the watchers
    // report the deletion.
    const isDeletedWhileAsleep = previousFirstClaim?.mode === "released" && slot.first === undefined &&
      entry?.tombstone !== undefined &&
      this.isStored(sworm.id)
    this.watches.changed(slot, isDeletedWhileAsleep ? { section, claim: previousFirstClaim } : before)
    this.history.recordChange(slot, before, after)
    this.#listener?.onName(slot)
    if (slot.only !== undefined) this.#coldStorage.changed(slot)
  }

  /** Whether this node knows fewer names than the given fraction of `coolFrom`. */
  #hasFewNames(fraction = 1): boolean {
    const { cold, coolFrom } = this.#options
    let names = cold().coldSize
    if (names >= fraction * coolFrom) return false
    for (const { slots } of this.#sworms.values()) names += slots.size
    return names < fraction * coolFrom
  }

  /**
   * Returns the callbacks that put the registry entries from another node straight into cold storage. Returns
   * `undefined` if the entries must be indexed individually, in slots. `expected` is the number of keys that a joining
   * node is about to receive.
   */
  arrivals(section: SectionId, sworm: string, expected = 0): Arrivals | undefined {
    const { coolFrom, isGone } = this.#options
    // The names of a dead node stay out of cold storage, because the reconciler has to examine them. Cold storage is
    // also skipped while this node knows few names.
    if (isGone(section) || (expected < coolFrom && this.#hasFewNames())) return undefined
    const names = this.#getOrAddSworm(sworm)
    const { changes, sortedNames } = this
    const onStored = (name: string, epoch: number): void => {
      sortedNames.add(sworm, name)
      changes.publish({ sworm, name, ref: { sworm, name, node: nodeOf(section), epoch }, before: undefined })
    }
    return {
      ...names.slotPredicates(this.waiters, this.watches.watched(sworm), this.#listener?.isAwaited(sworm)),
      onStored: changes.hasSubscribers || sortedNames.has(sworm) ? onStored : undefined,
      count: (storedCount) => {
        this.#lastName = undefined
        names.countColdArrivals(section, storedCount)
      }
    }
  }

  /**
   * Whether the claim of a new process may be written straight to cold storage. That requires that nothing on this node
   * watches or waits for the name.
   */
  mayWriteToColdStorage(sworm: string, name: string): boolean {
    return this.isUnknown(sworm, name) && !this.#hasFewNames(OWN_CLAIMS_FRACTION) &&
      !this.waiters.has(sworm, name) &&
      this.watches.watched(sworm)?.(name) !== true && this.#listener?.isAwaited(sworm)?.(name) !== true
  }

  /** Updates the counts, lists and history for a new process whose claim was written straight to cold storage. */
  indexColdClaim(sworm: string, name: string, section: SectionId, { continuity, epoch }: Claim): void {
    const holder = new ColdNameHolder(sworm, name, section, epoch, continuity)
    this.#getOrAddSworm(sworm).countColdArrivals(section, 1)
    this.sortedNames.add(sworm, name)
    // The start of the process looks this name up next, so the lookup cache is primed with it.
    this.warmSlot(sworm, name)
    this.#isLastNameUnknown = false
    this.#lastHolder = holder
    this.history.recordStart(sworm, name, { section, claim: holder })
    if (!this.changes.hasSubscribers) return
    this.changes.publish({ sworm, name, ref: Option.getOrUndefined(holder.found), before: undefined })
  }

  #addSlot(sworm: SwormNames, slot: NameSlot): NameSlot {
    sworm.add(slot)
    // The name is added to the sorted name lists even if it only comes out of cold storage, because a list that is
    // still being built could otherwise miss the name.
    this.sortedNames.add(sworm.id, slot.name)
    this.#lastName = undefined
    return slot
  }

  #takeFromColdStorage(sworm: SwormNames, name: string): NameSlot | undefined {
    const slot = this.#coldStorage.thaw(sworm.id, name)
    return slot === undefined ? undefined : this.#addSlot(sworm, slot)
  }

  /** Whether names are waiting to go to cold storage. */
  get isCooling(): boolean {
    return this.#coldStorage.isWaiting
  }

  /** Moves a batch of names that haven't changed recently to cold storage, and returns whether more names are due. */
  cool(): boolean {
    return this.#coldStorage.cool(
      (slot) => this.#listener?.isInUse(slot) === true || this.watches.isPending(slot),
      ({ name, sworm }) => {
        this.#findSworm(sworm)?.slots.delete(name)
        this.#lastName = undefined
      }
    )
  }

  /** Returns the slot of a name, for reading only. A name in cold storage stays there, and gets a temporary slot. */
  readSlot(sworm: string, name: string): NameSlot | undefined {
    const slot = this.warmSlot(sworm, name)
    if (slot !== undefined || this.#isLastNameUnknown || this.#coldStorage.isEmpty) return slot
    const coldSlot = this.#coldStorage.read(sworm, name)
    if (coldSlot === undefined) this.#isLastNameUnknown = true
    return coldSlot
  }

  #notifyOfNewHolder(slot: NameSlot, before: Held | undefined, after: Held | undefined): void {
    if (isSameInstance(before, after)) return
    const { name, sworm } = slot
    this.waiters.wake(sworm, name)
    if (!this.waiters.isEmpty) aliasesOf(slot).forEach((alias) => this.waiters.wake(sworm, alias))
    if (!this.changes.hasSubscribers) return
    const ref = after === undefined ? undefined : slot.ref
    this.changes.publish({ sworm, name, ref, before: before === undefined ? undefined : slot.refOf(before) })
  }

  #notifyAliases(slot: NameSlot, before: ReadonlyArray<string>): void {
    for (const alias of aliasesOf(slot)) {
      if (this.waiters.has(slot.sworm, alias) && !before.includes(alias)) this.waiters.wake(slot.sworm, alias)
    }
  }

  // ---- one name

  /** Returns the slot of a name, and takes the name out of cold storage if necessary. */
  slot(sworm: string, name: string): NameSlot | undefined {
    const slot = this.warmSlot(sworm, name)
    if (slot !== undefined || this.#isLastNameUnknown || this.#coldStorage.isEmpty) return slot
    const names = this.#findSworm(sworm)
    const restoredSlot = names === undefined ? undefined : this.#takeFromColdStorage(names, name)
    if (restoredSlot === undefined) this.#isLastNameUnknown = true
    return restoredSlot
  }

  /** Returns the slot of a name, or `undefined` if the name is unknown or in cold storage. */
  warmSlot(sworm: string, name: string): NameSlot | undefined {
    if (name !== this.#lastName || sworm !== this.#lastSworm) {
      this.#lastName = name
      this.#lastSworm = sworm
      this.#isLastNameUnknown = false
      this.#lastHolder = undefined
      this.#lastSlot = this.#findSworm(sworm)?.slot(name)
    }
    return this.#lastSlot
  }

  view(sworm: string, name: string): NameView {
    return this.readSlot(sworm, name)?.view ?? EMPTY_VIEW
  }

  /** Returns the claim that takes precedence among those of a name, whether or not a node is running the process. */
  firstClaim(sworm: string, name: string): Claim | undefined {
    return this.readSlot(sworm, name)?.first
  }

  /**
   * Returns the claim that describes a registered process. Normally this is the claim that takes precedence. If there
   * is none, but a node is about to continue or replace the process, the previous claim is returned.
   */
  registeredClaim(sworm: string, name: string): Claim | undefined {
    const slot = this.readSlot(sworm, name)
    return slot?.first ?? this.#continuingClaim(slot) ??
      (this.awaitsSuccessor(sworm, name) ? this.replacements.get(keyOf(sworm, name))!.claim : undefined)
  }

  /** Whether no node has an entry of the name, and no process has it as an alias. */
  isUnknown(sworm: string, name: string): boolean {
    if (this.warmSlot(sworm, name) !== undefined || this.hasAliases(sworm)) return false
    if (this.#isLastNameUnknown || this.#coldStorage.isEmpty) return true
    return this.#isLastNameUnknown = this.#options.cold().coldHolder(sworm, name) === undefined
  }

  /**
   * Returns the registry entry that the node of `section` has written for a name, without taking the name out of cold
   * storage.
   */
  entryAt(section: SectionId, sworm: string, name: string): NameEntry | undefined {
    return this.readSlot(sworm, name)?.entryOf(section)
  }

  /** Whether a process has this name or alias, even if that process is moving or no node is running it. */
  isClaimed(sworm: string, name: string): boolean {
    return this.view(sworm, name).claims.length > 0 || this.mayContinue(sworm, name) ||
      this.bestWithAlias(sworm, name) !== undefined
  }

  /** Whether an adopted process has been replaced by another `adopt`, whose claim has yet to arrive. */
  awaitsSuccessor(sworm: string, name: string): boolean {
    return this.replacements.size > 0 &&
      this.replacements.get(keyOf(sworm, name))?.epoch === this.view(sworm, name).highestEpoch
  }

  /**
   * Whether an instance of the process is still running, although another instance has failed or its lease has expired.
   * The node of the running instance is about to decide whether the process continues or is deleted.
   */
  mayContinue(sworm: string, name: string): boolean {
    if (this.#continuingClaim(this.readSlot(sworm, name)) !== undefined) return true
    const aliasedSlots = this.#findSworm(sworm)?.aliases.get(name)
    return aliasedSlots !== undefined && [...aliasedSlots].some((slot) => this.#continuingClaim(slot) !== undefined)
  }

  #continuingClaim(slot: NameSlot | undefined): Claim | undefined {
    const isRunning = ({ claim, section }: Held): boolean => claim.mode !== "released" && !this.#options.isGone(section)
    return slot?.view.suspended?.find(isRunning)?.claim
  }

  /**
   * Returns the latest report that the process has failed permanently, unless its name has been registered or
   * unregistered since.
   */
  failure(sworm: string, name: string): readonly [SectionId, PermanentFailureEntry] | undefined {
    const currentFailures = [...this.givenUp.of(sworm, name)].filter(([, { epoch }]) =>
      isStillFailed(this.view(sworm, name), epoch)
    )
    return currentFailures.sort(([, a], [, b]) => b.stamp - a.stamp)[0]
  }

  /**
   * Returns why no node runs a registered process, if a living node has reported that it can't decode the process's
   * state.
   */
  whyNot(sworm: string, name: string): string | undefined {
    if (this.ref(sworm, name) !== undefined) return undefined
    const reportedReasons = this.undecodable.of(sworm, this.resolve(sworm, name)?.name ?? name)
    for (const [section, why] of reportedReasons) if (!this.#options.isGone(section)) return why
    return undefined
  }

  /** Returns the slot of the process that has this name or alias. */
  resolve(sworm: string, name: string): NameSlot | undefined {
    const names = this.#findSworm(sworm)
    const slot = this.readSlot(sworm, name)
    if (names === undefined || names.aliases.size === 0 || slot?.top !== undefined) return slot
    return this.bestWithAlias(sworm, name) ?? slot
  }

  hasAliases(sworm: string): boolean {
    return (this.#findSworm(sworm)?.aliases.size ?? 0) > 0
  }

  /** Returns all processes that claim this alias. */
  allWithAlias(sworm: string, alias: string): ReadonlyArray<NameSlot> {
    return [...this.#findSworm(sworm)?.aliases.get(alias) ?? []].filter((slot) => slot.first !== undefined)
  }

  /** Returns the process with the highest-ranking claim among those that have this alias. */
  bestWithAlias(sworm: string, alias: string): NameSlot | undefined {
    if (!this.hasAliases(sworm)) return undefined
    let best: NameSlot | undefined
    for (const slot of this.allWithAlias(sworm, alias)) {
      if (best === undefined || compareClaims(slot.view.claims[0]!, best.view.claims[0]!) < 0) best = slot
    }
    return best
  }

  /** Returns the process that has a name or an alias, unless its node is gone. */
  ref(sworm: string, name: string): ProcessRef | undefined {
    const slot = this.resolve(sworm, name)
    const ref = slot?.ref
    return ref === undefined || this.#options.isGone(slot!.top!.section) ? undefined : ref
  }

  /**
   * Whether a lookup of the name finds exactly the instance with this epoch, on the node boot that `section`
   * identifies.
   */
  isFound(sworm: string, name: string, section: SectionId, epoch: number): boolean {
    const top = this.warmSlot(sworm, name)?.top
    // Cold storage is read without filling the cache of recent lookups, since this check runs only once for each name.
    const coldHolder = top === undefined ? this.#lastHolder ?? this.#options.cold().coldHolder(sworm, name) : undefined
    return (coldHolder?.section ?? top?.section) === section && (coldHolder?.epoch ?? top?.claim.epoch) === epoch &&
      !this.#options.isGone(section)
  }

  /** Returns the result of `ref` as a cached `Option`, so that repeated lookups allocate nothing. */
  found(sworm: string, name: string): Option.Option<ProcessRef> {
    const coldHolder = this.coldNameHolder(sworm, name)
    if (coldHolder !== undefined) return this.#options.isGone(coldHolder.section) ? Option.none() : coldHolder.found
    const slot = this.resolve(sworm, name)
    const holder = slot?.holder
    return slot === undefined || holder === undefined || this.#options.isGone(holder) ? Option.none() : slot.found
  }

  /** Returns the location of a process if its name is in cold storage, as most names of a large cluster are. */
  coldNameHolder(sworm: string, name: string): ColdNameHolder | undefined {
    return this.#coldStorage.recentHolder(sworm, name) ?? this.#readHolder(sworm, name)
  }

  #readHolder(sworm: string, name: string): ColdNameHolder | undefined {
    if (this.#coldStorage.isEmpty || this.warmSlot(sworm, name) !== undefined || this.#isLastNameUnknown) {
      return undefined
    }
    return this.#lastHolder ??= this.#coldStorage.readHolder(sworm, name)
  }

  find(sworm: string, name: string): Location | undefined {
    const coldHolder = this.coldNameHolder(sworm, name)
    if (coldHolder !== undefined) return this.#options.isGone(coldHolder.section) ? undefined : coldHolder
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

  /**
   * Yields every name that has a registry entry, to build the sorted name lists. Cold storage is read last, since names
   * may move there while the iteration is paused.
   */
  *#allNames(sworm: string): Generator<string | undefined> {
    for (const { name } of this.#findSworm(sworm)?.slots.values() ?? []) yield name
    for (const key of this.#coldStorage.keys()) yield key.sworm === sworm ? key.name : undefined
  }

  /** Yields the names of a group's members, including the processes that no node is running at the moment. */
  *claimedIn(sworm: string, group: string): Generator<string> {
    const names = this.#findSworm(sworm)
    yield* names?.groups.get(group) ?? []
    for (const slot of names?.releasedMembers ?? []) {
      if ((slot.first ?? this.#continuingClaim(slot))?.groups.includes(group) === true) yield slot.name
    }
  }

  unheld(sworm: string): Iterable<NameSlot> {
    return this.#findSworm(sworm)?.unheld ?? []
  }

  groups(sworm: string): Array<string> {
    return [...this.#findSworm(sworm)?.groups.keys() ?? []].sort(compareText)
  }

  /**
   * Returns how many of the sworm's processes run on the node boot that `section` identifies. Adopted processes don't
   * count.
   */
  load(sworm: string, section: SectionId): number {
    return this.#findSworm(sworm)?.loads.get(section) ?? 0
  }

  loads(sworm: string): Iterable<readonly [SectionId, number]> {
    return this.#findSworm(sworm)?.loads ?? []
  }

  counts(sworm: string): Iterable<readonly [SectionId, number]> {
    return this.#findSworm(sworm)?.counts ?? []
  }

  isGone(section: SectionId): boolean {
    return this.#options.isGone(section)
  }

  // ---- hosts

  get hasHostWithSends(): boolean {
    return this.#sworms.values().some(({ offers }) => offers.values().some(({ hasSends }) => hasSends === true))
  }

  offer(sworm: string, section: SectionId): HostOffer | undefined {
    return this.#findSworm(sworm)?.offers.get(section)
  }

  #withdrawOffer({ offers, withdrawnAtMs }: SwormNames, section: SectionId): void {
    offers.delete(section)
    withdrawnAtMs.set(section, this.#options.nowMs())
    for (const former of withdrawnAtMs.keys()) if (this.isGone(former)) withdrawnAtMs.delete(former)
  }

  /** Returns the living nodes that have stopped hosting a sworm within the last `withinMs`. */
  formerHosts(sworm: string, withinMs: number): ReadonlyArray<SectionId> {
    const sinceMs = this.#options.nowMs() - withinMs
    return [...this.#findSworm(sworm)?.withdrawnAtMs ?? []]
      .flatMap(([section, atMs]) => atMs >= sinceMs && !this.isGone(section) ? section : [])
  }

  /**
   * Returns the id of the store in which a node persists the sworm's names, or `undefined` if they aren't durable on
   * that node.
   */
  storeOf(sworm: string, section: SectionId): string | undefined {
    return this.#storeIds.of(sworm, "").get(section)
  }

  /** Returns the ids of the stores that the sworm's hosts have announced. */
  storesOf(sworm: string): ReadonlyArray<string> {
    return [...this.#storeIds.of(sworm, "").values()]
  }

  /**
   * Whether a name of the sworm that has no claim may belong to a sleeping process. If all durable hosts are gone, and
   * living hosts keep the sworm in memory, only those hosts decide that.
   */
  isStored(sworm: string): boolean {
    if (this.#onceStored.size > 0 && this.#onceStored.has(sworm)) return true
    if (this.#storeIds.of(sworm, "").size === 0) return false
    return this.hasDurableHost(sworm) || [...this.#findSworm(sworm)!.offers.keys()].every((one) => this.isGone(one))
  }

  hasDurableHost(sworm: string): boolean {
    for (const section of this.#storeIds.of(sworm, "").keys()) if (!this.isGone(section)) return true
    return false
  }

  /** Records that a store may have processes of a sworm, for as long as this node hosts that sworm. */
  noteStored(sworm: string): void {
    if ([...this.#findSworm(sworm)?.offers.keys() ?? []].some(this.#options.isOwn)) this.#onceStored.add(sworm)
  }

  /** Records that the store has no process of a sworm any more. */
  noteDropped(sworm: string): void {
    this.#onceStored.delete(sworm)
  }

  /** Returns a counter that increases whenever the hosts of the sworm change. */
  generation(sworm: string): number {
    return this.#findSworm(sworm)?.generation ?? 0
  }

  sworms(): ReadonlyArray<string> {
    const activeSworms = [...this.#sworms.values()].filter(({ counts, offers, slots }) =>
      offers.size + slots.size + counts.size > 0
    )
    return activeSworms.map(({ id }) => id).sort(compareText)
  }

  /**
   * Yields the slot of each name of one sworm or of all sworms, omitting the first `skipped` names. The slots are for
   * reading only.
   */
  *slots(sworm?: string, skipped = 0): Generator<NameSlot> {
    let position = 0
    for (const [id, { slots }] of this.#sworms) {
      if (sworm !== undefined && id !== sworm) continue
      for (const slot of slots.values()) if (position++ >= skipped) yield slot
    }
    yield* this.#coldStorage.slots(sworm, Math.max(0, skipped - position))
  }

  /**
   * Waits until the name refers to another instance, its previous instance begins or finishes closing, or the name
   * becomes an alias.
   */
  changed(sworm: string, name: string): Effect.Effect<void> {
    return Effect.callback<void>((resume) => Effect.sync(this.waiters.add(sworm, name, () => resume(Effect.void))))
  }
}
