/**
 * Replication of the cluster's state by anti-entropy (rule R12 in protocol.md).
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
 * The claims of other nodes that rarely change are held as bytes, in cold storage (`coldNames.ts`). These claims are
 * merged (`mergePacked.ts`) and sent (`deltas.ts`) without an object for each.
 *
 * An erased key leaves a deletion marker until every node has that marker (`sweep`). The section of a dead node is
 * dropped when no node needs it any more (`bury`).
 *
 * After scuttlebutt reconciliation: van Renesse et al., "Efficient Reconciliation and Flow Control for Anti-Entropy
 * Protocols", 2008.
 */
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
import { type ArrivalsOf, mergePacked, type MergeTarget } from "./mergePacked.ts"

interface WrittenKey {
  readonly key: string
  readonly version: number
}

/**
 * Receives each change of this node's copy of the registry: the old and the new value of a key in one node's section.
 */
export type OnChange = (section: SectionId, key: string, before: unknown, after: unknown) => void

export interface ReplicaOptions {
  /** A secret key, which makes the hashes of names unpredictable. */
  readonly hashKey?: HashKey
  readonly arrivals?: ArrivalsOf | undefined
}

/**
 * When a dead node's section of the registry is dropped, its entries are discarded in batches of this size, each of
 * which takes a few ms.
 */
const DISCARD_BATCH = 1000

/**
 * A node's copy of the whole registry. The registry has one section for each node, with the entries that only that node
 * writes.
 */
export class Replica {
  #ownSectionId: SectionId
  readonly #sections = new Map<SectionId, Section>()
  readonly #onChange: OnChange
  /**
   * The last versions of the sections of dead nodes that this node has dropped. Such a section is not accepted from
   * peers again up to that version (rule R9 in protocol.md).
   */
  readonly #droppedVersions = new Map<SectionId, number>()
  /** The sections of the registry that were dropped, but whose entries are still being discarded in batches. */
  readonly #sectionsToDiscard = new Map<SectionId, { readonly section: Section; readonly steps: Iterator<void> }>()
  #digestHash: number | undefined
  readonly #coldNames: ColdNames
  /** The hash seed for the maps in which the sections hold their entries. */
  readonly #hashSeed: number
  /**
   * The last registry entry that was decoded from cold storage because it was about to change. The `OnChange` listener
   * gets the entry with its next call of `thaw`.
   */
  #lastDecodedEntry: ColdName | undefined

  readonly #writer = new EntryWriter(1024)
  readonly #mergeTarget: MergeTarget

  constructor(own: SectionId, onChange: OnChange, options: ReplicaOptions = {}) {
    this.#ownSectionId = own
    this.#onChange = onChange
    const hashKey = options.hashKey ?? [hash32(own), 0]
    this.#coldNames = new ColdNames(hashKey)
    this.#hashSeed = hashKey[0] ^ hashKey[1]
    this.#mergeTarget = { cold: this.#coldNames, arrivals: options.arrivals, applyEntry: this.#applyEntry.bind(this) }
    this.#sections.set(own, new Section(0, this.#hashSeed))
  }

  // ---- names in cold storage

  /**
   * Moves a name's registry entry to cold storage, where entries are held as bytes. Returns `false` if the entry
   * doesn't fit there. No other node may have an entry for the name.
   */
  cool(id: SectionId, sworm: string, name: string): boolean {
    const key = nameKey(sworm, name)
    const section = this.#sections.get(id)
    const entry = section?.entries.get(key)
    if (section === undefined || entry?.value === undefined) return false
    const place = this.#coldNames.add(id, sworm, name, entry.version, entry.value as NameEntry)
    if (place === undefined) return false
    section.markCold(key, entry.version, place)
    return true
  }

  /**
   * Removes a name's registry entry from cold storage, where it is held as bytes, and returns it as an object. This
   * must happen before the entry is changed.
   */
  thaw(sworm: string, name: string): ColdName | undefined {
    const before = this.#lastDecodedEntry
    this.#lastDecodedEntry = undefined
    if (before?.name === name && before.sworm === sworm) return before
    const place = this.#coldNames.find(sworm, name)
    if (place === undefined) return undefined
    const found = this.#coldNames.read(place)
    this.#coldNames.remove(place)
    this.#findSectionEvenIfDropped(found.section)?.restoreFromCold(nameKey(sworm, name), found)
    return found
  }

