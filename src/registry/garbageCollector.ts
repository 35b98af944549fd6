/**
 * Garbage collection of the registry: drops the _sections_ of dead nodes (rule R9 in protocol.md), which hold all
 * entries that those nodes have written, and tombstones (rule R10 in protocol.md). Age alone is never enough: a
 * tombstone is dropped once every node has it, and nothing is left that it could apply to. If a dead node keeps too
 * many tombstones alive, it is evicted early (rule R11 in protocol.md).
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { TombstoneAge } from "../node/ownClaims.ts"
import { type Claim, type NameEntry, registrationsOf } from "../protocol/rules/claims.ts"
import type { VersionVector } from "../protocol/rules/deltas.ts"
import {
  covers,
  type DeadSections,
  isStillFailed,
  isTombstoneUnneeded,
  neededPartOfDeadEntry
} from "../protocol/rules/garbageCollection.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { isTransactional } from "../protocol/rules/lives.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { type MetaEntry, nameKey, parseKey, type PermanentFailureEntry } from "../protocol/wire/wire.ts"
import { inSlices, runSlicesWithYields, SLICE_SIZE } from "../util/pacing/timeSlicing.ts"
import { registrarOf } from "./registrarOf.ts"

/**
 * How long the collector waits for all nodes to have a set of tombstones, before it starts over with the current
 * tombstones.
 */
const ROUND_TIMEOUT_MS = 60_000
/**
 * The wait for all nodes to have a set of tombstones allows for this many syncs with each member, even if they take
 * longer than `ROUND_TIMEOUT_MS`. A node syncs with one member every `syncInterval`.
 */
const SYNCS_PER_ROUND = 2

/**
 * A dead node that blocks too many tombstones is evicted after this many times `tombAge`. More tombstones shorten that
 * time, but never below one `tombAge`.
 */
const EVICT_AFTER_TOMB_AGES = 2

/**
 * The age at which a tombstone is dropped if a durable process has been registered under its name since. The tombstone
 * would prevent the new process from going to sleep.
 */
const SUPERSEDED_TOMBSTONE_AGE_MS = 60_000

/**
 * One round of garbage collection: the tombstones to drop once every node has the registry versions that this node had
 * at the start of the round.
 */
interface CollectionRound {
  readonly sinceMs: number
  readonly versions: VersionVector
  /**
   * For each tombstone, the slot of its name, with the number of changes that the name had at the start of the round.
   */
  readonly tombs: ReadonlyArray<readonly [NameSlot, changes: number]>
}

/** A scan of a dead node's section, for data that no living node has. */
interface SectionSearch {
  /** The keys up to this version have been scanned. */
  after: number
  /** The highest epoch in the section. */
  epoch: number
  /** Whether the dead node's entries are still needed, for example because another node has yet to copy one of them. */
  isNeeded: boolean
  /** Keys of names that have changed since the search began. */
  readonly changed: Set<string>
}

/**
 * Why the section of a dead node must be retained: a pending failover, an entry that another node has to copy, or
 * `tombAge`.
 */
type RetentionReason = "takeover" | "copy" | "time"

/** Removes the sections of dead nodes, and old tombstones, once no node needs them. */
export class GarbageCollector {
  readonly #core: Core
  /**
   * For each dead node's section of the registry, the key of a process that was last found waiting for failover. That
   * key is checked first.
   */
  readonly #keysAwaitingFailover = new Map<SectionId, string>()
  /** The time since which each node has been dead, by the id of its section of the registry. */
  readonly #deadSinceMs = new Map<SectionId, number>()
  #round: CollectionRound | undefined
  /**
   * The keys of the tombstones under whose names a durable process has been registered again. The store remembers those
   * deletions, so the tombstones need not wait for `tombAge`.
   */
  readonly #reusedNameKeys = new Set<string>()
  /** Whether tombstones are being scanned or dropped in the background. */
  #isCollecting = false
  readonly #reportedTombstones = new WeakSet<object>()
  /** The scans in progress of dead nodes that have many registry entries, by section id. */
  readonly #searches = new Map<SectionId, SectionSearch>()
  /**
   * Whether a scan of a dead node's entries is executing right now, so that any changes of names come from the scan
   * itself.
   */
  #isSearching = false

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Discards the scans of dead nodes' entries that are in progress, since their findings may not hold after a change of
   * the cluster.
   */
  clusterChanged(): void {
    this.#searches.clear()
  }

