/** Decides which faults concern a node, a process or a request at a given time. No other fault can excuse anything. */
import type { Fault, History, Run, Step, Uptime } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import {
  DISTURBING,
  extended,
  intersect,
  is,
  ISOLATING,
  isStart,
  KILLS,
  lengthOf,
  type Period,
  STOPPING,
  STORE_OUTAGES
} from "./terms.ts"

type Kinds = ReadonlyArray<P.FaultKind>

const OF_ALL_NODES: Kinds = [
  "restartAll",
  "killAll",
  "databaseOutage",
  "lostWrites",
  "serviceOutage",
  "fullAll",
  ...P.DEPLOYS
]
/** These faults concern only the name that the command has. */
const OF_ONE_NAME: Kinds = ["move", "correction"]
/** These faults take a node out of the cluster. */
const ABSENCES: Kinds = [...KILLS, ...ISOLATING, ...STOPPING]
/** A deploy starts its new nodes first, so it takes out only the nodes that are leaving. */
const ABSENCES_WITHOUT_DEPLOYS: Kinds = ABSENCES.filter((kind) => !P.isOneOf(kind, P.DEPLOYS))
/** The reasons of a `stop` hook after which the process stays on its node. */
const STAYS = ["Idle", "Crashed", "Followed", "Ended"]

export class Faults {
  readonly #history: History
  readonly #program: P.Program

  constructor(history: History) {
    this.#history = history
    this.#program = history.program
  }

