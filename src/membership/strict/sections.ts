/**
 * Replicates entries through the store. This node writes its entries to its section, a key range in the store, and
 * acquires the names that it claims in the same transaction. The entries of other nodes arrive through the watch.
 *
 * A write takes effect locally at once, and is pending until the store accepts it. If another node owns the name, the
 * store rejects the write. The entry then reverts to its last accepted value, and the process stops.
 */
import { Effect } from "effect"
import { extrasOf, withExtras } from "../../protocol/rules/claimExtras.ts"
import {
  type Claim,
  type Held,
  includesAll,
  type NameEntry,
  supersedes,
  type Tombstone
} from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import { Unavailable } from "../../SwormError.ts"
import type { Alarms } from "../../util/time/alarms.ts"
import type { LastWritesStatus, Sections as Contract } from "../backend.ts"
import type { Commits, StoreChange } from "./commits.ts"
import { firstEpochOf } from "./epochs.ts"
import { decodeEntry, encodeEntry, encodeVersion, type KeyLayout } from "./keyLayout.ts"
import { deletingMoveState, type NameRequest } from "./nameRules.ts"
import { awaitWithProgressTimeout } from "./progressTimeout.ts"
import type { KeyValue, Step } from "./sharedStore.ts"
import type { StoreMirror } from "./storeMirror.ts"
import { Waiters } from "./waiters.ts"

const STORED_TIMEOUT_MS = 5000
/** How long the first claim of a process that a call has started waits for others, so that they share a transaction. */
export const ANNOUNCEMENT_DELAY_MS = 50

export interface SectionsParts {
  /** The name of the store, for errors and logs. */
  readonly store: string
  /** Called when this node has written the claim of a running or adopted process. */
  readonly onClaimed: (key: string) => void
  /**
   * Called when the store has accepted this node's first claim for a name, or its first claim since this node released
   * the name.
   */
  readonly onFirstAccepted: (key: string) => void
  readonly replica: Replica
  readonly layout: KeyLayout
  readonly mirror: StoreMirror
  readonly commits: Commits
  readonly deadlines: Alarms
  /**
   * Called when the store has rejected a claim because another node owns the name. The claim has already been reverted.
   */
  readonly onRefused: (key: string) => void
}

/**
 * The registry on a strict backend. Writes this node's entries to the store, and reverts the writes that the store
 * rejects.
 */
export class StoreSections implements Contract {
  readonly replica: Replica
  synced = false
  readonly #parts: SectionsParts
  readonly #waiters = new Waiters()
  /**
   * For each key, the versions of this node's writes that the store has neither accepted nor rejected. Only the last
   * version is sent, and the earlier versions share its result.
   */
  readonly #pendingByKey = new Map<string, Array<number>>()
  /** The versions of all writes that the store has neither accepted nor rejected, in ascending order. */
  readonly #pendingVersions = new Set<number>()
  /** For each name, the last registry entry of this node that the store has accepted. */
  readonly #acceptedEntries = new Map<string, unknown>()
  /**
   * The names of the processes that have moved to this node and are already serving, while their claims in the store
   * still say `"prepared"`.
   */
  readonly #namesServingEarly = new Set<string>()
  /**
   * The names that this node has acquired while the store held a state from an earlier move. A name is removed when the
   * store accepts its next live claim, which deletes that state.
   */
  readonly #namesWithMoveState = new Set<string>()
  /**
   * The durable names that this node owns only by their records, until the store accepts their first claim. Each value says
   * whether that claim may wait.
   */
  readonly #unannounced = new Map<string, boolean>()
  #isFlushScheduled = false
  /** The versions of the most recent writes that the store has rejected. */
  readonly #rejectedVersions = new Set<number>()
  /**
   * The versions of recently written tombstones that may have deleted nothing, because the name was already gone from
   * the store.
   */
  readonly #lateTombstoneVersions = new Set<number>()
  /**
   * The version ranges of the writes whose results are unknown, because this node lost its lease while they were
   * pending.
   */
  #lapsedRanges: ReadonlyArray<{ readonly from: number; readonly to: number }> = []

  constructor(parts: SectionsParts) {
    this.#parts = parts
    this.replica = parts.replica
  }

  // ---- own changes

