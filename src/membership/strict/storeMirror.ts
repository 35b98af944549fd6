/**
 * This node's copy of the store: the members, the owners of names, and the registry entries of other nodes. A watch
 * updates the copy.
 */
import { type Effect, Latch } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import {
  decodeEntry,
  decodeMember,
  decodeName,
  decodePresence,
  decodeVersion,
  type KeyLayout,
  type NameRecord,
  type Presence
} from "./keyLayout.ts"
import type { KeyValue, RangeResult, WatchBatch } from "./sharedStore.ts"
import type { KnownName } from "./nameRules.ts"
import { Waiters } from "./waiters.ts"

export interface MirrorHooks {
  /** Called when a member has joined, changed or left. */
  readonly onMember: (section: SectionId, member: MemberRecord | undefined) => void
  /**
   * Called when a member's presence key, through which other nodes can evict the member early, has been written or
   * deleted.
   */
  readonly onPresence?: ((section: SectionId, removed?: StoredPresence) => void) | undefined
  /** Called when the owner of a name has changed. */
  readonly onName: (name: string) => void
  /** Called when all changes of a revision have been applied. */
  readonly onRevisionApplied: () => void
}

export interface StoredPresence extends Presence {
  readonly revision: number
  readonly createRevision: number
}

type VersionedEntries = Array<readonly [key: string, version: number, value: unknown]>

/**
 * The changes to one node's section of the registry, from one revision of the store or from a listing of the whole
 * store.
 */
interface SectionChanges {
  version: number
  readonly written: VersionedEntries
  readonly erased: Array<string>
}

/** This node's local copy of the store, which a watch keeps up to date. */
export class StoreMirror {
  readonly #layout: KeyLayout
  readonly #replica: Replica
  readonly #hooks: MirrorHooks
  readonly members = new Map<SectionId, MemberRecord>()
  readonly presences = new Map<SectionId, StoredPresence>()
  readonly names = new Map<string, KnownName>()
  /** The revision at which each section's version key was last written. */
  readonly versionRevisions = new Map<SectionId, number>()
  /** Opens when the watch must be restarted, because it is late in delivering a revision that other nodes have seen. */
  readonly stalled: Latch.Latch = Latch.makeUnsafe()
  /** The aliases of each name. */
  readonly #aliases = new Map<string, Set<string>>()
  /** The latest revision of the store that this node has seen in any response. */
  revision = 0
  /** All changes up to this revision have been applied. */
  appliedRevision = 0
  /** The last revision that a listing or the watch has delivered. The watch continues after it. */
  deliveredRevision = 0
  #writtenRevision = 0
  readonly #waiters = new Waiters()

  constructor(layout: KeyLayout, replica: Replica, hooks: MirrorHooks) {
    this.#layout = layout
    this.#replica = replica
    this.#hooks = hooks
  }

  observe(revision: number): void {
    this.revision = Math.max(this.revision, revision)
  }

  /**
   * The revision up to which this node knows all changes, including its own writes that the watch has not delivered
   * yet.
   */
  get knownRevision(): number {
    return Math.max(this.appliedRevision, this.#writtenRevision)
  }

  noteWrite(revision: number): void {
    this.observe(revision)
    this.#writtenRevision = Math.max(this.#writtenRevision, revision)
  }

  /** Forgets everything that is ordered by revisions, because the store has lost writes and uses its revisions again. */
  forgetRevisions(): void {
    for (const name of [...this.names.keys()]) this.updateName(name, undefined, Infinity)
    this.revision =
      this.appliedRevision =
      this.deliveredRevision =
      this.#writtenRevision =
        0
  }

  /** Completes when all changes up to a revision have been applied. */
  awaitRevision(revision: number): Effect.Effect<void> {
    return this.#waiters.until(() => this.appliedRevision >= revision)
  }

  #markApplied(revision: number): void {
    this.deliveredRevision = revision
    this.observe(revision)
    this.appliedRevision = Math.max(this.appliedRevision, revision)
    this.#waiters.wake()
    this.#hooks.onRevisionApplied()
  }

