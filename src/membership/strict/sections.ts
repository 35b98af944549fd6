/**
 * Replication through the store. This node's entries are written to its section there, together with the ownership of the
 * names that it claims; the entries of other nodes arrive by the watch.
 *
 * A write counts here at once, and is pending until the store accepts it. If another node owns the name, the write is
 * refused: the entry returns to what was accepted last, and the process stops.
 */
import { Effect } from "effect"
import {
  type Claim,
  type Held,
  includesAll,
  type NameEntry,
  supersedes,
  type Tombstone
} from "../../protocol/rules/claims.ts"
import { extrasOf, withExtras } from "../../protocol/rules/claimExtras.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { hasLife } from "../../protocol/rules/lives.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import { Unavailable } from "../../SwormError.ts"
import type { Sections as Contract } from "../backend.ts"
import type { KeyValue, Step } from "./sharedStore.ts"
import type { Commits } from "./commits.ts"
import { decodeEntry, encodeEntry, encodeVersion, type Layout } from "./layout.ts"
import type { Mirror } from "./mirror.ts"
import { whileAnswered } from "./whileAnswered.ts"
import { deletingMoveState, type NameRequest } from "./nameRules.ts"
import { Waiters } from "./waiters.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { firstEpochOf } from "./epochs.ts"
import type { Alarms } from "../../util/alarms.ts"

const STORED_TIMEOUT_MS = 5000

export interface SectionsParts {
  /** The store's name, for texts. */
  readonly store: string
  /** This node has written a claim that serves. */
  readonly onClaimed: (key: string) => void
  readonly replica: Replica
  readonly layout: Layout
  readonly mirror: Mirror
  readonly commits: Commits
  readonly deadlines: Alarms
  /** A claim was refused, because another node owns the name. The entry is what it was before. */
  readonly onRefused: (key: string) => void
}

export class StoreSections implements Contract {
  readonly replica: Replica
  synced = false
  readonly #parts: SectionsParts
  readonly #waiters = new Waiters()
  /**
   * Versions of each key that are neither accepted nor refused. Only the last one is sent; the earlier ones share its
   * result.
   */
  readonly #pending = new Map<string, Array<number>>()
  /** All pending versions, in ascending order. */
  readonly #unsettled = new Set<number>()
  /** The last accepted entry of each name. */
  readonly #accepted = new Map<string, unknown>()
  /** Names whose prepared copies have begun to serve here, until the store has a later entry than the prepared claim. */
  readonly #servedEarly = new Set<string>()
  /** Names that this node has acquired together with the state of a move, until the store has its next claim. */
  readonly #withMoveState = new Set<string>()
  /** The latest refused versions. */
  readonly #refused = new Set<number>()
  /** The latest tombstones that may have ended nothing, because the store had no such name any more. */
  readonly #late = new Set<number>()
  /** Versions with an unknown result, because the session in which they were written has ended. */
  #lapsed: ReadonlyArray<{ readonly from: number; readonly to: number }> = []

  constructor(parts: SectionsParts) {
    this.#parts = parts
    this.replica = parts.replica
  }

  // ---- own changes

