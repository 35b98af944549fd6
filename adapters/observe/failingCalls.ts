/** Decides whether too many of the calls that this node makes fail. */
import type { Obstacle } from "../../src/services/inspection/problems.ts"
import type { MessageTotals } from "./calls.ts"

/** A message counts if this share of its calls fails, so that a busy message can't hide a rare one. */
const MIN_SHARE = 0.05
/** Fewer failures, of all such messages together, are no condition. */
const MIN_FAILURES = 5

type Totals = ReadonlyArray<MessageTotals>

/** Compares the totals with those of a minute ago. Both are in the same order, with new messages at the end. */
export const failingCalls = (node: string, before: Totals, now: Totals): Obstacle | undefined => {
  const failing = now
    .map((one, at) => ({
      ...one,
      calls: one.calls - (before[at]?.calls ?? 0),
      failures: one.failures - (before[at]?.failures ?? 0)
    }))
    .filter(({ calls, failures }) => failures > 0 && failures >= MIN_SHARE * calls)
    .sort((a, b) => b.failures - a.failures)
  if (failing.reduce((sum, { failures }) => sum + failures, 0) < MIN_FAILURES) return undefined
  const { calls, failures, lastFailure, message, sworm, type } = failing[0]!
  const text = `${failures} of ${calls} calls of "${message}" to "${type}" of "${sworm}" from "${node}" have failed ` +
    `in the last minute, the latest with ${lastFailure}`
  return { kind: "failing calls", count: failing.length, text }
}
