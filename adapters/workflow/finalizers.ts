/**
 * Finds out whether a pass waits within a finalizer of the user, such as `Effect.ensuring` or the permit of a semaphore. A suspension
 * runs those finalizers, so such a pass must not be parked.
 *
 * Effect has no public way to list the finalizers of a fiber, so this reads its stack. Every finalizer on it counts as the user's,
 * except for those that are known to release nothing of the user's. If a release of Effect has unknown finalizers of its own, passes
 * are replayed instead of parked. If its fibers have no such stack, only the finalizers of the body's scope are found.
 */
import { Context, Effect, type Fiber, Scope } from "effect"

interface StackFrame {
  readonly onExit?: unknown
}

type StackedFiber = Fiber.Fiber<unknown, unknown> & { readonly _stack?: ReadonlyArray<StackFrame> }

/** The finalizers of a fiber, the outermost first. */
const finalizersOf = (fiber: StackedFiber): ReadonlyArray<StackFrame> =>
  fiber._stack
    ?.filter(({ onExit }) => typeof onExit === "function") ?? []

/** Each finalizer is a new closure, so only its source identifies the function that has made it. */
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

let bookkeeping: ReadonlySet<string> | undefined

const mayRelease = (frame: StackFrame): boolean => !(bookkeeping ??= probeBookkeeping()).has(sourceOf(frame))

export class UserFinalizers {
  /** The finalizer with which Effect wraps each step. No code of the user runs on that fiber until the step has ended. */
  readonly #stepWrappers = new WeakSet<StackFrame>()
  /** The fibers that run no code of the user: the parent of the body, and those that a step forks, as for a stored race. */
  readonly #engineFibers = new WeakSet<StackedFiber>()
  /** The engine's own finalizer around the body. */
  #bodyWrapper: StackFrame | undefined
  #bodyScope: Scope.Scope | undefined
  /** The waiting fibers whose stacks have yet to be examined, and those that have a finalizer of the user. */
  readonly #unexamined = new Set<StackedFiber>()
  readonly #within = new Set<StackedFiber>()

  /** Called on the fiber of the body, before any code of the user. */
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
    if (!this.#engineFibers.has(fiber)) this.#unexamined.add(fiber)
  }

  noteResumed(fiber: StackedFiber): void {
    this.#unexamined.delete(fiber)
    this.#within.delete(fiber)
  }

  /** Whether a suspension would run a finalizer of the user. Each wait is examined once, so that a result costs the same in any pass. */
  get isAroundWait(): boolean {
    for (const fiber of this.#unexamined) if (this.#hasAny(fiber)) this.#within.add(fiber)
    this.#unexamined.clear()
    return this.#within.size > 0 || this.#bodyScope?.state._tag === "Open"
  }

  #hasAny(fiber: StackedFiber): boolean {
    const outermost = finalizersOf(fiber).find((frame) => frame !== this.#bodyWrapper && mayRelease(frame))
    return outermost !== undefined && !this.#stepWrappers.has(outermost)
  }
}
