/**
 * Ends the registrations that this node holds (PROTOCOL R2, H26): writes a tombstone in place of the claim, and closes
 * the process. A life ends in the store first.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Claim, type EndReason, union } from "../protocol/rules/claims.ts"
import { ADOPTION_ENDED, lapseOf, replacementAt, REPLACING } from "../protocol/rules/ids.ts"
import { hasLife } from "../protocol/rules/lives.ts"
import type { Authority } from "../membership/backend.ts"
import type { Core } from "../node/core.ts"
import { whyTypeIsMissing } from "../node/placement/missingTypes.ts"
import { Method } from "../messaging/requests/table.ts"
import type { HolderAnswer, ToEnd } from "../messaging/requests/messages/registration.ts"
import { isDone } from "../util/done.ts"
import { countProcess } from "../util/effectInternals.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { type CommitOutcome, STORED } from "../process/storage.ts"
import type { ExpiredLease } from "./leases.ts"
import { notifyRegistrars } from "./notifyRegistrars.ts"
import type { Waking } from "../storage/names/waking.ts"
import type { Lives } from "../storage/names/lives.ts"
import { keyOf } from "../util/keyOf.ts"

/** How long the end of a name waits for its process to close. */
export const CLOSE_MS = 2000

/** The claim that a tombstone is limited to. */
export interface EndedClaim {
  readonly claim: Claim | undefined
  /** Whether a transaction has ended its life. */
  readonly isStored: boolean
  /** Whether only this instance has failed, so that other instances may continue. */
  readonly isFailure?: boolean | undefined
  /** Whether the claim is an adoption that another adoption is about to replace. */
  readonly isReplaced?: boolean | undefined
}

export class Ends {
  readonly #core: Core
  readonly #lives: Lives
  readonly #waking: Waking

  constructor(core: Core, lives: Lives, waking: Waking) {
    this.#core = core
    this.#lives = lives
    this.#waking = waking
    const { requests, sections } = core.parts
    requests.answer(Method.unregister, (request) => this.endIfHeld(request))
    requests.answer(
      Method.unregisterAll,
      (requests) => Effect.forEach(requests, (request) => this.endIfHeld(request), { concurrency: "unbounded" })
    )
    requests.answer(
      Method.ended,
      ({ name, section, version }) => Effect.ignore(sections.have(section, version, `unregister "${name}"`))
    )
  }

  /**
   * Whether an end must wait for a host of the sworm. A durable name that ends without a host would come back from its
   * record, except on a strict backend, which stores the end itself.
   */
  lacksHost(sworm: string): boolean {
    return this.#core.parts.authority === undefined && this.#waking.lacksHost(sworm)
  }

