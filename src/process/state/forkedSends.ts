/**
 * Keeps a forked send in its turn. A forked fiber starts only when its parent yields, so a handler that forks a send and
 * then ends would commit its other changes without that send.
 */
import { Effect, Exit } from "effect"
import { mayHaveChildren } from "../../util/effect/effectInternals.ts"
import type { ProcessBase } from "../processBase.ts"

/**
 * Lets forked fibers start before the turn ends, if the handler has a child, or has built a send that hasn't run. Such a
 * send doesn't fail the turn, since a correct handler also skips sends, as in `Effect.andThen(check, self.send(…))`.
 */
export const withForkedSends = <A, E>(process: ProcessBase, handler: Effect.Effect<A, E>): Effect.Effect<A, E> => {
  const turn = process.type.receivers?.length ? process.image.history.turns.at(-1) : undefined
  return turn === undefined ? handler : Effect.onExit(handler, (exit) => {
    const mayHaveForks = turn.takeUnstartedSends() > 0 || mayHaveChildren()
    return mayHaveForks && (Exit.isSuccess(exit) || Exit.hasFails(exit)) ? Effect.yieldNow : Effect.void
  })
}
