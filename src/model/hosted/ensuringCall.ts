/** What a registration knows about the call through `ensure` that has asked for it. */
import { Context, type Effect } from "effect"
import type { RegistrationId } from "../../protocol/rules/ids.ts"

/**
 * What is left of an early registration, which takes the place of a call's lookup, if the registration has ended without
 * starting a process. The call then looks its name up after all.
 */
export interface UndecidedRegistration {
  /** The id, if the registrar may have made the registration. The call's next registration then uses the same id. */
  readonly reg: RegistrationId | undefined
  readonly spentMs: number
  /** Whether the registrar has responded at all. If it hasn't, `spentMs` counts against the call, as a lookup would. */
  readonly isAcknowledged: boolean
}

export interface EnsuringCall {
  readonly sworm: string
  readonly name: string
  /** Whether the call only reads, and therefore commits nothing. */
  readonly isRead: boolean
  /** The call's timeout, if the name has not been looked up, so that the registration is an early one. */
  readonly earlyTimeoutMs: number | undefined
  /** An early registration is undecided until the registrar has found the name free. The next one continues from it. */
  undecided: UndecidedRegistration | undefined
}

/**
 * Is set while a call through `ensure` is registering its name. An overloaded store may reject the lookup that precedes
 * the registration, but it lets a call finish once the registration has begun.
 */
export const CurrentEnsuringCall: Context.Reference<EnsuringCall | undefined> = Context.Reference<
  EnsuringCall | undefined
>("sworm/EnsuringCall", {
  defaultValue: () => undefined
})

/** Is set while a call with a key, which has not been checked against the spent keys of its name, registers that name. */
export const IsForKey: Context.Reference<boolean> = Context.Reference("sworm/IsForKey", {
  defaultValue: (): boolean => false
})

/** Registers a call's name, and returns whether the call can continue. With `earlyTimeoutMs`, the registration is early. */
export type RegisterForCall = (earlyTimeoutMs?: number) => Effect.Effect<boolean | UndecidedRegistration>
