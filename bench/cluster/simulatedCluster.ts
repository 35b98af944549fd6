/**
 * Many nodes in one program, in simulated time on a simulated network that counts every byte. Processor time is real:
 * it covers the nodes' work, without sockets.
 */
import { Effect, Layer, Option } from "effect"
import process from "node:process"
import { Discovery, type Memory, Node, Supervisor } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import { Simulation } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import { nameOf } from "./commands.ts"
import { Counter, CounterLayer, Counters, FRAME_HEAD } from "./counters.ts"

type Services = Memory.Services | Counters

const SEEDS = 3
const LIMIT_MS = 120_000
const CALLERS = 100
/** Nodes start this many at a time, each batch when the one before has joined. */
const BATCH = 10

/** Traffic in a span of simulated time, per node and second. */
export interface Rates {
  readonly bytesPerSecond: number
  readonly framesPerSecond: number
  readonly cpuMsPerSecond: number
}

export class SimulatedCluster {
  readonly #world: Simulation.World<Services, unknown>
  readonly #ids: ReadonlyArray<string>
  #bytes = 0
  #frames = 0
  #names = 0

  constructor(nodes: number) {
    this.#ids = Array.from({ length: nodes }, (_, i) => `node-${i}`)
    const seeds = this.#ids.slice(0, SEEDS).map(VirtualNetwork.addressOf)
    const node = (id: string): Layer.Layer<Services, unknown, VirtualNetwork.VirtualNetwork> =>
      Counters.layer.pipe(
        Layer.provide(CounterLayer),
        Layer.provideMerge(
          Gossip.layer().pipe(
            Layer.provide([VirtualNetwork.layerTransport, Discovery.layer(Discovery.seeds(seeds))]),
            Layer.provideMerge(Node.layer({ id }))
          )
        )
      )
    this.#world = new Simulation.World({ seed: 1, node })
    this.#world.network.trace(({ body }) => {
      this.#bytes += body.byteLength + FRAME_HEAD
      this.#frames++
    })
  }

  get nodes(): number {
    return this.#ids.length
  }

  get nowMs(): number {
    return this.#world.timeline.nowMs
  }

  /** Lets simulated time pass until the condition holds; returns how long that took. */
  async #until(what: string, holds: () => boolean, everyMs = 0): Promise<number> {
    const sinceMs = this.nowMs
    while (!holds()) {
      if (this.nowMs - sinceMs > LIMIT_MS) throw new Error(`not within ${LIMIT_MS} simulated ms: ${what}`)
      await this.#world.timeline.pass(this.nowMs + Math.max(everyMs, LIMIT_MS / 100), everyMs === 0 ? holds : undefined)
    }
    return this.nowMs - sinceMs
  }

  /** Starts all nodes; until each knows that all host the counters. */
  async form(): Promise<number> {
    const sinceMs = this.nowMs
    for (let i = 0; i < this.#ids.length; i += BATCH) {
      const joined = this.#ids.slice(0, i + BATCH)
      for (const id of joined.slice(i)) this.#world.start(id, [])
      await this.#until("all see all", () => joined.every((id) => this.#hosts(id) === joined.length), 20)
    }
    return this.nowMs - sinceMs
  }

  #look<A>(id: string, effect: Effect.Effect<A, unknown, Services>): A | undefined {
    const node = this.#world.nodes.get(id)
    return node === undefined ? undefined : this.#world.look(node, effect)
  }

  #hosts(id: string): number {
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Counters", "nobody"))
    return this.#look(id, explain)?.candidates.length ?? 0
  }

  /** Registers more names from one node; until every node knows all of them, in simulated ms. */
  async register(names: number): Promise<number> {
    const from = this.#names
    this.#names += names
    const all = Array.from({ length: names }, (_, i) => nameOf(from + i))
    const registering = Effect.flatMap(
      Counters,
      (counters) =>
        Effect.forEach(all, (name) => counters.register(name, Counter, { start: 0 }), {
          concurrency: CALLERS,
          discard: true
        })
    )
    const running = this.#world.run(this.#ids[0]!, registering)
    const known = this.#ids.map(() => 0)
    const isKnown = (): boolean => {
      for (const [at, id] of this.#ids.entries()) {
        while (known[at]! < names && this.#knows(id, all[known[at]!]!)) known[at]!++
        if (known[at]! < names) return false
      }
      return running?.exit !== undefined
    }
    return await this.#until("all know all names", isKnown)
  }

  #knows(id: string, name: string): boolean {
    const found = this.#look(id, Effect.flatMap(Counters, (counters) => counters.whereis(name)))
    return found !== undefined && Option.isSome(found)
  }

  /** Measures the traffic while no client sends a request, for so many simulated seconds. */
  async rest(seconds: number): Promise<Rates> {
    const before = process.cpuUsage()
    const [bytes, frames] = [this.#bytes, this.#frames]
    await this.#world.timeline.pass(this.nowMs + seconds * 1000)
    const { system, user } = process.cpuUsage(before)
    const each = 1 / (this.nodes * seconds)
    return {
      bytesPerSecond: (this.#bytes - bytes) * each,
      framesPerSecond: (this.#frames - frames) * each,
      cpuMsPerSecond: (system + user) / 1000 * each
    }
  }

  pass(seconds: number): Promise<void> {
    return this.#world.timeline.pass(this.nowMs + seconds * 1000)
  }
}
