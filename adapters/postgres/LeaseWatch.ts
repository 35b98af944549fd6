/**
 * Detects expired leases. A lease expires when its holder hasn't renewed it within its TTL, measured by the monotonic
 * clock of an observing node. The clocks of different machines are never compared, so the server's clock may jump
 * without harm.
 */

/** A lease, as a poll has read it from the database. */
export interface ObservedLease {
  readonly id: string
  readonly ttlSeconds: number
  /** The server's timestamp of the last renewal. It is only compared for equality. */
  readonly renewed: string
}

/** Remembers the renewals that this node has observed, in order to detect leases that aren't renewed. */
export class LeaseWatch {
  /** The last renewal of each lease, and the time at which this node first saw that renewal. */
  #lastRenewals = new Map<string, { readonly renewed: string; readonly sinceMs: number }>()

  /** Records the leases that a query has read between `sentMs` and `respondedMs`, and returns the expired leases. */
  findExpired(leases: ReadonlyArray<ObservedLease>, sentMs: number, respondedMs: number): ReadonlyArray<ObservedLease> {
    const previousRenewals = this.#lastRenewals
    this.#lastRenewals = new Map()
    return leases.filter((lease) => {
      const { id, renewed, ttlSeconds } = lease
      const lastRenewal = previousRenewals.get(id)
      const isUnchanged = lastRenewal?.renewed === renewed
      // A new renewal is dated at `respondedMs`, and its age is measured up to `sentMs`, so that the age is never
      // overestimated. The renewal may have happened just before the response that first showed it, and another renewal
      // may have followed since the current query was sent.
      this.#lastRenewals.set(id, isUnchanged ? lastRenewal : { renewed, sinceMs: respondedMs })
      return isUnchanged && sentMs - lastRenewal.sinceMs >= ttlSeconds * 1000
    })
  }
}
