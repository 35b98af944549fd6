/** Processes whose hooks are supplied by each test, and a log of what those hooks do on each node. */
import { Effect, Layer, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { type Handoff, type Placement, Process, Supervisor, Sworm } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

export const NAME = "worker@a"
export const [SECOND_MS, MINUTE_MS] = [1000, 60_000]

const protocol = [
  Rpc.make("Where", { success: Schema.String }),
  Rpc.make("Add", { success: Schema.Int }),
  Rpc.make("Crash")
] as const

export type Self = Process.Self<number, typeof protocol[number]>
type Hook<A = unknown> = Effect.Effect<A, unknown, Scope.Scope>

/** The code of a worker on one node. `init` returns the first state, by default 0. */
export interface Hooks {
  readonly acquire?: Hook
  readonly init?: Hook<number>
  readonly run?: (self: Self) => Hook
  readonly stop?: (self: Self) => Effect.Effect<unknown>
  readonly beginHandoff?: (self: Self) => Effect.Effect<Handoff.HandoffAnswer<number>>
}

/** Adds a line such as `init on a` to the log. */
export type Note = (what: string) => Effect.Effect<void>

export interface WorkerOptions
  extends Pick<Process.TypeOptions, "handoff" | "idleTimeout" | "restart" | "shutdownTimeout"> {
  readonly backend?: "strict" | "gossip"
  readonly nodes?: ReadonlyArray<string>
  readonly durable?: boolean
  readonly placement?: Placement.Placement
}

/** Registers `NAME` on the node `a`. */
export const openWorkers = async (hooksOn: (note: Note, node: string) => Hooks, options: WorkerOptions = {}) => {
  const { backend = "strict", durable = false, nodes = ["a", "b"], placement = steer, ...ofType } = options
  const Worker = Process.make("Worker", { state: Schema.Int, protocol, ...ofType as object })
  const settings = { processes: [Worker], durable, placement, redistribution: "passive" } as const
  class Workers extends Sworm.Service<{ readonly "~workers": never }>()("Workers", settings) {}
  const log: Array<string> = []
  /** The tags of the supervisor's events on all nodes. */
  const events: Array<string> = []
  const noting = Layer.effectDiscard(
    Supervisor.Supervisor.use((supervisor) =>
      Effect.forkScoped(Stream.runForEach(supervisor.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
    )
  )
  const layerOn = (node: string) => {
    const note: Note = (what) => Effect.sync(() => void log.push(`${what} on ${node}`))
    const { acquire, beginHandoff, init = Effect.succeed(0), run, stop } = hooksOn(note, node)
    const code = {
      ...run && { run },
      ...beginHandoff && { beginHandoff },
      ...stop && { stop: (_: unknown, self: Self) => Effect.asVoid(stop(self)) },
      init: () => init,
      handlers: {
        Where: () => Effect.succeed(node),
        Add: (_: unknown, { state }: Self) => Ref.updateAndGet(state, (count) => count + 1),
        Crash: () => Effect.die("as the test says")
      }
    }
    return acquire === undefined ? Workers.toLayer(Worker, code) : Workers.toLayer(Worker, () => acquire, code)
  }
  const cluster = new EngineCluster(
    (node) => ({ service: Workers, layer: Layer.provide(Workers.layer, [noting, layerOn(node)]) }),
    {
      database: durable,
      settings: { callTimeout: "40 seconds", shutdownTimeout: "20 seconds" },
      strict: () => backend === "strict" ? { callTimeout: "40 seconds" } : undefined
    }
  )
  await cluster.form(...nodes)
  await cluster.get("a", (workers) => workers.register(NAME, Worker, {}))
  await cluster.until("all nodes know the worker", () => cluster.isAgreed(), 100)

  /** Calls the worker from the last node that runs. */
  const call = (tag: "Where" | "Add" | "Crash") =>
    cluster.ask(cluster.world.ready.at(-1)!.id, (workers) =>
      Effect.mapError(
        workers.client(Worker, NAME)[tag]() as Effect.Effect<unknown, { readonly code: string }>,
        ({ code }) => code
      ))
  const machines = [...cluster.world.nodes.values()].map(({ machine }) => machine)
  const warnings = () => machines.flatMap((machine) => machine.warnings)
  return {
    cluster,
    log,
    events,
    warnings,
    Worker,
    /** Returns the response, or the code of the error. */
    call: async (tag: Parameters<typeof call>[0]) => Effect.runSync(Effect.catch(await call(tag), Effect.succeed)),
    move: async (to = "b") => (await cluster.ended(cluster.moving(NAME, to, cluster.whereis(to, NAME)!)))._tag,
    /** The warnings about code that has outlasted a wait. */
    overdue: () => warnings().filter((line) => line.includes("may overlap"))
  }
}

/** Opens a resource whose finalizer takes this long. */
export const resource = (note: Note, closeMs = 0): Hook =>
  Effect.acquireRelease(
    note("open"),
    () => Effect.andThen(closeMs > 0 ? Effect.sleep(closeMs) : Effect.void, note("closed"))
  )

/** Work that can't be interrupted. */
export const batch = (note: Note, durationMs: number): Effect.Effect<void> =>
  Effect.uninterruptible(Effect.andThen(note("begin"), Effect.delay(note("end"), durationMs)))
