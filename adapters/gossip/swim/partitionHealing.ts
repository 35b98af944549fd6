/**
 * Decides which side rejoins when a network partition heals and one side has evicted members of the other (rule R11 in
 * protocol.md). Both nodes must reach the same decision, because if both rejoined, the data of both sides would be
 * dropped.
 */
import { compareText } from "../../../src/protocol/rules/ids.ts"
import { isGone, lifeOf, type Update } from "../../../src/protocol/rules/members.ts"
import type { Roster } from "./roster.ts"

const hasSameBootAndRejoins = (a: Update, b: Update): boolean => a.boot === b.boot && lifeOf(a) === lifeOf(b)

/**
 * Whether `update` describes a member that this node considers alive, with the same boot and the same number of
 * rejoins.
 */
const isAliveLocally = (roster: Roster, update: Update): boolean => {
  const knownMember = roster.living(update.id)
  return knownMember !== undefined && hasSameBootAndRejoins(knownMember, update)
}

/**
 * Returns the members that this node considers alive, but that are evicted according to the peer's full member list.
 */
export const disputedEvictions = (roster: Roster, updates: ReadonlyArray<Update>): ReadonlyArray<Update> =>
  updates.filter((update) => update.forgotten === true && isAliveLocally(roster, update))

const isEvictedLocally = (roster: Roster, update: Update): boolean => {
  const evictedMember = roster.forgotten(update.id)
  return evictedMember?.status === "dead" && hasSameBootAndRejoins(evictedMember, update)
}

/** The hook of `EngineEvents` with this name. */
export type HasVoterElsewhere = (otherSide: ReadonlySet<string>) => boolean

/**
 * Whether this node's side of a healed network partition must rejoin the cluster, while the peer's side keeps its data.
 * If this node has seen the peer alive all along, the peer wins, because this node must have been stalled or cut off.
 * The peer also wins if only its side has evicted members, and this side lacks a voter. Otherwise the larger side wins,
 * and a tie goes to the side with the lowest id. Members that the peer has evicted count for this node's side only if
 * each side has evicted members of the other.
 */
export const mustRejoinAfterPartition = (
  roster: Roster,
  { id }: Update,
  updates: ReadonlyArray<Update>,
  now: number,
  hasVoterElsewhere: HasVoterElsewhere
): boolean => {
  const theirSide = updates.filter(({ status }) => !isGone(status))
  if (roster.hasStayedAlive(id, now)) return true
  const isMutual = theirSide.some((update) => isEvictedLocally(roster, update))
  if (!isMutual && hasVoterElsewhere(new Set(theirSide.map(({ id }) => id)))) return true
  const excludedIds = new Set(isMutual ? [] : disputedEvictions(roster, updates).map(({ id }) => id))
  const ourSide = roster.present().filter(({ id }) => !excludedIds.has(id))
  const comparison = theirSide.length - ourSide.length || compareText(lowestId(ourSide), lowestId(theirSide)) ||
    compareText(roster.self.id, id)
  return comparison > 0
}

const lowestId = (members: ReadonlyArray<Update>): string =>
  members.reduce((lowestSoFar, { id }) => lowestSoFar === "" || id < lowestSoFar ? id : lowestSoFar, "")

/**
 * Whether a peer that is new to this node got its data from an evicted node. The sign is that the peer lists an evicted
 * member as alive, or with a different time of death. The peer's data may then contain entries that were deleted in the
 * meantime.
 */
export const hasDataOfEvictedNode = (
  roster: Roster,
  sender: Update,
  updates: ReadonlyArray<Update>,
  now: number
): boolean => {
  const knownMember = roster.lastKnown(sender.id)
  // The check is skipped for a peer that this node already knows as synced. Any other peer may have got its data from
  // an evicted node.
  if (knownMember !== undefined && knownMember.boot >= sender.boot && knownMember.synced) return false
  return updates.some((update) => {
    if (update.forgotten === true || !isEvictedLocally(roster, update)) return false
    return !isGone(update.status) || roster.reportsLaterDeath(update, now)
  })
}
