/** The simulated nodes of a program, with the timings of `Setup`, and the faults that strike them. */
import { Effect, Layer, Logger, Stream } from "effect"
import { Handoff, Membership, Memory, Node, type Registry, Supervisor, Transport } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { STOP_PLANS, type StopCause } from "../../../src/process/lifecycle/status.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import { ProgramMemory } from "../../../src/util/pacing/memory.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { layerProgram } from "./actor.ts"
import { countWaiting, hasCrowd, layerCrowd } from "./crowd.ts"
import { CallerService, declare, layerCronJobs, type Release } from "./declarations.ts"
import { type Fault, History, type Step, type Uptime } from "./history.ts"
import { type Environment, Interpreter } from "./interpreter.ts"
import {
  DEPLOYS,
  type FaultKind,
  FULL_MEMORY,
  hasFault,
  isOneOf,
  type Program,
  type Script,
  SINGLETON
} from "./program.ts"
import { CALL_TIMEOUT_MS, CHANGE_TIMEOUT_MS, LEASE_MS, NODE_EXIT_MS, PRESET, SILENCE_MS } from "./timings.ts"

const POLL_MS = 20
const HEAP_BYTES = 2 ** 30
const COMMANDS: ReadonlyArray<FaultKind> = ["move", "rejectedMove", "correction"]

/** The history of the program that is being played. */
let playing: History | undefined

// The engine reads `messages` once for each stop that it begins, so a getter can count the rows that the programs reach.
for (const [cause, plan] of Object.entries(STOP_PLANS)) {
  const { messages } = plan
  const get = (): typeof messages => {
    playing?.stopCauses.add(cause as StopCause)
    return messages
  }
  Object.defineProperty(plan, "messages", { get })
}

type Services = Handoff.Handoff | Membership.Membership | Registry.Registry

export class Cluster implements Environment {
  readonly world: Simulation.World<Services, unknown>
  readonly history: History
  readonly interpreters = new Map<string, Interpreter>()
  /** The nodes that ought to run, with their code. */
  readonly releases = new Map<string, Release>()
  /** The cron jobs that have run by their deployed schedule. */
  readonly jobsRun = new Set<string>()
  /** The processes of the crowd that have acknowledged their timers. */
  readonly crowdSet = new Set<string>()
  /** The processes of the crowd whose timers have fired. */
  readonly crowdRung = new Set<string>()
  /** No timer of the crowd is due before this time. It is `-Infinity` without a complete crowd. */
  crowdDueMs = -Infinity
  readonly #program: Program
  readonly #counts = new Map<object, Map<string, number>>()
  readonly #failOver: ((lagMs: number) => void) | undefined
  /** The faults that have not ended yet. */
  readonly #active = new Set<Fault>()
  #latest: Release = []

