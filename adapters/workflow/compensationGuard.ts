/**
 * Ensures that an execution remains failed once its compensations have started. The journal doesn't contain the errors
 * and defects of the body, so a replay may get past the failure, and would then build on compensated steps.
 */
import { Clock, Effect } from "effect"
import { ALREADY_COMPENSATED } from "./failures.ts"
import type { Pass } from "./pass.ts"
import { changeState } from "./stateChanges.ts"

/**
 * How long a replay of a failed workflow waits before it fails again, so that the other branches can replay and
 * register their compensations.
 */
const REPLAY_MS = 1000

/**
 * Runs before each workflow step that is not in the journal yet.
 *
 * Before the first step of a compensation, this function stores that the workflow's body has failed. In a later replay
 * of that body, it fails the branch instead of letting a new step start. A forked branch first waits as long as the
 * body originally ran, so that a timeout that interrupted the branch then can interrupt it again.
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
    return Effect.delay(Effect.die(ALREADY_COMPENSATED), REPLAY_MS + (pass.isOnBodyFiber ? 0 : failedAfterMs))
  })
