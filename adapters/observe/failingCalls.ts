/** Decides whether too many of the calls that this node makes fail. */
import type { Obstacle } from "../../src/services/inspection/problems.ts"
import type { MessageTotals } from "./callCounter.ts"

/**
 * A message is considered failing if at least this fraction of its calls fail. Each message is judged separately, so
 * that a frequent, healthy message can't hide a rare, failing one.
 */
const MIN_FAILURE_RATE = 0.05
/** Nothing is reported until the failing messages have at least this many failures in total. */
const MIN_FAILURES = 5

type Totals = ReadonlyArray<MessageTotals>

/**
 * Returns an `Obstacle` if too many calls have failed between the totals of a minute ago and the current totals. Both
 * arrays list the messages in the same order, with new messages at the end.
 */
export const failingCalls = (node: string, before: Totals, now: Totals): Obstacle | undefined => {
  const failingMessages = now
    .map((totals, index) => ({
      ...totals,
      calls: totals.calls - (before[index]?.calls ?? 0),
      failures: totals.failures - (before[index]?.failures ?? 0)
    }))
    .filter(({ calls, failures }) => failures > 0 && failures >= MIN_FAILURE_RATE * calls)
    .sort((a, b) => b.failures - a.failures)
  if (failingMessages.reduce((sum, { failures }) => sum + failures, 0) < MIN_FAILURES) return undefined
  const { calls, failures, lastFailure, message, sworm, type } = failingMessages[0]!
  const text = `${failures} of ${calls} calls of "${message}" to "${type}" of "${sworm}" from "${node}" have failed ` +
    `in the last minute, the latest with ${lastFailure}`
  return { kind: "failing calls", count: failingMessages.length, text }
}
