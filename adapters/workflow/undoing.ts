/**
 * Ensures that an execution remains failed once its compensations have started. The journal doesn't contain the errors
 * and defects of the body, so a replay may get past the failure, and would then build on compensated steps.
 */
import { Clock, Effect } from "effect"
import { ALREADY_COMPENSATED } from "./failures.ts"
import type { Pass } from "./pass.ts"
import { changeState } from "./turns.ts"

/** The time that the other branches get to replay, and thereby to register their compensations. */
const REPLAY_MS = 1000

/**
 * Runs before each step that is not in the journal. The first step of a compensation stores that the body has failed. A
 * replay of a failed body starts no new step. Instead, a branch waits as long as the body originally ran, so that the
 * same timeout can interrupt the branch again.
 */
export const beforeNewStep = (pass: Pass): Effect.Effect<void> =>
  Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
    const { failedAfterMs, interrupt } = pass.journal.state
    if (failedAfterMs === undefined) {
      // An unsafe interrupt is already final, so the failure needn't be stored.
      if (!pass.isRollingBack || interrupt === "unsafe") return Effect.void
      return Effect.asVoid(
        pass.journal.commit(changeState(pass.self, { failedAfterMs: Math.max(0, nowMs - pass.startMs) }))
      )
    }
    if (pass.isFinalizing) return Effect.void
    return Effect.delay(Effect.die(ALREADY_COMPENSATED), REPLAY_MS + (pass.isOnBody ? 0 : failedAfterMs))
  })
