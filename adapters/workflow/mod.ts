/**
 * A durable engine for the workflows of effect/workflow. Each execution is a durable process, so the backend needs a
 * store.
 *
 * docs/workflows.md is the guide. The following rules concern the members of Effect's own modules.
 *
 * **Activities.** In a healthy cluster, Sworm interrupts a running activity in only three cases: the activity loses a
 * race, a sibling in `Effect.all` fails, or you call `interruptUnsafe`. A signal, a clock or a job's result for another
 * branch doesn't disturb the activity. An execution that is interrupted during its last activity still succeeds.
 *
 * **Compensations.**
 *
 * - An activity that ran to completion is compensated if the execution fails. If a sibling branch fails while the
 *   activity's result is being stored, the activity's branch still receives the result, and is interrupted at its next
 *   step or wait. The same applies to a timeout, `Effect.race` and `interruptUnsafe`.
 * - An activity whose node dies before storing the result is not compensated if a sibling's failure has already been
 *   stored. If the node is lost while an activity finishes after `interrupt`, the activity runs again before its
 *   compensation does.
 * - `interrupt` propagates to all descendants, except `detached` children and children that a compensation starts.
 * - Once a compensation has started, the execution can't succeed, even if you deploy different code.
 * - A compensation can wait for a clock, a deferred, a queue or a child. During that wait, the execution keeps the
 *   status `Running` and stays in memory.
 * - Effect discards a compensation that was registered inside an activity once that activity has finished. A replay
 *   skips a compensation that was registered inside `raceAll`.
 *
 * **Races.** An `Effect.timeout` that has expired stays expired in a replay. If one concurrent branch fails while
 * others are still waiting, the execution stays in memory.
 *
 * **Replays.** Storing a step has a constant cost, and replaying finished steps sends no messages to children or
 * queues. An execution replays each time it wakes, unless it is large and still in memory. An execution with at least
 * 50 children, jobs or clocks, or 100 other steps, is *large*. It stays in memory for between 13 seconds and 5 minutes
 * after each result, depending on its size, and a crash meanwhile loses nothing. A large execution still replays for
 * every result in these cases:
 *
 * - It waits within a finalizer, which then runs at each suspension. Examples are `Effect.ensuring`, `Effect.onError`,
 *   `Effect.scoped`, `Effect.acquireRelease` and a semaphore's permit. Compensations, `Workflow.addFinalizer`, spans
 *   and provided services don't count. Nor does the `finally` block of a generator over which `Effect.forEach` loops.
 * - It waits inside an activity or `DurableDeferred.into`.
 * - It also waits for something that is not a step, such as `Effect.timeout`, a promise or a semaphore.
 *
 * **Nodes.** Each workflow is a sworm, such as `workflow/Order`, and each execution is a process that is named by its
 * id, so `sworm explain ID` shows where an execution runs. Executions are not rebalanced when a node joins. Effect's
 * `ClusterSchema.WithTransaction` and shard groups have no effect.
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
 *
 * A payload and a result can each be up to 512 KiB of JSON. An execution can have up to 100,000 steps, with a total
 * size of 64 MiB. If you pass a larger value from outside a workflow, your effect dies with `InvalidInput`. If a
 * workflow exceeds a limit itself, the execution gets stuck.
 *
 * If no node implements a workflow, its calls wait and log `no node that hosts "workflow/Order"`. On a node with the
 * database, `poll`, `resume` and `interrupt` return immediately if the execution doesn't exist.
 *
 * Unlike a shutdown, `sworm drain` and `sworm move` don't wait for running activities.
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
 *
 * An item can be up to 512 KiB of JSON. An attempt of a job also counts as failed if its result exceeds that size, or
 * if the worker can't decode the job, which can happen during a deploy.
 *
 * Each node holds up to 100,000 waiting jobs in memory, with a total size of up to 128 MiB. Beyond either limit, an
 * offer fails with `The queues are full`. A workflow logs the problem and waits instead of failing.
 */
export const layerQueues: Layer.Layer<QueueServices, never, Sworm.Backend> = makeQueuesLayer((retrier) =>
  Layer.unwrap(Effect.map(
    Effect.context<Sworm.Backend>(),
    (backend) => Layer.provide(Queues.layer, layerItems(retrier, new Messenger(makeClients(backend), retrier)))
  ))
)

/**
 * Provides the queue services on a node that produces or consumes items but hosts none. Unlike with `layerQueues`, the
 * node's backend needs no store. At least one node in the cluster must have `layerQueues`.
 */
export const layerQueuesClient: Layer.Layer<QueueServices, never, Sworm.Backend> = makeQueuesLayer(() =>
  Queues.layerClient
)
