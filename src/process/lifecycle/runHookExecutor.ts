/**
 * The executions of `run` within one instance, for `processCode.ts`. An instance that resumes, as after a failed move
 * or a merge, executes `run` again, but never twice at the same time.
 *
 * Each execution has its own scope, which stays open when the execution ends: a `run` may fork a fiber and return, and
 * the `stop` hook may use a connection that `run` has opened. The scope closes before the next execution begins, or
 * after the `stop` hook.
 */
import { Cause, Effect, Exit, Fiber, Scope } from "effect"
import { describe } from "../../util/describe.ts"
import type { ProcessBase } from "../processBase.ts"

/**
 * The minimum time for which a new execution of `run` waits for the previous execution to finish. A short
 * `shutdownTimeout` alone would already have passed by the time a move fails and the process resumes.
 */
export const MIN_WAIT_MS = 60_000

type RunCode = Effect.Effect<unknown, unknown>
type RunFiber = Fiber.Fiber<unknown, unknown>

/** Runs code with the services of the instance. */
type ForkInInstance = (code: RunCode) => RunFiber

/** Starts and stops the `run` function of one instance, so that two executions never overlap. */
export class RunHookExecutor {
  readonly #process: ProcessBase
  readonly #fork: ForkInInstance
  /**
   * The fiber of the execution of `run` that is running or waiting for the previous execution, until it finishes or is
   * interrupted.
   */
  #activeFiber: RunFiber | undefined
  /** The last fiber that has begun to run the user's code: either `run`, or the finalizers of the scope of `run`. */
  #lastFiber: RunFiber | undefined
  /**
   * The time at which `#lastFiber` is abandoned. It is set when the next execution first waits, so further moves don't
   * extend the wait.
   */
  #deadlineMs = Infinity
  /** The scope of the most recent execution of `run`, until that scope begins to close. */
  #scope: Scope.Closeable | undefined

  constructor(process: ProcessBase, fork: ForkInInstance) {
    this.#process = process
    this.#fork = fork
  }

  get isActive(): boolean {
    return this.#activeFiber !== undefined
  }

  /** Whether `run` is neither active nor still finishing after an interruption. */
  get isOver(): boolean {
    return this.#activeFiber === undefined && this.#unendedFiber === undefined
  }

  /** Whether there is nothing to interrupt, await or finalize. */
  get isEmpty(): boolean {
    return this.isOver && (this.#scope === undefined || this.#scope.state._tag === "Empty")
  }

  /** Whether a fiber executes `run` or its finalizers, so that a move waits for that fiber. */
  isAwaited(fiber: RunFiber): boolean {
    return fiber === this.#lastFiber
  }

  get #unendedFiber(): RunFiber | undefined {
    return this.#lastFiber?.pollUnsafe() === undefined ? this.#lastFiber : undefined
  }

  get #maxWaitMs(): number {
    return Math.max(this.#process.options.shutdownTimeoutMs, MIN_WAIT_MS)
  }

  /** Starts `run`, unless it is active already. `onFailure` is called if `run` fails without having been interrupted. */
  start(run: RunCode, onFailure: (exit: Exit.Failure<unknown, unknown>) => void): void {
    if (this.#activeFiber !== undefined) return
    const begin = () => this.#trackAsLast(Effect.provideService(run, Scope.Scope, this.#scope = Scope.makeUnsafe()))
    // The fiber is recorded in its first step, since `run` may stop its process before `fork` returns.
    const fiber = this.#fork(Effect.withFiber((runFiber) => {
      this.#activeFiber = runFiber
      return Effect.flatMapEager(Effect.flatMapEager(this.#awaitPrevious(), () => this.#closePreviousScope()), begin)
    }))
    fiber.addObserver((exit) => {
      if (this.#activeFiber !== fiber) return warnOfDeadFinalizer(this.#process, exit)
      this.#activeFiber = undefined
      if (exit._tag === "Failure") onFailure(exit)
    })
  }

  /**
   * Interrupts `run`, and waits until it has finished. After `limitMs`, `run` is abandoned with a warning. By default,
   * the limit is the time at which the next execution of `run` would stop waiting.
   */
  stop(limitMs?: number): Effect.Effect<void> {
    const active = this.#activeFiber
    this.#activeFiber = undefined
    active?.interruptUnsafe()
    return this.#awaitLast(limitMs)
  }

  /** Removes and returns the scope of the most recent execution of `run`. The caller must close the scope. */
  takeScope(): Scope.Closeable | undefined {
    const scope = this.#scope
    this.#scope = undefined
    return scope
  }

  #trackAsLast(code: RunCode): RunCode {
    return Effect.withFiber((fiber) => {
      this.#lastFiber = fiber
      this.#deadlineMs = Infinity
      return code
    })
  }

  /**
   * Closes the scope of the previous execution of `run`. That happens on a separate fiber, so that the finalizers
   * continue if the next execution is interrupted while it waits.
   */
  #closePreviousScope(): Effect.Effect<void> {
    const scope = this.takeScope()
    if (scope === undefined) return Exit.void
    this.#fork(this.#trackAsLast(closeScopeOf(this.#process, scope, Exit.void)))
    return this.#awaitPrevious()
  }

  #awaitPrevious(): Effect.Effect<void> {
    this.#deadlineMs = Math.min(this.#deadlineMs, this.#process.nowMs() + this.#maxWaitMs)
    return this.#awaitLast()
  }

  #awaitLast(limitMs?: number): Effect.Effect<void> {
    const fiber = this.#unendedFiber
    if (fiber === undefined) return Exit.void
    const ended = Effect.asVoid(Fiber.await(fiber))
    const duration = limitMs ?? Math.max(0, this.#deadlineMs - this.#process.nowMs())
    const abandon = Effect.sync(() => {
      if (this.#lastFiber === fiber) this.#lastFiber = undefined
      warnOfOverdue(this.#process, "The previous run", limitMs ?? this.#maxWaitMs)
    })
    return duration === Infinity ? ended : Effect.timeoutOrElse(ended, { duration, orElse: () => abandon })
  }
}

/** Logs the defect with which a scope has closed or an interrupted `run` has ended, since no caller receives it. */
const warnOfDeadFinalizer = (process: ProcessBase, exit: Exit.Exit<unknown, unknown>): void => {
  if (exit._tag === "Success" || !Cause.hasDies(exit.cause)) return
  const { name, sworm } = process
  const text = `A finalizer of "${name}" of "${sworm}" has died, so its resource may not be released`
  process.warn(`${text}: ${describe(exit)}`, `finalizer ${sworm}`)
}

/** Closes a scope of a process, and logs a finalizer that dies. */
export const closeScopeOf = (
  process: ProcessBase,
  scope: Scope.Closeable,
  exit: Exit.Exit<unknown, unknown>
): Effect.Effect<void> =>
  Effect.map(Effect.exit(Scope.close(scope, exit)), (closed) => warnOfDeadFinalizer(process, closed))

/** Logs that Sworm no longer waits for code of a process. A limit of 0 is `"brutal"`, which asks for no wait. */
export const warnOfOverdue = (process: ProcessBase, what: string, limitMs: number): void => {
  if (limitMs === 0) return
  const { name, sworm } = process
  const text =
    `${what} of "${name}" of "${sworm}" has not ended within ${limitMs} ms, and may overlap with the next start`
  process.warn(`${text}. To wait longer, raise the shutdownTimeout of the process`, `overdue ${sworm}`)
}
