/**
 * A model of a durable name on a strict backend (`src/durable/names/acquisitions.ts`). One conditional statement acquires the
 * name's record. The backend says which leases have ended, and carries the claim, which follows the start. Once the backend has
 * the claim, a move or a failover passes that claim on, and the next instance writes the record afterwards.
 *
 * There is one name. A statement may wait for a lock for any time, even after its node has died. A node stops before its lease
 * ends, and may then get a new lease under the same id. If the database loses its last commits, a process whose claim is on its
 * way may get a second instance, but only one of them is announced.
 *
 * The model leaves out gossip, aliases, and the deploy in which a sworm becomes durable. Of a failover by the record, it checks
 * only that one begins. A lookup that asks the owner waits for the end of `init`, and so needs no step.
 */
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface OwnershipRules {
  /** The statement is given the record whose owner has ended. It doesn't search the leases of its own snapshot. */
  readonly namesEndedOwner: boolean
  /** The backend is asked about an owner after the record was read. The node's copy of the members may be older. */
  readonly asksAfterRead: boolean
  /** An owner is replaced only at the revision that was read, since the same node may have returned with a new lease. */
  readonly replacesOnlyThatRevision: boolean
  /** An owner is replaced only if the backend has no claim, since the owner may have passed the process on. */
  readonly checksClaim: boolean
  /** A failover acquires the record too, since an instance whose claim is on its way may own it. */
  readonly failoverAcquires: boolean
  /** An acquisition exceeds the backend's floor, which is above the epochs of swept records and of release 0.7.0. */
  readonly exceedsFloor: boolean
  /** After a node's death, the records of that owner are searched, since their claims may not have arrived. */
  readonly searchesRecords: boolean
  /** A linearizable lookup asks the owner, since the record doesn't say whether the first `init` has succeeded. */
  readonly lookupAsksOwner: boolean
  /** The backend refuses a first claim while a living node has one, which a database that has lost commits allows. */
  readonly refusesSecondClaim: boolean
}

export const ownershipRules: OwnershipRules = {
  namesEndedOwner: true,
  asksAfterRead: true,
  replacesOnlyThatRevision: true,
  checksClaim: true,
  failoverAcquires: true,
  exceedsFloor: true,
  searchesRecords: true,
  lookupAsksOwner: true,
  refusesSecondClaim: true
}

/** How often each event may happen. The last node has no lease at the start. */
export interface OwnershipWorld {
  readonly nodes: number
  readonly statements: number
  readonly joins: number
  readonly deaths: number
  /** Moves, sleeps, deletions and failures of `init`. */
  readonly releases: number
  /** Failovers of the database to a standby that lacks the last commits. The backend, such as etcd, loses nothing. */
  readonly losses: number
}

const NOBODY = -1

/** The record of a deleted process stays until it is swept. */
interface NameRecord {
  readonly revision: number
  readonly owner: number
  readonly epoch: number
  readonly isDeleted: boolean
}

interface Statement {
  readonly node: number
  /** False once the node no longer waits for the response. */
  readonly isAwaited: boolean
  readonly isForFailover: boolean
  readonly replaces: NameRecord | undefined
  /** The nodes that had a lease when the statement began. */
  readonly snapshot: ReadonlyArray<boolean>
  readonly floor: number
}

interface Instance {
  readonly epoch: number
  /** `"first init"` registers the name, and `"init"` continues a registration. */
  readonly phase: "granted" | "first init" | "init" | "serving"
  readonly isFirst: boolean
  readonly isAnnounced: boolean
  /** Whether a linearizable lookup has returned this instance. */
  readonly isSeen?: boolean
}

interface OwnerNode {
  readonly hasLease: boolean
  /** The members as the node's watch has last delivered them. */
  readonly members: ReadonlyArray<boolean>
  /** Whether the node has seen the claim of a node that has ended. That claim may be gone by now. */
  readonly seesOrphan?: boolean | undefined
  /** Whether the node has taken the claim of a node that has ended, and has yet to start the process. */
  readonly isFailingOver?: boolean | undefined
  /** The record with which the store has refused the node's last statement. */
  readonly refusal?: NameRecord | undefined
  /** The record whose owner has ended or left the name, and whether the backend has been asked for a claim since. */
  readonly left?: { readonly record: NameRecord; readonly isChecked: boolean } | undefined
  readonly instance?: Instance | undefined
}

