/**
 * Applies the state machine of `protocol/rules/claimTransitions.ts`. This is the only file that writes this node's
 * claims and tombstones. Other modules pass events to `OwnClaims`, which validates each event, writes the result into
 * this node's section of the registry, and lets the process serve.
 */
import { HASH_SEED } from "../process/hashSeed.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { applyChange, extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import { type Claim, type Extras, latestEpoch, type NameEntry } from "../protocol/rules/claims.ts"
import { processActionAfterTransition, type Transition, transition } from "../protocol/rules/claimTransitions.ts"
import { areSameTimers } from "../protocol/rules/timers.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import { BadFrame, nameKey, parseKey } from "../protocol/wire/wire.ts"
import { fault } from "../util/log.ts"
import type { CoreParts } from "./coreParts.ts"

/** Records since when this node has had a tombstone for a name, so that old tombstones can be dropped. */
export interface TombstoneAge {
  readonly sworm: string
  readonly name: string
  readonly sinceMs: number
  /**
   * The newest registration that the tombstone listed at `sinceMs`. Registrations that are added later are dropped in a
   * later round of garbage collection.
   */
  readonly last: string | undefined
}

const NO_FAILURES = { answered: 0, failed: 0 }

/** Reads and writes the registry entries of this node. */
export class OwnClaims {
  readonly #parts: CoreParts
  /** The names for which this node has written a tombstone, oldest first. */
  readonly tombs: OrderedMap<string, TombstoneAge> = OrderedMap.large(HASH_SEED)
  /**
   * Registry entries whose changed timers haven't been replicated yet, by sworm and name. This node reads `entry` in
   * place of the replicated entry `written`, until the next write of the name replicates the timers.
   */
  readonly #deferredEntries = new Map<string, Map<string, { readonly written: NameEntry; readonly entry: NameEntry }>>()
  #maxAllowedEpoch = 0

  constructor(parts: CoreParts) {
    this.#parts = parts
  }

  entry(sworm: string, name: string): NameEntry | undefined {
    const { directory, sections } = this.#parts
    const written = directory.entryAt(sections.replica.own, sworm, name)
    const deferredEntry = this.#deferredEntries.get(sworm)?.get(name)
    if (deferredEntry === undefined || deferredEntry.written === written) return deferredEntry?.entry ?? written
    // A strict backend has rolled back a rejected write, so the deferred timers are applied to the restored entry.
    return this.deferTimers(sworm, name, extrasOf(deferredEntry.entry.claim!).timers) ?? written
  }

  /**
   * Returns this node's claim for a running process. Returns `undefined` if the process has lost its name or is about
   * to get another epoch.
   */
  claimOf(process: LocalProcess): Claim | undefined {
    const { epoch, name, sworm } = process
    const claim = this.entry(sworm, name)?.claim
    const isHolder = this.#parts.processes.get(sworm, name) === process
    return isHolder && claim?.mode === "live" && claim.epoch === epoch ? claim : undefined
  }

