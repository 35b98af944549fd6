/**
 * The driver of `protocol/rules/transitions.ts`, and the only file that writes claims and tombstones of this node. Other rooms
 * send events; the driver checks them, writes the result into this node's section, and lets the process serve.
 */
import { type Claim, type Extras, latestEpoch, type NameEntry } from "../protocol/rules/claims.ts"
import { applyChange, extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import { outputOf, type Transition, transition } from "../protocol/rules/transitions.ts"
import { BadFrame, nameKey, parseKey } from "../protocol/wire/wire.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { keyOf } from "../util/keyOf.ts"
import { fault } from "../util/log.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import type { CoreParts } from "./parts.ts"
import { areSameTimers } from "../protocol/rules/timers.ts"
import { HASH_SEED } from "../util/hashSeed.ts"

/** The age of a tombstone of this node. */
export interface Aging {
  readonly sworm: string
  readonly name: string
  readonly sinceMs: number
  /** The newest registration in it at that time. Later ones are younger, and age after it. */
  readonly last: string | undefined
}

const NO_FAILURES = { answered: 0, failed: 0 }

export class Names {
  readonly #parts: CoreParts
  /** Names with a tombstone in this node's section, oldest first. */
  readonly tombs: OrderedMap<string, Aging> = OrderedMap.large(HASH_SEED)
  /** Entries with timers that the section lacks, by sworm and name. They stand in for `written` until the next event writes them. */
  readonly #deferred = new Map<string, Map<string, { readonly written: NameEntry; readonly entry: NameEntry }>>()
  #latestEpoch = 0

  constructor(parts: CoreParts) {
    this.#parts = parts
  }

  entry(sworm: string, name: string): NameEntry | undefined {
    const { directory, sections } = this.#parts
    const written = directory.entryAt(sections.replica.own, sworm, name)
    const deferred = this.#deferred.get(sworm)?.get(name)
    if (deferred === undefined || deferred.written === written) return deferred?.entry ?? written
    // a strict backend has undone a write that it has refused
    return this.deferTimers(sworm, name, extrasOf(deferred.entry.claim!).timers) ?? written
  }

  /** The claim under which a process serves; `undefined` if it has lost its name, or is about to get another epoch. */
  claimOf(process: LocalProcess): Claim | undefined {
    const { epoch, name, sworm } = process
    const claim = this.entry(sworm, name)?.claim
    const isHolder = this.#parts.processes.get(sworm, name) === process
    return isHolder && claim?.mode === "live" && claim.epoch === epoch ? claim : undefined
  }

  /** The extras of this node's claim. Faster than `entry`: names in cold storage have none, and are not read. */
  extras(sworm: string, name: string): Extras | undefined {
    const { directory, sections } = this.#parts
    if (this.#deferred.get(sworm)?.has(name) === true) return this.entry(sworm, name)?.claim?.extras
    return directory.warmSlot(sworm, name)?.entryOf(sections.replica.own)?.claim?.extras
  }

  /** Changes the timers of a claim for this node alone. Other nodes must find them in the row. */
  deferTimers(sworm: string, name: string, timers: Extras["timers"]): NameEntry | undefined {
    const written = this.#parts.directory.entryAt(this.#parts.sections.replica.own, sworm, name)
    const entry = transition(written, { _tag: "Change", change: { _tag: "Timers", timers } })
    if (entry === undefined) return void this.#deferred.get(sworm)?.delete(name)
    this.#deferred.set(sworm, (this.#deferred.get(sworm) ?? new Map()).set(name, { written, entry }))
    return entry
  }

  /** Applies an event that must be valid; returns the version of this node's section that contains the result. */
  apply(sworm: string, name: string, event: Transition): number {
    const version = this.attempt(sworm, name, event)
    if (version !== undefined) return version
    const claim = this.entry(sworm, name)?.claim
    const state = claim === undefined ? "no claim" : `a claim that is ${claim.mode} at epoch ${claim.epoch}`
    this.#parts.fork(fault(`${event._tag} of "${name}" of "${sworm}" does not apply to ${state}`))
    return this.#version
  }

  /** Applies an event that may come too late; `undefined` if it no longer applies. */
  attempt(sworm: string, name: string, event: Transition): number | undefined {
    // a running process keeps its name, or is closed first
    if (event._tag === "Decline" && this.#parts.processes.get(sworm, name) !== undefined) return undefined
    const before = this.entry(sworm, name)
    const after = transition(before, event)
    if (after === undefined) return undefined
    if (after === before) return this.#versionWith(sworm, name)
    if (event._tag === "End" && event.isStored !== true) {
      this.#parts.listener.part.ended(sworm, name, event.epoch, event.registrations, event.reason)
    }
    // the rest of a shortened tombstone ages from now on
    if (event._tag === "Drop") this.tombs.delete(keyOf(sworm, name))
    const version = this.#write(sworm, name, before, after)
    const output = outputOf(event)
    if (output === "serve") this.#parts.processes.get(sworm, name)?.serve(after.claim!.epoch)
    else if (output === "rise") this.#parts.processes.get(sworm, name)?.rise(after.claim!.epoch)
    return version
  }

  /** Adds what the process changed of its claim before there was one, and the timers of its image. */
  withEarly(process: LocalProcess, claim: Claim): Claim {
    const [changed, timers] = [process.takeEarly().reduce(applyChange, claim), process.timetable.forNewClaim()]
    return areSameTimers(timers, extrasOf(changed).timers) ? changed : withExtras(changed, { timers })
  }

  /** Drops all claims and tombstones of this node, which rejoins as a new incarnation (PROTOCOL R11). */
  clear(): void {
    const { sections } = this.#parts
    for (const key of [...sections.replica.keysOf(sections.replica.own)]) {
      if (parseKey(key)?._tag === "Name") sections.write(key, undefined)
    }
    this.tombs.clear()
    this.#deferred.clear()
  }

  get #version(): number {
    const { replica } = this.#parts.sections
    return replica.version(replica.own)
  }

  /** A version that has the name's entry. A strict backend judges each write alone, and the latest may be another name's. */
  #versionWith(sworm: string, name: string): number {
    const { authority, sections: { replica } } = this.#parts
    return authority === undefined ? this.#version : replica.versionOf(replica.own, nameKey(sworm, name))
  }

  #write(sworm: string, name: string, before: NameEntry | undefined, entry: NameEntry): number {
    const { claim, tombstone } = entry
    const value = claim === undefined && tombstone === undefined ? undefined : entry
    // an epoch from the future would make other nodes reject this section
    if (!this.#isAllowed(Math.max(claim?.epoch ?? 0, tombstone?.epoch ?? 0))) {
      throw new BadFrame(`Expected an epoch of "${name}" that is not from the future`)
    }
    if (before?.tombstone !== tombstone) {
      const key = keyOf(sworm, name)
      if (tombstone === undefined) this.tombs.delete(key)
      else if (!this.tombs.has(key)) {
        this.tombs.set(key, { sworm, name, sinceMs: this.#parts.nowMs(), last: tombstone.registrations.at(-1) })
      }
    }
    this.#parts.listener.part.claimed(sworm, name, claim, before?.claim)
    this.#deferred.get(sworm)?.delete(name)
    const version = before === undefined ? this.#writeCold(sworm, name, entry) : undefined
    return version ?? this.#parts.sections.write(nameKey(sworm, name), value)
  }

  /**
   * Writes the claim of a new process as bytes, if nothing on this node depends on its name. With snapshots, the claim
   * would change again at once.
   */
  #writeCold(sworm: string, name: string, entry: NameEntry): number | undefined {
    const { directory, processes, sections } = this.#parts
    const { claim } = entry
    const process = processes.get(sworm, name)
    if (process?.status !== "starting" || process.snapshots !== undefined) return undefined
    if (claim === undefined || claim.groups.length > 0 || !directory.mayBeginCold(sworm, name)) return undefined
    const version = sections.writeCold?.(sworm, name, entry)
    if (version !== undefined) directory.beganCold(sworm, name, sections.replica.own, claim)
    return version
  }

  /** Reads the clock only for epochs above the last limit, which can only have risen. */
  #isAllowed(epoch: number): boolean {
    if (epoch > this.#latestEpoch) this.#latestEpoch = latestEpoch(this.#parts.wallMs())
    return epoch <= this.#latestEpoch
  }

  /**
   * Whether a name without a claim has a process here: this node is rejoining (R11), and about to register it again.
   */
  isReturning(sworm: string, name: string): boolean {
    return this.#parts.authority === undefined && this.#parts.processes.get(sworm, name) !== undefined
  }

  nextEpoch(sworm: string, name: string): number {
    return Math.max(this.#parts.directory.view(sworm, name).highestEpoch, this.#parts.sections.floor) + 1
  }

  /** A stamp above all failures known of these names' links, whatever this node's clock says. */
  stampAfter(sworm: string, names: ReadonlyArray<string>): number {
    const { directory, stamps, wallMs } = this.#parts
    let stamp = stamps.next(wallMs())
    for (const name of names) {
      const { answered, failed } = directory.view(sworm, name).claims[0]?.claim.extras?.link ?? NO_FAILURES
      stamp = Math.max(stamp, answered + 1, failed + 1)
    }
    return stamp
  }
}
