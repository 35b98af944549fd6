/**
 * Decides which members have certainly ended. Such a member runs no process on any side of a network partition, so it has no
 * vote in a quorum, and no failover waits for it. A member that is merely dead may be alive on the other side.
 */
import type { MemberRecord } from "./members.ts"

/** The facts about a node's port with which another node can prove that node's death. */
export interface PortDescription {
  /** The network on whose loopback interface the node listens, or `undefined` if the node listens elsewhere. */
  readonly loopback: string | undefined
  /** The input of `DeathProofs.isAbandoned`, if the node has one. */
  readonly text: string | undefined
}

/** What this node has observed of the members itself. Both times are on this node's monotonic clock. */
export interface MemberObservations {
  /** Returns the time at which this node first saw this boot of the member. */
  readonly firstSeenMs: (member: MemberRecord) => number
  /** Returns the latest time at which the member was certainly running, or `-Infinity`. */
  readonly lastAliveMs: (member: MemberRecord) => number
}

/**
 * Returns the members that were replaced by a later node at their address, as after a restart with a new id. An address
 * leads to one node, so the earlier node has ended. If two nodes of one address were running at the same time, that
 * address is misconfigured, and proves nothing.
 */
const replacedMembers = (
  members: ReadonlyArray<MemberRecord>,
  { firstSeenMs, lastAliveMs }: MemberObservations
): ReadonlyArray<MemberRecord> => {
  const membersByAddress = new Map<string, Array<MemberRecord>>()
  for (const member of members.toSorted((a, b) => a.boot - b.boot)) {
    if (member.address === "") continue
    const earlierMembers = membersByAddress.get(member.address)
    if (earlierMembers === undefined) membersByAddress.set(member.address, [member])
    else earlierMembers.push(member)
  }
  return [...membersByAddress.values()].flatMap((inOrder) => {
    const earlierMembers = inOrder.slice(0, -1)
    const isShared = earlierMembers.some((member, index) => lastAliveMs(member) >= firstSeenMs(inOrder[index + 1]!))
    return isShared ? [] : earlierMembers.filter(({ status }) => status === "suspect" || status === "dead")
  })
}

/**
 * Returns the members that may still be running. The others have left, were replaced at their address, or were confirmed
 * as stopped by an operator or a proof. An automatic eviction proves nothing, since both sides of a partition can make one.
 */
export const withoutEndedMembers = (
  members: ReadonlyArray<MemberRecord>,
  observations: MemberObservations
): ReadonlyArray<MemberRecord> => {
  const replaced = new Set(replacedMembers(members, observations))
  return members.filter((member) =>
    member.status !== "left" && member.confirmedStopped !== true && !replaced.has(member)
  )
}

/** A member with a vote, as a placement's `survives` sees it. */
export interface Voter {
  readonly id: string
  readonly boot: number
}
