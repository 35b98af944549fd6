/**
 * Ends the registrations that this node holds (PROTOCOL R2, H26): writes a tombstone in place of the claim, and closes the process.
 * A life ends in the store first.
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
  /** Whether only this copy has failed, so that others may continue. */
  readonly isFailure?: boolean | undefined
  /** Whether it is an adoption that another one is about to replace. */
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
    requests.answer(Method.unregister, (one) => this.endIfHeld(one))
    requests.answer(
      Method.unregisterAll,
      (all) => Effect.forEach(all, (one) => this.endIfHeld(one), { concurrency: "unbounded" })
    )
    requests.answer(
      Method.ended,
      ({ name, section, version }) => Effect.ignore(sections.have(section, version, `unregister "${name}"`))
    )
  }

  /** A durable name that ends without a host would come back from its record. A strict backend keeps the end itself. */
  lacksHost(sworm: string): boolean {
    return this.#core.parts.authority === undefined && this.#waking.lacksHost(sworm)
  }

  /** Ends a registration whose lease has expired. */
  expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { authority } = this.#core.parts
    if (authority === undefined) return this.#expire(sworm, name, lease)
    // a node that is cut off from a strict backend may be missing renewals, and keeps the state for the next owner
    return Effect.flatMap(
      Effect.isSuccess(authority.registered(sworm, name)),
      (isReached) => {
        if (!lease.isExpired()) return Effect.void
        return isReached ? this.#expire(sworm, name, lease) : Effect.sync(lease.startOver)
      }
    )
  }

  #expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (this.#core.operations.isUnderWay(sworm, name) || this.#held(sworm, name).length === 0) return Effect.void
      const process = this.#core.parts.processes.get(sworm, name)
      // the process waits for its sends already, and an expired lease is looked at again
      if (process?.isDraining === true) return Effect.void
      const settled = this.#settleSends(sworm, name)
      if (settled === undefined) return this.#lapse(sworm, name, lease)
      // goes on at once: a call before the next look could make new sends
      const goOn = () => process !== undefined && lease.isExpired() ? this.#expire(sworm, name, lease) : Effect.void
      return Effect.flatMap(settled, goOn)
    })
  }

  /** A cached process commits its end first. Its lease starts over if another copy has written, or the store is away. */
  #lapse(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { names, operations, parts: { nowMs, processes } } = this.#core
    const process = processes.get(sworm, name)
    const own = names.entry(sworm, name)?.claim
    const isStored = process?.snapshots?.storage.hasLife(process) === true
    const end = () =>
      this.#end(sworm, name, "LeaseExpired", { claim: names.entry(sworm, name)?.claim ?? own, isStored })
    // the process goes on serving, and a turn may get its commit in first
    const isDue = (): boolean => lease.isExpired() && this.#settleSends(sworm, name) === undefined
    const committed = process?.snapshots?.storage.commitEnd(process, isDue)
    if (committed === undefined) return Effect.asVoid(this.#endClosed(sworm, name, end))
    if (nowMs() - process!.snapshots!.row.otherChangedMs < lease.leaseMs) return Effect.void
    const afterCommit = (outcome: CommitOutcome) =>
      outcome === STORED && processes.get(sworm, name) === process
        ? Effect.asVoid(Effect.flatMapEager(this.#closeFirst(process), end))
        : Effect.sync(lease.startOver)
    return operations.run(sworm, name, () => Effect.flatMap(committed, afterCommit)) ?? Effect.void
  }

  /** Ends a process of this node whose registration has ended elsewhere. Other claims may be of the next registration. */
  endHere(sworm: string, name: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const own = this.#core.names.entry(sworm, name)?.claim
      return own === undefined || this.#core.operations.isUnderWay(sworm, name)
        ? Effect.void
        : Effect.asVoid(this.#endAccepted(sworm, name, { claim: own, isStored: hasLife(own) }))
    })
  }

  /** Writes a tombstone for all known registrations of a name that has ended for good (H26), or for those of one claim. */
  writeTombstone(sworm: string, name: string, reason: EndReason, ended?: EndedClaim): number {
    const { authority, directory } = this.#core.parts
    const [only, isStored] = [ended?.claim, ended?.isStored]
    const view = directory.view(sworm, name)
    const known = only?.registrations ?? union(...view.claims.map(({ claim }) => claim.registrations))
    const epoch = only === undefined ? view.highestEpoch : Math.max(view.endedEpoch, only.epoch)
    // On gossip, another copy may run behind a partition. It may be healthy, and its lease may have been renewed.
    const isLapse = (reason === "LeaseExpired" || ended?.isFailure === true) && authority === undefined &&
      isStored !== true
    // An `unregister` also holds for a copy of an earlier registration that has yet to learn of its lapse.
    const named = isLapse ? known.map(lapseOf) : only === undefined ? union(view.lapsed, known) : known
    const registrations = [
      ...ended?.isReplaced === true ? [replacementAt(epoch)] : [],
      ...only?.mode === "adopted" && !isLapse && view.lapsed.length > 0 ? [ADOPTION_ENDED] : [],
      ...named
    ]
    return this.#core.names.apply(sworm, name, { _tag: "End", registrations, epoch, reason, isStored })
  }

  /** Waits, for a limited time, until a tombstone of this node is replicated, and its registrar has it. */
  published(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = sections.stored(version, `unregister "${name}"`)
    return Effect.ignore(Effect.flatMap(stored, () => notifyRegistrars(this.#core, [[name, { section, version }]])))
  }

  // ---- requests of `unregister`

  endIfHeld({ name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { operations, parts: { authority, directory, processes } } = this.#core
    const process = processes.get(sworm, name)
    process?.lifecycle.cancelFreeze()
    if (operations.isUnderWay(sworm, name) || this.lacksHost(sworm)) return Exit.succeed(null)
    // without its lease this node may not know of a later copy, whose sends the end would drop
    if (authority?.holds() === false && processes.hosted(sworm)?.names === "durable") return Exit.succeed(null)
    // A strict backend rejects a tombstone from the target of a move until the source has passed the name on.
    if (authority !== undefined && this.#core.names.entry(sworm, name)?.claim?.mode === "prepared") {
      return Exit.succeed(null)
    }
    const held = this.#held(sworm, name)
    if (!held.some((id) => registrations.includes(id))) return Exit.succeed(held.length === 0 ? null : held)
    if (registrations.includes(REPLACING) && this.#core.names.entry(sworm, name)?.claim?.mode === "adopted") {
      const replaced = this.#core.adopted.get(keyOf(sworm, name))?.end(true)
      if (replaced !== undefined) return Effect.as(replaced, null)
    }
    const settled = this.#settleSends(sworm, name)
    if (settled !== undefined) {
      return Effect.flatMap(settled, (is) => is ? this.endIfHeld({ sworm, name, registrations }) : Exit.succeed(null))
    }
    if (authority !== undefined && directory.isStored(sworm) && process === undefined) {
      return this.#endOwned(authority, { sworm, name, registrations })
    }
    const life = this.#lifeOf(sworm, name)
    return life === undefined
      ? this.#endAccepted(sworm, name)
      : this.#locked(sworm, name, () => this.#endLife(sworm, name, life))
  }

  /** Runs an end under the name's lock. It goes on without its caller, which may be a handler of the process that closes. */
  #locked(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const answer = Deferred.makeUnsafe<HolderAnswer>()
    const ended = this.#core.operations.run(sworm, name, () => Effect.suspend(end)) ?? Exit.succeed(null)
    this.#core.parts.fork(
      Effect.onExit(ended, (exit) => Deferred.succeed(answer, exit._tag === "Success" ? exit.value : "perhaps"))
    )
    return Deferred.await(answer)
  }

  #lifeOf(sworm: string, name: string): Claim | undefined {
    const { names, parts: { directory } } = this.#core
    if (!directory.isStored(sworm)) return undefined
    const claim = names.entry(sworm, name)?.claim ?? directory.view(sworm, name).claims[0]?.claim
    return this.#lives.has(sworm, claim) ? claim : undefined
  }

  /**
   * Ends a life in the store, and then here. Its messages wait meanwhile, and are handled if that fails. If the life was over
   * already, this copy goes, and the caller looks for the present one.
   */
  readonly #endLife = Effect.fnUntraced({ self: this }, function* (
    this: Ends,
    sworm: string,
    name: string,
    claim: Claim
  ): Effect.fn.Return<HolderAnswer> {
    const process = this.#core.parts.processes.get(sworm, name)
    const isHeldBack = process?.isServing === true && !process.isDraining
    if (isHeldBack) yield* process.lifecycle.freeze("end")
    const isForced = process === undefined && this.#mayForce(sworm, claim)
    const ending = yield* Effect.orElseSucceed(
      this.#lives.end({ sworm, name }, claim, isForced),
      () => "perhaps" as const
    )
    if (ending === "perhaps" || ending === "bound") {
      if (isHeldBack) process.lifecycle.resume()
      process?.snapshots?.commitAgain()
      return ending === "bound" ? null : ending
    }
    yield* this.#closeFirst(process)
    const version = yield* this.#end(sworm, name, "Unregistered", { claim, isStored: true })
    return ending === "over" ? null : yield* this.#accepted(version)
  })

  /** Returns whether the sends and senders of a name are settled by now; `undefined` if it has none, or nobody could. */
  #settleSends(sworm: string, name: string): Effect.Effect<boolean> | undefined {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process !== undefined) return process.owner.sends?.settle(process)
    const claim = directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends !== true || this.#mayForce(sworm, claim) ? undefined : Exit.succeed(false)
  }

  /** Only the record of a name reports an end by force, and lets its senders know that an outcome is unknown. */
  #mayForce(sworm: string, { spec }: Claim): boolean {
    const { hosts, parts: { directory } } = this.#core
    return directory.isStored(sworm) && whyTypeIsMissing(hosts, sworm, spec?.type) !== undefined
  }

  /**
   * Ends a name that no node runs, as its owner in a strict backend. A name that was woken to be ended is being started at the
   * same time, and a tombstone that races with that start would have an unknown outcome.
   */
  #endOwned(authority: Authority, { name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { names } = this.#core
    let isBegun = false
    const end = Effect.suspend(() => {
      // the watch has caught up by now: the last holder may have set the mark of sends since this node looked
      isBegun = this.#held(sworm, name).some((id) => registrations.includes(id)) &&
        this.#settleSends(sworm, name) === undefined
      if (!isBegun) return Exit.succeed(null)
      const life = this.#lifeOf(sworm, name)
      return life === undefined ? this.#endAccepted(sworm, name) : this.#endLife(sworm, name, life)
    })
    const owned = () =>
      Effect.orElseSucceed(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), end),
        (): HolderAnswer => isBegun ? "perhaps" : null
      )
    return this.#locked(sworm, name, owned)
  }

  /**
   * Registrations that this node may end: its own, and as their registrar those of dead holders. A node that takes these
   * over finds the tombstone (R3).
   */
  #held(sworm: string, name: string): ReadonlyArray<string> {
    const own = this.#core.names.entry(sworm, name)?.claim
    if (own !== undefined) return own.registrations
    const { directory, members } = this.#core.parts
    const { claims } = directory.view(sworm, name)
    const isOrphan = claims.every(({ claim, section }) => claim.mode === "released" || members.isGone(section))
    return isOrphan ? union(...claims.map(({ claim }) => claim.registrations)) : []
  }

  #end(sworm: string, name: string, reason: EndReason, only?: EndedClaim): Effect.Effect<number> {
    const core = this.#core
    countProcess()
    const process = core.parts.processes.get(sworm, name)
    if (process !== undefined) core.closings.mark(process)
    const version = this.writeTombstone(sworm, name, reason, only)
    core.launcher.removeEnded(sworm, name, process)
    // `#endClosed` may have closed it already
    const closed = process === undefined || process.status === "closed"
      ? Exit.void
      : core.closings.close(process, "Unregistered")
    // once its stored state is removed, no restart brings that back and no copy behind a partition can write
    const removed = Effect.flatMapEager(closed, () => core.closings.awaitHeldWork(sworm, name))
    return Effect.flatMapEager(briefly(removed), () => Exit.succeed(version))
  }

  /** Ends the name, and waits until an external store has accepted that. */
  #endAccepted(sworm: string, name: string, only?: EndedClaim): Effect.Effect<HolderAnswer> {
    const end = () => this.#end(sworm, name, "Unregistered", only)
    return this.#endClosed(sworm, name, () => Effect.flatMapEager(end(), (version) => this.#accepted(version)))
  }

  #accepted(version: number): Effect.Effect<HolderAnswer> {
    return Effect.mapEager(this.#core.accepted(version), (is) => is ? version : "perhaps")
  }

  /** Runs `end` after `#closeFirst`, which needs the name's lock. */
  #endClosed(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const { authority, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (authority === undefined || process === undefined) return end()
    return this.#locked(sworm, name, () => Effect.flatMap(this.#closeFirst(process), end))
  }

  /** With an external store, closes the process before its tombstone: the next copy may start as soon as the name is free. */
  #closeFirst(process: LocalProcess | undefined): Effect.Effect<void> {
    const { closings, parts: { authority } } = this.#core
    return authority === undefined || process === undefined
      ? Exit.void
      : briefly(closings.close(process, "Unregistered"))
  }
}

/** Waits for a close, but not for longer than a caller would: the next registration of the name waits for the rest. */
export const briefly = (closed: Effect.Effect<void>): Effect.Effect<void> =>
  isDone(closed) ? closed : Effect.timeoutOrElse(closed, { duration: CLOSE_MS, orElse: () => Effect.void })
