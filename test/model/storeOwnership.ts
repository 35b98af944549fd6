/**
 * A model of a design in which the store's row owns a durable name, and one conditional statement acquires it. The
 * strict backend only says which leases have ended, and carries the claims, which follow later.
 *
 * There is one name, whose process has a `run`. A statement may wait for a lock for any time, even after its node has
 * died. A node stops before its lease ends, and may then get a new lease under the same id.
 *
 * The engine doesn't follow this design: there, the backend owns each name. The model leaves out gossip, aliases, and
 * the deploy in which a sworm becomes durable. Of a failover, it checks only that one begins. A lookup that asks the owner
 * waits for the end of `init`, and so needs no step.
 */
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface OwnershipRules {
  /** The statement is given the owner that has ended. It doesn't search the leases of its own snapshot. */
  readonly namesEndedOwner: boolean
  /** The backend is asked about an owner after the row was read. The node's copy of the members may be older. */
  readonly asksAfterRead: boolean
  /** An owner is replaced only at the epoch that was read, since the same node may have returned with a new lease. */
  readonly replacesOnlyThatEpoch: boolean
  /** An acquisition exceeds the backend's floor, which is above the epochs of swept rows and of release 0.7.0. */
  readonly exceedsFloor: boolean
  /** After a node's death, the rows of that owner are searched, since their claims may not have arrived. */
  readonly searchesRows: boolean
  /** A linearizable lookup asks the owner, since the row doesn't say whether the first `init` has succeeded. */
  readonly lookupAsksOwner: boolean
  /** A statement runs only on the server that its node has announced, once no lease has announced an earlier one. */
  readonly waitsForOldServer: boolean
  /** A node's announcement of a new server raises the floor above the epochs that the old server may have lost. */
  readonly raisesFloorAfterLoss: boolean
  /** A node that finds a new server searches all owned rows, since a lost move has left its row with the former owner. */
  readonly searchesRowsAfterLoss: boolean
}

export const ownershipRules: OwnershipRules = {
  namesEndedOwner: true,
  asksAfterRead: true,
  replacesOnlyThatEpoch: true,
  exceedsFloor: true,
  searchesRows: true,
  lookupAsksOwner: true,
  waitsForOldServer: true,
  raisesFloorAfterLoss: true,
  searchesRowsAfterLoss: true
}

/** How often each event may happen. Node `a` has a lease from the start, and `b` too if there are three nodes. */
export interface OwnershipWorld {
  readonly nodes: number
  readonly statements: number
  readonly joins: number
  readonly deaths: number
  /** Moves, deletions and failures of `init`. */
  readonly releases: number
  /** Failovers of the database to a standby that lacks the last commits. The backend, such as etcd, loses nothing. */
  readonly losses: number
}

const NOBODY = -1

/** A row whose process was deleted stays until it is swept. */
interface Row {
  readonly owner: number
  readonly epoch: number
  readonly isDeleted: boolean
}

interface Statement {
  readonly node: number
  /** False once the node no longer waits for the response. */
  readonly isAwaited: boolean
  readonly replaces: Row | undefined
  /** The nodes that had a lease when the statement began. */
  readonly snapshot: ReadonlyArray<boolean>
  readonly floor: number
  readonly server: number
}

interface Instance {
  readonly epoch: number
  /** `"first init"` registers the name, and `"init"` continues a registration. */
  readonly phase: "granted" | "first init" | "init" | "serving" | "announced"
  readonly isFirst: boolean
  /** Whether a linearizable lookup has returned this instance. */
  readonly isSeen?: boolean
}

interface OwnerNode {
  readonly hasLease: boolean
  /** The members as the node's watch has last delivered them. */
  readonly members: ReadonlyArray<boolean>
  /** The database server that the node has announced in the backend. */
  readonly server: number
  /** The row with which the store has refused the node's last statement. */
  readonly refusal?: Row | undefined
  /** The row whose owner the node has found to have ended. */
  readonly ended?: Row | undefined
  readonly instance?: Instance | undefined
}

