/**
 * A start on a strict backend, where the store grants each name, and must accept each claim. Every step needs this
 * node's lease.
 */
import { Effect, Exit } from "effect"
import { onRefused, type StartAttempt } from "../kinds/startCommand.ts"
import type { Authority, Refused } from "../membership/backend.ts"
import type { Core } from "../node/core.ts"
import { RETRY, tryAgain } from "../node/retries.ts"
import { withExtras } from "../protocol/rules/claimExtras.ts"
import { LOST_REPLICAS } from "../protocol/rules/durableNames.ts"
import type { RegisterError } from "../SwormError.ts"
import type { StartBackend } from "./startBackend.ts"

export const startOnStrictBackend = (core: Core, authority: Authority): StartBackend => {
  const retryIfLeaseLost = (error: RegisterError): StartAttempt =>
    error._tag === "Unavailable" && !authority.holds() ? tryAgain : Exit.fail(error)
  const retryIfUnowned = (error: RegisterError | Refused): StartAttempt =>
    error._tag === "Refused" ? tryAgain : retryIfLeaseLost(error)
  return {
    untilReady: () => Exit.void,
    usesStore: () => true,
    sendsRequestsAhead: false,
    deadlines: authority.deadlines,
    watchLease: () => authority.watchLease(),
    asOwner: ({ registration: { name, sworm } }, minEpoch, start) => {
      if (core.parts.directory.isClaimed(sworm, name)) return start()
      return Effect.catch(authority.owning(sworm, name, minEpoch, Effect.suspend(start)), retryIfUnowned)
    },
    grantAdopted: ({ registration: { name, sworm } }, minEpoch, claim) =>
      Effect.catch(
        Effect.flatMap(authority.acquire(sworm, name, minEpoch), ({ epoch }) => claim(epoch)),
        (error) => error._tag === "Refused" ? onRefused(error) : retryIfLeaseLost(error)
      ),
    release: (sworm, name) => authority.release(sworm, name),
    lacksLease: () => !authority.holds(),
    // The first commit would otherwise add the `replicas` field, at the cost of one more write to the registry and to the
    // record. A failover learns from the empty row that nothing is stored.
    firstClaimOfLife: (claim) => withExtras(claim, { replicas: { ...LOST_REPLICAS, epoch: claim.epoch } }),
    awaitAcceptance: (started) =>
      Effect.flatMapEager(
        started,
        (registered): StartAttempt =>
          registered === RETRY
            ? tryAgain
            : Effect.mapEager(authority.accepted(registered.version), (isAccepted) => isAccepted ? registered : RETRY)
      )
  }
}
