/**
 * A timeout for requests in a queue. As long as the store answers others, however slowly, their turn comes; if it answers
 * none, it may never come.
 */
import { Effect } from "effect"

/** Upper limit of the whole wait, as a multiple of the timeout. */
const TIMES = 6
/**
 * The timeout is split into this many parts. After a stall the node handles the answers that have arrived before the next
 * part begins, and doesn't find the whole timeout expired.
 */
const PARTS = 10

/** Fails if `answered` has not risen for `limitMs`. */
export const whileAnswered = <A, E, E2>(
  effect: Effect.Effect<A, E>,
  { answered, limitMs, orElse }: {
    readonly answered: () => number
    readonly limitMs: number
    readonly orElse: (waitedMs: number) => E2
  }
): Effect.Effect<A, E | E2> => {
  const stuck = (parts: number, silent: number, before: number): Effect.Effect<never, E2> =>
    silent === PARTS || parts === TIMES * PARTS ? Effect.fail(orElse(parts * limitMs / PARTS)) : Effect.flatMap(
      Effect.sleep(limitMs / PARTS),
      () => stuck(parts + 1, answered() > before ? 0 : silent + 1, answered())
    )
  return Effect.raceFirst(effect, Effect.suspend(() => stuck(0, 0, answered())))
}
