/**
 * Says when a week may need an operator or lose a state. There are only three cases:
 *
 * - Two faults have come together, which means within the time of a failover. Switching a drained node off is no fault,
 *   unless that node is the witness beside two staying voters.
 * - Fewer than three machines had voters at the fault. The frames show who voted. That doesn't count if the rules for votes
 *   demanded three voters, or demanded that the victim give up its vote, since a missing witness would excuse itself.
 * - The only host of a state was lost, which means that no other host of its type stayed.
 *
 * Each node of a week has a machine of its own.
 */
import type { ListHistory } from "../history.ts"
import { FAILOVER_MS } from "../groundTruth.ts"
import { MAX_SILENCE_MS } from "../plan.ts"
import { type Part, WITNESS_AGE_MS } from "./plan.ts"
import { partOf, type SwormId, swormOf, VOTING_PARTS } from "./program.ts"

export const TWO_FAULTS = "two faults came together"
export const FEW_VOTERS = "fewer than three machines had voters"
export const ONLY_HOST = "the only host of a state was lost"

/** The time in which an undisturbed cluster must follow a rule for votes. */
export const VOTE_MS = 5000

/** One boot of a node. A time is `Infinity` until its event has happened. */
export interface Life {
  readonly node: string
  readonly parts: ReadonlyArray<Part>
  readonly startedMs: number
  readyMs: number
  /** When the node was told to drain or to stop. */
  retiringMs: number
  /** When a drain had emptied the node, or the node was told to stop. */
  retiredMs: number
  endedMs: number
  /** The lists of which the node has had an instance or a snapshot. */
  readonly names: Set<string>
}

export interface Incident {
  readonly sinceMs: number
  readonly untilMs: number
  /** The node that was killed, stalled or cut off. A partition has none. */
  readonly victim: Life | undefined
  /** The sworms that may have had fewer than three voters at the beginning. */
  readonly fragileSworms: ReadonlyArray<SwormId>
}

export interface Excuse {
  readonly why: typeof TWO_FAULTS | typeof FEW_VOTERS | typeof ONLY_HOST
  /** The nodes whose end the others may have missed. */
  readonly lost: ReadonlyArray<Life>
}

const isStaying = ({ endedMs, retiringMs }: Life, nowMs: number): boolean => Math.min(endedMs, retiringMs) > nowMs

/** Whether the rules have demanded three voters for all of the last `VOTE_MS`. */
export const areThreeVotersDue = (lives: ReadonlyArray<Life>, sworm: SwormId, nowMs: number): boolean => {
  const sinceMs = nowMs - VOTE_MS
  const hosts = lives.filter(({ endedMs, parts }) => endedMs > sinceMs && parts.includes(VOTING_PARTS[sworm]))
  const steady = lives.filter((life) => life.readyMs <= sinceMs && isStaying(life, nowMs))
  const steadyHosts = steady.filter((life) => hosts.includes(life))
  const joinedByMs = Math.max(Math.min(...hosts.map(({ startedMs }) => startedMs)), sinceMs - WITNESS_AGE_MS)
  const witnesses = steady.filter((life) => !hosts.includes(life) && life.readyMs <= joinedByMs)
  const hasRetiringVoter = hosts.some(({ endedMs, readyMs, retiringMs }) =>
    endedMs > nowMs && retiringMs <= nowMs &&
    steadyHosts.every((host) => Math.max(host.readyMs, readyMs) + VOTE_MS <= retiringMs)
  )
  return steadyHosts.length > 0 &&
    (steadyHosts.length + witnesses.length >= 3 || steadyHosts.length === 2 && hasRetiringVoter)
}

/** Whether a retired node is the third voter beside exactly two that stay. */
export const isLastWitness = (life: Life, voters: ReadonlyArray<Life>, nowMs: number): boolean =>
  voters.length === 3 && voters.includes(life) && voters.every((voter) => voter === life || voter.retiringMs > nowMs)

