/**
 * Garbage collection of the replicated state: drops sections of dead nodes (PROTOCOL R9) and tombstones (R10). Age
 * alone is never enough: a tombstone is dropped once every node has it, and nothing is left that it could apply to. If
 * a dead node keeps too many tombstones alive, it is evicted early (R11).
 */
import { Effect } from "effect"
import { covers, type DeadSections, isStillFailed, isTombstoneUnneeded, leftoverOf } from "../protocol/rules/garbage.ts"
import { type Claim, type NameEntry, registrationsOf } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { VersionVector } from "../protocol/rules/deltas.ts"
import { type GivenUpEntry, type MetaEntry, nameKey, parseKey } from "../protocol/wire/wire.ts"
import type { Core } from "../node/core.ts"
import type { TombstoneAge } from "../node/names.ts"
import { registrarOf } from "./registrarOf.ts"
import { keyOf } from "../util/keyOf.ts"
import { inSlices, SLICE_SIZE, withBreaks } from "../util/slices.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import { hasLife } from "../protocol/rules/lives.ts"

/** The timeout of a collection round, after which a new round begins with the current state. */
const ROUND_TIMEOUT_MS = 60_000
/**
 * The number of syncs with each member for which a round has time, even if they take longer than `ROUND_TIMEOUT_MS`. A
 * node syncs with one member every `syncInterval`.
 */
const SYNCS_PER_ROUND = 2

/**
 * A dead node that blocks too many tombstones is evicted after this many times `tombAge`. More tombstones shorten that
 * time, but never below one `tombAge`.
 */
const EVICT_AFTER_TOMB_AGES = 2

/**
 * The age at which the tombstone of a name that has a new life is dropped. The tombstone would prevent the new process
 * from leaving memory.
 */
const OUTLIVED_AGE_MS = 60_000

/** Tombstones to drop once every node has what this node had at the start of the round. */
interface Round {
  readonly sinceMs: number
  readonly versions: VersionVector
  /** The slots of the tombstones, each with its number of changes at the start of the round. */
  readonly tombs: ReadonlyArray<readonly [Slot, changes: number]>
}

/** A scan of all keys of a dead section, for data that no living section has. */
interface SectionSearch {
  /** The keys up to this version have been scanned. */
  after: number
  /** The highest epoch in the section. */
  epoch: number
  /** Whether the section is still needed, for example because another node has yet to copy one of its keys. */
  isNeeded: boolean
  /** Keys of names that have changed since the search began. */
  readonly changed: Set<string>
}

/** The reason to retain a dead section: a pending failover, a key that another node has to copy, or `tombAge`. */
type RetentionReason = "takeover" | "copy" | "time"

export class GarbageCollector {
  readonly #core: Core
  /** The key of each dead section that was last found waiting for failover. That key is checked first. */
  readonly #keysAwaitingFailover = new Map<SectionId, string>()
  /** The time since which each section has been dead. */
  readonly #deadSinceMs = new Map<SectionId, number>()
  #round: Round | undefined
  /**
   * The keys of tombstones whose names have a new life. The store remembers these ends, so they need not wait for
   * `tombAge`.
   */
  readonly #outlivedKeys = new Set<string>()
  /** Whether tombstones are being scanned or dropped in the background. */
  #isCollecting = false
  readonly #reportedOrphans = new WeakSet<object>()
  /** The searches of large sections that are in progress. */
  readonly #searches = new Map<SectionId, SectionSearch>()
  /** Whether a search is running now, so that the changes of names come from the search itself. */
  #isSearching = false

  constructor(core: Core) {
    this.#core = core
  }

  /** Discards the searches in progress, since their findings may no longer hold. */
  clusterChanged(): void {
    this.#searches.clear()
  }

