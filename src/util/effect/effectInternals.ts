/**
 * The engine's uses of the internals of Effect's runtime. Programs may have any `effect` from 4.1 on, so each use has a
 * probe. `docs/internals/reliances.md` lists the probes, and `src/services/internalsProbes.ts` reports those that fail.
 *
 * A fiber yields to others when its `currentOpCount` has reached `MaxOpsBeforeYield`. That counter is public to read,
 * and written here, so that work outside the run loop counts as steps. If its probe fails, the counter is left alone:
 *
 * | export          | with the counter                                | without it                                 |
 * | --------------- | ----------------------------------------------- | ------------------------------------------ |
 * | `immediate`     | `yield*` returns a result without the run loop  | an ordinary effect, which takes longer     |
 * | `countProcess`  | a loop of starts yields after a few dozen       | it yields after about a thousand           |
 * | `onExitOfBegun` | the finalizer always runs before the outer ones | it may run only when its fiber has ended   |
 */
import { Context, Effect, Effectable, Exit, Fiber, Scheduler, type Tracer } from "effect"
import type { Rpc, RpcMessage } from "effect/rpc"
import { Probe } from "./internalsProbe.ts"

type AnyFiber = Fiber.Fiber<unknown, unknown>
type AnyEffect = Effect.Effect<unknown, unknown>

// ---- exits

/** A stand-in for the class of successful exits, which Effect does not export. */
const Success = Object.assign(function () {}, {
  prototype: Object.getPrototypeOf(Exit.void)
}) as unknown as typeof Object

/** Tests that successful exits don't share their prototype with other effects. */
export const exitPrototypeProbe: Probe = /* @__PURE__ */ new Probe(
  () =>
    ![Effect.sync(() => {}), Effect.suspend(() => Effect.void), Effect.never].some((effect) =>
      effect instanceof Success
    ),
  () => Object.assign(Success, { prototype: {} })
)

/**
 * `Exit.isExit` with a shortcut for successes. V8 inlines `instanceof`, which makes the lookup of a name a third
 * faster.
 */
export const isExit = <A, E>(effect: Effect.Effect<A, E>): effect is Exit.Exit<A, E> =>
  effect instanceof Success || Exit.isExit(effect)

// ---- steps of a fiber

const addSteps = (fiber: AnyFiber, steps: number): void => {
  ;(fiber as { currentOpCount: number }).currentOpCount += steps
}

const mustYield = (fiber: AnyFiber): boolean => fiber.cache.scheduler.shouldYield(fiber)

/**
 * Tests whether raising a fiber's count of steps (`currentOpCount`) makes the fiber yield. An exception in the test
 * becomes a defect of the test's fiber, and the result is then `false`.
 */
export const stepCounterProbe: Probe = /* @__PURE__ */ new Probe(() => {
  let hasCausedYield = false
  const addingSteps = Effect.withFiber((fiber) => {
    const hadToYieldBefore = mustYield(fiber)
    addSteps(fiber, fiber.getRef(Scheduler.MaxOpsBeforeYield))
    hasCausedYield = !hadToYieldBefore && mustYield(fiber)
    return Effect.void
  })
  // This scheduler never resumes a fiber that has yielded.
  const scheduler = new Scheduler.MixedScheduler("async", () => () => {})
  const fiber = Effect.runFork(addingSteps, { scheduler })
  const hasYielded = fiber.pollUnsafe() === undefined
  fiber.interruptUnsafe()
  return hasYielded && hasCausedYield
})

/**
 * Adds work to the current fiber's count of steps. Returns `false` if the fiber must yield, so that Effect's run loop
 * has to take over. Nothing is added once the fiber must yield, so whatever else Effect does by that count, such as
 * unwinding its stack, is delayed by one time slice at most.
 */
const tryCountSteps = (steps: number): boolean => {
  const fiber = Fiber.getCurrent()
  if (!stepCounterProbe.passes || fiber === undefined || mustYield(fiber)) return false
  addSteps(fiber, steps)
  return true
}

/** Number of steps of a fiber that take about as long as starting or ending a process. */
const PROCESS_STEPS = 64

/**
 * Counts the start or stop of a process as steps of the current fiber, so that a loop over thousands of processes
 * yields to other fibers in time.
 */
export const countProcess = (): void => void tryCountSteps(PROCESS_STEPS)

// ---- synchronous results

type Begin<A, E, T, U, V> = (first: T, second: U, third: V) => Effect.Effect<A, E>

/**
 * Creates an effect that mostly has a synchronous result: a look-up, or a call of an idle process. It calls `begin`
 * each time that it runs, and `begin` returns an exit if it can. `yield*` calls the effect's iterator first, which
 * returns that result without a step of the run loop. The arguments are passed along, since millions of these effects
 * would need a closure each.
 */
