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
  const stuck = Effect.gen(function* () {
    let silent = 0
    let before = answered()
    for (let parts = 1; parts <= TIMES * PARTS; parts++) {
      yield* Effect.sleep(limitMs / PARTS)
      const now = answered()
      silent = now > before ? 0 : silent + 1
      before = now
      if (silent === PARTS) return yield* Effect.fail(orElse(parts * limitMs / PARTS))
    }
    return yield* Effect.fail(orElse(TIMES * limitMs))
  })
  return Effect.raceFirst(effect, stuck)
}
