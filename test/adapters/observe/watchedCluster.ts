/** A simulated durable cluster whose nodes have the endpoints of `Observe.layer`, without sockets. */
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Logger, Metric, Ref, Schema } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import { Rpc } from "effect/rpc"
import { Workflow } from "effect/workflow"
import { Memory, Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Inbox from "@sworm/sworm/inbox"
import { Simulation } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { doctorOutput, statusOf } from "../../../adapters/cli/status.ts"
import { dashboardRoutes } from "../../../adapters/observe/dashboard.ts"
import * as Metrics from "../../../adapters/observe/metrics.ts"
import { findRoutes } from "../../../adapters/observe/processSearch.ts"
import type { OverviewResponse } from "../../../adapters/observe/responses.ts"
import { routes } from "../../../adapters/observe/routes.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { layerInstantHash, workflowOf } from "../workflow/support.ts"

const Add = Rpc.make("Add", { success: Schema.Int, error: Schema.String })
const protocol = [
  Add,
  Rpc.make("Plan"),
  Rpc.make("PlanAsleep"),
  Rpc.make("Repeat"),
  Rpc.make("Tell", { payload: { to: Schema.String } })
] as const

/** Set while the program can't read its stored states. */
export const program = { rejectsStates: false }
const state = Schema.Int.check(Schema.makeFilter((count) => count === 0 || !program.rejectsStates))

export const Cart = Process.make("Cart", { state, protocol })
export class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable: true }) {}
export const CartInbox = Inbox.of(Carts.receiver(Cart))
export const Refund = workflowOf("Refund").annotate(Workflow.SuspendOnFailure, true)

export const cart = (name: string) => Effect.map(Carts, (carts) => carts.ensure(Cart, name, {}))
export const add = (name: string) => Effect.flatMap(cart(name), (one) => one.Add())

class Endpoints extends Context.Service<Endpoints, (path: string) => Effect.Effect<string, unknown>>()("Endpoints") {}

const layerEndpoints = Layer.effect(Endpoints)(
  Effect.map(
    HttpRouter.toHttpEffect(Layer.mergeAll(routes, dashboardRoutes, findRoutes)),
    (respond) => (path) =>
      respond.pipe(
        Effect.provideService(
          HttpServerRequest.HttpServerRequest,
          HttpServerRequest.fromWeb(new Request(`http://localhost${path}`))
        ),
        Effect.map(({ body }) => body._tag === "Uint8Array" ? new TextDecoder().decode(body.body) : ""),
        Effect.scoped
      )
  )
).pipe(Layer.provide(Metrics.layer))

export type Services = Carts | Endpoints | Memory.Services | Workflows.WorkflowServices
export type Backend = "gossip" | "strict"

const namesIn = (text: string, pattern: RegExp): ReadonlyArray<string> =>
  [...new Set(Array.from(text.matchAll(pattern), ([, name]) => name!))].sort()

export class WatchedCluster {
  readonly world: Simulation.World<Services, unknown>
  /** The lines of each node's current run. */
  readonly logs: Map<string, Array<string>> = new Map()
  onInit: (node: string) => Effect.Effect<void> = () => Effect.void
  onAdd: (node: string) => Effect.Effect<void, string> = () => Effect.void
  onStores: (stores: Simulation.NodeStores) => void = () => {}
  onRefund: Effect.Effect<void, string> = Effect.void

  /** Fails over to a standby that lags. Only a cluster that was opened with a standby has one. */
  failOver: ((lagMs: number) => void) | undefined