interface State {
  readonly nodes: ReadonlyArray<OwnerNode>
  readonly row: Row | undefined
  /** The row on the standby. */
  readonly standby: Row | undefined
  /** Whether the standby has the present registration. */
  readonly isOnStandby: boolean
  readonly server: number
  readonly statements: ReadonlyArray<Statement>
  readonly floor: number
  /** The highest epoch that a row has ever had. */
  readonly grantedEpoch: number
  /** The highest epoch with which an `init` has begun. */
  readonly highestEpoch: number
  /** Whether a registration has returned, and has been neither deleted nor lost with the database's last commits. */
  readonly isRegistered: boolean
  /** Whether a failover has begun, which retries until an instance serves. */
  readonly isFailingOver: boolean
  readonly left: OwnershipWorld
  readonly fault?: string
}

const NAMES = "abc"

const withNode = (state: State, at: number, change: Partial<OwnerNode>): State => ({
  ...state,
  nodes: state.nodes.with(at, { ...state.nodes[at]!, ...change })
})

const spend = (state: State, event: keyof OwnershipWorld): State => ({
  ...state,
  left: { ...state.left, [event]: state.left[event] - 1 }
})

const withOwner = (state: State, owner: number, epoch: number): State => ({
  ...state,
  row: { owner, epoch, isDeleted: false },
  grantedEpoch: Math.max(state.grantedEpoch, epoch)
})

const leasesOf = ({ nodes }: State): ReadonlyArray<boolean> => nodes.map(({ hasLease }) => hasLease)

const isOwnerOfRow = ({ nodes, row }: State, at: number): boolean =>
  row?.owner === at && row.epoch === nodes[at]!.instance?.epoch

/** The condition of the statement. A node may acquire its own row again, as after a lost response or a new lease. */
const mayAcquire = (rules: OwnershipRules, { node, replaces, snapshot }: Statement, row: Row | undefined): boolean => {
  if (row === undefined || row.owner === NOBODY || row.owner === node) return true
  if (!rules.namesEndedOwner) return !snapshot[row.owner]
  return replaces?.owner === row.owner && (replaces.epoch === row.epoch || !rules.replacesOnlyThatEpoch)
}

function* statementSteps(rules: OwnershipRules, state: State): Generator<Step<State>> {
  for (const [index, statement] of state.statements.entries()) {
    const { floor, isAwaited, node, server } = statement
    const [{ row }, done] = [state, { ...state, statements: state.statements.toSpliced(index, 1) }]
    const respond = (after: State, change: Partial<OwnerNode>) => isAwaited ? withNode(after, node, change) : after
    if (rules.waitsForOldServer && server !== state.server) yield [`the statement of ${NAMES[node]} fails`, done]
    else if (!mayAcquire(rules, statement, row)) yield [`${NAMES[node]} is refused`, respond(done, { refusal: row })]
    else {
      const epoch = Math.max(row?.epoch ?? 0, rules.exceedsFloor ? floor : 0) + 1
      const instance = { epoch, phase: "granted", isFirst: row?.isDeleted ?? true } as const
      yield [`${NAMES[node]} acquires epoch ${epoch}`, respond(withOwner(done, node, epoch), { instance })]
    }
  }
}

