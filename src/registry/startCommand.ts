/** What a registrar asks of a host, and what comes of it. */
import { Effect } from "effect"
import type { Refused } from "../membership/backend.ts"
import type { Registered, Registration } from "../messaging/requests/messages/registration.ts"
import { type RETRY, tryAgain } from "../node/retries.ts"
import type { RegistrationId } from "../protocol/rules/ids.ts"
import type { RowDeletion } from "../protocol/rules/rows.ts"
import { NameTaken, type RegisterError } from "../SwormError.ts"

/** The request to start a process or to register an adopted name, from the name's registrar. */
export interface StartCommand {
  readonly reg: RegistrationId
  readonly registration: Registration
  /** The minimum epoch of the new instance. */
  readonly epoch: number
  /** The hybrid-clock timestamp of the registration, which orders claims with the same epoch. */
  readonly start: number
  /**
   * The stored deletion of the previous process with this name, if any. The stored data of that process is not
   * restored.
   */
  readonly storedEnd?: RowDeletion
  /** Whether the process is registered and deleted by transactions in the store. The host sets this field. */
  readonly isLife?: boolean
}

/** The outcome of an attempt to register a name; `RETRY` if it has to be repeated. */
export type StartAttempt = Effect.Effect<Registered | typeof RETRY, RegisterError>

/** Handles a rejection by an external store. The start is retried unless the store names another holder. */
export const onRefused = ({ ref }: Refused): StartAttempt =>
  ref === undefined ? tryAgain : Effect.fail(new NameTaken({ ref }))
