/** What a registrar asks of a host, and what comes of it. */
import { Effect } from "effect"
import type { Refused } from "../membership/backend.ts"
import type { Registered, Registration } from "../messaging/requests/messages/registration.ts"
import { type RETRY, tryAgain } from "../node/retries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { RegistrationId } from "../protocol/rules/ids.ts"
import { HAS_SPENT_KEYS } from "../protocol/rules/spentKeys.ts"
import { NameTaken, type RegisterError, StartFailed, Unavailable } from "../SwormError.ts"
import type { RestoredState } from "./restoredState.ts"

/** The request to start a process or to register an adopted name, from the name's registrar. */
export interface StartCommand {
  readonly reg: RegistrationId
  readonly registration: Registration
  /** The minimum epoch of the new instance. */
  readonly epoch: number
  /** The hybrid-clock timestamp of the registration, which orders claims with the same epoch. */
  readonly start: number
  /** Whether the start needn't wait for its claim, since a call on this node is about to commit the first turn. */
  readonly claimMayWait?: boolean | undefined
}

/** The outcome of an attempt to register a name; `RETRY` if it has to be repeated. */
export type StartAttempt = Effect.Effect<Registered | typeof RETRY, RegisterError>

/** Handles a rejection by an external store. The start is retried unless the store names another holder. */
export const onRefused = ({ ref }: Refused): StartAttempt =>
  ref === undefined ? tryAgain : Effect.fail(new NameTaken({ ref }))

/** Declines the start of a name with spent keys, until the call that waits for the process has checked its key. */
export const declineForSpentKeys = ({ registration: { name } }: StartCommand, node: string): StartAttempt =>
  Effect.fail(new StartFailed({ name, node, detail: HAS_SPENT_KEYS }))

/** The steps of a start that both kinds share (`registry/start.ts`). The kind locks the name, and orders the steps. */
export interface StartSteps {
  /** Runs `start` while the backend lets no other node start the process. */
  readonly asOwner: (command: StartCommand, start: () => StartAttempt) => StartAttempt
  /** Returns the outcome if the process must not start here now. */
  readonly refusal: (command: StartCommand) => StartAttempt | undefined
  /** Returns the first claim of a process that has not started yet. */
  readonly claimOf: (command: StartCommand) => Claim
  /**
   * Runs `init`, and continues with the new instance and its claim, unless the name has been taken meanwhile. If the claim
   * is `stored` already, the instance gets its epoch.
   */
  readonly initialize: (
    command: StartCommand,
    restored: RestoredState | undefined,
    next: (process: LocalProcess, claim: Claim) => StartAttempt,
    stored?: Claim
  ) => StartAttempt
  /** Completes the first claim of a process that a transaction registers. */
  readonly firstClaimOfLife: (claim: Claim) => Claim
  /** Writes the claim, which lets the instance serve. */
  readonly publish: (process: LocalProcess, claim: Claim) => StartAttempt
  /** Waits until the claim of a process that has just started counts. Returns `RETRY` if the claim is rejected. */
  readonly awaitAcceptance: (started: StartAttempt) => StartAttempt
}

/** The first `init` has failed, but the store may still have the registration. Unlike other outages, this one ends a call. */
export class NameNotFreed extends Unavailable {}
