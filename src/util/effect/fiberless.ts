/**
 * Effects that can run without a fiber. Such a "plain" effect is a request that a callback responds to, followed by
 * steps that process the response. `start` runs a plain effect without a fiber. A step may return any other kind of
 * effect, for example in a rare case, and the rest then runs in a fiber.
 *
 * A request or a step is a method, given with its object and one argument. A closure in its place would allocate three
 * times as much, and each stored call passes a dozen steps. V8 allocates the variables of a closure whenever the
 * enclosing function runs, so a method on that path leaves the closures of its rare cases to another method.
 */
import { type Cause, type Context, Effect, Effectable, Exit, Fiber } from "effect"
import { isCompleted, isSuccessExit } from "./exits.ts"

/** Work that has begun, and has not ended yet. */
export interface Interruptible {
  /**
   * Begins the interruption, and returns the effect that completes it. Use the function `interrupt` to get both as one
   * effect.
   */
  interrupt(): Effect.Effect<void>
}

/** The receiver of a request's response. As in `Effect.callback`, only the first response counts. */
export interface Requester<A, E> {
  readonly context: Context.Context<never>
  answer(response: Effect.Effect<A, E>): void
}

type UntypedEffect = Effect.Effect<unknown, unknown>
/** A method whose types the functions of this module have checked. */
type AnyMethod<Result> = (this: unknown, first: unknown, argument: unknown) => Result
/** The function that applies a continuation to an effect: either `andThen` or `orElse`. */
type Operator = (
  self: UntypedEffect,
  owner: unknown,
  method: AnyMethod<UntypedEffect>,
  argument: unknown
) => UntypedEffect

/**
 * An effect that can run without a fiber: a request that a callback responds to, followed by any number of
 * continuations.
 */
interface FiberlessEffect {
  begin(requester: Requester<unknown, unknown>): Interruptible | undefined
  /** Applies the effect's continuations to the response of its request. */
  finish(response: UntypedEffect): UntypedEffect
}

/** An effect that calls a method, which delivers its result to a callback. */
class FiberlessRequest implements FiberlessEffect {
  readonly #owner: unknown
  readonly #method: AnyMethod<Interruptible | undefined>
  readonly #argument: unknown

  constructor(owner: unknown, method: AnyMethod<Interruptible | undefined>, argument: unknown) {
    this.#owner = owner
    this.#method = method
    this.#argument = argument
  }

  begin(requester: Requester<unknown, unknown>): Interruptible | undefined {
    return this.#method.call(this.#owner, requester, this.#argument)
  }

  finish(response: UntypedEffect): UntypedEffect {
    return response
  }
}

/** An effect that runs `previous`, and then passes the outcome to a method through `andThen` or `orElse`. */
class FiberlessContinuation implements FiberlessEffect {
  readonly #previous: FiberlessEffect
  readonly #operator: Operator
  readonly #owner: unknown
  readonly #method: AnyMethod<UntypedEffect>
  readonly #argument: unknown

  constructor(
    previous: FiberlessEffect,
    operator: Operator,
    owner: unknown,
    method: AnyMethod<UntypedEffect>,
    argument: unknown
  ) {
    this.#previous = previous
    this.#operator = operator
    this.#owner = owner
    this.#method = method
    this.#argument = argument
  }

  begin(requester: Requester<unknown, unknown>): Interruptible | undefined {
    return this.#previous.begin(requester)
  }

  finish(response: UntypedEffect): UntypedEffect {
    return this.#operator(this.#previous.finish(response), this.#owner, this.#method, this.#argument)
  }
}

/** One execution of a `FiberlessEffect`, which receives the response and can be interrupted. */
class FiberlessExecution implements Requester<unknown, unknown>, Interruptible {
  readonly context: Context.Context<never>
  readonly #effect: FiberlessEffect
  readonly #owner: unknown
  readonly #onExit: AnyMethod<void>
  readonly #argument: unknown
  #state: "waiting" | "answered" | "interrupted" = "waiting"
  /**
   * What an interruption has to stop: the request while it awaits its response, and afterwards whatever the
   * continuations still have to do.
   */
  #workToInterrupt: Interruptible | undefined

  constructor(
    context: Context.Context<never>,
    effect: FiberlessEffect,
    owner: unknown,
    onExit: AnyMethod<void>,
    argument: unknown
  ) {
    this.context = context
    this.#effect = effect
    this.#owner = owner
    this.#onExit = onExit
    this.#argument = argument
  }

