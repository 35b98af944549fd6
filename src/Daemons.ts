/** Effects that run as long as the cluster does: once, several times, or once on each node. */
import {
  type Cause,
  Clock,
  type Duration,
  Effect,
  Fiber,
  Layer,
  Option,
  Schedule,
  Schema,
  type Scope,
  Stream
} from "effect"
import type { ErasedImplementation } from "./model/hosted/hostedSworm.ts"
import { Node } from "./Node.ts"
import * as Placement from "./Placement.ts"
import * as Process from "./Process.ts"
import { compileType } from "./process/definition/compileType.ts"
import { resolveOptions, shutdownRules } from "./process/definition/options.ts"
import { Registry } from "./Registry.ts"
import { Supervisor } from "./Supervisor.ts"
import { InvalidInput } from "./SwormError.ts"
import { warn } from "./util/log.ts"
import * as Known from "./util/options/knownOptions.ts"
import { checkedOptions } from "./util/options/checks.ts"
import { isTestClock } from "./util/time/clocks.ts"

/** The options of `Sworm.singleton`. */
export interface DaemonOptions {
  /** Selects the nodes that can run the effect. Default: rendezvous hashing over all nodes that have the layer. */
  readonly placement?: Placement.Placement | undefined
  /**
   * The delay before the effect restarts after it fails or returns. Default: 100 ms, doubling up to 10 seconds, and
   * reset after a run of more than a minute.
   */
  readonly backoff?: Schedule.Schedule<unknown> | undefined
  /**
   * How long to wait for the interrupted effect and its finalizers when an instance stops.
   *
   * After that time, Sworm logs a warning, and the next instance may start. `"brutal"` does not wait, and `"infinite"`
   * waits without a limit. Default: 5 seconds, or no limit with `size: "each node"`.
   */
  readonly shutdownTimeout?: Process.ProcessOptions["shutdownTimeout"]
}

/** Identifies one instance of a daemon. */
export interface Daemon {
  /** The number of this instance, starting at 0. With `size: "each node"`, it is always 0. */
  readonly index: number
  /** The node that runs this instance. */
  readonly node: string
}

/** The options of `Sworm.daemons`. */
export interface DaemonsOptions extends DaemonOptions {
  /**
   * The number of instances, which run on different nodes if there are enough nodes.
   *
   * `"each node"` runs one instance on every node that has the layer.
   */
  readonly size: number | "each node"
}

/**
 * How often a node checks that all daemons are registered. A daemon also waits this long before a restart once its
 * backoff schedule has run out of delays.
 */
const RETRY_INTERVAL: Duration.Input = "1 second"

const defaultBackoff: Schedule.Schedule<unknown> = Schedule.min([
  Schedule.exponential("100 millis"),
  Schedule.spaced("10 seconds")
])

const DaemonType = Process.make("Daemon", {
  args: { index: Schema.Int },
  protocol: [],
  restart: "permanent",
  restartLimit: { max: Infinity, within: "1 minute" }
})

type DaemonServices = Registry | Supervisor | Node

/**
 * Runs an effect on exactly one of the nodes that have this layer. If that node leaves or dies, another node starts the
 * effect. If the effect fails or returns, it restarts after a backoff. If the placement selects another node, the
 * effect is interrupted on the old one. The next instance waits until the effect and its finalizers have ended, within
 * the limit of `shutdownTimeout`.
 *
 * The singleton is registered under the name `0` in the sworm `singleton/<name>`.
 *
 * With the default placement, all singletons of a program therefore run on the same node. To spread them, use
 * `Sworm.daemons("janitor", { size: 1 }, () => job)`, which selects the node by the name that you give.
 *
 * A singleton and a daemon of the same name are unrelated. If you replace one with the other, both run until the last
 * node of the old program has stopped.
 *
 * @example
 * ```ts
 * import { Deferred, Effect, Layer } from "effect"
 * import { Memory, Sworm } from "@sworm/sworm"
 *
 * const program = Effect.gen(function* () {
 *   const ran = yield* Deferred.make<void>()
 *   const janitor = Sworm.singleton(
 *     "janitor",
 *     Effect.andThen(Deferred.succeed(ran, undefined), Effect.never)
 *   )
 *   yield* Layer.build(janitor)
 *   yield* Deferred.await(ran)
 *   console.log("clean")
 * })
 *
 * await Effect.runPromise(Effect.provide(Effect.scoped(program), Memory.layer))
 * // prints: clean
 * ```
 */
