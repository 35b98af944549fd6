/**
 * The default timings, in ms. They let a node stall for 4 seconds, and let a call outlast the failover of an
 * unresponsive node.
 */
export const TIMINGS = {
  preset: "wan",
  leaseTtl: 10_000,
  silenceTimeout: 12_000,
  callTimeout: 20_000,
  shutdownTimeout: 20_000
} as const

/**
 * Returns the default timeouts of connections and calls for a node lease of `leaseMs`. The timeouts grow with a longer
 * lease, so that they still outlast the lease.
 */
export const timeoutsForLease = (
  leaseMs: number
): { readonly silenceTimeout: number; readonly callTimeout: number } => {
  const moreMs = Math.max(0, leaseMs - TIMINGS.leaseTtl)
  return { silenceTimeout: TIMINGS.silenceTimeout + moreMs, callTimeout: TIMINGS.callTimeout + moreMs }
}
