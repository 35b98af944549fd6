/**
 * A node's session in the store lasts from the grant of a lease until the lease ends. The next session then begins.
 *
 * ```text
 *  grant a lease -> put the member key -> list the store -> write own entries again -> take part
 *       ^                                                                                |
 *       +------------------- back-off <---- the lease, or the member key, is gone <------+
 * ```
 *
 * During a session the lease is renewed, the watch delivers the changes of other nodes, and this node's changes are
 * written.
 */
import { Cause, Deferred, Effect, Fiber, Latch, Stream } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { warn } from "../../util/log.ts"
import { backOff } from "../../util/time/backOff.ts"
import type { StoreAuthority } from "./authority.ts"
import type { Commits } from "./commits.ts"
import type { Eviction } from "./eviction.ts"
import type { JoinAdmission } from "./joinAdmission.ts"
import { encodeMember, type KeyLayout } from "./keyLayout.ts"
import type { LeaseClock } from "./leaseClock.ts"
import { listAll } from "./listAll.ts"
import type { LossCheck } from "./lossCheck.ts"
import type { StoreMembers } from "./members.ts"
import type { StoreSections } from "./sections.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"
import type { StoreMirror } from "./storeMirror.ts"

export interface SessionParts {
  readonly store: SharedStore
  readonly layout: KeyLayout
  readonly mirror: StoreMirror
  readonly commits: Commits
  readonly lossCheck: LossCheck
  readonly sections: StoreSections
  readonly authority: StoreAuthority
  readonly members: StoreMembers
  readonly leaseClock: LeaseClock
  readonly admission: JoinAdmission
  readonly eviction: Eviction
  readonly self: SectionId
  readonly ttlSeconds: number
  readonly onError: (error: StoreError) => void
  /** Called when this node gains or loses the right to run processes. */
  readonly onChange: () => void
  readonly onCaughtUp: () => void
  readonly onReloaded: () => void
  /** Called when a node that has already joined loses its lease or gets a new one. */
  readonly onLease: (isHeld: boolean) => void
}

/** The lease is renewed after this fraction of its duration. */
const RENEWAL_FRACTION = 0.2
/** A renewal that has to resolve a doubt about the lease may take this fraction of the lease's duration. */
const CHECK_FRACTION = 0.4
export const LEAVE_MS = 1000
/**
 * A restarted watch runs for at least this long. Otherwise, a watch in the queue of a busy store would be restarted
 * before every response.
 */
const RESTARTED_WATCH_MS = 5000

/**
 * Keeps this node in the cluster: gets a lease, renews it, follows the store's changes, and starts over when the lease
 * is lost.
 */
export class StoreSession {
  readonly #parts: SessionParts
  #lease: string | undefined
  #hasMemberKey = false
  #leaseLost = Deferred.makeUnsafe<void>()
  readonly #hasAnnouncement = Latch.makeUnsafe(false)
  #hasLeft = false
  /** When the store was found to have lost writes, if this node has not rejoined since. */
  #lossMs: number | undefined
  /** Whether this node holds a lease, as last recorded by `#setLeaseHeld`, or `undefined` before its first lease. */
  #isLeaseHeld: boolean | undefined

  constructor(parts: SessionParts) {
    this.#parts = parts
  }

  get mayWrite(): boolean {
    return this.#parts.leaseClock.holds() && this.#hasMemberKey
  }