  write(key: string, value: unknown): number {
    // The write is queued for the store before it is applied to the local registry, so its version is computed in
    // advance. A listener of the local registry may write again immediately, and writes must be sent in order.
    const version = this.replica.version(this.replica.own) + 1
    const mode = key.startsWith("n") ? (value as NameEntry | undefined)?.claim?.mode : undefined
    if (mode === "live" || mode === "adopted") this.#parts.onClaimed(key)
    if (mode === "live" && this.#isPrepared(key) && this.#owns(key)) this.#namesServingEarly.add(key)
    // The version is recorded as pending. If a later write of the same key comes before this write is sent, only the
    // later write is sent.
    this.#pendingByKey.getOrInsertComputed(key, () => []).push(version)
    this.#pendingVersions.add(version)
    const { commits, layout } = this.#parts
    const own = this.replica.own
    const entry: Step = value === undefined
      ? { deleteRange: { key: layout.entry(own, key) } }
      : { put: layout.entry(own, key), value: encodeEntry(key, version, value) }
    // The write that makes a moved process live also deletes the state that the move has stored. That state is outdated
    // from then on, and both nodes of the move might die before they could delete it separately.
    const endsMove = mode === "live" &&
      (this.#namesWithMoveState.has(key) ||
        (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim?.mode === "prepared")
    const moveStateDeletions = endsMove ? deletingMoveState(layout, key) : []
    const isUnannounced = this.#unannounced.has(key)
    const change: StoreChange = {
      requests: key.startsWith("n") ? this.#requestsOf(key, value as NameEntry | undefined) : [],
      writes: [entry, ...moveStateDeletions, { put: layout.version(own), value: encodeVersion(version) }],
      isWanted: () =>
        this.#isLatest(key, version) || (isUnannounced && this.#describesDeletion(key, value as NameEntry | undefined)),
      onDone: (_, deleted) => {
        const isFirst = mode === "live" && !this.#hasUnreleasedClaim(key)
        if (key.startsWith("n")) {
          if (isUnannounced && this.#isLatest(key, version)) this.#unannounced.delete(key)
          if (!isUnannounced && this.#isLateTombstone(key, value as NameEntry | undefined, deleted)) {
            rememberVersion(this.#lateTombstoneVersions, version)
          }
          if (value === undefined) this.#acceptedEntries.delete(key)
          else this.#acceptedEntries.set(key, value)
          if (mode !== "prepared") this.#namesServingEarly.delete(key)
          if (endsMove) this.#namesWithMoveState.delete(key)
        }
        // The process is allowed to serve first, and the write's waiters are woken afterwards, so that the process
        // serves by the time its registration returns.
        if (isFirst) this.#parts.onFirstAccepted(key)
        this.#markWritesDecided(key, version)
      },
      onRefused: (name) => this.#revertRejected(key, version, name === key)
    }
    if (isUnannounced) this.#announce(key, (value as NameEntry | undefined)?.claim, change)
    else commits.add(change)
    return this.replica.write(key, value)
  }

  /** Notes that this node has acquired a durable name in its record, so that the name's next claim only announces it. */
  expectAnnouncement(key: string, mayWait: boolean): void {
    this.#unannounced.set(key, mayWait)
  }

  cancelAnnouncement(key: string): void {
    this.#unannounced.delete(key)
  }

  isUnannounced(key: string): boolean {
    return this.#unannounced.has(key)
  }

  #announce(key: string, claim: Claim | undefined, change: StoreChange): void {
    const { commits, deadlines } = this.#parts
    const staysHere = claim !== undefined && (claim.mode !== "released" || claim.successor === this.replica.own)
    if (!staysHere) this.#unannounced.delete(key)
    // A process with aliases serves only after its claim is accepted.
    if (this.#unannounced.get(key) !== true || extrasOf(claim!).aliases.length > 0) return commits.add(change)
    commits.addWithoutFlush(change)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    deadlines.in(ANNOUNCEMENT_DELAY_MS, () => {
      this.#isFlushScheduled = false
      commits.flush()
    })
  }

  /** Whether the store has accepted a claim of this node for a name, in any mode. */
  hasAcceptedClaim(key: string): boolean {
    return (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim !== undefined
  }

  /** Whether the store has accepted a claim of this node for a name, and that claim is not marked as released. */
  #hasUnreleasedClaim(key: string): boolean {
    const claim = (this.#acceptedEntries.get(key) as NameEntry | undefined)?.claim
    return claim !== undefined && claim.mode !== "released"
  }

  /**
   * Whether a process has aliases, and the store has not yet accepted the process's first claim. The store rejects that
   * claim while another operation has reserved or acquired one of the aliases. If the process were already serving, the
   * rejection would close it in the middle of a turn.
   */
  awaitsAliases(key: string): boolean {
    const claim = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim
    return claim !== undefined && extrasOf(claim).aliases.length > 0 && !this.#hasUnreleasedClaim(key)
  }

  /**
   * Notes that a move has left the process's state in the store, so that writing the name's next live claim deletes
   * that state.
   */
  noteMoveState(key: string): void {
    this.#namesWithMoveState.add(key)
  }

  /**
   * Whether an announcement must be sent although a tombstone has replaced it. A tombstone doesn't describe its process, so
   * watches on other nodes need one claim before it. The tombstone would not free the aliases of that claim.
   */
  #describesDeletion(key: string, announced: NameEntry | undefined): boolean {
    const latest = this.replica.get(this.replica.own, key) as NameEntry | undefined
    return latest?.tombstone !== undefined && latest.claim === undefined && !this.hasAcceptedClaim(key) &&
      announced?.claim?.mode === "live" && extrasOf(announced.claim).aliases.length === 0
  }

  #isPrepared(key: string): boolean {
    return (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim?.mode === "prepared"
  }

  #owns(key: string): boolean {
    const record = this.#parts.mirror.names.get(key)?.record
    return record?._tag === "Held" && record.holder === this.replica.own
  }

  /**
   * Returns the ownership requests, for the name and its aliases, that must be sent together with a write of this
   * registry entry.
   */
  #requestsOf(key: string, entry: NameEntry | undefined): ReadonlyArray<readonly [string, NameRequest]> {
    const claim = entry?.claim
    const acceptedEntry = this.#acceptedEntries.get(key) as NameEntry | undefined
    if (claim?.mode === "prepared") return []
    const isUnannounced = this.#unannounced.has(key)
    if (claim?.mode === "released") {
      const { epoch, successor: to = "" } = claim
      if (!isUnannounced) return [[key, { _tag: "Pass", to, epoch }]]
      return [[key, { _tag: "Announce", holder: to, epoch: to === "" ? epoch : epoch + 1 }]]
    }
    const unaliasRequests = (remaining: ReadonlyArray<string>) =>
      this.#parts.commits.possibleAliases(key).filter((name) => !remaining.includes(name))
        .map((name) => [name, { _tag: "Unalias", of: key }] as const)
    if (claim === undefined) {
      // The announcement may be on its way.
      if (isUnannounced) return [[key, { _tag: "Free" }], ...unaliasRequests([])]
      const tombstone = entry?.tombstone === acceptedEntry?.tombstone ? undefined : entry?.tombstone
      // If this write erases an entry that released the name, this write passes the name on, since the erased entry may
      // never have been sent. If this write has a tombstone, the name is deleted instead.
      const before = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim
      if (tombstone === undefined && before?.mode === "released") {
        return [[key, { _tag: "Pass", to: before.successor ?? "", epoch: before.epoch }]]
      }
      if (
        tombstone === undefined && acceptedEntry?.claim?.mode !== "live" && acceptedEntry?.claim?.mode !== "adopted"
      ) return []
      if (tombstone !== undefined && this.#isRegisteredAtHigherEpoch(key, tombstone)) return []
      return [[key, { _tag: "Free" }], ...unaliasRequests([])]
    }
    const { epoch } = claim
    const aliases = extrasOf(claim).aliases.map((name) => keyInSameSworm(key, name))
    return [
      [
        key,
        isUnannounced ? { _tag: "Announce", holder: this.replica.own, epoch } : { _tag: "Hold", epoch, isNew: false }
      ],
      ...aliases.map((name) => [name, { _tag: "Alias", of: key }] as const),
      ...unaliasRequests(aliases)
    ]
  }

  /**
   * Whether another node has registered the name again at a higher epoch than the tombstone's. A tombstone that was
   * copied from a dead node may belong to an earlier registration, and must not delete the new one.
   *
   * The entries of all nodes are searched, since during a move or a failover the newer entry is not one of the current
   * owner's.
   */
  #isRegisteredAtHigherEpoch(key: string, { epoch, registrations }: Tombstone): boolean {
    const record = this.#parts.mirror.names.get(key)?.record
    if (record?._tag !== "Held") return false
    return this.claimsOf(key).some(({ claim, section }) =>
      section !== this.replica.own && claim.epoch > epoch &&
      (section === record.holder || !includesAll(registrations, claim.registrations))
    )
  }

  /**
   * Whether the write of a tombstone has found its name already deleted, either by another node or by an earlier
   * attempt whose response was lost. The result is `false` for a process that ran on this node, since only this node
   * can delete that process.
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

  #markWritesDecided(key: string, version: number): void {
    const pending = this.#pendingByKey.get(key) ?? []
    for (const candidate of pending) if (candidate <= version) this.#pendingVersions.delete(candidate)
    const later = pending.filter((candidate) => candidate > version)
    if (later.length === 0) this.#pendingByKey.delete(key)
    else this.#pendingByKey.set(key, later)
    this.wake()
  }

  #revertRejected(key: string, version: number, isNameRejected: boolean): void {
    for (const candidate of this.#pendingByKey.get(key) ?? []) {
      if (candidate <= version) rememberVersion(this.#rejectedVersions, candidate)
    }
    const isLatest = this.#isLatest(key, version)
    this.#markWritesDecided(key, version)
    if (!isLatest) return
    this.#unannounced.delete(key)
    const before = this.#acceptedEntries.get(key) as NameEntry | undefined
    if (!isNameRejected && !key.startsWith("n")) return void this.write(key, before)
    const { extras, mode } = (this.replica.get(this.replica.own, key) as NameEntry | undefined)?.claim ?? {}
    // If the store has rejected only an alias, the process's previous claim is restored. If there is no previous claim,
    // the code below closes the process, which then starts again.
    if (!isNameRejected && before?.claim !== undefined && before.claim.mode !== "released") {
      // The current timers are preserved, since the turns that changed them may already have sent their responses.
      return void this.write(key, { ...before, claim: withExtras(before.claim, { timers: extras?.timers ?? [] }) })
    }
    // The rejected entry is removed, but two parts of the previous entry are written back: its tombstone, and its claim
    // if another node still needs that claim to start the process.
    const preservedClaim = mode === "live" || mode === "adopted" ? this.#claimToPreserve(key, before?.claim) : undefined
    // The tombstone still counts as accepted. Otherwise it would try to free the name again, and be rejected and lost.
    if (before?.tombstone === undefined) this.#acceptedEntries.delete(key)
    else this.#acceptedEntries.set(key, { claim: undefined, tombstone: before.tombstone })
    this.#rewriteAsReleased(key, preservedClaim, before?.tombstone)
    this.#parts.onRefused(key)
  }

  /** Whether the store has accepted or rejected all of this node's writes up to `version`. */
  #areWritesDecided(version: number): boolean {
    for (const first of this.#pendingVersions) return first > version
    return true
  }

  wasRejected(version: number): boolean {
    return this.#rejectedVersions.has(version) ||
      this.#lapsedRanges.some(({ from, to }) => version >= from && version <= to)
  }

  flush(): void {
    this.#parts.commits.flush()
  }

  /** Waits until the store has accepted or rejected all writes of a key. */
  decided(key: string, operation: string): Effect.Effect<void, Unavailable> {
    const isDecided = (): boolean => !this.#pendingByKey.has(key)
    return isDecided() ? Effect.void : this.#awaitWrites(operation, isDecided)
  }

  #awaitWrites(operation: string, isDecided: () => boolean): Effect.Effect<void, Unavailable> {
    const { commits, store } = this.#parts
    commits.flush()
    return this.#awaitCondition(operation, isDecided, `${store} has not stored the change`, () => commits.responseCount)
  }

  stored(version: number, operation: string): Effect.Effect<void, Unavailable> {
    const settled = this.#awaitWrites(operation, () => this.#areWritesDecided(version))
    const detail = "another node has the name, or this node has lost its lease"
    return Effect.flatMap(
      settled,
      () => this.wasRejected(version) ? Effect.fail(new Unavailable({ operation, detail })) : Effect.void
    )
  }

  have(section: SectionId, version: number, operation: string): Effect.Effect<void, Unavailable> {
    const detail = `${this.#parts.store} has not delivered the change`
    return this.#awaitCondition(operation, () => this.replica.version(section) >= version, detail)
  }

  /**
   * Only waits until this node's writes are stored. That suffices, since the receiver of a request waits for the
   * revision that this node had when it sent the request (see `src/node/causality.ts`).
   */
  inform(_node: string, operation: string): Effect.Effect<void, Unavailable> {
    return this.stored(this.replica.version(this.replica.own), operation)
  }

  #awaitCondition(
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
   * Stops waiting for the pending writes, because this node has lost its lease. The writes may or may not have been
   * stored, and are repeated under the next lease. Their waiters are woken immediately, since they may be delaying
   * processes that must stop.
   */
  abandonPendingWrites(): void {
    const first = this.#pendingVersions.values().next().value
    if (first !== undefined) {
      const to = this.replica.version(this.replica.own)
      const last = this.#lapsedRanges.at(-1)
      // A range that directly follows the previous range is merged with it, which happens when several leases are lost
      // in a row.
      this.#lapsedRanges = last !== undefined && first === last.to + 1
        ? [...this.#lapsedRanges.slice(0, -1), { from: last.from, to }]
        : [...this.#lapsedRanges, { from: first, to }].slice(-MAX_LAPSED_RANGES)
    }
    this.#unannounced.clear()
    this.#pendingByKey.clear()
    this.#pendingVersions.clear()
    this.wake()
  }

  /**
   * Rewrites this node's entries after its lease has ended, when its names may be free or owned by other nodes.
   * `listed` is everything in the store, including entries that this node has tried to erase.
   *
   * For a durable process, the entry in the store is used, as after a crash, since the entry in memory may reflect
   * turns that the database has lost.
   */
  rewriteAll(listed: ReadonlyArray<KeyValue>): void {
    const { own } = this.replica
    this.abandonPendingWrites()
    const stored = this.#ownEntriesInListing(listed)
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
      const latest = isTransactional(entry?.claim) ? before : entry?.claim ?? before
      const claim = isOwnedHere ? latest : this.#claimToPreserve(key, before)
      const isOutdated = entry?.tombstone !== undefined && this.#isTombstoneOutdated(key, entry.tombstone)
      const tombstone = (isOutdated ? inStore : entry)?.tombstone
      // An entry that the store has without a claim is marked as accepted, so that rewriting its tombstone doesn't free
      // the name a second time. The name may belong to a later registration by now.
      if (inStore !== undefined && before === undefined && !isOwnedHere) this.#acceptedEntries.set(key, inStore)
      else this.#acceptedEntries.delete(key)
      this.#rewriteAsReleased(key, claim, tombstone)
    }
  }

  /**
   * Whether a key records the permanent failure of a process, is missing from the store, and concerns a name that this
   * node doesn't own. In that case another node has taken over the failure record, and the name may have been
   * unregistered since.
   */
  #isLostFailure(key: string, stored: ReadonlyMap<string, unknown>): boolean {
    return key.startsWith("g") && !stored.has(key) && !this.#owns(`n${key.slice(1)}`)
  }

  /**
   * Whether a tombstone in this node's memory is outdated after a lost lease, so that the tombstone in the store
   * applies instead.
   */
  #isTombstoneOutdated(key: string, tombstone: Tombstone): boolean {
    // The store's version wins for the deletion of a durable process, and for a deletion that the store had accepted.
    // The database had stored both kinds, so if it has lost such a deletion, it contains the process again.
    if (
      isTransactional(tombstone) || tombstone === (this.#acceptedEntries.get(key) as NameEntry | undefined)?.tombstone
    ) {
      return true
    }
    const { reason } = tombstone
    // A tombstone for a failure is outdated if this node doesn't own the name, since a failure ends only the failed
    // instance. A later instance may exist even without a claim, because it may be sleeping.
    if (!this.#owns(key) && (reason === "GivenUp" || reason === "Crashed")) return true
    // A deletion that never reached the store is outdated in two cases in which another node has an instance of the
    // process. If the deletion was due to an expired lease of the name, that instance may have renewed the lease. If
    // that instance has pending sends, the deletion would drop them.
    return this.claimsOf(key).some(({ claim, section }) =>
      section !== this.replica.own && (reason === "LeaseExpired" || claim.extras?.hasSends === true)
    )
  }

  #rewriteAsReleased(key: string, claim: Claim | undefined, tombstone: NameEntry["tombstone"]): void {
    const isEnded = tombstone !== undefined &&
      claim?.registrations.every((reg) => tombstone.registrations.includes(reg))
    // The claim is written back as released, so that any node can resume the process. The claim of a deleted process is
    // dropped. So is the claim of an adopted process, which no other node can resume: its program must register it
    // again.
    const released = claim === undefined || isEnded === true || claim.mode === "adopted"
      ? undefined
      : { ...claim, mode: "released" as const, successor: undefined }
    this.write(key, released === undefined && tombstone === undefined ? undefined : { claim: released, tombstone })
  }

  /** Returns this node's entries from a listing of the store. */
  #ownEntriesInListing(listed: ReadonlyArray<KeyValue>): ReadonlyMap<string, unknown> {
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
   * before it writes its own claim. Until then, this node's claim is the only record of which process to start, and of
   * which node has the process's state.
   */
  #claimToPreserve(key: string, claim: Claim | undefined): Claim | undefined {
    const record = this.#parts.mirror.names.get(key)?.record
    if (claim === undefined || record?._tag !== "Held" || record.isNew) return undefined
    if (claim.mode === "prepared" && !this.#namesServingEarly.has(key)) return undefined
    const held = { section: this.replica.own, claim }
    const isLater = (other: Held): boolean =>
      other.section !== held.section && other.claim.mode !== "prepared" && supersedes(other, held)
    return this.claimsOf(key).some(isLater) ? undefined : claim
  }

  /** Returns the claims that any node has for a name. */
  claimsOf(key: string): Array<Held> {
    return [...this.replica.sections()].flatMap((section) => {
      const claim = (this.replica.get(section, key) as NameEntry | undefined)?.claim
      return claim === undefined ? [] : [{ section, claim }]
    })
  }

  /** Whether any node has a claim for the name that no tombstone in the store has cancelled. */
  isClaimed(key: string): boolean {
    const { replica } = this
    const deletedRegistrations = [...replica.sections()].flatMap((section) => {
      const entry = section === replica.own ? this.#acceptedEntries.get(key) : replica.get(section, key)
      return (entry as NameEntry | undefined)?.tombstone?.registrations ?? []
    })
    return this.claimsOf(key).some(({ claim }) => !includesAll(deletedRegistrations, claim.registrations))
  }

  // ---- state of the whole cluster

  /** The lowest epoch that is above all epochs of deleted names. */
  get floor(): number {
    return firstEpochOf(this.#parts.mirror.revision)
  }

  /** Deletes a dead node's registry entries from the store, unless the node has rejoined. */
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

  /** The store contains everything that a dead node has written. */
  lastWritesOf(): LastWritesStatus {
    return "collected"
  }

  /**
   * Drops the markers of deleted keys from the local registry. With a store, no other node needs these markers to learn
   * of a deletion.
   */
  sweep(): void {
    const first = this.#pendingVersions.values().next().value
    this.replica.sweep(first === undefined ? this.replica.version(this.replica.own) : first - 1)
  }
}

const MAX_REMEMBERED_VERSIONS = 1000
/**
 * The maximum number of version ranges in `#lapsedRanges`. Each lost lease adds at most one range, and no caller waits
 * for a write across this many lost leases.
 */
const MAX_LAPSED_RANGES = 64

const rememberVersion = (versions: Set<number>, version: number): void => {
  versions.add(version)
  if (versions.size > MAX_REMEMBERED_VERSIONS) versions.delete(versions.values().next().value!)
}

/** Returns the key of another name in the same sworm. */
const keyInSameSworm = (key: string, name: string): string => `${key.slice(0, key.indexOf("\n") + 1)}${name}`
