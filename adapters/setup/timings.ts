/** Timings, in ms, with which a node may stall for 4 seconds, and a call outlasts the failover of a silent node. */
export const TIMINGS = { preset: "wan", leaseTtl: 10_000, silenceTimeout: 12_000, callTimeout: 20_000 } as const

/** The timeouts grow with a longer lease, so that they still outlast it. */
export const timeoutsFor = (leaseMs: number): { readonly silenceTimeout: number; readonly callTimeout: number } => {
  const moreMs = Math.max(0, leaseMs - TIMINGS.leaseTtl)
  return { silenceTimeout: TIMINGS.silenceTimeout + moreMs, callTimeout: TIMINGS.callTimeout + moreMs }
}
