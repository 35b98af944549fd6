/**
 * Detects whether a pass is waiting inside a region with a user's finalizer, such as `Effect.ensuring` or the permit of
 * a semaphore. A suspension runs those finalizers, so such a pass must not be parked.
 *
 * Effect has no public way to list the finalizers of a fiber, so this module reads the fiber's stack. Every finalizer
 * on the stack counts as the user's, unless it is known to be Effect's own bookkeeping. If a release of Effect adds
 * finalizers of its own, passes are replayed instead of parked. If the user's finalizers can't be found this way, a probe
 * in `internalsProbes.ts` fails, and no pass is parked.
 */
import { Context, Effect, type Fiber, Scope } from "effect"

interface StackFrame {
  readonly onExit?: unknown
}

type StackedFiber = Fiber.Fiber<unknown, unknown> & { readonly _stack?: ReadonlyArray<StackFrame> }

/** Returns the finalizers of a fiber, outermost first. */
const finalizersOf = (fiber: StackedFiber): ReadonlyArray<StackFrame> =>
  fiber._stack
    ?.filter(({ onExit }) => typeof onExit === "function") ?? []

/**
 * Returns the source code of a finalizer. Each finalizer is a new closure, so only its source code identifies the
 * Effect function that has created it.
 */
const sourceCodeOf = ({ onExit }: StackFrame): string => String(onExit)

/**
 * Returns the source code of Effect's own finalizers, which restore services, end spans, close the iterators of loops,
 * and cancel the losers of a race.
 */
const findBuiltInFinalizers = (): ReadonlySet<string> => {
  const sources = new Set<string>()
  const probe = Effect.withFiber((fiber) => {
    const collect = Effect.sync(() => finalizersOf(fiber).forEach((frame) => sources.add(sourceCodeOf(frame))))
    return Effect.all([
      Effect.raceAll([collect]),
      Effect.raceAllFirst([collect]),
      Effect.forEach(new Set([collect]), (item) => item)
    ])
  })
  const service = Context.Service<boolean>("sworm/workflow/Probe")
  Effect.runFork(Effect.useSpan("probe", () => Effect.withSpan(Effect.provideService(probe, service, true), "probe")))
  return sources
}

let builtInFinalizerSources: ReadonlySet<string> | undefined

const mayBeUserFinalizer = (frame: StackFrame): boolean =>
  !(builtInFinalizerSources ??= findBuiltInFinalizers()).has(sourceCodeOf(frame))

/** Tracks whether any waiting fiber of a workflow's body has a finalizer that the user's code has added. */
export class UserFinalizers {
  /** The finalizers with which Effect wraps steps. No user code runs on a step's fiber until the step has ended. */
  readonly #stepFinalizers = new WeakSet<StackFrame>()
  /**
   * The fibers that run no user code: the parent of the workflow body's fiber, and the fibers that a step such as
   * `DurableDeferred.raceAll` forks.
   */
  readonly #engineFibers = new WeakSet<StackedFiber>()
  /** The finalizer in which the workflow engine itself wraps the workflow's body. */
  #bodyFinalizer: StackFrame | undefined
  #bodyScope: Scope.Scope | undefined
  /** The waiting fibers whose stacks have not been examined yet. */
  readonly #unexaminedFibers = new Set<StackedFiber>()
  readonly #fibersWithFinalizers = new Set<StackedFiber>()

  /**
   * Remembers the engine's own fiber and finalizer, so that they don't count as the user's. Must be called on the fiber
   * of the workflow's body, before any user code runs.
   */
  enterBody(fiber: StackedFiber, parent: StackedFiber | undefined): void {
    if (parent !== undefined) this.#engineFibers.add(parent)
    this.#bodyFinalizer = finalizersOf(fiber).at(-1)
    this.#bodyScope = Context.getOrUndefined(fiber.context, Scope.Scope)
  }

  /**
   * Remembers the finalizer in which Effect has just wrapped a step that can wait, so that this finalizer doesn't count
   * as the user's.
   */
  enterStep(fiber: StackedFiber): void {
    const wrapper = finalizersOf(fiber).findLast(mayBeUserFinalizer)
    if (wrapper !== undefined && wrapper !== this.#bodyFinalizer) this.#stepFinalizers.add(wrapper)
  }

  noteFork(fiber: StackedFiber, parent: StackedFiber): void {
    if (finalizersOf(parent).some((frame) => this.#stepFinalizers.has(frame))) this.#engineFibers.add(fiber)
  }

  noteWaiting(fiber: StackedFiber): void {
    if (!this.#engineFibers.has(fiber)) this.#unexaminedFibers.add(fiber)
  }

  noteResumed(fiber: StackedFiber): void {
    this.#unexaminedFibers.delete(fiber)
    this.#fibersWithFinalizers.delete(fiber)
  }

  /**
   * Whether suspending the workflow would run a finalizer of the user. A waiting fiber's stack is examined only once
   * per wait, so the cost of this check doesn't grow with the number of waiting fibers.
   */
  get wouldRunOnSuspension(): boolean {
    for (const fiber of this.#unexaminedFibers) if (this.#hasUserFinalizer(fiber)) this.#fibersWithFinalizers.add(fiber)
    this.#unexaminedFibers.clear()
    return this.#fibersWithFinalizers.size > 0 || this.#bodyScope?.state._tag === "Open"
  }

  #hasUserFinalizer(fiber: StackedFiber): boolean {
    const outermost = finalizersOf(fiber).find((frame) => frame !== this.#bodyFinalizer && mayBeUserFinalizer(frame))
    return outermost !== undefined && !this.#stepFinalizers.has(outermost)
  }
}
