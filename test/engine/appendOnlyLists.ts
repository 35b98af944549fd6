/** Append-only lists, whose responses show whether an acknowledged change was lost. */
import { Effect, Layer, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, type Placement, Process, type Supervisor, Sworm, View } from "@sworm/sworm"
import type { TestCluster } from "@sworm/sworm/testing"
import { EngineCluster, type EngineClusterOptions } from "./engineCluster.ts"
import { steer } from "./support.ts"

const Values = Schema.Array(Schema.Int)
const protocol = [
  Rpc.make("Append", { payload: { value: Schema.Int }, success: Values }),
  Rpc.make("Read", { success: Values }),
  Rpc.make("Each", { success: Schema.Int, stream: true })
] as const

interface Self {
  readonly state: Ref.Ref<ReadonlyArray<number>>
}

export interface ListOptions {
  /** Default `false`. */
  readonly durable?: boolean
  /** Default `"eachCall"`. */
  readonly snapshot?: Process.SnapshotOptions | "eachCall" | "none"
  /** Default `steer`: `one@c` runs on "c". Replicas and the processes of a lost node go to the lowest other id. */
  readonly placement?: Placement.Placement
  /** Default `"passive"`. */
  readonly redistribution?: "active" | "passive"
  /** Whether a list starts again from its args when it moves. Default `false`. */
  readonly restartsInMoves?: boolean
  /** The `acquire` of each instance. Default: none. */
  readonly acquire?: Effect.Effect<void>
  /** Whether `init` sets a timer, so that a list has a snapshot before its first change. Default `false`. */
  readonly setsTimer?: boolean
}

export interface Lists {
  readonly "~lists": never
}

export type ListCluster = TestCluster.Cluster<Lists>

/** Returns the program of the nodes, the operations of a caller, and what the nodes have observed. */
export const makeLists = (
  {
    acquire,
    durable = false,
    placement = steer,
    redistribution = "passive",
    restartsInMoves,
    setsTimer,
    snapshot = "eachCall"
  }: ListOptions = {}
) => {
  const List = Process.make("List", { state: Values, protocol, snapshot: snapshot === "none" ? false : snapshot })
  const options = { processes: [List], durable, placement, redistribution } as const
  class Service extends Sworm.Service<Lists>()("Lists", options) {}
  /** The nodes on which `init` has begun, in order. */
  const inits: Array<string> = []
  const events: Array<Supervisor.SupervisorEvent> = []
  /** A test replaces `onInit` to aim a fault at the start of an instance. */
  const hooks = { onInit: (_node: string): Effect.Effect<void> => Effect.void }

  const program = (node: string) => {
    const code = {
      init: ({ timers }: Pick<Process.InitContext<unknown, unknown, typeof protocol[number]>, "timers">) =>
        Effect.suspend(() => (inits.push(node), hooks.onInit(node))).pipe(
          Effect.andThen(setsTimer === true ? timers.after("Read", "1 day") : Effect.void),
          Effect.as([])
        ),
      beginHandoff: restartsInMoves === true ? () => Effect.succeed(Handoff.restart) : undefined,
      handlers: {
        Append: ({ value }: { readonly value: number }, { state }: Self) =>
          Ref.updateAndGet(state, (values) => [...values, value]),
        Read: (_: unknown, { state }: Self) => Ref.get(state),
        Each: (_: unknown, { state }: Self) => Stream.fromIterableEffect(Ref.get(state))
      }
    }
    const implementation = acquire === undefined
      ? Service.toLayer(List, code)
      : Service.toLayer(List, () => acquire, code)
    const recordEvents = Service.use((lists) =>
      Effect.forkScoped(Stream.runForEach(lists.events, (event) => Effect.sync(() => events.push(event))))
    )
    return Layer.provideMerge(Layer.effectDiscard(recordEvents), Layer.provide(Service.layer, implementation))
  }

  /** Appends a value through a node, and returns the whole list. The first append registers the name. */
  const append = (cluster: ListCluster, node: string, name: string, value: number) =>
    cluster.client(Service, node).ensure(List, name, {}).Append({ value })

  return {
    List,
    Lists: Service,
    length: View.of(List, "length", Schema.Int, (values) => values.length),
    program,
    /** Returns a cluster without relays, for a test that cuts single links or replaces the discovery. */
    engineCluster: (options?: EngineClusterOptions) =>
      new EngineCluster<Lists, typeof Service.Service>((id) => ({ service: Service, layer: program(id) }), options),
    hooks,
    inits,
    eventsOf: (tag: Supervisor.SupervisorEvent["_tag"]) => events.filter(({ _tag }) => _tag === tag),
    append,
    appendToAll: (cluster: ListCluster, node: string, names: ReadonlyArray<string>, value: number) =>
      Effect.forEach(names, (name) => append(cluster, node, name, value), { concurrency: "unbounded" }),
    read: (cluster: ListCluster, node: string, name: string) => cluster.client(Service, node).client(List, name).Read(),
    move: (cluster: ListCluster, node: string, name: string, to: string) =>
      cluster.on(node, Handoff.Handoff.use((handoff) => handoff.move("Lists", name, to)))
  }
}

export type ListFixture = ReturnType<typeof makeLists>

/** Suspends a node now, and resumes it in the background after a while. */
export const stall = ({ world }: ListCluster, node: string, ms: number): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.suspend(() => {
    world.hold(node, true)
    return Effect.forkScoped(Effect.delay(Effect.sync(() => world.hold(node, false)), ms))
  })

/** Returns the result of an effect, and the virtual milliseconds that it took. */
export const timed = <A, E>({ world }: Pick<TestCluster.Cluster<never>, "world">, effect: Effect.Effect<A, E>) =>
  Effect.suspend(() => {
    const sinceMs = world.timeline.nowMs
    return Effect.map(effect, (result) => ({ result, tookMs: world.timeline.nowMs - sinceMs }))
  })

export const warningsOf = (cluster: ListCluster, pattern: RegExp): ReadonlyArray<string> =>
  cluster.warnings.filter((line) => pattern.test(line))