  begin(): Interruptible | undefined {
    const request = this.#effect.begin(this)
    if (this.#state !== "waiting") return this.#workToInterrupt
    this.#workToInterrupt = request
    return this
  }

  answer(response: UntypedEffect): void {
    if (this.#state !== "waiting") return
    this.#state = "answered"
    this.#workToInterrupt = undefined
    let rest: UntypedEffect
    try {
      rest = this.#effect.finish(response)
    } catch (defect) {
      rest = Exit.die(defect)
    }
    // If a continuation has interrupted this very execution, its result is replaced by the interruption.
    if (this.#state !== "answered") rest = Exit.interrupt()
    this.#workToInterrupt = start(this.context, rest, this.#owner, this.#onExit, this.#argument)
  }

  interrupt(): Effect.Effect<void> {
    const [isWaiting, work] = [this.#state === "waiting", interrupt(this.#workToInterrupt)]
    this.#state = "interrupted"
    if (!isWaiting) return work
    this.#workToInterrupt = undefined
    const reportInterruption = (): void => this.#onExit.call(this.#owner, Exit.interrupt(), this.#argument)
    return Effect.uninterruptible(Effect.map(work, reportInterruption))
  }
}

const runInFiber = (fiberlessEffect: FiberlessEffect): UntypedEffect => {
  const pendingResponse = Effect.withFiber(({ context }) =>
    Effect.callback<UntypedEffect>((resume) => {
      const request = fiberlessEffect.begin({ context, answer: (response) => resume(Effect.succeed(response)) })
      return request && interrupt(request)
    })
  )
  return Effect.flatMap(pendingResponse, (response) => fiberlessEffect.finish(response))
}

// The classes above become effects through this prototype. They don't extend `Effectable.Class`, because its
// constructor is slow.
const effectPrototype = Effectable.Prototype<UntypedEffect>({
  label: "Plain",
  evaluate() {
    return runInFiber(this as unknown as FiberlessEffect)
  }
})
Object.setPrototypeOf(FiberlessRequest.prototype, effectPrototype)
Object.setPrototypeOf(FiberlessContinuation.prototype, effectPrototype)

const isFiberless = (effect: unknown): effect is FiberlessEffect =>
  effect instanceof FiberlessContinuation || effect instanceof FiberlessRequest

/**
 * Returns an effect that calls `begin` each time it runs. `begin` must not throw, and returns `undefined` if it has
 * already responded.
 */
export const request = <Owner, Argument, A, E>(
  owner: Owner,
  begin: (this: Owner, requester: Requester<A, E>, argument: Argument) => Interruptible | undefined,
  argument: Argument
): Effect.Effect<A, E> =>
  new FiberlessRequest(owner, begin as AnyMethod<never>, argument) as unknown as Effect.Effect<A, E>

/**
 * Runs `self`, and passes its result to the next step. If `self` can run without a fiber, so can the returned effect.
 */
export const andThen = <A, E, Owner, Argument, B>(
  self: Effect.Effect<A, E>,
  owner: Owner,
  next: (this: Owner, value: A, argument: Argument) => Effect.Effect<B, E>,
  argument: Argument
): Effect.Effect<B, E> => {
  if (isFiberless(self)) {
    return new FiberlessContinuation(self, andThen, owner, next as AnyMethod<never>, argument) as never
  }
  return isSuccessExit(self)
    ? next.call(owner, self.value, argument)
    : Effect.flatMap(self, bindMethod(owner, next, argument))
}

/** `andThen` with a closure, for steps that are not on the path of every call. */
export const flatMap = <A, E, B>(
  self: Effect.Effect<A, E>,
  next: (value: A) => Effect.Effect<B, E>
): Effect.Effect<B, E> => andThen(self, undefined, next, undefined)

/** Runs `self`, and recovers from its failure. If `self` can run without a fiber, so can the returned effect. */
export const orElse = <A, E, Owner, Argument, E2>(
  self: Effect.Effect<A, E>,
  owner: Owner,
  recover: (this: Owner, cause: Cause.Cause<E>, argument: Argument) => Effect.Effect<A, E2>,
  argument: Argument
): Effect.Effect<A, E2> => {
  if (isFiberless(self)) {
    return new FiberlessContinuation(self, orElse, owner, recover as AnyMethod<never>, argument) as never
  }
  return isSuccessExit(self)
    ? self as Exit.Exit<A, never>
    : Effect.catchCause(self, bindMethod(owner, recover, argument))
}

/**
 * Runs an effect, without a fiber if possible. Returns a handle that interrupts the effect, or `undefined` if the
 * effect has already finished. `onExit` is called once, also after an interruption.
 */
export const start = <A, E, Owner, Argument>(
  context: Context.Context<never>,
  effect: Effect.Effect<A, E>,
  owner: Owner,
  onExit: (this: Owner, exit: Exit.Exit<A, E>, argument: Argument) => void,
  argument: Argument
): Interruptible | undefined => {
  if (isFiberless(effect)) {
    return new FiberlessExecution(context, effect, owner, onExit as AnyMethod<void>, argument).begin()
  }
  if (isCompleted(effect)) return void onExit.call(owner, effect, argument)
  return fork(context, effect, bindMethod(owner, onExit, argument))
}

export const interrupt = (work: Interruptible | undefined): Effect.Effect<void> =>
  work === undefined ? Effect.void : Effect.suspend(() => work.interrupt())

const fork = <A, E>(
  context: Context.Context<never>,
  effect: Effect.Effect<A, E>,
  onExit: (exit: Exit.Exit<A, E>) => void
): Interruptible | undefined => {
  const fiber = Effect.runForkWith(context)(effect)
  fiber.addObserver(onExit)
  return fiber.pollUnsafe() === undefined ? { interrupt: () => Fiber.interrupt(fiber) } : undefined
}

const bindMethod = <Owner, First, Argument, Result>(
  owner: Owner,
  method: (this: Owner, first: First, argument: Argument) => Result,
  argument: Argument
): (first: First) => Result =>
(first) => method.call(owner, first, argument)
