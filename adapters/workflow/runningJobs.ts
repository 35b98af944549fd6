/**
 * Tracks the running `DurableQueue` jobs of a node's workers. A leaving node lets these jobs finish, as it does for
 * activities.
 */
import { Clock, Context, Effect, Fiber, Latch, Option, Schema } from "effect"
import type { PersistedQueue } from "effect/persistence"
import { DurableDeferred } from "effect/workflow"
import { Registry, type Sworm } from "../../mod.ts"
import { CurrentWork } from "../../src/services/extensionPoints.ts"
import type { Parent } from "./execution.ts"
import { asShutdownStep } from "./runningActivities.ts"
import { warn } from "./warn.ts"

export const DEFAULT_FINISH_MS = 20_000

/** The name prefix that Effect gives to the queues of `DurableQueue`. */
export const DURABLE_QUEUE_PREFIX = "DurableQueue/"

const decodeJob = Schema.decodeUnknownOption(Schema.Struct({ token: DurableDeferred.TokenParsed.FromString }))

/** Returns the execution that waits for an element of a `DurableQueue`. */
export const executionOf = (element: unknown): Parent | undefined =>
  Option.getOrUndefined(
    Option.map(decodeJob(element), ({ token }) => ({ workflow: token.workflowName, id: token.executionId }))
  )

/** Returns the name of the deferred that receives the result for an element of a `DurableQueue`. */
export const deferredNameOfJob = (element: unknown): string | undefined =>
  Option.getOrUndefined(decodeJob(element))?.token.deferredName

interface RunningJob {
  readonly element: unknown
  /** This latch is open while the job waits for a sworm that this node has closed, and therefore can't finish here. */
  readonly blocked: Latch.Latch
  /**
   * The deadline for the job to finish during a shutdown. The first call of `#awaitJob` for the job sets the deadline.
   */
  untilMs?: number
}

type Worker = Fiber.Fiber<unknown, unknown>

/** Tracks the `DurableQueue` jobs that this node's workers are running, so that a leaving node can wait for them. */
class RunningJobs {
  finishMs: number = DEFAULT_FINISH_MS
  readonly #jobs = new Map<Worker, RunningJob>()
  readonly #backend: Context.Context<Sworm.Backend>

  constructor(backend: Context.Context<Sworm.Backend>) {
    this.#backend = backend
  }

  /** Wraps a queue so that an interrupted worker finishes its current job first. */
  protect<A, R>(name: string, queue: PersistedQueue.PersistedQueue<A, R>): PersistedQueue.PersistedQueue<A, R> {
    const take: typeof queue.take = (work) =>
      Effect.acquireUseRelease(
        Effect.forkDetach(Effect.withFiber((worker) =>
          queue.take((element, metadata) => {
            const blocked = Latch.makeUnsafe(false)
            let waitingCalls = 0
            const countWaiting = (change: number): void =>
              void ((waitingCalls += change) > 0 ? blocked.openUnsafe() : blocked.closeUnsafe())
            this.#jobs.set(worker, { element, blocked })
            return Effect.provideService(work(element, metadata), CurrentWork, {
              isAbandoned: () => false,
              countWaiting
            })
          })
        )),
        Fiber.join,
        (worker) => Effect.ensuring(this.#stop(name, worker), Effect.sync(() => this.#jobs.delete(worker)))
      )
    return { ...queue, take }
  }

  /** Waits for the jobs of a workflow, since its executions must still be running to receive their results. */
  awaitJobsOf(workflow: string): Effect.Effect<unknown> {
    return Effect.suspend(() => {
      const workflowJobs = [...this.#jobs].filter(([, { element }]) => executionOf(element)?.workflow === workflow)
      return Effect.forEach(workflowJobs, ([worker]) => this.#awaitJob(worker), { concurrency: "unbounded" })
    })
  }

  /**
   * Waits for a worker's job. Returns `false` after a timeout, and `true` if the job has ended or can't finish on this
   * node.
   */
  #awaitJob(worker: Worker): Effect.Effect<boolean> {
    return Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
      const job = this.#jobs.get(worker)
      if (job === undefined || worker.pollUnsafe() !== undefined) return Effect.succeed(true)
      const remainingMs = Math.max(0, (job.untilMs ??= nowMs + this.finishMs) - nowMs)
      return Effect.map(
        Effect.timeoutOption(Effect.raceFirst(Fiber.await(worker), job.blocked.await), remainingMs),
        Option.isSome
      )
    })
  }

  #stop(name: string, worker: Worker): Effect.Effect<void> {
    const timeoutWarning =
      `A job of "${name}" has not finished within ${this.finishMs} ms. It is interrupted, and runs again. ` +
      "To wait longer, raise finishWithin"
    const stop = Effect.flatMap(
      this.#awaitJob(worker),
      (isInTime) => Effect.andThen(isInTime ? Effect.void : warn(timeoutWarning), Fiber.interrupt(worker))
    )
    // A worker that has already finished needs no stopping. This method also runs after each ordinary job, which must
    // not be reported as a step of the node's shutdown.
    return worker.pollUnsafe() === undefined ? asShutdownStep(this.#backend, stop) : Effect.void
  }
}

/**
 * The engine and the queues find their shared `RunningJobs` through the backend, since their layers don't depend on
 * each other. All copies of Sworm in a program share the map.
 */
const runningJobsByRegistry = (): WeakMap<object, RunningJobs> =>
  (globalThis as Record<symbol, WeakMap<object, RunningJobs>>)[Symbol.for("sworm/workflow/runningJobs")] ??=
    new WeakMap()

export const runningJobsOfBackend = (backend: Context.Context<Sworm.Backend>): RunningJobs => {
  const registry = Context.get(backend, Registry.Registry)
  const jobs = runningJobsByRegistry().get(registry) ?? new RunningJobs(backend)
  runningJobsByRegistry().set(registry, jobs)
  return jobs
}
