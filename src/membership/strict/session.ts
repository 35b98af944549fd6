/**
 * A node's session in the store, from the grant of a lease to its end; then the next session begins.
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
import { Cause, Deferred, Effect, Latch, Stream } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { warn } from "../../util/log.ts"
import { backOff } from "../../util/backOff.ts"
import type { Admission } from "./admission.ts"
import type { Commits, MemberKey } from "./commits.ts"
import { encodeMember, type Layout } from "./layout.ts"
import { listAll } from "./listing.ts"
import type { StoreMembers } from "./members.ts"
import type { Mirror } from "./mirror.ts"
import type { StoreAuthority } from "./authority.ts"
import type { StoreSections } from "./sections.ts"
import type { LeaseClock } from "./leaseClock.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"
import type { Eviction } from "./eviction.ts"

export interface SessionParts {
  readonly store: SharedStore
  readonly layout: Layout
  readonly mirror: Mirror
  readonly commits: Commits
  readonly sections: StoreSections
  readonly authority: StoreAuthority
  readonly members: StoreMembers
  readonly leaseClock: LeaseClock
  readonly admission: Admission
  readonly eviction: Eviction
  readonly self: SectionId
  readonly ttlSeconds: number
  readonly onTrouble: (error: StoreError) => void
  /** Whether this node may run processes has changed. */
  readonly onChange: () => void
  readonly onCaughtUp: () => void
  /** A node that had a lease and took part has lost it, or has one again. */
  readonly onLease: (isHeld: boolean) => void
}

/** The lease is renewed after this share of its time. */
const RENEW_SHARE = 0.2
export const LEAVE_MS = 1000
/** A restarted watch runs at least this long. In the queue of a busy store it would otherwise be restarted before each answer. */
const RESTARTED_WATCH_MS = 5000

export class StoreSession {
  readonly #parts: SessionParts
  #lease: string | undefined
  #memberKey: MemberKey | undefined
  #lost = Deferred.makeUnsafe<void>()
  readonly #announced = Latch.makeUnsafe(false)
  #hasLeft = false
  /** Whether the node had a lease when `onLease` was last considered; `undefined` before its first one. */
  #isHeld: boolean | undefined

  constructor(parts: SessionParts) {
    this.#parts = parts
  }

  /** `undefined` while this node may not write. */
  get memberKey(): MemberKey | undefined {
    return this.#parts.leaseClock.holds() ? this.#memberKey : undefined
  }

