/**
 * Garbage collection of the replicated state: drops sections of dead nodes (PROTOCOL R9) and tombstones (R10). Age alone
 * is never enough: a tombstone is dropped once every node has it, and nothing is left that it could apply to. If a dead
 * node keeps too many tombstones alive, it is evicted early (R11).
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

/** Timeout of one round, after which it starts again with the current state. */
const ROUND_MS = 60_000
/**
 * Number of comparisons with each member that a round has time for, even if they take longer than `ROUND_MS`: a node
 * compares itself with one member every `syncInterval`.
 */
const ROUND_TURNS = 2

/**
 * A dead node that keeps too many tombstones alive is evicted after this many times `tombAge`; sooner, the more tombstones
 * there are, but never within one `tombAge`.
 */
const DEAD_TOMB_AGES = 2

/** The age at which the tombstone of a name that has a new life is dropped. It would keep that life from leaving memory. */
const OUTLIVED_AGE_MS = 60_000

/** Tombstones to drop once every node has what this node had at the start of the round. */
interface Round {
  readonly sinceMs: number
  readonly versions: VersionVector
  /** Slots, with the number of their changes until then. */
  readonly tombs: ReadonlyArray<readonly [Slot, changes: number]>
}

/** A look at all keys of a dead section, for those that only it has. */
interface SectionSearch {
  /** Keys up to this version have been looked at. */
  after: number
  /** The highest epoch in the section. */
  epoch: number
  /** Whether another node has yet to copy something. */
  isNeeded: boolean
  /** Keys of names that have changed since the search began. */
  readonly changed: Set<string>
}

/** Reasons to keep a dead section: failover, a copy that another node has to make, or `tombAge`. */
type Need = "takeover" | "copy" | "time"

export class GarbageCollector {
  readonly #core: Core
  /** By dead section, the key that last waited for failover. It is checked first. */
  readonly #waiting = new Map<SectionId, string>()
  /** Since when each section has been dead. */
  readonly #deadSinceMs = new Map<SectionId, number>()
  #round: Round | undefined
  /** The keys of tombstones whose names have a new life. The store remembers these ends, so they need not wait for `tombAge`. */
  readonly #outlived = new Set<string>()
  /** Whether many tombstones are being looked at or dropped, in the background. */
  #isCollecting = false
  readonly #orphaned = new WeakSet<object>()
  /** Searches of large sections, which are under way. */
  readonly #searches = new Map<SectionId, SectionSearch>()
  /** Whether a search makes the changes itself. */
  #isLooking = false

  constructor(core: Core) {
    this.#core = core
  }

  /** Starts the searches anew: what they have found may no longer hold. */
  clusterChanged(): void {
    this.#searches.clear()
  }

  /** Runs one step; called periodically. */
  collect(): void {
    const { nowMs, sections } = this.#core.parts
    if (!sections.synced) return
    this.#forgetMarks()
    const dead = [...sections.replica.sections()].filter((one) =>
      one !== sections.replica.own && this.#deadSections.isGone(one)
    )
    for (const section of this.#deadSinceMs.keys()) if (!dead.includes(section)) this.#deadSinceMs.delete(section)
    for (const section of dead) {
      if (!this.#deadSinceMs.has(section)) this.#deadSinceMs.set(section, nowMs())
      this.#bury(section)
    }
    this.#collectTombs()
    this.#makeRoom()
  }

  readonly #deadSections: DeadSections = {
    isGone: (section) => this.#core.parts.members.isGone(section),
    isDischarged: (section) => this.#core.parts.convergence?.isDischarged(section) ?? false
  }

  // ---- dead sections

  #bury(section: SectionId): void {
    const { replica } = this.#core.parts.sections
    const known = this.#waiting.get(section)
    // a name that waited for failover is most often still waiting
    if (known !== undefined && this.#needs(section, known) === "takeover") return
    this.#waiting.delete(section)
    const search: SectionSearch = { after: 0, epoch: 0, isNeeded: false, changed: new Set() }
    if (replica.sizeOf(section).keys > SLICE_SIZE) return this.#searchInSlices(section, search)
    if (this.#arePreserved(section, replica.keysOf(section), search)) this.#end(section, search)
  }

  /** Looks at keys of a dead section. Returns `false` if one waits for failover: then the others wait, too. */
  #arePreserved(section: SectionId, keys: Iterable<string>, search: SectionSearch): boolean {
    const { replica } = this.#core.parts.sections
    for (const key of keys) {
      // waits for copies of other nodes only after this node has made all of its own
      const need = this.#needs(section, key)
      if (need === "takeover") {
        this.#waiting.set(section, key)
        return false
      }
      if (need !== undefined) search.isNeeded = true
      if (parseKey(key)?._tag !== "Name") continue
      const { claim, tombstone } = replica.get(section, key) as NameEntry
      search.epoch = Math.max(search.epoch, claim?.epoch ?? 0, tombstone?.epoch ?? 0)
    }
    return true
  }

  #end(section: SectionId, { epoch, isNeeded }: SectionSearch): void {
    if (isNeeded) return
    this.#core.parts.convergence?.raiseFloor(epoch)
    this.#core.parts.sections.bury(section)
  }

