/** The jobs of `DurableQueue` that the workers of a node have begun. A node that leaves lets them finish, as activities. */
import { Clock, Context, Effect, Fiber, Latch, Option, Schema } from "effect"
import type { PersistedQueue } from "effect/persistence"
import { DurableDeferred } from "effect/workflow"
import { Handoff, Registry, type Sworm } from "../../mod.ts"
import type { Parent } from "./execution.ts"
import { finishing } from "./leaving.ts"
import { warn } from "./warn.ts"

export const DEFAULT_FINISH_MS = 20_000

/** The beginning of the names that effect gives to the queues of `DurableQueue`. */
export const DURABLE_QUEUE = "DurableQueue/"

const decodeJob = Schema.decodeUnknownOption(Schema.Struct({ token: DurableDeferred.TokenParsed.FromString }))

/** The execution that waits for an element of a `DurableQueue`. */
export const executionOf = (element: unknown): Parent | undefined =>
  Option.getOrUndefined(
    Option.map(decodeJob(element), ({ token }) => ({ workflow: token.workflowName, id: token.executionId }))
  )

interface RunningJob {
  readonly element: unknown
  /** Open while the job waits for a sworm that this node has closed, and so can't finish here. */
  readonly blocked: Latch.Latch
  /** Set by the first wait for it. */
  untilMs?: number
}

type Worker = Fiber.Fiber<unknown, unknown>

class RunningJobs {
  finishMs: number = DEFAULT_FINISH_MS
  readonly #jobs = new Map<Worker, RunningJob>()
  readonly #backend: Context.Context<Sworm.Backend>

  constructor(backend: Context.Context<Sworm.Backend>) {
    this.#backend = backend
  }

  /** Makes a worker that is interrupted finish its job first. */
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
            return Effect.provideService(work(element, metadata), Handoff.CurrentWork, {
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

  /** Waits for the jobs of a workflow, whose executions have to take their results. */
  finishOf(workflow: string): Effect.Effect<unknown> {
    return Effect.suspend(() => {
      const own = [...this.#jobs].filter(([, { element }]) => executionOf(element)?.workflow === workflow)
      return Effect.forEach(own, ([worker]) => this.#finish(worker), { concurrency: "unbounded" })
    })
  }

  /** Returns whether the worker has no job any more that could finish. */
  #finish(worker: Worker): Effect.Effect<boolean> {
    return Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
      const job = this.#jobs.get(worker)
      if (job === undefined || worker.pollUnsafe() !== undefined) return Effect.succeed(true)
      const leftMs = Math.max(0, (job.untilMs ??= nowMs + this.finishMs) - nowMs)
      return Effect.map(
        Effect.timeoutOption(Effect.raceFirst(Fiber.await(worker), job.blocked.await), leftMs),
        Option.isSome
      )
    })
  }

  #stop(name: string, worker: Worker): Effect.Effect<void> {
    const late = `A job of "${name}" has not finished within ${this.finishMs} ms. It is interrupted, and runs again. ` +
      "To wait longer, raise finishWithin"
    const stop = Effect.flatMap(
      this.#finish(worker),
      (isFree) => Effect.andThen(isFree ? Effect.void : warn(late), Fiber.interrupt(worker))
    )
    // A worker also gets here after each job, which is no step of a shutdown.
    return worker.pollUnsafe() === undefined ? finishing(this.#backend, stop) : Effect.void
  }
}

/** By backend: the layers of the engine and of the queues don't depend on each other. */
const byBackend = new WeakMap<object, RunningJobs>()

export const jobsOn = (backend: Context.Context<Sworm.Backend>): RunningJobs => {
  const registry = Context.get(backend, Registry.Registry)
  const jobs = byBackend.get(registry) ?? new RunningJobs(backend)
  byBackend.set(registry, jobs)
  return jobs
}
