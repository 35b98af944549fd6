/** This node's copy of the store: members, owners of names, and the sections of other nodes, kept up to date by a watch. */
import { type Effect, Latch } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { KeyValue, RangeResult, WatchBatch } from "./sharedStore.ts"
import {
  decodeEntry,
  decodeMember,
  decodeName,
  decodePresence,
  decodeVersion,
  type Layout,
  type NameRecord,
  type Presence
} from "./layout.ts"
import type { KnownName } from "./nameRules.ts"
import { Waiters } from "./waiters.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { hash32 } from "../../protocol/rules/hash.ts"

export interface MirrorHooks {
  /** A member has joined, changed or left. */
  readonly onMember: (section: SectionId, member: MemberRecord | undefined) => void
  /** The presence of a member was written, or is gone. */
  readonly onPresence?: ((section: SectionId, removed?: StoredPresence) => void) | undefined
  /** The owner of a name has changed. */
  readonly onName: (name: string) => void
  /** All changes of a revision were applied. */
  readonly onArrived: () => void
}

export interface StoredPresence extends Presence {
  readonly revision: number
  readonly createRevision: number
}

type VersionedEntries = Array<readonly [key: string, version: number, value: unknown]>

/** Changes of a section, from one revision or from a listing. */
interface SectionChanges {
  version: number
  readonly written: VersionedEntries
  readonly erased: Array<string>
}

/** The number of hash buckets by which the deletions of names are remembered. */
const FREED_BUCKETS = 1024

export class Mirror {
  readonly #layout: Layout
  readonly #replica: Replica
  readonly #hooks: MirrorHooks
  readonly members = new Map<SectionId, MemberRecord>()
  readonly presences = new Map<SectionId, StoredPresence>()
  readonly names = new Map<string, KnownName>()
  /** Open when other nodes have seen a revision that the watch hasn't delivered in time: the watch is to be restarted. */
  readonly stalled: Latch.Latch = Latch.makeUnsafe()
  /** Aliases, by the name that they stand for. */
  readonly #aliases = new Map<string, Set<string>>()
  /** The latest revision of the store that this node has seen in any answer. */
  revision = 0
  /** All changes up to this revision were applied. */
  applied = 0
  /** The last revision that a listing or the watch has delivered. The watch continues after it. */
  delivered = 0
  #written = 0
  /** For each bucket, the last revision that may have deleted the record of one of its names. */
  readonly #freed = new Float64Array(FREED_BUCKETS)
  readonly #waiters = new Waiters()

  constructor(layout: Layout, replica: Replica, hooks: MirrorHooks) {
    this.#layout = layout
    this.#replica = replica
    this.#hooks = hooks
  }

  observe(revision: number): void {
    this.revision = Math.max(this.revision, revision)
  }

  /** The revision up to which this node knows all, its own writes included, which the watch is about to deliver. */
  get known(): number {
    return Math.max(this.applied, this.#written)
  }

  wrote(revision: number): void {
    this.observe(revision)
    this.#written = Math.max(this.#written, revision)
  }

  /** Completes when all changes up to a revision were applied. */
  reached(revision: number): Effect.Effect<void> {
    return this.#waiters.until(() => this.applied >= revision)
  }

  #arrived(revision: number): void {
    this.delivered = revision
    this.observe(revision)
    this.applied = Math.max(this.applied, revision)
    this.#waiters.wake()
    this.#hooks.onArrived()
  }