  /** The same for a large section, with breaks. Names that change meanwhile are looked at again before it goes. */
  #searchInSlices(section: SectionId, search: SectionSearch): void {
    const { fork, sections: { replica } } = this.#core.parts
    if (this.#searches.has(section)) return
    this.#searches.set(section, search)
    const version = replica.version(section)
    /** Returns whether keys are left to look at. */
    const goOn = (): boolean => {
      // a change of members may change the answer for any name: the next step of the collector begins anew
      if (this.#searches.get(section) !== search || replica.version(section) !== version) return false
      const written = replica.keysAfter(section, search.after, SLICE_SIZE)
      search.after = written.at(-1)?.version ?? search.after
      if (!this.#arePreserved(section, written.map(({ key }) => key), search)) return false
      if (written.length === SLICE_SIZE) return true
      if (this.#arePreserved(section, [...search.changed], search)) this.#end(section, search)
      return false
    }
    const look = (): boolean => {
      this.#isLooking = true
      try {
        return goOn()
      } finally {
        this.#isLooking = false
      }
    }
    const end = Effect.sync(() => {
      if (this.#searches.get(section) === search) this.#searches.delete(section)
    })
    fork(Effect.ensuring(withBreaks(look), end))
  }

  /** Whether a tombstone keeps the next life of its name from sleeping. */
  get hasOutlived(): boolean {
    return this.#outlived.size > 0
  }

  /** Notes a change of a name that has a tombstone, or that a search may have passed. */
  nameChanged(slot: Slot): void {
    const hasTombstone = this.#core.names.tombs.size > 0 &&
      slot.entryOf(this.#core.parts.node.section)?.tombstone !== undefined
    if (hasTombstone && hasLife(slot.top?.claim)) this.#outlived.add(keyOf(slot.sworm, slot.name))
    else if (this.#outlived.size > 0) this.#outlived.delete(keyOf(slot.sworm, slot.name))
    if (this.#searches.size === 0 || this.#isLooking) return
    for (const [section, { changed }] of this.#searches) {
      if (slot.entryOf(section) !== undefined) changed.add(nameKey(slot.sworm, slot.name))
    }
  }

  /** Returns why a key's section can't be dropped yet; copies what this node is responsible for. */
  #needs(section: SectionId, key: string): Need | undefined {
    const { sections } = this.#core.parts
    const value = sections.replica.get(section, key)
    const parsed = parseKey(key)
    if (value === undefined || parsed === undefined) return undefined
    switch (parsed._tag) {
      case "Sworm":
      case "Closing":
        return undefined
      case "Name":
        return this.#nameNeeds(section, parsed.sworm, parsed.name, value as NameEntry)
      case "Meta":
      case "GivenUp": {
        const { directory } = this.#core.parts
        const isOutdated = parsed._tag === "GivenUp" &&
          !isStillFailed(directory.view(parsed.sworm, parsed.name), (value as GivenUpEntry).epoch)
        if (isOutdated) return undefined
        const records = parsed._tag === "Meta" ? directory.metas : directory.givenUp
        const { stamp } = value as MetaEntry | GivenUpEntry
        for (const [other, entry] of records.of(parsed.sworm, parsed.name)) {
          if (other !== section && entry.stamp >= stamp && !this.#deadSections.isGone(other)) return undefined
        }
        if (!this.#isMine(parsed.name)) return "copy"
        sections.write(key, value)
        return undefined
      }
    }
  }

  #nameNeeds(section: SectionId, sworm: string, name: string, entry: NameEntry): Need | undefined {
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (slot === undefined) return undefined
    const { tombstone } = entry
    if (tombstone !== undefined && !this.#orphaned.has(tombstone)) {
      this.#orphaned.add(tombstone)
      this.#core.parts.listener.part.onOrphanedTombstone(sworm, name, tombstone, this.#isMine(name))
    }
    const left = leftoverOf(slot.entries, slot.view, section, entry, this.#deadSections)
    if (left._tag === "Claim") {
      const { convergence, directory } = this.#core.parts
      // the superseding claim was erased when its durable name left memory: only the store knows the name now
      if (directory.isStored(sworm) && convergence?.isSuperseded(section) === true) return undefined
      return this.#preserveClaim(slot, section, entry.claim!)
        ? this.#nameNeeds(section, sworm, name, entry)
        : "takeover"
    }
    if (left._tag === "Nothing") return undefined
    // an external store keeps the tombstones of a dead section itself, for as long as they count
    if (this.#core.parts.authority !== undefined && !covers(slot.entries, slot.view, left.tombstone, section)) {
      return this.#isOld(section) ? undefined : "time"
    }
    if (!this.#isMine(name)) return "copy"
    this.#core.names.apply(sworm, name, { _tag: "Inherit", tombstone: left.tombstone })
    return undefined
  }

  /**
   * Preserves a name that no node can start now: copies its claim to a living section, for the return of its last holder
   * (R11).
   */
  #preserveClaim({ name, sworm, view }: Slot, section: SectionId, claim: Claim): boolean {
    const core = this.#core
    if (!core.parts.convergence?.isForgotten(section)) return false
    if (!this.#isMine(name) || core.operations.isUnderWay(sworm, name)) return false
    if (claim.spec === undefined || core.names.entry(sworm, name)?.claim !== undefined) return false
    const registrations = registrationsOf(view.claims)
    const epoch = core.names.nextEpoch(sworm, name)
    // the evicted holder is named as successor: if it returns without the process, it declines (R8)
    core.names.apply(sworm, name, { _tag: "Decline", from: claim, epoch, registrations, successor: section })
    return true
  }

  #isOld(section: SectionId): boolean {
    const { nowMs, options } = this.#core.parts
    return nowMs() - (this.#deadSinceMs.get(section) ?? Infinity) >= options.tombAgeMs
  }

  #isMine(name: string): boolean {
    return registrarOf(this.#core.parts.members, name) === this.#core.parts.node.id
  }

  /** Drops marks of buried sections once no member can have those sections. */
  #forgetMarks(): void {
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
      this.#collectInSlices(inSlices(round.tombs, ([slot, changes]) => this.#drop(slot, changes)))
    } else if (nowMs() - round.sinceMs > Math.max(ROUND_MS, this.#turnsMs())) this.#round = undefined
  }

  /** Finds the tombstones that are old and spent. The round begins after that, so it covers all of them. */
  #beginRound(): void {
    const { names, parts: { directory, nowMs, options, sections } } = this.#core
    if (names.tombs.size === 0) return
    const tombs: Array<readonly [Slot, number]> = []
    const search = inSlices(this.#aged(nowMs() - options.tombAgeMs, nowMs() - OUTLIVED_AGE_MS), ({ name, sworm }) => {
      const slot = directory.slot(sworm, name)
      // a strict backend has undone the tombstone
      if (names.entry(sworm, name)?.tombstone === undefined) names.tombs.delete(keyOf(sworm, name))
      if (slot !== undefined && this.#isSpent(slot)) tombs.push([slot, slot.changes])
    })
    this.#collectInSlices(Effect.map(search, () => {
      if (tombs.length > 0) this.#round = { sinceMs: nowMs(), versions: sections.replica.versions(), tombs }
    }))
  }

  #collectInSlices(slices: Effect.Effect<void>): void {
    this.#isCollecting = true
    this.#core.parts.fork(Effect.ensuring(slices, Effect.sync(() => void (this.#isCollecting = false))))
  }

  *#aged(untilMs: number, outlivedUntilMs: number): Generator<TombstoneAge> {
    yield* this.#writtenUntil(untilMs)
    for (const key of this.#outlived) {
      const tomb = this.#core.names.tombs.get(key)
      if (tomb !== undefined && tomb.sinceMs > untilMs && tomb.sinceMs <= outlivedUntilMs) yield tomb
    }
  }

  /** Tombstones of this node that were written until a time, oldest first. */
  *#writtenUntil(untilMs: number): Generator<TombstoneAge> {
    for (const tomb of this.#core.names.tombs.values()) {
      if (tomb.sinceMs > untilMs) return
      yield tomb
    }
  }

  #turnsMs(): number {
    const { members, options } = this.#core.parts
    return ROUND_TURNS * members.view().present.length * options.syncIntervalMs
  }

  #isSpent(slot: Slot): boolean {
    const tombstone = slot.entryOf(this.#core.parts.node.section)?.tombstone
    return tombstone !== undefined && isTombstoneUnneeded(slot.entries, slot.view, tombstone, this.#deadSections) &&
      !this.#hidesFailure(slot)
  }

  /** Whether a dead node has an outdated record of a failure, which would count again without the tombstones of its name. */
  #hidesFailure({ name, sworm, view }: Slot): boolean {
    for (const [section, { epoch }] of this.#core.parts.directory.givenUp.of(sworm, name)) {
      if (this.#deadSections.isGone(section) && !isStillFailed(view, epoch)) return true
    }
    return false
  }

  #drop(slot: Slot, changes: number): void {
    const { name, sworm } = slot
    const { convergence, node } = this.#core.parts
    const tombstone = slot.entryOf(node.section)?.tombstone
    if (tombstone === undefined) return
    const { registrations } = tombstone
    const aged = 1 + registrations.lastIndexOf(this.#core.names.tombs.get(keyOf(sworm, name))?.last ?? "")
    if (aged < registrations.length) {
      // the name was registered and ended again since: drops only the registrations that have aged
      if (this.#isNeeded(slot, registrations.slice(0, aged))) return
      this.#core.names.apply(sworm, name, { _tag: "Drop", but: registrations.slice(aged) })
      return
    }
    if (slot.changes !== changes || !this.#isSpent(slot)) return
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
   * Evicts the member that has been dead the longest if too many tombstones wait for it; the more there are, the sooner
   * (R11).
   */
  #makeRoom(): void {
    const { convergence, members, options: { maxTombs, tombAgeMs } } = this.#core.parts
    const share = maxTombs / members.view().present.length
    if (this.#core.names.tombs.size <= share || !members.everyone().some(({ status }) => status === "dead")) return
    const blockedTombs = this.#countBlockedTombs(DEAD_TOMB_AGES * share)
    if (blockedTombs <= share) return
    const forgotten = convergence?.forgetLongestDead(
      tombAgeMs * Math.max(1, DEAD_TOMB_AGES * share / blockedTombs)
    )
    if (forgotten === undefined) return
    this.#core.reports.warn(
      `Node "${forgotten}" was evicted before forgetAfter was over: because of dead nodes, this node keeps the ` +
        `tombstones of ${this.#countBlockedTombs(Infinity)} names (maxTombs: ${maxTombs})`
    )
  }

  /** Counts the tombstones of this node that could be dropped if no member were dead, until there are more than `enough`. */
  #countBlockedTombs(enough: number): number {
    const { nowMs, options } = this.#core.parts
    let blockedTombs = 0
    for (const _ of this.#writtenUntil(nowMs() - options.tombAgeMs - this.#turnsMs())) {
      if (++blockedTombs > enough) break
    }
    return blockedTombs
  }
}
