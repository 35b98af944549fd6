/**
 * Retries calls until they succeed. The functions of a `WorkflowEngine` can't fail, and a defect would become the
 * result of the calling workflow and start its compensations.
 */
import { Clock, Context, Effect, Fiber, Random, type Scope } from "effect"
import { SwormError } from "../../mod.ts"
import { warn } from "./warn.ts"

const FIRST_PAUSE_MS = 10
const MAX_PAUSE_MS = 1000
/** The pause grows with the number of pausing calls, so that a node makes about 500 retries per second. */
const PAUSE_PER_CALL_MS = 2
/**
 * How long a call must fail before a warning is logged. This is also the minimum interval between a node's warnings.
 */
const WARN_MS = 10_000

/** The error of a call that can be retried. */
export interface RetryableFailure {
  readonly message: string
}

/** The parts of a fiber's pass that decide whether its calls are retried. */
export interface CallingPass {
  readonly isAbandoned: boolean
  readonly isStopping: boolean
  /** Ends the pass without a result, until the execution is resumed. */
  stopAsStuck(reason: string): Effect.Effect<never>
}

export const CurrentPass: Context.Reference<CallingPass | undefined> = Context.Reference("sworm/workflow/CurrentPass", {
  defaultValue: (): CallingPass | undefined => undefined
})

/** Rejects an invalid value. A workflow gets stuck, so that a fixed release can continue it. Any other caller dies. */
export const rejectValue = (what: string, detail: string): Effect.Effect<never> =>
  Effect.flatMap(
    CurrentPass,
    (pass) =>
      pass?.stopAsStuck(`${what} ${detail}`) ??
        Effect.die(new SwormError.InvalidInput({ what, detail: `it ${detail}` }))
  )

/** Returns `absent` if a call fails because its process is not registered. */
export const orAbsent = <A, E, B>(call: Effect.Effect<A, E>, absent: B): Effect.Effect<A | B, E> =>
  Effect.catchIf(
    call,
    (error) => error instanceof SwormError.CallError && error.reason === "NotRegistered",
    () => Effect.succeed(absent)
  )

/**
 * The message of `StoreUnavailable` blames the store even if no node runs the workflow, so its detail is used instead.
 */
const causeOf = (error: RetryableFailure): string =>
  error instanceof SwormError.StoreUnavailable ? error.detail : error.message

/** Retries the calls of one node with exponential backoff. */
export class Retrier {
  readonly #calls = new Set<Fiber.Fiber<unknown>>()
  #isClosed = false
  #warnedMs = -Infinity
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
   * Retries a call from the code of a process, which is interrupted with that process. `describe` names the call in
   * warnings.
   */
  retryInProcess<A, R>(
    describe: () => string,
    call: Effect.Effect<A, RetryableFailure, R>
  ): Effect.Effect<A, never, R> {
    const attempt = (pass: CallingPass | undefined, failures: number, sinceMs?: number): Effect.Effect<A, never, R> =>
      this.#isClosed || pass?.isAbandoned === true ? Effect.interrupt : Effect.catch(call, (error) => {
        if (error instanceof SwormError.InvalidInput) return rejectValue(describe(), `is refused: ${error.detail}`)
        return Effect.gen({ self: this }, function* () {
          const nowMs = yield* Clock.currentTimeMillis
          if (nowMs - Math.max(sinceMs ?? nowMs, this.#warnedMs) >= WARN_MS) {
            this.#warnedMs = nowMs
            yield* warn(`The ${describe()} waits, and is tried again: ${causeOf(error)}`)
          }
          yield* this.#pause(failures, 0.5 + (yield* Random.next))
          return sinceMs ?? nowMs
        }).pipe(Effect.flatMap((firstMs) => attempt(pass, failures + 1, firstMs)))
      })
    return Effect.flatMap(CurrentPass, (pass) => attempt(pass, 0))
  }

  #pause(failures: number, jitter: number): Effect.Effect<void> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#pausingCount++),
      (others) =>
        Effect.sleep(
          Math.max(Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** failures), others * PAUSE_PER_CALL_MS) * jitter
        ),
      () => Effect.sync(() => this.#pausingCount--)
    )
  }

  /**
   * Retries a call from any caller, and interrupts the call when the node closes. Otherwise, the call would wait for
   * its timeout.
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