  aliasesOf(name: string): ReadonlyArray<string> {
    return [...this.#aliases.get(name) ?? []]
  }

  // ---- names

  /** Whether an applied change after this revision may have deleted the record of a name. */
  mayBeFreedAfter(name: string, revision: number): boolean {
    return this.#freed[hash32(name) % FREED_BUCKETS]! > revision
  }

  /**
   * Records the owner of a name. `revision` wrote the record; `readAt` is the later revision at which it was read, if it
   * was.
   */
  learn(name: string, record: NameRecord | undefined, revision: number, readAt = revision): void {
    const before = this.names.get(name)
    if (before !== undefined && before.revision > readAt) return
    if (before?.record._tag === "Alias") this.#aliases.get(before.record.of)?.delete(name)
    if (record === undefined) this.names.delete(name)
    else this.names.set(name, { record, revision })
    if (record?._tag === "Alias") getOrInsert(this.#aliases, record.of, () => new Set()).add(name)
    if (before?.record._tag === "Alias" && this.#aliases.get(before.record.of)?.size === 0) {
      this.#aliases.delete(before.record.of)
    }
    this.#hooks.onName(name)
  }

  // ---- changes from the watch

  apply({ events, revision }: WatchBatch): void {
    let changes = new Map<SectionId, SectionChanges>()
    let at = 0
    let gone: Array<SectionId> = []
    for (const event of events) {
      const [key, changedAt] = event.type === "put" ? [event.kv.key, event.kv.modRevision] : [event.key, event.revision]
      // the entries that one transaction has written to a section are applied together
      if (changedAt !== at) {
        this.#applyChanges(changes)
        // sections deleted by this revision are dropped now: what their nodes write after they have come back is kept
        for (const section of gone) this.#dropSection(section)
        changes = new Map()
        gone = []
        at = changedAt
      }
      if (event.type === "put") this.#put(event.kv, changes)
      else this.#deleted(key, event.revision, changes, gone)
    }
    this.#applyChanges(changes)
    for (const section of gone) this.#dropSection(section)
    this.#arrived(revision)
  }

  #put(kv: KeyValue, changes: Map<SectionId, SectionChanges>, readAt = kv.modRevision): void {
    const place = this.#layout.parse(kv.key)
    switch (place?._tag) {
      case "Member":
        return this.#member(place.section, decodeMember(place.section, kv.value))
      case "Presence": {
        const presence = decodePresence(kv.value)
        if (presence !== undefined) {
          this.presences.set(place.section, {
            ...presence,
            revision: kv.modRevision,
            createRevision: kv.createRevision
          })
        }
        return this.#hooks.onPresence?.(place.section)
      }
      case "Name":
        return this.learn(place.name, decodeName(kv.value), kv.modRevision, readAt)
      case "Entry": {
        const entry = decodeEntry(place.key, kv.value)
        if (entry !== undefined) changesOf(changes, place.section).written.push([place.key, entry.version, entry.value])
        return
      }
      case "Version":
        changesOf(changes, place.section).version = decodeVersion(kv.value) ?? 0
    }
  }

  #deleted(key: string, revision: number, changes: Map<SectionId, SectionChanges>, gone: Array<SectionId>): void {
    const place = this.#layout.parse(key)
    switch (place?._tag) {
      case "Member":
        return this.#member(place.section, undefined)
      case "Presence": {
        const removed = this.presences.get(place.section)
        this.presences.delete(place.section)
        return this.#hooks.onPresence?.(place.section, removed)
      }
      case "Name":
        this.#freed[hash32(place.name) % FREED_BUCKETS] = revision
        return this.learn(place.name, undefined, revision)
      case "Entry":
        return void changesOf(changes, place.section).erased.push(place.key)
      case "Version":
        gone.push(place.section)
    }
  }

  #member(section: SectionId, member: MemberRecord | undefined): void {
    if (member === undefined) this.members.delete(section)
    else this.members.set(section, member)
    if (section !== this.#replica.own) this.#hooks.onMember(section, member)
  }

  #applyChanges(changes: ReadonlyMap<SectionId, SectionChanges>): void {
    for (const [section, { erased, version, written }] of changes) {
      if (section === this.#replica.own) continue
      const to = Math.max(version, ...written.map(([, at]) => at))
      if (to <= 0) continue
      const entries = [...written, ...numbered(erased, written, to)].sort((a, b) => a[1] - b[1])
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

  /** Replaces the copy by a listing, at the beginning or after events were lost. What is not listed is gone. */
  reset({ kvs, revision }: RangeResult): void {
    const changes = new Map<SectionId, SectionChanges>()
    this.presences.clear()
    this.#freed.fill(revision)
    const names = new Set(this.names.keys())
    const members = new Set(this.members.keys())
    const sections = new Set(this.#replica.sections())
    for (const kv of kvs) {
      const place = this.#layout.parse(kv.key)
      if (place?._tag === "Name") names.delete(place.name)
      if (place?._tag === "Member") members.delete(place.section)
      if (place?._tag === "Entry" || place?._tag === "Version") sections.delete(place.section)
      this.#put(kv, changes, revision)
    }
    for (const [section, { erased, written }] of changes) {
      const there = new Set(written.map(([key]) => key))
      for (const key of this.#replica.keysOf(section)) if (!there.has(key)) erased.push(key)
    }
    this.#applyChanges(changes)
    // a replica takes no earlier versions, which a store has after it has lost writes
    const setBack = new Map([...changes].filter(([section, listed]) => !this.#matches(section, listed)))
    for (const section of setBack.keys()) this.#dropSection(section)
    this.#applyChanges(setBack)
    for (const name of names) this.learn(name, undefined, revision)
    for (const section of members) {
      this.#member(section, undefined)
      this.#hooks.onPresence?.(section)
    }
    for (const section of sections) this.#dropSection(section)
    this.#arrived(revision)
  }

  #matches(section: SectionId, { erased, written }: SectionChanges): boolean {
    return written.every(([key, version]) => this.#replica.versionOf(section, key) === version) &&
      erased.every((key) => this.#replica.get(section, key) === undefined)
  }
}

/**
 * Gives each erasure a version of its own, by which a section finds its mark. The store has none for a deleted key, but the
 * writer has used one that no written entry has.
 */
const numbered = (erased: ReadonlyArray<string>, written: VersionedEntries, to: number): VersionedEntries => {
  if (erased.length === 0) return []
  const taken = new Set(written.map(([, version]) => version))
  let version = to + 1
  return erased.map((key) => {
    while (taken.has(--version));
    return [key, version, undefined]
  })
}

const changesOf = (changes: Map<SectionId, SectionChanges>, section: SectionId): SectionChanges =>
  getOrInsert(changes, section, () => ({ version: 0, written: [], erased: [] }))