export const immediate = <A, E, T, U, V>(
  begin: Begin<A, E, T, U, V>,
  first: T,
  second: U,
  third: V
): Effect.Effect<A, E> => new Immediate(begin, first, second, third) as unknown as Effect.Effect<A, E>

/**
 * Runs the synchronous beginning of an effect that `immediate` has made, and returns the rest of the effect, which is
 * an exit if the result is synchronous. The calling fiber must run the rest.
 */
export const beginEagerly = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  effect instanceof Immediate ? effect.attempt() as Effect.Effect<A, E> : effect

/**
 * Wraps a result that the fiber has computed for `ImmediateCall`, so that `next` can tell the result from any other
 * argument.
 */
class ComputedResult {
  readonly value: unknown

  constructor(value: unknown) {
    this.value = value
  }
}

const wrapComputed = (value: unknown): ComputedResult => new ComputedResult(value)

/** Tests that an effect's iterator yields the effect itself and returns its result, as `ImmediateCall` assumes. */
export const effectIteratorProbe: Probe = /* @__PURE__ */ new Probe(() => {
  const effect = Effect.sync(() => true)
  const iterator: Iterator<unknown, unknown, unknown> = effect[Symbol.iterator]()
  return iterator.next().value === effect && iterator.next(true).value === true
}, () => Reflect.deleteProperty(Immediate.prototype, Symbol.iterator))

/** Runs the probes on which `immediate` relies. A node runs only the probes of its own copy of Sworm. */
export const probeImmediate = (): void => [exitPrototypeProbe, effectIteratorProbe].forEach((probe) => probe.passes)

/** The effect that `immediate` creates: a function with its three arguments, which `yield*` calls directly. */
class ImmediateCall<A, E, T, U, V> {
  readonly begin: Begin<A, E, T, U, V>
  readonly first: T
  readonly second: U
  readonly third: V

  constructor(begin: Begin<A, E, T, U, V>, first: T, second: U, third: V) {
    this.begin = begin
    this.first = first
    this.second = second
    this.third = third
  }

  /** The effect is its own iterator. It has no state, so any number of fibers can iterate at the same time. */
  next(resumedWith: unknown): IteratorResult<AnyEffect, unknown> {
    if (resumedWith instanceof ComputedResult) return { done: true, value: resumedWith.value }
    const started = tryCountSteps(1) ? this.attempt() : this as unknown as AnyEffect
    return isExit(started) && started._tag === "Success"
      ? { done: true, value: started.value }
      : { done: false, value: Effect.map(started, wrapComputed) }
  }

  attempt(): AnyEffect {
    try {
      return this.begin(this.first, this.second, this.third)
    } catch (defect) {
      // The exception is turned into a defect, because it would otherwise be thrown from the caller's `yield*`.
      return Exit.die(defect)
    }
  }
}

/**
 * Makes the instances of a class effects by setting its prototype, because the constructors of `Effectable.Class` take
 * as long as the whole lookup of a name.
 */
const withEffectPrototype = (call: typeof ImmediateCall): typeof ImmediateCall => {
  const effect = Effectable.Prototype<AnyEffect>({
    label: "Immediate",
    evaluate() {
      return (this as unknown as ImmediateCall<unknown, unknown, unknown, unknown, unknown>).attempt()
    }
  })
  Object.setPrototypeOf(call.prototype, effect)
  Object.defineProperty(call.prototype, Symbol.iterator, {
    configurable: true,
    value(this: unknown) {
      return this
    }
  })
  return call
}

/**
 * The class `ImmediateCall` as an effect. The call is marked as pure, so that a browser bundle that imports this module
 * for other reasons doesn't include the class.
 */
const Immediate = /* @__PURE__ */ withEffectPrototype(ImmediateCall)

// ---- finalizers

/**
 * The number of steps that a fiber is allowed before it must yield, between beginning an operation and installing that
 * operation's finalizer.
 */
const STEPS_TO_FINALIZER = 128

/**
 * `Effect.onExit` for the rest of an operation that has begun already. A fiber may yield before any step, and an
 * interruption would then drop the rest together with its finalizer. So the fiber does not yield until the finalizer is
 * in place; the steps are counted afterwards.
 */
export const onExitOfBegun = <A, E>(
  rest: Effect.Effect<A, E>,
  finalizer: (exit: Exit.Exit<A, E>) => void
): Effect.Effect<A, E> => {
  const fiber = Fiber.getCurrent()
  const finalize = (exit: Exit.Exit<A, E>): Effect.Effect<void> => Effect.sync(() => finalizer(exit))
  if (fiber === undefined) return Effect.onExit(rest, finalize)
  if (!stepCounterProbe.passes) return onExitOrInterrupt(fiber, rest, finalizer)
  const borrowedSteps = fiber.currentOpCount + STEPS_TO_FINALIZER
  addSteps(fiber, -borrowedSteps)
  const restWithSteps = Effect.suspend(() => {
    addSteps(fiber, borrowedSteps)
    return rest
  })
  return Effect.onExit(restWithSteps, finalize)
}

