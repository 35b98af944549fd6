/**
 * Keeps an execution failed once its compensations have begun. The journal lacks the errors and defects of the body, so a
 * replay may get past the failure, and would build on steps that are undone.
 */
import { Clock, Effect } from "effect"
import { ALREADY_UNDONE } from "./failures.ts"
import type { Pass } from "./pass.ts"
import { change } from "./turns.ts"

/** Time for the other branches to replay, and so to register their compensations. */
const REPLAY_MS = 1000

/**
 * Runs before each step that the journal lacks. The first step of a compensation stores that the body has failed. A replay of that
 * body begins no step: a branch waits for as long as the body had run, so that the same timeout can cut it off again.
 */
export const beforeNewStep = (pass: Pass): Effect.Effect<void> =>
  Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
    const { failedAfterMs, interrupt } = pass.journal.state
    if (failedAfterMs === undefined) {
      // an unsafe interrupt is final already
      if (!pass.isUndoing || interrupt === "unsafe") return Effect.void
      return Effect.asVoid(pass.journal.commit(change(pass.self, { failedAfterMs: Math.max(0, nowMs - pass.startMs) })))
    }
    if (pass.isFinalizing) return Effect.void
    return Effect.delay(Effect.die(ALREADY_UNDONE), REPLAY_MS + (pass.isOnBody ? 0 : failedAfterMs))
  })
