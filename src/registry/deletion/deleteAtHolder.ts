/**
 * A deletion (rule R2 in protocol.md), as the holder of the process runs it for `unregister` or an expired lease.
 * `DeletionBackend` has what the kind of backend adds to the steps.
 *
 * 1. Ask: the caller finds the holder, and repeats its request until there is an outcome (`askHolder.ts`).
 * 2. Admit: the holder checks that it has one of the requested registrations, and may decide on the name now.
 * 3. Finish sends: the process settles its pending sends, and its exchanges with senders.
 * 4. Store: a durable process is frozen, and a transaction deletes it in the store (`Kind.end`).
 * 5. Remove: the instance closes, and a tombstone replaces its claim (`removeInstance.ts`).
 * 6. Confirm: the holder responds once the backend has accepted the tombstone. The caller then waits for the name's
 *    registrar.
 *
 * - The holder has other registrations in step 2: it responds with their ids, and the caller asks again for those.
 * - Another check fails in step 2, or the sends take long in step 3: the process continues, and the caller retries.
 * - The transaction fails in step 4: the process resumes, and learns the outcome from its next commit.
 * - The instance doesn't close in time in step 5: the deletion continues, and the name's next registration waits.
 * - The backend doesn't confirm, or the response is lost: on gossip, the caller takes a tombstone for its success. On a
 *   strict backend, it reports an unknown outcome.
 *
 * An expired lease begins at step 3, doesn't freeze its process, and starts over if step 4 fails. `self.stop` and crashes
 * have their own steps 3 and 4 (`process/lifecycle/selfDeletion.ts`), and join at step 5. Other callers learn of a deletion
 * that is under way through `askIfBegun.ts` and `confirmLiving.ts`.
 */
import { Deferred, Effect, Exit } from "effect"
import type { Kinds, StoredEnd } from "../../kinds/kind.ts"
import type { HolderResponse, UnregisterRequest } from "../../messaging/requests/messages/registration.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { whyTypeIsMissing } from "../../node/placement/missingTypes.ts"
import { type CommitOutcome, STORED } from "../../process/state/storage.ts"
import { type Claim, union } from "../../protocol/rules/claims.ts"
import { REPLACING_MARKER } from "../../protocol/rules/ids.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Settlement } from "../../process/owner.ts"
import type { ExpiredLease } from "../leases.ts"
import type { AsOwner, DeletionBackend } from "./deletionBackend.ts"
import type { DeletionSequence, TombstoneScope } from "./removeInstance.ts"

/** Deletes this node's processes when they are unregistered, or when their leases expire. */
export class Deletions {
  readonly #core: Core
  readonly #sequence: DeletionSequence
  readonly #kinds: Kinds
  /** The count of refunds of each process at the expiry of its lease. A later refund starts the lease over. */
  readonly #refundsAtExpiry = new WeakMap<LocalProcess, number>()
  readonly #backend: DeletionBackend

  constructor(core: Core, backend: DeletionBackend, sequence: DeletionSequence, kinds: Kinds) {
    this.#core = core
    this.#sequence = sequence
    this.#kinds = kinds
    this.#backend = backend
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

  /** Deletes a process whose lease has expired. */
  expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    return this.#backend.confirmExpiry(sworm, name, lease, () => this.#expireAfterSends(sworm, name, lease))
  }

