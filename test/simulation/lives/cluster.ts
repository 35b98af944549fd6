/** The simulated nodes of a plan, and the record of all calls on them. */
import { Layer } from "effect"
import { Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import type { Answer, Call, History, Injected } from "./history.ts"
import type { Plan, Request, Setup } from "./plan.ts"
import { programOf, type Services, type Witness } from "./program.ts"
import { type Perform, performerOf } from "./requests.ts"
import { IndexMirror } from "./indexes.ts"

const backendOf = (
  { backend, callMs: callTimeout = TIMINGS.callTimeout }: Setup,
  id: string,
  seeds: ReadonlyArray<string>,
  stores: Simulation.NodeStores
): Layer.Layer<Memory.Services, unknown, VirtualNetwork.VirtualNetwork> => {
  const { leaseTtl, preset } = TIMINGS
  if (backend === "alone") return Memory.layerNode({ id, callTimeout, formDelay: 0, redialInterval: "1 day" })
  if (backend === "gossip") return Memory.layerNode({ id, callTimeout, seeds, preset })
  return Engine.layerOnStore(stores.strict, { leaseTtl, callTimeout }).pipe(
    Layer.provideMerge(VirtualNetwork.layerTransportOn(id)),
    Layer.provideMerge(Node.layer({ id }))
  )
}

/** A request that a node has taken. */
export interface Sent {
  readonly request: Request
  readonly running: Simulation.Running<Answer, never>
  readonly machine: Simulation.Machine
  readonly isAudit: boolean
}

export const answerTo = ({ running: { exit } }: Sent): Answer =>
  exit?._tag === "Success" ? exit.value : { outcome: "no answer" }

export class Cluster {
  readonly setup: Setup
  readonly world: Simulation.World<Services, unknown>
  readonly witness: Witness = { nowMs: () => this.nowMs, endings: [], firings: [], holders: new Map() }
  readonly faults: Array<Injected> = []
  readonly stuck = new Set<Sent>()
  /** The nodes that were down when the audit needed them. */
  readonly unstarted = new Set<string>()
  /** Set once the script is over. */
  isCalm = false
  readonly #index = new IndexMirror()
  readonly #sent: Array<Sent> = []
  readonly #leftMs = new Map<Simulation.Machine, number>()
  readonly #diedMs = new Map<Simulation.Machine, number>()
  readonly #perform: Perform

  constructor({ seed, setup }: Plan) {
    const program = programOf(setup, this.witness)
    let starts = seed >> 2
    this.setup = setup
    this.#perform = performerOf(program, setup)
    this.world = new Simulation.World<Services, unknown>({
      seed,
      promises: false,
      silenceTimeoutMs: TIMINGS.silenceTimeout,
      node: (id, seeds, _, stores) => {
        const lacksIndex = setup.index === "mostly" && !this.isCalm && ++starts % 3 === 0
        return (lacksIndex ? programOf({ ...setup, index: undefined }, this.witness) : program).layer.pipe(
          Layer.provide(backendOf(setup, id, seeds, stores)),
          Layer.provide(stores.layer)
        )
      }
    })
    this.world.stores.observe((arrival) => this.#index.see(arrival, this.nowMs))
  }

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(forMs: number, isDone?: () => boolean): Promise<void> {
    return this.world.timeline.pass(this.nowMs + forMs, isDone)
  }

  others(node: string): ReadonlyArray<string> {
    return this.setup.nodes.filter((other) => other !== node)
  }

  /** Starts a node, unless it runs. */
  start(node: string): void {
    if (this.world.nodes.get(node)?.machine.isDead !== false) this.world.start(node, this.others(node))
  }

  leave(node: string): void {
    this.#noteFirst(this.#leftMs, node)
    this.world.leave(node)
  }

  kill(node: string): void {
    this.#noteFirst(this.#leftMs, node)
    this.#noteFirst(this.#diedMs, node)
    this.world.crash(node)
  }

  /** Begins a request, unless the node is down. A socket can only be closed by the program that has opened it. */
  send(node: string, request: Request, isAudit = false): Sent | undefined {
    const { machine } = this.world.nodes.get(node)!
    const opens = (one: Sent) =>
      one.request.kind === "adopt" && one.request.id === request.id && one.machine === machine
    if (request.kind === "close" && !this.#sent.some(opens)) return undefined
    const running = this.world.run(node, this.#perform(request))
    if (running === undefined) return undefined
    this.#sent.push({ request, running, machine, isAudit })
    return this.#sent.at(-1)
  }

  /** The requests that may still get an answer. */
  get pending(): ReadonlyArray<Sent> {
    return this.#sent.filter(({ machine, running }) => running.exit === undefined && !machine.isDead)
  }

  get history(): History {
    const { faults, setup, witness: { endings, firings } } = this
    const calls = this.#sent.map((sent) => this.#callOf(sent))
    const stuck = calls.filter((_, at) => this.stuck.has(this.#sent[at]!))
    return { setup, calls, endings, firings, faults, stuck, scans: this.#index.scans }
  }

  #callOf(sent: Sent): Call {
    const { isAudit, machine, request, running } = sent
    const toMs = running.endedMs ?? this.#diedMs.get(machine) ?? Infinity
    return {
      ...request,
      ...answerTo(sent),
      node: running.node,
      fromMs: running.sinceMs,
      toMs,
      nodeGoneMs: this.#leftMs.get(machine) ?? Infinity,
      isQuiet: isAudit || toMs < (this.faults[0]?.atMs ?? Infinity)
    }
  }

  #noteFirst(times: Map<Simulation.Machine, number>, node: string): void {
    const { machine } = this.world.nodes.get(node)!
    if (!times.has(machine)) times.set(machine, this.nowMs)
  }
}
