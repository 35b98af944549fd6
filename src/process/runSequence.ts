/**
 * The executions of `run` within one instance, for `processCode.ts`. An instance that resumes, as after a failed move
 * or a merge, executes `run` again, but never twice at the same time.
 *
 * Each execution has its own scope, which stays open when the execution ends: a `run` may fork a fiber and return, and
 * the `stop` hook may use a connection that `run` has opened. The scope closes before the next execution begins, or
 * after the `stop` hook.
 */
import { Effect, Exit, Fiber, Scope } from "effect"
import type { ProcessBasics } from "./basics.ts"

/**
 * The minimum time for which an execution waits for the previous execution. A short `shutdownTimeout` alone would have
 * passed before a move fails and the process resumes.
 */
export const MIN_WAIT_MS = 60_000

type RunCode = Effect.Effect<unknown, unknown>
type RunFiber = Fiber.Fiber<unknown, unknown>

/** Runs code with the services of the instance. */
type ForkInInstance = (code: RunCode) => RunFiber

export class RunSequence {
  readonly #process: ProcessBasics
  readonly #fork: ForkInInstance
  /** The execution that runs or waits for its turn, until it ends or is interrupted. */
  #activeFiber: RunFiber | undefined
  /** The last fiber that has begun to run the user's code: an execution, or the finalizers of its scope. */
  #lastFiber: RunFiber | undefined
  /**
   * The time at which `#lastFiber` is abandoned. It is set when the next execution first waits, so further moves don't
   * extend the wait.
   */
  #deadlineMs = Infinity
  /** The scope of the last execution that has begun, until it begins to close. */
  #scope: Scope.Closeable | undefined

  constructor(process: ProcessBasics, fork: ForkInInstance) {
    this.#process = process
    this.#fork = fork
  }

  get isActive(): boolean {
    return this.#activeFiber !== undefined
  }

  /** Whether no execution is active or still ending. */
  get isOver(): boolean {
    return this.#activeFiber === undefined && this.#unendedFiber === undefined
  }

  /** Whether there is nothing to interrupt, await or finalize. */
  get isEmpty(): boolean {
    return this.isOver && (this.#scope === undefined || this.#scope.state._tag === "Empty")
  }

  /** Whether a fiber runs an execution or closes its scope, so that a move waits for that fiber. */
  isAwaited(fiber: RunFiber): boolean {
    return fiber === this.#lastFiber
  }

  get #unendedFiber(): RunFiber | undefined {
    return this.#lastFiber?.pollUnsafe() === undefined ? this.#lastFiber : undefined
  }

  get #maxWaitMs(): number {
    return Math.max(this.#process.options.shutdownTimeoutMs, MIN_WAIT_MS)
  }

  /** Starts an execution, unless one is active. `onFailure` is called if it fails without having been interrupted. */
  start(run: RunCode, onFailure: (exit: Exit.Failure<unknown, unknown>) => void): void {
    if (this.#activeFiber !== undefined) return
    const begin = () => this.#trackAsLast(Effect.provideService(run, Scope.Scope, this.#scope = Scope.makeUnsafe()))
    // The fiber is recorded in its first step, since `run` may stop its process before `fork` returns.
    const fiber = this.#fork(Effect.withFiber((runFiber) => {
      this.#activeFiber = runFiber
      return Effect.flatMapEager(Effect.flatMapEager(this.#awaitPrevious(), () => this.#closePreviousScope()), begin)
    }))
    fiber.addObserver((exit) => {
      if (this.#activeFiber !== fiber) return
      this.#activeFiber = undefined
      if (exit._tag === "Failure") onFailure(exit)
    })
  }

  /**
   * Interrupts the active execution, and waits until the user's code has ended. After `limitMs`, or by default when the
   * next execution would stop waiting, that code is abandoned with a warning.
   */
  stop(limitMs?: number): Effect.Effect<void> {
    const active = this.#activeFiber
    this.#activeFiber = undefined
    active?.interruptUnsafe()
    return this.#awaitLast(limitMs)
  }

  /** Takes the scope of the last execution, which the caller must close. */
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
   * Closes the scope on a fiber of its own, so that the finalizers continue if the waiting execution is interrupted.
   */
  #closePreviousScope(): Effect.Effect<void> {
    const scope = this.takeScope()
    if (scope === undefined) return Exit.void
    this.#fork(this.#trackAsLast(Scope.close(scope, Exit.void)))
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

/** Logs that Sworm no longer waits for code of a process. A limit of 0 is `"brutal"`, which asks for no wait. */
export const warnOfOverdue = (process: ProcessBasics, what: string, limitMs: number): void => {
  if (limitMs === 0) return
  const { name, sworm } = process
  const text =
    `${what} of "${name}" of "${sworm}" has not ended within ${limitMs} ms, and may overlap with the next start`
  process.warn(`${text}. To wait longer, raise the shutdownTimeout of the process`, `overdue ${sworm}`)
}
