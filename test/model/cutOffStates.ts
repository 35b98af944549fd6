/**
 * A model of one process in memory with one replica, under a fixed majority: no failover continues without an
 * acknowledged change while a running node has that change.
 *
 * Any single message may be lost, which includes one-way cuts, and any majority may fail the process over. The previous
 * instance has stopped by then (`quorum.ts`), and its node keeps its state. A restarted node has lost its snapshots, and
 * learns the claim from the other nodes.
 */
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface StateRules {
  /** A failover that finds no state waits while the holder or the listed replica is cut off. */
  readonly waitsForState: boolean
  /** It also waits if the state that it finds is older than the list of replicas. */
  readonly rejectsOlderState: boolean
  /** A change that has gone to another replica than the listed one is acknowledged only with a quorum. */
  readonly switchesWithQuorum: boolean
  /** That quorum must have the new list. It isn't enough that a quorum responds. */
  readonly quorumHasList: boolean
  /** The first list of an instance needs a quorum, too. */
  readonly confirmsFirstList: boolean
  /** The list is renewed after a failed attempt at another node, which may have kept that snapshot. */
  readonly relistsAfterAttempt: boolean
}

export const stateRules: StateRules = {
  waitsForState: true,
  rejectsOlderState: true,
  switchesWithQuorum: true,
  quorumHasList: true,
  confirmsFirstList: true,
  relistsAfterAttempt: true
}

export interface StateWorld {
  readonly nodes: number
  /** Each snapshot has one more change than the one before. */
  readonly snapshots: number
  readonly failovers: number
  readonly restarts: number
}

/** The list of replicas in a claim, with the number of the first snapshot that went to them. */
interface ReplicaList {
  readonly seq: number
  readonly holder: number
  readonly replica: number
}

interface StateNode {
  /** The number of the newest snapshot that the node has, as a replica or as a holder. */
  readonly seq: number
  readonly list: ReplicaList | undefined
  /** The lists up to this number name an earlier boot of the node, which has certainly ended. */
  readonly endedUpTo: number
}

interface State {
  readonly nodes: ReadonlyArray<StateNode>
  /** The node that runs the process, or -1. */
  readonly holder: number
  readonly seq: number
  /** The snapshot that has reached the replica, and that the holder has yet to acknowledge, or 0. */
  readonly pending: number
  readonly acknowledged: number
  /** What the running instance knows about its list. `"stale"` means that it has tried another node since. */
  readonly listStatus: "none" | "stale" | "unconfirmed" | "confirmed"
  readonly failovers: number
  readonly restarts: number
  readonly loss?: string
}

const NAMES = "abcde"

const newestList = (nodes: ReadonlyArray<StateNode>): ReplicaList | undefined =>
  nodes.reduce<ReplicaList | undefined>(
    (best, { list }) => (list?.seq ?? 0) > (best?.seq ?? 0) ? list : best,
    undefined
  )

function* commits(rules: StateRules, world: StateWorld, state: State): Generator<Step<State>> {
  const { holder, listStatus, nodes, pending } = state
  const own = nodes[holder]!
  const informed = nodes.filter(({ list }) => list?.seq === own.list?.seq).length
  if (pending > 0 && (listStatus === "confirmed" || informed * 2 > nodes.length)) {
    yield [`${NAMES[holder]} acknowledges ${pending}`, {
      ...state,
      acknowledged: pending,
      pending: 0,
      listStatus: "confirmed"
    }]
  }
  if (state.seq === world.snapshots) return
  const seq = state.seq + 1
  for (const [replica, node] of nodes.entries()) {
    if (replica === holder) continue
    const sent = {
      ...state,
      seq,
      pending: 0,
      nodes: nodes.with(replica, { ...node, seq }).with(holder, { ...own, seq })
    }
    const label = `${NAMES[holder]} sends ${seq} to ${NAMES[replica]}`
    const isListed = listStatus !== "none" && own.list?.replica === replica && own.list.seq > node.endedUpTo
    const isStale = listStatus !== "none" && !isListed && rules.relistsAfterAttempt
    yield [`${label}, and gets no response`, { ...sent, listStatus: isStale ? "stale" : listStatus }]
    if (isListed && listStatus !== "stale") {
      yield [label, { ...sent, pending: seq }]
      continue
    }
    const listed = {
      ...sent,
      pending: seq,
      nodes: sent.nodes.with(holder, { ...own, seq, list: { seq, holder, replica } })
    }
    const needsQuorum = listStatus === "none" ? rules.confirmsFirstList : rules.switchesWithQuorum
    const waits = needsQuorum && (rules.quorumHasList || listStatus === "none")
    yield [needsQuorum && !waits ? `${label}, after a quorum has responded` : label, {
      ...listed,
      listStatus: waits ? "unconfirmed" : "confirmed"
    }]
  }
}

