/**
 * The output gate of group commit: a handler that has seen the changes of earlier turns reaches other processes only once those
 * are stored. Their commit never waits for the handler.
 */
import { Effect, type Fiber } from "effect"
import { CurrentWriter } from "./processImage.ts"
import type { CallingProcess } from "./currentProcess.ts"

/** Returns the wait for the code on a fiber, or `undefined` if it has none. The code is interrupted if the turns are undone. */
export const outputGate = <E>(
  fiber: Fiber.Fiber<unknown, unknown>,
  process: CallingProcess | undefined,
  timeoutMs: number,
  late: (detail: string) => E
): Effect.Effect<void, E> | undefined => {
  const turn = process?.snapshots === undefined ? undefined : fiber.getRef(CurrentWriter)
  if (turn?.kind === "stream") return undefined
  const isShared = (): boolean =>
    process!.options.snapshot?.groupCommit === true || process!.atHand?.message.isOfSends === true
  if (turn?.isVoid === true && isShared()) return Effect.interrupt
  const earlier = turn === undefined ? undefined : process!.handlers.heldTurns
  if (earlier === undefined) return undefined
  const detail = `it was not begun, since earlier changes of "${process!.name}" were not stored within ${timeoutMs} ms`
  return Effect.flatMap(
    Effect.timeoutOrElse(earlier, { duration: timeoutMs, orElse: () => Effect.fail(late(detail)) }),
    (areStored) => areStored ? Effect.void : Effect.interrupt
  )
}
