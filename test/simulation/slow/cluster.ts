/** Simulated nodes with the default timings, which record their history and announce the steps of moves and joins. */
import { Effect, Layer, Logger, Scope, Stream } from "effect"
import { Handoff, Membership, Supervisor, type SwormError } from "@sworm/sworm"
import { Simulation, VirtualNetwork } from "@sworm/sworm/testing"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { layerOfNode } from "../../../adapters/testing/backends.ts"
import { textOf } from "../../../adapters/testing/testRun.ts"
import * as Relaying from "../../../src/messaging/transport/relaying.ts"
import { type SectionId, sectionId } from "../../../src/protocol/rules/ids.ts"
import type { VoterList } from "../../../src/protocol/rules/voterLists.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import { Machine } from "../../../src/testing/simulation/Machine.ts"
import type { Transport } from "../../../src/Transport.ts"
import { type Execution, History, ListHistory, type RegistrarQuery } from "./history.ts"
import { type Conditions, isStrict, type Moment } from "./plan.ts"
import { hasSnapshots, type Lists, type Probe, type Program } from "./program.ts"
import { withRequestTimeout } from "./requestTimeout.ts"
import { type Listener, tap } from "./wiretap.ts"

/** A step of a move or of a join. The code of a process doesn't know the other node of its move. */
export interface Occurrence {
  readonly moment: Moment
  readonly source?: string | undefined
  readonly target?: string | undefined
}

/** One start of a node. */
export interface Boot {
  readonly node: string
  readonly machine: Machine
  readonly isHost: boolean
  readonly sinceMs: number
  readonly executions: Array<Execution>
  /** The other hosts that this node considers alive. */
  readonly livingPeers: Set<string>
  /** The nodes that this node has declared dead after a cut between the two. */
  readonly cutOffPeers: Set<string>
  section?: SectionId
  forget?: (node: string) => Effect.Effect<void, SwormError.Unavailable>
  isReady?: () => boolean
  handoff?: Handoff.Handoff
  /** Makes the node's next handler wait for this long. */
  nextDelayMs?: number | undefined
  leavingSinceMs?: number
  /** The witnesses were serving and reachable during the node's whole shutdown. A killed node has none. */
  end?: { readonly witnesses: ReadonlyArray<Boot> }
  /** The node's boot number and its transport below the relays, while the node is attached to the network. */
  attachment?: { readonly boot: number; readonly transport: Transport } | undefined
  isMember: boolean
  isSynced: boolean
}

/** Follows what really happens in a cluster, in order to say which losses and waits are acceptable. */
export interface Truth {
  onInit(name: string, boot: Boot): void
  onKept(name: string, sender: Boot, receiver: Boot, isOwn: boolean): void
  onVoters(boot: Boot, list: VoterList, sworm: string): void
  onEnded(boot: Boot): void
  onServing?(name: string, boot: Boot): void
  onAppend?(value: number, boot: Boot): void
  onAcknowledged?(name: string, value: number): void
  onHeal?(): void
  recordCalm?(sinceMs: number): void
  /** Whether a call must succeed, provided that the cluster has not changed for the time of a failover. */
  canServe?(name: string, caller: string): boolean
}

export class Cluster<T extends Truth = Truth> {
  readonly plan: Conditions
  readonly program: Program
  readonly history: History
  readonly world: Simulation.World<Lists, unknown>
  /** The latest boot of each node. */
  readonly boots = new Map<string, Boot>()
  readonly allBoots: Array<Boot> = []
  readonly truth: T
  readonly stepListeners = new Set<(occurrence: Occurrence) => void>()
  /** Called when gossip suspects a node that is alive. */
  onSuspicion: (node: string) => void = () => {}
  readonly #etcd: EtcdMemory.EtcdMemory
  readonly #expectingCluster = new Set<string>()
  #lastInstance = 0