  write(key: string, value: unknown): number {
    // before anything else, since a listener may write at once, and changes are sent in order
    const version = this.replica.version(this.replica.own) + 1
    const mode = key.startsWith("n") ? (value as NameEntry | undefined)?.claim?.mode : undefined
    if (mode === "live" || mode === "adopted") this.#parts.onClaimed(key)
    if (mode === "live" && this.#isPrepared(key) && this.#owns(key)) this.#servedEarly.add(key)
    // a version is not sent if a later one replaces it before
    getOrInsert(this.#pending, key, () => []).push(version)
    this.#unsettled.add(version)
    const { commits, layout } = this.#parts
    const own = this.replica.own
    const entry: Step = value === undefined
      ? { deleteRange: { key: layout.entry(own, key) } }
      : { put: layout.entry(own, key), value: encodeEntry(key, version, value) }
    // Both nodes of a move may die before they delete the stored state, which is outdated once the store has a later live claim.
    const endsMove = mode === "live" &&
      (this.#withMoveState.has(key) || (this.#accepted.get(key) as NameEntry | undefined)?.claim?.mode === "prepared")
    const outdated = endsMove ? deletingMoveState(layout, key) : []
    commits.add({
      requests: key.startsWith("n") ? this.#requestsOf(key, value as NameEntry | undefined) : [],
      writes: [entry, ...outdated, { put: layout.version(own), value: encodeVersion(version) }],
      isWanted: () => this.#isLatest(key, version),
      onDone: (_, deleted) => {
        if (key.startsWith("n")) {
          if (this.#isLate(key, value as NameEntry | undefined, deleted)) remember(this.#late, version)
          if (value === undefined) this.#accepted.delete(key)
          else this.#accepted.set(key, value)
          if (mode !== "prepared") this.#servedEarly.delete(key)
          if (endsMove) this.#withMoveState.delete(key)
        }
        this.#settled(key, version)
      },
      onRefused: (name) => this.#refuse(key, version, name === key)
    })
    return this.replica.write(key, value)
  }

  /** Makes the next live claim of a name delete the state that a move has left in the store. */
  noteMoveState(key: string): void {
    this.#withMoveState.add(key)
  }

  #isPrepared(key: string): boolean {
    return (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim?.mode === "prepared"
  }

  #owns(key: string): boolean {
    const record = this.#parts.mirror.names.get(key)?.record
    return record?._tag === "Held" && record.holder === this.replica.own
  }

  /** Returns what a claim requires of its name, and of its aliases. */
  #requestsOf(key: string, entry: NameEntry | undefined): ReadonlyArray<readonly [string, NameRequest]> {
    const claim = entry?.claim
    const mine = this.#accepted.get(key) as NameEntry | undefined
    if (claim?.mode === "prepared") return []
    if (claim?.mode === "released") {
      return [[key, { _tag: "Pass", to: claim.successor ?? "", epoch: claim.epoch }]]
    }
    const unaliased = (remaining: ReadonlyArray<string>) =>
      this.#parts.commits.possibleAliases(key).filter((name) => !remaining.includes(name))
        .map((name) => [name, { _tag: "Unalias", of: key }] as const)
    if (claim === undefined) {
      const tombstone = entry?.tombstone === mine?.tombstone ? undefined : entry?.tombstone
      // the erased release may not have been sent yet: then this passes the name on; a tombstone deletes it
      const before = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim
      if (tombstone === undefined && before?.mode === "released") {
        return [[key, { _tag: "Pass", to: before.successor ?? "", epoch: before.epoch }]]
      }
      if (tombstone === undefined && mine?.claim?.mode !== "live" && mine?.claim?.mode !== "adopted") return []
      if (tombstone !== undefined && this.#isRegisteredAbove(key, tombstone)) return []
      return [[key, { _tag: "Free" }], ...unaliased([])]
    }
    const aliases = extrasOf(claim).aliases.map((name) => siblingOf(key, name))
    return [
      [key, { _tag: "Hold", epoch: claim.epoch, isNew: false }],
      ...aliases.map((name) => [name, { _tag: "Alias", of: key }] as const),
      ...unaliased(aliases)
    ]
  }

  /**
   * Whether another node has registered the name anew: a tombstone copied from a dead node may be of an earlier
   * registration. During a move or a failover, the later claim is not in the section of the name's holder.
   */
  #isRegisteredAbove(key: string, { epoch, registrations }: Tombstone): boolean {
    const record = this.#parts.mirror.names.get(key)?.record
    if (record?._tag !== "Held") return false
    return this.claimsOf(key).some(({ claim, section }) =>
      section !== this.replica.own && claim.epoch > epoch &&
      (section === record.holder || !includesAll(registrations, claim.registrations))
    )
  }

  /**
   * Whether a tombstone has not deleted the name: another node did, or this one, if the response of an earlier attempt was
   * lost. Only this node can end a claim that it has.
   */
  #isLate(key: string, entry: NameEntry | undefined, deleted: ReadonlyArray<string>): boolean {
    if (entry?.tombstone === undefined || entry.claim !== undefined || deleted.includes(key)) return false
    const before = this.#accepted.get(key) as NameEntry | undefined
    return before?.claim?.mode !== "live" && before?.claim?.mode !== "adopted"
  }

  /** Whether a tombstone of this version has ended a name, as far as this node knows. */
  hasEnded(version: number): boolean {
    return !this.#late.has(version)
  }

  #isLatest(key: string, version: number): boolean {
    return this.#pending.get(key)?.at(-1) === version
  }

