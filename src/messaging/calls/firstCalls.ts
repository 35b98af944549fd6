/**
 * The first steps of a call through `ensure` whose name this node doesn't know: the lookup and the registration.
 * `registry/register.ts` has the order of all steps of a start.
 */
import { Effect, Fiber } from "effect"
import { isTraced } from "../../process/load/tracing.ts"
import { checkName } from "../../model/hosted/nameLimit.ts"
import { alreadyExecuted } from "../../process/messages/callIdentity.ts"
import { notRun } from "../../process/messages/notRunErrors.ts"
import type { CallEffect, OutgoingCall } from "./localCall.ts"
import type { Located } from "./locator.ts"
import type { RoutingParts } from "./routingParts.ts"

/** The steps that a first call shares with all other calls. */
export interface OrdinaryCalls {
  /** Looks a call's name up once, and fails at the deadline. */
  readonly lookUp: (call: OutgoingCall, deadlineMs: number) => Effect.Effect<Located, unknown>
  /** Continues a call whose lookup has returned `located`. */
  readonly send: (call: OutgoingCall, encoded: unknown, deadlineMs: number, located: Located) => CallEffect
  /** Begins a call anew, now that its name is registered. */
  readonly begin: (call: OutgoingCall, timeoutMs: number) => CallEffect
}

/** Registers the names of calls through `ensure`. A call's timeout pauses during its registration. */
export class FirstCalls {
  readonly #parts: RoutingParts
  readonly #calls: OrdinaryCalls

  constructor(parts: RoutingParts, calls: OrdinaryCalls) {
    this.#parts = parts
    this.#calls = calls
  }

  /** Begins with the registration if that can replace the lookup, and otherwise with the lookup. */
  begin(call: OutgoingCall, encoded: unknown): CallEffect {
    const { message, name, register, sworm, timeoutMs } = call
    // A trace would show an early registration as a failed one whenever the name has to be looked up after all.
    const isEarly = !isTraced(Fiber.getCurrent()) &&
      this.#parts.directory.mayRegisterEarly?.(sworm, name, message.type, timeoutMs) === true
    if (!isEarly) return this.#lookUp(call, encoded, timeoutMs)
    return Effect.flatMap(
      register!(timeoutMs),
      (outcome) =>
        typeof outcome === "boolean"
          ? this.#callIfRegistered(call, timeoutMs, outcome)
          : this.#lookUp(call, encoded, outcome.isAcknowledged ? timeoutMs : timeoutMs - outcome.spentMs)
    )
  }

  #lookUp(call: OutgoingCall, encoded: unknown, timeoutMs: number): CallEffect {
    const { nowMs, processes } = this.#parts
    const deadlineMs = nowMs() + timeoutMs
    return Effect.flatMapEager(
      this.#calls.lookUp(call, deadlineMs),
      (located) =>
        located === undefined && processes.getProcessOrAdopted(call.sworm, call.name) === undefined
          ? this.onAbsentName(call, deadlineMs - nowMs())
          : this.#calls.send(call, encoded, deadlineMs, located)
    )
  }

  /** Handles a name that is not registered. A call through `ensure` registers the name, and any other call fails. */
  onAbsentName(call: OutgoingCall, timeoutMs: number): CallEffect {
    if (call.register === undefined) return this.#callIfRegistered(call, timeoutMs, false)
    return Effect.flatMap(call.register(), (outcome) => this.#callIfRegistered(call, timeoutMs, outcome === true))
  }

  #callIfRegistered(call: OutgoingCall, timeoutMs: number, isRegistered: boolean): CallEffect {
    if (isRegistered) return this.#calls.begin(call, timeoutMs)
    const { message, name, register } = call
    const isSpent = message.hasKey === true && register === undefined
      ? this.#parts.directory.isSpent?.({ ...call, timeoutMs })
      : undefined
    const fail = (wasExecuted: boolean): CallEffect =>
      Effect.fail(
        wasExecuted ? alreadyExecuted(name) : notRun(name, "NotRegistered", checkName("name", name)?.message ?? "")
      )
    return isSpent === undefined ? fail(false) : Effect.flatMapEager(isSpent, fail)
  }
}