  /** Decodes a name's registry entry from cold storage, and leaves the entry there. */
  readCold(sworm: string, name: string): ColdName | undefined {
    const place = this.#coldNames.find(sworm, name)
    return place === undefined ? undefined : this.#coldNames.read(place)
  }

  /** Reads only which node holds a name, from the name's claim in cold storage. */
  coldHolder(sworm: string, name: string): ColdHolder | undefined {
    const place = this.#coldNames.find(sworm, name)
    return place === undefined ? undefined : this.#coldNames.holderAt(place)
  }

  get coldSize(): number {
    return this.#coldNames.size
  }

  /** Reads the names in cold storage, of one sworm or of all sworms, and leaves out the first `skipCount`. */
  *coldNames(sworm: string | undefined, skipCount: number): Generator<ColdName> {
    let at = 0
    for (const place of this.#coldNames.places(sworm)) if (at++ >= skipCount) yield this.#coldNames.read(place)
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
      keys.push(this.#coldNames.keyAt(item))
      if (keys.length === limit) break
    }
    return keys
  }

  /**
   * Returns up to `limit` keys of a section that have a value and were written after the version `after`, oldest first.
   */
  keysWrittenAfterVersion(id: SectionId, after: number, limit: number): ReadonlyArray<WrittenKey> {
    const keys: Array<WrittenKey> = []
    for (const item of this.#sections.get(id)?.since(after) ?? []) {
      if (typeof item === "number") {
        const { name, sworm, version } = this.#coldNames.keyAt(item)
        keys.push({ key: nameKey(sworm, name), version })
      } else if (item.value !== undefined) keys.push(item)
      if (keys.length === limit) break
    }
    return keys
  }

  /** Reclaims some of the memory of entries that have left cold storage. Call this method until it returns `false`. */
  compactCold(): boolean {
    return this.#coldNames.compact((section, version, place) =>
      this.#findSectionEvenIfDropped(section)!.updatePlace(version, place)
    )
  }

