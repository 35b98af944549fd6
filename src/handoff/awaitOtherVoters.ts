/**
 * Keeps a leaving host in the cluster while another voter may have crashed. Without this node's vote, the remaining hosts
 * might never take the dead one's vote away, and would stop ("Voters" in partitions.md).
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { MIN_STEP_MS, type WithinLeaveBudget } from "./leaveBudget.ts"

/** The wait usually lasts for one round trip. */
const POLL_MS = 10

/** Waits until the other voters of one sworm, or of all sworms, have responded or have lost their votes. */
export const awaitOtherVoters = (
  { parts: { nowMs, processes }, quorum }: Core,
  withinBudget: WithinLeaveBudget,
  sworm?: string
): Effect.Effect<unknown> =>
  Effect.suspend(() => {
    const sinceMs = nowMs()
    const isNeeded = (): boolean =>
      processes.sworms().some((hosted) =>
        (sworm ?? hosted.id) === hosted.id && quorum.isNeededToOutvote(hosted, sinceMs)
      )
    if (!isNeeded()) return Effect.void
    quorum.requestContactNow()
    return withinBudget(
      () => "a silent host to lose its vote",
      // This wait gets no overtime, which is reserved for saving states.
      (limitMs) => limitMs > MIN_STEP_MS ? Effect.repeat(Effect.sleep(POLL_MS), { while: isNeeded }) : Effect.void,
      0
    )
  })
