/**
 * Decides who should have a vote in a sworm's majority ("Voters" in partitions.md). A vote belongs to a member that
 * intends to stay, and other members make up three voters for a sworm with fewer hosts.
 *
 * The result depends only on the current seats and on what the members say of themselves, so that all proposers want the
 * same seats.
 */
import { bootOf, compareText, type SectionId } from "./ids.ts"
import type { SplitRule } from "./majority.ts"
import { isQuorumOf, type Seats, type VoterSet } from "./voterLists.ts"

/** The fewest voters of which a majority survives the loss of any one. */
const ENOUGH_VOTERS = 3

/** What a member says of itself with regard to one sworm. */
export interface Standing {
  readonly isHost: boolean
  /** Whether the member is shutting down, or is cordoned and has none of the sworm's processes. */
  readonly isResigning: boolean
  /** Whether the member's placement of the sworm, if it has one, is the majority. No other rule has witnesses. */
  readonly admitsWitnesses: boolean
  readonly mayWitness: boolean
  readonly stopWithinMs: number
  /** Whether the member has been running for too long to be a script. */
  readonly isEstablished: boolean
  /** A hash that is the same for the members of one machine. */
  readonly machine: number
}

/** What a proposer knows of the members. */
export interface Census {
  readonly survives: SplitRule
  /** The members that respond, and that either have a seat or could take one. */
  readonly standings: ReadonlyMap<SectionId, Standing>
  /** Whether a member has ended, or is dead and certainly runs none of the sworm's processes. */
  readonly isLost: (member: SectionId) => boolean
  /** Whether a lost host may still return with processes that the registry lists. */
  readonly hasClaims: (member: SectionId) => boolean
}

type Applicant = Standing & { readonly section: SectionId }
type Votes = Pick<Seats, "voters" | "witnesses">

export const bySeniority = (a: SectionId, b: SectionId): number => bootOf(a) - bootOf(b) || compareText(a, b)

const sorted = (members: Iterable<SectionId>): VoterSet => [...new Set(members)].sort(bySeniority)
const sectionsOf = (applicants: ReadonlyArray<Applicant>): VoterSet => applicants.map(({ section }) => section)

/** Returns the witnesses that bring the staying hosts to three voters on three machines, or as close to that as possible. */
const pickWitnesses = (current: Seats, staying: ReadonlyArray<Applicant>, all: ReadonlyArray<Applicant>): VoterSet => {
  const machines = new Set(staying.map(({ machine }) => machine))
  if (machines.size < staying.length || !all.every(({ admitsWitnesses }) => admitsWitnesses)) return []
  const votes = ({ section }: Applicant): boolean => current.voters.includes(section)
  const oldestHost = all.find(({ isHost }) => isHost)
  const isLasting = (one: Applicant): boolean =>
    votes(one) || one.isEstablished || (oldestHost !== undefined && bootOf(one.section) < bootOf(oldestHost.section))
  // A witness with another `stopWithin` could confirm the silence of a host that is still running.
  const peers = all.filter((one) => oldestHost === undefined ? votes(one) : one.isHost)
  const willing = all.filter((one) => one.mayWitness && peers.every((peer) => peer.stopWithinMs === one.stopWithinMs))
    .toSorted((a, b) => Number(votes(b)) - Number(votes(a)))
  const witnesses: Array<SectionId> = []
  const seat = ({ machine, section }: Applicant): void => {
    if (machines.size >= ENOUGH_VOTERS || machines.has(machine)) return
    machines.add(machine)
    witnesses.push(section)
  }
  willing.filter((one) => !one.isHost && !one.isResigning && isLasting(one)).forEach(seat)
  // A resigning member may be the third voter. Its loss then costs nothing, and without it the loss of the oldest would.
  if (machines.size === ENOUGH_VOTERS - 1) {
    willing.filter((one) => one.isResigning && (one.isHost || votes(one))).forEach(seat)
  }
  return witnesses
}

/** Deals the votes anew, which is right only while all voters respond. */
const dealVotes = (kept: Seats, all: ReadonlyArray<Applicant>, hosts: VoterSet): Votes => {
  const staying = all.filter(({ isHost, isResigning }) => isHost && !isResigning)
  const witnesses = pickWitnesses(kept, staying, all)
  const voters = [...sectionsOf(staying), ...witnesses]
  if (voters.length >= ENOUGH_VOTERS) return { voters, witnesses }
  // Witnesses that don't make three voters would only add ways to fail.
  if (staying.length > 0) return { voters: sectionsOf(staying), witnesses: [] }
  if (hosts.length === 0) return { voters: [], witnesses: [] }
  // The last hosts need a quorum until they have stopped. They keep their votes only if no member that stays can take one.
  if (witnesses.length > 0) return { voters, witnesses }
  const lastHosts = sectionsOf(all.filter(({ isHost }) => isHost))
  return lastHosts.length > 0 ? { voters: lastHosts, witnesses } : kept
}

/**
 * Beside a voter that doesn't respond, all others keep their votes, since it may take all of them to outvote it. A new host
 * needs several seconds before it can confirm a silence, so it gets a vote only if the responding voters remain a quorum.
 * Otherwise the dead boots of one crash loop could outvote all healthy hosts.
 */
const admitHarmlessHosts = (kept: Seats, all: ReadonlyArray<Applicant>, { standings, survives }: Census): Seats => {
  const responding = new Set(kept.voters.filter((voter) => standings.has(voter)))
  return all.filter(({ isHost, isResigning }) => isHost && !isResigning).reduce((seats, { section }) => {
    const wider = { ...seats, voters: [...new Set([...seats.voters, section])], hosts: [...seats.hosts, section] }
    return isQuorumOf(survives, wider, responding) ? wider : seats
  }, kept)
}

/** Returns the seats that the next version of a sworm's list should have. */
export const nextSeats = (current: Seats, census: Census): Seats => {
  const { hasClaims, isLost, standings } = census
  const all = sorted(standings.keys()).map((section) => ({ ...standings.get(section)!, section }))
  const remains = (member: SectionId): boolean => !isLost(member)
  const kept: Seats = {
    voters: current.voters.filter(remains),
    witnesses: current.witnesses.filter(remains),
    hosts: current.hosts.filter((host) => remains(host) && standings.get(host)?.isHost !== false),
    outvoted: [...current.outvoted, ...current.hosts].filter((host) => isLost(host) && hasClaims(host))
  }
  const allHosts = [...kept.hosts, ...sectionsOf(all.filter(({ isHost }) => isHost))]
  const { hosts, voters, witnesses } = kept.voters.every((voter) => standings.has(voter))
    ? { ...dealVotes(kept, all, allHosts), hosts: allHosts }
    : admitHarmlessHosts(kept, all, census)
  return { voters: sorted(voters), witnesses: sorted(witnesses), hosts: sorted(hosts), outvoted: sorted(kept.outvoted) }
}