  constructor(plan: Conditions, program: Program, truthOf: (cluster: Cluster) => T) {
    this.plan = plan
    this.program = program
    this.truth = truthOf(this)
    this.history = new History(isStrict(plan.setup), plan.setup === "gossip")
    this.world = new Simulation.World<Lists, unknown>({
      seed: plan.seed,
      promises: false,
      silenceTimeoutMs: TIMINGS.silenceTimeout,
      node: (node, _, machine, stores) => this.#layerOf(node, machine, stores)
    })
    // Etcd has a machine of its own, so that its leases expire whichever nodes stall.
    const machine = new Machine("etcd", this.world.timeline, plan.seed)
    this.world.timeline.machines.push(machine)
    const etcd = Effect.tap(Scope.provide(EtcdMemory.make, Scope.makeUnsafe()), ({ fault }) => fault({ slow: 3 }))
    this.#etcd = Effect.runSync(Effect.provideContext(etcd, machine.context))
  }

  // ---- time and records

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(forMs: number, isDone?: () => boolean): Promise<void> {
    return this.world.timeline.pass(this.nowMs + forMs, isDone)
  }

  after(millis: number, act: () => void): void {
    this.world.timeline.at(this.nowMs + millis, act)
  }

  /** Records a change of the cluster, or a fault. */
  note(text: string): void {
    this.history.actions.push({ atMs: this.nowMs, text })
    this.world.trace.note(this.nowMs, text)
  }

  list(name: string): ListHistory {
    const list = this.history.lists.get(name) ?? new ListHistory(name, hasSnapshots(name))
    this.history.lists.set(name, list)
    return list
  }

