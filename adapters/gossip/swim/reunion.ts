/**
 * Decides which side rejoins when two sides of a healed partition meet and one has evicted members of the other
 * (PROTOCOL R11). Both nodes must reach the same decision: if both rejoined, the data of both sides would be dropped.
 */
import { compareText } from "../../../src/protocol/rules/ids.ts"
import { isGone, lifeOf, type Update } from "../../../src/protocol/rules/members.ts"
import type { Roster } from "./roster.ts"

const isSameLife = (a: Update, b: Update): boolean => a.boot === b.boot && lifeOf(a) === lifeOf(b)

/** Whether the update is about the current life of a member that is alive here. */
const livesHere = (roster: Roster, update: Update): boolean => {
  const known = roster.living(update.id)
  return known !== undefined && isSameLife(known, update)
}

/** Members that are alive here and evicted on the other side, according to its full list. */
export const disputed = (roster: Roster, updates: ReadonlyArray<Update>): ReadonlyArray<Update> =>
  updates.filter((update) => update.forgotten === true && livesHere(roster, update))

const isForgottenHere = (roster: Roster, update: Update): boolean => {
  const last = roster.forgotten(update.id)
  return last?.status === "dead" && isSameLife(last, update)
}

/**
 * Whether this node's side rejoins, and that of the other node stays. A node that was alive here all the while is
 * right: this node was stalled or cut off. Otherwise the larger side stays; of equal ones, that with the lowest id.
 * Disputed members count only if both sides have evicted members of each other.
 */
export const yieldsTo = (roster: Roster, { id }: Update, updates: ReadonlyArray<Update>, now: number): boolean => {
  if (roster.hasStayed(id, now)) return true
  const there = updates.filter(({ status }) => !isGone(status))
  const isMutual = there.some((update) => isForgottenHere(roster, update))
  const lost = new Set(isMutual ? [] : disputed(roster, updates).map(({ id }) => id))
  const here = roster.present().filter(({ id }) => !lost.has(id))
  const order = there.length - here.length || compareText(lowest(here), lowest(there)) ||
    compareText(roster.self.id, id)
  return order > 0
}

const lowest = (members: ReadonlyArray<Update>): string =>
  members.reduce((first, { id }) => first === "" || id < first ? id : first, "")

/**
 * Whether a member that is new here has joined an evicted node: it lists somebody who was evicted here as alive, or as
 * dead since another time. Its data then contains what was deleted here meanwhile.
 */
export const isFromForgotten = (
  roster: Roster,
  own: Update,
  updates: ReadonlyArray<Update>,
  now: number
): boolean => {
  const known = roster.lastKnown(own.id)
  // a member that was not synced here may have its data from others
  if (known !== undefined && known.boot >= own.boot && known.synced) return false
  return updates.some((update) => {
    if (update.forgotten === true || !isForgottenHere(roster, update)) return false
    return !isGone(update.status) || roster.isOtherLoss(update, now)
  })
}
