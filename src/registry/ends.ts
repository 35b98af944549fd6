/**
 * Deletes the processes that this node runs (rule R2 and failure history H26 in protocol.md): writes a tombstone in place of the
 * registry entry (the claim), and closes the process. A process whose registration is stored by transactions (a _life_)
 * is deleted in the store first.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Claim, type EndReason, union } from "../protocol/rules/claims.ts"
import {
  ADOPTION_ENDED_MARKER,
  replacementMarkerAtEpoch,
  REPLACING_MARKER,
  toLapseMarker
} from "../protocol/rules/ids.ts"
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

/** How long the deletion of a process waits for the process to close. */
export const CLOSE_MS = 2000

/**
 * Limits a tombstone to the registrations of one registry entry (claim), instead of all known registrations of the
 * name.
 */
export interface TombstoneScope {
  readonly claim: Claim | undefined
  /** Whether a transaction has already deleted the process in the store. */
  readonly isStored: boolean
  /** Whether only this instance has failed, so that other instances may continue. */
  readonly isFailure?: boolean | undefined
  /** Whether the registry entry belongs to an adopted process that another `adopt` is about to replace. */
  readonly isReplaced?: boolean | undefined
}

/** Deletes this node's processes when they are unregistered, or when their leases expire. */
export class Ends {
  readonly #core: Core
  readonly #lives: Lives
  readonly #waking: Waking

  constructor(core: Core, lives: Lives, waking: Waking) {
    this.#core = core
    this.#lives = lives
    this.#waking = waking
    const { requests, sections } = core.parts
    requests.answer(Method.unregister, (request) => this.deleteIfHeld(request))
    requests.answer(
      Method.unregisterAll,
      (requests) => Effect.forEach(requests, (request) => this.deleteIfHeld(request), { concurrency: "unbounded" })
    )
    requests.answer(
      Method.ended,
      ({ name, section, version }) => Effect.ignore(sections.have(section, version, `unregister "${name}"`))
    )
  }

  /**
   * Whether a deletion must wait until a node hosts the sworm. Only hosts can write to the name store, from which a
   * deleted process would otherwise come back. A strict backend needs no host, since it stores the deletion itself.
   */
  lacksHost(sworm: string): boolean {
    return this.#core.parts.authority === undefined && this.#waking.lacksHost(sworm)
  }