export const singleton = <E, R>(
  name: string,
  run: Effect.Effect<unknown, E, R>,
  options: DaemonOptions = {}
): Layer.Layer<never, never, Exclude<R, Scope.Scope> | DaemonServices> =>
  makePoolLayer(
    `singleton/${name}`,
    1,
    options.placement ?? Placement.rendezvous,
    () => run,
    checkedOptions("Sworm.singleton", Known.singleton, options, shutdownRules)
  )

/**
 * Runs several instances of an effect: either `size` instances, on different nodes if there are
 * enough, or one on every node that has this layer.
 *
 * The instances are registered in the sworm `daemons/<name>`, under the names `0` to `size - 1` or under the ids of
 * their nodes.
 *
 * @example
 * ```ts
 * import { Effect, Layer } from "effect"
 * import { Sworm } from "@sworm/sworm"
 *
 * export const Importers = Sworm.daemons(
 *   "importers",
 *   { size: 4 },
 *   ({ index }) =>
 *     Effect.forever(
 *       Effect.andThen(Effect.log(`shard ${index}`), Effect.sleep("1 minute"))
 *     )
 * )
 *
 * export const Metrics = Sworm.daemons(
 *   "metrics",
 *   { size: "each node" },
 *   ({ node }) =>
 *     Effect.forever(
 *       Effect.andThen(Effect.log(`load of ${node}`), Effect.sleep("10 seconds"))
 *     )
 * )
 *
 * export const Daemons = Layer.merge(Importers, Metrics)
 * ```
 */
export const daemons = <E, R>(
  name: string,
  options: DaemonsOptions,
  run: (daemon: Daemon) => Effect.Effect<unknown, E, R>
): Layer.Layer<never, never, Exclude<R, Scope.Scope> | DaemonServices> => {
  checkedOptions("Sworm.daemons", Known.daemons, options, shutdownRules)
  const { placement, size } = options
  const sworm = `daemons/${name}`
  if (size === "each node") return makePerNodeLayer(sworm, run, options)
  if (!Number.isSafeInteger(size) || size < 1) {
    const detail = `it can't be ${String(size)}. Give an integer of at least 1, or "each node"`
    throw new InvalidInput({ what: "option size of Sworm.daemons", detail })
  }
  const spread = Placement.spread({ of: (index) => ({ key: sworm, index: Number(index) }) }, placement)
  return makePoolLayer(sworm, size, spread, run, options)
}

/**
 * Runs `size` daemons as the processes of a dedicated sworm. Every node that has the returned layer periodically starts
 * any daemon that is not registered.
 */
const makePoolLayer = <E, R>(
  sworm: string,
  size: number,
  placement: Placement.Placement,
  run: (daemon: Daemon) => Effect.Effect<unknown, E, R>,
  { backoff = defaultBackoff, shutdownTimeout }: DaemonOptions
): Layer.Layer<never, never, Exclude<R, Scope.Scope> | DaemonServices> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const registry = yield* Registry
    const supervisor = yield* Supervisor
    const context = yield* Effect.context<Exclude<R, Scope.Scope>>()
    const implementation: ErasedImplementation = {
      init: ({ args }) => Effect.succeed(args),
      handlers: {},
      // If the daemon's effect completes, the process stops itself. The process is "permanent", so it restarts as it
      // does after a failure.
      run: (self) => {
        const index = Number(self.name)
        // A daemon whose index is out of range deletes itself. Another version of the program, with a larger `size`,
        // has registered that daemon.
        if (index >= size) return registry.unregister(sworm, self.name)
        const daemon = run({ index, node: self.node }) as Effect.Effect<unknown, unknown>
        return Effect.andThen(daemon, self.stop)
      }
    }
    const type = compileType(DaemonType, { shutdownTimeout, backoff }, implementation, context)
    yield* supervisor.host({
      id: sworm,
      types: new Map([[type.name, type]]),
      placement,
      isExclusive: true,
      redistribution: "active",
      maxChildren: Infinity,
      maxResident: Infinity,
      durable: false
    })
    const indexes = Array.from({ length: size }, (_, index) => index)
    const isMissing = (index: number) => Effect.map(registry.running!(sworm).whereis(String(index)), Option.isNone)
    const ensureDaemons = Effect.forEach(indexes, (index) =>
      Effect.flatMap(isMissing(index), (mustStart) =>
        !mustStart ? Effect.void : Effect.ignore(
          supervisor.start({ sworm, name: String(index), type: type.name, args: { index }, restart: "permanent" })
        )), { concurrency: 16, discard: true })
    // On a test clock, the next check waits until it has something to do, so that an idle day passes quickly.
    const awaitWork = !isTestClock(yield* Clock.Clock) ? Effect.void : registry.watch(sworm, "everything").pipe(
      Stream.filterEffect(() =>
        Effect.map(Effect.filter(indexes, isMissing), (missing) =>
          missing.length > 0)
      ),
      Stream.runHead
    )
    const pause = Effect.andThen(awaitWork, Effect.sleep(RETRY_INTERVAL))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(ensureDaemons, pause)))
  }))