  aliasesOf(name: string): ReadonlyArray<string> {
    return [...this.#aliases.get(name) ?? []]
  }

  // ---- names

  /**
   * Records the owner of a name. `revision` is the revision that wrote the record. If the record comes from a read,
   * `readAt` is the revision of that read.
   */
  updateName(name: string, record: NameRecord | undefined, revision: number, readAt = revision): void {
    const before = this.names.get(name)
    if (before !== undefined && before.revision > readAt) return
    if (before?.record._tag === "Alias") this.#aliases.get(before.record.of)?.delete(name)
    if (record === undefined) this.names.delete(name)
    else this.names.set(name, { record, revision })
    if (record?._tag === "Alias") this.#aliases.getOrInsertComputed(record.of, () => new Set()).add(name)
    if (before?.record._tag === "Alias" && this.#aliases.get(before.record.of)?.size === 0) {
      this.#aliases.delete(before.record.of)
    }
    this.#hooks.onName(name)
  }

  // ---- changes from the watch

  apply({ events, revision }: WatchBatch): void {
    let changes = new Map<SectionId, SectionChanges>()
    let currentRevision = 0
    let deletedSections: Array<SectionId> = []
    for (const event of events) {
      const [key, changedAt] = event.type === "put" ? [event.kv.key, event.kv.modRevision] : [event.key, event.revision]
      // The collected entries are applied when the next revision begins, so that the entries of one transaction take
      // effect together.
      if (changedAt !== currentRevision) {
        this.#applyChanges(changes)
        // Deleted registry sections are dropped before the next revision is applied. Dropping them later would also
        // drop what their nodes have written after rejoining.
        for (const section of deletedSections) this.#dropSection(section)
        changes = new Map()
        deletedSections = []
        currentRevision = changedAt
      }
      if (event.type === "put") this.#applyPut(event.kv, changes)
      else this.#applyDelete(key, event.revision, changes, deletedSections)
    }
    this.#applyChanges(changes)
    for (const section of deletedSections) this.#dropSection(section)
    this.#markApplied(revision)
  }

  #applyPut(kv: KeyValue, changes: Map<SectionId, SectionChanges>, readAt = kv.modRevision): void {
    const parsedKey = this.#layout.parse(kv.key)
    switch (parsedKey?._tag) {
      case "Member":
        return this.#setMember(parsedKey.section, decodeMember(parsedKey.section, kv.value))
      case "Presence": {
        const presence = decodePresence(kv.value)
        if (presence !== undefined) {
          this.presences.set(parsedKey.section, {
            ...presence,
            revision: kv.modRevision,
            createRevision: kv.createRevision
          })
        }
        return this.#hooks.onPresence?.(parsedKey.section)
      }
      case "Name":
        return this.updateName(parsedKey.name, decodeName(kv.value), kv.modRevision, readAt)
      case "Entry": {
        // This node's own entries are skipped, since its local registry has them already.
        if (parsedKey.section === this.#replica.own) return
        const entry = decodeEntry(parsedKey.key, kv.value)
        if (entry !== undefined) {
          changesOf(changes, parsedKey.section).written.push([parsedKey.key, entry.version, entry.value])
        }
        return
      }
      case "Version":
        this.versionRevisions.set(parsedKey.section, kv.modRevision)
        changesOf(changes, parsedKey.section).version = decodeVersion(kv.value) ?? 0
    }
  }

  #applyDelete(
    key: string,
    revision: number,
    changes: Map<SectionId, SectionChanges>,
    deletedSections: Array<SectionId>
  ): void {
    const parsedKey = this.#layout.parse(key)
    switch (parsedKey?._tag) {
      case "Member":
        return this.#setMember(parsedKey.section, undefined)
      case "Presence": {
        const removed = this.presences.get(parsedKey.section)
        this.presences.delete(parsedKey.section)
        return this.#hooks.onPresence?.(parsedKey.section, removed)
      }
      case "Name":
        return this.updateName(parsedKey.name, undefined, revision)
      case "Entry":
        return void changesOf(changes, parsedKey.section).erased.push(parsedKey.key)
      case "Version":
        this.versionRevisions.delete(parsedKey.section)
        deletedSections.push(parsedKey.section)
    }
  }

