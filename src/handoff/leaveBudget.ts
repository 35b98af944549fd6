/**
 * The time that a node has for handing its processes off. Layers that depend on each other close in turn, and a sworm
 * can't tell whether its whole program stops. So all sworms share one `shutdownTimeout`, which refills while none of
 * them is closing.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { info } from "../util/log.ts"

/**
 * How long a leaving node may exceed `shutdownTimeout`. The manual tells operators to allow 10 seconds between that
 * timeout and killing the node.
 */
export const OVERTIME_MS = 9000
/**
 * The minimum time limit for a step of a shutdown, so that processes can store their states even after `OVERTIME_MS` is
 * used up.
 */
export const MIN_STEP_MS = 100
/** The interval at which a slow step logs what it waits for. */
const REPORT_EVERY_MS = 5000

/**
 * Runs a step with a time limit: the rest of `shutdownTimeout`, or a third of the remaining time including
 * `overtimeMs`, whichever is longer. A sworm that is stuck therefore leaves some time for the sworms that close after
 * it. `awaited` describes for the log what the step is waiting for.
 */
export type WithinLeaveBudget = (
  awaited: () => string,
  step: (limitMs: number) => Effect.Effect<unknown>,
  overtimeMs?: number
) => Effect.Effect<unknown>

export const makeLeaveBudget = (
  { parts: { nowMs, options: { shutdownTimeoutMs }, waitedForCallsMs } }: Core
): WithinLeaveBudget => {
  let [remainingMs, countedAtMs, activeSteps] = [shutdownTimeoutMs, nowMs(), 0]
  const updateBudget = (stepDelta: number): void => {
    remainingMs = Math.min(shutdownTimeoutMs, remainingMs + (activeSteps > 0 ? -1 : 1) * (nowMs() - countedAtMs))
    countedAtMs = nowMs()
    activeSteps += stepDelta
  }
  return (awaited, step, fullOvertimeMs = OVERTIME_MS) =>
    Effect.suspend(() => {
      updateBudget(1)
      const overtimeMs = Math.max(0, Math.min(fullOvertimeMs, OVERTIME_MS - (waitedForCallsMs?.() ?? 0)))
      const limitMs = Math.min(shutdownTimeoutMs, Math.max(MIN_STEP_MS, remainingMs, (remainingMs + overtimeMs) / 3))
      const untilMs = nowMs() + limitMs
      const report = Effect.suspend(() =>
        info(`The shutdown waits for ${awaited()}, for at most ${Math.ceil((untilMs - nowMs()) / 1000)} more seconds`)
      )
      const reportUntilLimit = Effect.gen(function* () {
        for (let leftMs = limitMs; leftMs > 0; leftMs -= REPORT_EVERY_MS) {
          if (leftMs < limitMs) yield* report
          yield* Effect.sleep(Math.min(leftMs, REPORT_EVERY_MS))
        }
      })
      return Effect.ensuring(Effect.raceFirst(step(limitMs), reportUntilLimit), Effect.sync(() => updateBudget(-1)))
    })
}
