/** Implements the `Cluster` of a test on a `World`. */
import { Cause, Context, Duration, Effect, Layer, Logger, Option, Scheduler, Scope } from "effect"
import { Membership } from "../../src/Membership.ts"
import { ttlSeconds } from "../../src/membership/strict/options.ts"
import type { RunningLookups } from "../../src/Registry.ts"
import { nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import type { Machine } from "../../src/testing/simulation/Machine.ts"
import type { NodeStores } from "../../src/testing/simulation/Stores.ts"
import { World } from "../../src/testing/simulation/World.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { timeoutsForLease } from "../../src/util/time/defaultTimings.ts"
import * as EtcdMemory from "../etcd/memory.ts"
import { layerOfNode, type NodeStart } from "./backends.ts"
import { bind } from "./boundClient.ts"
import { NodeUnderTest } from "./nodeUnderTest.ts"
import { ClusterRelease } from "./release.ts"
import { printWarning, summaryOf, TestRun, textOf } from "./testRun.ts"
import type { Cluster, Program, TestNodeOptions, TestNodeServices, TestNodeSettings } from "./types.ts"

const DATABASE = "database"
/** The name of the node that exists only during a deploy. */
const SPARE = "spare"
const ETCD_LATENCY = { slow: "3 millis" } as const
const NODE_OF_ADVICE =
  "nodeOf neither starts nor wakes a process, so check its name, and call it first if it may sleep."
/** Matches the warning with which a node reports that a finalizer of a process has failed. */
const FINALIZER_WARNING = /^A finalizer of "/

/** The options of a test cluster, with their defaults applied. */
export interface ClusterPlan {
  readonly backend: NodeStart["backend"]
  readonly nodes: ReadonlyArray<string>
  readonly hasDatabase: boolean
  readonly demandsKind: boolean
  readonly settings: TestNodeSettings
  readonly seed: number
  readonly timeLimitMs: number
}

export class SimulatedCluster<Services> implements Cluster<Services> {
  readonly world: World<Services | TestNodeServices, unknown>
  readonly warnings: Array<string> = []
  readonly logs: Array<string> = []
  readonly #plan: ClusterPlan
  readonly #test: TestRun
  readonly #etcd: EtcdMemory.EtcdMemory
  /** The latest run of each node that was ever started. */
  readonly #nodes = new Map<string, NodeUnderTest<Services | TestNodeServices>>()
  readonly #startOptions = new Map<string, TestNodeOptions>()
  /** Every run of every node, including the runs that a restart has replaced. */
  readonly #allRuns: Array<NodeUnderTest<Services | TestNodeServices>> = []
  /** The kinds of messages for which a value that is too large has been reported. */
  readonly #tooLargeKinds = new Set<string>()
  readonly #release = new ClusterRelease()
  #program: Program<never>

  constructor(program: Program<Services>, plan: ClusterPlan) {
    this.#program = program
    this.#plan = plan
    this.world = new World({
      seed: plan.seed,
      silenceTimeoutMs: timeoutsForLease(1000 * ttlSeconds(plan.settings ?? {})).silenceTimeout,
      node: (name, _seeds, machine, stores) => this.#layerOf(name, machine, stores)
    })
    this.#test = new TestRun(this.world, plan.seed, plan.timeLimitMs)
    // Etcd runs on the test's machine, so that its leases expire whichever nodes die.
    const etcd = Effect.tap(Scope.provide(EtcdMemory.make, Scope.makeUnsafe()), ({ fault }) => fault(ETCD_LATENCY))
    this.#etcd = Effect.runSync(Effect.provideContext(etcd, this.#test.machine.context))
  }

  /** Forms the cluster, runs the test until it ends or `signal` aborts it, and releases the resources of the nodes. */
  async runTest<A>(test: Effect.Effect<A, unknown, Scope.Scope>, signal?: AbortSignal): Promise<A> {
    const { backend, nodes, seed } = this.#plan
    const form = Effect.all([this.#start(nodes, {}), this.#awaitOneCluster, this.#awaitVotes])
    const label = typeof backend === "string" ? `Backend "${backend}"` : "Custom backend"
    const describe = (): string => `${label}, seed ${seed}. Running: ${this.nodes.join(", ") || "no node"}`
    try {
      return await this.#test.run(Effect.andThen(form, Effect.scoped(test)), describe, signal)
    } finally {
      await this.#release.run(this.world, this.#allRuns)
    }
  }

  #layerOf(name: string, machine: Machine, stores: NodeStores) {
    const { id = name, program = this.#program, settings } = this.#startOptions.get(name)!
    const node = layerOfNode({
      ...this.#plan,
      host: name,
      id,
      peers: () => this.#livingNames.filter((other) => other !== name),
      settings: { ...this.#plan.settings, ...settings },
      stores,
      etcd: this.#etcd,
      isOnlyNode: this.#plan.nodes.length === 1,
      // A program that is tested on a single node may rely on values that can't be sent, so it only gets warnings.
      sendableChecks: this.#plan.nodes.length > 1
        ? { onTooLarge: (...report) => this.#warnOfSize(...report) }
        : undefined
    })
    const layer = Layer.suspend(() => typeof program === "function" ? program(name) : program)
    return (layer as Layer.Layer<Services, unknown, TestNodeServices>).pipe(
      Layer.provide(this.#release.layerForProgram(machine)),
      Layer.provideMerge(Layer.tap(node, (services) => Effect.sync(() => this.#nodes.get(name)!.backend = services))),
      Layer.provide(this.#release.layerForEngine(machine)),
      Layer.provideMerge(Logger.layer([this.#loggerOf(name)])),
      Layer.provideMerge(Layer.succeed(Scheduler.Scheduler)(this.#test.schedulerOf(`node "${name}"`, machine))),
      Layer.tapCause((cause) => Effect.sync(() => this.#nodes.get(name)!.startFailure = cause))
    )
  }

  /** Prints one warning for each kind of message, outside `warnings`, which tests may assert to be empty. */
  #warnOfSize(kind: string, text: string): void {
    if (!this.#tooLargeKinds.has(kind)) printWarning(`${text}.`)
    this.#tooLargeKinds.add(kind)
  }

  #loggerOf(name: string): Logger.Logger<unknown, void> {
    return Logger.make(({ cause, logLevel, message }) => {
      const text = (Array.isArray(message) ? message : [message]).map(textOf).join(" ")
      const line = `${name}: ${text}${cause.reasons.length === 0 ? "" : ` (${summaryOf(cause)})`}`
      if (this.#release.hasBegun) return FINALIZER_WARNING.test(text) ? printWarning(line) : undefined
      if (logLevel === "Warn" || logLevel === "Error" || logLevel === "Fatal") this.warnings.push(line)
      this.logs.push(line)
      this.#test.note(line)
    })
  }

  // ---- time

  advance(duration: Duration.Input): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.#test.renewDeadline(Duration.toMillis(duration))
      return Effect.sleep(duration)
    })
  }

  eventually<A, E, R>(effect: Effect.Effect<A, E, R>, isDone?: (result: A) => boolean): Effect.Effect<A, never, R> {
    return this.#test.eventually(effect, isDone ?? ((result) => result !== false))
  }

  // ---- code on nodes

  get nodes(): ReadonlyArray<string> {
    return this.#runningNodes.map(({ name }) => name)
  }

  get #runningNodes(): ReadonlyArray<NodeUnderTest<Services | TestNodeServices>> {
    return [...this.#nodes.values()].filter(({ isRunning }) => isRunning)
  }

  /** The nodes whose machines run, including the nodes that are starting or stopping. */
  get #livingNames(): ReadonlyArray<string> {
    return [...this.#nodes.values()].filter(({ run }) => !run.machine.isDead).map(({ name }) => name)
  }

  #findRunning(name: string | undefined): NodeUnderTest<Services | TestNodeServices> | undefined {
    return this.#runningNodes.find((node) => name === undefined || node.name === name)
  }

  #running(name: string | undefined): NodeUnderTest<Services | TestNodeServices> {
    const node = this.#findRunning(name)
    if (node !== undefined) return node
    throw new Error(name === undefined ? "No node is running" : `Node "${name}" is not running`)
  }

  on<A, E>(node: string, effect: Effect.Effect<A, E, Services | TestNodeServices>): Effect.Effect<A, E> {
    return Effect.suspend(() => this.#running(node).execute("an effect", effect))
  }

  client<Id, Client>(sworm: Context.Key<Id, Client>, node?: string): Client {
    let client = this.#running(node).client(sworm)
    // While the node is down, its last client still builds effects. Those fail only if they run before it is back.
    const resolve = (): Client => {
      const running = this.#findRunning(node)
      return client = running === undefined ? client : running.client(sworm)
    }
    return bind(resolve, sworm.key, (label, effect) => this.#running(node).execute(label, effect)) as Client
  }

  nodeOf<Id, Key>(
    sworm: Context.Key<Id, { readonly running: () => Pick<RunningLookups<Key>, "whereis"> }>,
    name: Key
  ): Effect.Effect<string> {
    // Only a node's own word counts, because other nodes may still name a node that has died.
    const isOnNode = ({ id, run }: NodeUnderTest<Services | TestNodeServices>): boolean => {
      const whereis = Effect.flatMap(
        Effect.serviceOption(sworm),
        (client) => Option.isNone(client) ? Effect.succeedNone : client.value.running().whereis(name)
      )
      return !run.machine.isHeld &&
        Option.exists(this.world.look(run, whereis) ?? Option.none(), ({ node }) => node === id)
    }
    const requireSworm = Effect.sync(() => {
      const node = this.#runningNodes.find(({ run }) => Context.getOrUndefined(run.services!, sworm) !== undefined)
      if (node === undefined && this.#runningNodes.length > 0) {
        throw new Error(`No running node provides "${sworm.key}"`)
      }
      node?.client(sworm)
    })
    const label = `a node that runs ${JSON.stringify(name)} of ${sworm.key}`
    const found = this.#test.until(label, () => this.#runningNodes.find(isOnNode)?.name, NODE_OF_ADVICE)
    return Effect.andThen(requireSworm, found)
  }

  // ---- nodes

  #start(names: ReadonlyArray<string>, options: TestNodeOptions): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      this.#test.renewDeadline()
      const nodes = names.map((name) => {
        if (name === DATABASE || this.#livingNames.includes(name)) throw new Error(`The name "${name}" is in use`)
        this.#startOptions.set(name, options)
        const node = new NodeUnderTest(this.#test, this.world.start(name, []), options.id ?? name)
        this.#nodes.set(name, node)
        this.#allRuns.push(node)
        return node
      })
      for (const node of nodes) {
        yield* Effect.onError(node.awaitStart, (cause) => Effect.sync(() => Cause.hasDies(cause) && this.#kill(node)))
        yield* Effect.orDie(node.execute("the join", Membership.use(({ awaitSynced }) => awaitSynced)))
      }
    })
  }

  /** A test may kill a node as its first step, which the majority survives only once all hosts vote. */
  readonly #awaitVotes: Effect.Effect<unknown> = Effect.suspend(() => {
    const awaitsHosts = Membership.useSync((membership) => nodeInternalsOf(membership)?.awaitsHosts())
    const isWaiting = ({ run }: NodeUnderTest<Services | TestNodeServices>): boolean =>
      this.world.look(run, awaitsHosts) === true
    return this.#test.until("all hosts to get their votes", () => !this.#runningNodes.some(isWaiting))
  })

  readonly #awaitOneCluster: Effect.Effect<unknown> = Effect.suspend(() => {
    const members = Membership.use(({ members }) => members)
    const knowsAll = ({ run }: NodeUnderTest<Services | TestNodeServices>): boolean => {
      const liveMembers = this.world.look(run, members)?.filter(({ status, synced }) => status === "alive" && synced)
      return this.#runningNodes.every(({ id }) => liveMembers?.some((member) => member.id === id))
    }
    return this.#test.until("all running nodes to know each other", () => this.#runningNodes.every(knowsAll))
  })

  #kill(node: NodeUnderTest<Services | TestNodeServices>): void {
    this.#test.renewDeadline()
    if (!node.run.machine.isDead) this.world.crash(node.name)
    node.abortEffects()
  }

  add(node: string, options: TestNodeOptions = {}): Effect.Effect<void> {
    checkedOptions("cluster.add", Known.testNode, options)
    return this.#start([node], options)
  }

  kill(name: string): Effect.Effect<void> {
    // A node that is starting or stopping can be killed, too.
    return Effect.sync(() =>
      this.#kill(this.#livingNames.includes(name) ? this.#nodes.get(name)! : this.#running(name))
    )
  }

  stop(name: string): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const node = this.#running(name)
      this.#test.renewDeadline()
      const leaving = this.world.leave(name)!
      yield* this.#test.until(`the shutdown of ${name}`, () => leaving.exit !== undefined || node.run.machine.isDead)
      if (leaving.exit === undefined) return
      this.#test.renewDeadline()
      this.world.exit(name)
      node.abortEffects()
      yield* leaving.exit
    })
  }

  restart(node: string, options?: TestNodeOptions): Effect.Effect<void> {
    checkedOptions("cluster.restart", Known.testNode, options)
    return Effect.suspend(() =>
      Effect.andThen(this.nodes.includes(node) ? this.stop(node) : Effect.void, this.add(node, options))
    )
  }

  deploy<Next>(program: Program<Next>): Effect.Effect<Cluster<Next>> {
    return Effect.gen({ self: this }, function* () {
      const names = this.nodes
      let spare = SPARE
      while (this.#livingNames.includes(spare)) spare += "'"
      this.#program = program
      yield* this.add(spare)
      for (const name of names) yield* this.restart(name, { settings: this.#startOptions.get(name)!.settings })
      yield* this.stop(spare)
      return this as unknown as Cluster<Next>
    })
  }

  // ---- the network

  partition(one: ReadonlyArray<string>, other: ReadonlyArray<string>): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const unknownName = [...one, ...other].find((name) => name !== DATABASE && !this.#nodes.has(name))
      if (unknownName !== undefined) throw new Error(`There is no node "${unknownName}"`)
      this.#test.note(`partition ${one.join()} | ${other.join()}`)
      this.#test.renewDeadline()
      this.world.network.partition(one, other)
      for (const node of one.includes(DATABASE) ? other : other.includes(DATABASE) ? one : []) {
        this.world.stores.change({ away: "silent" }, { node })
        yield* this.#etcd.fault("silent", { client: node })
      }
    })
  }

  readonly heal: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    this.#test.note("heal")
    this.#test.renewDeadline()
    this.world.network.heal()
    this.world.stores.heal()
    for (const name of this.#nodes.keys()) yield* this.#etcd.fault(undefined, { client: name })
    yield* this.#awaitOneCluster
  })
}
