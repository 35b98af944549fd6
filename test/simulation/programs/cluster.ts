/** The simulated nodes of a program, with the timings of `Setup`, and the faults that strike them. */
import { Effect, Layer, Logger, Stream } from "effect"
import { Handoff, Membership, Memory, Node, Supervisor } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation, VirtualNetwork } from "@sworm/sworm/testing"
import { layerActors } from "./actor.ts"
import { declare, layerCronJobs, type Release } from "./declarations.ts"
import { type Fault, History, type Step } from "./history.ts"
import { type Environment, Interpreter } from "./interpreter.ts"
import { CALL_TIMEOUT_MS, DEPLOYS, hasFault, isOneOf, type Program, type Script } from "./program.ts"

/** The default `shutdownTimeout` of a node, and the margin that the manual asks for. */
const SHUTDOWN_MS = 20_000 + 10_000
const POLL_MS = 20

type Services = Handoff.Handoff | Membership.Membership

export class Cluster implements Environment {
  readonly world: Simulation.World<Services, unknown>
  readonly history: History
  readonly interpreters = new Map<string, Interpreter>()
  /** The nodes that ought to run, with their code. */
  readonly releases = new Map<string, Release>()
  /** The cron jobs that have run by their deployed schedule. */
  readonly jobsRun = new Set<string>()
  readonly #program: Program
  readonly #counts = new Map<object, Map<string, number>>()
  readonly #failOver: ((lagMs: number) => void) | undefined
  /** When the first node has given the store its id. */
  #storeIdMs: number | undefined
  /** The faults that have not ended yet. */
  readonly #active = new Set<Fault>()
  #latest: Release = []

  constructor(program: Program) {
    this.#program = program
    this.history = new History(program, () => this.nowMs)
    this.world = new Simulation.World({
      seed: program.seed,
      promises: false,
      transactions: true,
      silenceTimeoutMs: 12_000,
      node: (id, seeds, _, stores) => this.#layerOf(id, seeds, stores)
    })
    this.#failOver = hasFault(program, "lostWrites") ? this.world.stores.addStandby() : undefined
    this.world.stores.observe(({ args, method }) => {
      if (method === "fenced.put" && args[1] === "store id") this.#storeIdMs ??= Math.ceil(this.nowMs) + 1
    })
    this.#applyConditions()
    const ids = this.#add(program.nodes)
    ids.forEach((id, at) => this.world.nodes.get(id)!.machine.jump(program.clocksAheadMs?.[at] ?? 0))
  }

  // ---- nodes

  #layerOf(id: string, seeds: ReadonlyArray<string>, stores: Simulation.NodeStores): Layer.Layer<Services, unknown> {
    const [program, release, { history }] = [this.#program, this.releases.get(id)!, this]
    const interpreter = new Interpreter(id, declare(program, release), this)
    this.interpreters.set(id, interpreter)
    const callTimeout = CALL_TIMEOUT_MS
    const backend = program.backend === "strict"
      ? Engine.layerOnStore(stores.strict, { sleepingNames: program.durable, leaseTtl: 10_000, callTimeout }).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      : Memory.layerNode({
        id,
        callTimeout,
        ...program.backend === "alone" ? { formDelay: 0 } : { seeds, preset: "wan" }
      })
    const events = Supervisor.Supervisor.use((supervisor) =>
      Stream.runForEach(supervisor.events, (event) =>
        Effect.sync(() => {
          const [name, text] = [
            "ref" in event ? event.ref.name : undefined,
            "detail" in event ? event.detail ?? "" : ""
          ]
          if (event._tag !== "Started") history.report({ node: id, tag: event._tag, name, text })
        }))
    )
    const logger = Logger.make(({ logLevel, message }) => {
      // Sworm logs this mistake once for the whole process, so the line may stem from an earlier seed.
      if (String(message).includes("remove Process.Reads")) return
      if (logLevel === "Warn" || logLevel === "Error") {
        history.report({ node: id, tag: "Warning", text: String(message) })
      }
    })
    const job = hasFault(program, "deploySchedule")
      ? layerCronJobs(release, (name) => this.jobsRun.add(name))
      : Layer.empty
    return Layer.merge(layerActors(interpreter), job).pipe(
      Layer.provide(Layer.effectDiscard(Effect.forkDetach(events, { startImmediately: true }))),
      Layer.provideMerge(backend),
      Layer.provide([
        program.durable ? stores.layer : Layer.empty,
        Layer.succeed(VirtualNetwork.VirtualNetwork)(this.world.network)
      ]),
      Layer.provideMerge(Logger.layer([logger]))
    )
  }

  /** Starts nodes with new ids and the latest code. */
  #add(count: number): ReadonlyArray<string> {
    const ids = [..."abcdefghijk"].filter((id) => !this.world.nodes.has(id)).slice(0, count)
    for (const id of ids) this.releases.set(id, this.#latest)
    for (const id of ids) this.start(id)
    this.#applyConditions()
    return ids
  }

  /** Starts a node, unless it runs or a deploy has retired it. */
  start(id: string): void {
    if (!this.releases.has(id) || this.world.nodes.get(id)?.machine.isDead === false) return
    this.world.start(id, [...this.releases.keys()].filter((other) => other !== id))
  }

  kill(id: string): void {
    this.world.crash(id)
    this.history.bury(id)
  }

