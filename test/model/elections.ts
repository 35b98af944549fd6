/**
 * A model of competing attempts to change the voters, which runs the engine's own rules (`protocol/rules/voterLists.ts`).
 * Any node may propose to add or to remove any vote, and any request or response may be lost. No version may ever have
 * two lists, and at most one side of any partition may have a majority.
 */
import { Placement } from "@sworm/sworm"
import { nodeOf, type SectionId, sectionId } from "../../src/protocol/rules/ids.ts"
import {
  isQuorumOf,
  mergeLists,
  nextVersion,
  type Seats,
  setsInForce,
  supports,
  type VoterList,
  type VoterSet,
  withNewBallot,
  withProposal
} from "../../src/protocol/rules/voterLists.ts"
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface ElectionRules {
  /** A node proposes only after a quorum has promised to support no lower ballot. */
  readonly asksForPromises: boolean
  /** A node that learns of an earlier proposal proposes those voters again. */
  readonly adoptsProposals: boolean
}

export const electionRules: ElectionRules = { asksForPromises: true, adoptsProposals: true }

export interface ElectionWorld {
  readonly nodes: number
  readonly voters: number
  readonly attempts: number
}

interface Attempt {
  readonly sent: VoterList
  readonly supporters: VoterSet
}

interface ElectionNode {
  readonly self: SectionId
  readonly list: VoterList
  readonly attempt?: Attempt | undefined
}

interface ElectionState {
  readonly nodes: ReadonlyArray<ElectionNode>
  readonly attempts: number
}

const survives = Placement.keepMajority().survives!
const namesOf = (voters: VoterSet): string => voters.map(nodeOf).join("")
const seatsOf = (voters: VoterSet): Seats => ({ voters, witnesses: [], hosts: voters, outvoted: [] })
const isProposing = ({ sent }: Attempt): boolean =>
  sent.proposal !== undefined && sent.proposal.ballot.round === sent.promised!.round &&
  sent.proposal.ballot.proposer === sent.promised!.proposer

const begin = (node: ElectionNode, sent: VoterList): ElectionNode => ({
  ...node,
  list: sent,
  attempt: { sent, supporters: [node.self] }
})

/** Yields the ways in which a node's attempt can continue without a message. */
function* conclusions(rules: ElectionRules, node: ElectionNode, all: VoterSet): Generator<Step<ElectionNode>> {
  const { attempt, list, self } = node
  if (attempt === undefined) return
  const hasQuorum = isQuorumOf(survives, attempt.sent, new Set(attempt.supporters))
  if (isProposing(attempt)) {
    const chosen = nextVersion(attempt.sent)
    if (hasQuorum) yield [`chooses ${namesOf(chosen.voters)}`, { self, list: mergeLists(list, chosen) }]
  } else if ((hasQuorum || !rules.asksForPromises) && supports(list, attempt.sent)) {
    for (const other of all.filter((one) => one !== self)) {
      const wanted = all.filter((one) => list.voters.includes(one) !== (one === other))
      const proposed = withProposal(rules.adoptsProposals ? list : { ...list, proposal: undefined }, seatsOf(wanted))
      if (wanted.length > 0) yield [`proposes ${namesOf(proposed.proposal!.voters)}`, begin(node, proposed)]
    }
  }
}

function* next(rules: ElectionRules, { attempts, nodes }: ElectionState): Generator<Step<ElectionState>> {
  for (const [at, node] of nodes.entries()) {
    const { attempt, list, self } = node
    if (attempts > 0) {
      const begun = begin(node, withNewBallot(list, self))
      yield [`${nodeOf(self)} begins`, { attempts: attempts - 1, nodes: nodes.with(at, begun) }]
    }
    for (const [label, after] of conclusions(rules, node, nodes.map((one) => one.self))) {
      yield [`${nodeOf(self)} ${label}`, { attempts, nodes: nodes.with(at, after) }]
    }
    for (const [to, other] of nodes.entries()) {
      if (to === at) continue
      const pair = `${nodeOf(self)} %s ${nodeOf(other.self)}`
      const informed = { ...other, list: mergeLists(other.list, list) }
      yield [pair.replace("%s", "informs"), { attempts, nodes: nodes.with(to, informed) }]
      if (attempt === undefined) continue
      const reply = mergeLists(other.list, attempt.sent)
      const supporters = supports(reply, attempt.sent)
        ? [...new Set([...attempt.supporters, other.self])].sort()
        : attempt.supporters
      const asker = { self, list: mergeLists(list, reply), attempt: { ...attempt, supporters } }
      yield [pair.replace("%s", "asks"), { attempts, nodes: nodes.with(to, { ...other, list: reply }).with(at, asker) }]
    }
  }
}

const violation = ({ nodes }: ElectionState): string | undefined => {
  for (const { list: a } of nodes) {
    const rival = nodes.find(({ list: b }) => a.version === b.version && a.voters.join() !== b.voters.join())
    if (rival !== undefined) return `both ${namesOf(a.voters)} and ${namesOf(rival.list.voters)} are chosen`
  }
  const runs = (side: ReadonlyArray<ElectionNode>): boolean =>
    side.length > 0 && setsInForce(side.map(({ list }) => list).reduce(mergeLists))
      .every((seats) => isQuorumOf(survives, seats, new Set(side.map(({ self }) => self))))
  for (let mask = 1; mask < 1 << nodes.length - 1; mask++) {
    const sides = [1, 0].map((bit) => nodes.filter((_, at) => (mask >> at & 1) === bit))
    if (sides.every(runs)) return `${sides.map((side) => namesOf(side.map(({ self }) => self))).join(" and ")} both run`
  }
  return undefined
}

const keyOfList = ({ promised, proposal, version, voters }: VoterList): string =>
  [version, namesOf(voters), promised?.round, promised?.proposer, proposal?.ballot.round, proposal?.ballot.proposer]
    .join() + namesOf(proposal?.voters ?? [])

const keyOf = ({ attempts, nodes }: ElectionState): string =>
  attempts +
  nodes.map(({ attempt, list }) =>
    `${keyOfList(list)}>${attempt === undefined ? "" : `${keyOfList(attempt.sent)}+${namesOf(attempt.supporters)}`}`
  ).join(" ")

/** Searches for a history after which two lists are chosen, or two sides of a partition would both run. */
export const exploreElections = (rules: ElectionRules, world: ElectionWorld): Exploration => {
  const all = [..."abcde".slice(0, world.nodes)].map((id, at) => sectionId(id, at + 1))
  const list = { version: 1, ...seatsOf(all.slice(0, world.voters)) }
  return shortestHistory<ElectionState>({
    first: { attempts: world.attempts, nodes: all.map((self) => ({ self, list })) },
    next: (state) => next(rules, state),
    violation,
    keyOf
  })
}