  /** Ends the session, because the member key or the lease is gone. */
  end(): void {
    this.#parts.leaseClock.end()
    Deferred.doneUnsafe(this.#leaseLost, Effect.void)
  }

  /** Schedules a write of this node's changed member record. */
  announce(): void {
    this.#hasAnnouncement.openUnsafe()
    if (this.#parts.members.self().status === "left") this.end()
  }

  /** Ends the session, because the store has lost writes. */
  onLoss(cause: string): Effect.Effect<void> {
    const { authority, leaseClock, ttlSeconds } = this.#parts
    if (this.#lossMs !== undefined) return Effect.void
    this.#lossMs = leaseClock.now().monotonicMs
    authority.hasLostWrites = true
    authority.lastFailure = { text: cause, atMs: this.#lossMs }
    const text =
      `${cause}. This node stops its processes, and rejoins in ${ttlSeconds} seconds, when the other nodes have ` +
      "stopped theirs. Names that the store has lost are no longer registered, unless they are durable"
    return Effect.map(warn(text), () => this.end())
  }

  /**
   * Waits for one lease after the store has lost writes, since other nodes may still run processes under leases that the
   * store has forgotten. The node writes nothing meanwhile, so the revision stays low until all nodes have noticed the loss.
   */
  readonly #waitOutLoss: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { leaseClock, ttlSeconds } = this.#parts
    const remainingMs = (): number => (this.#lossMs ?? -Infinity) + ttlSeconds * 1000 - leaseClock.now().monotonicMs
    while (remainingMs() > 0) yield* Effect.sleep(remainingMs())
  })

  /** Runs one session after the other, until the node leaves. */
  readonly drive: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { members, onError, store } = this.#parts
    for (let failures = 0; !this.#hasLeft && members.self().status !== "left";) {
      const exit = yield* Effect.exit(this.#runSession)
      if (exit._tag === "Success") {
        // The session has ended without an error and may have lasted a long time, so the back-off starts over.
        yield* backOff(failures = 0)
        continue
      }
      const failure = exit.cause.reasons.find(Cause.isFailReason)
      if (failure !== undefined) onError(failure.error)
      else if (Cause.hasInterruptsOnly(exit.cause)) return yield* Effect.interrupt
      else yield* warn(`Lost contact with ${store.name} for an unexpected reason; connecting again`, exit.cause)
      yield* backOff(failures++)
    }
  })

  /**
   * Runs one session. The lease is renewed from the beginning, since reading the store may take longer than the lease
   * lasts.
   */
  readonly #runSession: Effect.Effect<void, StoreError> = Effect.suspend(() => {
    const { store, members, admission, authority, onChange, sections, leaseClock, ttlSeconds } = this.#parts
    return Effect.gen({ self: this }, function* () {
      yield* admission.untilAdmitted
      // A loss may be the reason why the previous session has ended.
      if (this.#isLeaseHeld !== undefined && this.#lossMs === undefined) yield* this.#parts.lossCheck.verify
      if (this.#lossMs !== undefined) yield* this.#waitOutLoss
      this.#leaseLost = Deferred.makeUnsafe<void>()
      // The previous lease is revoked first. That lease may still exist, and any keys that are bound to it would
      // disappear when it expires.
      if (this.#lease !== undefined) yield* Effect.ignore(store.revoke(this.#lease))
      this.#lease = undefined
      const requestedAt = leaseClock.now()
      const lease = yield* store.grant(ttlSeconds)
      this.#lease = lease.id
      leaseClock.renewed(requestedAt, Math.min(lease.ttlSeconds, ttlSeconds))
      yield* Effect.raceAllFirst([this.#renew(lease.id), this.#join(lease.id), Deferred.await(this.#leaseLost)])
    }).pipe(Effect.ensuring(Effect.sync(() => {
      leaseClock.end()
      if (sections.synced) authority.hasLostWrites = this.#lossMs !== undefined
      this.#hasMemberKey = false
      sections.synced = false
      sections.abandonPendingWrites()
      authority.resetSession()
      onChange()
      if (this.#isLeaseHeld === true && !this.#hasLeft && members.self().status !== "left") this.#setLeaseHeld(false)
    })))
  })

  /**
   * Writes the member key, reads the store, and rewrites this node's entries. Then runs all parts of the session until
   * any part ends.
   */
  #join(lease: string): Effect.Effect<void, StoreError> {
    const { store, commits, layout, members, mirror, authority, onCaughtUp, onChange, sections, self, leaseClock } =
      this.#parts
    const member = layout.member(self)
    return Effect.gen({ self: this }, function* () {
      // The member key and the presence key of an earlier session are deleted first, since they would disappear when
      // that session's lease ends.
      yield* store.txn({ then: [{ deleteRange: { key: member } }, { deleteRange: { key: layout.presence(self) } }] })
      const put = yield* store.txn({
        when: [{ key: member, createRevision: 0 }],
        then: [
          { put: member, value: encodeMember(members.self()), options: { lease } },
          this.#parts.eviction.putPresence(lease)
        ]
      })
      if (!put.succeeded) return
      // Only a node that joins for the first time checks that the other members use the same store. A node that rejoins
      // after an outage must not wait for members that are still disconnected.
      if (!members.self().synced) yield* this.#parts.admission.confirmStore(put.revision)
      this.#hasMemberKey = true
      this.#parts.lossCheck.beginSession(put.revision)
      commits.clear()
      authority.resetSession()
      const listed = yield* listAll(store, layout.watched)
      if (this.#lossMs !== undefined) mirror.forgetRevisions()
      this.#lossMs = undefined
      mirror.reset(listed)
      members.markLoaded()
      sections.rewriteAll(listed.kvs)
      if (!leaseClock.begin()) return
      sections.synced = true
      if (!members.self().synced) members.announce({ synced: true })
      onCaughtUp()
      this.#parts.onReloaded()
      onChange()
      this.#setLeaseHeld(true)
      this.#parts.eviction.examineMembers()
      yield* Effect.raceAllFirst([
        this.#watch,
        commits.drive,
        this.#writeAnnouncements(lease),
        this.#untilExpired(lease)
      ])
    })
  }

  #setLeaseHeld(isHeld: boolean): void {
    if (this.#isLeaseHeld !== undefined) this.#parts.onLease(isHeld)
    this.#isLeaseHeld = isHeld
  }

  /**
   * Renews the lease. A failed renewal is retried promptly, for as long as the lease lasts.
   *
   * After a stall or a jump of the wall clock, a renewal can succeed after the lease has expired by this node's clocks,
   * but before the timer has ended the session. The lease never expired in the store, so the session and its waiting
   * work continue.
   */
  #renew(lease: string): Effect.Effect<never, StoreError> {
    const { onError, leaseClock, ttlSeconds } = this.#parts
    const everyMs = ttlSeconds * 1000 * RENEWAL_FRACTION
    const renewal = Effect.suspend(() => {
      // The time until the next renewal is measured from when this renewal is requested, since the renewed lease may
      // begin then.
      const nextMs = leaseClock.now().monotonicMs + everyMs
      return Effect.matchEffect(this.#renewOnce(lease), {
        onSuccess: () => Effect.sleep(Math.max(0, nextMs - leaseClock.now().monotonicMs)),
        onFailure: (error) => {
          if (error.reason === "LeaseNotFound") return Effect.fail(error)
          leaseClock.failedMs = leaseClock.now().monotonicMs
          onError(error)
          return backOff(1)
        }
      })
    })
    return Effect.andThen(Effect.sleep(everyMs), Effect.forever(renewal))
  }

  #renewOnce(lease: string): Effect.Effect<void, StoreError> {
    const { store, authority, onChange, leaseClock, ttlSeconds } = this.#parts
    return Effect.suspend(() => {
      const requestedAt = leaseClock.now()
      return Effect.map(store.keepAlive(lease), (renewedLease) => {
        const wasValid = leaseClock.holds()
        leaseClock.renewed(requestedAt, Math.min(renewedLease.ttlSeconds, ttlSeconds))
        authority.leaseRenewed()
        if (!wasValid && leaseClock.holds()) onChange()
      })
    })
  }

  /** Completes when the lease has expired. A lease in doubt gets one immediate renewal, and ends if that fails. */
  #untilExpired(lease: string): Effect.Effect<void, StoreError> {
    const { leaseClock, ttlSeconds } = this.#parts
    return Effect.gen({ self: this }, function* () {
      while (true) {
        yield* leaseClock.untilInvalid
        const limitMs = Math.min(ttlSeconds * 1000 * CHECK_FRACTION, leaseClock.remainingMonotonicMs)
        if (limitMs === 0) return
        const renewal = yield* Effect.timeoutOption(this.#renewOnce(lease), limitMs)
        if (renewal._tag === "None" && !leaseClock.holds()) return
      }
    })
  }

  /**
   * Applies the changes of other nodes. If events were lost, the whole store is read again. Each reconnection checks that
   * the store has lost no writes meanwhile.
   */
  readonly #watch: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const { store, layout, lossCheck, mirror, onError } = this.#parts
    const verify = Effect.map(lossCheck.verify, (ownKeys) => ownKeys === "ended" ? this.end() : undefined)
    let watchCount = 0
    const followChanges = Effect.forever(
      Effect.gen(function* () {
        mirror.stalled.closeUnsafe()
        // A watch stalls when the store is slow, so the check of a restarted watch delays only its first batch.
        const verified = watchCount === 0 ? Effect.void : Fiber.join(yield* Effect.forkChild(verify))
        const batches = store.watch(layout.watched, { from: mirror.deliveredRevision + 1, onReconnect: verify })
        const following = Stream.runForEach(batches, (batch) => Effect.map(verified, () => mirror.apply(batch)))
        const stalled = watchCount++ === 0
          ? mirror.stalled.await
          : Effect.andThen(verified, Effect.delay(mirror.stalled.await, RESTARTED_WATCH_MS))
        yield* Effect.andThen(Effect.raceFirst(following, stalled), backOff(0))
      }),
      { disableYield: true }
    )
    const reloadStore = Effect.map(Effect.andThen(verify, listAll(store, layout.watched)), (all) => {
      mirror.reset(all)
      this.#parts.onReloaded()
    })
    for (let failures = 0;; yield* backOff(failures++)) {
      onError(yield* Effect.flip(failures === 0 ? followChanges : Effect.andThen(reloadStore, followChanges)))
    }
  })

  /**
   * Writes each change of this node's member entry to its member key, without changing the key's lease or creation
   * revision.
   */
  #writeAnnouncements(lease: string): Effect.Effect<never> {
    const { commits, layout, members, self } = this.#parts
    const writeMember = Effect.suspend(() => {
      this.#hasAnnouncement.closeUnsafe()
      const done = Deferred.makeUnsafe<void>()
      commits.add({
        requests: [],
        writes: [{ put: layout.member(self), value: encodeMember(members.self()), options: { lease } }],
        onDone: () => Deferred.doneUnsafe(done, Effect.void),
        onRefused: () => Deferred.doneUnsafe(done, Effect.void)
      })
      return Deferred.await(done)
    })
    return Effect.forever(Effect.andThen(this.#hasAnnouncement.await, writeMember))
  }

  /** Leaves the cluster by revoking the lease, so that other nodes can acquire this node's names immediately. */
  readonly leave: Effect.Effect<void> = Effect.suspend(() => {
    this.#hasLeft = true
    const lease = this.#lease
    this.#lease = undefined
    this.end()
    if (lease === undefined) return Effect.void
    const { store, layout, members, self } = this.#parts
    // This write shows the other nodes that this node has left, rather than died.
    const value = encodeMember({ ...members.self(), status: "leaving" })
    const announceLeaving = store.txn({ then: [{ put: layout.member(self), value, options: { lease } }] })
    return Effect.ignore(Effect.timeout(Effect.andThen(announceLeaving, store.revoke(lease)), LEAVE_MS))
  })
}