  /** Runs one step of the collection. The engine calls this periodically. */
  collect(): void {
    const { nowMs, sections } = this.#core.parts
    if (!sections.synced) return
    this.#dropBurialMarks()
    const deadSections = [...sections.replica.sections()].filter((section) =>
      section !== sections.replica.own && this.#deadSections.isGone(section)
    )
    for (const section of this.#deadSinceMs.keys()) {
      if (!deadSections.includes(section)) this.#deadSinceMs.delete(section)
    }
    for (const section of deadSections) {
      if (!this.#deadSinceMs.has(section)) this.#deadSinceMs.set(section, nowMs())
      this.#buryIfUnneeded(section)
    }
    this.#collectTombs()
    this.#evictForTombstones()
  }

  readonly #deadSections: DeadSections = {
    isGone: (section) => this.#core.parts.members.isGone(section),
    isDischarged: (section) => this.#core.parts.convergence?.isDischarged(section) ?? false
  }

  // ---- dead sections

  #buryIfUnneeded(section: SectionId): void {
    const { replica } = this.#core.parts.sections
    const waitingKey = this.#keysAwaitingFailover.get(section)
    // A name that was waiting for failover is usually still waiting, which saves a scan of the section.
    if (waitingKey !== undefined && this.#retentionReasonOf(section, waitingKey) === "takeover") return
    this.#keysAwaitingFailover.delete(section)
    const search: SectionSearch = { after: 0, epoch: 0, isNeeded: false, changed: new Set() }
    if (replica.sizeOf(section).keys > SLICE_SIZE) return this.#searchInSlices(section, search)
    if (this.#preserveKeys(section, replica.keysOf(section), search)) this.#finishSearch(section, search)
  }

  /**
   * Copies the keys of a dead section for which this node is responsible. Returns `false` as soon as a key waits for
   * failover, in which case the other keys wait, too.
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
   * Searches a large section in slices, yielding in between. Names that change meanwhile are checked again before the
   * section is dropped.
   */
  #searchInSlices(section: SectionId, search: SectionSearch): void {
    const { fork, sections: { replica } } = this.#core.parts
    if (this.#searches.has(section)) return
    this.#searches.set(section, search)
    const version = replica.version(section)
    /** Searches the next slice, and returns whether any keys remain. */
    const searchNextSlice = (): boolean => {
      // A membership change may change the result for any name, so the collector's next step starts a new search.
      if (this.#searches.get(section) !== search || replica.version(section) !== version) return false
      const writtenKeys = replica.keysAfter(section, search.after, SLICE_SIZE)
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
    fork(Effect.ensuring(withBreaks(runSlice), removeSearch))
  }

  /** Whether a tombstone prevents the next life of its name from sleeping. */
  get hasOutlivedTombstones(): boolean {
    return this.#outlivedKeys.size > 0
  }

  /** Records the change of a name that has a tombstone, or that a search may have scanned already. */
  nameChanged(slot: Slot): void {
    const hasTombstone = this.#core.names.tombs.size > 0 &&
      slot.entryOf(this.#core.parts.node.section)?.tombstone !== undefined
    if (hasTombstone && hasLife(slot.top?.claim)) this.#outlivedKeys.add(keyOf(slot.sworm, slot.name))
    else if (this.#outlivedKeys.size > 0) this.#outlivedKeys.delete(keyOf(slot.sworm, slot.name))
    if (this.#searches.size === 0 || this.#isSearching) return
    for (const [section, { changed }] of this.#searches) {
      if (slot.entryOf(section) !== undefined) changed.add(nameKey(slot.sworm, slot.name))
    }
  }

  /**
   * Returns why a key prevents its section from being dropped. If this node is responsible for the key, it copies the
   * key instead.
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
          !isStillFailed(directory.view(parsed.sworm, parsed.name), (value as GivenUpEntry).epoch)
        if (isOutdated) return undefined
        const records = parsed._tag === "Meta" ? directory.metas : directory.givenUp
        const { stamp } = value as MetaEntry | GivenUpEntry
        for (const [otherSection, entry] of records.of(parsed.sworm, parsed.name)) {
          if (otherSection !== section && entry.stamp >= stamp && !this.#deadSections.isGone(otherSection)) {
            return undefined
          }
        }
        if (!this.#isRegistrarOf(parsed.name)) return "copy"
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
    if (tombstone !== undefined && !this.#reportedOrphans.has(tombstone)) {
      this.#reportedOrphans.add(tombstone)
      this.#core.parts.listener.part.onOrphanedTombstone(sworm, name, tombstone, this.#isRegistrarOf(name))
    }
    const leftover = leftoverOf(slot.entries, slot.view, section, entry, this.#deadSections)
    if (leftover._tag === "Claim") {
      const { convergence, directory } = this.#core.parts
      // The superseding claim was erased when its durable name left memory, so only the store knows the name now.
      if (directory.isStored(sworm) && convergence?.isSuperseded(section) === true) return undefined
      return this.#preserveClaim(slot, section, entry.claim!)
        ? this.#retentionReasonOfName(section, sworm, name, entry)
        : "takeover"
    }
    if (leftover._tag === "Nothing") return undefined
    // An external store retains the tombstones of a dead section itself for as long as they are needed, so they aren't
    // copied.
    if (this.#core.parts.authority !== undefined && !covers(slot.entries, slot.view, leftover.tombstone, section)) {
      return this.#isDeadForTombAge(section) ? undefined : "time"
    }
    if (!this.#isRegistrarOf(name)) return "copy"
    this.#core.names.apply(sworm, name, { _tag: "Inherit", tombstone: leftover.tombstone })
    return undefined
  }

  /**
   * Preserves a name that no node can start now: copies its claim to a living section, for the return of its last
   * holder (R11).
   */
  #preserveClaim({ name, sworm, view }: Slot, section: SectionId, claim: Claim): boolean {
    const core = this.#core
    if (!core.parts.convergence?.isForgotten(section)) return false
    if (!this.#isRegistrarOf(name) || core.operations.isUnderWay(sworm, name)) return false
    if (claim.spec === undefined || core.names.entry(sworm, name)?.claim !== undefined) return false
    const registrations = registrationsOf(view.claims)
    const epoch = core.names.nextEpoch(sworm, name)
    // The evicted holder is named as the successor. If that node returns without the process, it declines (R8).
    core.names.apply(sworm, name, { _tag: "Decline", from: claim, epoch, registrations, successor: section })
    return true
  }

  #isDeadForTombAge(section: SectionId): boolean {
    const { nowMs, options } = this.#core.parts
    return nowMs() - (this.#deadSinceMs.get(section) ?? Infinity) >= options.tombAgeMs
  }

  #isRegistrarOf(name: string): boolean {
    return registrarOf(this.#core.parts.members, name) === this.#core.parts.node.id
  }

  /** Drops the marks of buried sections once no member can still have those sections. */
  #dropBurialMarks(): void {
    const { convergence, members, sections } = this.#core.parts
    for (const section of [...sections.replica.buried.keys()]) {
      const isNeeded = members.isGone(section) && convergence?.isBuriedByAll(section) === false
      if (!isNeeded) sections.replica.exhume(section)
    }
  }

  // ---- tombstones

  #collectTombs(): void {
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
   * Finds the tombstones that are old and obsolete. The round begins after that search, so that its versions include
   * all of them.
   */
  #beginRound(): void {
    const { names, parts: { directory, nowMs, options, sections } } = this.#core
    if (names.tombs.size === 0) return
    const tombs: Array<readonly [Slot, number]> = []
    const search = inSlices(
      this.#agedTombstones(nowMs() - options.tombAgeMs, nowMs() - OUTLIVED_AGE_MS),
      ({ name, sworm }) => {
        const slot = directory.slot(sworm, name)
        // A strict backend may have rolled the tombstone back.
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

  *#agedTombstones(untilMs: number, outlivedUntilMs: number): Generator<TombstoneAge> {
    yield* this.#tombstonesWrittenUntil(untilMs)
    for (const key of this.#outlivedKeys) {
      const tomb = this.#core.names.tombs.get(key)
      if (tomb !== undefined && tomb.sinceMs > untilMs && tomb.sinceMs <= outlivedUntilMs) yield tomb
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

  #isTombstoneObsolete(slot: Slot): boolean {
    const tombstone = slot.entryOf(this.#core.parts.node.section)?.tombstone
    return tombstone !== undefined && isTombstoneUnneeded(slot.entries, slot.view, tombstone, this.#deadSections) &&
      !this.#hidesFailure(slot)
  }

  /**
   * Whether a dead node has an outdated record of a failure, which would count again without the tombstones of its
   * name.
   */
  #hidesFailure({ name, sworm, view }: Slot): boolean {
    for (const [section, { epoch }] of this.#core.parts.directory.givenUp.of(sworm, name)) {
      if (this.#deadSections.isGone(section) && !isStillFailed(view, epoch)) return true
    }
    return false
  }

  #dropTombstone(slot: Slot, changes: number): void {
    const { name, sworm } = slot
    const { convergence, node } = this.#core.parts
    const tombstone = slot.entryOf(node.section)?.tombstone
    if (tombstone === undefined) return
    const { registrations } = tombstone
    const agedCount = 1 + registrations.lastIndexOf(this.#core.names.tombs.get(keyOf(sworm, name))?.last ?? "")
    if (agedCount < registrations.length) {
      // The name was registered and ended again since, so only the registrations that are old enough are dropped.
      if (this.#isNeeded(slot, registrations.slice(0, agedCount))) return
      this.#core.names.apply(sworm, name, { _tag: "Drop", but: registrations.slice(agedCount) })
      return
    }
    if (slot.changes !== changes || !this.#isTombstoneObsolete(slot)) return
    convergence?.raiseFloor(tombstone.epoch)
    this.#core.names.apply(sworm, name, { _tag: "Drop", but: [] })
  }

  /** Whether a stored entry could still need these tombstones. */
  #isNeeded({ entries, view }: Slot, registrations: ReadonlyArray<string>): boolean {
    const isNamed = view.claims.some(({ claim }) => registrations.some((id) => claim.registrations.includes(id)))
    return isNamed ||
      !isTombstoneUnneeded(entries, view, { registrations, epoch: 0, reason: "Unregistered" }, this.#deadSections)
  }

  /**
   * Evicts the member that has been dead the longest if it blocks too many tombstones (R11). The more tombstones there
   * are, the sooner that happens.
   */
  #evictForTombstones(): void {
    const { convergence, members, options: { maxTombs, tombAgeMs } } = this.#core.parts
    const limitPerNode = maxTombs / members.view().present.length
    if (this.#core.names.tombs.size <= limitPerNode || !members.everyone().some(({ status }) => status === "dead")) {
      return
    }
    const blockedTombs = this.#countBlockedTombs(EVICT_AFTER_TOMB_AGES * limitPerNode)
    if (blockedTombs <= limitPerNode) return
    const evictedNode = convergence?.forgetLongestDead(
      tombAgeMs * Math.max(1, EVICT_AFTER_TOMB_AGES * limitPerNode / blockedTombs)
    )
    if (evictedNode === undefined) return
    this.#core.reports.warn(
      `Node "${evictedNode}" was evicted before forgetAfter was over: because of dead nodes, this node keeps the ` +
        `tombstones of ${this.#countBlockedTombs(Infinity)} names (maxTombs: ${maxTombs})`
    )
  }

  /**
   * Counts the tombstones of this node that could be dropped if no member were dead, and stops counting above `limit`.
   */
  #countBlockedTombs(limit: number): number {
    const { nowMs, options } = this.#core.parts
    let blockedTombs = 0
    for (const _ of this.#tombstonesWrittenUntil(nowMs() - options.tombAgeMs - this.#roundSyncMs())) {
      if (++blockedTombs > limit) break
    }
    return blockedTombs
  }
}