  /** Stops a node gracefully. Its program exits afterwards, which ends any detached fibers. */
  #stop(id: string, then: () => void): void {
    const { machine } = this.world.nodes.get(id)!
    const leaving = this.world.leave(id)
    if (leaving === undefined) return then()
    const heldMs = machine.heldMs
    const isLate = (): boolean =>
      !machine.isHeld && this.nowMs > leaving.sinceMs + SHUTDOWN_MS + machine.heldMs - heldMs
    this.#when(() => leaving.exit !== undefined || machine.isDead || isLate(), () => {
      if (machine.isDead) return then()
      this.history.expectations.push({
        kind: "shutdown",
        problem: leaving.exit ? undefined : `the node ${id} has not closed`
      })
      this.kill(id)
      then()
    })
  }

  isReady(id: string): boolean {
    const node = this.world.ready.find((one) => one.id === id)
    return node !== undefined &&
      this.world.look(node, Membership.Membership.use((membership) => membership.self))?.synced === true
  }

  runClient(node: string, script: Script): Simulation.Running<unknown, unknown> | undefined {
    const interpreter = this.interpreters.get(node)!
    return this.world.run(
      node,
      interpreter.execute(() => interpreter.enterOutside("client", this.#program.names[0]!), script)
    )
  }

  // ---- time

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(ms: number, isDone?: () => boolean): Promise<void> {
    return this.world.timeline.pass(this.nowMs + ms, isDone)
  }

  after(ms: number, run: () => void): void {
    this.world.timeline.at(this.nowMs + ms, run)
  }

  #when(holds: () => boolean, run: () => void): void {
    this.after(POLL_MS, () => holds() ? run() : this.#when(holds, run))
  }

  // ---- the environment of the interpreters

  count(subject: object, name: string): number {
    const counts = this.#counts.get(subject) ?? new Map<string, number>()
    this.#counts.set(subject, counts.set(name, (counts.get(name) ?? 0) + 1))
    return counts.get(name)!
  }

  reachesService(node: string): boolean {
    return ![...this.#active].some((fault) =>
      fault.kind === "serviceOutage" || (fault.kind === "offline" && fault.node === node)
    )
  }

  /** A fault strikes once, on the node that last started the target of its step. */
  inflict({ operation, target }: Step): void {
    if (this.history.isCalm || this.count(operation, "") > 1) return
    this.after(operation.ms ?? 0, () => {
      const { forMs, kind } = operation.fault!
      // A deploy is skipped while another deploy is in progress.
      if (isOneOf(kind, DEPLOYS) && [...this.#active].some((one) => isOneOf(one.kind, DEPLOYS))) return
      const node = this.history.runs.findLast(({ name, place }) => name === target && place === "init")?.node ?? "a"
      const fault: Fault = { kind, node, startMs: this.nowMs, endMs: Infinity }
      this.history.faults.push(fault)
      this.#active.add(fault)
      this.#applyConditions()
      this.#strike(fault, target, forMs, () => {
        fault.endMs = this.nowMs
        this.#active.delete(fault)
        this.#applyConditions()
      })
    })
  }

  // ---- faults

  /** Sets the network, the database and the machines as the active faults demand. */
  #applyConditions(): void {
    const { network, nodes, stores } = this.world
    const { storeMs } = this.#program
    const active = [...this.#active]
    network.heal()
    stores.heal()
    stores.change({ delay: { minMs: storeMs / 10, maxMs: storeMs } })
    for (const { kind, node } of active) {
      if (kind === "partition" || kind === "offline") {
        network.partition(
          [node],
          [...nodes.keys()].filter((id) => id !== node)
        )
      }
      if (kind === "offline") stores.change({ away: "silent" }, { node })
      if (kind === "databaseOutage") stores.change({ away: "refusing" })
    }
    for (const { id, machine } of nodes.values()) {
      const isStalled = active.some(({ kind, node }) => kind === "stall" && node === id)
      if (isStalled !== machine.isHeld) this.world.hold(id, isStalled)
    }
  }

  #strike({ kind, node }: Fault, name: string, forMs: number, end: () => void): void {
    const ids = [...this.releases.keys()]
    const startLater = (stopped: ReadonlyArray<string>): void =>
      this.after(forMs, () => {
        for (const id of stopped) this.start(id)
        end()
      })
    switch (kind) {
      case "move": {
        const target = ids.find((id) => id !== node) ?? node
        const { machine } = this.world.nodes.get(node)!
        const moving = this.world.run(node, Handoff.Handoff.use((handoff) => handoff.move("Actors", name, target)))
        return this.#when(() => moving === undefined || moving.exit !== undefined || machine.isDead, end)
      }
      case "addNode":
        this.#add(1)
        return end()
      case "restartNode":
        return this.#stop(node, () => startLater([node]))
      case "restartAll": {
        let running = ids.length
        return ids.forEach((id) => this.#stop(id, () => --running === 0 && startLater(ids)))
      }
      case "kill":
        this.kill(node)
        return startLater([node])
      case "lostWrites":
        // A standby that lacks even the id of the store would be another store.
        this.#failOver!(Math.min(forMs / 10, this.nowMs - (this.#storeIdMs ?? 0)))
        return end()
      case "deploySchedule":
      case "deployIndex":
      case "deployVersion": {
        this.#latest = [...this.#latest, kind]
        const added = this.#add(ids.length)
        return this.#when(
          () => added.every((id) => this.isReady(id)),
          () => this.after(forMs, () => this.#retire(ids, end))
        )
      }
      default:
        return this.after(forMs, end)
    }
  }

  /** Stops old nodes for good, one after the other. */
  #retire([id, ...rest]: ReadonlyArray<string>, end: () => void): void {
    if (id === undefined) return end()
    // On gossip, a node that is gone without a graceful leave would have to be forgotten by an operator.
    this.#when(() => this.#active.size === 1 && this.isReady(id), () => {
      this.releases.delete(id)
      this.#stop(id, () => this.#retire(rest, end))
    })
  }
}