interface State {
  readonly nodes: ReadonlyArray<OwnerNode>
  readonly record: NameRecord | undefined
  readonly standby: NameRecord | undefined
  /** The node whose claim the backend has, or `NOBODY` if that node's lease has ended. */
  readonly holder: number | undefined
  readonly hasLostCommits: boolean
  readonly statements: ReadonlyArray<Statement>
  readonly floor: number
  /** The highest epoch that an instance has been given. */
  readonly grantedEpoch: number
  /** The highest epoch with which an `init` has begun. */
  readonly highestEpoch: number
  /** Whether the process has served, and has been neither deleted nor put to sleep since. */
  readonly mustRun: boolean
  /** Whether a search has found the record, and retries its wake until an instance serves. */
  readonly isFound: boolean
  readonly remaining: OwnershipWorld
  readonly fault?: string
}

type Steps = Generator<Step<State>>

const NAMES = "abc"

const withNode = (state: State, at: number, change: Partial<OwnerNode>): State => ({
  ...state,
  nodes: state.nodes.with(at, { ...state.nodes[at]!, ...change })
})

const spend = (state: State, event: keyof OwnershipWorld): State => ({
  ...state,
  remaining: { ...state.remaining, [event]: state.remaining[event] - 1 }
})

const writing = (state: State, owner: number, epoch: number, isDeleted = false): State => ({
  ...state,
  record: { revision: (state.record?.revision ?? 0) + 1, owner, epoch, isDeleted }
})

const granting = (state: State, epoch: number): State => ({
  ...state,
  grantedEpoch: Math.max(state.grantedEpoch, epoch)
})

/** The backend's floor rises with each of its writes, by more than the epochs that can have been used meanwhile. */
const withRaisedFloor = (state: State): State => ({ ...state, floor: state.grantedEpoch })

const leasesOf = ({ nodes }: State): ReadonlyArray<boolean> => nodes.map(({ hasLease }) => hasLease)

const isWaiting = ({ statements }: State, at: number): boolean =>
  statements.some(({ isAwaited, node }) => isAwaited && node === at)

/** Whether a living owner responds that it still has the name. */
const usesName = (state: State, at: number): boolean =>
  state.nodes[at]!.instance !== undefined || state.holder === at || isWaiting(state, at)

/** The condition of the statement. A node may acquire its own record again, as after a lost response or a new lease. */
const mayAcquire = (rules: OwnershipRules, { node, replaces, snapshot }: Statement, record?: NameRecord): boolean => {
  if (record === undefined || record.owner === NOBODY || record.owner === node) return true
  if (!rules.namesEndedOwner) return !snapshot[record.owner]
  return replaces?.owner === record.owner && (replaces.revision === record.revision || !rules.replacesOnlyThatRevision)
}

function* statementSteps(rules: OwnershipRules, state: State): Steps {
  for (const [index, statement] of state.statements.entries()) {
    const { floor, isAwaited, isForFailover, node } = statement
    const [{ record }, done] = [state, { ...state, statements: state.statements.toSpliced(index, 1) }]
    const respond = (after: State, change: Partial<OwnerNode>) => isAwaited ? withNode(after, node, change) : after
    if (!mayAcquire(rules, statement, record)) {
      yield [`${NAMES[node]} is refused`, respond(done, { refusal: record })]
      continue
    }
    const epoch = Math.max(record?.epoch ?? 0, rules.exceedsFloor ? floor : 0) + 1
    const instance = {
      epoch,
      phase: "granted",
      isFirst: record?.isDeleted ?? true,
      isAnnounced: isForFailover
    } as const
    const acquired = granting(writing(done, node, epoch), epoch)
    yield [`${NAMES[node]} acquires epoch ${epoch}`, respond(acquired, { instance, isFailingOver: undefined })]
  }
}

