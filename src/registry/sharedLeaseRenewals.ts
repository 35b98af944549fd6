/**
 * Shares the renewals of a lease during a network partition. Each side may run an instance, and if one instance's lease
 * expires, the stored state of both is deleted.
 *
 * A store-backed process therefore commits its renewals, which makes the store reject a deletion by the other instance.
 * Other durable processes have only their record in the name store. While a member is unreachable, their renewals are
 * written to that record, which an instance reads before its lease expires.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { later } from "../util/time/alarms.ts"

/** A renewal is written to the name store at most once in this fraction of the lease's duration. */
const STORE_EVERY_FRACTION = 1 / 4

/** The state of a lease that concerns its stored renewals. */
export interface SharedLease {
  readonly sworm: string
  readonly name: string
  readonly leaseMs: number
  /** The time of the last renewal that this instance has written to the name store, or has read from there. */
  renewedMs?: number | undefined
  /** The epoch in the process's record in the name store, when this instance last read that record. */
  storedEpoch?: number | undefined
  /**
   * This is set for half a lease after a renewal was committed. `"again"` means that the lease has been renewed since.
   */
  committing?: "once" | "again" | undefined
  /**
   * Whether a member has been dead during this lease. The flag stays set, since an evicted member may still run an
   * instance.
   */
  isShared?: boolean | undefined
}

/**
 * Stores the renewals of leases, so that an instance behind a network partition doesn't delete a process that is in
 * use.
 */
export class SharedLeaseRenewals {
  readonly #core: Core
  readonly #durable: DurableNames

  constructor(core: Core, durable: DurableNames) {
    this.#core = core
    this.#durable = durable
  }

  mayRunTwice(lease: SharedLease): boolean {
    const { authority, members } = this.#core.parts
    if (authority !== undefined || !this.#durable.storesNamesOf(lease.sworm)) return false
    const statuses = members.everyone().map(({ status }) => status)
    return (lease.isShared ||= statuses.includes("dead")) || statuses.includes("suspect")
  }

  /** Commits a renewal immediately, and further renewals at most twice per lease duration. */
  #commit(lease: SharedLease): void {
    const { fork, processes } = this.#core.parts
    const process = processes.get(lease.sworm, lease.name)
    if (process?.snapshots?.storage.storesClaimChangesInRow(process) !== true) return
    if (lease.committing !== undefined) return void (lease.committing = "again")
    lease.committing = "once"
    fork(process.snapshots.commitClaimChange({ _tag: "Renew" }))
    fork(later(lease.leaseMs / 2, () => {
      const isRenewedAgain = lease.committing === "again"
      lease.committing = undefined
      if (isRenewedAgain) this.#commit(lease)
    }))
  }

  store(lease: SharedLease): void {
    this.#commit(lease)
    const { leaseMs, name, renewedMs = -Infinity, sworm } = lease
    const nowMs = this.#core.parts.wallMs()
    if (Math.abs(nowMs - renewedMs) < leaseMs * STORE_EVERY_FRACTION || !this.mayRunTwice(lease)) return
    this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim, lease.renewedMs = nowMs)
  }

  /** Whether another instance has been renewed since the last check. A failed read of the store counts as a renewal. */
  isRenewedElsewhere(lease: SharedLease): Effect.Effect<boolean> {
    return Effect.match(this.#durable.read(lease.sworm, lease.name), {
      onFailure: () => true,
      onSuccess: (record) => {
        const hasNewRenewal = record?.renewedMs !== undefined && record.renewedMs !== lease.renewedMs
        lease.renewedMs = record?.renewedMs
        lease.storedEpoch = record?.epoch
        return hasNewRenewal
      }
    })
  }
}
