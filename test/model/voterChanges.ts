/**
 * A model of a majority whose voters change: silent members lose their votes, and nodes join, return and restart.
 *
 * Any single message may be lost, which includes one-way cuts, and any member may seem silent. After each step, the
 * model tries every partition, and at most one side may have a majority. The model has no time, since `quorum.ts` covers
 * the wait between two majorities. Competing proposals block further changes here, and `elections.ts` resolves them.
 */
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface VoterRules {
  /** A silent member loses its vote. */
  readonly shrinks: boolean
  /** A change takes effect only once a majority of the former voters has accepted it. */
  readonly acknowledged: boolean
  /**
   * A side that knows of a proposed change needs a majority both before and after that change. Changing one vote at a
   * time is no substitute, because a tie lets half of the voters continue.
   */
  readonly joint: boolean
  /** An outvoted member that returns has no vote until a change gives it one. */
  readonly admitsReturns: boolean
  /** The same holds for a new node. */
  readonly admitsJoins: boolean
  /** The same holds for a restarted voter, which has forgotten the changes that it has accepted. */
  readonly admitsSuccessors: boolean
  /** A side leaves out a voter whose successor it includes, but only if it also includes all other voters. */
  readonly awaitsOtherVoters: boolean
  /**
   * Such a side also includes the nodes that have joined since. The engine can only wait for the members that it knows,
   * so the history without this rule is a limit of the engine.
   */
  readonly awaitsNewNodes: boolean
  /** A node forms a cluster only if most of its peers have connected or refused, and none of them has a cluster. */
  readonly awaitsMostPeers: boolean
  /** It even waits for all of its peers. */
  readonly awaitsAllPeers: boolean
}

export const voterRules: VoterRules = {
  shrinks: true,
  acknowledged: true,
  joint: true,
  admitsReturns: true,
  admitsJoins: true,
  admitsSuccessors: true,
  awaitsOtherVoters: true,
  awaitsNewNodes: true,
  awaitsMostPeers: true,
  awaitsAllPeers: true
}

export interface VoterWorld {
  /** The number of nodes, of which the first `voters` have formed the cluster. The others are about to join. */
  readonly nodes: number
  readonly voters: number
  readonly changes: number
  readonly restarts: number
}

/** A list of voters has one letter for each boot, the senior first. A node's second boot has the capital letter. */
type Voters = string

interface VoterNode {
  readonly boot: string
  /** The number of changes that the node knows to be in effect, or -1 if it knows no cluster. */
  readonly version: number
  readonly voters: Voters
  /** The next voters, if the node has accepted a change. It accepts only one for each version. */
  readonly accepted: Voters | undefined
}

interface VoterState {
  readonly nodes: ReadonlyArray<VoterNode>
  readonly changes: number
  readonly restarts: number
}

const BOOTS = "abcde"

const withoutCluster = (boot: string): VoterNode => ({ boot, version: -1, voters: "", accepted: undefined })

const bootsOf = (nodes: ReadonlyArray<VoterNode>): string => nodes.map(({ boot }) => boot).join("")

/** A tie goes to the voter that has served longest. */
const isMajority = (side: string, voters: Voters): boolean => {
  let count = 0
  for (const voter of voters) if (side.includes(voter)) count++
  return count * 2 > voters.length || (count * 2 === voters.length && count > 0 && side.includes(voters[0]!))
}

/** Returns the voters that a side counts. Without the rules of admission, a node has a vote as soon as it is seen. */
const countedVoters = (rules: VoterRules, world: VoterWorld, side: string, voters: Voters): Voters => {
  let counted = voters
  for (const boot of side) {
    const firstBoot = boot.toLowerCase()
    if (counted.includes(boot)) continue
    if (counted.includes(firstBoot)) counted = rules.admitsSuccessors ? counted : counted.replace(firstBoot, boot)
    else if (!(BOOTS.slice(0, world.voters).includes(boot) ? rules.admitsReturns : rules.admitsJoins)) counted += boot
  }
  return counted
}

/** Whether these nodes, out of all nodes, run processes once they have exchanged what they know. */
const runs = (
  rules: VoterRules,
  world: VoterWorld,
  nodes: ReadonlyArray<VoterNode>,
  all: ReadonlyArray<VoterNode> = nodes
): boolean => {
  const side = bootsOf(nodes)
  const latest = Math.max(...nodes.map(({ version }) => version))
  const winsWithoutCrashed = (voters: Voters): boolean => {
    const rest = [...voters].filter((voter) => side.includes(voter) || !side.includes(voter.toUpperCase())).join("")
    const absent = all.filter((node) => !nodes.includes(node))
    return rest !== voters && isMajority(side, rest) &&
      !(rules.awaitsOtherVoters && [...rest].some((voter) => !side.includes(voter))) &&
      !(rules.awaitsNewNodes && absent.some(({ boot, version }) => version >= 0 && !voters.includes(boot)))
  }
  const wins = (voters: Voters): boolean =>
    isMajority(side, countedVoters(rules, world, side, voters)) || winsWithoutCrashed(voters)
  return latest >= 0 &&
    nodes.every(({ accepted, version, voters }) =>
      version < latest || (wins(voters) && (!rules.joint || accepted === undefined || wins(accepted)))
    )
}

