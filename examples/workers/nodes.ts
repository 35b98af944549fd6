/**
 * Several nodes of one cluster in one program, so that this example and others run with one command. On real machines
 * each node is a program of its own, as in examples/flights/node.ts.
 */
import { Console, type Context, Effect, Exit, Layer, References, Scope } from "effect"
import { Membership, type Memory, Supervisor } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { Backend } from "./backends.ts"
import type { Faults } from "./faults.ts"

/** A running node that has the services `S` besides those of the backend. */
export interface RunningNode<S> extends Pick<Faults, "cutOffFrom" | "heal"> {
  readonly id: string
  /** Runs an effect with the node's services, as the program on that node would. */
  readonly run: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, Exclude<R, S | Memory.Services>>
  /** Stops the node as SIGTERM does: it hands its processes over and leaves. */
  readonly leave: Effect.Effect<void>
  /** Stops the node as a power cut does: its processes are lost, and no message is sent. */
  readonly kill: Effect.Effect<void>
}

/**
 * Starts a node with an application: the layers of the sworms that it hosts or uses. It leaves with the scope at the
 * latest. `through` names a node to join; the first node has none and forms the cluster.
 */
export const startNode = Effect.fnUntraced(function* <S>(
  id: string,
  app: Layer.Layer<S, never, Memory.Services>,
  through?: string
) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const backend = yield* Backend
  const { faults, layer } = yield* Scope.provide(backend.node(id, through === undefined ? [] : [through]), scope)
  // each log line names its node; a killed node logs nothing, although its code still runs in this program
  const console = yield* Console.Console
  let isAlive = true
  const voice: Console.Console = Object.assign(Object.create(console), {
    log: (...words: ReadonlyArray<unknown>) => isAlive && console.log(`  [${id}]`, ...words)
  })
  // a fresh layer for each node, since layers are shared within a program
  const context: Context.Context<S | Memory.Services> = yield* app.pipe(
    Layer.provideMerge(layer),
    Layer.provide(Layer.succeed(Console.Console)(voice)),
    Layer.fresh,
    Layer.buildWithScope(scope)
  )
  const run: RunningNode<S>["run"] = (effect) => Effect.provideContext(effect, context)
  yield* run(Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced))
  const leave = Scope.close(scope, Exit.void)
  const kill = Effect.suspend(() => {
    isAlive = false
    return Effect.andThen(faults.unplug, leave)
  })
  const node: RunningNode<S> = { id, run, leave, kill, cutOffFrom: faults.cutOffFrom, heal: faults.heal }
  return node
})

/** Waits until a condition holds. Failures during a change are ignored, and the check is repeated. */
export const until = <E, R>(what: string, condition: Effect.Effect<boolean, E, R>): Effect.Effect<void, never, R> =>
  Effect.gen(function* () {
    while (!(yield* Effect.orElseSucceed(condition, () => false))) yield* Effect.sleep("10 millis")
  }).pipe(Effect.timeoutOrElse({ duration: "60 seconds", orElse: () => Effect.die(new Error(`never: ${what}`)) }))

/** Waits until a node knows this many hosts of the sworm. */
export const untilHosts = <S>(node: RunningNode<S>, sworm: { readonly key: string }, count: number) =>
  until(
    `${node.id} knows ${count} nodes that host ${sworm.key}`,
    node.run(Effect.map(
      Effect.flatMap(Supervisor.Supervisor, ({ explain }) => explain(sworm.key, "any")),
      ({ candidates }) => candidates.length === count
    ))
  )

/**
 * Runs an example on its own network, and stops its nodes at the end. Their logs are hidden, for instance that a stopped
 * neighbour can't be reached.
 */
export const tell = <A, E>(story: Effect.Effect<A, E, Scope.Scope | VirtualNetwork.VirtualNetwork>): Promise<A> =>
  Effect.runPromise(
    Effect.scoped(story).pipe(
      Effect.provide(VirtualNetwork.layer()),
      Effect.provideService(References.MinimumLogLevel, "Error")
    )
  )