  #settled(key: string, version: number): void {
    const pending = this.#pending.get(key) ?? []
    for (const one of pending) if (one <= version) this.#unsettled.delete(one)
    const later = pending.filter((one) => one > version)
    if (later.length === 0) this.#pending.delete(key)
    else this.#pending.set(key, later)
    this.wake()
  }

  #refuse(key: string, version: number, isName: boolean): void {
    for (const one of this.#pending.get(key) ?? []) if (one <= version) remember(this.#refused, one)
    const isLatest = this.#isLatest(key, version)
    this.#settled(key, version)
    if (!isLatest) return
    const before = this.#accepted.get(key) as NameEntry | undefined
    if (!isName && !key.startsWith("n")) return void this.write(key, before)
    const { extras, mode } = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim ?? {}
    // an alias was refused: a first claim has none to go back to, so its process starts again
    if (!isName && before?.claim !== undefined && before.claim.mode !== "released") {
      // the timers stay: the turns that have changed them may have been answered
      return void this.write(key, { ...before, claim: withExtras(before.claim, { timers: extras?.timers ?? [] }) })
    }
    // the claim is void; its tombstone, and a process that waits for a node, still count
    const left = mode === "live" || mode === "adopted" ? this.#claimToPreserve(key, before?.claim) : undefined
    this.#accepted.delete(key)
    this.#rewrite(key, left, before?.tombstone)
    this.#parts.onRefused(key)
  }

  /** Whether all versions up to this one are accepted or refused. */
  #isSettled(version: number): boolean {
    for (const first of this.#unsettled) return first > version
    return true
  }

  wasRefused(version: number): boolean {
    return this.#refused.has(version) || this.#lapsed.some(({ from, to }) => version >= from && version <= to)
  }

  flush(): void {}

  stored(version: number, operation: string): Effect.Effect<void, Unavailable> {
    const { commits, store } = this.#parts
    const isSettled = (): boolean => this.#isSettled(version)
    const settled = this.#await(operation, isSettled, `${store} has not stored the change`, () => commits.answered)
    const detail = "another node has the name, or this node has lost its lease"
    return Effect.flatMap(
      settled,
      () => this.wasRefused(version) ? Effect.fail(new Unavailable({ operation, detail })) : Effect.void
    )
  }

  have(section: SectionId, version: number, operation: string): Effect.Effect<void, Unavailable> {
    const detail = `${this.#parts.store} has not delivered the change`
    return this.#await(operation, () => this.replica.version(section) >= version, detail)
  }

  /**
   * A node that receives a request waits for what this node knew when it sent it (`src/node/causality.ts`). That is in the
   * store once this node's writes are.
   */
  inform(_node: string, operation: string): Effect.Effect<void, Unavailable> {
    return this.stored(this.replica.version(this.replica.own), operation)
  }

  #await(
    operation: string,
    ready: () => boolean,
    detail: string,
    answered: () => number = () => 0
  ): Effect.Effect<void, Unavailable> {
    return Effect.suspend(() => {
      if (ready()) return Effect.void
      return whileAnswered(this.#waiters.until(ready), {
        deadlines: this.#parts.deadlines,
        answered,
        limitMs: STORED_TIMEOUT_MS,
        orElse: (ms) => new Unavailable({ operation, detail: `${detail} within ${ms} ms` })
      })
    })
  }

  wake(): void {
    this.#waiters.wake()
  }

  // ---- a new session

  /**
   * The session has ended. Pending writes may have been stored or not, and the next session repeats them. Those who wait
   * for them are woken at once, since they may delay processes that have to stop.
   */
  lapse(): void {
    const first = this.#unsettled.values().next().value
    if (first !== undefined) {
      const to = this.replica.version(this.replica.own)
      const last = this.#lapsed.at(-1)
      // sessions that fail one after the other add to one range
      this.#lapsed = last !== undefined && first === last.to + 1
        ? [...this.#lapsed.slice(0, -1), { from: last.from, to }]
        : [...this.#lapsed, { from: first, to }].slice(-MAX_LAPSED)
    }
    this.#pending.clear()
    this.#unsettled.clear()
    this.wake()
  }

  /**
   * Writes this node's entries again after its lease has ended: by then its names are free, or owned by others. `listed`:
   * all that is in the store, also entries that this node wanted to erase.
   *
   * A life continues from its stored entry, as after a crash: the entry in memory may have turns that the database has lost.
   */
  rewriteAll(listed: ReadonlyArray<KeyValue>): void {
    const { own } = this.replica
    this.lapse()
    const stored = this.#storedIn(listed)
    for (const key of new Set([...this.replica.keysOf(own), ...stored.keys()])) {
      const value = this.replica.get(own, key)
      if (!key.startsWith("n")) {
        this.write(key, this.#isLostFailure(key, stored) ? undefined : value)
        continue
      }
      const entry = value as NameEntry | undefined
      const inStore = stored.get(key) as NameEntry | undefined
      const before = inStore?.claim
      const isMine = this.#owns(key)
      const latest = hasLife(entry?.claim) ? before : entry?.claim ?? before
      const claim = isMine ? latest : this.#claimToPreserve(key, before)
      const isVoid = entry?.tombstone !== undefined && this.#isOutdated(key, entry.tombstone)
      const tombstone = (isVoid ? inStore : entry)?.tombstone
      // a stored tombstone has freed its name already, which may belong to a later registration by now
      if (inStore !== undefined && before === undefined && !isMine) this.#accepted.set(key, inStore)
      else this.#accepted.delete(key)
      this.#rewrite(key, claim, tombstone)
    }
  }

  /**
   * Whether a key is the record of a failure that the store lacks, of a name that this node doesn't own. Another node has then taken the
   * record over, and the name may have been unregistered since.
   */
  #isLostFailure(key: string, stored: ReadonlyMap<string, unknown>): boolean {
    return key.startsWith("g") && !stored.has(key) && !this.#owns(`n${key.slice(1)}`)
  }

  /** Whether the stored tombstone counts instead of this one. */
  #isOutdated(key: string, tombstone: Tombstone): boolean {
    // the database has had these ends. If it has lost them, it has their processes again
    if (hasLife(tombstone) || tombstone === (this.#accepted.get(key) as NameEntry | undefined)?.tombstone) return true
    const { reason } = tombstone
    // A failure ends only the copy that has failed. A successor may be asleep by now, and then has no claim to show for it.
    if (!this.#owns(key) && (reason === "GivenUp" || reason === "Crashed")) return true
    // an end that the store never got must not drop the sends of a copy that has run since, or end its renewed lease
    return this.claimsOf(key).some(({ claim, section }) =>
      section !== this.replica.own && (reason === "LeaseExpired" || claim.extras?.hasSends === true)
    )
  }

  #rewrite(key: string, claim: Claim | undefined, tombstone: NameEntry["tombstone"]): void {
    const isEnded = tombstone !== undefined &&
      claim?.registrations.every((reg) => tombstone.registrations.includes(reg))
    // no other node can resume an adopted process: its owner registers it again
    const released = claim === undefined || isEnded === true || claim.mode === "adopted"
      ? undefined
      : { ...claim, mode: "released" as const, successor: undefined }
    this.write(key, released === undefined && tombstone === undefined ? undefined : { claim: released, tombstone })
  }

  /** The entries that the store has of this node. */
  #storedIn(listed: ReadonlyArray<KeyValue>): ReadonlyMap<string, unknown> {
    const prefix = this.#parts.layout.entries(this.replica.own)
    const stored = new Map<string, unknown>()
    for (const { key, value } of listed) {
      if (!key.startsWith(prefix)) continue
      const name = key.slice(prefix.length)
      stored.set(name, decodeEntry(name, value)?.value)
    }
    return stored
  }

  /**
   * The claim that this node keeps in the store for a name that it doesn't own any more. The new owner may die before it
   * writes a claim. Until a claim supersedes this one, it is the only record of what to start, and of the node with the state.
   */
  #claimToPreserve(key: string, claim: Claim | undefined): Claim | undefined {
    const record = this.#parts.mirror.names.get(key)?.record
    if (claim === undefined || record?._tag !== "Held" || record.isNew) return undefined
    if (claim.mode === "prepared" && !this.#servedEarly.has(key)) return undefined
    const held = { section: this.replica.own, claim }
    const isLater = (other: Held): boolean =>
      other.section !== held.section && other.claim.mode !== "prepared" && supersedes(other, held)
    return this.claimsOf(key).some(isLater) ? undefined : claim
  }

  /** The claims that all sections have of a name. */
  claimsOf(key: string): Array<Held> {
    return [...this.replica.sections()].flatMap((section) => {
      const claim = (this.replica.get(section, key) as NameEntry | undefined)?.claim
      return claim === undefined ? [] : [{ section, claim }]
    })
  }

  /** Whether a name has a claim that no tombstone in the store has ended. */
  isClaimed(key: string): boolean {
    const { replica } = this
    const ended = [...replica.sections()].flatMap((section) => {
      const entry = section === replica.own ? this.#accepted.get(key) : replica.get(section, key)
      return (entry as NameEntry | undefined)?.tombstone?.registrations ?? []
    })
    return this.claimsOf(key).some(({ claim }) => !includesAll(ended, claim.registrations))
  }

  // ---- state of the whole cluster

  /** The lowest epoch that is above all of a deleted name. */
  get floor(): number {
    return firstEpochOf(this.#parts.mirror.revision)
  }

  /** Deletes the section of a gone node from the store, unless the node has come back. */
  bury(section: SectionId): void {
    const { commits, layout } = this.#parts
    this.replica.bury(section)
    this.replica.exhume(section)
    commits.add({
      requests: [],
      writes: [{ deleteRange: { prefix: layout.entries(section) } }, { deleteRange: { key: layout.version(section) } }],
      when: [{ key: layout.member(section), createRevision: 0 }]
    })
  }

  /** Always `true`: the store has all that a node has written. */
  isSettled(): boolean {
    return true
  }

  /** Drops marks of erased keys, which the store does not need. */
  sweep(): void {
    const first = this.#unsettled.values().next().value
    this.replica.sweep(first === undefined ? this.replica.version(this.replica.own) : first - 1)
  }
}

const MAX_REMEMBERED = 1000
/** Limit of remembered ranges: nothing waits for a version through so many sessions. */
const MAX_LAPSED = 64

const remember = (versions: Set<number>, version: number): void => {
  versions.add(version)
  if (versions.size > MAX_REMEMBERED) versions.delete(versions.values().next().value!)
}

/** The key of another name in the same sworm. */
const siblingOf = (key: string, name: string): string => `${key.slice(0, key.indexOf("\n") + 1)}${name}`
