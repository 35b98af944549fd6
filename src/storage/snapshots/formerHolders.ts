/** Tells whether a node that had a state will bring it itself, may still bring it, or never will. */
import type { Members } from "../../membership/backend.ts"
import type { NameView } from "../../protocol/rules/claims.ts"
import { bootOf, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { sectionOf } from "../../membership/views.ts"
import type { Core } from "../../node/core.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"

/** Whether the former holder is gone, or no longer runs the process, and so will not merge its state itself. */
export const isLeft = (view: NameView, holder: SectionId, isGone: boolean): boolean => {
  const claim = view.claims.find(({ section }) => section === holder)?.claim
  return isGone || claim === undefined || claim.mode === "released"
}

/** Whether a node that counts as dead may only be cut off, and come back with its snapshots. */
export const mayReturn = (members: Members, section: SectionId): boolean => {
  const member = members.member(nodeOf(section))
  return member?.status === "dead" && member.boot === bootOf(section) && member.forgotten !== true
}

/**
 * Whether this node has never heard of a run of a node. One that has started behind a partition is unknown even if an earlier
 * run of its id is still listed as a member.
 */
export const isStranger = (members: Members, section: SectionId): boolean =>
  (members.member(nodeOf(section))?.boot ?? -Infinity) < bootOf(section)

/** Whether no member is away, and so no copy of a process can run unknown to this node. */
export const isClusterWhole = (members: Members): boolean =>
  members.everyone().every(({ status }) => status === "alive" || status === "left")

/** The members that may run processes of a sworm. On gossip a dead host counts, too: it may be behind a split. */
export const possibleHosts = ({ parts: { authority, directory, members } }: Core, sworm: string): Array<MemberRecord> =>
  members.everyone().filter((member) => {
    const section = sectionOf(member)
    const isGone = authority === undefined ? member.status === "left" : members.isGone(section)
    return !isGone && (directory.offer(sworm, section) ?? directory.storeOf(sworm, section)) !== undefined
  })
