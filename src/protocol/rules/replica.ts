/**
 * Replication of the cluster's state by anti-entropy (PROTOCOL R12).
 *
 * Each node writes only its own section: keys with values and ascending versions, as `NodeState` in chitchat. Each node
 * also has a copy of all other sections. To compare copies, two nodes exchange one version per section (a version
 * vector), and send each other what is missing as deltas:
 *
 * ```text
 *  a                                          b
 *    I have a: 7, b: 3  ------------------->
 *                       <-------------------  changes 4 of section b; I have a: 5, b: 4
 *    changes 6 to 7 of section a  --------->
 * ```
 *
 * A section has one writer, so there are no conflicts: the higher version wins, and copies converge. Deltas are
 * contiguous: a copy rejects a delta that begins above its own version, so no copy ever has a gap.
 *
 * The unchanging names of other nodes are held as bytes (`coldNames.ts`), and are merged (`arrivals.ts`) and sent
 * (`deltas.ts`) without an object for each.
 *
 * An erased key leaves a mark until every node has it (`sweep`). The section of a dead node is dropped when no node
 * needs it any more (`bury`).
 *
 * After scuttlebutt reconciliation: van Renesse et al., "Efficient Reconciliation and Flow Control for Anti-Entropy
 * Protocols", 2008.
 */
import { type ArrivalsOf, mergePacked, type MergeTarget } from "./arrivals.ts"
import type { NameEntry } from "./claims.ts"
import { type ColdHolder, type ColdKey, type ColdName, ColdNames } from "../table/coldNames.ts"
import { type AnyDelta, decodedCut, type Delta, missingDeltas, packedCut, type VersionVector } from "./deltas.ts"
import { nameKey, parseKey } from "../wire/entries.ts"
import { EntryWriter } from "../wire/entryWriter.ts"
import { hash32, mix32 } from "./hash.ts"
import { compareText, type SectionId } from "./ids.ts"
import type { HashKey } from "../table/keyedHash.ts"
import { type DecodedEntry, PackedEntries } from "../wire/packedEntries.ts"
import { Section } from "../table/section.ts"

interface WrittenKey {
  readonly key: string
  readonly version: number
}

/** Receives each change of a copy: the old and the new value of a key in a section. */
export type OnChange = (section: SectionId, key: string, before: unknown, after: unknown) => void

export interface ReplicaOptions {
  /** A secret key, which makes the hashes of names unpredictable. */
  readonly hashKey?: HashKey
  readonly arrivals?: ArrivalsOf | undefined
}

/** The number of entries of a dropped section that are discarded in one batch, which takes a few ms. */
const DISCARD_BATCH = 1000

/** A node's copy of all sections, including its own. */
export class Replica {
  #own: SectionId
  readonly #sections = new Map<SectionId, Section>()
  readonly #onChange: OnChange
  /**
   * The last versions of the dropped sections of dead nodes. A section is not accepted again up to that version (R9).
   */
  readonly #buriedVersions = new Map<SectionId, number>()
  /** Dropped sections with entries that are still to be discarded. */
  readonly #sectionsToDiscard = new Map<SectionId, { readonly section: Section; readonly steps: Iterator<void> }>()
  #digestHash: number | undefined
  readonly #cold: ColdNames
  /** The hash seed for the maps of the sections. */
  readonly #seed: number
  /** The last name that was taken out of cold storage before a change. The next `thaw` returns it to the listener. */
  #lastThawed: ColdName | undefined

  readonly #writer = new EntryWriter(1024)
  readonly #mergeTarget: MergeTarget

  constructor(own: SectionId, onChange: OnChange, options: ReplicaOptions = {}) {
    this.#own = own
    this.#onChange = onChange
    const hashKey = options.hashKey ?? [hash32(own), 0]
    this.#cold = new ColdNames(hashKey)
    this.#seed = hashKey[0] ^ hashKey[1]
    this.#mergeTarget = { cold: this.#cold, arrivals: options.arrivals, applyEntry: this.#applyEntry.bind(this) }
    this.#sections.set(own, new Section(0, this.#seed))
  }

  // ---- names in cold storage

  /**
   * Moves the entry of a name to cold storage, or returns `false` if the entry doesn't fit there. No other section may
   * have the name.
   */
  cool(id: SectionId, sworm: string, name: string): boolean {
    const key = nameKey(sworm, name)
    const section = this.#sections.get(id)
    const entry = section?.entries.get(key)
    if (section === undefined || entry?.value === undefined) return false
    const place = this.#cold.add(id, sworm, name, entry.version, entry.value as NameEntry)
    if (place === undefined) return false
    section.markCold(key, entry.version, place)
    return true
  }

