/**
 * A model of H20: with a quorum, a minority stops before a majority starts. Time is counted in units, the same for all
 * nodes. In each unit, all connected nodes exchange messages. There is one process, which one side of a partition may
 * run.
 */
import { type Exploration, shortestHistory } from "./shortestHistory.ts"

export interface QuorumRules {
  /**
   * `stops`: a minority stops this long after its last contact with a quorum. `waits`: a majority starts only after
   * that.
   */
  readonly stops: boolean
  readonly waits: boolean
  /** The configured nodes are counted, not those that are seen. */
  readonly configured: boolean
  /** A clock that only goes forward, looked at before each message: not one that the system may set back. */
  readonly monotonic: boolean
}

export const quorumRules: QuorumRules = { stops: true, waits: true, configured: true, monotonic: true }

const NODES = [0, 1, 2] as const
/** Preference list: the first of these nodes that is present starts the process. */
const HOMES = [1, 2, 0] as const
const STOP_WITHIN = 2
const START_AFTER = 3

interface QuorumNode {
  readonly runs: boolean
  /** Time since the last contact with each other node. */
  readonly silent: ReadonlyArray<number>
  /** How long it has had a quorum without a break. */
  readonly steady: number
  /** How far its clock was set back. */
  readonly behind: number
  /** The holder of the process, as far as the node knows, and the epoch of its start. */
  readonly holder: number
  readonly epoch: number
}

interface QuorumState {
  readonly nodes: ReadonlyArray<QuorumNode>
  /** The side of each node. */
  readonly sides: ReadonlyArray<number>
}

/** Histories with more starts are not looked at. */
const MAX_EPOCH = 3
/** The next epoch, unique for each node. */
const above = (epoch: number, id: number): number => (Math.floor(epoch / 4) + 1) * 4 + id

const FOREVER = START_AFTER + 1

const first: QuorumState = {
  nodes: NODES.map((id) => ({
    runs: id === 0,
    silent: NODES.map(() => 0),
    steady: FOREVER,
    behind: 0,
    holder: 0,
    epoch: 4
  })),
  sides: [0, 0, 0]
}

const linked = ({ sides }: QuorumState, a: number, b: number): boolean => sides[a] === sides[b]

const hasQuorum = (rules: QuorumRules, { behind, silent }: QuorumNode): boolean => {
  const late = rules.monotonic ? 0 : behind
  const heard = silent.filter((units) => units - late <= STOP_WITHIN).length
  const seen = silent.filter((units) => units <= START_AFTER).length
  return rules.configured ? heard >= 2 : heard > seen / 2
}

/** Lets a unit of time pass: connected nodes exchange messages, then each checks whether it may continue. */
const tick = (rules: QuorumRules, s: QuorumState): QuorumState => {
  const nodes = s.nodes.map((node, id) => {
    const silent = node.silent.map((_, other) => {
      if (linked(s, id, other)) return 0
      // contacts of the other nodes count, too
      const heard = NODES.filter((third) => linked(s, id, third)).map((third) => s.nodes[third]!.silent[other]!)
      return Math.min(Math.min(...heard) + 1, FOREVER)
    })
    const { epoch, holder } = NODES.filter((other) => linked(s, id, other)).map((other) => s.nodes[other]!)
      .reduce((best, one) => one.epoch > best.epoch ? one : best)
    const now = { ...node, silent, epoch, holder }
    const isIn = hasQuorum(rules, now)
    // a node that runs the process raises its epoch above that of any assumed holder
    const renewed = node.runs && holder !== id ? { holder: id, epoch: above(epoch, id) } : {}
    return {
      ...now,
      ...renewed,
      steady: isIn ? Math.min(node.steady + 1, FOREVER) : 0,
      runs: node.runs && (isIn || !rules.stops)
    }
  })
  return { ...s, nodes }
}

/** Whether a node may start the process: it has a quorum, and no node there runs it. */
const mayStart = (rules: QuorumRules, s: QuorumState, id: number): boolean => {
  const node = s.nodes[id]!
  if (node.runs || !hasQuorum(rules, node) || NODES.some((other) => linked(s, id, other) && s.nodes[other]!.runs)) {
    return false
  }
  // a node that has not been silent for long enough may be about to start the process itself
  const home = HOMES.find((other) => node.silent[other]! <= (rules.waits ? START_AFTER : 0))
  if (home !== id || !rules.waits) return home === id
  // a quorum of a while ago may be another's by now
  const fresh = node.silent.filter((units) => units === 0).length
  const isHolderSilent = node.silent[node.holder]! > START_AFTER || linked(s, id, node.holder)
  return fresh >= 2 && node.steady > START_AFTER && isHolderSilent
}

const SPLITS: ReadonlyArray<ReadonlyArray<number>> = [[0, 0, 0], [1, 0, 0], [0, 1, 0], [0, 0, 1], [0, 1, 2]]

const next = (rules: QuorumRules, s: QuorumState): Array<readonly [label: string, QuorumState]> => {
  const out: Array<readonly [string, QuorumState]> = [["tick", tick(rules, s)]]
  for (const sides of SPLITS) if (sides !== s.sides) out.push([`split ${sides.join("")}`, { ...s, sides }])
  for (const id of NODES) {
    const change = (by: Partial<QuorumNode>): QuorumState => ({
      ...s,
      nodes: s.nodes.map((node, at) => at === id ? { ...node, ...by } : node)
    })
    const { epoch } = s.nodes[id]!
    if (epoch < MAX_EPOCH * 4 && mayStart(rules, s, id)) {
      out.push([`start ${id}`, change({ runs: true, holder: id, epoch: above(epoch, id) })])
    }
    if (!rules.monotonic && s.nodes[id]!.behind === 0) {
      out.push([`clock of ${id} set back`, change({ behind: FOREVER })])
    }
  }
  return out
}

/** Searches for a history in which two instances run concurrently. */
export const exploreQuorum = (rules: QuorumRules): Exploration =>
  shortestHistory({
    first,
    next: (state) => next(rules, state),
    violation: ({ nodes }) => nodes.filter(({ runs }) => runs).length > 1 ? "two instances run" : undefined,
    keyOf: (state) => JSON.stringify(state)
  })
