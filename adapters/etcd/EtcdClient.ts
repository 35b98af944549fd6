/** The interface of the etcd client. */
import { Context, type Effect, type Stream } from "effect"
import type { EtcdError } from "./EtcdError.ts"
import type * as T from "./types.ts"

/** A client of etcd's v3 API: keys, transactions, leases and watches. */
export interface EtcdClient {
  readonly range: (keys: T.Keys, options?: T.RangeOptions) => Effect.Effect<T.RangeResult, EtcdError>
  /** Reads one key, and returns `undefined` if the key doesn't exist. */
  readonly get: (key: string, options?: T.RangeOptions) => Effect.Effect<T.KeyValue | undefined, EtcdError>
  readonly put: (
    key: string,
    value: string | Uint8Array,
    options?: T.PutOptions
  ) => Effect.Effect<T.PutResult, EtcdError>
  readonly deleteRange: (
    keys: T.Keys,
    options?: { readonly previous?: boolean }
  ) => Effect.Effect<T.DeleteResult, EtcdError>
  /**
   * Executes a conditional transaction atomically. A read-only transaction is retried like any read. If a transaction
   * that writes receives no response, its outcome is unknown.
   */
  readonly txn: <
    const Success extends ReadonlyArray<T.Operation> = readonly [],
    const Failure extends ReadonlyArray<T.Operation> = readonly []
  >(transaction: T.Transaction<Success, Failure>) => Effect.Effect<T.TransactionResult<Success, Failure>, EtcdError>
  /**
   * Creates a lease that lasts this many seconds, which must be a positive integer. Etcd's minimum is slightly more
   * than twice its heartbeat interval.
   */
  readonly grant: (ttlSeconds: number) => Effect.Effect<T.Lease, EtcdError>
  /**
   * Renews a lease once, and fails with `LeaseNotFound` if the lease has expired. A renewal is urgent, so the client
   * also tries the next endpoint after each eighth of `requestTimeout` without a response, for up to `retryFor`.
   */
  readonly keepAlive: (lease: string) => Effect.Effect<T.Lease, EtcdError>
  /** Ends a lease, and deletes the keys that belong to it. */
  readonly revoke: (lease: string) => Effect.Effect<void, EtcdError>
  readonly timeToLive: (lease: string) => Effect.Effect<T.LeaseState, EtcdError>
  /**
   * Streams all changes of these keys, in order and exactly once, across reconnects. The stream fails with `Compacted`
   * if the next events are not available any more, and with the last error if etcd is unavailable for `watchRetryFor`.
   */
  readonly watch: (keys: T.Keys, options?: T.WatchOptions) => Stream.Stream<T.WatchBatch, EtcdError>
  /** Deletes the history before this revision. */
  readonly compact: (revision: number) => Effect.Effect<void, EtcdError>
  /** The status of the endpoint in use. */
  readonly status: Effect.Effect<T.Status, EtcdError>
  /** The status of every endpoint that responds. A custom client may omit this member. */
  readonly statuses?: Effect.Effect<ReadonlyArray<T.Status>>
}

/**
 * The service that `Etcd.layerClient` needs. `Etcd.layerEtcdClient` and `EtcdMemory.layerClient` provide it.
 *
 * @example
 * ```ts fragment
 * const readLimit = Etcd.EtcdClient.use((etcd) => etcd.get("limits/orders"))
 * ```
 */
export const EtcdClient: Context.Service<EtcdClient, EtcdClient> = Context.Service<EtcdClient>("sworm/EtcdClient")