  /** Deletes a process whose lease has expired. */
  expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { authority } = this.#core.parts
    if (authority === undefined) return this.#expireAfterSends(sworm, name, lease)
    // The process is deleted only if the strict backend is reachable. A node that is cut off may have missed renewals,
    // so it restarts the lease, and leaves the state to the next owner.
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
      if (
        this.#core.operations.hasOperationInProgress(sworm, name) ||
        this.#deletableRegistrations(sworm, name).length === 0
      ) {
        return Effect.void
      }
      const process = this.#core.parts.processes.get(sworm, name)
      // A draining process is already waiting for its sends, and the expired lease is checked again later.
      if (process?.isDraining === true) return Effect.void
      const sendsFinished = this.#finishSends(sworm, name)
      if (sendsFinished === undefined) return this.#deleteExpired(sworm, name, lease)
      // The expiry continues as soon as the sends are finished, since a call before the next periodic check could make
      // new sends.
      const expireIfStillDue = () =>
        process !== undefined && lease.isExpired() ? this.#expireAfterSends(sworm, name, lease) : Effect.void
      return Effect.flatMap(sendsFinished, expireIfStillDue)
    })
  }

  /**
   * Deletes a process whose lease has expired. If the process's row in the snapshot store is the source of truth, the
   * deletion is committed there first. The lease starts over instead if another instance has written, or if the
   * database is unavailable.
   */
  #deleteExpired(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { names, operations, parts: { nowMs, processes } } = this.#core
    const process = processes.get(sworm, name)
    const ownClaim = names.entry(sworm, name)?.claim
    const isStored = process?.snapshots?.storage.hasLife(process) === true
    const end = () =>
      this.#deleteProcess(sworm, name, "LeaseExpired", { claim: names.entry(sworm, name)?.claim ?? ownClaim, isStored })
    // The conditions are checked again at the time of the commit. The process keeps serving until then, so a turn may
    // commit a renewal or a send first.
    const isDue = (): boolean => lease.isExpired() && this.#finishSends(sworm, name) === undefined
    const committed = process?.snapshots?.storage.commitEnd(process, isDue)
    if (committed === undefined) return Effect.asVoid(this.#closeThenDelete(sworm, name, end))
    if (nowMs() - process!.snapshots!.row.otherChangedMs < lease.leaseMs) return Effect.void
    const afterCommit = (outcome: CommitOutcome) =>
      outcome === STORED && processes.get(sworm, name) === process
        ? Effect.asVoid(Effect.flatMapEager(this.#closeBeforeTombstone(process), end))
        : Effect.sync(lease.startOver)
    return operations.run(sworm, name, () => Effect.flatMap(committed, afterCommit)) ?? Effect.void
  }

  /**
   * Removes this node's instance of a process that was deleted elsewhere. The registry entries of other nodes stay,
   * since they may belong to a new process with the same name.
   */
  removeLocalInstance(sworm: string, name: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const ownClaim = this.#core.names.entry(sworm, name)?.claim
      return ownClaim === undefined || this.#core.operations.hasOperationInProgress(sworm, name)
        ? Effect.void
        : Effect.asVoid(this.#deleteAndAwaitAcceptance(sworm, name, { claim: ownClaim, isStored: hasLife(ownClaim) }))
    })
  }

  /**
   * Writes a tombstone for all known registrations of a name whose process is deleted (failure history H26 in protocol.md). With
   * `ended`, the tombstone covers only the registrations of that one registry entry. Returns the version of the write.
   */
  writeTombstone(sworm: string, name: string, reason: EndReason, ended?: TombstoneScope): number {
    const { authority, directory } = this.#core.parts
    const [onlyClaim, isStored] = [ended?.claim, ended?.isStored]
    const view = directory.view(sworm, name)
    const knownIds = onlyClaim?.registrations ?? union(...view.claims.map(({ claim }) => claim.registrations))
    const epoch = onlyClaim === undefined ? view.highestEpoch : Math.max(view.endedEpoch, onlyClaim.epoch)
    // On the gossip backend, an expired lease or a failure applies only to this instance. Another instance behind a
    // network partition may be healthy, and its lease may have been renewed.
    const appliesOnlyToThisInstance = (reason === "LeaseExpired" || ended?.isFailure === true) &&
      authority === undefined &&
      isStored !== true
    // An `unregister` also covers the earlier registrations that have expired or failed on one node, since an instance
    // of such a registration may still be running elsewhere.
    const endedIds = appliesOnlyToThisInstance
      ? knownIds.map(toLapseMarker)
      : onlyClaim === undefined
      ? union(view.lapsed, knownIds)
      : knownIds
    const registrations = [
      ...ended?.isReplaced === true ? [replacementMarkerAtEpoch(epoch)] : [],
      ...onlyClaim?.mode === "adopted" && !appliesOnlyToThisInstance && view.lapsed.length > 0
        ? [ADOPTION_ENDED_MARKER]
        : [],
      ...endedIds
    ]
    return this.#core.names.apply(sworm, name, { _tag: "End", registrations, epoch, reason, isStored })
  }

  /**
   * Waits, for a limited time, until a tombstone of this node is replicated, and has reached the node that handles the
   * name's registrations.
   */
  awaitPublished(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = sections.stored(version, `unregister "${name}"`)
    return Effect.ignore(Effect.flatMap(stored, () => notifyRegistrars(this.#core, [[name, { section, version }]])))
  }

  // ---- requests of `unregister`

  /**
   * Handles an `unregister` request: deletes the process if this node holds one of the listed registrations. The
   * response `null` asks for a retry.
   */
  deleteIfHeld({ name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { operations, parts: { authority, directory, processes } } = this.#core
    const process = processes.get(sworm, name)
    process?.lifecycle.cancelFreeze()
    if (operations.hasOperationInProgress(sworm, name) || this.lacksHost(sworm)) return Exit.succeed(null)
    // The caller has to retry while this node has no lease in the strict backend. Another node may have started a later
    // instance of the durable process, and deleting the process would drop that instance's pending sends.
    if (authority?.holds() === false && processes.hosted(sworm)?.names === "durable") return Exit.succeed(null)
    // The caller has to retry while the process is moving here, since a strict backend rejects this node's tombstone
    // until the previous node has passed the name on.
    if (authority !== undefined && this.#core.names.entry(sworm, name)?.claim?.mode === "prepared") {
      return Exit.succeed(null)
    }
    const heldIds = this.#deletableRegistrations(sworm, name)
    if (!heldIds.some((id) => registrations.includes(id))) return Exit.succeed(heldIds.length === 0 ? null : heldIds)
    if (registrations.includes(REPLACING_MARKER) && this.#core.names.entry(sworm, name)?.claim?.mode === "adopted") {
      const replacedAdoption = this.#core.adopted.get(keyOf(sworm, name))?.end(true)
      if (replacedAdoption !== undefined) return Effect.as(replacedAdoption, null)
    }
    const sendsFinished = this.#finishSends(sworm, name)
    if (sendsFinished !== undefined) {
      return Effect.flatMap(
        sendsFinished,
        (areSendsFinished) => areSendsFinished ? this.deleteIfHeld({ sworm, name, registrations }) : Exit.succeed(null)
      )
    }
    if (authority !== undefined && directory.isStored(sworm) && process === undefined) {
      return this.#deleteAsOwner(authority, { sworm, name, registrations })
    }
    const transactionalClaim = this.#transactionalClaimOf(sworm, name)
    return transactionalClaim === undefined
      ? this.#deleteAndAwaitAcceptance(sworm, name)
      : this.#deleteUnderLock(sworm, name, () => this.#deleteInStoreFirst(sworm, name, transactionalClaim))
  }

  /**
   * Runs a deletion while the name is locked. The deletion continues if its caller is interrupted, since the caller may
   * be a handler of the closing process.
   */
  #deleteUnderLock(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const response = Deferred.makeUnsafe<HolderAnswer>()
    const ended = this.#core.operations.run(sworm, name, () => Effect.suspend(end)) ?? Exit.succeed(null)
    this.#core.parts.fork(
      Effect.onExit(ended, (exit) => Deferred.succeed(response, exit._tag === "Success" ? exit.value : "perhaps"))
    )
    return Deferred.await(response)
  }

  #transactionalClaimOf(sworm: string, name: string): Claim | undefined {
    const { names, parts: { directory } } = this.#core
    if (!directory.isStored(sworm)) return undefined
    const claim = names.entry(sworm, name)?.claim ?? directory.view(sworm, name).claims[0]?.claim
    return this.#lives.has(sworm, claim) ? claim : undefined
  }

  /**
   * Deletes a process in the store by a transaction, and then on this node. The process's messages wait meanwhile, and
   * are handled if the deletion fails. If the process was deleted already, this instance is closed, and the caller
   * retries, since the name may have been registered again.
   */
  readonly #deleteInStoreFirst = Effect.fnUntraced({ self: this }, function* (
    this: Ends,
    sworm: string,
    name: string,
    claim: Claim
  ): Effect.fn.Return<HolderAnswer> {
    const process = this.#core.parts.processes.get(sworm, name)
    const isFrozenForDeletion = process?.isServing === true && !process.isDraining
    if (isFrozenForDeletion) yield* process.lifecycle.freeze("end")
    const isForced = process === undefined && this.#mayDeleteDespiteSends(sworm, claim)
    const outcome = yield* Effect.orElseSucceed(
      this.#lives.end({ sworm, name }, claim, isForced),
      () => "perhaps" as const
    )
    if (outcome === "perhaps" || outcome === "bound") {
      if (isFrozenForDeletion) process.lifecycle.resume()
      process?.snapshots?.commitAgain()
      return outcome === "bound" ? null : outcome
    }
    yield* this.#closeBeforeTombstone(process)
    const version = yield* this.#deleteProcess(sworm, name, "Unregistered", { claim, isStored: true })
    return outcome === "over" ? null : yield* this.#awaitAcceptance(version)
  })

  /**
   * Lets a process finish its pending sends and its exchanges with senders, and returns whether that has succeeded.
   * Returns `undefined` if there is nothing to finish, or if no node could finish it.
   */
  #finishSends(sworm: string, name: string): Effect.Effect<boolean> | undefined {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process !== undefined) return process.owner.sends?.settle(process)
    const claim = directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends !== true || this.#mayDeleteDespiteSends(sworm, claim)
      ? undefined
      : Exit.succeed(false)
  }

  /**
   * Whether a process may be deleted despite its pending sends, because no host has its process type. That requires
   * durable names, since the name store records the forced deletion, which tells the senders that an outcome is
   * unknown.
   */
  #mayDeleteDespiteSends(sworm: string, { spec }: Claim): boolean {
    const { hosts, parts: { directory } } = this.#core
    return directory.isStored(sworm) && whyTypeIsMissing(hosts, sworm, spec?.type) !== undefined
  }

  /**
   * Deletes a process that no node runs, after acquiring its name in the strict backend. A sleeping process that was
   * woken for its deletion is being started at the same time, and a tombstone that races with that start would have an
   * unknown outcome.
   */
  #deleteAsOwner(authority: Authority, { name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { names } = this.#core
    let hasBegun = false
    const end = Effect.suspend(() => {
      // The conditions are checked again now that this node has caught up with the store, since the process's previous
      // node may have recorded pending sends meanwhile.
      hasBegun = this.#deletableRegistrations(sworm, name).some((id) => registrations.includes(id)) &&
        this.#finishSends(sworm, name) === undefined
      if (!hasBegun) return Exit.succeed(null)
      const transactionalClaim = this.#transactionalClaimOf(sworm, name)
      return transactionalClaim === undefined
        ? this.#deleteAndAwaitAcceptance(sworm, name)
        : this.#deleteInStoreFirst(sworm, name, transactionalClaim)
    })
    const deleteAsOwner = () =>
      Effect.orElseSucceed(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), end),
        (): HolderAnswer => hasBegun ? "perhaps" : null
      )
    return this.#deleteUnderLock(sworm, name, deleteAsOwner)
  }

  /**
   * Returns the registrations of a name that this node may delete: its own, or else those that no living node holds. A
   * node that tries to take such a process over finds the tombstone (rule R3 in protocol.md).
   */
  #deletableRegistrations(sworm: string, name: string): ReadonlyArray<string> {
    const ownClaim = this.#core.names.entry(sworm, name)?.claim
    if (ownClaim !== undefined) return ownClaim.registrations
    const { directory, members } = this.#core.parts
    const { claims } = directory.view(sworm, name)
    const isOrphan = claims.every(({ claim, section }) => claim.mode === "released" || members.isGone(section))
    return isOrphan ? union(...claims.map(({ claim }) => claim.registrations)) : []
  }

  #deleteProcess(sworm: string, name: string, reason: EndReason, endedClaim?: TombstoneScope): Effect.Effect<number> {
    const core = this.#core
    countProcess()
    const process = core.parts.processes.get(sworm, name)
    if (process !== undefined) core.closings.mark(process)
    const version = this.writeTombstone(sworm, name, reason, endedClaim)
    core.launcher.removeEnded(sworm, name, process)
    // `#closeThenDelete` may have closed the process already.
    const closed = process === undefined || process.status === "closed"
      ? Exit.void
      : core.closings.close(process, "Unregistered")
    // The deletion waits until the stored state is removed. After that, no restart can restore the state, and no
    // instance behind a network partition can write.
    const removed = Effect.flatMapEager(closed, () => core.closings.awaitHeldWork(sworm, name))
    return Effect.flatMapEager(awaitCloseBriefly(removed), () => Exit.succeed(version))
  }

  /** Deletes the process, and waits until an external store has accepted the tombstone. */
  #deleteAndAwaitAcceptance(sworm: string, name: string, endedClaim?: TombstoneScope): Effect.Effect<HolderAnswer> {
    const end = () => this.#deleteProcess(sworm, name, "Unregistered", endedClaim)
    return this.#closeThenDelete(
      sworm,
      name,
      () => Effect.flatMapEager(end(), (version) => this.#awaitAcceptance(version))
    )
  }

  #awaitAcceptance(version: number): Effect.Effect<HolderAnswer> {
    return Effect.mapEager(this.#core.accepted(version), (isAccepted) => isAccepted ? version : "perhaps")
  }

  /** Runs the deletion `end`. With an external store, the name is locked and the process is closed first. */
  #closeThenDelete(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const { authority, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (authority === undefined || process === undefined) return end()
    return this.#deleteUnderLock(sworm, name, () => Effect.flatMap(this.#closeBeforeTombstone(process), end))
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
 * Waits at most `CLOSE_MS` for a process to close. If closing takes longer, the next registration of the name waits for
 * it.
 */
export const awaitCloseBriefly = (closed: Effect.Effect<void>): Effect.Effect<void> =>
  isDone(closed) ? closed : Effect.timeoutOrElse(closed, { duration: CLOSE_MS, orElse: () => Effect.void })
