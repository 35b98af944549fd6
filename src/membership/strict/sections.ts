/**
 * Replicates entries through the store. This node writes its entries to its section in the store, and acquires the
 * names that it claims in the same transaction. The entries of other nodes arrive through the watch.
 *
 * A write takes effect locally at once, and is pending until the store accepts it. If another node owns the name, the
 * store rejects the write. The entry then reverts to its last accepted value, and the process stops.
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
import { awaitWithProgressTimeout } from "./progressTimeout.ts"
import { deletingMoveState, type NameRequest } from "./nameRules.ts"
import { Waiters } from "./waiters.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { firstEpochOf } from "./epochs.ts"
import type { Alarms } from "../../util/alarms.ts"

const STORED_TIMEOUT_MS = 5000

export interface SectionsParts {
  /** The name of the store, for errors and logs. */
  readonly store: string
  /** Called when this node has written a live or adopted claim. */
  readonly onClaimed: (key: string) => void
  /** Called when the store has accepted a claim of this node for a name of which it had none, or a released one. */
  readonly onFirstAccepted: (key: string) => void
  readonly replica: Replica
  readonly layout: Layout
  readonly mirror: Mirror
  readonly commits: Commits
  readonly deadlines: Alarms
  /** Called when a claim was rejected because another node owns the name. The entry has already been reverted. */
  readonly onRefused: (key: string) => void
}

export class StoreSections implements Contract {
  readonly replica: Replica
  synced = false
  readonly #parts: SectionsParts
  readonly #waiters = new Waiters()
  /**
   * The versions of each key that are neither accepted nor rejected. Only the last version is sent, and the earlier
   * versions share its result.
   */
  readonly #pendingByKey = new Map<string, Array<number>>()
  /** All pending versions, in ascending order. */
  readonly #pendingVersions = new Set<number>()
  /** The last accepted entry of each name. */
  readonly #acceptedEntries = new Map<string, unknown>()
  /** The names whose prepared instances have started serving here while the store still has only the prepared claim. */
  readonly #servedEarly = new Set<string>()
  /**
   * The names that this node has acquired together with a move's state. A name stays here until the store has its next
   * claim.
   */
  readonly #withMoveState = new Set<string>()
  /** The most recently rejected versions. */
  readonly #rejectedVersions = new Set<number>()
  /**
   * The versions of recent tombstones that may have deleted nothing, because the name was already gone from the store.
   */
  readonly #lateTombstoneVersions = new Set<number>()
  /** The ranges of versions whose results are unknown, because the session in which they were written has ended. */
  #lapsedRanges: ReadonlyArray<{ readonly from: number; readonly to: number }> = []

  constructor(parts: SectionsParts) {
    this.#parts = parts
    this.replica = parts.replica
  }

  // ---- own changes

