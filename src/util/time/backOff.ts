/** Exponential backoff with jitter. */
import { Effect, Random } from "effect"

const FIRST_DELAY_MS = 50
const MAX_DELAY_MS = 2000

/**
 * Returns the delay before a retry. The limit doubles from 50 ms to 2 s, and the delay is random between half and all
 * of the limit, so that concurrent retries spread out.
 */
export const backOffMs = (attempt: number): Effect.Effect<number> =>
  Effect.map(
    Random.next,
    (random) => Math.ceil(Math.min(FIRST_DELAY_MS * 2 ** attempt, MAX_DELAY_MS) * (0.5 + random / 2))
  )

/** Sleeps for `backOffMs`. */
export const backOff = (attempt: number): Effect.Effect<void> => Effect.flatMap(backOffMs(attempt), Effect.sleep)
