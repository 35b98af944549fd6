/**
 * Renewals of a lease during a network partition. Each side may run a copy, and the stored end of one deletes the state of both.
 * So a cached process commits its renewals, which makes the store refuse the other copy's end. Other durable names have only their
 * record: while a member is away, renewals go there, and a copy reads that before it expires.
 */
import { Effect } from "effect"
import type { DurableNames } from "../storage/names/durableNames.ts"
import type { Core } from "../node/core.ts"
import { later } from "../util/alarms.ts"

/** A renewal is stored at most once in this share of the lease. */
const STORED_SHARE = 1 / 4

export interface SharedLease {
  readonly sworm: string
  readonly name: string
  readonly leaseMs: number
  /** The last renewal in the record that this copy has written or read. */
  renewedMs?: number | undefined
  /** The epoch of the record when this copy last read it. */
  storedEpoch?: number | undefined
  /** `"again"`: it has been renewed since its last commit, which is less than half a lease ago. */
  committing?: "once" | "again" | undefined
  /** Whether a member has been dead. It stays set: an evicted member may still run a copy. */
  isShared?: boolean | undefined
}

export class SharedRenewals {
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

  /** Commits a renewal at once, and then at most twice in a lease. */
  #commit(lease: SharedLease): void {
    const { fork, processes } = this.#core.parts
    const process = processes.get(lease.sworm, lease.name)
    if (process?.snapshots?.storage.storesOrders(process) !== true) return
    if (lease.committing !== undefined) return void (lease.committing = "again")
    lease.committing = "once"
    fork(process.snapshots.commitOrder({ _tag: "Renew" }))
    fork(later(lease.leaseMs / 2, () => {
      const isDue = lease.committing === "again"
      lease.committing = undefined
      if (isDue) this.#commit(lease)
    }))
  }

  store(lease: SharedLease): void {
    this.#commit(lease)
    const { leaseMs, name, renewedMs = -Infinity, sworm } = lease
    const nowMs = this.#core.parts.wallMs()
    if (Math.abs(nowMs - renewedMs) < leaseMs * STORED_SHARE || !this.mayRunTwice(lease)) return
    this.#durable.claimed(sworm, name, this.#core.names.entry(sworm, name)?.claim, lease.renewedMs = nowMs)
  }

  /** Whether another copy has been renewed since the last look, or the store can't tell. */
  isRenewedElsewhere(lease: SharedLease): Effect.Effect<boolean> {
    return Effect.match(this.#durable.read(lease.sworm, lease.name), {
      onFailure: () => true,
      onSuccess: (record) => {
        const isNew = record?.renewedMs !== undefined && record.renewedMs !== lease.renewedMs
        lease.renewedMs = record?.renewedMs
        lease.storedEpoch = record?.epoch
        return isNew
      }
    })
  }
}
