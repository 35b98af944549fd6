/** Options of the etcd backend. */
import type { Duration } from "effect"
import { type StoreOptions, ttlSeconds } from "../../src/membership/strict/options.ts"
import type { EtcdOptions } from "./client.ts"

/** The options of `Etcd.layerClient`. */
export interface BackendOptions extends StoreOptions {
  /**
   * The largest encoded state that etcd holds during a move, as on every strict backend. Etcd accepts requests of up to
   * 1.5 MiB, unless you raise its `--max-request-bytes`. Default 1 MiB.
   */
  readonly maxKeptBytes?: number | undefined
}

/** The options of `Etcd.layer`, which combine the options of the backend and of its client. */
export interface EtcdBackendOptions extends BackendOptions, Omit<EtcdOptions, "requestTimeout"> {
  /**
   * The timeout for one endpoint's response.
   *
   * With a lower value the next endpoint is tried sooner, but a write with a late response has an unknown outcome.
   * Default: a quarter of `leaseTtl`, at most 2 seconds. Lease renewals are sent to the next endpoint after an eighth
   * of this timeout.
   */
  readonly requestTimeout?: Duration.Input | undefined
}

const TIMEOUT_FRACTION_OF_TTL = 0.25
const MAX_DEFAULT_TIMEOUT_MS = 2000

/** Returns the client's options, with the defaults that depend on the lease's duration. */
export const clientOptions = (options: EtcdBackendOptions): EtcdOptions => ({
  ...options,
  requestTimeout: options.requestTimeout ??
    Math.min(MAX_DEFAULT_TIMEOUT_MS, 1000 * ttlSeconds(options) * TIMEOUT_FRACTION_OF_TTL)
})