/** The steps of a node that has no instance and waits for no statement. */
function* acquisitionSteps(rules: OwnershipRules, state: State, at: number): Steps {
  const { isFailingOver = false, left, members, refusal, seesOrphan = false } = state.nodes[at]!
  if (refusal !== undefined) {
    const { owner } = refusal
    const hasLeft = !(rules.asksAfterRead ? leasesOf(state) : members)[owner] || !usesName(state, owner)
    const change = { left: hasLeft ? { record: refusal, isChecked: isFailingOver || !rules.checksClaim } : undefined }
    const label = `${NAMES[at]} finds that ${NAMES[owner]} ${hasLeft ? "has left" : "has the name"}`
    return yield [label, withNode(state, at, { ...change, refusal: undefined })]
  }
  if (left?.isChecked === false) {
    const isFree = state.holder === undefined
    const label = `${NAMES[at]} finds ${isFree ? "no" : "a"} claim`
    return yield [label, withNode(state, at, { left: isFree ? { ...left, isChecked: true } : undefined })]
  }
  if (seesOrphan && (state.holder ?? NOBODY) === NOBODY && state.record?.isDeleted === false) {
    const taken = withRaisedFloor({ ...withNode(state, at, { seesOrphan: undefined }), holder: at })
    const epoch = taken.floor + 1
    const instance = { epoch, phase: "granted", isFirst: false, isAnnounced: true } as const
    yield [
      `${NAMES[at]} takes the claim`,
      rules.failoverAcquires
        ? withNode(taken, at, { isFailingOver: true, left: undefined })
        : withNode(granting(taken, epoch), at, { instance, left: undefined })
    ]
  }
  // An owner knows its own claim, and the claim that it has passed on.
  const knowsClaim = state.holder !== undefined && state.record?.owner === at
  if (state.remaining.statements === 0 || (knowsClaim && !isFailingOver)) return
  const statement = {
    node: at,
    isAwaited: true,
    isForFailover: isFailingOver,
    replaces: left?.record,
    snapshot: rules.namesEndedOwner ? [] : leasesOf(state),
    floor: state.floor
  }
  const sent = { ...spend(state, "statements"), statements: [...state.statements, statement] }
  yield [`${NAMES[at]} sends the statement`, withNode(sent, at, { left: undefined })]
}

function* releaseSteps(state: State, at: number, { epoch, isAnnounced, isSeen, phase }: Instance): Steps {
  if (state.remaining.releases === 0 || state.record?.owner !== at) return
  const closed = withNode(spend(state, "releases"), at, { instance: undefined })
  const unclaimed = { ...closed, holder: isAnnounced ? undefined : state.holder }
  const deleted = { ...writing(unclaimed, NOBODY, epoch, true), mustRun: false }
  if (phase === "first init") {
    const fault = isSeen === true ? { fault: "the lookup has returned a process that was never registered" } : {}
    yield [`the init of ${NAMES[at]} fails`, { ...deleted, ...fault }]
  }
  if (phase !== "serving") return
  yield [`${NAMES[at]} deletes the process`, deleted]
  yield [`${NAMES[at]} puts the process to sleep`, { ...writing(unclaimed, NOBODY, epoch), mustRun: false }]
  for (const [to, target] of isAnnounced ? state.nodes.entries() : []) {
    if (!target.hasLease || usesName(state, to)) continue
    const instance = { epoch: epoch + 1, phase: "granted", isFirst: false, isAnnounced } as const
    const moved = withRaisedFloor(granting({ ...closed, holder: to }, instance.epoch))
    yield [
      `${NAMES[at]} moves it to ${NAMES[to]}`,
      withNode(moved, to, { instance, refusal: undefined, left: undefined })
    ]
  }
}

