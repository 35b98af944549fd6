/**
 * Leases: registrations that end unless they are renewed. A lease begins anew after failover, and after the merge of two
 * copies, since either may have been renewed. Time in which this node was suspended does not count: nobody could reach
 * it, and another node may have taken over.
 */
import { Effect, type Scope } from "effect"
import type { Claim } from "../protocol/rules/claims.ts"
import { areDifferentLives } from "../protocol/rules/lives.ts"
import type { Core } from "../node/core.ts"
import { keyOf } from "../util/keyOf.ts"
import { Ticker } from "../util/ticking.ts"
import type { SharedLease, SharedRenewals } from "./sharedRenewals.ts"
import { areSameItems } from "../util/areSameItems.ts"
import { type Alarm, Alarms } from "../util/alarms.ts"

const LOOK_EVERY_MS = 100
/** A check that is this late shows that the node was suspended. */
const HELD_UP_MS = 1000
/** Grace period after a suspension: by then this node has heard of any takeover. */
const HEARS_WITHIN_MS = 2000

/** A renewal does not move the alarm of a lease: the alarm is set again when it rings too early. */
interface RegistrationLease extends SharedLease, Alarm {
  /** Whether the store is being asked for other renewals, or has had none. */
  asked?: "now" | "in vain" | undefined
  /** Whether the store had none the time before. */
  hasWaited?: boolean | undefined
  /** Copies that were merged into this one. */
  readonly merged: Claim["merged"]
  endsAtMs: number
}

export interface ExpiredLease {
  readonly leaseMs: number
  /** Whether it has not been renewed since. */
  readonly isExpired: () => boolean
  readonly startOver: () => void
}

const leaseMsOf = (claim: Claim | undefined): number | undefined =>
  claim?.mode === "live" || claim?.mode === "adopted" ? claim.extras?.leaseMs : undefined

export class Leases {
  readonly #nowMs: () => number
  readonly #leases = new Map<string, RegistrationLease>()
  /** Invariant: each lease either has its alarm set, at or before its end, or is in `#due`. */
  readonly #alarms: Alarms
  readonly #due = new Set<RegistrationLease>()
  readonly #ring = (lease: RegistrationLease): void => void this.#due.add(lease)
  readonly #shared: SharedRenewals | undefined
  #lookedAtMs: number
  readonly #ticker = new Ticker()

  constructor(nowMs: () => number, shared?: SharedRenewals) {
    this.#shared = shared
    this.#nowMs = nowMs
    // `expired` rings the alarms, so they need no timer.
    this.#alarms = new Alarms(nowMs, () => {})
    this.#lookedAtMs = nowMs()
  }

  /** Called before each change of a claim of this node, but not when its backend or a rejoin takes the claim away. */
  note(sworm: string, name: string, claim: Claim | undefined, former?: Claim): void {
    const leaseMs = leaseMsOf(claim)
    if (leaseMs === undefined && this.#leases.size === 0) return
    const key = keyOf(sworm, name)
    if (leaseMs === undefined) return this.#delete(key)
    const before = this.#leases.get(key)
    const { merged, registrations } = claim!
    if (leaseMsOf(former) === undefined || areDifferentLives(former!.registrations, registrations)) {
      this.prolong(sworm, name)
    }
    // by value: a claim that is decoded again has a new array
    if (before?.leaseMs === leaseMs && areSameItems(before.merged, merged)) return
    const endsAtMs = this.#nowMs() + leaseMs
    const lease = { sworm, name, leaseMs, merged, endsAtMs, atMs: endsAtMs, isCancelled: false, ring: this.#ring }
    this.#delete(key)
    this.#leases.set(key, lease)
    this.#alarms.set(lease)
    this.#ticker.wake()
  }

  #delete(key: string): void {
    const lease = this.#leases.get(key)
    if (lease === undefined) return
    this.#leases.delete(key)
    this.#due.delete(lease)
    this.#alarms.cancel(lease)
  }

  get size(): number {
    return this.#leases.size
  }

  isRenewed(sworm: string, name: string): boolean {
    const lease = this.#leases.get(keyOf(sworm, name))
    return lease !== undefined && lease.endsAtMs > this.#nowMs()
  }

  /** The epoch up to which the store was searched for the renewals of other copies. */
  storedEpoch(sworm: string, name: string): number {
    return this.#leases.get(keyOf(sworm, name))?.storedEpoch ?? 0
  }

  /** Starts a lease over on this node alone. */
  prolong(sworm: string, name: string): void {
    const lease = this.#leases.get(keyOf(sworm, name))
    if (lease !== undefined) this.#extend(lease)
  }

  renew(sworm: string, name: string): void {
    const lease = this.#leases.get(keyOf(sworm, name))
    if (lease === undefined) return
    this.#extend(lease)
    lease.hasWaited = false
    this.#shared?.store(lease)
  }

  #extend(lease: RegistrationLease): void {
    lease.endsAtMs = this.#nowMs() + lease.leaseMs
    lease.asked = undefined
  }

  #askStore(lease: RegistrationLease, shared: SharedRenewals): Effect.Effect<void> {
    lease.asked = "now"
    return Effect.map(shared.isRenewedElsewhere(lease), (isRenewed) => {
      if (lease.asked !== "now") return
      // the first renewal of the other side may follow its failover by a whole lease, and not each is stored
      if (isRenewed || lease.hasWaited !== true) this.#extend(lease)
      else lease.asked = "in vain"
      lease.hasWaited = !isRenewed
    })
  }

  /** Returns expired leases. Must be called periodically. */
  *expired(): Generator<RegistrationLease> {
    const now = this.#nowMs()
    const sinceMs = now - this.#lookedAtMs
    this.#lookedAtMs = now
    if (sinceMs > HELD_UP_MS) {
      for (const lease of this.#leases.values()) {
        lease.endsAtMs = Math.max(lease.endsAtMs + sinceMs, now + Math.min(lease.leaseMs, HEARS_WITHIN_MS))
      }
    }
    this.#alarms.ringDue()
    for (const lease of this.#due) {
      if (lease.endsAtMs <= now) yield lease
      else {
        this.#due.delete(lease)
        // After a suspension, the next renewal can make the end earlier.
        lease.atMs = Math.min(lease.endsAtMs, now + lease.leaseMs)
        this.#alarms.set(lease)
      }
    }
  }

  /** Ends expired leases periodically. */
  drive(
    { names, parts }: Core,
    expire: (sworm: string, name: string, lease: ExpiredLease) => Effect.Effect<void>
  ): Effect.Effect<void, never, Scope.Scope> {
    return this.#ticker.drive({
      everyMs: LOOK_EVERY_MS,
      tick: () => {
        for (const lease of [...this.expired()]) {
          const { asked, leaseMs, name, sworm } = lease
          if (asked !== "in vain" && this.#shared?.mayRunTwice(lease) === true) {
            if (asked === undefined) parts.fork(this.#askStore(lease, this.#shared))
            continue
          }
          const key = keyOf(sworm, name)
          const isHeld = () => leaseMsOf(names.entry(sworm, name)?.claim) !== undefined
          const isExpired = () => isHeld() && (this.#leases.get(key)?.endsAtMs ?? Infinity) <= this.#nowMs()
          if (isHeld()) parts.fork(expire(sworm, name, { leaseMs, isExpired, startOver: () => this.#extend(lease) }))
          else this.#delete(key)
        }
      },
      isIdle: () => this.size === 0 && parts.members.everyone().length <= 1,
      // a time without leases, in which nothing was checked, was no suspension
      onResume: () => void (this.#lookedAtMs = this.#nowMs())
    })
  }
}
