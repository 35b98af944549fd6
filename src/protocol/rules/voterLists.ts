/**
 * The rules by which the members on gossip agree on who has a vote in a sworm's majority ("Voters" in partitions.md).
 *
 * Each version of the list is chosen by a quorum of the previous version, in one instance of Paxos (Lamport, 1998). A
 * node's whole part in that is a `VoterList`, and each message is a list that the receiver merges into its own.
 */
import { hash32 } from "./hash.ts"
import { bootOf, compareText, nodeOf, type SectionId } from "./ids.ts"
import type { SplitRule } from "./majority.ts"

/** A vote belongs to one boot, because a restarted node has forgotten what it has accepted. */
export type VoterSet = ReadonlyArray<SectionId>

/** The part that each member has in a sworm. `nextSeats.ts` decides it. */
export interface Seats {
  readonly voters: VoterSet
  /** The voters that merely make up the number. They never win a tie against a host. */
  readonly witnesses: VoterSet
  /**
   * The members that may run processes, with or without a vote.
   * Invariant: there are hosts only if there are voters.
   */
  readonly hosts: VoterSet
  /** The dead hosts that have lost their seats, and still have claims. The next hosts needn't outnumber them. */
  readonly outvoted: VoterSet
}

/** Orders the attempts to choose the next version. */
export interface Ballot {
  readonly round: number
  readonly proposer: SectionId
}

export interface Proposal extends Seats {
  readonly ballot: Ballot
}

export interface VoterList extends Seats {
  readonly version: number
  /** The highest ballot that the node has seen for the next version. The node supports no lower one. */
  readonly promised?: Ballot | undefined
  /**
   * The proposal with the highest ballot that the node has seen. It may have been chosen already.
   * Invariant: `proposal.ballot <= promised`.
   */
  readonly proposal?: Proposal | undefined
}

export const NO_VOTERS: VoterList = { version: 0, voters: [], witnesses: [], hosts: [], outvoted: [] }

export const seatsOf = ({ hosts, outvoted, voters, witnesses }: Seats): Seats => ({
  voters,
  witnesses,
  hosts,
  outvoted
})

/** Returns a text that is equal for equal seats. A change of the outvoted hosts alone deserves no election. */
export const keyOfSeats = ({ hosts, voters, witnesses }: Seats): string =>
  `${voters.join(" ")};${witnesses.join(" ")};${hosts.join(" ")}`

const compareBallots = (a: Ballot | undefined, b: Ballot | undefined): number =>
  (a?.round ?? 0) - (b?.round ?? 0) || compareText(a?.proposer ?? "", b?.proposer ?? "")

/** Two lists have one version but different voters only if two clusters have met. All nodes then keep the same one. */
export const compareVersions = (a: VoterList, b: VoterList): number =>
  a.version - b.version || compareText(keyOfSeats(b), keyOfSeats(a))

/** A hash by which two nodes notice that their versions differ. */
export const stampOf = (list: VoterList): number => hash32(`${list.version} ${keyOfSeats(list)}`)

/** Returns what a node knows after it has received a list. The result is `own` itself if that is nothing new. */
export const mergeLists = (own: VoterList, received: VoterList): VoterList => {
  const order = compareVersions(received, own)
  if (order !== 0) return order > 0 ? received : own
  const { promised } = compareBallots(received.promised, own.promised) > 0 ? received : own
  const { proposal } = compareBallots(received.proposal?.ballot, own.proposal?.ballot) > 0 ? received : own
  return promised === own.promised && proposal === own.proposal ? own : { ...own, promised, proposal }
}

/** Begins an attempt, by asking for promises. */
export const withNewBallot = (list: VoterList, proposer: SectionId): VoterList => ({
  ...list,
  promised: { round: (list.promised?.round ?? 0) + 1, proposer }
})

/** Continues an attempt after a quorum of promises. An earlier proposal takes precedence, since it may have been chosen. */
export const withProposal = (list: VoterList, wanted: Seats): VoterList => ({
  ...list,
  proposal: { ...seatsOf(list.proposal ?? wanted), ballot: list.promised! }
})

/** Ends an attempt after a quorum has accepted its proposal. */
export const nextVersion = ({ proposal, version }: VoterList): VoterList => ({
  ...seatsOf(proposal!),
  version: version + 1
})

/** Whether a node that has merged the list `sent`, and then has the list `own`, supports that step of the attempt. */
export const supports = (own: VoterList, sent: VoterList): boolean =>
  compareVersions(own, sent) === 0 && compareBallots(own.promised, sent.promised) === 0

/** Returns the sets of which a side needs a quorum. One vote at a time is no substitute, since half can win a tie. */
export const setsInForce = (list: VoterList): ReadonlyArray<Seats> =>
  list.proposal === undefined ? [list] : [list, list.proposal]

/**
 * The fate of a voter. A voter has `"left"` if it has said so. It has `"crashed"` if it has certainly ended in any other
 * way, or has been evicted for good. A voter that is merely dead `"mayRun"`.
 */
export type VoterFate = "mayRun" | "left" | "crashed"

/** Whether a side is a quorum if all of these voters count. A witness counts as younger than any host. */
export const isQuorumOf = (
  survives: SplitRule,
  { voters, witnesses }: Pick<Seats, "voters" | "witnesses">,
  side: ReadonlySet<SectionId>
): boolean => {
  const ids = new Set(voters.filter((voter) => side.has(voter)).map(nodeOf))
  const seniorityOf = (voter: SectionId): number => witnesses.includes(voter) ? Number.MAX_SAFE_INTEGER : bootOf(voter)
  return ids.size > 0 && survives(ids, voters.map((voter) => ({ id: nodeOf(voter), boot: seniorityOf(voter) })))
}

/**
 * Whether a side is a quorum if the voters that have ended are left out. The side must include all living members, since
 * any of them may know a later version. A crashed voter may also have chosen a later version together with the
 * unreachable voters, so it is left out only if there are none.
 */
export const isQuorumOfRest = (
  survives: SplitRule,
  { voters, witnesses }: Seats,
  side: ReadonlySet<SectionId>,
  fateOf: (voter: SectionId) => VoterFate
): boolean => {
  const remaining = voters.filter((voter) => fateOf(voter) !== "left")
  const running = remaining.filter((voter) => fateOf(voter) === "mayRun")
  const counted = running.every((voter) => side.has(voter)) ? running : remaining
  return isQuorumOf(survives, { voters: counted, witnesses }, side)
}