  /** The member key or the lease is gone: ends the session. */
  lose(): void {
    this.#parts.leaseClock.end()
    Deferred.doneUnsafe(this.#lost, Effect.void)
  }

  /** This node has announced something about itself. */
  announce(): void {
    this.#announced.openUnsafe()
    if (this.#parts.members.self().status === "left") this.lose()
  }

  /** Runs one session after the other, until the node leaves. */
  readonly drive: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { members, onTrouble, store } = this.#parts
    for (let failures = 0; !this.#hasLeft && members.self().status !== "left";) {
      const exit = yield* Effect.exit(this.#runOne)
      if (exit._tag === "Success") {
        // the last session may have been long, so the back-off begins again
        yield* backOff(failures = 0)
        continue
      }
      const failure = exit.cause.reasons.find(Cause.isFailReason)
      if (failure !== undefined) onTrouble(failure.error)
      else if (Cause.hasInterruptsOnly(exit.cause)) return yield* Effect.interrupt
      else yield* warn(`Lost contact with ${store.name} for an unexpected reason; connecting again`, exit.cause)
      yield* backOff(failures++)
    }
  })

  /**
   * Runs one session. The lease is renewed from the beginning, since reading the store may take longer than the lease
   * lasts.
   */
  readonly #runOne: Effect.Effect<void, StoreError> = Effect.suspend(() => {
    const { store, members, admission, authority, onChange, sections, leaseClock, ttlSeconds } = this.#parts
    return Effect.gen({ self: this }, function* () {
      yield* admission.awaited
      this.#lost = Deferred.makeUnsafe<void>()
      // the earlier lease may still exist, and the keys bound to it would end with it
      if (this.#lease !== undefined) yield* Effect.ignore(store.revoke(this.#lease))
      this.#lease = undefined
      const asked = leaseClock.now()
      const lease = yield* store.grant(ttlSeconds)
      this.#lease = lease.id
      leaseClock.renewed(asked, Math.min(lease.ttlSeconds, ttlSeconds))
      yield* Effect.raceAllFirst([this.#renew(lease.id), this.#join(lease.id), Deferred.await(this.#lost)])
    }).pipe(Effect.ensuring(Effect.sync(() => {
      leaseClock.end()
      this.#memberKey = undefined
      sections.synced = false
      sections.lapse()
      authority.forgetAll()
      onChange()
      if (this.#isHeld === true && !this.#hasLeft && members.self().status !== "left") this.#setHeld(false)
    })))
  })

  /**
   * Joins: puts the member key, reads the store, and writes this node's entries again. Then all parts of the session run
   * until one ends.
   */
  #join(lease: string): Effect.Effect<void, StoreError> {
    const { store, commits, layout, members, mirror, authority, onCaughtUp, onChange, sections, self, leaseClock } =
      this.#parts
    const member = layout.member(self)
    return Effect.gen({ self: this }, function* () {
      // a key that an earlier session has left would end with that session's lease
      yield* store.txn({ then: [{ deleteRange: { key: member } }, { deleteRange: { key: layout.presence(self) } }] })
      const put = yield* store.txn({
        when: [{ key: member, createRevision: 0 }],
        then: [
          { put: member, value: encodeMember(members.self()), options: { lease } },
          this.#parts.eviction.presenceUnder(lease)
        ]
      })
      if (!put.succeeded) return
      // a node that returns after an outage of the store must not wait for members that are still cut off
      if (!members.self().synced) yield* this.#parts.admission.confirmStore(put.revision)
      this.#memberKey = { revision: put.revision }
      commits.clear()
      authority.forgetAll()
      const listed = yield* listAll(store, layout.watched)
      mirror.reset(listed)
      members.informed()
      sections.rewriteAll(listed.kvs)
      if (!leaseClock.begin()) return
      sections.synced = true
      if (!members.self().synced) members.announce({ synced: true })
      onCaughtUp()
      onChange()
      this.#setHeld(true)
      this.#parts.eviction.look()
      yield* Effect.raceAllFirst([this.#watch, commits.drive, this.#writeAnnouncements(lease), leaseClock.over])
    })
  }

  #setHeld(isHeld: boolean): void {
    if (this.#isHeld !== undefined) this.#parts.onLease(isHeld)
    this.#isHeld = isHeld
  }

  /**
   * Renews the lease. A failed renewal is repeated at once, as long as the lease lasts.
   *
   * After a stall, or a jump of the wall clock, a renewal can succeed between the end of the lease by this node's clocks and
   * the timer that ends the session. The store has kept the lease then, so the session continues, with all that has waited.
   */
  #renew(lease: string): Effect.Effect<never, StoreError> {
    const { store, authority, onChange, onTrouble, leaseClock, ttlSeconds } = this.#parts
    const everyMs = ttlSeconds * 1000 * RENEW_SHARE
    const renewal = Effect.suspend(() => {
      const asked = leaseClock.now()
      return Effect.matchEffect(store.keepAlive(lease), {
        onSuccess: (renewedLease) => {
          const wasValid = leaseClock.holds()
          leaseClock.renewed(asked, Math.min(renewedLease.ttlSeconds, ttlSeconds))
          authority.renewed()
          if (!wasValid && leaseClock.holds()) onChange()
          // measured from the request, since the renewed lease may begin then
          return Effect.sleep(Math.max(0, asked.steadyMs + everyMs - leaseClock.now().steadyMs))
        },
        onFailure: (error) => {
          if (error.reason === "LeaseNotFound") return Effect.fail(error)
          leaseClock.failedMs = leaseClock.now().steadyMs
          onTrouble(error)
          return backOff(1)
        }
      })
    })
    return Effect.andThen(Effect.sleep(everyMs), Effect.forever(renewal))
  }

  /** Applies the changes of other nodes. If events were lost, the whole store is read again. */
  readonly #watch: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const { store, layout, mirror, onTrouble } = this.#parts
    let watches = 0
    const follow = Effect.forever(
      Effect.suspend(() => {
        mirror.stalled.closeUnsafe()
        const told = store.watch(layout.watched, { from: mirror.delivered + 1 })
        const following = Stream.runForEach(told, (batch) => Effect.sync(() => mirror.apply(batch)))
        const stalled = watches++ === 0 ? mirror.stalled.await : Effect.delay(mirror.stalled.await, RESTARTED_WATCH_MS)
        return Effect.andThen(Effect.raceFirst(following, stalled), backOff(0))
      }),
      { disableYield: true }
    )
    const readAgain = Effect.map(listAll(store, layout.watched), (all) => mirror.reset(all))
    for (let times = 0;; yield* backOff(times++)) {
      onTrouble(yield* Effect.flip(times === 0 ? follow : Effect.andThen(readAgain, follow)))
    }
  })

  /** Writes announcements into the member key, which stays the same key under the same lease. */
  #writeAnnouncements(lease: string): Effect.Effect<never> {
    const { commits, layout, members, self } = this.#parts
    const tell = Effect.suspend(() => {
      this.#announced.closeUnsafe()
      const done = Deferred.makeUnsafe<void>()
      commits.add({
        requests: [],
        writes: [{ put: layout.member(self), value: encodeMember(members.self()), options: { lease } }],
        onDone: () => Deferred.doneUnsafe(done, Effect.void),
        onRefused: () => Deferred.doneUnsafe(done, Effect.void)
      })
      return Deferred.await(done)
    })
    return Effect.forever(Effect.andThen(this.#announced.await, tell))
  }

  /** Leaves the cluster: revokes the lease, so that other nodes can acquire this node's names at once. */
  readonly leave: Effect.Effect<void> = Effect.suspend(() => {
    this.#hasLeft = true
    const lease = this.#lease
    this.#lease = undefined
    this.lose()
    if (lease === undefined) return Effect.void
    const { store, layout, members, self } = this.#parts
    // tells the others that this node has left, and was not lost
    const value = encodeMember({ ...members.self(), status: "leaving" })
    const told = store.txn({ then: [{ put: layout.member(self), value, options: { lease } }] })
    return Effect.ignore(Effect.timeout(Effect.andThen(told, store.revoke(lease)), LEAVE_MS))
  })
}