  #announce(occurrence: Occurrence): void {
    for (const listener of [...this.stepListeners]) listener(occurrence)
  }

  // ---- nodes

  /** The nodes whose machines run, including those that are joining or leaving. */
  get living(): ReadonlyArray<string> {
    return this.livingBoots.map(({ node }) => node)
  }

  get livingBoots(): ReadonlyArray<Boot> {
    return [...this.boots.values()].filter(({ machine }) => !machine.isDead)
  }

  /** The nodes that have joined, and have not begun to leave. */
  get serving(): ReadonlyArray<string> {
    return this.world.ready.map(({ id }) => id).filter((node) => this.boots.get(node)!.isSynced)
  }

  get servingHosts(): ReadonlyArray<string> {
    return this.serving.filter((node) => this.program.isHost(node))
  }

  /** Returns the serving nodes whose programs can call a list. */
  callersOf(name: string): ReadonlyArray<string> {
    return this.serving.filter((node) => this.program.canCall(node, name))
  }

  /** Whether frames between two nodes were dropped at any time since `sinceMs`. */
  wasCut(a: string, b: string, sinceMs: number): boolean {
    return this.history.cuts.some(({ from, to, untilMs }) =>
      untilMs >= sinceMs && ((from === a && to === b) || (from === b && to === a))
    )
  }

  /** Records that a node was killed, or has finished its shutdown. */
  recordEnd(node: string, how: "killed" | "left"): void {
    const boot = this.boots.get(node)!
    const sinceMs = boot.leavingSinceMs!
    const others = how === "killed" ? [] : this.serving.map((other) => this.boots.get(other)!)
    boot.end = {
      witnesses: others.filter((other) => other.sinceMs < sinceMs && !this.wasCut(node, other.node, sinceMs))
    }
    this.truth.onEnded(boot)
  }

  start(node: string, expectsCluster: boolean): Machine {
    if (expectsCluster && !this.history.isStrict) this.#expectingCluster.add(node)
    else this.#expectingCluster.delete(node)
    const { machine } = this.world.start(node, [])
    this.#announce({ moment: "start", target: node })
    return machine
  }

  setStoreCut(node: string, isCut: boolean): void {
    this.world.stores.change(isCut ? { away: "silent" } : undefined, { node })
    Effect.runSync(this.#etcd.fault(isCut ? "silent" : undefined, { client: node }))
  }

  #layerOf(node: string, machine: Machine, stores: Simulation.NodeStores) {
    const boot: Boot = {
      node,
      machine,
      isHost: this.program.isHost(node),
      sinceMs: this.nowMs,
      executions: [],
      livingPeers: new Set(),
      cutOffPeers: new Set(),
      isMember: false,
      isSynced: false
    }
    this.boots.set(node, boot)
    this.allBoots.push(boot)
    const backend = layerOfNode({
      backend: this.plan.setup === "keepAll" ? "gossip" : this.plan.setup,
      host: node,
      id: node,
      peers: () => this.living.filter((other) => other !== node),
      settings: {
        ...this.#expectingCluster.has(node) && { expect: "existing" },
        ...this.plan.forgetAfterMs !== undefined && { forgetAfter: this.plan.forgetAfterMs }
      },
      hasDatabase: false,
      stores: { ...stores, strict: withRequestTimeout(stores.strict) },
      etcd: this.#etcd
    })
    const logger = Logger.make(({ logLevel, message }) => {
      const text = `${node} ${logLevel}: ${[message].flat().map(textOf).join(" ")}`
      this.history.log.push({ atMs: this.nowMs, text })
      this.world.trace.remark(this.nowMs, text)
    })
    return this.program.layerOf(node, this.#probeOf(boot)).pipe(
      Layer.provide(Layer.effectDiscard(this.#observe(boot))),
      Layer.provide(backend),
      Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(this.#networkOf(boot))),
      Layer.provideMerge(Logger.layer([logger]))
    )
  }

  /** Returns the network with a wiretap above the relays, where relayed frames look like all others. */
  #networkOf(boot: Boot): VirtualNetwork.VirtualNetwork {
    const { history, world: { network } } = this
    const { node } = boot
    const listener: Listener = {
      onStep: (moment, peer) => {
        const isSource = moment === "offer" || moment === "release"
        this.#announce({ moment, source: isSource ? node : peer, target: isSource ? peer : node })
      },
      onRelease: (name, peer) => {
        this.list(name).holders.delete(node)
        this.truth.onServing?.(name, this.boots.get(peer)!)
      },
      onKept: (name, peer, isOwn) => {
        this.world.trace.remark(this.nowMs, `${peer} keeps a snapshot of ${name} from ${node}`)
        if (!this.list(name).hasSnapshots) this.list(name).holders.add(peer)
        this.truth.onKept(name, boot, this.boots.get(peer)!, isOwn)
      },
      onVoters: (list, sworm) => this.truth.onVoters(boot, list, sworm),
      onRegistrarQuery: (name) => {
        const query: RegistrarQuery = { sinceMs: this.nowMs }
        this.list(name).registrarQueries.push(query)
        return () => void (query.respondedMs ??= this.nowMs)
      }
    }
    return {
      ...network,
      isRelaying: false,
      attach: Effect.fnUntraced(function* (self, host) {
        const transport = yield* network.attach(self, host)
        boot.section = sectionId(node, self.boot)
        boot.attachment = { boot: self.boot, transport }
        yield* Effect.addFinalizer(() => Effect.sync(() => void (boot.attachment = undefined)))
        return tap(yield* Relaying.make(node, transport), history.isStrict, listener)
      })
    }
  }

  #probeOf(boot: Boot): Probe {
    const { executions, machine, node } = boot
    const instances = new Map<string, number>()
    const recordTurn = (name: string, epoch: number): void => {
      const { holders, turns } = this.list(name)
      turns.push({ atMs: this.nowMs, node, instance: instances.get(name)!, epoch })
      holders.clear()
      holders.add(node)
      this.truth.onServing?.(name, boot)
    }
    return {
      onInit: (name, isEmpty) => {
        instances.set(name, ++this.#lastInstance)
        this.#recordCutOffHolders(name, boot)
        if (hasSnapshots(name)) this.truth.onInit(name, boot)
        this.list(name).holders.add(node)
        this.list(name).starts.push({ atMs: this.nowMs, node, isEmpty, isUnused: true })
        this.world.trace.note(this.nowMs, `${node} starts ${name} from ${isEmpty ? "its args" : "a state"}`)
        if (!isEmpty) this.#announce({ moment: "init", target: node })
        machine.work(this.plan.workMs.init)
      },
      delayMs: () => {
        const { nextDelayMs = 0 } = boot
        boot.nextDelayMs = undefined
        return nextDelayMs
      },
      onHandler: (name, epoch, value) => {
        recordTurn(name, epoch)
        if (value !== undefined) this.truth.onAppend?.(value, boot)
        this.world.trace.note(this.nowMs, `${node} handles a call of ${name} with epoch ${epoch}`)
        machine.work(this.plan.workMs.handler)
      },
      onRun: (name, epoch) => {
        const execution: Execution = { node, sinceMs: this.nowMs }
        recordTurn(name, epoch)
        executions.push(execution)
        this.list(name).executions.push(execution)
        return () => void (execution.endedMs ??= this.nowMs)
      },
      onFreeze: () => this.#announce({ moment: "freeze", source: node })
    }
  }

  /**
   * A list's previous node counts as lost if a partition has made it count as dead. It also does if it had to stop the
   * list in a partition, and is stalled when the next instance asks for the state.
   */
  #recordCutOffHolders(name: string, { cutOffPeers }: Boot): void {
    const { history: { cuts, stalls }, nowMs, plan } = this
    const { holders, nodeLosses } = this.list(name)
    const isStalledAfterCut = (node: string): boolean =>
      plan.hasPartitions === true && cuts.some(({ from, to }) => from === node || to === node) &&
      stalls.some((stall) => stall.node === node && stall.untilMs >= nowMs)
    for (const node of holders) {
      if (cutOffPeers.has(node) || isStalledAfterCut(node)) nodeLosses.push({ node, sinceMs: nowMs, untilMs: nowMs })
    }
  }

  /** Follows a node's members and events, and its own join. */
  #observe(boot: Boot) {
    return Effect.gen({ self: this }, function* () {
      const membership = yield* Membership.Membership
      const supervisor = yield* Supervisor.Supervisor
      boot.forget = nodeInternalsOf(membership)!.forget
      boot.isReady = nodeInternalsOf(membership)!.isReady
      boot.handoff = yield* Handoff.Handoff
      const onSynced = Effect.sync(() => {
        boot.isSynced = true
        this.#announce({ moment: "synced", target: boot.node })
      })
      const observers = [
        Stream.runForEach(membership.changes, ({ member }) => Effect.sync(() => this.#onMember(boot, member))),
        Stream.runForEach(supervisor.events, (event) => Effect.sync(() => this.#onEvent(boot, event))),
        Effect.andThen(Effect.eventually(membership.awaitSynced), onSynced)
      ]
      for (const observer of observers) yield* Effect.forkScoped(observer, { startImmediately: true })
    })
  }

  #onMember(
    { cutOffPeers, livingPeers, node: observer }: Boot,
    { boot: number, id, status, synced }: Membership.Member
  ): void {
    const boot = this.boots.get(id)
    const isLivingHost = id !== observer && this.program.isHost(id) && synced &&
      (status === "alive" || status === "suspect")
    if (isLivingHost) livingPeers.add(id)
    else livingPeers.delete(id)
    if (status === "dead" && this.plan.hasPartitions && this.wasCut(observer, id, 0)) cutOffPeers.add(id)
    if (id === observer || boot === undefined || boot.machine.isDead || boot.attachment?.boot !== number) return
    if (!boot.isMember) this.#announce({ moment: "member", source: observer, target: id })
    boot.isMember = true
    if (this.history.isStrict || this.plan.hasPartitions) return
    if (status === "suspect") this.onSuspicion(id)
    if (status === "dead" && !this.history.keepsMajority && this.history.partitionedMs === Infinity) {
      this.history.partitionedMs = this.nowMs
      this.note(`${observer} declares ${id} dead, although ${id} is alive`)
    }
  }

  #onEvent(boot: Boot, event: Supervisor.SupervisorEvent): void {
    const { node } = boot
    const start = event._tag === "Started" && this.list(event.ref.name).starts.findLast((one) => one.node === node)
    if (start) {
      start.isUnused = false
      this.truth.onServing?.(event.ref.name, boot)
    }
    if (event._tag !== "StateLost" && event._tag !== "StateDropped" && event._tag !== "StateUnreachable") return
    this.list(event.ref.name).lossReports.push({ atMs: this.nowMs, node, detail: event.detail })
  }
}
