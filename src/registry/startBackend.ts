/** The steps of a start that depend on the kind of backend. `register.ts` has the order of all steps. */
import type { Effect } from "effect"
import type { LeaseCountdown } from "../membership/backend.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { Alarms } from "../util/time/alarms.ts"
import type { StartAttempt, StartCommand } from "../kinds/startCommand.ts"

/** `startOnGossip.ts` and `startOnStrictBackend.ts` implement these steps, which are listed in the order of a start. */
export interface StartBackend {
  // ---- on the caller's node

  /** Runs before a registration waits for its permit. */
  readonly untilReady: () => Effect.Effect<void>
  /** Whether a registration uses a store, and therefore needs a permit. */
  readonly usesStore: (sworm: string) => boolean
  /**
   * Whether the first request to a registrar needs no limit besides its own timeout. It can then be sent ahead of the
   * other steps: alone, in a batch, or in place of a lookup.
   */
  readonly sendsRequestsAhead: boolean
  /** The timers that registrations share, if the backend has any. */
  readonly deadlines: Alarms | undefined
  /** Begins to watch this node's lease, without which a registration can't succeed. */
  readonly watchLease?: () => LeaseCountdown

  // ---- on the host

  /** Runs `start` while the backend lets no other node start the process. */
  readonly asOwner: (command: StartCommand, minEpoch: number, start: () => StartAttempt) => StartAttempt
  /** Runs `claim` for an adopted name, with the lowest epoch that the backend allows. */
  readonly grantAdopted: (
    command: StartCommand,
    minEpoch: number,
    claim: (epoch: number) => StartAttempt
  ) => StartAttempt
  /** Undoes `grantAdopted`. */
  readonly release: (sworm: string, name: string) => void
  /** Whether this node has lost its lease, so that a failed start is no fault of the process. */
  readonly lacksLease: () => boolean
  /** Completes the first claim of a process that a transaction registers. */
  readonly firstClaimOfLife: (claim: Claim) => Claim
  /** Waits until the claim of a process that has just started counts. Returns `RETRY` if the claim is rejected. */
  readonly awaitAcceptance: (started: StartAttempt) => StartAttempt
}