  /**
   * Returns the optional fields of this node's claim for a name, such as aliases and timers. This is faster than
   * `entry`, because names in cold storage have no such fields and needn't be read.
   */
  extras(sworm: string, name: string): Extras | undefined {
    const { directory, sections } = this.#parts
    if (this.#deferredEntries.get(sworm)?.has(name) === true) return this.entry(sworm, name)?.claim?.extras
    return directory.warmSlot(sworm, name)?.entryOf(sections.replica.own)?.claim?.extras
  }

  /**
   * Changes the timers in this node's claim for a name, without replicating them. Other nodes must read the timers from
   * the process's row in the store.
   */
  deferTimers(sworm: string, name: string, timers: Extras["timers"]): NameEntry | undefined {
    const written = this.#parts.directory.entryAt(this.#parts.sections.replica.own, sworm, name)
    const entry = transition(written, { _tag: "Change", change: { _tag: "Timers", timers } })
    if (entry === undefined) return void this.#deferredEntries.get(sworm)?.delete(name)
    this.#deferredEntries.set(sworm, (this.#deferredEntries.get(sworm) ?? new Map()).set(name, { written, entry }))
    return entry
  }

  /**
   * Applies a transition to this node's registry entry for a name, and logs a bug if the transition is invalid. Returns
   * the version of this node's section that contains the result.
   */
  apply(sworm: string, name: string, event: Transition): number {
    const version = this.attempt(sworm, name, event)
    if (version !== undefined) return version
    const claim = this.entry(sworm, name)?.claim
    const state = claim === undefined ? "no claim" : `a claim that is ${claim.mode} at epoch ${claim.epoch}`
    this.#parts.fork(fault(`${event._tag} of "${name}" of "${sworm}" does not apply to ${state}`))
    return this.#version
  }

  /**
   * Applies a transition that may be outdated to this node's registry entry for a name. Returns the version of this
   * node's section that contains the result, or `undefined` if the transition doesn't apply any more.
   */
  attempt(sworm: string, name: string, event: Transition): number | undefined {
    // `Decline` gives the name up for other nodes to take, so it is rejected while the process still exists on this
    // node. The process has to be closed first.
    if (event._tag === "Decline" && this.#parts.processes.get(sworm, name) !== undefined) return undefined
    const before = this.entry(sworm, name)
    const after = transition(before, event)
    if (after === undefined) return undefined
    if (after === before) return this.versionWith(sworm, name)
    if (event._tag === "End" && event.isStored !== true) {
      this.#parts.listener.part.onEnded(sworm, name, event.epoch, event.registrations, event.reason)
    }
    // `Drop` removes expired registrations from a tombstone. The tombstone's age is reset, so that the remaining
    // registrations get a new retention period.
    if (event._tag === "Drop") this.tombs.delete(keyOf(sworm, name))
    const version = this.#write(sworm, name, before, after)
    const output = processActionAfterTransition(event)
    if (output === "serve") this.#parts.processes.get(sworm, name)?.serve(after.claim!.epoch)
    else if (output === "rise") this.#parts.processes.get(sworm, name)?.raiseEpoch(after.claim!.epoch)
    return version
  }

  /**
   * Completes the first claim of a process. Adds the process's timers, and the changes of groups, aliases or metadata
   * that the process requested before it had a claim.
   */
  withEarlyChanges(process: LocalProcess, claim: Claim): Claim {
    const [changedClaim, timers] = [
      process.takeEarlyChanges().reduce(applyChange, claim),
      process.timerScheduler.timersForNewClaim()
    ]
    return areSameTimers(timers, extrasOf(changedClaim).timers) ? changedClaim : withExtras(changedClaim, { timers })
  }

  /**
   * Drops all claims and tombstones of this node, before the node rejoins the cluster as a new member (rule R11 in
   * protocol.md).
   */
  clear(): void {
    const { sections } = this.#parts
    for (const key of [...sections.replica.keysOf(sections.replica.own)]) {
      if (parseKey(key)?._tag === "Name") sections.write(key, undefined)
    }
    this.tombs.clear()
    this.#deferredEntries.clear()
  }

  get #version(): number {
    const { replica } = this.#parts.sections
    return replica.version(replica.own)
  }

  /**
   * Returns a version of this node's section that includes the name's entry. A strict backend accepts or rejects each
   * write separately, so it needs the version of this name's own write rather than the latest version.
   */
  versionWith(sworm: string, name: string): number {
    const { authority, sections: { replica } } = this.#parts
    return authority === undefined ? this.#version : replica.versionOf(replica.own, nameKey(sworm, name))
  }

  #write(sworm: string, name: string, before: NameEntry | undefined, entry: NameEntry): number {
    const { claim, tombstone } = entry
    const value = claim === undefined && tombstone === undefined ? undefined : entry
    // An implausibly high epoch is not written, because other nodes would then reject this node's registry entries. The
    // highest valid epoch depends on the current time.
    if (!this.#isEpochAllowed(Math.max(claim?.epoch ?? 0, tombstone?.epoch ?? 0))) {
      throw new BadFrame(`Expected an epoch of "${name}" that is not from the future`)
    }
    if (before?.tombstone !== tombstone) {
      const key = keyOf(sworm, name)
      if (tombstone === undefined) this.tombs.delete(key)
      else if (!this.tombs.has(key)) {
        this.tombs.set(key, { sworm, name, sinceMs: this.#parts.nowMs(), last: tombstone.registrations.at(-1) })
      }
    }
    this.#parts.listener.part.onClaimChange(sworm, name, claim, before?.claim)
    this.#deferredEntries.get(sworm)?.delete(name)
    const version = before === undefined ? this.#writeCold(sworm, name, entry) : undefined
    return version ?? this.#parts.sections.write(nameKey(sworm, name), value)
  }

  /**
   * Writes the claim of a new process straight to cold storage, if nothing on this node depends on its name. A process
   * with snapshots is excluded, because its claim would change again immediately.
   */
  #writeCold(sworm: string, name: string, entry: NameEntry): number | undefined {
    const { directory, processes, sections } = this.#parts
    const { claim } = entry
    const process = processes.get(sworm, name)
    if (process?.status !== "starting" || process.snapshots !== undefined) return undefined
    if (claim === undefined || claim.groups.length > 0 || !directory.mayWriteToColdStorage(sworm, name)) {
      return undefined
    }
    const version = sections.writeCold?.(sworm, name, entry)
    if (version !== undefined) directory.indexColdClaim(sworm, name, sections.replica.own, claim)
    return version
  }

  /**
   * Whether an epoch is within the limit for the current time. The limit only rises, so the clock is read only for an
   * epoch above the cached limit.
   */
  #isEpochAllowed(epoch: number): boolean {
    if (epoch > this.#maxAllowedEpoch) this.#maxAllowedEpoch = latestEpoch(this.#parts.wallMs())
    return epoch <= this.#maxAllowedEpoch
  }

  /**
   * Whether a process still runs here without a claim, because this node is rejoining the cluster (rule R11 in
   * protocol.md) and is about to register the process again.
   */
  isRejoining(sworm: string, name: string): boolean {
    return this.#parts.authority === undefined && this.#parts.processes.get(sworm, name) !== undefined
  }

  nextEpoch(sworm: string, name: string): number {
    return Math.max(this.#parts.directory.view(sworm, name).highestEpoch, this.#parts.sections.floor) + 1
  }

  /**
   * Returns a timestamp that is later than all known failures of these linked processes, even if this node's clock is
   * behind.
   */
  stampAfterLinkedFailures(sworm: string, names: ReadonlyArray<string>): number {
    const { directory, stamps, wallMs } = this.#parts
    let stamp = stamps.next(wallMs())
    for (const name of names) {
      const { answered, failed } = directory.view(sworm, name).claims[0]?.claim.extras?.link ?? NO_FAILURES
      stamp = Math.max(stamp, answered + 1, failed + 1)
    }
    return stamp
  }
}
