/**
 * The scheduler of a node's fibers on Deno.
 *
 * Effect yields with `setImmediate`. Node and Bun read their sockets between two immediates. Deno reads them when no
 * immediate is pending, or else after 61 turns (Tokio's `event_interval`), while its timers go on firing. A node that
 * works through a queue in turns of 30 ms would not read its sockets for two seconds, and be declared dead. So a busy
 * node pauses now and then.
 */
import { Clock, Context, Effect, Scheduler } from "effect"
import { sharedByCopies } from "../sharedByCopies.ts"

/**
 * The longest time for which tasks run in consecutive iterations of the event loop without a pause for I/O. A pause
 * takes a ms or two.
 */
export const MAX_BUSY_MS = 20

/** The parts of a runtime's event loop that `TaskQueue` uses. */
export interface EventLoop {
  readonly nowMs: () => number
  readonly setImmediate: (run: () => void) => unknown
  /** Runs a function after the event loop has polled for I/O. */
  readonly afterPoll: (run: () => void) => unknown
}

/** Runs tasks in the next turn of the event loop, and pauses for I/O when turns have followed each other for long. */
export class TaskQueue {
  readonly #loop: EventLoop
  readonly #tasks = new Set<() => void>()
  /** When the current sequence of busy event loop iterations began, or `undefined` while no iteration is scheduled. */
  #busySinceMs: number | undefined

  constructor(loop: EventLoop) {
    this.#loop = loop
  }

  /** Returns a function that cancels the task. */
  readonly schedule = (task: () => void): () => void => {
    this.#tasks.add(task)
    if (this.#busySinceMs === undefined) {
      this.#busySinceMs = this.#loop.nowMs()
      this.#loop.setImmediate(this.#onImmediate)
    }
    return () => void this.#tasks.delete(task)
  }

  readonly #onImmediate = (): void => {
    if (this.#tasks.size === 0) this.#busySinceMs = undefined
    else if (this.#loop.nowMs() - this.#busySinceMs! < MAX_BUSY_MS) this.#runTasks()
    else this.#loop.afterPoll(this.#resumeAfterPoll)
  }

  readonly #resumeAfterPoll = (): void => {
    this.#busySinceMs = this.#loop.nowMs()
    this.#runTasks()
  }

  #runTasks(): void {
    // The next iteration is always scheduled, so only an iteration without tasks ends the busy period. Tasks may
    // continue in microtasks, and schedule the next tasks from there.
    this.#loop.setImmediate(this.#onImmediate)
    for (const task of [...this.#tasks]) if (this.#tasks.delete(task)) task()
  }
}

const { Deno, setImmediate } = globalThis as { readonly Deno?: unknown } & Pick<EventLoop, "setImmediate">

/** All nodes of a program share one scheduler, since a pause only helps if all nodes pause together. */
const shared = /* @__PURE__ */ sharedByCopies("scheduler", (): { scheduler?: Scheduler.Scheduler } => ({}))

const isDefault = <A>(context: Context.Context<never>, reference: Context.Reference<A>): boolean =>
  Context.get(context, reference) === Context.get(Context.empty(), reference)

/** Whether a context has the runtime's clock, and not a clock that the program has provided. */
export const isInRealTime = (context: Context.Context<never>): boolean => isDefault(context, Clock.Clock)

/**
 * Returns the scheduler that replaces Effect's scheduler on Deno. The result is `undefined` on other runtimes, and if
 * the program has its own scheduler or clock, because tests in virtual time must not depend on real time.
 */
const replacementScheduler = (context: Context.Context<never>): Scheduler.Scheduler | undefined => {
  if (Deno === undefined || !isDefault(context, Scheduler.Scheduler) || !isInRealTime(context)) return undefined
  return shared().scheduler ??= new Scheduler.MixedScheduler(
    "async",
    new TaskQueue({
      nowMs: () => performance.now(),
      setImmediate: (run) => setImmediate(run),
      afterPoll: (run) => setTimeout(run, 0)
    }).schedule
  )
}

/** Adds Sworm's scheduler for Deno to the context of a process's fibers. */
export const withScheduler = (context: Context.Context<never>): Context.Context<never> => {
  const scheduler = replacementScheduler(context)
  return scheduler === undefined ? context : Context.add(context, Scheduler.Scheduler, scheduler)
}

/**
 * Runs an effect and its forks on Sworm's scheduler for Deno. It is meant for an engine, or for a long loop in a
 * caller's fiber.
 */
export const onScheduler = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.withFiber(({ context }) => {
    const scheduler = replacementScheduler(context)
    return scheduler === undefined ? effect : Effect.provideService(effect, Scheduler.Scheduler, scheduler)
  })