  /** Ends a registration whose lease has expired. */
  expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { authority } = this.#core.parts
    if (authority === undefined) return this.#expireAfterSends(sworm, name, lease)
    // A node that is cut off from a strict backend may have missed renewals, so it leaves the state to the next owner.
    return Effect.flatMap(
      Effect.isSuccess(authority.registered(sworm, name)),
      (isStoreReachable) => {
        if (!lease.isExpired()) return Effect.void
        return isStoreReachable ? this.#expireAfterSends(sworm, name, lease) : Effect.sync(lease.startOver)
      }
    )
  }

  #expireAfterSends(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (this.#core.operations.isUnderWay(sworm, name) || this.#endableRegistrations(sworm, name).length === 0) {
        return Effect.void
      }
      const process = this.#core.parts.processes.get(sworm, name)
      // A draining process is already waiting for its sends, and the expired lease is checked again later.
      if (process?.isDraining === true) return Effect.void
      const settled = this.#settleSends(sworm, name)
      if (settled === undefined) return this.#endExpired(sworm, name, lease)
      // The expiry continues immediately, since a call before the next check could make new sends.
      const expireIfStillDue = () =>
        process !== undefined && lease.isExpired() ? this.#expireAfterSends(sworm, name, lease) : Effect.void
      return Effect.flatMap(settled, expireIfStillDue)
    })
  }

  /**
   * Ends a process whose lease has expired. A cached process commits its end first. Its lease starts over if another
   * instance has written, or the database is unavailable.
   */
  #endExpired(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { names, operations, parts: { nowMs, processes } } = this.#core
    const process = processes.get(sworm, name)
    const ownClaim = names.entry(sworm, name)?.claim
    const isStored = process?.snapshots?.storage.hasLife(process) === true
    const end = () =>
      this.#end(sworm, name, "LeaseExpired", { claim: names.entry(sworm, name)?.claim ?? ownClaim, isStored })
    // The process keeps serving meanwhile, so a turn may commit a renewal or a send first.
    const isDue = (): boolean => lease.isExpired() && this.#settleSends(sworm, name) === undefined
    const committed = process?.snapshots?.storage.commitEnd(process, isDue)
    if (committed === undefined) return Effect.asVoid(this.#closeThenEnd(sworm, name, end))
    if (nowMs() - process!.snapshots!.row.otherChangedMs < lease.leaseMs) return Effect.void
    const afterCommit = (outcome: CommitOutcome) =>
      outcome === STORED && processes.get(sworm, name) === process
        ? Effect.asVoid(Effect.flatMapEager(this.#closeBeforeTombstone(process), end))
        : Effect.sync(lease.startOver)
    return operations.run(sworm, name, () => Effect.flatMap(committed, afterCommit)) ?? Effect.void
  }

  /**
   * Ends a process of this node whose registration has ended elsewhere. Other claims stay, since they may belong to the
   * next registration.
   */
  endHere(sworm: string, name: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const ownClaim = this.#core.names.entry(sworm, name)?.claim
      return ownClaim === undefined || this.#core.operations.isUnderWay(sworm, name)
        ? Effect.void
        : Effect.asVoid(this.#endAndAwaitAcceptance(sworm, name, { claim: ownClaim, isStored: hasLife(ownClaim) }))
    })
  }

  /**
   * Writes a tombstone for all known registrations of a name that has ended permanently (H26), or only for the
   * registrations of one claim. Returns the version of the write.
   */
  writeTombstone(sworm: string, name: string, reason: EndReason, ended?: EndedClaim): number {
    const { authority, directory } = this.#core.parts
    const [onlyClaim, isStored] = [ended?.claim, ended?.isStored]
    const view = directory.view(sworm, name)
    const knownIds = onlyClaim?.registrations ?? union(...view.claims.map(({ claim }) => claim.registrations))
    const epoch = onlyClaim === undefined ? view.highestEpoch : Math.max(view.endedEpoch, onlyClaim.epoch)
    // On gossip, another instance may run behind a partition. It may be healthy, and its lease may have been renewed.
    const isLapse = (reason === "LeaseExpired" || ended?.isFailure === true) && authority === undefined &&
      isStored !== true
    // An `unregister` also applies to an instance of an earlier registration that doesn't know yet that it has lapsed.
    const endedIds = isLapse ? knownIds.map(lapseOf) : onlyClaim === undefined ? union(view.lapsed, knownIds) : knownIds
    const registrations = [
      ...ended?.isReplaced === true ? [replacementAt(epoch)] : [],
      ...onlyClaim?.mode === "adopted" && !isLapse && view.lapsed.length > 0 ? [ADOPTION_ENDED] : [],
      ...endedIds
    ]
    return this.#core.names.apply(sworm, name, { _tag: "End", registrations, epoch, reason, isStored })
  }

  /** Waits, for a limited time, until a tombstone of this node is replicated, and its registrar has it. */
  awaitPublished(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = sections.stored(version, `unregister "${name}"`)
    return Effect.ignore(Effect.flatMap(stored, () => notifyRegistrars(this.#core, [[name, { section, version }]])))
  }

  // ---- requests of `unregister`

  /**
   * Handles an `unregister` request: ends the listed registrations if this node holds them. `null` asks for a retry.
   */
  endIfHeld({ name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { operations, parts: { authority, directory, processes } } = this.#core
    const process = processes.get(sworm, name)
    process?.lifecycle.cancelFreeze()
    if (operations.isUnderWay(sworm, name) || this.lacksHost(sworm)) return Exit.succeed(null)
    // Without its lease, this node may not know of a later instance, whose sends the end would drop.
    if (authority?.holds() === false && processes.hosted(sworm)?.names === "durable") return Exit.succeed(null)
    // A strict backend rejects a tombstone from the target of a move until the source has passed the name on.
    if (authority !== undefined && this.#core.names.entry(sworm, name)?.claim?.mode === "prepared") {
      return Exit.succeed(null)
    }
    const heldIds = this.#endableRegistrations(sworm, name)
    if (!heldIds.some((id) => registrations.includes(id))) return Exit.succeed(heldIds.length === 0 ? null : heldIds)
    if (registrations.includes(REPLACING) && this.#core.names.entry(sworm, name)?.claim?.mode === "adopted") {
      const replacedAdoption = this.#core.adopted.get(keyOf(sworm, name))?.end(true)
      if (replacedAdoption !== undefined) return Effect.as(replacedAdoption, null)
    }
    const settled = this.#settleSends(sworm, name)
    if (settled !== undefined) {
      return Effect.flatMap(
        settled,
        (areSettled) => areSettled ? this.endIfHeld({ sworm, name, registrations }) : Exit.succeed(null)
      )
    }
    if (authority !== undefined && directory.isStored(sworm) && process === undefined) {
      return this.#endAsOwner(authority, { sworm, name, registrations })
    }
    const life = this.#lifeOf(sworm, name)
    return life === undefined
      ? this.#endAndAwaitAcceptance(sworm, name)
      : this.#endUnderLock(sworm, name, () => this.#endLife(sworm, name, life))
  }

  /**
   * Runs an end under the name's lock. The end continues if its caller is interrupted, since the caller may be a
   * handler of the closing process.
   */
  #endUnderLock(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const response = Deferred.makeUnsafe<HolderAnswer>()
    const ended = this.#core.operations.run(sworm, name, () => Effect.suspend(end)) ?? Exit.succeed(null)
    this.#core.parts.fork(
      Effect.onExit(ended, (exit) => Deferred.succeed(response, exit._tag === "Success" ? exit.value : "perhaps"))
    )
    return Deferred.await(response)
  }

  #lifeOf(sworm: string, name: string): Claim | undefined {
    const { names, parts: { directory } } = this.#core
    if (!directory.isStored(sworm)) return undefined
    const claim = names.entry(sworm, name)?.claim ?? directory.view(sworm, name).claims[0]?.claim
    return this.#lives.has(sworm, claim) ? claim : undefined
  }

  /**
   * Ends a life in the store, and then on this node. The process's messages wait meanwhile, and are handled if the end
   * fails. If the life was over already, this instance is closed, and the caller looks for the present life.
   */
  readonly #endLife = Effect.fnUntraced({ self: this }, function* (
    this: Ends,
    sworm: string,
    name: string,
    claim: Claim
  ): Effect.fn.Return<HolderAnswer> {
    const process = this.#core.parts.processes.get(sworm, name)
    const isFrozenForEnd = process?.isServing === true && !process.isDraining
    if (isFrozenForEnd) yield* process.lifecycle.freeze("end")
    const isForced = process === undefined && this.#mayForce(sworm, claim)
    const outcome = yield* Effect.orElseSucceed(
      this.#lives.end({ sworm, name }, claim, isForced),
      () => "perhaps" as const
    )
    if (outcome === "perhaps" || outcome === "bound") {
      if (isFrozenForEnd) process.lifecycle.resume()
      process?.snapshots?.commitAgain()
      return outcome === "bound" ? null : outcome
    }
    yield* this.#closeBeforeTombstone(process)
    const version = yield* this.#end(sworm, name, "Unregistered", { claim, isStored: true })
    return outcome === "over" ? null : yield* this.#awaitAcceptance(version)
  })

  /**
   * Drains a process, and returns whether its sends and senders are settled. Returns `undefined` if there are none, or
   * if no node could settle them.
   */
  #settleSends(sworm: string, name: string): Effect.Effect<boolean> | undefined {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process !== undefined) return process.owner.sends?.settle(process)
    const claim = directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends !== true || this.#mayForce(sworm, claim) ? undefined : Exit.succeed(false)
  }

  /**
   * Whether a name may be ended despite its pending sends, because no host has its process type. That needs a record,
   * which reports the forced end, and lets the senders know that an outcome is unknown.
   */
  #mayForce(sworm: string, { spec }: Claim): boolean {
    const { hosts, parts: { directory } } = this.#core
    return directory.isStored(sworm) && whyTypeIsMissing(hosts, sworm, spec?.type) !== undefined
  }

  /**
   * Ends a name that no node runs, as its owner in a strict backend. A name that was woken to be ended is being started
   * at the same time, and a tombstone that races with that start would have an unknown outcome.
   */
  #endAsOwner(authority: Authority, { name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { names } = this.#core
    let hasBegun = false
    const end = Effect.suspend(() => {
      // The check is repeated now that the watch has caught up, since the last holder may have marked pending sends
      // meanwhile.
      hasBegun = this.#endableRegistrations(sworm, name).some((id) => registrations.includes(id)) &&
        this.#settleSends(sworm, name) === undefined
      if (!hasBegun) return Exit.succeed(null)
      const life = this.#lifeOf(sworm, name)
      return life === undefined ? this.#endAndAwaitAcceptance(sworm, name) : this.#endLife(sworm, name, life)
    })
    const endAsOwner = () =>
      Effect.orElseSucceed(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), end),
        (): HolderAnswer => hasBegun ? "perhaps" : null
      )
    return this.#endUnderLock(sworm, name, endAsOwner)
  }

  /**
   * Returns the registrations that this node may end: its own, and as their registrar those of dead holders. A node
   * that tries to take such a registration over finds the tombstone (R3).
   */
  #endableRegistrations(sworm: string, name: string): ReadonlyArray<string> {
    const ownClaim = this.#core.names.entry(sworm, name)?.claim
    if (ownClaim !== undefined) return ownClaim.registrations
    const { directory, members } = this.#core.parts
    const { claims } = directory.view(sworm, name)
    const isOrphan = claims.every(({ claim, section }) => claim.mode === "released" || members.isGone(section))
    return isOrphan ? union(...claims.map(({ claim }) => claim.registrations)) : []
  }

  #end(sworm: string, name: string, reason: EndReason, endedClaim?: EndedClaim): Effect.Effect<number> {
    const core = this.#core
    countProcess()
    const process = core.parts.processes.get(sworm, name)
    if (process !== undefined) core.closings.mark(process)
    const version = this.writeTombstone(sworm, name, reason, endedClaim)
    core.launcher.removeEnded(sworm, name, process)
    // `#closeThenEnd` may have closed the process already.
    const closed = process === undefined || process.status === "closed"
      ? Exit.void
      : core.closings.close(process, "Unregistered")
    // The end waits until the stored state is removed. After that, no restart can restore the state, and no instance
    // behind a network partition can write.
    const removed = Effect.flatMapEager(closed, () => core.closings.awaitHeldWork(sworm, name))
    return Effect.flatMapEager(awaitCloseBriefly(removed), () => Exit.succeed(version))
  }

  /** Ends the name, and waits until an external store has accepted that. */
  #endAndAwaitAcceptance(sworm: string, name: string, endedClaim?: EndedClaim): Effect.Effect<HolderAnswer> {
    const end = () => this.#end(sworm, name, "Unregistered", endedClaim)
    return this.#closeThenEnd(
      sworm,
      name,
      () => Effect.flatMapEager(end(), (version) => this.#awaitAcceptance(version))
    )
  }

  #awaitAcceptance(version: number): Effect.Effect<HolderAnswer> {
    return Effect.mapEager(this.#core.accepted(version), (isAccepted) => isAccepted ? version : "perhaps")
  }

  /** Runs `end` after `#closeBeforeTombstone`, which needs the name's lock. */
  #closeThenEnd(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const { authority, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (authority === undefined || process === undefined) return end()
    return this.#endUnderLock(sworm, name, () => Effect.flatMap(this.#closeBeforeTombstone(process), end))
  }

  /**
   * With an external store, closes the process before its tombstone is written, since the next instance may start as
   * soon as the name is free.
   */
  #closeBeforeTombstone(process: LocalProcess | undefined): Effect.Effect<void> {
    const { closings, parts: { authority } } = this.#core
    return authority === undefined || process === undefined
      ? Exit.void
      : awaitCloseBriefly(closings.close(process, "Unregistered"))
  }
}

/**
 * Waits for a close for at most `CLOSE_MS`. If the close takes longer, the next registration of the name waits for it.
 */
export const awaitCloseBriefly = (closed: Effect.Effect<void>): Effect.Effect<void> =>
  isDone(closed) ? closed : Effect.timeoutOrElse(closed, { duration: CLOSE_MS, orElse: () => Effect.void })