  private constructor(backend: Backend) {
    this.world = new Simulation.World<Services, unknown>({
      seed: 1,
      node: (id, seeds, _machine, stores) => {
        this.onStores(stores)
        const lines: Array<string> = []
        this.logs.set(id, lines)
        const node = backend === "gossip"
          ? Memory.layerNode({ id, seeds })
          : Engine.layerOnStore(stores.strict, {}).pipe(
            Layer.provide(VirtualNetwork.layerTransportOn(id)),
            Layer.provideMerge(Node.layer({ id }))
          )
        return this.#app(id).pipe(
          Layer.provideMerge(layerEndpoints),
          Layer.provideMerge(node),
          Layer.provide([stores.layer, Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])]),
          Layer.provideMerge([layerInstantHash, Layer.succeed(Metric.MetricRegistry)(new Map())])
        )
      }
    })
  }

  static async open(
    backend: Backend = "strict",
    onStores?: WatchedCluster["onStores"],
    hasStandby = false
  ): Promise<WatchedCluster> {
    const cluster = new WatchedCluster(backend)
    if (hasStandby) cluster.failOver = cluster.world.stores.addStandby()
    if (onStores !== undefined) cluster.onStores = onStores
    for (const id of "ab") cluster.start(id)
    await cluster.pass(5000)
    return cluster
  }

  #app(id: string) {
    const carts = Layer.provide(Carts.layer, [
      Carts.toLayer(Sends.from(Cart, [Cart]), {
        init: () => Effect.as(this.onInit(id), 0),
        handlers: {
          Add: (_, { state }) => Effect.andThen(this.onAdd(id), Ref.updateAndGet(state, (n) => n + 1)),
          Plan: (_, { timers }) => timers.after("Add", 1000),
          PlanAsleep: (_, { timers }) => timers.after("Add", 150_000),
          Repeat: (_, { timers }) => timers.every("Add", 20_000),
          Tell: ({ to }, self) => self.send(Cart, to, "Add", undefined)
        },
        returned: () => Effect.void
      })
    ])
    const refunds = Refund.toLayer(({ key }) => Effect.as(this.onRefund, key))
    return Layer.merge(carts, Layer.provideMerge(refunds, Workflows.layer()))
  }

  start(id: string): void {
    this.world.start(id, [..."ab"].filter((other) => other !== id))
  }

  pass(ms: number, until?: () => boolean): Promise<void> {
    return this.world.timeline.pass(this.world.timeline.nowMs + ms, until)
  }

  async get<A>(effect: Effect.Effect<A, unknown, Services>, id = "a"): Promise<A> {
    const running = this.world.run(id, effect)!
    await this.pass(120_000, () => running.exit !== undefined)
    return Exit.isSuccess(running.exit!) ? running.exit.value : assert.fail(String(running.exit!.cause))
  }

  read(path: string, id = "a"): Promise<string> {
    return this.get(Endpoints.use((respond) => respond(path)), id)
  }

  async json<A>(path: string, id = "a"): Promise<A> {
    return JSON.parse(await this.read(path, id))
  }

  /** The conditions that a running node has logged, and whose end it has not. */
  get logged(): ReadonlyArray<string> {
    const open = this.world.running.flatMap(({ id }) => {
      const log = this.logs.get(id)!.join("\n")
      return namesIn(log, /^Condition (\w+):/gm).filter((name) =>
        log.lastIndexOf(`Condition ${name}:`) > log.lastIndexOf(`Condition ${name} is over`)
      )
    })
    return [...new Set(open)].sort()
  }

  async untilLogged(holds: (logged: ReadonlyArray<string>) => boolean): Promise<void> {
    for (let seconds = 0; seconds < 600 && !holds(this.logged); seconds++) await this.pass(1000)
  }

  /** The conditions in each of the five places. The metrics come first, so that no other request has updated them. */
  async places(id: string): Promise<Readonly<Record<string, ReadonlyArray<string>>>> {
    const json = <A>(path: string): Promise<A> => this.json<A>(path, id)
    const metrics = namesIn(await this.read("/metrics", id), /^sworm_condition\{condition="(\w+)"\} 1$/gm)
    const status = statusOf(await json("/members"), await json("/sworms"), await json("/ready"), await json("/doctor"))
    const { health } = await json<OverviewResponse>("/overview?minutes=1")
    const findings = health.level === "ok" ? [] : health.findings
    return {
      metrics,
      log: this.logged,
      status: status.isFailure === true ? namesIn(status.text, /\[(\w+)\]\. What to do/g) : [],
      doctor: namesIn(doctorOutput(await json("/doctor")).text, /!! .* \[(\w+)\]\S*\n {4}/g),
      dashboard: namesIn(JSON.stringify(findings), /"condition":"(\w+)"/g)
    }
  }
}