function* acquisitionSteps(rules: OwnershipRules, state: State, at: number): Generator<Step<State>> {
  const { ended, members, refusal, server } = state.nodes[at]!
  if (refusal !== undefined) {
    const hasEnded = !(rules.asksAfterRead ? leasesOf(state) : members)[refusal.owner]
    const label = `${NAMES[at]} finds that ${NAMES[refusal.owner]} ${hasEnded ? "has ended" : "lives"}`
    return yield [label, withNode(state, at, { refusal: undefined, ended: hasEnded ? refusal : undefined })]
  }
  const isWaiting = state.statements.some(({ isAwaited, node }) => isAwaited && node === at)
  const isOldServerInUse = state.nodes.some((other) => other.hasLease && other.server < server)
  if (state.left.statements === 0 || isWaiting || (rules.waitsForOldServer && isOldServerInUse)) return
  const snapshot = rules.namesEndedOwner ? [] : leasesOf(state)
  const statement = { node: at, isAwaited: true, replaces: ended, snapshot, floor: state.floor, server }
  const sent = { ...spend(state, "statements"), statements: [...state.statements, statement] }
  yield [`${NAMES[at]} sends the statement`, withNode(sent, at, { ended: undefined })]
}

function* releaseSteps(rules: OwnershipRules, state: State, at: number, instance: Instance): Generator<Step<State>> {
  if (state.left.releases === 0 || !isOwnerOfRow(state, at)) return
  const closed = withNode(spend(state, "releases"), at, { instance: undefined })
  const deleted = {
    ...closed,
    row: { owner: NOBODY, epoch: instance.epoch, isDeleted: true },
    isRegistered: false,
    isOnStandby: false
  }
  if (instance.phase === "first init") {
    const fault = instance.isSeen === true
      ? { fault: "the lookup has returned a process that was never registered" }
      : {}
    yield [`the init of ${NAMES[at]} fails`, { ...deleted, ...fault }]
  }
  if (instance.phase !== "serving" && instance.phase !== "announced") return
  yield [`${NAMES[at]} deletes the process`, deleted]
  for (const [to, target] of state.nodes.entries()) {
    const isBusy = target.instance !== undefined || state.statements.some(({ node }) => node === to)
    if (to === at || !target.hasLease || isBusy || (rules.waitsForOldServer && target.server !== state.server)) continue
    if (rules.waitsForOldServer && state.nodes[at]!.server !== state.server) continue
    const epoch = instance.epoch + 1
    const next = { epoch, phase: "granted", isFirst: false } as const
    yield [`${NAMES[at]} moves it to ${NAMES[to]}`, withNode(withOwner(closed, to, epoch), to, { instance: next })]
  }
}

function* instanceSteps(rules: OwnershipRules, state: State, at: number, instance: Instance): Generator<Step<State>> {
  const { epoch, isFirst, phase } = instance
  const enter = (next: Instance["phase"]): State => withNode(state, at, { instance: { ...instance, phase: next } })
  if (phase === "granted") {
    const begun = { ...enter(isFirst ? "first init" : "init"), highestEpoch: epoch }
    const fault = epoch > state.highestEpoch ? {} : { fault: `epoch ${epoch} follows epoch ${state.highestEpoch}` }
    yield [`${NAMES[at]} begins init`, { ...begun, ...fault }]
  } else if (phase === "serving") {
    yield [`the claim of ${NAMES[at]} arrives`, enter("announced")]
  } else if (phase !== "announced") {
    const isRegistered = isOwnerOfRow(state, at)
    yield [`${NAMES[at]} serves`, { ...enter("serving"), isRegistered, isFailingOver: false }]
  }
  if (phase === "first init" && !rules.lookupAsksOwner && isOwnerOfRow(state, at)) {
    yield [`a lookup returns ${NAMES[at]}`, withNode(state, at, { instance: { ...instance, isSeen: true } })]
  }
  yield* releaseSteps(rules, state, at, instance)
}

/** Closes a node's instance, and makes the node ignore the responses to its statements. */
const stop = (state: State, at: number, change: Partial<OwnerNode>): State => ({
  ...withNode(state, at, { instance: undefined, refusal: undefined, ended: undefined, ...change }),
  statements: state.statements.map((one) => one.node === at ? { ...one, isAwaited: false } : one)
})

/** The backend's floor rises with each of its writes, by more than the epochs that can have been used meanwhile. */
const withRaisedFloor = (state: State): State => ({ ...state, floor: state.grantedEpoch })

