/** Options of a backend that uses a store. */
import { Duration } from "effect"
import { type EngineOptions, engineRules } from "../options.ts"
import { always, atLeast, type Rules } from "../../util/numericOptions.ts"

/** The engine's options, without those that only matter if no store decides who owns a name. */
export interface StoreOptions extends Omit<EngineOptions, "maxTombs" | "onReturn" | "stopWithin" | "settleTimeout"> {
  /**
   * All keys start with it. Clusters with different prefixes know nothing of each other. Must end with "/", and be the
   * same on all nodes. Default: `sworm/<cluster>/`.
   */
  readonly prefix?: string | undefined
  /**
   * How long a node that can't reach the store keeps its place, in whole seconds, at least 2. May differ between nodes.
   * Default 5 seconds. The node stops its processes after four fifths of this time, and when it is over, others take
   * them over. A longer lease tolerates longer problems of the store; with a shorter one, others take over sooner after
   * the loss of a node.
   *
   * `register` fails with `Unavailable` on a node that has had no lease for this long.
   */
  readonly leaseTtl?: Duration.Input | undefined
  /**
   * Also ends the lease of a member that is only suspected to be dead: its connection has ended, its port refuses, and it has given the
   * store no sign of life for half a second. If it lives behind a firewall that rejects, its reads, side effects and `run` can overlap with
   * those of its successor until its lease would have ended. Durable writes stay fenced.
   * Takes effect while all members have it. Default `false`.
   */
  readonly evictOnSuspicion?: boolean | undefined
  /**
   * The largest state that can move, encoded, in bytes, because the store keeps it during the move. With a larger one the
   * move fails with `HandoffError`, and the process carries on where it is. Default 1 MiB.
   */
  readonly maxKeptBytes?: number | undefined
  /**
   * Lets idle processes with durable names leave memory and this store, as on gossip. Their hosts need a store of names, and
   * `registered` no longer has all names: `stored` does. Takes effect while all members have it. Default `false`.
   */
  readonly sleepingNames?: boolean | undefined
}

export interface ResolvedStoreOptions {
  readonly prefix: string
  readonly ttlSeconds: number
  readonly evictOnSuspicion: boolean
  readonly maxKeptBytes: number
  readonly sleepingNames: boolean
}

const { maxTombs: _tombs, settleTimeout: _settling, stopWithin: _stopping, ...sharedRules } = engineRules

export const storeRules: Rules<StoreOptions> = {
  ...sharedRules,
  leaseTtl: {
    allowed: 'a time of at least 2 seconds, like "5 seconds"',
    unit: " ms",
    // rounded up to whole seconds
    accepts: (value) => value > 1000 && value < Infinity,
    refuses: always
  },
  maxKeptBytes: atLeast(1, always)
}

export const ttlSeconds = ({ leaseTtl }: StoreOptions): number =>
  Math.ceil(Duration.toSeconds(Duration.fromInputUnsafe(leaseTtl ?? "5 seconds")))

export const resolveStoreOptions = (options: StoreOptions, cluster: string): ResolvedStoreOptions => ({
  prefix: options.prefix ?? `sworm/${cluster}/`,
  ttlSeconds: ttlSeconds(options),
  evictOnSuspicion: options.evictOnSuspicion === true,
  maxKeptBytes: options.maxKeptBytes ?? 1024 * 1024,
  sleepingNames: options.sleepingNames ?? false
})