const subsetOf = <A>(items: ReadonlyArray<A>, mask: number): Array<A> => items.filter((_, at) => mask >> at & 1)

const twoMajorities = (rules: VoterRules, world: VoterWorld, { nodes }: VoterState): string | undefined => {
  const running: Array<number> = []
  for (let side = 1; side < 1 << nodes.length; side++) {
    if (!runs(rules, world, subsetOf(nodes, side), nodes)) continue
    const other = running.find((earlier) => (earlier & side) === 0)
    if (other !== undefined) return `${bootsOf(subsetOf(nodes, other))} and ${bootsOf(subsetOf(nodes, side))} both run`
    running.push(side)
  }
  return undefined
}

/** Returns the lists of voters that differ by one vote. */
const proposalsOf = (rules: VoterRules, { nodes }: VoterState, { boot, voters }: VoterNode): Array<Voters> => [
  ...[...rules.shrinks ? voters : ""].filter((other) => other !== boot).map((other) => voters.replace(other, "")),
  ...[...bootsOf(nodes)].filter((other) => !voters.includes(other)).map((other) => voters + other)
]

function* next(rules: VoterRules, state: VoterState): Generator<Step<VoterState>> {
  const { changes, nodes, restarts } = state
  for (const [at, node] of nodes.entries()) {
    const { accepted, boot, version, voters } = node
    const change = (by: Partial<VoterNode>): VoterState => ({ ...state, nodes: nodes.with(at, { ...node, ...by }) })
    const inEffect = (now: Voters): VoterState => change({ version: version + 1, voters: now, accepted: undefined })
    if (changes > 0 && accepted === undefined && voters.includes(boot)) {
      for (const proposal of proposalsOf(rules, state, node)) {
        const proposed = rules.acknowledged ? change({ accepted: proposal }) : inEffect(proposal)
        yield [`${boot} ${rules.acknowledged ? "proposes" : "switches to"} ${proposal}`, {
          ...proposed,
          changes: changes - 1
        }]
      }
    }
    if (accepted !== undefined) {
      const acceptors = nodes.filter((other) => other.version === version && other.accepted === accepted)
      if (isMajority(bootsOf(acceptors), voters)) yield [`${boot} puts ${accepted} into effect`, inEffect(accepted)]
    }
    for (const other of nodes) {
      const hasProposal = other.version === version && accepted === undefined && other.accepted !== undefined
      if (other.version > version || hasProposal) yield [`${other.boot} reaches ${boot}`, change({ ...other, boot })]
    }
    if (restarts > 0 && BOOTS.includes(boot)) {
      yield [`${boot} restarts`, { ...change(withoutCluster(boot.toUpperCase())), restarts: restarts - 1 }]
    }
    const starting = nodes.filter((other) => other.version < 0).length
    const mayForm = rules.awaitsAllPeers ? starting === nodes.length : !rules.awaitsMostPeers ||
      starting * 2 > nodes.length
    if (version < 0 && mayForm) yield [`${boot} forms a cluster`, change({ version: 0, voters: boot })]
  }
}

const firstOf = ({ changes, nodes, restarts, voters }: VoterWorld): VoterState => ({
  nodes: [...BOOTS.slice(0, nodes)].map((boot, at) =>
    at < voters ? { boot, version: 0, voters: BOOTS.slice(0, voters), accepted: undefined } : withoutCluster(boot)
  ),
  changes,
  restarts
})

const keyOf = ({ changes, nodes }: VoterState): string =>
  changes + nodes.map(({ accepted = "", boot, version, voters }) => `${boot}${version}${voters}>${accepted}`).join()

/** Searches for a history after which two sides of a partition would both run. */
export const exploreVoters = (rules: VoterRules, world: VoterWorld): Exploration =>
  shortestHistory({
    first: firstOf(world),
    next: (state) => next(rules, state),
    violation: (state) => twoMajorities(rules, world, state),
    keyOf
  })

/**
 * Crashes the nodes one after another, the senior first, until two are left. The survivors have time to agree in between.
 * Returns the history if they stop, and otherwise an empty list.
 */
export const crashOneByOne = (rules: VoterRules, nodes: number): ReadonlyArray<string> => {
  const world = { nodes, voters: nodes, changes: nodes, restarts: 0 }
  const history: Array<string> = []
  let state = firstOf(world)
  while (state.nodes.length > 2) {
    history.push(`${state.nodes[0]!.boot} crashes`)
    state = { ...state, nodes: state.nodes.slice(1) }
    const survivors = bootsOf(state.nodes)
    if (!runs(rules, world, state.nodes)) return [...history, `${survivors} stop`]
    const isUseful = ([, { nodes }]: Step<VoterState>): boolean =>
      nodes.every(({ accepted = survivors }) => accepted === survivors)
    // A proposal is made only if no other step is possible, so that it competes with none.
    for (let steps; (steps = [...next(rules, state)].filter(isUseful)).length > 0;) {
      state = (steps.find(([label]) => !label.includes("proposes")) ?? steps[0]!)[1]
    }
  }
  return []
}