  /** Takes a name out of cold storage, before it is changed. */
  thaw(sworm: string, name: string): ColdName | undefined {
    const before = this.#lastThawed
    this.#lastThawed = undefined
    if (before?.name === name && before.sworm === sworm) return before
    const place = this.#cold.find(sworm, name)
    if (place === undefined) return undefined
    const found = this.#cold.read(place)
    this.#cold.remove(place)
    this.#sectionIncludingDiscarded(found.section)?.restoreFromCold(nameKey(sworm, name), found)
    return found
  }

  /** Reads a name without taking it out of cold storage. */
  readCold(sworm: string, name: string): ColdName | undefined {
    const place = this.#cold.find(sworm, name)
    return place === undefined ? undefined : this.#cold.read(place)
  }

  /** Reads only the holder of a name that is in cold storage. */
  coldHolder(sworm: string, name: string): ColdHolder | undefined {
    const place = this.#cold.find(sworm, name)
    return place === undefined ? undefined : this.#cold.holderAt(place)
  }

  get coldSize(): number {
    return this.#cold.size
  }

  /** Reads the names in cold storage, of one sworm or of all sworms, and leaves out the first `skipCount`. */
  *coldNames(sworm: string | undefined, skipCount: number): Generator<ColdName> {
    let at = 0
    for (const place of this.#cold.places(sworm)) if (at++ >= skipCount) yield this.#cold.read(place)
  }

  /**
   * Returns up to `limit` names of a section that are in cold storage and were written after the version `after`,
   * oldest first.
   */
  coldKeys(id: SectionId, after: number, limit: number): ReadonlyArray<ColdKey> {
    const keys: Array<ColdKey> = []
    const section = this.#sections.get(id)
    if (section === undefined || section.coldSize === 0) return keys
    for (const item of section.since(after)) {
      if (typeof item !== "number") continue
      keys.push(this.#cold.keyAt(item))
      if (keys.length === limit) break
    }
    return keys
  }

  /**
   * Returns up to `limit` keys of a section that have a value and were written after the version `after`, oldest first.
   */
  keysAfter(id: SectionId, after: number, limit: number): ReadonlyArray<WrittenKey> {
    const keys: Array<WrittenKey> = []
    for (const item of this.#sections.get(id)?.since(after) ?? []) {
      if (typeof item === "number") {
        const { name, sworm, version } = this.#cold.keyAt(item)
        keys.push({ key: nameKey(sworm, name), version })
      } else if (item.value !== undefined) keys.push(item)
      if (keys.length === limit) break
    }
    return keys
  }

  /** Reclaims some memory of names that have left cold storage; called until it returns `false`. */
  compactCold(): boolean {
    return this.#cold.compact((section, version, place) =>
      this.#sectionIncludingDiscarded(section)!.updatePlace(version, place)
    )
  }

  /** The section that a stored name belongs to, even if it is being discarded. */
  #sectionIncludingDiscarded(id: SectionId): Section | undefined {
    return this.#sections.get(id) ?? this.#sectionsToDiscard.get(id)?.section
  }