/** `Effect.onExit` whose finalizer also runs if `fiber` is interrupted before it reaches `rest`. */
const onExitOrInterrupt = <A, E>(
  fiber: AnyFiber,
  rest: Effect.Effect<A, E>,
  finalizer: (exit: Exit.Exit<A, E>) => void
): Effect.Effect<A, E> => {
  let isFinalized = false
  const finalize = (exit: Exit.Exit<A, E>): void => {
    if (isFinalized) return
    isFinalized = true
    finalizer(exit)
  }
  const unobserve = fiber.addObserver((exit) => Exit.hasInterrupts(exit) && finalize(Exit.interrupt()))
  const restUnlessFinalized = Effect.suspend(() => {
    unobserve()
    return isFinalized ? Effect.interrupt : rest
  })
  return Effect.onExit(restUnlessFinalized, (exit) => Effect.sync(() => finalize(exit)))
}

const interruptibleFlag = (): unknown =>
  (Fiber.getCurrent() as { readonly interruptible?: boolean } | undefined)?.interruptible

/** Tests that a fiber's private flag tells a finalizer from other code. */
export const interruptibleProbe: Probe = /* @__PURE__ */ new Probe(() => {
  const flags: Array<unknown> = []
  const readFlag = Effect.sync(() => flags.push(interruptibleFlag()))
  Effect.runSync(Effect.ensuring(readFlag, readFlag))
  return flags[0] === true && flags[1] === false
})

/**
 * Whether the running code can't be interrupted, as in a finalizer. If the probe fails, all code counts as a finalizer,
 * so that no cleanup is dropped or cancelled.
 */
export const isUninterruptible = (): boolean => !interruptibleProbe.passes || interruptibleFlag() === false

const childCount = (): number | undefined =>
  (Fiber.getCurrent() as { readonly _children?: ReadonlySet<unknown> } | undefined)?._children?.size

/** Tests that a fiber's private field lists the fibers that it has forked as children. */
export const childFibersProbe: Probe = /* @__PURE__ */ new Probe(() => {
  let count: number | undefined
  Effect.runFork(Effect.map(Effect.forkChild(Effect.void), () => count = childCount()))
  return count === 1
})

/** Whether the running fiber has a child that hasn't ended. If the probe fails, every fiber may have one. */
export const mayHaveChildren = (): boolean => !childFibersProbe.passes || (childCount() ?? 0) > 0

// ---- client middleware

export type OutgoingRequest = RpcMessage.Request<Rpc.Any>
export type SendRequest = (request: OutgoingRequest) => Effect.Effect<unknown, unknown>
type ClientMiddleware = (
  options: { readonly rpc: Rpc.AnyWithProps; readonly request: OutgoingRequest; readonly next: SendRequest }
) => Effect.Effect<unknown, unknown>

/**
 * Returns the service that `RpcMiddleware.layerClient` provides for a middleware. Effect has no public way to read that
 * service, so this function relies on its internal key. The probe is in `clientMiddleware.ts`, since building a layer
 * would enlarge the browser client.
 */
export const clientMiddlewareOf = (
  services: Context.Context<never>,
  { key }: { readonly key: string }
): ClientMiddleware | undefined => Context.getOrUndefined(services, Context.Service<ClientMiddleware>(`${key}/Client`))

// ---- keys and contexts

/** The id in the annotations of `Schema.Redacted`, which no public function recognizes. `masking.ts` probes it. */
export const REDACTED_SCHEMA_ID = "effect/schema/Redacted"

/** The ids in the annotations of `Schema.HashSet` and `Schema.HashMap`. `carriedFields.ts` probes them. */
export const HASH_SET_SCHEMA_ID = "effect/schema/HashSet"
export const HASH_MAP_SCHEMA_ID = "effect/schema/HashMap"

/** The span in which a fiber runs, without a look-up in its context. Effect documents this cache, so it has no probe. */
export const spanOf = (fiber: AnyFiber): Tracer.AnySpan | undefined => fiber.cache.span

/** Tests that the map of a context includes the latest addition. */
export const contextMapProbe: Probe = /* @__PURE__ */ new Probe(() => {
  const service = Context.Service<boolean>("sworm/Probe")
  const { mapUnsafe } = Context.add(Context.make(service, false), service, true)
  return Context.getUnsafe(Context.makeUnsafe(mapUnsafe), service)
})

/**
 * Returns a context with the same services in a single map. Effect keeps recent additions in a chain, and when that
 * chain reaches its limit, `Context.add` copies all services.
 */
export const flattenContext = (context: Context.Context<never>): Context.Context<never> =>
  contextMapProbe.passes ? Context.makeUnsafe(context.mapUnsafe) : context