/** A daemon that has run for longer than this starts its backoff schedule from the beginning. */
const LONG_RUN_NANOS = 60_000_000_000n

/**
 * Runs one daemon on this node, and registers the node's id as an adopted name for it. The daemon stops with its node,
 * and no other node takes it over.
 */
const makePerNodeLayer = <E, R>(
  sworm: string,
  run: (daemon: Daemon) => Effect.Effect<unknown, E, R>,
  { backoff = defaultBackoff, placement, shutdownTimeout }: DaemonOptions
): Layer.Layer<never, never, Exclude<R, Scope.Scope> | DaemonServices> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const registry = yield* Registry
    const { id, labels } = yield* Node
    if (placement?.allows?.(id, { id, labels, hash: 0, load: 0 }) === false) return
    const logAnnotations = { sworm, name: id, node: id }
    const logFailure = (cause: Cause.Cause<unknown>): Effect.Effect<void> =>
      Effect.annotateLogs(warn(`"${sworm}" failed`, cause), logAnnotations)
    const runOnce = Effect.scoped(Effect.gen(function* () {
      yield* registry.adopt(sworm, id)
      // If the daemon's adopted name is unregistered, the daemon is interrupted. The loop below then restarts the
      // daemon, and adopts the name again.
      const awaitNameLost = registry.watch(sworm, { name: id }).pipe(
        Stream.filter(({ _tag }) => _tag === "Unregistered"),
        Stream.take(1),
        Stream.runDrain
      )
      yield* Effect.catchCause(Effect.raceFirst(run({ index: 0, node: id }), awaitNameLost), logFailure)
    }))
    const loop = Effect.gen(function* () {
      while (true) {
        const waitForBackoff = yield* Schedule.toStepWithSleep(backoff)
        for (let wasLongRun = false; !wasLongRun;) {
          const startNanos = yield* Clock.monotonicTimeNanos
          // Defects are logged here as well as in `runOnce`, so that they can't end the loop. The user's `run` function
          // may throw before it returns an effect, and the daemon's finalizers may die.
          yield* Effect.catchCause(Effect.ignore(runOnce), logFailure)
          wasLongRun = (yield* Clock.monotonicTimeNanos) - startNanos > LONG_RUN_NANOS
          yield* Effect.catch(waitForBackoff(undefined), () => Effect.sleep(RETRY_INTERVAL))
        }
      }
    })
    const duration = resolveOptions({ shutdownTimeout }, { shutdownTimeout: "infinite" }).shutdownTimeoutMs
    const timeoutWarning = `"${sworm}" has not ended within ${duration} ms. To wait longer, raise its shutdownTimeout`
    const orElse = () => duration === 0 ? Effect.void : Effect.annotateLogs(warn(timeoutWarning), logAnnotations)
    const stop = (fiber: Fiber.Fiber<unknown>) => Effect.timeoutOrElse(Fiber.interrupt(fiber), { duration, orElse })
    yield* Effect.acquireRelease(Effect.forkDetach(loop), stop)
  })) as Layer.Layer<never, never, Exclude<R, Scope.Scope> | DaemonServices>
