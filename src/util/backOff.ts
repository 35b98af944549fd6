/** Exponential backoff with jitter. */
import { Effect, Random } from "effect"

const FIRST_MS = 50
const LONGEST_MS = 2000

/** Doubles from 50 ms to 2 s, and returns between half and all of that, so that concurrent retries spread. */
export const backOffMs = (attempt: number): Effect.Effect<number> =>
  Effect.map(Random.next, (dice) => Math.ceil(Math.min(FIRST_MS * 2 ** attempt, LONGEST_MS) * (0.5 + dice / 2)))

/** Sleeps for `backOffMs`. */
export const backOff = (attempt: number): Effect.Effect<void> => Effect.flatMap(backOffMs(attempt), Effect.sleep)
