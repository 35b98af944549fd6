/**
 * Decides whether a node that once had a process's state will merge that state itself, may still return with the state,
 * or is gone for good.
 */
import type { Members } from "../membership/backend.ts"
import { sectionOf } from "../membership/memberViews.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Held, NameView } from "../protocol/rules/claims.ts"
import { bootOf, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { includesState } from "../protocol/rules/snapshots.ts"

/**
 * Whether the node `holder`, which once ran the process, is gone or no longer runs it, and so will not merge its state
 * itself.
 */
export const hasHolderStopped = (view: NameView, holder: SectionId, isGone: boolean): boolean => {
  const claim = view.claims.find(({ section }) => section === holder)?.claim
  return isGone || claim === undefined || claim.mode === "released"
}

/**
 * Whether a process has no instance, because its last node is gone or has released the name, for example after the loss
 * of its quorum. No instance replicates the state then, so the existing snapshots must be kept.
 */
export const awaitsFailover = (directory: Core["parts"]["directory"], view: NameView): boolean => {
  const holder = view.claims[0]?.section
  return holder !== undefined && hasHolderStopped(view, holder, directory.isGone(holder))
}

/** Whether a node that counts as dead may only be cut off, and come back with its snapshots. */
export const mayReturn = (members: Members, section: SectionId): boolean => {
  const member = members.member(nodeOf(section))
  return member?.status === "dead" && member.boot === bootOf(section) && member.forgotten !== true
}

/**
 * Whether this node has never seen this boot of a node. A boot that began on the other side of a network partition is
 * unknown even if an earlier boot of the same node id is still a member.
 */
export const isUnknownBoot = (members: Members, section: SectionId): boolean =>
  (members.member(nodeOf(section))?.boot ?? -Infinity) < bootOf(section)

/**
 * Whether every member is alive or has left, so that no instance of a process can run without this node's knowledge.
 */
export const isClusterWhole = (members: Members): boolean =>
  members.everyone().every(({ status }) => status === "alive" || status === "left")

/**
 * Returns the members that may run processes of a sworm. On gossip, that includes dead hosts, which may be on the other
 * side of a network partition.
 */
export const possibleHosts = ({ parts: { authority, directory, members } }: Core, sworm: string): Array<MemberRecord> =>
  members.everyone().filter((member) => {
    const section = sectionOf(member)
    const isGone = authority === undefined ? member.status === "left" : members.isGone(section)
    return !isGone && (directory.offer(sworm, section) ?? directory.storeOf(sworm, section)) !== undefined
  })

/**
 * Returns the claims of the other instances that have committed something, that `hasStopped` selects, and whose states
 * the instance on this node is not known to include.
 */
export const unmergedClaims = (
  { parts: { node, processes } }: Core,
  { name, sworm, view: { claims } }: NameSlot,
  hasStopped: (held: Held) => boolean
): ReadonlyArray<Held> => {
  const [top] = claims
  const process = claims.length < 2 ? undefined : processes.get(sworm, name)
  if (process?.snapshots === undefined || !process.isMovable) return []
  if (top?.section !== node.section || top.claim.mode !== "live") return []
  const after = [...process.snapshots.ancestry.after, ...top.claim.merged]
  return claims.filter((held) =>
    held !== top && held.claim.extras?.replicas !== undefined && hasStopped(held) &&
    !includesState(after, { holder: held.section, epoch: held.claim.epoch, seq: 0 })
  )
}