  constructor(program: Program) {
    this.#program = program
    playing = this.history = new History(program, () => this.nowMs)
    this.world = new Simulation.World({
      seed: program.seed,
      promises: false,
      silenceTimeoutMs: SILENCE_MS,
      node: (id, seeds, _, stores) => this.#layerOf(id, seeds, stores)
    })
    this.#failOver = hasFault(program, "lostWrites") ? this.world.stores.addStandby() : undefined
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
    const evictOnSuspicion = program.options.eviction === "suspicion"
    const strictOptions = { leaseTtl: LEASE_MS, callTimeout, evictOnSuspicion }
    const backend = program.backend === "strict"
      ? Engine.layerOnStore(stores.strict, strictOptions).pipe(
        Layer.provide(program.options.eviction === "proof" ? this.#layerDeathProofs(id) : Layer.empty),
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      : Memory.layerNode({
        id,
        callTimeout,
        ...program.backend === "alone" ? { formDelay: 0 } : { seeds, preset: PRESET }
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
      if (logLevel === "Warn" || logLevel === "Error") {
        history.report({ node: id, tag: "Warning", text: String(message) })
      }
    })
    const bystanders = hasFault(program, "deploySchedule")
      ? layerCronJobs(release, (name) => this.jobsRun.add(name))
      : hasCrowd(program)
      ? layerCrowd((name) => this.crowdRung.add(name))
      : Layer.empty
    return Layer.merge(layerProgram(interpreter), bystanders).pipe(
      Layer.provide(Layer.effectDiscard(Effect.forkDetach(events, { startImmediately: true }))),
      Layer.provideMerge(backend),
      Layer.provide([
        program.durable ? stores.layer : Layer.empty,
        Layer.succeed(VirtualNetwork.VirtualNetwork)(this.world.network),
        ...FULL_MEMORY.some((kind) => hasFault(program, kind)) ? [this.#layerMemory(id)] : []
      ]),
      Layer.provideMerge(Logger.layer([logger]))
    )
  }

  #layerMemory(id: string): Layer.Layer<never> {
    return Layer.succeed(ProgramMemory)(
      () => [{ of: "heap", usedBytes: this.#isFull(id) ? HEAP_BYTES : 0, limitBytes: HEAP_BYTES }]
    )
  }

  /** Lets all nodes prove a death, as if they shared a network namespace. */
  #layerDeathProofs(id: string): Layer.Layer<Transport.Transport, never, Transport.Transport> {
    const { uptimes } = this.history
    const port = `${uptimes.indexOf(this.#uptimeOf(id))}`
    const deathProofs: Transport.DeathProofs = {
      describePort: () => port,
      isAbandoned: (other) => Effect.sync(() => uptimes[Number(other)]!.endMs < Infinity),
      forget: () => {},
      onExit: () => () => {}
    }
    return Layer.effect(Transport.Transport)(Effect.map(Transport.Transport, (plain) => ({ ...plain, deathProofs })))
  }

  #uptimeOf(id: string): Uptime {
    return this.history.uptimes.findLast(({ node }) => node === id)!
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
    const never = { readyMs: Infinity, leavingMs: Infinity, endMs: Infinity }
    const uptime: Uptime = { node: id, startMs: this.nowMs, ...never, isKilled: false }
    this.history.uptimes.push(uptime)
    const { machine } = this.world.start(id, [...this.releases.keys()].filter((other) => other !== id))
    this.#when(() => machine.isDead || this.isReady(id), () => {
      if (!machine.isDead) uptime.readyMs = this.nowMs
    })
  }