  /** The faults of these kinds that are in progress during a period, or from which the cluster is still recovering. */
  during(period: Period, kinds: Kinds = P.FAULTS): ReadonlyArray<Fault> {
    return this.#history.faults.filter((fault) =>
      kinds.includes(fault.kind) && intersect(extended(fault, T.RECOVERY_MS), period)
    )
  }

  // ---- nodes

  /** The faults that strike a node, or that can end its quorum. */
  onNode(node: string, period: Period, kinds: Kinds = DISTURBING): ReadonlyArray<Fault> {
    return this.during(period, kinds).filter((fault) => strikes(fault, node) || this.endsQuorum(fault, node))
  }

  /** Whether a fault can leave a node on a side that has to stop the processes of the sworm, or the singleton. */
  endsQuorum(fault: Fault, node: string, name?: string): boolean {
    const { nodes, options: { placement } } = this.#program
    const isByDefault = P.hasDefaultMajority(this.#program, name)
    if (!(isByDefault || P.hasQuorum(this.#program)) || !ABSENCES.includes(fault.kind)) return false
    // A node that returns counts again once it has a connection and a lease.
    const absenceOf = (one: Fault): Period => extended(one, Math.max(T.SILENCE_MS, T.LEASE_MS))
    const meetsOtherAbsence = this.#history.faults.some((other) =>
      other !== fault && ABSENCES.includes(other.kind) && intersect(absenceOf(other), absenceOf(fault))
    )
    // A node that stops gracefully gives up its vote, so the other one of two nodes keeps the majority.
    const isOneOfTwo = nodes < 3 && !(isByDefault && STOPPING.includes(fault.kind))
    return strikes(fault, node) || isOneOfTwo || placement === "keepOldest" || placement === "downAll" ||
      meetsOtherAbsence
  }

  uptimeOf({ node, startMs }: Pick<Run, "node" | "startMs">): Uptime {
    return this.#history.uptimes.findLast((one) => one.node === node && one.startMs <= startMs)!
  }

  /** Whether the node of a run has started while it was cut off on gossip, and may not have met the other nodes yet. */
  hasStartedAlone(run: Run): boolean {
    const { startMs } = this.uptimeOf(run)
    return this.#program.backend === "gossip" &&
      this.during(run, ISOLATING).some((fault) => fault.startMs <= startMs && startMs <= fault.endMs)
  }

  /** The times in which a node can't write to the database. A request that has got no response fails only after its timeout. */
  outagesOf(node: string): ReadonlyArray<Fault> {
    return this.#history.faults.filter((fault) => STORE_OUTAGES.includes(fault.kind) && strikes(fault, node))
      .map((fault) => fault.kind === "offline" ? { ...fault, ...extended(fault, T.SILENT_STORE_MS) } : fault)
  }

  /** The time from which a node can write to the database again, if a fault prevents that during a period. Otherwise its end. */
  storableMs(node: string, { endMs, startMs }: Period): number {
    const postpone = (untilMs: number, outage: Fault): number =>
      intersect(outage, { startMs, endMs: untilMs }) ? Math.max(untilMs, outage.endMs) : untilMs
    return this.outagesOf(node).reduce(postpone, endMs)
  }

  /** Whether a node can be without a lease during a period, after outages that are long enough for that. */
  losesLease(node: string, period: Period): boolean {
    const outages = this.outagesOf(node).filter((outage) => intersect(extended(outage, T.LEASE_MS), period))
    return this.#program.backend === "strict" &&
      outages.reduce((sum, outage) => sum + lengthOf(outage), 0) > T.SAFE_OUTAGE_MS
  }

  /** Whether a node can lose its lease or its quorum during a period, and then has to stop its processes. */
  stopsProcesses(node: string, period: Period): boolean {
    return this.losesLease(node, period) || this.during(period).some((fault) => this.endsQuorum(fault, node))
  }

  /** Whether, at some time up to `untilMs`, no node of the cluster was left to pass on what it knew. */
  losesAllNodes(untilMs: number): boolean {
    const { uptimes } = this.#history
    return uptimes.some(({ endMs, leavingMs }) => {
      const atMs = Math.min(endMs, leavingMs)
      const remains = (one: Uptime): boolean => one.readyMs < atMs && one.endMs > endMs && one.leavingMs > atMs
      return atMs < Math.min(untilMs, this.#history.calmMs) && !uptimes.some(remains)
    })
  }

  // ---- memory

  isFull(node: string, period: Period): boolean {
    return this.during(period, P.FULL_MEMORY).some((fault) =>
      strikes(fault, node) && intersect(extended(fault, T.MEMORY_READING_MS), period)
    )
  }

  /** The moments of a period at which a shortage of room can begin. */
  #turningPointsOf(period: Period): ReadonlyArray<Period> {
    const { faults, uptimes } = this.#history
    const starts = [period, ...faults, ...uptimes].map(({ startMs }) => startMs)
    return [...starts, ...uptimes.map(({ leavingMs }) => leavingMs)].filter(Number.isFinite)
      .map((atMs) => ({ startMs: atMs, endMs: atMs })).filter((moment) => intersect(moment, period))
  }

  /** Whether a node is joining or leaving at a moment, or a fault has taken it out of the cluster. */
  #isAbsent(node: string, moment: Period): boolean {
    const { leavingMs, readyMs } = this.uptimeOf({ node, ...moment })
    return moment.startMs < readyMs + T.promptMs(this.#program) || leavingMs <= moment.startMs ||
      this.onNode(node, moment, ABSENCES_WITHOUT_DEPLOYS).length > 0
  }

  /** The nodes that have started by a moment. */
  #nodesAt({ startMs }: Period): ReadonlyArray<string> {
    return this.#history.uptimes.filter((uptime) => uptime.startMs <= startMs).map(({ node }) => node)
  }

  /** Whether, at one moment of a period, some nodes other than `holder` are full, and the rest can't start processes either. */
  lacksRoom(period: Period, holder?: string): boolean {
    return this.#turningPointsOf(period).some((moment) => {
      const nodes = this.#nodesAt(moment).filter((node) => node !== holder)
      const withRoom = nodes.filter((node) => !this.isFull(node, moment))
      return withRoom.length < nodes.length &&
        withRoom.every((node) => this.#isAbsent(node, moment) || this.onNode(node, moment, ["failingInit"]).length > 0)
    })
  }

  /** Whether, at one moment of a period, the snapshots of a node's processes need a replica, and no other node has room for them. */
  lacksRoomForReplica(holder: string, period: Period): boolean {
    return this.#hasReplicas && this.#turningPointsOf(period).some((moment) => {
      const { endMs, startMs } = moment
      if (!this.#nodesAt(moment).includes(holder)) return false
      const nodes = this.#nodesAt(moment).filter((node) => node !== holder)
      const withRoom = nodes.filter((node) => !this.isFull(node, { startMs: startMs - T.FULL_REPLICA_MS, endMs }))
      return withRoom.length < nodes.length && withRoom.every((node) => this.#isAbsent(node, moment))
    })
  }

  /** Whether a process may have to wait for a node with room, or for the next attempt: to commit a turn, or to start. */
  waitsForRoom(name: string, period: Period): boolean {
    const waitsForReplica = this.#program.options.snapshot?.every === "call" &&
      this.nodesOf(name, period).some((node) => this.lacksRoomForReplica(node, period))
    if (waitsForReplica) return true
    return !this.#runsThroughout(name, period) &&
      this.lacksRoom({ startMs: period.startMs - T.FAILOVER_RETRY_MS, endMs: period.endMs })
  }

  // ---- processes

  /** The nodes that may have had an instance of a process during a period. A passive instance can close unseen. */
  nodesOf(name: string, { endMs, startMs }: Period): ReadonlyArray<string> {
    const own = this.#history.runs.filter((run) => run.name === name && run.place !== "client" && run.startMs <= endMs)
    const hasLeft = (node: string): boolean => {
      const last = own.findLast((run) => run.node === node && (isStart(run) || run.place === "stop"))
      const hasClosed = last?.place === "stop" && !STAYS.includes(last.reason!) && last.endMs < startMs
      // The processes of a dead node concern it until they run elsewhere.
      return hasClosed && own.some((run) => run.id > last.id && run.startMs < startMs && run.node !== node)
    }
    return [...new Set(own.map(({ node }) => node))].filter((node) => !hasLeft(node))
  }

  /** The faults that strike a node of a process. */
  onProcess(name: string, period: Period, kinds: Kinds = DISTURBING): ReadonlyArray<Fault> {
    return this.during(period, kinds).filter((fault) => {
      const nodes = this.nodesOf(name, { startMs: Math.min(fault.startMs, period.startMs), endMs: period.endMs })
      return OF_ALL_NODES.includes(fault.kind) ||
        nodes.some((node) => strikes(fault, node) || this.endsQuorum(fault, node))
    })
  }

  /** Whether a fault can make Sworm freeze a process during a period, to move, merge or correct it. Any change of members can. */
  mayFreeze(name: string, period: Period): boolean {
    return this.during(period).some((fault) =>
      OF_ONE_NAME.includes(fault.kind) ? fault.name === name : fault.kind !== "serviceOutage"
    )
  }

  /** Whether two nodes have both started a process shortly before a period, the second one while a node joined or left. */
  #startsTwice(name: string, period: Period): boolean {
    const { runs, uptimes } = this.#history
    const isChanging = (atMs: number): boolean =>
      uptimes.some(({ endMs, leavingMs, readyMs, startMs }) =>
        (startMs <= atMs && atMs <= readyMs + T.JOIN_GRACE_MS) || (leavingMs <= atMs && atMs <= endMs + T.JOIN_GRACE_MS)
      )
    const starts = runs.filter((run) => run.name === name && (isStart(run) || run.place === "singleton"))
    // A node claims a name once its start has ended. A singleton has no code for its start.
    const startingOf = (run: Run): Period => run.place === "singleton" ? { ...run, endMs: run.startMs } : run
    return this.during(period, [...KILLS, ...STOPPING, "addNode"]).length > 0 &&
      starts.some((second) =>
        isChanging(second.startMs) && intersect(extended(startingOf(second), T.RECOVERY_MS), period) &&
        starts.some((first) =>
          first.node !== second.node && first.id < second.id &&
          second.startMs <= startingOf(first).endMs + T.JOIN_GRACE_MS
        )
      )
  }

  /** Whether both instances of a partition have paused after too many crashes. They are merged only once neither pauses. */
  #pausesTwice(name: string, period: Period): boolean {
    const { faults, reports } = this.#history
    const pauses = reports.filter((report) =>
      report.tag === "GivenUp" && report.name === name &&
      intersect({ startMs: report.atMs, endMs: report.atMs + T.MAX_PAUSE_MS + T.RECOVERY_MS }, period)
    )
    return faults.some(({ kind, startMs }) => ISOLATING.includes(kind) && startMs < period.startMs) &&
      new Set(pauses.map(({ node }) => node)).size > 1
  }

  /** Whether a process may have two instances during a period, which is possible only on gossip. */
  isSplit(name: string, period: Period): boolean {
    if (P.hasDefaultMajority(this.#program, name)) return this.#startsTwice(name, period)
    return this.#program.backend === "gossip" &&
      (this.onProcess(name, period, ISOLATING).length > 0 || this.#startsTwice(name, period) ||
        this.#pausesTwice(name, period))
  }

  /** Whether a process has started before a period, and neither stops nor starts again during it. */
  #runsThroughout(name: string, period: Period): boolean {
    const hooks = this.#history.runs.filter((run) => run.name === name && (isStart(run) || run.place === "stop"))
    const last = hooks.findLast(({ startMs }) => startMs < period.startMs)
    return last?.place === "init" && last.outcome === "ok" && T.closeMsOf(this.#program) > 0 &&
      !hooks.some((run) => intersect(extended(run, T.promptMs(this.#program)), period))
  }

  /** Whether a process depends on nodes other than its own: on its replicas, or on its home and registrar while it doesn't run. */
  #needsOthers(name: string, period: Period): boolean {
    return !this.#runsThroughout(name, period) || this.#hasReplicas
  }

  get #hasReplicas(): boolean {
    return !this.#program.durable && this.#program.options.snapshot !== undefined
  }

  /** The faults that can delay the work of a process. */
  onWork(name: string, period: Period, kinds: Kinds = DISTURBING): ReadonlyArray<Fault> {
    return this.#needsOthers(name, period) ? this.during(period, kinds) : this.onProcess(name, period, kinds)
  }

  /** The faults on the path of a request. The registry and the groups involve all nodes. */
  onRequest(request: Step, kinds: Kinds = DISTURBING): ReadonlyArray<Fault> {
    if (!is(request, ...P.CALLS, "stream", "commit", "cast", ...P.ENTRY_READS)) return this.during(request, kinds)
    return [
      ...new Set([...this.onNode(request.run.node, request, kinds), ...this.onWork(request.target, request, kinds)])
    ]
  }
}

const strikes = (fault: Fault, node: string): boolean => OF_ALL_NODES.includes(fault.kind) || fault.node === node
