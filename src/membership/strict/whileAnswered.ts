/**
 * A timeout for requests in a queue. As long as the store answers others, however slowly, their turn comes; if it answers
 * none, it may never come.
 */
import { Effect } from "effect"
import type { Alarms } from "../../util/alarms.ts"
import { runWatched } from "../../util/timeLimit.ts"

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
  { answered, deadlines, limitMs, orElse }: {
    readonly deadlines: Alarms
    readonly answered: () => number
    readonly limitMs: number
    readonly orElse: (waitedMs: number) => E2
  }
): Effect.Effect<A, E | E2> =>
  runWatched<A, E, E2>(effect, (giveUp) => {
    let [parts, silent, before] = [0, 0, answered()]
    const look = (): void => {
      parts++
      silent = answered() > before ? 0 : silent + 1
      before = answered()
      if (silent === PARTS || parts === TIMES * PARTS) giveUp(Effect.fail(orElse(parts * limitMs / PARTS)))
      else alarm = deadlines.in(limitMs / PARTS, look)
    }
    let alarm = deadlines.in(limitMs / PARTS, look)
    return () => deadlines.cancel(alarm)
  })