  #setMember(section: SectionId, member: MemberRecord | undefined): void {
    if (member === undefined) this.members.delete(section)
    else this.members.set(section, member)
    if (section !== this.#replica.own) this.#hooks.onMember(section, member)
  }

  #applyChanges(changes: ReadonlyMap<SectionId, SectionChanges>): void {
    for (const [section, { erased, version, written }] of changes) {
      if (section === this.#replica.own) continue
      const to = Math.max(version, ...written.map(([, entryVersion]) => entryVersion))
      if (to <= 0) continue
      const entries = [...written, ...assignVersionsToErasures(erased, written, to)].sort((a, b) => a[1] - b[1])
      const from = this.#replica.version(section)
      this.#replica.apply({ section, from, to, swept: from, entries })
    }
  }

  #dropSection(section: SectionId): void {
    if (section === this.#replica.own) return
    this.#replica.bury(section)
    this.#replica.exhume(section)
  }

  // ---- the whole store

  /**
   * Replaces the mirror with a listing of the store, when a session starts or events were lost. Anything that is not
   * listed is removed.
   */
  reset({ kvs, revision }: RangeResult): void {
    const changes = new Map<SectionId, SectionChanges>()
    this.presences.clear()
    this.versionRevisions.clear()
    const unlistedNames = new Set(this.names.keys())
    const unlistedMembers = new Set(this.members.keys())
    const unlistedSections = new Set(this.#replica.sections())
    for (const kv of kvs) {
      const parsedKey = this.#layout.parse(kv.key)
      if (parsedKey?._tag === "Name") unlistedNames.delete(parsedKey.name)
      if (parsedKey?._tag === "Member") unlistedMembers.delete(parsedKey.section)
      if (parsedKey?._tag === "Entry" || parsedKey?._tag === "Version") unlistedSections.delete(parsedKey.section)
      this.#applyPut(kv, changes, revision)
    }
    for (const [section, { erased, written }] of changes) {
      const listedKeys = new Set(written.map(([key]) => key))
      for (const key of this.#replica.keysOf(section)) if (!listedKeys.has(key)) erased.push(key)
    }
    this.#applyChanges(changes)
    // A registry section that still differs from the listing is dropped and loaded again. This happens if the store has
    // lost writes: the listing then has earlier versions, which the local registry ignores.
    const rolledBack = new Map([...changes].filter(([section, listed]) => !this.#replicaMatches(section, listed)))
    for (const section of rolledBack.keys()) this.#dropSection(section)
    this.#applyChanges(rolledBack)
    for (const name of unlistedNames) this.updateName(name, undefined, revision)
    for (const section of unlistedMembers) {
      this.#setMember(section, undefined)
      this.#hooks.onPresence?.(section)
    }
    for (const section of unlistedSections) this.#dropSection(section)
    this.#markApplied(revision)
  }

  #replicaMatches(section: SectionId, { erased, written }: SectionChanges): boolean {
    return written.every(([key, version]) => this.#replica.versionOf(section, key) === version) &&
      erased.every((key) => this.#replica.get(section, key) === undefined)
  }
}

/**
 * Assigns a unique version to each deleted key, since the local registry finds a key's deletion marker by its version.
 * The store has no version for a deleted key, but the writing node must have used a version that none of the `written`
 * entries has.
 */
const assignVersionsToErasures = (
  erased: ReadonlyArray<string>,
  written: VersionedEntries,
  to: number
): VersionedEntries => {
  if (erased.length === 0) return []
  const usedVersions = new Set(written.map(([, version]) => version))
  let version = to + 1
  return erased.map((key) => {
    while (usedVersions.has(--version));
    return [key, version, undefined]
  })
}

const changesOf = (changes: Map<SectionId, SectionChanges>, section: SectionId): SectionChanges =>
  changes.getOrInsertComputed(section, () => ({ version: 0, written: [], erased: [] }))
