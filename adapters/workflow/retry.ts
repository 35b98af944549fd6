/**
 * Retries calls until they succeed. The functions of a `WorkflowEngine` can't fail, and a defect would become the
 * result of the calling workflow and start its compensations.
 */
import { Clock, Context, Effect, Fiber, Random, type Scope } from "effect"
import { SwormError } from "../../mod.ts"
import { warn } from "./warn.ts"

const FIRST_PAUSE_MS = 10
const MAX_PAUSE_MS = 1000
/**
 * The minimum pause before a retry grows by this much for each other call that is pausing, so that a node makes at most
 * about 500 retries per second.
 */
const PAUSE_PER_CALL_MS = 2
/**
 * How long a call must fail before a warning is logged. This is also the minimum interval between a node's warnings.
 */
const WARN_MS = 10_000

/** The error of a call that can be retried. */
export interface RetryableFailure {
  readonly message: string
}

/** The parts of a workflow's current pass that decide whether the calls of that workflow are retried. */
export interface CallingPass {
  readonly isAbandoned: boolean
  readonly isStopping: boolean
  /** Stops the workflow's body without a result, and leaves the execution `Stuck` until it is resumed. */
  stopAsStuck(reason: string): Effect.Effect<never>
}

export const CurrentPass: Context.Reference<CallingPass | undefined> = Context.Reference("sworm/workflow/CurrentPass", {
  defaultValue: (): CallingPass | undefined => undefined
})

/**
 * Rejects an invalid payload or result. Inside a workflow, the execution becomes `Stuck`, so that it can continue after
 * a fix is deployed. Any other caller dies with `InvalidInput`.
 */
export const rejectValue = (what: string, detail: string): Effect.Effect<never> =>
  Effect.flatMap(
    CurrentPass,
    (pass) =>
      pass?.stopAsStuck(`${what} ${detail}`) ??
        Effect.die(new SwormError.InvalidInput({ what, detail: `it ${detail}` }))
  )

/** Returns `absent` if a call fails because its process is not registered. */
export const orElseIfNotRegistered = <A, E, B>(call: Effect.Effect<A, E>, absent: B): Effect.Effect<A | B, E> =>
  Effect.catchIf(
    call,
    (error) => error instanceof SwormError.CallError && error.code === "NotRegistered",
    () => Effect.succeed(absent)
  )

/** Retries the calls of one node with exponential backoff. */
export class Retrier {
  readonly #calls = new Set<Fiber.Fiber<unknown>>()
  #isClosed = false
  #lastWarningMs = -Infinity
  #pausingCount = 0

  /** Creates a retrier. Its calls are interrupted when the scope closes. */
  static readonly make: Effect.Effect<Retrier, never, Scope.Scope> = Effect.acquireRelease(
    Effect.sync(() => new Retrier()),
    (retrier) =>
      Effect.sync(() => {
        retrier.#isClosed = true
        for (const fiber of [...retrier.#calls]) fiber.interruptUnsafe()
      })
  )

  /**
   * Retries a call until it succeeds. This method is for code that runs in a process, and is therefore interrupted when
   * that process stops. `describe` names the call in warnings.
   */
  retryInProcess<A, R>(
    describe: () => string,
    call: Effect.Effect<A, RetryableFailure, R>
  ): Effect.Effect<A, never, R> {
    const attempt = (
      pass: CallingPass | undefined,
      failureCount: number,
      sinceMs?: number
    ): Effect.Effect<A, never, R> =>
      this.#isClosed || pass?.isAbandoned === true ? Effect.interrupt : Effect.catch(call, (error) => {
        if (error instanceof SwormError.InvalidInput) return rejectValue(describe(), `is refused: ${error.detail}`)
        return Effect.gen({ self: this }, function* () {
          const nowMs = yield* Clock.currentTimeMillis
          if (nowMs - Math.max(sinceMs ?? nowMs, this.#lastWarningMs) >= WARN_MS) {
            this.#lastWarningMs = nowMs
            yield* warn(`The ${describe()} waits, and is tried again: ${error.message}`)
          }
          yield* this.#pause(failureCount, 0.5 + (yield* Random.next))
          return sinceMs ?? nowMs
        }).pipe(Effect.flatMap((firstMs) => attempt(pass, failureCount + 1, firstMs)))
      })
    return Effect.flatMap(CurrentPass, (pass) => attempt(pass, 0))
  }

  #pause(failureCount: number, jitter: number): Effect.Effect<void> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#pausingCount++),
      (otherPausingCalls) =>
        Effect.sleep(
          Math.max(Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** failureCount), otherPausingCalls * PAUSE_PER_CALL_MS) *
            jitter
        ),
      () => Effect.sync(() => this.#pausingCount--)
    )
  }

  /**
   * Retries a call until it succeeds, and interrupts the call when the node shuts down, so that the call doesn't wait
   * for its timeout. This method also works outside a process.
   */
  retry<A>(describe: () => string, call: Effect.Effect<A, RetryableFailure>): Effect.Effect<A> {
    return Effect.flatMap(
      Effect.forkChild(this.retryInProcess(describe, call), { startImmediately: true }),
      (fiber) => {
        this.#calls.add(fiber)
        fiber.addObserver(() => this.#calls.delete(fiber))
        return Effect.onInterrupt(Fiber.join(fiber), () => Fiber.interrupt(fiber))
      }
    )
  }
}
