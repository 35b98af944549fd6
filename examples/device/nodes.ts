/**
 * Runs several nodes in one program, on a virtual network but in real time. A `TestCluster` doesn't fit this example,
 * because its virtual time doesn't wait for the device's TCP connection.
 */
import { type Context, Effect, Exit, Layer, References, Schedule, Scope } from "effect"
import { Membership, Memory, Supervisor } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"

/** A running node that has the services `S` besides those of the backend. */
export interface RunningNode<S> {
  readonly id: string
  /** Runs an effect with the node's services, as the program on that node would. */
  readonly run: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, Exclude<R, S | Memory.Services>>
  /** Stops the node as SIGTERM does: it hands its processes over and leaves. */
  readonly leave: Effect.Effect<void>
  /** Stops the node as a power cut does: its processes are lost, and no message is sent. */
  readonly kill: Effect.Effect<void>
}

/**
 * Starts a node with the layers of the sworms that it hosts or uses. The node leaves when the scope closes. `through`
 * names a node to join. The first node has none, and forms the cluster.
 */
export const startNode = Effect.fnUntraced(function* <S>(
  id: string,
  app: Layer.Layer<S, never, Memory.Services>,
  through?: string
) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const network = yield* VirtualNetwork.VirtualNetwork
  const seeds = through === undefined ? [] : [through]
  // Each node needs a fresh layer, because layers are shared within a program.
  const context: Context.Context<S | Memory.Services> = yield* app.pipe(
    Layer.provideMerge(Memory.layerNode({ id, seeds, preset: "local", redialInterval: "200 millis" })),
    Layer.fresh,
    Layer.buildWithScope(scope)
  )
  const run: RunningNode<S>["run"] = (effect) => Effect.provideContext(effect, context)
  yield* run(Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced))
  const leave = Scope.close(scope, Exit.void)
  const node: RunningNode<S> = { id, run, leave, kill: Effect.andThen(Effect.sync(() => network.kill(id)), leave) }
  return node
})

/** Waits until a node knows this many hosts of the sworm. */
export const untilHosts = <S>(node: RunningNode<S>, sworm: { readonly key: string }, count: number) =>
  node.run(Effect.flatMap(Supervisor.Supervisor, ({ explain }) => explain(sworm.key, "any"))).pipe(
    Effect.filterOrFail(({ candidates }) => candidates.length === count),
    Effect.retry(Schedule.spaced("10 millis")),
    Effect.timeout("60 seconds"),
    Effect.orDie
  )

/** Runs a program on a network of its own, and stops its nodes at the end. The nodes log only their errors. */
export const runOnNetwork = <A, E>(
  program: Effect.Effect<A, E, Scope.Scope | VirtualNetwork.VirtualNetwork>
): Promise<A> =>
  Effect.runPromise(
    Effect.scoped(program).pipe(
      Effect.provide(VirtualNetwork.layer()),
      Effect.provideService(References.MinimumLogLevel, "Error")
    )
  )