  kill(id: string): void {
    const { leaving, machine } = this.world.nodes.get(id)!
    if (machine.isDead) return
    Object.assign(this.#uptimeOf(id), { endMs: this.nowMs, isKilled: leaving?.exit === undefined })
    this.world.crash(id)
    this.history.bury(id)
  }

  /** Stops a node gracefully. Its program exits afterwards, which ends any detached fibers. */
  #stop(id: string, then: () => void): void {
    const { machine } = this.world.nodes.get(id)!
    const leaving = this.world.leave(id)
    if (leaving === undefined) return then()
    this.#uptimeOf(id).leavingMs = leaving.sinceMs
    const heldMs = machine.heldMs
    const isLate = (): boolean =>
      !machine.isHeld && this.nowMs > leaving.sinceMs + NODE_EXIT_MS + machine.heldMs - heldMs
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

  failsToStart(node: string): boolean {
    return [...this.#active].some((fault) => fault.kind === "failingInit" && fault.node === node)
  }

  /** A fault strikes once. */
  inflict({ operation, run, target }: Step): void {
    const { forMs, isLocal, isSecond, kind, sparesNode } = operation.fault!
    const { faults, isCalm, runs } = this.history
    if (isCalm || (isSecond && faults.length === 0) || this.count(operation, "") > 1) return
    const lastStart = () => runs.findLast(({ name, place }) => name === target && isOneOf(place, ["init", "singleton"]))
    const inflict = (): void => {
      // A deploy is skipped while another deploy is in progress.
      if (isOneOf(kind, DEPLOYS) && [...this.#active].some((one) => isOneOf(one.kind, DEPLOYS))) return
      const holder = lastStart()?.node ?? "a"
      const node = isLocal ? run.node : kind === "failingInit" ? this.#otherThan(holder) : holder
      const fault: Fault = { kind, node, name: target, sparesNode, startMs: this.nowMs, endMs: Infinity }
      this.history.faults.push(fault)
      this.#active.add(fault)
      this.#applyConditions()
      this.#strike(fault, holder, forMs, () => {
        fault.endMs = this.nowMs
        this.#active.delete(fault)
        this.#applyConditions()
      })
    }
    this.after(operation.ms ?? 0, () => {
      if (!isOneOf(kind, COMMANDS) || lastStart() !== undefined) return inflict()
      // A command would have no effect before its process has started.
      const untilMs = this.nowMs + CHANGE_TIMEOUT_MS
      this.#when(() => lastStart() !== undefined || this.nowMs > untilMs, inflict)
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
    const delay = { minMs: storeMs / 10, maxMs: storeMs }
    stores.change({ delay })
    for (const { kind, node, sparesNode } of active) {
      if (kind === "partition" || kind === "offline") {
        network.partition(
          [node],
          [...nodes.keys()].filter((id) => id !== node)
        )
      }
      if (kind === "offline") stores.change({ away: "silent" }, { node })
      if (kind === "databaseOutage") stores.change({ away: "refusing" })
      if (sparesNode) stores.change({ delay }, { node })
    }
    for (const { id, machine } of nodes.values()) {
      const isStalled = active.some(({ kind, node }) => kind === "stall" && node === id)
      if (isStalled !== machine.isHeld) this.world.hold(id, isStalled)
    }
  }

  #isFull(id: string): boolean {
    return [...this.#active].some(({ kind, node }) => kind === "fullAll" || (kind === "fullNode" && node === id))
  }

  #otherThan(node: string): string {
    return [...this.releases.keys()].find((id) => id !== node) ?? node
  }

  /** Runs an operator's command on a node, and calls `end` once it has ended in any way. */
  #command(node: string, command: Effect.Effect<unknown, unknown, Services>, end: () => void): void {
    const { machine } = this.world.nodes.get(node)!
    const running = this.world.run(node, Effect.provideService(command, CallerService, true))
    this.#when(() => running === undefined || running.exit !== undefined || machine.isDead, end)
  }

  #strike(fault: Fault, holder: string, forMs: number, end: () => void): void {
    const { kind, name, node } = fault
    const ids = [...this.releases.keys()]
    const startLater = (stopped: ReadonlyArray<string>): void =>
      this.after(forMs, () => {
        for (const id of stopped) this.start(id)
        end()
      })
    switch (kind) {
      case "move":
        return this.#command(node, move(name, this.#otherThan(node)), end)
      case "rejectedMove":
        return this.#command(this.#otherThan(node), whileCordoned(move(name, this.#otherThan(node))), end)
      case "failingInit":
        if (node !== holder) this.world.run(holder, move(name, node))
        return this.after(forMs, end)
      case "correction":
        return this.#command(node, correct(name), end)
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
      case "killAll":
        for (const id of ids) this.kill(id)
        return startLater(ids)
      case "fullAll": {
        const countWoken = Effect.map(countWaiting, (count) => fault.woken = count)
        return this.after(forMs, () => fault.startMs < this.crowdDueMs ? this.#command(node, countWoken, end) : end())
      }
      case "lostWrites":
        this.#failOver!(Math.min(forMs / 10, this.nowMs))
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

// ---- the commands of an operator

const move = (name: string, to: string): Effect.Effect<unknown, unknown, Services> =>
  Handoff.Handoff.use((handoff) =>
    name === SINGLETON ? handoff.move(`singleton/${name}`, "0", to) : handoff.move("Actors", name, to)
  )

const whileCordoned = (command: Effect.Effect<unknown, unknown, Services>): Effect.Effect<unknown, unknown, Services> =>
  Handoff.Handoff.use((handoff) =>
    Effect.ensuring(Effect.andThen(handoff.cordon(), command), Effect.ignore(handoff.uncordon()))
  )

/** Does what `sworm state get` and `sworm state set` do. */
const correct = Effect.fnUntraced(function* (name: string) {
  const node = nodeInternalsOf(yield* Membership.Membership)!
  const { revision, state } = yield* node.states.get("Actors", name)
  yield* node.correct({ sworm: "Actors", name, revision, state })
})
