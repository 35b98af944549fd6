/**
 * Repeats calls until they succeed. The functions of an engine can't fail, and a defect would become the result of the calling
 * workflow, and start its compensations.
 */
import { Clock, Context, Effect, Fiber, Random, type Scope } from "effect"
import { SwormError } from "../../mod.ts"
import { warn } from "./warn.ts"

const FIRST_PAUSE_MS = 10
const MAX_PAUSE_MS = 1000
/** A pause grows with the number of calls that pause, so that a node repeats about 500 a second. */
const PAUSE_PER_CALL_MS = 2
/** How long a call fails before that is logged, and the time between two such warnings of a node. */
const WARN_MS = 10_000

export interface Trouble {
  readonly message: string
}

/** The pass through a workflow that a fiber belongs to, as far as its calls depend on it. */
export interface CallingPass {
  readonly isAbandoned: boolean
  readonly isStopping: boolean
  /** Ends the pass without a result, until the execution is resumed. */
  stuck(reason: string): Effect.Effect<never>
}

export const CurrentPass: Context.Reference<CallingPass | undefined> = Context.Reference("sworm/workflow/CurrentPass", {
  defaultValue: (): CallingPass | undefined => undefined
})

/** Refuses a value: a workflow gets stuck, so that a better release can go on, and other callers die. */
export const refuse = (what: string, detail: string): Effect.Effect<never> =>
  Effect.flatMap(
    CurrentPass,
    (pass) =>
      pass?.stuck(`${what} ${detail}`) ?? Effect.die(new SwormError.InvalidInput({ what, detail: `it ${detail}` }))
  )

export const orAbsent = <A, E, B>(call: Effect.Effect<A, E>, absent: B): Effect.Effect<A | B, E> =>
  Effect.catchIf(
    call,
    (error) => error instanceof SwormError.CallError && error.reason === "NotRegistered",
    () => Effect.succeed(absent)
  )

/** The message of `StoreUnavailable` blames the store, also if no node has the workflow. */
const causeOf = (error: Trouble): string => error instanceof SwormError.StoreUnavailable ? error.detail : error.message

export class Insisting {
  readonly #calls = new Set<Fiber.Fiber<unknown>>()
  #isClosed = false
  #warnedMs = -Infinity
  #pausing = 0

  /** Calls end, as interrupted, when the scope closes. */
  static readonly make: Effect.Effect<Insisting, never, Scope.Scope> = Effect.acquireRelease(
    Effect.sync(() => new Insisting()),
    (made) =>
      Effect.sync(() => {
        made.#isClosed = true
        for (const fiber of [...made.#calls]) fiber.interruptUnsafe()
      })
  )

  /** For the code of a process, which ends with the process. `what` names the call in warnings. */
  within<A, R>(what: () => string, call: Effect.Effect<A, Trouble, R>): Effect.Effect<A, never, R> {
    const attempt = (pass: CallingPass | undefined, failures: number, sinceMs?: number): Effect.Effect<A, never, R> =>
      this.#isClosed || pass?.isAbandoned === true ? Effect.interrupt : Effect.catch(call, (error) => {
        if (error instanceof SwormError.InvalidInput) return refuse(what(), `is refused: ${error.detail}`)
        return Effect.gen({ self: this }, function* () {
          const nowMs = yield* Clock.currentTimeMillis
          if (nowMs - Math.max(sinceMs ?? nowMs, this.#warnedMs) >= WARN_MS) {
            this.#warnedMs = nowMs
            yield* warn(`The ${what()} waits, and is tried again: ${causeOf(error)}`)
          }
          yield* this.#pause(failures, 0.5 + (yield* Random.next))
          return sinceMs ?? nowMs
        }).pipe(Effect.flatMap((firstMs) => attempt(pass, failures + 1, firstMs)))
      })
    return Effect.flatMap(CurrentPass, (pass) => attempt(pass, 0))
  }

  #pause(failures: number, jitter: number): Effect.Effect<void> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#pausing++),
      (others) =>
        Effect.sleep(
          Math.max(Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** failures), others * PAUSE_PER_CALL_MS) * jitter
        ),
      () => Effect.sync(() => this.#pausing--)
    )
  }

  /** For any caller. A call on a node that has closed would wait for its timeout. */
  call<A>(what: () => string, call: Effect.Effect<A, Trouble>): Effect.Effect<A> {
    return Effect.flatMap(Effect.forkChild(this.within(what, call), { startImmediately: true }), (fiber) => {
      this.#calls.add(fiber)
      fiber.addObserver(() => this.#calls.delete(fiber))
      return Effect.onInterrupt(Fiber.join(fiber), () => Fiber.interrupt(fiber))
    })
  }
}