function* nodeSteps(rules: OwnershipRules, state: State, at: number): Generator<Step<State>> {
  const { hasLease, instance, members, server } = state.nodes[at]!
  const afterLoss = server === state.server ? state : {
    ...rules.raisesFloorAfterLoss ? withRaisedFloor(state) : state,
    isFailingOver: state.isFailingOver || instance !== undefined ||
      (rules.searchesRowsAfterLoss && state.row?.isDeleted === false)
  }
  if (!hasLease) {
    const joined = { hasLease: true, members: leasesOf(state).with(at, true), server: state.server }
    if (state.left.joins > 0) yield [`${NAMES[at]} joins`, withNode(spend(afterLoss, "joins"), at, joined)]
    return
  }
  if (state.left.deaths > 0) {
    const isFound = instance?.phase === "announced" || (rules.searchesRows && state.row?.owner === at)
    const after = { ...spend(state, "deaths"), isFailingOver: state.isFailingOver || isFound }
    yield [`the lease of ${NAMES[at]} ends`, stop(after, at, { hasLease: false })]
  }
  if (server !== state.server) {
    yield [`${NAMES[at]} finds the new server`, stop(afterLoss, at, { server: state.server })]
  }
  if (!rules.asksAfterRead && `${members}` !== `${leasesOf(state)}`) {
    yield [`${NAMES[at]} receives the members`, withNode(state, at, { members: leasesOf(state) })]
  }
  yield* instance === undefined ? acquisitionSteps(rules, state, at) : instanceSteps(rules, state, at, instance)
}

function* databaseSteps(state: State): Generator<Step<State>> {
  const { left, row, server, standby } = state
  // The floor of a statement was read before it was sent, so a row is swept only after all such statements have ended.
  if (row?.isDeleted === true && state.statements.length === 0) {
    yield ["the row is swept", { ...withRaisedFloor(state), row: undefined }]
  }
  if (left.losses === 0 || row === standby) return
  yield ["the standby catches up", { ...state, standby: row, isOnStandby: state.isRegistered }]
  const lost = {
    ...spend(state, "losses"),
    row: standby,
    server: server + 1,
    isRegistered: state.isRegistered && state.isOnStandby
  }
  yield ["the database loses its last commits", lost]
}

const violationOf = ({ fault, isFailingOver, isRegistered, nodes, server }: State): string | undefined => {
  const running = [...NAMES].filter((_, at) => (nodes[at]?.instance?.phase ?? "granted") !== "granted")
  if (running.length > 1) return `${running.join(" and ")} both run the process`
  const isServerKnown = nodes.some((node) => node.server === server)
  const isOrphan = isServerKnown && isRegistered && !isFailingOver &&
    nodes.every(({ instance }) => instance === undefined)
  return fault ?? (isOrphan ? "no node starts the registered process again" : undefined)
}

export const exploreOwnership = (rules: OwnershipRules, world: OwnershipWorld): Exploration => {
  const members = Array.from({ length: world.nodes }, (_, at) => at < world.nodes - 1)
  return shortestHistory<State>({
    first: {
      nodes: members.map((hasLease) => ({ hasLease, members, server: 0 })),
      row: undefined,
      standby: undefined,
      isOnStandby: false,
      server: 0,
      statements: [],
      floor: 0,
      grantedEpoch: 0,
      highestEpoch: 0,
      isRegistered: false,
      isFailingOver: false,
      left: world
    },
    next: (state) => [
      ...state.nodes.flatMap((_, at) => [...nodeSteps(rules, state, at)]),
      ...statementSteps(rules, state),
      ...databaseSteps(state)
    ],
    violation: violationOf,
    keyOf: (state) =>
      JSON.stringify(state, (key, value) => key === "members" && rules.asksAfterRead ? undefined : value)
  })
}
