/**
 * Detects whether a pass is waiting inside a region with a user's finalizer, such as `Effect.ensuring` or the permit of
 * a semaphore. A suspension runs those finalizers, so such a pass must not be parked.
 *
 * Effect has no public way to list the finalizers of a fiber, so this module reads the fiber's stack. Every finalizer
 * on the stack counts as the user's, unless it is known to be Effect's own bookkeeping. If a release of Effect adds
 * finalizers of its own, passes are replayed instead of parked. If its fibers have no such stack, only the finalizers
 * of the body's scope are found.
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

/** Each finalizer is a new closure, so only its source code identifies the function that has created it. */
const sourceOf = ({ onExit }: StackFrame): string => String(onExit)

/** Collects the finalizers with which Effect restores services, ends spans, and cancels the losers of a race. */
const probeBookkeeping = (): ReadonlySet<string> => {
  const sources = new Set<string>()
  const probe = Effect.withFiber((fiber) => {
    const collect = Effect.sync(() => finalizersOf(fiber).forEach((frame) => sources.add(sourceOf(frame))))
    return Effect.all([Effect.raceAll([collect]), Effect.raceAllFirst([collect])])
  })
  const service = Context.Service<boolean>("sworm/workflow/Probe")
  Effect.runFork(Effect.useSpan("probe", () => Effect.withSpan(Effect.provideService(probe, service, true), "probe")))
  return sources
}

let bookkeepingSources: ReadonlySet<string> | undefined

const mayRelease = (frame: StackFrame): boolean => !(bookkeepingSources ??= probeBookkeeping()).has(sourceOf(frame))

export class UserFinalizers {
  /** The finalizers with which Effect wraps steps. No user code runs on a step's fiber until the step has ended. */
  readonly #stepWrappers = new WeakSet<StackFrame>()
  /**
   * The fibers that run no user code: the parent of the body, and the fibers that a step forks, as a stored race does.
   */
  readonly #engineFibers = new WeakSet<StackedFiber>()
  /** The engine's own finalizer around the body. */
  #bodyWrapper: StackFrame | undefined
  #bodyScope: Scope.Scope | undefined
  /** The waiting fibers whose stacks have not been examined yet. */
  readonly #unexaminedFibers = new Set<StackedFiber>()
  readonly #fibersWithFinalizers = new Set<StackedFiber>()

  /** Called on the fiber of the body, before any user code runs. */
  enterBody(fiber: StackedFiber, parent: StackedFiber | undefined): void {
    if (parent !== undefined) this.#engineFibers.add(parent)
    this.#bodyWrapper = finalizersOf(fiber).at(-1)
    this.#bodyScope = Context.getOrUndefined(fiber.context, Scope.Scope)
  }

  /** Called when Effect calls the engine for a step that can wait. */
  enterStep(fiber: StackedFiber): void {
    const wrapper = finalizersOf(fiber).findLast(mayRelease)
    if (wrapper !== undefined && wrapper !== this.#bodyWrapper) this.#stepWrappers.add(wrapper)
  }

  noteFork(fiber: StackedFiber, parent: StackedFiber): void {
    if (finalizersOf(parent).some((frame) => this.#stepWrappers.has(frame))) this.#engineFibers.add(fiber)
  }

  noteWaiting(fiber: StackedFiber): void {
    if (!this.#engineFibers.has(fiber)) this.#unexaminedFibers.add(fiber)
  }

  noteResumed(fiber: StackedFiber): void {
    this.#unexaminedFibers.delete(fiber)
    this.#fibersWithFinalizers.delete(fiber)
  }

  /**
   * Whether a suspension would run a user's finalizer. Each wait is examined only once, so the cost of a result doesn't
   * grow with the size of the pass.
   */
  get wouldRunOnSuspension(): boolean {
    for (const fiber of this.#unexaminedFibers) if (this.#hasUserFinalizer(fiber)) this.#fibersWithFinalizers.add(fiber)
    this.#unexaminedFibers.clear()
    return this.#fibersWithFinalizers.size > 0 || this.#bodyScope?.state._tag === "Open"
  }

  #hasUserFinalizer(fiber: StackedFiber): boolean {
    const outermost = finalizersOf(fiber).find((frame) => frame !== this.#bodyWrapper && mayRelease(frame))
    return outermost !== undefined && !this.#stepWrappers.has(outermost)
  }
}