  write(key: string, value: unknown): number {
    // The change is queued before the replica is written, since a listener may write immediately, and changes must be
    // sent in order.
    const version = this.replica.version(this.replica.own) + 1
    const mode = key.startsWith("n") ? (value as NameEntry | undefined)?.claim?.mode : undefined
    if (mode === "live" || mode === "adopted") this.#parts.onClaimed(key)
    if (mode === "live" && this.#isPrepared(key) && this.#owns(key)) this.#servedEarly.add(key)
    // A version is not sent if a later version replaces it first.
    getOrInsert(this.#pendingByKey, key, () => []).push(version)
    this.#pendingVersions.add(version)
    const { commits, layout } = this.#parts
    const own = this.replica.own
    const entry: Step = value === undefined
      ? { deleteRange: { key: layout.entry(own, key) } }
      : { put: layout.entry(own, key), value: encodeEntry(key, version, value) }
    // Both nodes of a move may die before they delete the stored state, which is outdated once the store has a later live claim.
    const endsMove = mode === "live" &&
      (this.#withMoveState.has(key) ||
        (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim?.mode === "prepared")
    const moveStateDeletions = endsMove ? deletingMoveState(layout, key) : []
    commits.add({
      requests: key.startsWith("n") ? this.#requestsOf(key, value as NameEntry | undefined) : [],
      writes: [entry, ...moveStateDeletions, { put: layout.version(own), value: encodeVersion(version) }],
      isWanted: () => this.#isLatest(key, version),
      onDone: (_, deleted) => {
        const isFirst = mode === "live" && !this.#hasUnreleasedClaim(key)
        if (key.startsWith("n")) {
          if (this.#isLateTombstone(key, value as NameEntry | undefined, deleted)) {
            remember(this.#lateTombstoneVersions, version)
          }
          if (value === undefined) this.#acceptedEntries.delete(key)
          else this.#acceptedEntries.set(key, value)
          if (mode !== "prepared") this.#servedEarly.delete(key)
          if (endsMove) this.#withMoveState.delete(key)
        }
        // The process begins to serve before its registration returns.
        if (isFirst) this.#parts.onFirstAccepted(key)
        this.#markSettled(key, version)
      },
      onRefused: (name) => this.#revertRejected(key, version, name === key)
    })
    return this.replica.write(key, value)
  }

  /** Whether the store has a claim of this node for a name, in any mode. */
  hasAcceptedClaim(key: string): boolean {
    return (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim !== undefined
  }

  /** Whether the store has a claim of this node for a name that this node has not released. */
  #hasUnreleasedClaim(key: string): boolean {
    const claim = (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim
    return claim !== undefined && claim.mode !== "released"
  }

  /**
   * Whether the store has yet to grant the aliases of a first claim. It rejects that claim while another operation has
   * reserved or acquired one of the aliases, which would close a serving process in the middle of a turn.
   */
  awaitsAliases(key: string): boolean {
    const claim = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim
    return claim !== undefined && extrasOf(claim).aliases.length > 0 && !this.#hasUnreleasedClaim(key)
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

  /** Returns the requests that an entry makes for its name and its aliases. */
  #requestsOf(key: string, entry: NameEntry | undefined): ReadonlyArray<readonly [string, NameRequest]> {
    const claim = entry?.claim
    const acceptedEntry = this.#acceptedEntries.get(key) as NameEntry | undefined
    if (claim?.mode === "prepared") return []
    if (claim?.mode === "released") {
      return [[key, { _tag: "Pass", to: claim.successor ?? "", epoch: claim.epoch }]]
    }
    const unaliasRequests = (remaining: ReadonlyArray<string>) =>
      this.#parts.commits.possibleAliases(key).filter((name) => !remaining.includes(name))
        .map((name) => [name, { _tag: "Unalias", of: key }] as const)
    if (claim === undefined) {
      const tombstone = entry?.tombstone === acceptedEntry?.tombstone ? undefined : entry?.tombstone
      // The erased release may not have been sent yet, so this write passes the name on instead. A tombstone deletes
      // the name.
      const before = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim
      if (tombstone === undefined && before?.mode === "released") {
        return [[key, { _tag: "Pass", to: before.successor ?? "", epoch: before.epoch }]]
      }
      if (
        tombstone === undefined && acceptedEntry?.claim?.mode !== "live" && acceptedEntry?.claim?.mode !== "adopted"
      ) return []
      if (tombstone !== undefined && this.#isRegisteredAbove(key, tombstone)) return []
      return [[key, { _tag: "Free" }], ...unaliasRequests([])]
    }
    const aliases = extrasOf(claim).aliases.map((name) => siblingOf(key, name))
    return [
      [key, { _tag: "Hold", epoch: claim.epoch, isNew: false }],
      ...aliases.map((name) => [name, { _tag: "Alias", of: key }] as const),
      ...unaliasRequests(aliases)
    ]
  }

  /**
   * Whether another node has registered the name again, which matters because a tombstone copied from a dead node may
   * belong to an earlier registration. During a move or a failover, the later claim is not in the section of the name's
   * holder.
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
   * Whether a tombstone has found its name already deleted, either by another node or by an earlier attempt whose
   * response was lost. A tombstone for this node's own claim is never late, since only this node can end that claim.
   */
  #isLateTombstone(key: string, entry: NameEntry | undefined, deleted: ReadonlyArray<string>): boolean {
    if (entry?.tombstone === undefined || entry.claim !== undefined || deleted.includes(key)) return false
    const before = this.#acceptedEntries.get(key) as NameEntry | undefined
    return before?.claim?.mode !== "live" && before?.claim?.mode !== "adopted"
  }

  /** Whether the tombstone with this version has deleted a name, as far as this node knows. */
  hasEnded(version: number): boolean {
    return !this.#lateTombstoneVersions.has(version)
  }

  #isLatest(key: string, version: number): boolean {
    return this.#pendingByKey.get(key)?.at(-1) === version
  }

  #markSettled(key: string, version: number): void {
    const pending = this.#pendingByKey.get(key) ?? []
    for (const candidate of pending) if (candidate <= version) this.#pendingVersions.delete(candidate)
    const later = pending.filter((candidate) => candidate > version)
    if (later.length === 0) this.#pendingByKey.delete(key)
    else this.#pendingByKey.set(key, later)
    this.wake()
  }

  #revertRejected(key: string, version: number, isNameRejected: boolean): void {
    for (const candidate of this.#pendingByKey.get(key) ?? []) {
      if (candidate <= version) remember(this.#rejectedVersions, candidate)
    }
    const isLatest = this.#isLatest(key, version)
    this.#markSettled(key, version)
    if (!isLatest) return
    const before = this.#acceptedEntries.get(key) as NameEntry | undefined
    if (!isNameRejected && !key.startsWith("n")) return void this.write(key, before)
    const { extras, mode } = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim ?? {}
    // An alias was rejected, so the previous claim is restored. A first claim has no predecessor, so its process starts
    // again instead.
    if (!isNameRejected && before?.claim !== undefined && before.claim.mode !== "released") {
      // The current timers are preserved, since the turns that changed them may already have sent their responses.
      return void this.write(key, { ...before, claim: withExtras(before.claim, { timers: extras?.timers ?? [] }) })
    }
    // The claim is invalid, but the earlier tombstone and the claim of a process that waits for a node still apply.
    const preservedClaim = mode === "live" || mode === "adopted" ? this.#claimToPreserve(key, before?.claim) : undefined
    this.#acceptedEntries.delete(key)
    this.#rewrite(key, preservedClaim, before?.tombstone)
    this.#parts.onRefused(key)
  }

  /** Whether all versions up to this one have been accepted or rejected. */
  #isSettled(version: number): boolean {
    for (const first of this.#pendingVersions) return first > version
    return true
  }

  wasRejected(version: number): boolean {
    return this.#rejectedVersions.has(version) ||
      this.#lapsedRanges.some(({ from, to }) => version >= from && version <= to)
  }

  flush(): void {}

  stored(version: number, operation: string): Effect.Effect<void, Unavailable> {
    const { commits, store } = this.#parts
    const isSettled = (): boolean => this.#isSettled(version)
    const settled = this.#await(operation, isSettled, `${store} has not stored the change`, () => commits.responseCount)
    const detail = "another node has the name, or this node has lost its lease"
    return Effect.flatMap(
      settled,
      () => this.wasRejected(version) ? Effect.fail(new Unavailable({ operation, detail })) : Effect.void
    )
  }

  have(section: SectionId, version: number, operation: string): Effect.Effect<void, Unavailable> {
    const detail = `${this.#parts.store} has not delivered the change`
    return this.#await(operation, () => this.replica.version(section) >= version, detail)
  }

  /**
   * Only waits until this node's writes are stored. That suffices, since the receiver of a request waits for the
   * revision that this node had when it sent the request (see `src/node/causality.ts`).
   */
  inform(_node: string, operation: string): Effect.Effect<void, Unavailable> {
    return this.stored(this.replica.version(this.replica.own), operation)
  }

  #await(
    operation: string,
    isReady: () => boolean,
    detail: string,
    responseCount: () => number = () => 0
  ): Effect.Effect<void, Unavailable> {
    return Effect.suspend(() => {
      if (isReady()) return Effect.void
      return awaitWithProgressTimeout<void, never, Unavailable>(
        (done) => this.#waiters.add(isReady, () => done(Effect.void)),
        {
          deadlines: this.#parts.deadlines,
          responseCount,
          limitMs: STORED_TIMEOUT_MS,
          orElse: (ms) => new Unavailable({ operation, detail: `${detail} within ${ms} ms` })
        }
      )
    })
  }

  wake(): void {
    this.#waiters.wake()
  }

  // ---- a new session

  /**
   * Called when the session has ended. Pending writes may or may not have been stored, and the next session repeats
   * them. Their waiters are woken immediately, since they may be delaying processes that must stop.
   */
  abandonPendingWrites(): void {
    const first = this.#pendingVersions.values().next().value
    if (first !== undefined) {
      const to = this.replica.version(this.replica.own)
      const last = this.#lapsedRanges.at(-1)
      // Consecutive failed sessions extend the same range.
      this.#lapsedRanges = last !== undefined && first === last.to + 1
        ? [...this.#lapsedRanges.slice(0, -1), { from: last.from, to }]
        : [...this.#lapsedRanges, { from: first, to }].slice(-MAX_LAPSED)
    }
    this.#pendingByKey.clear()
    this.#pendingVersions.clear()
    this.wake()
  }

  /**
   * Rewrites this node's entries after its lease has ended, when its names may be free or owned by other nodes.
   * `listed` is everything in the store, including entries that this node has tried to erase.
   *
   * A durable name continues from its stored entry, as after a crash, since the entry in memory may reflect turns that
   * the database has lost.
   */
  rewriteAll(listed: ReadonlyArray<KeyValue>): void {
    const { own } = this.replica
    this.abandonPendingWrites()
    const stored = this.#ownEntriesIn(listed)
    for (const key of new Set([...this.replica.keysOf(own), ...stored.keys()])) {
      const value = this.replica.get(own, key)
      if (!key.startsWith("n")) {
        this.write(key, this.#isLostFailure(key, stored) ? undefined : value)
        continue
      }
      const entry = value as NameEntry | undefined
      const inStore = stored.get(key) as NameEntry | undefined
      const before = inStore?.claim
      const isOwnedHere = this.#owns(key)
      const latest = hasLife(entry?.claim) ? before : entry?.claim ?? before
      const claim = isOwnedHere ? latest : this.#claimToPreserve(key, before)
      const isOutdated = entry?.tombstone !== undefined && this.#isOutdated(key, entry.tombstone)
      const tombstone = (isOutdated ? inStore : entry)?.tombstone
      // A stored tombstone has already freed its name, which may belong to a later registration by now.
      if (inStore !== undefined && before === undefined && !isOwnedHere) this.#acceptedEntries.set(key, inStore)
      else this.#acceptedEntries.delete(key)
      this.#rewrite(key, claim, tombstone)
    }
  }

  /**
   * Whether a key is a failure record that is missing from the store, for a name that this node doesn't own. Another
   * node has then taken over the record, and the name may have been unregistered since.
   */
  #isLostFailure(key: string, stored: ReadonlyMap<string, unknown>): boolean {
    return key.startsWith("g") && !stored.has(key) && !this.#owns(`n${key.slice(1)}`)
  }

  /** Whether this tombstone in memory is outdated, so that the stored entry's tombstone applies instead. */
  #isOutdated(key: string, tombstone: Tombstone): boolean {
    // The database has already stored these deletions. If it has lost them, it contains their processes again.
    if (hasLife(tombstone) || tombstone === (this.#acceptedEntries.get(key) as NameEntry | undefined)?.tombstone) {
      return true
    }
    const { reason } = tombstone
    // A failure ends only the failed instance. A successor may be sleeping by now, in which case it has no claim.
    if (!this.#owns(key) && (reason === "GivenUp" || reason === "Crashed")) return true
    // A deletion that never reached the store must not drop the sends of a later instance, or end that instance's
    // renewed lease.
    return this.claimsOf(key).some(({ claim, section }) =>
      section !== this.replica.own && (reason === "LeaseExpired" || claim.extras?.hasSends === true)
    )
  }

  #rewrite(key: string, claim: Claim | undefined, tombstone: NameEntry["tombstone"]): void {
    const isEnded = tombstone !== undefined &&
      claim?.registrations.every((reg) => tombstone.registrations.includes(reg))
    // No other node can resume an adopted process, so its owner must register it again.
    const released = claim === undefined || isEnded === true || claim.mode === "adopted"
      ? undefined
      : { ...claim, mode: "released" as const, successor: undefined }
    this.write(key, released === undefined && tombstone === undefined ? undefined : { claim: released, tombstone })
  }

  /** Returns this node's entries from a listing of the store. */
  #ownEntriesIn(listed: ReadonlyArray<KeyValue>): ReadonlyMap<string, unknown> {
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
   * Returns the claim that this node must leave in the store for a name that it no longer owns. The new owner may die
   * before it writes a claim. Until then, this claim is the only record of which process to start, and which node has
   * its state.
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

  /** Returns the claims on a name from all sections. */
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
      const entry = section === replica.own ? this.#acceptedEntries.get(key) : replica.get(section, key)
      return (entry as NameEntry | undefined)?.tombstone?.registrations ?? []
    })
    return this.claimsOf(key).some(({ claim }) => !includesAll(ended, claim.registrations))
  }

  // ---- state of the whole cluster

  /** The lowest epoch that is above all epochs of deleted names. */
  get floor(): number {
    return firstEpochOf(this.#parts.mirror.revision)
  }

  /** Deletes a dead node's section from the store, unless the node has rejoined. */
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

  /** Always returns `true`, since the store contains everything that a node has written. */
  isSettled(): boolean {
    return true
  }

  /** Drops the replica's marks of erased keys, which are not needed with a store. */
  sweep(): void {
    const first = this.#pendingVersions.values().next().value
    this.replica.sweep(first === undefined ? this.replica.version(this.replica.own) : first - 1)
  }
}

const MAX_REMEMBERED = 1000
/** The maximum number of lapsed ranges that are remembered. No caller waits for a version across this many sessions. */
const MAX_LAPSED = 64

const remember = (versions: Set<number>, version: number): void => {
  versions.add(version)
  if (versions.size > MAX_REMEMBERED) versions.delete(versions.values().next().value!)
}

/** Returns the key of another name in the same sworm. */
const siblingOf = (key: string, name: string): string => `${key.slice(0, key.indexOf("\n") + 1)}${name}`
