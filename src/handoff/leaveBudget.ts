/**
 * The time that a node has for giving its processes away. Layers that depend on each other close in turn, and a sworm can't tell
 * whether its whole program stops. So all sworms share one `shutdownTimeout`, which refills while none of them is closing.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"

/** The manual asks for 10 seconds between `shutdownTimeout` and a kill. */
export const OVERTIME_MS = 9000
/** The time for last commits when even that is used up. */
export const MIN_STEP_MS = 100

/**
 * Runs a step for the rest of `shutdownTimeout`, or for a third of what is left with this overtime: a sworm that is stuck leaves
 * some time to the next ones.
 */
export type InTime = (step: (limitMs: number) => Effect.Effect<unknown>, overtimeMs?: number) => Effect.Effect<unknown>

export const makeLeaveBudget = ({ parts: { nowMs, options: { shutdownTimeoutMs } } }: Core): InTime => {
  let [leftMs, countedAtMs, steps] = [shutdownTimeoutMs, nowMs(), 0]
  const count = (change: number): void => {
    leftMs = Math.min(shutdownTimeoutMs, leftMs + (steps > 0 ? -1 : 1) * (nowMs() - countedAtMs))
    countedAtMs = nowMs()
    steps += change
  }
  return (step, overtimeMs = OVERTIME_MS) =>
    Effect.suspend(() => {
      count(1)
      const limitMs = Math.min(shutdownTimeoutMs, Math.max(MIN_STEP_MS, leftMs, (leftMs + overtimeMs) / 3))
      return Effect.ensuring(Effect.timeoutOption(step(limitMs), limitMs), Effect.sync(() => count(-1)))
    })
}
