/**
 * Decides who gets a process that runs on both sides of a network partition. An instance closes when the other has
 * written its row. If it restarted immediately, the two sides would reject each other's commits in turn.
 *
 * So the side with the lower epoch waits until the other has stored nothing for a while. The side with the higher epoch
 * fences the row, since a busy instance could otherwise win every race to write it.
 */
import { isClusterWhole, isUnknownBoot, mayReturn } from "../../kinds/formerHolders.ts"
import type { Members } from "../../membership/backend.ts"
import type { Core } from "../../node/core.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { bootOf, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"

/** How long the other side must have stored nothing before this side takes the process. */
export const OTHER_INSTANCE_IDLE_MS = 15_000

/** A suspected node counts, too, since the other side may have declared this side dead first. */
const isOutOfReach = (members: Members, holder: SectionId): boolean => {
  const member = members.member(nodeOf(holder))
  return (member?.status === "suspect" && member.boot === bootOf(holder)) || mayReturn(members, holder) ||
    (isUnknownBoot(members, holder) && !isClusterWhole(members))
}

/** Returns what a failover does about a row, or `undefined` if no other side has written the row recently. */
export const contestOver = (
  { parts: { authority, members, wallMs } }: Core,
  { view: { claims: [top] } }: NameSlot,
  { epoch, holder, takenMs }: ProcessRow
): "wait" | "fence" | undefined => {
  if (authority !== undefined || top?.claim.mode !== "released") return undefined
  if (!isOutOfReach(members, holder) || Math.abs(wallMs() - takenMs) >= OTHER_INSTANCE_IDLE_MS) return undefined
  return epoch >= top.claim.epoch ? "wait" : "fence"
}
