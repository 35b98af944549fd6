/** The options of a strict backend. */
import { Duration } from "effect"
import { atLeast, type Rules } from "../../util/options/numericOptions.ts"
import { TIMINGS } from "../../util/time/defaultTimings.ts"
import { type EngineOptions, engineRules } from "../options.ts"

/** The options of a strict backend (PostgreSQL or etcd). They omit the engine options that apply only to gossip. */
export interface StoreOptions
  extends Omit<EngineOptions, "maxTombs" | "onReturn" | "stopWithin" | "witness" | "settleTimeout"> {
  /**
   * The prefix of all keys in the store. Clusters with different prefixes are independent. Must end with "/", and be
   * the same on all nodes. Default: `sworm/<cluster>/`.
   */
  readonly prefix?: string | undefined
  /**
   * The duration of this node's lease, in whole seconds and at least 2.
   *
   * A node that can't reach the store stops its processes after four fifths of this time, and other nodes take them
   * over when the lease expires. A longer lease tolerates longer store outages, and a shorter lease makes failover
   * faster. May differ between nodes. Default 10 seconds.
   *
   * `register` fails with `Unavailable` on a node that has had no lease for this long.
   *
   * The node renews its lease five times in this period, and releases it when shutting down. It stops its processes
   * after 80% of the period without a renewal. That margin gives the processes time to close, and allows for clocks
   * that run at different rates. Once the node obtains a new lease, it reports `LeaseRegained`.
   *
   * Keep `requestTimeout` at no more than a quarter of the lease.
   */
  readonly leaseTtl?: Duration.Input | undefined
  /**
   * Revokes the lease of a member that is only suspected to be dead: its connection has closed, its port refuses
   * connections, and it has not contacted the store for half a second.
   *
   * If that member is actually alive behind a rejecting firewall, its reads, side effects and `run` can overlap with
   * those of its successor until the lease would have expired. Durable writes remain fenced. Takes effect only while
   * all members enable it. Default `false`.
   */
  readonly evictOnSuspicion?: boolean | undefined
  /**
   * The maximum encoded size in bytes of a state that the store holds during a move.
   *
   * A larger state moves without that copy if the snapshot store has the state, or if its node shuts down. Otherwise
   * the move fails with `HandoffError`, and the process keeps running where it is. Default 1 MiB.
   */
  readonly maxKeptBytes?: number | undefined
}

export interface ResolvedStoreOptions {
  readonly prefix: string
  readonly ttlSeconds: number
  readonly evictOnSuspicion: boolean
  readonly maxKeptBytes: number
}

const { maxTombs: _tombs, settleTimeout: _settling, stopWithin: _stopping, ...sharedRules } = engineRules

export const storeRules: Rules<StoreOptions> = {
  ...sharedRules,
  leaseTtl: {
    allowed: 'a time of at least 2 seconds, like "5 seconds"',
    unit: " ms",
    // The value is rounded up to whole seconds, so anything above one second becomes at least two.
    accepts: (value) => value > 1000 && value < Infinity
  },
  maxKeptBytes: atLeast(1)
}

export const ttlSeconds = ({ leaseTtl }: StoreOptions): number =>
  Math.ceil(Duration.toSeconds(Duration.fromInputUnsafe(leaseTtl ?? TIMINGS.leaseTtl)))

export const resolveStoreOptions = (options: StoreOptions, cluster: string): ResolvedStoreOptions => ({
  prefix: options.prefix ?? `sworm/${cluster}/`,
  ttlSeconds: ttlSeconds(options),
  evictOnSuspicion: options.evictOnSuspicion === true,
  maxKeptBytes: options.maxKeptBytes ?? 1024 * 1024
})
