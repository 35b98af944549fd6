/**
 * The _output gate_ delays the outgoing calls of a handler under group commit. A handler that has seen the changes of
 * earlier turns may reach other processes only once those changes are stored. This can't deadlock, since the commit of
 * those turns never waits for the handler.
 */
import { Effect, type Fiber } from "effect"
import type { CallingProcess } from "../currentProcess.ts"
import { CurrentWriter } from "../state/processImage.ts"

/**
 * Returns the effect that a fiber must run before it reaches other processes, or `undefined` if it needn't wait. The
 * effect interrupts the fiber if the commit of the earlier turns is abandoned.
 */
export const outputGate = <E>(
  fiber: Fiber.Fiber<unknown, unknown>,
  process: CallingProcess | undefined,
  timeoutMs: number,
  timeoutError: (detail: string) => E
): Effect.Effect<void, E> | undefined => {
  const turn = process?.snapshots === undefined ? undefined : fiber.getRef(CurrentWriter)
  if (turn?.kind === "stream") return undefined
  const sharesCommits = (): boolean =>
    process!.options.snapshot?.groupCommit === true || process!.currentEnvelope?.message.isStoredSendsMessage === true
  if (turn?.isVoid === true && sharesCommits()) return Effect.interrupt
  const earlierCommits = turn === undefined ? undefined : process!.handlers.awaitEarlierTurns
  if (earlierCommits === undefined) return undefined
  const detail = `it was not begun, since earlier changes of "${process!.name}" were not stored within ${timeoutMs} ms`
  return Effect.flatMap(
    Effect.timeoutOrElse(earlierCommits, { duration: timeoutMs, orElse: () => Effect.fail(timeoutError(detail)) }),
    (areStored) => areStored ? Effect.void : Effect.interrupt
  )
}