function* failovers(rules: StateRules, state: State): Generator<Step<State>> {
  const { acknowledged, nodes } = state
  for (let mask = 1; mask < 1 << nodes.length; mask++) {
    const isInSide = (at: number): boolean => (mask >> at & 1) === 1
    const side = nodes.filter((_, at) => isInSide(at))
    if (side.length * 2 <= nodes.length || (state.holder >= 0 && isInSide(state.holder))) continue
    const list = newestList(side)
    const found = Math.max(...side.map(({ seq }) => seq))
    const isCutOff = (at: number): boolean => !isInSide(at) && list!.seq > nodes[at]!.endedUpTo
    const lacksState = list !== undefined && (found === 0 ? rules.waitsForState : rules.rejectsOlderState) &&
      found < list.seq
    if (lacksState && (isCutOff(list.holder) || isCutOff(list.replica))) continue
    // A change is lost by right only if the holder and the replica of its list have both restarted.
    const isLost = found < acknowledged
    const isExcused = list !== undefined && found < list.seq && !isCutOff(list.holder) && !isCutOff(list.replica)
    const names = [...NAMES.slice(0, nodes.length)].filter((_, at) => isInSide(at)).join("")
    const label = `${names} fail over, and continue from ${found === 0 ? "the args" : found}`
    if (isLost && !isExcused) yield [label, { ...state, loss: `the acknowledged change ${acknowledged} is lost` }]
    if (isLost || state.failovers === 0) continue
    for (const holder of nodes.keys()) {
      if (!isInSide(holder)) continue
      yield [`${label} on ${NAMES[holder]}`, {
        ...state,
        nodes: nodes.with(holder, { ...nodes[holder]!, seq: found, list }),
        holder,
        pending: 0,
        listStatus: "none",
        failovers: state.failovers - 1
      }]
    }
  }
}

function* next(rules: StateRules, world: StateWorld, state: State): Generator<Step<State>> {
  const { holder, nodes, restarts } = state
  if (holder >= 0) yield* commits(rules, world, state)
  yield* failovers(rules, state)
  const list = nodes[holder]?.list
  for (const [at, node] of nodes.entries()) {
    if ((list?.seq ?? 0) > (node.list?.seq ?? 0)) {
      yield [`${NAMES[at]} receives the list`, { ...state, nodes: nodes.with(at, { ...node, list }) }]
    }
    if (restarts === 0) continue
    const restarted = { seq: 0, list: newestList(nodes.toSpliced(at, 1)), endedUpTo: state.seq }
    const stopped = at === holder ? { holder: -1, pending: 0 } : {}
    yield [`${NAMES[at]} restarts`, { ...state, ...stopped, nodes: nodes.with(at, restarted), restarts: restarts - 1 }]
  }
}

/** The nodes are interchangeable, so the key describes each by its roles instead of its position. */
const keyOf = ({ nodes, ...rest }: State): string => {
  const lists = nodes.flatMap(({ list }) => list ?? [])
  const seqsOf = (isNamed: (list: ReplicaList) => boolean): number =>
    lists.reduce((bits, list) => isNamed(list) ? bits | 1 << list.seq : bits, 0)
  const described = nodes.map(({ endedUpTo, list, seq }, at) =>
    [seq, list?.seq, endedUpTo, +(at === rest.holder), seqsOf((l) => l.holder === at), seqsOf((l) => l.replica === at)]
      .join()
  )
  return `${Object.values({ ...rest, holder: 0 }).join()}/${described.sort().join("/")}`
}

/** Searches for a history in which a failover loses an acknowledged change. */
export const exploreStates = (rules: StateRules, world: StateWorld): Exploration =>
  shortestHistory<State>({
    first: {
      nodes: Array.from({ length: world.nodes }, () => ({ seq: 0, list: undefined, endedUpTo: 0 })),
      holder: 0,
      seq: 0,
      pending: 0,
      acknowledged: 0,
      listStatus: "none",
      failovers: world.failovers,
      restarts: world.restarts
    },
    next: (state) => next(rules, world, state),
    violation: ({ loss }) => loss,
    keyOf
  })
