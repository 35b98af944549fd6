/**
 * A durable engine for the workflows of effect/workflow. Each execution is a durable process, so the backend needs a
 * store.
 *
 * @example
 * ```ts
 * import { Effect, Layer, Schema } from "effect"
 * import { Activity, Workflow } from "effect/workflow"
 * import { Memory, SnapshotStore } from "@sworm/sworm"
 * import * as Workflows from "@sworm/sworm/workflow"
 *
 * const Greet = Workflow.make("Greet", {
 *   payload: { name: Schema.String },
 *   success: Schema.String,
 *   idempotencyKey: ({ name }) => name
 * })
 * const GreetLive = Greet.toLayer(({ name }) =>
 *   Activity.make({
 *     name: "Compose",
 *     success: Schema.String,
 *     execute: Effect.succeed(`Hello, ${name}`)
 *   })
 * )
 *
 * const Backend = Memory.layer.pipe(
 *   Layer.provide(SnapshotStore.layerMemory)
 * )
 * const App = GreetLive.pipe(
 *   Layer.provideMerge(Workflows.layer()),
 *   Layer.provide(Backend)
 * )
 *
 * console.log(
 *   await Effect.runPromise(Effect.provide(Greet.execute({ name: "Ada" }), App))
 * )
 * // prints: Hello, Ada
 * ```
 *
 * @module workflow
 */
import { Context, Duration, Effect, Layer, Option } from "effect"
import { PersistedQueue } from "effect/persistence"
import { WorkflowEngine } from "effect/workflow"
import { type Placement, type Sworm, SwormError } from "../../mod.ts"
import { checkedOptions, rejectCalendarUnits } from "../../src/services/extensionPoints.ts"
import { type HostSettings, makeEngine } from "./engine.ts"
import { Executions, makeExecutions } from "./Executions.ts"
import { Retrier } from "./retry.ts"
import { layerItems, Queues, type QueueSworm } from "./queueItem.ts"
import { makeQueueStore } from "./queueStore.ts"
import { makeClients } from "./workflowSworms.ts"

export { ActivityConcurrency, ShowsKey } from "./annotations.ts"
export type { ExecutionStatus } from "./execution.ts"
export {
  type ExecutionDetails,
  type ExecutionEntry,
  type ExecutionQuery,
  Executions,
  type FinishedStep,
  type PendingStep
} from "./Executions.ts"
import { Messenger } from "./messenger.ts"
import { DEFAULT_FINISH_MS, DURABLE_QUEUE_PREFIX, runningJobsOfBackend } from "./runningJobs.ts"

/** The options of `Workflows.layer`. */
export interface WorkflowOptions {
  /**
   * How long a finished execution is kept: at least one minute, or forever with `Infinity`.
   *
   * After this time, `execute` with the same key starts a new execution. Default 7 days.
   */
  readonly keepFor?: Duration.Input | undefined
  /**
   * How long a leaving node waits for its running activities and jobs. An activity or job that takes longer is executed
   * again. Default 20 seconds.
   */
  readonly finishWithin?: Duration.Input | undefined
  /** Decides where executions run, among the nodes that have their workflow. Default `Placement.rendezvous`. */
  readonly placement?: Placement.Placement | undefined
}

/** The services that `layer` and `layerClient` provide. */
export type WorkflowServices = WorkflowEngine.WorkflowEngine | Executions

/** The services that `layerQueues` and `layerQueuesClient` provide. */
export type QueueServices = PersistedQueue.PersistedQueueFactory | PersistedQueue.PersistedQueueStore

/**
 * The minimum of `keepFor`. A caller that waits for an execution polls again after at most 30 seconds, and must still
 * find the result then.
 */
const MIN_RETENTION_MS = 60_000

const millisOf = (option: string, duration: Duration.Input, minMs: number): Effect.Effect<number> =>
  Effect.suspend(() => {
    rejectCalendarUnits(option, duration)
    const millis = Option.match(Duration.fromInput(duration), { onNone: () => NaN, onSome: Duration.toMillis })
    if (millis >= minMs && !Number.isNaN(duration)) return Effect.succeed(millis)
    const detail = `${String(duration)}: give a duration of at least ${minMs / 1000} seconds, such as "5 minutes"`
    return Effect.die(new SwormError.InvalidInput({ what: option, detail }))
  })

const makeEngineLayer = (
  settings: Effect.Effect<HostSettings | undefined>
): Layer.Layer<WorkflowServices, never, Sworm.Backend> =>
  Layer.effectContext(Effect.gen(function* () {
    const clients = makeClients(yield* Effect.context<Sworm.Backend>())
    const engine = yield* makeEngine(clients, yield* settings)
    return Context.add(Context.make(WorkflowEngine.WorkflowEngine, engine), Executions, makeExecutions(clients))
  }))

/**
 * Provides a workflow engine. Provide it to the layers of the workflows that this node should run. The engine can also
 * start and signal workflows that run on other nodes.
 */
export const layer = (
  { finishWithin = DEFAULT_FINISH_MS, keepFor = "7 days", placement, ...others }: WorkflowOptions = {}
): Layer.Layer<WorkflowServices, never, Sworm.Backend> => {
  checkedOptions("Workflows.layer", { finishWithin: {}, keepFor: {}, placement: {} }, others)
  return makeEngineLayer(Effect.all({
    retentionMs: millisOf("keepFor", keepFor, MIN_RETENTION_MS),
    finishMs: millisOf("finishWithin", finishWithin, 0),
    placement: Effect.succeed(placement)
  }))
}

/**
 * Provides a workflow engine that starts, signals, polls and lists executions, but does not run any. The node's backend
 * needs no store.
 */
export const layerClient: Layer.Layer<WorkflowServices, never, Sworm.Backend> = makeEngineLayer(Effect.undefined)

const makeFactory = Effect.gen(function* () {
  const { make } = yield* PersistedQueue.makeFactory
  const jobs = runningJobsOfBackend(yield* Effect.context<Sworm.Backend>())
  return PersistedQueue.PersistedQueueFactory.of({
    make: (options) =>
      Effect.map(
        make(options),
        (queue) => options.name.startsWith(DURABLE_QUEUE_PREFIX) ? jobs.protect(options.name, queue) : queue
      )
  })
})

const makeQueuesLayer = (
  sworm: (retrier: Retrier) => Layer.Layer<QueueSworm, never, Sworm.Backend>
): Layer.Layer<QueueServices, never, Sworm.Backend> =>
  Layer.unwrap(
    Effect.map(Retrier.make, (retrier) =>
      Layer.effect(PersistedQueue.PersistedQueueFactory)(makeFactory).pipe(
        Layer.provideMerge(Layer.effect(PersistedQueue.PersistedQueueStore)(makeQueueStore(retrier))),
        Layer.provide(sworm(retrier))
      ))
  )

/**
 * Provides the queues for `DurableQueue` and `PersistedQueue`, kept in the backend's store. This node hosts a share of
 * the queued items.
 */
export const layerQueues: Layer.Layer<QueueServices, never, Sworm.Backend> = makeQueuesLayer((retrier) =>
  Layer.unwrap(Effect.map(
    Effect.context<Sworm.Backend>(),
    (backend) => Layer.provide(Queues.layer, layerItems(retrier, new Messenger(makeClients(backend), retrier)))
  ))
)

/**
 * Provides the queue services on a node that produces or consumes items but hosts none. Unlike with `layerQueues`, the
 * node's backend needs no store.
 */
export const layerQueuesClient: Layer.Layer<QueueServices, never, Sworm.Backend> = makeQueuesLayer(() =>
  Queues.layerClient
)