  /** Runs one step of the collection. The engine calls this periodically. */
  collect(): void {
    const { nowMs, sections } = this.#core.parts
    if (!sections.synced) return
    this.#forgetDroppedSections()
    const deadSections = [...sections.replica.sections()].filter((section) =>
      section !== sections.replica.own && this.#deadSections.isGone(section)
    )
    for (const section of this.#deadSinceMs.keys()) {
      if (!deadSections.includes(section)) this.#deadSinceMs.delete(section)
    }
    for (const section of deadSections) {
      if (!this.#deadSinceMs.has(section)) this.#deadSinceMs.set(section, nowMs())
      this.#dropSectionIfUnneeded(section)
    }
    this.#collectTombstones()
    this.#evictForTombstones()
  }

  readonly #deadSections: DeadSections = {
    isGone: (section) => this.#core.parts.members.isGone(section),
    isDischarged: (section) => this.#core.parts.convergence?.isDischarged(section) ?? false
  }

  // ---- dead sections

  #dropSectionIfUnneeded(section: SectionId): void {
    const { replica } = this.#core.parts.sections
    const waitingKey = this.#keysAwaitingFailover.get(section)
    // The process that was waiting for failover last time is checked first. It is usually still waiting, which saves a
    // scan of all entries of the dead node.
    if (waitingKey !== undefined && this.#retentionReasonOf(section, waitingKey) === "takeover") return
    this.#keysAwaitingFailover.delete(section)
    const search: SectionSearch = { after: 0, epoch: 0, isNeeded: false, changed: new Set() }
    if (replica.sizeOf(section).keys > SLICE_SIZE) return this.#searchInSlices(section, search)
    if (this.#preserveKeys(section, replica.keysOf(section), search)) this.#finishSearch(section, search)
  }

  /**
   * Copies those registry entries of a dead node for which this node is responsible. Returns `false` as soon as an
   * entry waits for failover, in which case the other entries wait, too.
   */
  #preserveKeys(section: SectionId, keys: Iterable<string>, search: SectionSearch): boolean {
    const { replica } = this.#core.parts.sections
    for (const key of keys) {
      // The loop continues past keys that other nodes have to copy, so that this node makes all of its own copies.
      const reason = this.#retentionReasonOf(section, key)
      if (reason === "takeover") {
        this.#keysAwaitingFailover.set(section, key)
        return false
      }
      if (reason !== undefined) search.isNeeded = true
      if (parseKey(key)?._tag !== "Name") continue
      const { claim, tombstone } = replica.get(section, key) as NameEntry
      search.epoch = Math.max(search.epoch, claim?.epoch ?? 0, tombstone?.epoch ?? 0)
    }
    return true
  }

