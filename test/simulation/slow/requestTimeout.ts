/**
 * Gives the simulated strict store the request timeout of the PostgreSQL backend. Without it, a request that meets a cut
 * of a few milliseconds blocks all writes of its node for ten seconds, which no real backend does.
 */
import { Effect } from "effect"
import { requestMsOf } from "../../../adapters/postgres/Options.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import type { SharedStore, StoreError } from "../../../src/membership/strict/sharedStore.ts"

const REQUEST_MS = requestMsOf({ leaseTtl: TIMINGS.leaseTtl })

const limited = <A>(request: Effect.Effect<A, StoreError>): Effect.Effect<A, StoreError> =>
  Effect.timeoutOrElse(request, {
    duration: REQUEST_MS,
    orElse: () =>
      Effect.fail({ reason: "Timeout", message: `the simulated store has not responded in ${REQUEST_MS} ms` })
  })

export const withRequestTimeout = (store: SharedStore): SharedStore => ({
  ...store,
  grant: (ttlSeconds) => limited(store.grant(ttlSeconds)),
  keepAlive: (lease) => limited(store.keepAlive(lease)),
  revoke: (lease) => limited(store.revoke(lease)),
  txn: (transaction) => limited(store.txn(transaction)),
  range: (keys, options) => limited(store.range(keys, options))
})