/** Whether a sworm has fewer than three running voters without breaking a rule. */
export const isFragile = (
  lives: ReadonlyArray<Life>,
  sworm: SwormId,
  voters: ReadonlyArray<Life>,
  victim: Life | undefined,
  nowMs: number
): boolean =>
  voters.filter(({ endedMs }) => endedMs > nowMs).length < 3 && !areThreeVotersDue(lives, sworm, nowMs) &&
  (victim === undefined || victim.retiredMs > nowMs - VOTE_MS)

const overlaps = ({ sinceMs, untilMs }: Incident, fromMs: number, toMs: number): boolean =>
  sinceMs <= toMs && fromMs <= untilMs

const hasCompany = (incident: Incident, incidents: ReadonlyArray<Incident>): boolean =>
  incidents.some((other) =>
    other !== incident && overlaps(other, incident.sinceMs - FAILOVER_MS, incident.untilMs + FAILOVER_MS)
  )

/** Returns the victim of a kill, or the nodes that have ended during another fault. */
const lostIn = ({ sinceMs, untilMs, victim }: Incident, lives: ReadonlyArray<Life>): ReadonlyArray<Life> =>
  lives.filter((life) =>
    sinceMs === untilMs
      ? life === victim
      : life.endedMs < Infinity && life.endedMs >= sinceMs && Math.min(life.retiringMs, life.endedMs) <= untilMs
  )

/**
 * Whether the states of a part may end with a node that has just ended. They may after two faults, and if no other host
 * of the part stays that was ready and within reach.
 */
export const mayLoseStates = (
  ended: Life,
  part: Part,
  lives: ReadonlyArray<Life>,
  incidents: ReadonlyArray<Incident>,
  wasCut: (a: string, b: string, sinceMs: number) => boolean
): boolean => {
  const { endedMs, node, parts, retiringMs } = ended
  if (!parts.includes(part)) return false
  const sinceMs = Math.min(retiringMs, endedMs)
  const recent = incidents.filter((incident) => overlaps(incident, sinceMs - FAILOVER_MS, endedMs))
  if (recent.some((incident) => hasCompany(incident, incidents))) return true
  // A node that is cut off alone from two other voters stops its processes, so their replicas are complete.
  const isOutOfReach = (heir: Life): boolean =>
    recent.some((incident) =>
      overlaps(incident, sinceMs, endedMs) && incident.untilMs - incident.sinceMs > MAX_SILENCE_MS &&
      (incident.victim === heir ||
        wasCut(node, heir.node, sinceMs) &&
          (incident.victim === undefined || incident.fragileSworms.includes(part === "Extra" ? "Extras" : "Lists")))
    )
  return !lives.some((heir) =>
    heir.parts.includes(part) && heir.readyMs <= sinceMs && isStaying(heir, endedMs) && !isOutOfReach(heir)
  )
}

/** Returns the reasons for which a list may wait for an operator. */
export const excusesOf = (
  { name, stateLosses }: Pick<ListHistory, "name" | "stateLosses">,
  lives: ReadonlyArray<Life>,
  incidents: ReadonlyArray<Incident>
): ReadonlyArray<Excuse> =>
  incidents.flatMap((incident): ReadonlyArray<Excuse> => {
    const lost = lostIn(incident, lives)
    if (hasCompany(incident, incidents)) return [{ why: TWO_FAULTS, lost }]
    const onlyHosts = lost.filter(({ endedMs, names, parts }) =>
      names.has(name) && parts.includes(partOf(name)) &&
      stateLosses.some(({ sinceMs, untilMs }) => sinceMs <= endedMs + FAILOVER_MS && endedMs <= untilMs)
    )
    const isFew = incident.fragileSworms.includes(swormOf(name))
    return [{ why: ONLY_HOST, lost: onlyHosts }, { why: FEW_VOTERS, lost: isFew ? lost : [] }]
  }).filter(({ lost }) => lost.length > 0)