function* instanceSteps(rules: OwnershipRules, state: State, at: number, instance: Instance): Steps {
  const { epoch, isAnnounced, isFirst, phase } = instance
  const { holder, record } = state
  const change = (to: Partial<Instance>): State => withNode(state, at, { instance: { ...instance, ...to } })
  if (phase === "granted") {
    const begun = { ...change({ phase: isFirst ? "first init" : "init" }), highestEpoch: epoch }
    const isOrdered = epoch > state.highestEpoch || state.hasLostCommits
    const fault = isOrdered ? {} : { fault: `epoch ${epoch} follows epoch ${state.highestEpoch}` }
    yield [`${NAMES[at]} begins init`, { ...begun, ...fault }]
  } else if (phase !== "serving") {
    yield [`${NAMES[at]} serves`, { ...change({ phase: "serving" }), mustRun: true, isFound: false }]
  } else if (!isAnnounced) {
    yield (holder ?? NOBODY) === NOBODY || !rules.refusesSecondClaim
      ? [`the claim of ${NAMES[at]} arrives`, withRaisedFloor({ ...change({ isAnnounced: true }), holder: at })]
      : [`the claim of ${NAMES[at]} is refused`, withNode(state, at, { instance: undefined })]
  } else if ((record?.epoch ?? 0) < epoch) {
    yield [`${NAMES[at]} writes the record`, writing(state, at, epoch)]
  }
  if (phase === "first init" && !rules.lookupAsksOwner) {
    yield [`a lookup returns ${NAMES[at]}`, change({ isSeen: true })]
  }
  yield* releaseSteps(state, at, instance)
}

/** Closes a node's instance, and makes the node ignore the responses to its statements. */
const afterLease = (rules: OwnershipRules, state: State, at: number): State => ({
  ...state,
  nodes: state.nodes.with(at, { hasLease: false, members: state.nodes[at]!.members })
    .map((node) => state.holder === at ? { ...node, seesOrphan: true } : node),
  statements: state.statements.map((one) => one.node === at ? { ...one, isAwaited: false } : one),
  holder: state.holder === at ? NOBODY : state.holder,
  isFound: state.isFound || (rules.searchesRecords && state.record?.owner === at)
})

function* nodeSteps(rules: OwnershipRules, state: State, at: number): Steps {
  const { hasLease, instance, members } = state.nodes[at]!
  if (!hasLease) {
    const joined = { hasLease: true, members: leasesOf(state).with(at, true) }
    if (state.remaining.joins > 0) yield [`${NAMES[at]} joins`, withNode(spend(state, "joins"), at, joined)]
    return
  }
  if (state.remaining.deaths > 0) {
    yield [`the lease of ${NAMES[at]} ends`, afterLease(rules, spend(state, "deaths"), at)]
  }
  if (!rules.asksAfterRead && `${members}` !== `${leasesOf(state)}`) {
    yield [`${NAMES[at]} receives the members`, withNode(state, at, { members: leasesOf(state) })]
  }
  if (instance !== undefined) yield* instanceSteps(rules, state, at, instance)
  else if (!isWaiting(state, at)) yield* acquisitionSteps(rules, state, at)
}

function* databaseSteps(state: State): Steps {
  const { record, remaining, standby } = state
  // A record is swept a week after its deletion, when all acquisitions from that time have ended.
  const isAcquiring = state.statements.length > 0 || state.nodes.some(({ left, refusal }) => left ?? refusal)
  if (record?.isDeleted === true && !isAcquiring) {
    yield ["the record is swept", { ...withRaisedFloor(state), record: undefined }]
  }
  if (remaining.losses === 0 || record === standby) return
  yield ["the standby catches up", { ...state, standby: record }]
  yield ["the database loses its last commits", { ...spend(state, "losses"), record: standby, hasLostCommits: true }]
}

const violationOf = ({ fault, hasLostCommits, holder, isFound, mustRun, nodes }: State): string | undefined => {
  const running = [...NAMES].filter((_, at) => {
    const instance = nodes[at]?.instance
    return instance !== undefined && instance.phase !== "granted" && (instance.isAnnounced || !hasLostCommits)
  })
  if (running.length > 1) return `${running.join(" and ")} both run the process`
  const isOrphan = mustRun && !isFound && !hasLostCommits && holder === undefined &&
    nodes.every(({ instance }) => instance === undefined)
  return fault ?? (isOrphan ? "no node starts the registered process again" : undefined)
}

export const exploreOwnership = (rules: OwnershipRules, world: OwnershipWorld): Exploration => {
  const members = Array.from({ length: world.nodes }, (_, at) => at < world.nodes - 1)
  return shortestHistory<State>({
    first: {
      nodes: members.map((hasLease) => ({ hasLease, members })),
      record: undefined,
      standby: undefined,
      holder: undefined,
      hasLostCommits: false,
      statements: [],
      floor: 0,
      grantedEpoch: 0,
      highestEpoch: 0,
      mustRun: false,
      isFound: false,
      remaining: world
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
