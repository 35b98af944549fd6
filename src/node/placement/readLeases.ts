/**
 * Tells a node on gossip whether another node could have taken its durable processes over. While none could, their
 * instances respond from memory. Otherwise the store confirms each response (`durable/store/instanceChecks.ts`).
 *
 * A node takes a process over only from a member that it considers dead. With each response to a roll call, a member therefore
 * grants a _read lease_: it takes nothing over from the caller for a short time. A node needs a lease from every member
 * that has not certainly ended. It needs no quorum, and a lapse stops nothing.
 */
import { Effect, Latch } from "effect"
import type { Members, Sections } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { ReadLease } from "../../messaging/requests/messages/voters.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Contacts } from "./contacts.ts"
import { SAFETY_FACTOR } from "./silences.ts"

/** A lease is short, since a failover may have to wait for it, whereas its lapse only costs reads of the store. */
const MAX_LEASE_MS = 1000

export interface ReadLeasesParts {
  readonly contacts: Contacts
  readonly members: Pick<Members, "self">
  readonly sections: Pick<Sections, "replica">
  readonly stopWithinMs: number
  readonly nowMs: () => number
  readonly fork: (effect: Effect.Effect<unknown>) => void
}

/** The leases between this node and one member. */
interface LeasePair {
  /** Until this time, this node takes nothing over from the member. */
  grantedUntilMs: number
  /** Until this time, the member takes nothing over from this node. */
  heldUntilMs: number
  /** The member's lease counts once this node has this version of its section, with the claims of its earlier takeovers. */
  version: number
  /** No lease is granted or accepted before this time. It is `Infinity` while the member counts as dead. */
  suspendedUntilMs: number
}

export class ReadLeases {
  readonly #parts: ReadLeasesParts
  readonly renewalMs: number
  readonly #leaseMs: number
  #pairs: ReadonlyMap<SectionId, LeasePair> = new Map()
  #heldUntilMs = Infinity
  #hasDeadMember = false
  #term = 0
  /** Is closed while a dead member may still have a lease from this node. */
  readonly #expiry = Latch.makeUnsafe(true)
  #isExpiryScheduled = false

  constructor(parts: ReadLeasesParts) {
    this.#parts = parts
    this.#leaseMs = Math.min(MAX_LEASE_MS, Math.ceil(parts.stopWithinMs / 2))
    this.renewalMs = this.#leaseMs / 2
  }

  /** A number that changes after each lapse, or `undefined` while a lease is missing. */
  get term(): number | undefined {
    if (this.#heldUntilMs === Infinity) return this.#term
    return !this.#hasDeadMember && this.#parts.nowMs() < this.#heldUntilMs ? this.#term : undefined
  }

  /** Runs `takeOver` once no dead member has a lease from this node any more. */
  afterExpiry<A, E>(takeOver: () => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return this.#expiry.isOpen() ? takeOver() : Effect.flatMap(this.#expiry.await, takeOver)
  }

  grant(member: SectionId): ReadLease | undefined {
    const { nowMs, sections: { replica } } = this.#parts
    const pair = this.#unsuspended(member)
    if (pair === undefined) return undefined
    pair.grantedUntilMs = nowMs() + this.#leaseMs * SAFETY_FACTOR
    return { forMs: this.#leaseMs, version: replica.version(replica.own) }
  }

  /** Records the lease from the response to a request that was sent at `sentMs`. */
  accept(member: SectionId, lease: ReadLease | undefined, sentMs: number): void {
    const pair = this.#unsuspended(member)
    if (pair === undefined || lease === undefined) return
    if (pair.heldUntilMs <= this.#parts.nowMs()) pair.version = lease.version
    pair.heldUntilMs = Math.max(pair.heldUntilMs, sentMs + lease.forMs)
    this.review()
  }

  #unsuspended(member: SectionId): LeasePair | undefined {
    const pair = this.#pairs.get(member)
    return pair !== undefined && pair.suspendedUntilMs <= this.#parts.nowMs() ? pair : undefined
  }

  /** Updates the term and the wait for dead members. Call it after each change of the members, and periodically. */
  review(): void {
    const { contacts, members, sections: { replica } } = this.#parts
    const nowMs = this.#parts.nowMs()
    if (this.#heldUntilMs <= nowMs) this.#term++
    const pairs = new Map<SectionId, LeasePair>()
    let [heldUntilMs, expiryMs] = [Infinity, -Infinity]
    for (const member of contacts.notEnded()) {
      if (member.id === members.self().id) continue
      const section = sectionOf(member)
      const pair = this.#pairs.get(section) ?? this.#firstPair(nowMs, member.synced && members.self().synced)
      pairs.set(section, pair)
      if (member.status === "dead") {
        pair.suspendedUntilMs = Infinity
        expiryMs = Math.max(expiryMs, pair.grantedUntilMs)
      } else if (pair.suspendedUntilMs === Infinity) {
        // The takeovers that either side has begun get time to write their claims.
        pair.suspendedUntilMs = nowMs + 2 * this.#leaseMs
      }
      heldUntilMs = Math.min(heldUntilMs, replica.version(section) < pair.version ? -Infinity : pair.heldUntilMs)
    }
    this.#pairs = pairs
    this.#heldUntilMs = heldUntilMs
    this.#hasDeadMember = expiryMs > -Infinity
    this.#awaitExpiry(expiryMs - nowMs)
  }

  /** Both sides begin with a lease, since a node that joins has taken nothing over, unlike one that had a cluster of its own. */
  #firstPair(nowMs: number, wereSeparate: boolean): LeasePair {
    return {
      grantedUntilMs: nowMs + this.#leaseMs * SAFETY_FACTOR,
      heldUntilMs: wereSeparate ? -Infinity : nowMs + this.#leaseMs,
      version: 0,
      suspendedUntilMs: -Infinity
    }
  }

  #awaitExpiry(inMs: number): void {
    if (inMs <= 0) return void this.#expiry.openUnsafe()
    this.#expiry.closeUnsafe()
    if (this.#isExpiryScheduled) return
    this.#isExpiryScheduled = true
    this.#parts.fork(Effect.map(Effect.sleep(Math.ceil(inMs)), () => {
      this.#isExpiryScheduled = false
      this.review()
    }))
  }
}
