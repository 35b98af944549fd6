/** A cluster with default options, whose processes cost processor time or kill their nodes. */
import { assert } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Memory, Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { conditionsOf, obstaclesInReports } from "../../../adapters/observe/conditions.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"

export const backends = ["gossip", "strict"] as const
export type Backend = typeof backends[number]

const Add = Rpc.make("Add", { success: Schema.Int })
const Get = Rpc.make("Get", { success: Schema.Int })
const protocol = [Add, Get, Rpc.make("Plan"), Rpc.make("Tell", { payload: { to: Schema.String } })] as const

export const Plain = Process.make("Plain", { state: Schema.Int, protocol: [Add, Get], snapshot: false })
export const Stored = Process.make("Stored", { state: Schema.Int, protocol, snapshot: "eachCall" })
export const Runner = Process.make("Runner", { state: Schema.Int, protocol: [], snapshot: "eachCall" })
export const IDLE_MS = 40_000
export const Sleeper = Process.make("Sleeper", {
  state: Schema.Int,
  protocol: [Add, Get],
  snapshot: "eachCall",
  idleTimeout: IDLE_MS
})
export class Plains extends Sworm.Service<Plains>()("Plains", { processes: [Plain], durable: false }) {}
export class Durables
  extends Sworm.Service<Durables>()("Durables", { processes: [Stored, Runner, Sleeper], durable: true }) {}

type Services = Plains | Durables | Memory.Services
type Code = (machine: Simulation.Machine, name: string) => Effect.Effect<unknown>

export const namesOf = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `name-${i}`)
export const atOnce = { concurrency: "unbounded" } as const
export const computes = (ms: number) => (machine: Simulation.Machine) => Effect.sync(() => machine.work(ms))
export const inside = Effect.map(Membership.Membership, (membership) => nodeInternalsOf(membership)!)
export const stored = (name: string, timeout = 5000) =>
  Effect.map(Durables, (all) => all.ensure(Stored, name, {}, { timeout }))
export const addStored = (name: string) => Effect.flatMap(stored(name), (one) => one.Add())
export const addPlain = (name: string) => Effect.flatMap(Plains, (all) => all.ensure(Plain, name, {}).Add())

export class Plant {
  /** The option of runners on the nodes that start from now on. */
  quarantine: Process.Quarantine<number, unknown> | undefined
  readonly world: Simulation.World<Services, unknown>
  readonly ids: ReadonlyArray<string>
  onInit: Code = () => Effect.void
  onAdd: Code = () => Effect.void
  onRun: Code = () => Effect.never
  deaths = 0
  readonly #machines: Array<Simulation.Machine> = []

  private constructor(backend: Backend, ids: string) {
    this.ids = [...ids]
    this.world = new Simulation.World<Services, unknown>({
      seed: 1,
      promises: false,
      node: (id, seeds, machine, stores) => {
        this.#machines.push(machine)
        const node = backend === "gossip"
          ? Memory.layerNode({ id, seeds })
          : Engine.layerOnStore(stores.strict, {}).pipe(
            Layer.provide(VirtualNetwork.layerTransportOn(id)),
            Layer.provideMerge(Node.layer({ id }))
          )
        return this.#app(machine).pipe(Layer.provideMerge(node), Layer.provide(stores.layer))
      }
    })
  }

  static async open(backend: Backend, ids = "abc"): Promise<Plant> {
    const plant = new Plant(backend, ids)
    for (const id of ids) plant.start(id)
    await plant.pass(5000)
    return plant
  }

  #app(machine: Simulation.Machine) {
    type Self = { readonly name: string; readonly state: Ref.Ref<number> }
    const init = ({ name }: Pick<Self, "name">) => Effect.as(this.onInit(machine, name), 0)
    const handlers = {
      Add: (_: unknown, { name, state }: Self) =>
        Effect.andThen(this.onAdd(machine, name), Ref.updateAndGet(state, (n) => n + 1)),
      Get: (_: unknown, { state }: Self) => Ref.get(state)
    }
    return Layer.provide(Layer.merge(Plains.layer, Durables.layer), [
      Plains.toLayer(Plain, { init, handlers }),
      Durables.toLayer(Sleeper, { init, handlers }),
      Durables.toLayer(Runner, {
        init: (context) => Effect.as(Process.markBusy(context, true), 0),
        run: ({ name }) => Effect.asVoid(this.onRun(machine, name)),
        quarantine: this.quarantine,
        handlers: {}
      }),
      Durables.toLayer(Sends.from(Stored, [Stored]), {
        init,
        handlers: {
          ...handlers,
          Plan: (_, { timers }) => timers.after("Add", 1000),
          Tell: ({ to }, self) => self.send(Stored, to, "Add", undefined)
        },
        returned: () => Effect.void
      })
    ])
  }

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  /** The warnings of all nodes, also of dead ones. */
  get log(): string {
    return this.#machines.flatMap(({ warnings }) => warnings).join("\n")
  }

  start(id: string): void {
    this.world.start(id, this.ids.filter((other) => other !== id))
  }

  /** Kills a node, and starts it again 10 seconds later. */
  kill(id: string): void {
    this.deaths++
    this.world.crash(id)
    this.world.timeline.at(this.nowMs + 10_000, () => this.start(id))
  }

  readonly dies = ({ id }: Simulation.Machine): Effect.Effect<never> =>
    Effect.andThen(Effect.sync(() => this.kill(id)), Effect.never)

  async stall(ids: string, ms: number): Promise<void> {
    for (const id of ids) this.world.hold(id, true)
    await this.pass(ms)
    for (const id of ids) this.world.hold(id, false)
  }

  pass(ms: number): Promise<void> {
    return this.world.timeline.pass(this.nowMs + ms)
  }

  async until(what: string, holds: () => boolean, withinMs = 240_000): Promise<void> {
    for (const endMs = this.nowMs + withinMs; !holds(); await this.pass(50)) {
      if (this.nowMs > endMs) {
        assert.fail(`not within ${withinMs} ms and ${this.deaths} deaths: ${what}\n${this.log.slice(-600)}`)
      }
    }
  }

  async get<A>(effect: Effect.Effect<A, unknown, Services>, id = this.world.ready[0]!.id): Promise<A> {
    const running = this.world.run(id, effect)!
    await this.until("it ends", () => running.exit !== undefined)
    return Exit.isSuccess(running.exit!) ? running.exit.value : assert.fail(String(running.exit!.cause))
  }

  /** What `sworm doctor` says about processes. */
  async findings(): Promise<string> {
    const conditions = await this.get(Effect.flatMap(inside, (node) => node.conditionsWithProblems))
    return conditionsOf(obstaclesInReports(conditions)).map(({ advice, text }) => `${text}: ${advice}`).join("\n")
  }
}
