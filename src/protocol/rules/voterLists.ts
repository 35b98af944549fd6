/**
 * The rules by which the hosts of a sworm on gossip agree on who has a vote in its majority ("Voters" in partitions.md).
 *
 * Each version of the list is chosen by a quorum of the previous version, in one instance of Paxos (Lamport, 1998). A
 * node's whole part in that is a `VoterList`, and each message is a list that the receiver merges into its own.
 */
import { hash32 } from "./hash.ts"
import { bootOf, compareText, nodeOf, type SectionId } from "./ids.ts"

/** A vote belongs to one boot, because a restarted node has forgotten what it has accepted. */
export type VoterSet = ReadonlyArray<SectionId>

/** Orders the attempts to choose the next version. */
export interface Ballot {
  readonly round: number
  readonly proposer: SectionId
}

export interface Proposal {
  readonly ballot: Ballot
  readonly voters: VoterSet
}

export interface VoterList {
  readonly version: number
  readonly voters: VoterSet
  /** The highest ballot that the node has seen for the next version. The node supports no lower one. */
  readonly promised?: Ballot | undefined
  /**
   * The proposal with the highest ballot that the node has seen. It may have been chosen already.
   * Invariant: `proposal.ballot <= promised`.
   */
  readonly proposal?: Proposal | undefined
}

export const NO_VOTERS: VoterList = { version: 0, voters: [] }

const compareBallots = (a: Ballot | undefined, b: Ballot | undefined): number =>
  (a?.round ?? 0) - (b?.round ?? 0) || compareText(a?.proposer ?? "", b?.proposer ?? "")

/** Two lists have one version but different voters only if two clusters have met. All nodes then keep the same one. */
export const compareVersions = (a: VoterList, b: VoterList): number =>
  a.version - b.version || compareText(b.voters.join(" "), a.voters.join(" "))

/** A hash by which two nodes notice that their versions differ. */
export const stampOf = ({ version, voters }: VoterList): number => hash32(`${version} ${voters.join(" ")}`)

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
export const withProposal = (list: VoterList, wanted: VoterSet): VoterList => ({
  ...list,
  proposal: { ballot: list.promised!, voters: list.proposal?.voters ?? wanted }
})

/** Ends an attempt after a quorum has accepted its proposal. */
export const nextVersion = ({ proposal, version }: VoterList): VoterList => ({
  version: version + 1,
  voters: proposal!.voters
})

/** Whether a node that has merged the list `sent`, and then has the list `own`, supports that step of the attempt. */
export const supports = (own: VoterList, sent: VoterList): boolean =>
  compareVersions(own, sent) === 0 && compareBallots(own.promised, sent.promised) === 0

/** Returns the sets of which a side needs a quorum. One vote at a time is no substitute, since half can win a tie. */
export const setsInForce = ({ proposal, voters }: VoterList): ReadonlyArray<VoterSet> =>
  proposal === undefined ? [voters] : [voters, proposal.voters]

/**
 * The fate of a voter. A voter has `"left"` if it has said so. It has `"crashed"` if it has certainly ended in any other
 * way, or has been evicted for good. A voter that is merely dead `"mayRun"`.
 */
export type VoterFate = "mayRun" | "left" | "crashed"

/** A placement's `survives`. */
export type SplitRule = (
  side: ReadonlySet<string>,
  all: ReadonlyArray<{ readonly id: string; readonly boot: number }>
) => boolean

/** Whether a side is a quorum if all of these voters count. */
export const isQuorumOf = (survives: SplitRule, voters: VoterSet, side: ReadonlySet<SectionId>): boolean => {
  const ids = new Set(voters.filter((voter) => side.has(voter)).map(nodeOf))
  return ids.size > 0 && survives(ids, voters.map((voter) => ({ id: nodeOf(voter), boot: bootOf(voter) })))
}

/**
 * Whether a side is a quorum if the voters that have ended are left out. The side must include all living members, since
 * any of them may know a later version. A crashed voter may also have chosen a later version together with the
 * unreachable voters, so it is left out only if there are none.
 */
export const isQuorumOfRest = (
  survives: SplitRule,
  voters: VoterSet,
  side: ReadonlySet<SectionId>,
  fateOf: (voter: SectionId) => VoterFate
): boolean => {
  const remaining = voters.filter((voter) => fateOf(voter) !== "left")
  const running = remaining.filter((voter) => fateOf(voter) === "mayRun")
  return isQuorumOf(survives, running.every((voter) => side.has(voter)) ? running : remaining, side)
}