  #expireAfterSends(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (
        this.#core.nameLocks.isLocked(sworm, name) ||
        this.#deletableRegistrations(sworm, name).length === 0
      ) {
        return Effect.void
      }
      const process = this.#core.parts.processes.get(sworm, name)
      // A draining process is already waiting for its sends, and the expired lease is checked again later.
      if (process?.isDraining === true) return Effect.void
      const countRefunds = (expired: LocalProcess): number => expired.owner.sends?.countRefunds(expired) ?? 0
      const knownRefunds = process && this.#refundsAtExpiry.getOrInsertComputed(process, countRefunds)
      const sendsFinished = this.#finishSends(sworm, name, knownRefunds)
      if (sendsFinished === undefined) return this.#deleteExpired(sworm, name, lease)
      // The expiry continues as soon as the sends are finished, since a call before the next periodic check could make
      // new sends.
      const expireIfStillDue = (settlement: Settlement): Effect.Effect<void> => {
        if (settlement === "refunded") {
          this.#refundsAtExpiry.delete(process!)
          return Effect.sync(lease.startOver)
        }
        return process !== undefined && lease.isExpired() ? this.#expireAfterSends(sworm, name, lease) : Effect.void
      }
      return Effect.flatMap(sendsFinished, expireIfStillDue)
    })
  }

  /**
   * Deletes a process whose lease has expired. The deletion of a durable process is first committed to its row.
   * The lease starts over instead if another instance has written, or if the database is unavailable.
   */
  #deleteExpired(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { names, nameLocks, parts: { processes } } = this.#core
    const process = processes.get(sworm, name)
    const ownClaim = names.entry(sworm, name)?.claim
    const storedEnd = this.#kinds.ofSworm(sworm).end
    const end = () =>
      this.#sequence.deleteAndWait(sworm, name, "LeaseExpired", {
        claim: names.entry(sworm, name)?.claim ?? ownClaim,
        isStored: storedEnd !== undefined
      })
    // The conditions are checked again at the time of the commit. The process keeps serving until then, so a turn may
    // commit a renewal or a send first.
    const isDue = (): boolean => lease.isExpired() && this.#finishSends(sworm, name) === undefined
    if (storedEnd === undefined) return Effect.asVoid(this.#closeThenDelete(sworm, name, end))
    const committed = process && storedEnd.expire(process, lease.leaseMs, isDue)
    if (committed === undefined) return Effect.void
    const afterCommit = (outcome: CommitOutcome) =>
      outcome === STORED && processes.get(sworm, name) === process
        ? Effect.asVoid(Effect.flatMapEager(this.#sequence.closeFirst(process), end))
        : Effect.sync(lease.startOver)
    return nameLocks.run(sworm, name, () => Effect.flatMap(committed, afterCommit)) ?? Effect.void
  }

  /**
   * Removes this node's instance of a process that the store shows as deleted. The claims of other nodes stay, since
   * they may belong to a new process with the same name.
   */
  removeLocalInstance(sworm: string, name: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const ownClaim = this.#core.names.entry(sworm, name)?.claim
      return ownClaim === undefined || this.#core.nameLocks.isLocked(sworm, name) ? Effect.void : Effect.asVoid(
        this.#deleteAndAwaitAcceptance(sworm, name, { claim: ownClaim, isStored: true })
      )
    })
  }

  // ---- requests of `unregister`

  /**
   * Handles an `unregister` request: deletes the process if this node holds one of the listed registrations. The
   * response `null` asks for a retry.
   */
  deleteIfHeld(request: UnregisterRequest): Effect.Effect<HolderResponse> {
    const { name, refunds, registrations, sworm } = request
    const { nameLocks, parts: { processes } } = this.#core
    const { asOwner, mayDecide } = this.#backend
    const process = processes.get(sworm, name)
    process?.lifecycle.cancelFreeze()
    if (nameLocks.isLocked(sworm, name) || !mayDecide(sworm, name)) return Exit.succeed(null)
    const heldIds = this.#deletableRegistrations(sworm, name)
    if (!heldIds.some((id) => registrations.includes(id))) return Exit.succeed(heldIds.length === 0 ? null : heldIds)
    if (registrations.includes(REPLACING_MARKER) && this.#core.names.entry(sworm, name)?.claim?.mode === "adopted") {
      const replacedAdoption = this.#core.adopted.get(keyOf(sworm, name))?.end(true)
      if (replacedAdoption !== undefined) return Effect.as(replacedAdoption, null)
    }
    const sends = process?.owner.sends
    if (refunds === undefined && sends?.isBound(process!) === true) {
      return Exit.succeed({ refunds: sends.countRefunds(process!) })
    }
    const sendsFinished = this.#finishSends(sworm, name, refunds)
    if (sendsFinished !== undefined) {
      return Effect.flatMap(
        sendsFinished,
        (settlement) => settlement === true ? this.deleteIfHeld(request) : Exit.succeed(settlement || null)
      )
    }
    const storedEnd = this.#kinds.ofSworm(sworm).end
    // A node that has stopped hosting the sworm can't delete a durable process, so the caller has to ask a host.
    if (storedEnd === undefined) {
      return isTransactional({ registrations: heldIds })
        ? Exit.succeed(null)
        : this.#deleteAndAwaitAcceptance(sworm, name)
    }
    if (asOwner !== undefined && process === undefined) {
      return this.#deleteAsOwner(asOwner, storedEnd, { sworm, name, registrations })
    }
    return this.#deleteUnderLock(sworm, name, () => this.#deleteInStoreFirst(storedEnd, sworm, name))
  }

  /**
   * Runs a deletion while the name is locked. The deletion continues if its caller is interrupted, since the caller may
   * be a handler of the closing process.
   */
  #deleteUnderLock(
    sworm: string,
    name: string,
    end: () => Effect.Effect<HolderResponse>
  ): Effect.Effect<HolderResponse> {
    const response = Deferred.makeUnsafe<HolderResponse>()
    const ended = this.#core.nameLocks.run(sworm, name, () => Effect.suspend(end)) ?? Exit.succeed(null)
    this.#core.parts.fork(
      Effect.onExit(ended, (exit) => Deferred.succeed(response, exit._tag === "Success" ? exit.value : "perhaps"))
    )
    return Deferred.await(response)
  }

  /**
   * Deletes a process in the store by a transaction, and then on this node. The process's messages wait meanwhile, and
   * are handled if the deletion fails. If the process was deleted already, this instance is closed, and the caller
   * retries, since the name may have been registered again.
   */
  readonly #deleteInStoreFirst = Effect.fnUntraced({ self: this }, function* (
    this: Deletions,
    storedEnd: StoredEnd,
    sworm: string,
    name: string
  ): Effect.fn.Return<HolderResponse> {
    const { names, parts: { directory, processes } } = this.#core
    const claim = names.entry(sworm, name)?.claim ?? directory.view(sworm, name).claims[0]?.claim
    if (claim === undefined) return null
    const process = processes.get(sworm, name)
    const isFrozenForDeletion = process?.isServing === true && !process.isDraining
    if (isFrozenForDeletion) yield* process.lifecycle.freeze("end")
    const isForced = process === undefined && this.#mayDeleteDespiteSends(sworm, claim)
    const outcome = yield* Effect.orElseSucceed(
      storedEnd.delete(sworm, name, claim, isForced),
      () => "perhaps" as const
    )
    if (outcome === "perhaps" || outcome === "bound") {
      if (isFrozenForDeletion) process.lifecycle.resume()
      process?.snapshots?.commitAgain()
      return outcome === "bound" ? null : outcome
    }
    yield* this.#sequence.closeFirst(process)
    const version = yield* this.#sequence.deleteAndWait(sworm, name, "Unregistered", { claim, isStored: true })
    return outcome === "over" ? null : yield* this.#awaitAcceptance(version)
  })

  /**
   * Lets a process finish its pending sends and its exchanges with senders, and returns whether that has succeeded.
   * Returns `undefined` if there is nothing to finish, or if no node could finish it.
   */
  #finishSends(sworm: string, name: string, knownRefunds = Infinity): Effect.Effect<Settlement> | undefined {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process !== undefined) return process.owner.sends?.settle(process, knownRefunds)
    const claim = directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends !== true || this.#mayDeleteDespiteSends(sworm, claim)
      ? undefined
      : Exit.succeed(false)
  }

  /**
   * Whether a process may be deleted despite its pending sends, because no host has its process type. The name's record
   * notes the forced deletion, which tells the senders that an outcome is unknown.
   */
  #mayDeleteDespiteSends(sworm: string, { spec }: Claim): boolean {
    return whyTypeIsMissing(this.#core.hosts, sworm, spec?.type) !== undefined
  }

  /** Deletes a process that no node runs, after acquiring its name. */
  #deleteAsOwner(
    asOwner: AsOwner,
    storedEnd: StoredEnd,
    { name, registrations, sworm }: UnregisterRequest
  ): Effect.Effect<HolderResponse> {
    let hasBegun = false
    const end = Effect.suspend(() => {
      // The conditions are checked again now that this node has caught up with the store, since the process's previous
      // node may have recorded pending sends meanwhile.
      hasBegun = this.#deletableRegistrations(sworm, name).some((id) => registrations.includes(id)) &&
        this.#finishSends(sworm, name) === undefined
      return hasBegun ? this.#deleteInStoreFirst(storedEnd, sworm, name) : Exit.succeed(null)
    })
    const deleteAsOwner = () =>
      Effect.orElseSucceed(
        asOwner(sworm, name, end),
        (): HolderResponse => hasBegun ? "perhaps" : null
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

  /** Deletes the process, and waits until an external store has accepted the tombstone. */
  #deleteAndAwaitAcceptance(sworm: string, name: string, endedClaim?: TombstoneScope): Effect.Effect<HolderResponse> {
    const end = () => this.#sequence.deleteAndWait(sworm, name, "Unregistered", endedClaim)
    return this.#closeThenDelete(
      sworm,
      name,
      () => Effect.flatMapEager(end(), (version) => this.#awaitAcceptance(version))
    )
  }

  #awaitAcceptance(version: number): Effect.Effect<HolderResponse> {
    return Effect.mapEager(this.#core.accepted(version), (isAccepted) => isAccepted ? version : "perhaps")
  }

  /** Runs the deletion `end`. If the instance has to close first, the name is locked meanwhile. */
  #closeThenDelete(
    sworm: string,
    name: string,
    end: () => Effect.Effect<HolderResponse>
  ): Effect.Effect<HolderResponse> {
    const process = this.#core.parts.processes.get(sworm, name)
    if (!this.#backend.closesFirst || process === undefined) return end()
    return this.#deleteUnderLock(sworm, name, () => Effect.flatMap(this.#sequence.closeFirst(process), end))
  }
}