  /** Returns the section with this id, even if the section was dropped and its entries are still being discarded. */
  #findSectionEvenIfDropped(id: SectionId): Section | undefined {
    return this.#sections.get(id) ?? this.#sectionsToDiscard.get(id)?.section
  }

  #coldEntry(section: SectionId, key: string): ColdName | undefined {
    if ((this.#sections.get(section)?.coldSize ?? 0) === 0) return undefined
    const parsed = parseKey(key)
    const found = parsed?._tag === "Name" ? this.readCold(parsed.sworm, parsed.name) : undefined
    return found?.section === section ? found : undefined
  }

  /**
   * Takes a key's registry entry out of cold storage if the key's value is about to change. The `OnChange` listener
   * then gets the entry from `thaw`.
   */
  #decodeBeforeChange(section: SectionId, key: string, value: unknown): void {
    if (this.#coldNames.size === 0) return
    const parsed = parseKey(key)
    if (parsed?._tag !== "Name") return
    const isChange = value !== undefined || this.#coldEntry(section, key) !== undefined
    if (isChange) this.#lastDecodedEntry = this.thaw(parsed.sworm, parsed.name)
  }

  // ---- sections

  /** The id of this node's section, the part of the registry that only this node writes. */
  get own(): SectionId {
    return this.#ownSectionId
  }

  /**
   * Moves all registry entries that this node has written to a new section, when the node continues under a new boot.
   */
  renew(own: SectionId): void {
    const before = this.#ownSectionId
    const section = this.#sections.get(before)!
    const coldByKey = new Map<string, ColdName>()
    for (const place of [...section.coldPlaces()]) {
      const found = this.#coldNames.read(place)
      this.thaw(found.sworm, found.name)
      coldByKey.set(nameKey(found.sworm, found.name), found)
    }
    const liveEntries = [...section.entries].filter(({ value }) => value !== undefined)
    this.#sections.delete(before)
    for (const { key, value } of liveEntries) {
      // For an entry that was held as bytes, the `OnChange` listener has no object yet, so the listener gets the entry
      // from `thaw`.
      this.#lastDecodedEntry = coldByKey.get(key)
      this.#onChange(before, key, value, undefined)
    }
    this.#ownSectionId = own
    this.#droppedVersions.delete(own)
    this.#sections.set(own, section)
    this.#digestHash = undefined
    for (const { key, value } of liveEntries) this.#onChange(own, key, undefined, value)
  }

  /**
   * Writes a key in this node's section of the registry. The value `undefined` erases the key. Returns the section's
   * new version.
   */
  write(key: string, value: unknown): number {
    const section = this.#sections.get(this.own)!
    this.#decodeBeforeChange(this.own, key, value)
    const version = section.version + 1
    const before = section.write(key, version, value)
    this.#digestHash = undefined
    this.#onChange(this.own, key, before, value)
    return version
  }

  /**
   * Writes the first registry entry of a name straight to cold storage, as bytes, without calling `OnChange`. Returns
   * the new version of this node's section, or `undefined` if nothing was written because the entry has to be an
   * object. No node may have an entry for the name yet.
   */
  writeCold(sworm: string, name: string, entry: NameEntry): number | undefined {
    const section = this.#sections.get(this.own)!
    if (section.erased > 0 && section.isErased(nameKey(sworm, name))) return undefined
    const version = section.version + 1
    const place = this.#coldNames.add(this.own, sworm, name, version, entry)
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

  /**
   * Returns the version up to which this node has another node's (or its own) section of the registry, or 0 if it has
   * nothing of that section.
   */
  version(section: SectionId): number {
    return this.#sections.get(section)?.version ?? 0
  }

  /**
   * Returns the number of keys with a value in a section of the registry, and the number of deletion markers for erased
   * keys.
   */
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
      // An entry is skipped if the caller has taken it out of cold storage since the last `yield`.
      if (!this.#coldNames.has(place)) continue
      const { name, sworm } = this.#coldNames.read(place)
      yield nameKey(sworm, name)
    }
  }

  versions(): Map<SectionId, number> {
    const versions = new Map<SectionId, number>()
    for (const [id, section] of this.#sections) if (section.version > 0) versions.set(id, section.version)
    return versions
  }

  /** The last version of each dead node's section that this node has dropped from its copy of the registry. */
  get buried(): VersionVector {
    return this.#droppedVersions
  }

  /** Whether a member may still have a section that this node has dropped. */
  get mayPeersHaveDroppedSections(): boolean {
    return this.#droppedVersions.size > 0
  }

  /**
   * Returns a hash of the versions of all sections. If two nodes have equal hashes, their copies of the registry are
   * equal, except for a collision with a chance of 1 in 2^32, which the next write repairs.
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
    droppedVersions?: VersionVector
  ): Array<Delta> {
    return missingDeltas(
      this.#selectSections(onlySection),
      peerVersions,
      droppedVersions,
      maxBytes,
      decodedCut(this.#coldNames)
    )
  }

  /**
   * Returns the deltas that a peer with these versions lacks, in encoded form. The bytes are valid until the next call.
   */
  packedFor(
    peerVersions: VersionVector,
    maxBytes: number,
    onlySection?: SectionId,
    droppedVersions?: VersionVector
  ): Array<Delta<PackedEntries>> {
    this.#writer.truncate(0)
    return missingDeltas(
      this.#selectSections(onlySection),
      peerVersions,
      droppedVersions,
      maxBytes,
      packedCut(this.#coldNames, this.#writer)
    )
  }

  #selectSections(onlySection: SectionId | undefined): Iterable<readonly [SectionId, Section]> {
    if (onlySection === undefined) return this.#sections
    const section = this.#sections.get(onlySection)
    return section === undefined ? [] : [[onlySection, section]]
  }

  /**
   * Merges a delta, a range of versions of another node's section. Returns `false`, and stores nothing, if earlier
   * versions are missing here.
   */
  apply(delta: AnyDelta): boolean {
    return this.applyDeltaUpToLimit(delta, Infinity) !== "gap"
  }

  /**
   * Merges a delta, but stops after `maxChanges` expensive changes, which are those that don't go straight to cold
   * storage. If the result is `"some"`, another call with the same delta continues the merge.
   */
  applyDeltaUpToLimit(delta: AnyDelta, maxChanges: number): "all" | "some" | "gap" {
    if (delta.section === this.own || this.#droppedVersions.has(delta.section)) return "all"
    if (this.#sectionsToDiscard.has(delta.section)) this.#discardEntryBatch(delta.section, Infinity)
    let section = this.#sections.get(delta.section)
    const localVersion = section?.version ?? 0
    if (section !== undefined && delta.swept > Math.max(localVersion, section.sweptAtCreation)) {
      // The local copy of the section is discarded, so that this node receives the whole section again. The copy has
      // missed deletions whose markers the sender has already dropped, so it may contain erased keys.
      this.#discard(delta.section, section)
      return "gap"
    }
    if (delta.from > localVersion) return "gap"
    if (delta.to <= localVersion) return "all"
    if (section === undefined) this.#sections.set(delta.section, section = new Section(delta.swept, this.#hashSeed))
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
    this.#decodeBeforeChange(id, key, value)
    const before = section.write(key, version, value)
    if (before !== undefined || value !== undefined) this.#onChange(id, key, before, value)
  }

  /**
   * Drops the section of a dead node once nothing depends on them, and remembers the section's version (rule R9 in
   * protocol.md).
   */
  bury(id: SectionId): void {
    const section = this.#sections.get(id)
    if (section === undefined || id === this.own) return
    this.#droppedVersions.set(id, section.version)
    this.#discard(id, section)
  }

  /**
   * Lets peers send a dropped section of the registry again, because its node is alive after all, or wrote more than
   * was dropped here, or because no node has the section any more.
   */
  exhume(id: SectionId): void {
    this.#droppedVersions.delete(id)
  }

  /** Drops the sections of all other nodes, when this node rejoins after it was evicted (rule R11 in protocol.md). */
  dropSectionsOfOtherNodes(): void {
    for (const [id, section] of [...this.#sections]) if (id !== this.own) this.#discard(id, section)
    this.#droppedVersions.clear()
  }

  #discard(id: SectionId, section: Section): void {
    this.#sections.delete(id)
    this.#digestHash = undefined
    this.#sectionsToDiscard.set(id, { section, steps: this.#discardSteps(id, section) })
    this.#discardEntryBatch(id, DISCARD_BATCH)
  }

  /** Discards the entries of a dropped section one by one, and reports each to the listener. */
  *#discardSteps(id: SectionId, section: Section): Generator<void> {
    for (const place of section.coldPlaces()) {
      // An entry is skipped if a listener has taken it out of cold storage meanwhile. The second loop below then
      // discards the entry.
      if (!this.#coldNames.has(place)) continue
      const found = this.#coldNames.read(place)
      this.#coldNames.remove(place)
      this.#lastDecodedEntry = found
      this.#onChange(id, nameKey(found.sworm, found.name), found.entry, undefined)
      yield
    }
    for (const { key, value } of section.entries) {
      if (value !== undefined) this.#onChange(id, key, value, undefined)
      yield
    }
  }

  #discardEntryBatch(id: SectionId, maxEntries: number): void {
    const { steps } = this.#sectionsToDiscard.get(id)!
    for (let step = 0; step < maxEntries; step++) {
      if (steps.next().done !== true) continue
      this.#sectionsToDiscard.delete(id)
      return
    }
  }

  /**
   * Does one more batch of background cleanup: discarding the entries of dropped sections, or removing deletion
   * markers. Call this method until it returns `false`.
   */
  runCleanupBatch(): boolean {
    for (const section of this.#sections.values()) if (section.sweepMore()) return true
    const [id] = this.#sectionsToDiscard.keys()
    if (id !== undefined) this.#discardEntryBatch(id, DISCARD_BATCH)
    return this.#sectionsToDiscard.size > 0
  }

  /**
   * Drops the deletion markers of this node's section of the registry, up to a version that every node has. The other
   * nodes drop their copies of the markers with the next delta.
   */
  sweep(seenByAll: number): void {
    this.#sections.get(this.own)!.sweep(seenByAll)
  }
}
