/**
 * Keeps a leaving voter in the cluster until its vote has passed to a member that stays, and while another voter may have
 * crashed. Without this node's vote, the others might never take the dead one's vote away ("Voters" in partitions.md).
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { MIN_STEP_MS, type WithinLeaveBudget } from "./leaveBudget.ts"

/** The wait usually lasts for a few round trips. */
const POLL_MS = 10

/** Waits until one sworm, or each sworm, can do without the vote of this node. */
export const awaitOtherVoters = (
  { parts: { nowMs }, quorum }: Core,
  withinBudget: WithinLeaveBudget,
  sworm?: string
): Effect.Effect<unknown> =>
  Effect.suspend(() => {
    const sinceMs = nowMs()
    const isNeeded = (): boolean =>
      quorum.swormsWithElections().some((id) => (sworm ?? id) === id && quorum.elections.needsOwnVote(id, sinceMs))
    if (!isNeeded()) return Effect.void
    quorum.requestContactNow()
    return withinBudget(
      () => "another member to take the vote of this node, or a silent one to lose its vote",
      // This wait gets no overtime, which is reserved for saving states.
      (limitMs) => limitMs > MIN_STEP_MS ? Effect.repeat(Effect.sleep(POLL_MS), { while: isNeeded }) : Effect.void,
      0
    )
  })
