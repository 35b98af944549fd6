/** A simulated cluster that runs workflows, on either kind of backend. */
import { Effect, Exit, Layer } from "effect"
import type { WorkflowEngine } from "effect/workflow"
import { Discovery, Membership, type Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import { Simulation } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { MinParkedSize } from "../../../adapters/workflow/parkedPass.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { layerInstantHash } from "./support.ts"

export const backends = ["gossip", "strict"] as const
export type Backend = typeof backends[number]

export type Services = Workflows.WorkflowServices | Workflows.QueueServices | Memory.Services

/** The workflows and workers of a node; `"client"` for a node without a store, which runs none. */
export type Program = Layer.Layer<never, never, WorkflowEngine.WorkflowEngine | Workflows.QueueServices> | "client"

/** The modules that differ between releases. */
export interface Library {
  readonly Gossip: typeof Gossip
  readonly Workflows: typeof Workflows
}

export interface ClusterOptions extends Workflows.WorkflowOptions {
  readonly backend?: Backend
  readonly seed?: number
  /** Whether even the smallest passes are parked. */
  readonly parksAll?: boolean
  /** Default: this version. */
  readonly libraryOf?: (id: string) => Library | undefined
}

const limits = { shutdownTimeout: "5 seconds", handoffTimeout: "3 seconds" } as const

export class Cluster {
  readonly world: Simulation.World<Services, unknown>
  readonly #ids = new Set<string>()

  constructor(programOf: (id: string, machine: Simulation.Machine) => Program, options: ClusterOptions = {}) {
    const { backend = "gossip", libraryOf, parksAll = false, seed = 1, ...own } = options
    const addresses = Effect.sync(() => [...this.#ids].map(VirtualNetwork.addressOf))
    this.world = new Simulation.World<Services, unknown>({
      seed,
      node: (id, _seeds, machine, stores) => {
        const program = programOf(id, machine)
        const library = libraryOf?.(id) ?? { Gossip, Workflows }
        const base = backend === "gossip"
          ? library.Gossip.layer({ ...limits, redialInterval: "2 seconds" })
          : Engine.layerOnStore(stores.strict, { ...limits })
        const app = program === "client"
          ? Layer.merge(Workflows.layerClient, Workflows.layerQueuesClient)
          : Layer.provideMerge(program, Layer.merge(library.Workflows.layer(own), library.Workflows.layerQueues))
        return app.pipe(
          Layer.provide(parksAll ? Layer.succeed(MinParkedSize, 0) : Layer.empty),
          Layer.provideMerge(base),
          Layer.provide([VirtualNetwork.layerTransport, Discovery.layer({ addresses })]),
          Layer.provide(program === "client" ? Layer.empty : stores.layer),
          Layer.provideMerge([Node.layer({ id }), layerInstantHash])
        )
      }
    })
  }

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(millis: number): Promise<void> {
    return this.world.timeline.pass(this.nowMs + millis)
  }

  async until(what: string, holds: () => boolean, withinMs = 180_000): Promise<void> {
    await this.world.timeline.pass(this.nowMs + withinMs, holds)
    if (!holds()) throw new Error(`not within ${withinMs} ms: ${what}\n${this.warnings.slice(-5).join("\n")}`)
  }

  get warnings(): ReadonlyArray<string> {
    return [...this.world.nodes.values()].flatMap(({ machine }) => machine.warnings)
  }

  start(...ids: ReadonlyArray<string>): void {
    for (const id of ids) this.#ids.add(id)
    for (const id of ids) this.world.start(id, [])
  }

  /** Starts nodes, and waits until all that run know each other. */
  async form(...ids: ReadonlyArray<string>): Promise<this> {
    this.start(...ids)
    const members = Effect.flatMap(Membership.Membership, (membership) => membership.members)
    const knowsAll = (node: Simulation.NodeRun<Services>): boolean =>
      this.world.look(node, members)?.filter(({ status, synced }) => synced && status === "alive").length ===
        this.world.running.length
    await this.until("they are one cluster", () => this.world.running.every(knowsAll))
    return this
  }

  async leave(id: string): Promise<void> {
    const leaving = this.world.leave(id)!
    await this.until(`"${id}" has left`, () => leaving.exit !== undefined)
  }

  /** Kills all nodes, and starts these. */
  restart(...ids: ReadonlyArray<string>): Promise<this> {
    for (const { id } of [...this.world.running]) this.world.crash(id)
    return this.form(...ids)
  }

  /** Runs an effect on a node, and fails the test if it fails. */
  async get<A, E>(id: string, effect: Effect.Effect<A, E, Services>, withinMs?: number): Promise<A> {
    const running = this.world.run(id, effect)!
    await this.until(`"${id}" has its answer`, () => running.exit !== undefined, withinMs)
    if (Exit.isFailure(running.exit!)) throw new Error(`asked of "${id}": ${String(running.exit.cause)}`)
    return running.exit!.value
  }
}