  #finishSearch(section: SectionId, { epoch, isNeeded }: SectionSearch): void {
    if (isNeeded) return
    this.#core.parts.convergence?.raiseFloor(epoch)
    this.#core.parts.sections.bury(section)
  }

  /**
   * Scans the many registry entries of a dead node in batches, yielding in between. Names that change meanwhile are
   * checked again before the entries are dropped.
   */
  #searchInSlices(section: SectionId, search: SectionSearch): void {
    const { fork, sections: { replica } } = this.#core.parts
    if (this.#searches.has(section)) return
    this.#searches.set(section, search)
    const version = replica.version(section)
    /** Searches the next slice, and returns whether any keys remain. */
    const searchNextSlice = (): boolean => {
      // The scan stops if it was discarded or the dead node's entries have changed, since its findings may be outdated.
      // The collector's next step starts a new scan.
      if (this.#searches.get(section) !== search || replica.version(section) !== version) return false
      const writtenKeys = replica.keysWrittenAfterVersion(section, search.after, SLICE_SIZE)
      search.after = writtenKeys.at(-1)?.version ?? search.after
      if (!this.#preserveKeys(section, writtenKeys.map(({ key }) => key), search)) return false
      if (writtenKeys.length === SLICE_SIZE) return true
      if (this.#preserveKeys(section, [...search.changed], search)) this.#finishSearch(section, search)
      return false
    }
    const runSlice = (): boolean => {
      this.#isSearching = true
      try {
        return searchNextSlice()
      } finally {
        this.#isSearching = false
      }
    }
    const removeSearch = Effect.sync(() => {
      if (this.#searches.get(section) === search) this.#searches.delete(section)
    })
    fork(Effect.ensuring(runSlicesWithYields(runSlice), removeSearch))
  }

  /**
   * Whether a tombstone prevents a durable process, which was registered under the same name later, from going to
   * sleep.
   */
  get hasOutlivedTombstones(): boolean {
    return this.#reusedNameKeys.size > 0
  }

  /**
   * Called for each change of a name's registry entries. Notes whether a name with a tombstone was registered again,
   * and makes the scans in progress check the name again.
   */
  nameChanged(slot: NameSlot): void {
    const hasTombstone = this.#core.names.tombs.size > 0 &&
      slot.entryOf(this.#core.parts.node.section)?.tombstone !== undefined
    if (hasTombstone && isTransactional(slot.top?.claim)) this.#reusedNameKeys.add(keyOf(slot.sworm, slot.name))
    else if (this.#reusedNameKeys.size > 0) this.#reusedNameKeys.delete(keyOf(slot.sworm, slot.name))
    if (this.#searches.size === 0 || this.#isSearching) return
    for (const [section, { changed }] of this.#searches) {
      if (slot.entryOf(section) !== undefined) changed.add(nameKey(slot.sworm, slot.name))
    }
  }

  /**
   * Returns why a registry entry of a dead node can't be dropped yet. If this node is responsible for preserving the
   * entry, it copies the entry instead.
   */
  #retentionReasonOf(section: SectionId, key: string): RetentionReason | undefined {
    const { sections } = this.#core.parts
    const value = sections.replica.get(section, key)
    const parsed = parseKey(key)
    if (value === undefined || parsed === undefined) return undefined
    switch (parsed._tag) {
      case "Sworm":
      case "Closing":
        return undefined
      case "Name":
        return this.#retentionReasonOfName(section, parsed.sworm, parsed.name, value as NameEntry)
      case "Meta":
      case "GivenUp": {
        const { directory } = this.#core.parts
        const isOutdated = parsed._tag === "GivenUp" &&
          !isStillFailed(directory.view(parsed.sworm, parsed.name), (value as PermanentFailureEntry).epoch)
        if (isOutdated) return undefined
        const records = parsed._tag === "Meta" ? directory.metaEntries : directory.givenUp
        const { stamp } = value as MetaEntry | PermanentFailureEntry
        for (const [otherSection, entry] of records.of(parsed.sworm, parsed.name)) {
          if (otherSection !== section && entry.stamp >= stamp && !this.#deadSections.isGone(otherSection)) {
            return undefined
          }
        }
        if (!this.#isRegistrarOfName(parsed.name)) return "copy"
        sections.write(key, value)
        return undefined
      }
    }
  }

  #retentionReasonOfName(
    section: SectionId,
    sworm: string,
    name: string,
    entry: NameEntry
  ): RetentionReason | undefined {
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (slot === undefined) return undefined
    const { tombstone } = entry
    if (tombstone !== undefined && !this.#reportedTombstones.has(tombstone)) {
      this.#reportedTombstones.add(tombstone)
      this.#core.parts.listener.part.onOrphanedTombstone(sworm, name, tombstone, this.#isRegistrarOfName(name))
    }
    const leftover = neededPartOfDeadEntry(slot.entries, slot.view, section, entry, this.#deadSections)
    if (leftover._tag === "Claim") {
      const { convergence, directory } = this.#core.parts
      // An outdated claim of a durable process can be dropped. The claim that replaced it was erased when the process
      // went to sleep, so only the store knows the process now.
      if (directory.isStored(sworm) && convergence?.isSuperseded(section) === true) return undefined
      return this.#preserveClaim(slot, section, entry.claim!)
        ? this.#retentionReasonOfName(section, sworm, name, entry)
        : "takeover"
    }
    if (leftover._tag === "Nothing") return undefined
    // The tombstones of a dead node aren't copied if there is an external store, which retains them itself for as long
    // as they are needed.
    if (this.#core.parts.authority !== undefined && !covers(slot.entries, slot.view, leftover.tombstone, section)) {
      return this.#isDeadForTombAge(section) ? undefined : "time"
    }
    if (!this.#isRegistrarOfName(name) || !this.#mayRewriteTombstone(slot)) return "copy"
    this.#core.names.apply(sworm, name, { _tag: "Inherit", tombstone: leftover.tombstone })
    return undefined
  }

  /**
   * On a strict backend, the write of a tombstone frees the name. Such a write must wait for an operation in progress,
   * which may have acquired the name to start a new process.
   */
  #mayRewriteTombstone({ name, sworm }: NameSlot): boolean {
    return this.#core.parts.authority === undefined || !this.#core.nameLocks.isLocked(sworm, name)
  }

  /**
   * Preserves a process that no node can start now, after its node was evicted: copies its claim to this node's
   * section, in case the evicted node returns (rule R11 in protocol.md).
   */
  #preserveClaim({ name, sworm, view }: NameSlot, section: SectionId, claim: Claim): boolean {
    const core = this.#core
    if (!core.parts.convergence?.isForgotten(section)) return false
    if (!this.#isRegistrarOfName(name) || core.nameLocks.isLocked(sworm, name)) return false
    if (claim.spec === undefined || core.names.entry(sworm, name)?.claim !== undefined) return false
    const registrations = registrationsOf(view.claims)
    const epoch = core.names.nextEpoch(sworm, name)
    // The copied claim names the evicted node as the one that should run the process. If that node returns without the
    // process, it gives the name up (rule R8 in protocol.md).
    core.names.apply(sworm, name, { _tag: "Decline", from: claim, epoch, registrations, successor: section })
    return true
  }

  #isDeadForTombAge(section: SectionId): boolean {
    const { nowMs, options } = this.#core.parts
    return nowMs() - (this.#deadSinceMs.get(section) ?? Infinity) >= options.tombAgeMs
  }

  #isRegistrarOfName(name: string): boolean {
    return registrarOf(this.#core.parts.members, name) === this.#core.parts.node.id
  }

  /** Forgets which dead nodes' sections of the registry were dropped, once no member can still have those sections. */
  #forgetDroppedSections(): void {
    const { convergence, members, sections } = this.#core.parts
    for (const section of [...sections.replica.buried.keys()]) {
      const isNeeded = members.isGone(section) && convergence?.isBuriedByAll(section) === false
      if (!isNeeded) sections.replica.exhume(section)
    }
  }

  // ---- tombstones

  #collectTombstones(): void {
    const { convergence, members, nowMs } = this.#core.parts
    const round = this.#round
    if (this.#isCollecting) return
    if (round === undefined) return this.#beginRound()
    const isLiving = (section: SectionId): boolean => !members.isGone(section)
    if (convergence?.haveAll(round.versions, round.sinceMs, isLiving) ?? true) {
      this.#round = undefined
      this.#collectInSlices(inSlices(round.tombs, ([slot, changes]) => this.#dropTombstone(slot, changes)))
    } else if (nowMs() - round.sinceMs > Math.max(ROUND_TIMEOUT_MS, this.#roundSyncMs())) this.#round = undefined
  }

  /**
   * Begins a round of garbage collection by finding the tombstones that are old and obsolete. The registry's versions
   * are recorded after that search, so that they include all of those tombstones.
   */
  #beginRound(): void {
    const { names, parts: { directory, nowMs, options, sections } } = this.#core
    if (names.tombs.size === 0) return
    const tombs: Array<readonly [NameSlot, number]> = []
    const search = inSlices(
      this.#agedTombstones(nowMs() - options.tombAgeMs, nowMs() - SUPERSEDED_TOMBSTONE_AGE_MS),
      ({ name, sworm }) => {
        const slot = directory.slot(sworm, name)
        // The name is removed from the list of tombstones if a strict backend has rolled its tombstone back.
        if (names.entry(sworm, name)?.tombstone === undefined) names.tombs.delete(keyOf(sworm, name))
        if (slot !== undefined && this.#isTombstoneObsolete(slot)) tombs.push([slot, slot.changes])
      }
    )
    this.#collectInSlices(Effect.map(search, () => {
      if (tombs.length > 0) this.#round = { sinceMs: nowMs(), versions: sections.replica.versions(), tombs }
    }))
  }

  #collectInSlices(slices: Effect.Effect<void>): void {
    this.#isCollecting = true
    this.#core.parts.fork(Effect.ensuring(slices, Effect.sync(() => void (this.#isCollecting = false))))
  }

  *#agedTombstones(untilMs: number, reusedUntilMs: number): Generator<TombstoneAge> {
    yield* this.#tombstonesWrittenUntil(untilMs)
    for (const key of this.#reusedNameKeys) {
      const tomb = this.#core.names.tombs.get(key)
      if (tomb !== undefined && tomb.sinceMs > untilMs && tomb.sinceMs <= reusedUntilMs) yield tomb
    }
  }

  /** Yields the tombstones of this node that were written up to a time, oldest first. */
  *#tombstonesWrittenUntil(untilMs: number): Generator<TombstoneAge> {
    for (const tomb of this.#core.names.tombs.values()) {
      if (tomb.sinceMs > untilMs) return
      yield tomb
    }
  }

  #roundSyncMs(): number {
    const { members, options } = this.#core.parts
    return SYNCS_PER_ROUND * members.view().present.length * options.syncIntervalMs
  }

  #isTombstoneObsolete(slot: NameSlot): boolean {
    const tombstone = slot.entryOf(this.#core.parts.node.section)?.tombstone
    return tombstone !== undefined && isTombstoneUnneeded(slot.entries, slot.view, tombstone, this.#deadSections) &&
      !this.#hidesFailure(slot)
  }

  /**
   * Whether a dead node has an outdated report that the process has failed permanently. Without the name's tombstones,
   * that report would count again.
   */
  #hidesFailure({ name, sworm, view }: NameSlot): boolean {
    for (const [section, { epoch }] of this.#core.parts.directory.givenUp.of(sworm, name)) {
      if (this.#deadSections.isGone(section) && !isStillFailed(view, epoch)) return true
    }
    return false
  }

  #dropTombstone(slot: NameSlot, changes: number): void {
    const { name, sworm } = slot
    const { convergence, node } = this.#core.parts
    const tombstone = slot.entryOf(node.section)?.tombstone
    if (tombstone === undefined || !this.#mayRewriteTombstone(slot)) return
    const { registrations } = tombstone
    const agedCount = 1 + registrations.lastIndexOf(this.#core.names.tombs.get(keyOf(sworm, name))?.last ?? "")
    if (agedCount < registrations.length) {
      // The name has been registered and unregistered again since, so only the registrations that are old enough are
      // dropped from the tombstone.
      if (this.#doesEntryNeedTombstone(slot, registrations.slice(0, agedCount))) return
      this.#core.names.apply(sworm, name, { _tag: "Drop", but: registrations.slice(agedCount) })
      return
    }
    if (slot.changes !== changes || !this.#isTombstoneObsolete(slot)) return
    convergence?.raiseFloor(tombstone.epoch)
    this.#core.names.apply(sworm, name, { _tag: "Drop", but: [] })
  }

  /** Whether some claim of the name still needs the tombstone of these registrations. */
  #doesEntryNeedTombstone({ entries, view }: NameSlot, registrations: ReadonlyArray<string>): boolean {
    const isStillClaimed = view.claims.some(({ claim }) => registrations.some((id) => claim.registrations.includes(id)))
    return isStillClaimed ||
      !isTombstoneUnneeded(entries, view, { registrations, epoch: 0, reason: "Unregistered" }, this.#deadSections)
  }

  /**
   * Evicts the member that has been dead the longest if it blocks too many tombstones (rule R11 in protocol.md). The
   * more tombstones there are, the sooner that happens.
   */
  #evictForTombstones(): void {
    const { convergence, members, options: { maxTombs, tombAgeMs } } = this.#core.parts
    const limitPerNode = maxTombs / members.view().present.length
    if (this.#core.names.tombs.size <= limitPerNode || !members.everyone().some(({ status }) => status === "dead")) {
      return
    }
    const blockedCount = this.#countBlockedTombstones(EVICT_AFTER_TOMB_AGES * limitPerNode)
    if (blockedCount <= limitPerNode || !this.#core.quorum.mayEvict) return
    const evictedNode = convergence?.forgetLongestDead(
      tombAgeMs * Math.max(1, EVICT_AFTER_TOMB_AGES * limitPerNode / blockedCount)
    )
    if (evictedNode === undefined) return
    this.#core.reports.warn(
      `Node "${evictedNode}" was evicted before forgetAfter was over: because of dead nodes, this node keeps the ` +
        `tombstones of ${this.#countBlockedTombstones(Infinity)} names (maxTombs: ${maxTombs})`
    )
  }

  /**
   * Counts the tombstones of this node that could be dropped if no member were dead, and stops counting above `limit`.
   */
  #countBlockedTombstones(limit: number): number {
    const { nowMs, options } = this.#core.parts
    let blockedCount = 0
    for (const _ of this.#tombstonesWrittenUntil(nowMs() - options.tombAgeMs - this.#roundSyncMs())) {
      if (++blockedCount > limit) break
    }
    return blockedCount
  }
}
