/**
 * A wake on the gossip backend. The waker publishes the record's claim as released, without a successor. The rest is an
 * ordinary failover: the home node starts the process from its stored state.
 */
import { Effect, Exit } from "effect"
import { sectionOf } from "../../membership/memberViews.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { restoreClaim, type WakeBackend } from "./wakeBackend.ts"

export const wakeOnGossip = (core: Core): WakeBackend => ({
  wake: (sworm, sleeping) =>
    Effect.map(isClaimedByHolder(core, sworm, sleeping.name, sleeping.record.holder), (isClaimed) => {
      if (!isClaimed) restoreClaim(core, sworm, sleeping)
      return "coming"
    }),
  awaitRestoredClaim: () => Exit.void
})

/** Whether the node that last ran the process still has a claim for it, which has not reached this node yet. */
const isClaimedByHolder = (core: Core, sworm: string, name: string, holder: SectionId): Effect.Effect<boolean> => {
  const { members, node, requests } = core.parts
  const id = nodeOf(holder)
  // The comparison uses the section id, which includes the boot, since a member that has restarted no longer has its
  // earlier claims.
  const isPresent = members.view().present.some((member) => sectionOf(member) === holder)
  if (holder === node.section || !isPresent) return Exit.succeed(false)
  // A failed request counts as "yes", so that the process isn't started twice. Before the caller retries, the other
  // node either responds or is declared dead.
  return Effect.orElseSucceed(requests.ask(id, Method.claimed, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), () => true)
}