  #coldEntry(section: SectionId, key: string): ColdName | undefined {
    if ((this.#sections.get(section)?.coldSize ?? 0) === 0) return undefined
    const parsed = parseKey(key)
    const found = parsed?._tag === "Name" ? this.readCold(parsed.sworm, parsed.name) : undefined
    return found?.section === section ? found : undefined
  }

  /** Takes the name of a key out of cold storage if the key's value changes. The listener gets it by `thaw`. */
  #thawFor(section: SectionId, key: string, value: unknown): void {
    if (this.#cold.size === 0) return
    const parsed = parseKey(key)
    if (parsed?._tag !== "Name") return
    const isChange = value !== undefined || this.#coldEntry(section, key) !== undefined
    if (isChange) this.#lastThawed = this.thaw(parsed.sworm, parsed.name)
  }

  // ---- sections

  /** The section that this node writes. */
  get own(): SectionId {
    return this.#own
  }

  /** Moves all that this node has written to the section of its next run. */
  renew(own: SectionId): void {
    const before = this.#own
    const section = this.#sections.get(before)!
    const cold = new Map<string, ColdName>()
    for (const place of [...section.coldPlaces()]) {
      const found = this.#cold.read(place)
      this.thaw(found.sworm, found.name)
      cold.set(nameKey(found.sworm, found.name), found)
    }
    const liveEntries = [...section.entries].filter(({ value }) => value !== undefined)
    this.#sections.delete(before)
    for (const { key, value } of liveEntries) {
      // The listener has no object for a cold name yet, and gets the name from `thaw`.
      this.#lastThawed = cold.get(key)
      this.#onChange(before, key, value, undefined)
    }
    this.#own = own
    this.#buriedVersions.delete(own)
    this.#sections.set(own, section)
    this.#digestHash = undefined
    for (const { key, value } of liveEntries) this.#onChange(own, key, undefined, value)
  }

  /** Writes into the node's own section; `undefined` erases. Returns the section's new version. */
  write(key: string, value: unknown): number {
    const section = this.#sections.get(this.own)!
    this.#thawFor(this.own, key, value)
    const version = section.version + 1
    const before = section.write(key, version, value)
    this.#digestHash = undefined
    this.#onChange(this.own, key, before, value)
    return version
  }

  /**
   * Writes the first entry of a name straight to cold storage, without `OnChange`. Returns the section's new version,
   * or `undefined` if nothing was written because the entry has to be an object. No section may have the name.
   */
  writeCold(sworm: string, name: string, entry: NameEntry): number | undefined {
    const section = this.#sections.get(this.own)!
    if (section.erased > 0 && section.isErased(nameKey(sworm, name))) return undefined
    const version = section.version + 1
    const place = this.#cold.add(this.own, sworm, name, version, entry)
    if (place === undefined) return undefined
    section.addCold(version, place)
    this.#digestHash = undefined
    return version
  }

  get(section: SectionId, key: string): unknown {
    const entry = this.#sections.get(section)?.entries.get(key)
    return entry === undefined ? this.#coldEntry(section, key)?.entry : entry.value
  }

  /** The version at which a section last wrote this key; 0 when it never did. */
  versionOf(section: SectionId, key: string): number {
    const entry = this.#sections.get(section)?.entries.get(key) ?? this.#coldEntry(section, key)
    return entry?.version ?? 0
  }

  /** The version up to which a section is stored here; 0 if nothing is. */
  version(section: SectionId): number {
    return this.#sections.get(section)?.version ?? 0
  }

  /** The number of keys with a value in a section, and the number of marks of erased keys. */
  sizeOf(id: SectionId): { readonly keys: number; readonly erased: number } {
    const section = this.#sections.get(id)
    const erased = section?.erased ?? 0
    return { keys: (section?.entries.size ?? 0) + (section?.coldSize ?? 0) - erased, erased }
  }

  /** The number of keys with a value, in all sections. */
  get size(): number {
    let keys = 0
    for (const id of this.#sections.keys()) keys += this.sizeOf(id).keys
    return keys
  }

  sections(): IterableIterator<SectionId> {
    return this.#sections.keys()
  }

  /** Yields the keys of a section that have a value. `withCold` includes the keys in cold storage. */
  *keysOf(section: SectionId, withCold = true): Generator<string> {
    const found = this.#sections.get(section)
    if (found === undefined) return
    for (const entry of found.entries) if (entry.value !== undefined) yield entry.key
    if (!withCold) return
    for (const place of found.coldPlaces()) {
      // The caller may have thawed the name since the last `yield`.
      if (!this.#cold.has(place)) continue
      const { name, sworm } = this.#cold.read(place)
      yield nameKey(sworm, name)
    }
  }

  versions(): Map<SectionId, number> {
    const versions = new Map<SectionId, number>()
    for (const [id, section] of this.#sections) if (section.version > 0) versions.set(id, section.version)
    return versions
  }

  /** The versions of dropped sections. */
  get buried(): VersionVector {
    return this.#buriedVersions
  }

  /** Whether a member may still have a section that this node has dropped. */
  get hasBurialMarks(): boolean {
    return this.#buriedVersions.size > 0
  }

  /**
   * Returns a hash of all versions. Equal hashes mean equal copies, except for a collision with a chance of 1 in 2^32,
   * which the next write repairs.
   */
  digestHash(): number {
    if (this.#digestHash === undefined) {
      let hash = 0
      for (const [id, version] of [...this.versions()].sort((a, b) => compareText(a[0], b[0]))) {
        hash = mix32(hash ^ hash32(id, version >>> 0))
      }
      this.#digestHash = hash
    }
    return this.#digestHash
  }

  /**
   * Returns the deltas that a peer with these versions lacks, for all sections or for `onlySection`. See
   * `missingDeltas`.
   */
  deltasFor(
    peerVersions: VersionVector,
    maxBytes: number,
    onlySection?: SectionId,
    buried?: VersionVector
  ): Array<Delta> {
    return missingDeltas(this.#selectSections(onlySection), peerVersions, buried, maxBytes, decodedCut(this.#cold))
  }

  /** Like `deltasFor`, but encoded: the bytes are valid until the next call. */
  packedFor(
    peerVersions: VersionVector,
    maxBytes: number,
    onlySection?: SectionId,
    buried?: VersionVector
  ): Array<Delta<PackedEntries>> {
    this.#writer.truncate(0)
    return missingDeltas(
      this.#selectSections(onlySection),
      peerVersions,
      buried,
      maxBytes,
      packedCut(this.#cold, this.#writer)
    )
  }

  #selectSections(onlySection: SectionId | undefined): Iterable<readonly [SectionId, Section]> {
    if (onlySection === undefined) return this.#sections
    const section = this.#sections.get(onlySection)
    return section === undefined ? [] : [[onlySection, section]]
  }

  /** Merges a delta of another node's section. Returns `false`, and stores nothing, if the delta would leave a gap. */
  apply(delta: AnyDelta): boolean {
    return this.applySome(delta, Infinity) !== "gap"
  }

  /**
   * Merges a delta, but stops after `maxChanges` expensive changes, which are those that don't go straight to cold
   * storage. If the result is `"some"`, another call with the same delta continues the merge.
   */
  applySome(delta: AnyDelta, maxChanges: number): "all" | "some" | "gap" {
    if (delta.section === this.own || this.#buriedVersions.has(delta.section)) return "all"
    if (this.#sectionsToDiscard.has(delta.section)) this.#discardSome(delta.section, Infinity)
    let section = this.#sections.get(delta.section)
    const localVersion = section?.version ?? 0
    if (section !== undefined && delta.swept > Math.max(localVersion, section.sweptAtCreation)) {
      // This copy has missed erasures whose marks are gone, so it may contain erased keys, and must receive the whole
      // section again.
      this.#discard(delta.section, section)
      return "gap"
    }
    if (delta.from > localVersion) return "gap"
    if (delta.to <= localVersion) return "all"
    if (section === undefined) this.#sections.set(delta.section, section = new Section(delta.swept, this.#seed))
    this.#digestHash = undefined
    if (delta.entries instanceof PackedEntries) {
      if (!mergePacked(this.#mergeTarget, delta.section, section, delta.entries, maxChanges)) return "some"
    } else {
      for (const entry of delta.entries) if (entry[1] > localVersion) this.#applyEntry(delta.section, section, entry)
    }
    section.version = delta.to
    section.sweep(Math.min(delta.swept, delta.to))
    return "all"
  }

  #applyEntry(id: SectionId, section: Section, [key, version, value]: DecodedEntry): void {
    this.#thawFor(id, key, value)
    const before = section.write(key, version, value)
    if (before !== undefined || value !== undefined) this.#onChange(id, key, before, value)
  }

  /** Drops the section of a dead node that nothing depends on any more, and remembers its version (R9). */
  bury(id: SectionId): void {
    const section = this.#sections.get(id)
    if (section === undefined || id === this.own) return
    this.#buriedVersions.set(id, section.version)
    this.#discard(id, section)
  }

  /**
   * Accepts a dropped section again: its node is alive after all, or wrote more than was dropped here, or no node has
   * the section any more.
   */
  exhume(id: SectionId): void {
    this.#buriedVersions.delete(id)
  }

  /** Drops the sections of all other nodes, when this node rejoins after it was evicted (R11). */
  dropForeign(): void {
    for (const [id, section] of [...this.#sections]) if (id !== this.own) this.#discard(id, section)
    this.#buriedVersions.clear()
  }

  #discard(id: SectionId, section: Section): void {
    this.#sections.delete(id)
    this.#digestHash = undefined
    this.#sectionsToDiscard.set(id, { section, steps: this.#discardSteps(id, section) })
    this.#discardSome(id, DISCARD_BATCH)
  }

  /** Discards the entries of a dropped section one by one, and reports each to the listener. */
  *#discardSteps(id: SectionId, section: Section): Generator<void> {
    for (const place of section.coldPlaces()) {
      // A listener may have thawed the name meanwhile. The loop over the entries below then discards it.
      if (!this.#cold.has(place)) continue
      const found = this.#cold.read(place)
      this.#cold.remove(place)
      this.#lastThawed = found
      this.#onChange(id, nameKey(found.sworm, found.name), found.entry, undefined)
      yield
    }
    for (const { key, value } of section.entries) {
      if (value !== undefined) this.#onChange(id, key, value, undefined)
      yield
    }
  }

  #discardSome(id: SectionId, maxEntries: number): void {
    const { steps } = this.#sectionsToDiscard.get(id)!
    for (let step = 0; step < maxEntries; step++) {
      if (steps.next().done !== true) continue
      this.#sectionsToDiscard.delete(id)
      return
    }
  }

  /** Continues discarding large dropped sections and sweeping many marks. Call it until it returns `false`. */
  discardMore(): boolean {
    for (const section of this.#sections.values()) if (section.sweepMore()) return true
    const [id] = this.#sectionsToDiscard.keys()
    if (id !== undefined) this.#discardSome(id, DISCARD_BATCH)
    return this.#sectionsToDiscard.size > 0
  }

  /**
   * Drops the deletion marks of this node's section, up to a version that every node has. The other nodes drop their
   * copies of the marks with the next delta.
   */
  sweep(seenByAll: number): void {
    this.#sections.get(this.own)!.sweep(seenByAll)
  }
}
