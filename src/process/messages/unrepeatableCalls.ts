/**
 * Counts the calls and casts of a keyed turn that a second run of its handler could double. A turn that fails with a
 * `CallError` may run again only if it has made none (`idempotentCalls.ts`).
 */
import { Effect, Exit, type Fiber } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { hasKeyValue } from "../../model/schemas/idempotencyKey.ts"
import { CallError } from "../../SwormError.ts"
import { errorOf } from "../../util/effect/exits.ts"
import { CurrentWriter, type Turn } from "../state/processImage.ts"

/** Returns the turn that has to count a message from this fiber. A read and a message with a key can be repeated. */
export const turnCountingCall = (
  fiber: Fiber.Fiber<unknown, unknown>,
  message: Message,
  payload: unknown
): Turn | undefined => {
  const writer = fiber.getRef(CurrentWriter)
  const turn = writer?.kind === "turn" ? writer as Turn : undefined
  if (turn?.unrepeatableCalls === undefined || message.isRead === true) return undefined
  return message.hasKey === true && hasKeyValue(payload) ? undefined : turn
}

/**
 * Counts a call from its start, unless it turns out to have had no effect: it hasn't run, or its handler has crashed.
 * `isCallee` tells that crash from one of another process, which a handler may pass on although it commits its changes.
 */
export const countCall = <A, E>(
  turn: Turn,
  isCallee: (name: string) => boolean,
  call: Effect.Effect<A, E>,
  isUnsent?: (result: A) => boolean
): Effect.Effect<A, E> =>
  Effect.suspend(() => {
    turn.countUnrepeatableCalls(1)
    return Effect.onExit(call, (exit) => {
      const error = errorOf(exit)
      const hadNoEffect = exit._tag === "Success"
        ? isUnsent?.(exit.value) === true
        : error instanceof CallError && (!error.mayHaveRun || (error.code === "Crashed" && isCallee(error.name)))
      if (hadNoEffect) turn.countUnrepeatableCalls(-1)
      return Exit.void
    })
  })
