/** Tracks the fibers of a pass: the parent of each fiber, and whether all fibers are waiting for results. */
import { Effect, Fiber, type Supervisor } from "effect"
import { UserFinalizers } from "./finalizers.ts"

export type BranchFiber = Fiber.Fiber<unknown, unknown>

/** The `blockedOn` label of a fiber that waits for a result in the journal. */
export const AWAITS_RESULT_LABEL: object = {}

/** Records which fiber has forked which while a workflow's body runs, and which of those fibers are active. */
export class FiberTree {
  readonly finalizers: UserFinalizers = new UserFinalizers()
  readonly #parents = new WeakMap<BranchFiber, BranchFiber>()
  /**
   * The fibers that are running, or are waiting for something other than the workflow's own results and fibers, such as
   * a timer or a promise.
   */
  readonly #activeFibers = new Set<BranchFiber>()

  readonly #supervisor: Supervisor.Supervisor = {
    onStart: (fiber, reportedParent) => {
      this.#activeFibers.add(fiber)
      // Effect reports no parent for the fibers of a race.
      const parent = reportedParent ?? Fiber.getCurrent()
      if (parent === undefined) return
      this.#parents.set(fiber, parent)
      this.finalizers.noteFork(fiber, parent)
    },
    onEnd: (fiber) => {
      this.#activeFibers.delete(fiber)
      this.#parents.delete(fiber)
    },
    onBlock: (fiber, blockedOn) => {
      if (!this.#isResultOrOwnFiber(blockedOn)) return
      this.#activeFibers.delete(fiber)
      this.finalizers.noteWaiting(fiber)
    },
    onUnblock: (fiber) => {
      this.#activeFibers.add(fiber)
      this.finalizers.noteResumed(fiber)
    }
  }

  /** Tracks the fibers of `body`. Without supervisors, no pass is parked, and no interruption is postponed. */
  supervise<A, E, R>(body: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.withSupervisor(body, this.#supervisor)
  }

  /**
   * Whether all fibers are blocked until a new result arrives. Always false if this release of Effect has no
   * supervisors.
   */
  awaitsOnlyResults(body: BranchFiber): boolean {
    return this.#parents.has(body) && this.#activeFibers.size === 0
  }

  #isResultOrOwnFiber(blockedOn: unknown): boolean {
    // Effect passes a `Set` as `blockedOn` when a fiber waits for the fibers that its race or concurrent `forEach` has
    // forked.
    if (blockedOn === AWAITS_RESULT_LABEL || blockedOn instanceof Set) return true
    if (Array.isArray(blockedOn)) return blockedOn.every((blocker) => this.#isResultOrOwnFiber(blocker))
    return Fiber.isFiber(blockedOn) && (this.#parents.has(blockedOn) || blockedOn.pollUnsafe() !== undefined)
  }

  parentOf(fiber: BranchFiber): BranchFiber | undefined {
    return this.#parents.get(fiber)
  }

  /** Returns a fiber and its ancestors within the workflow. */
  ancestryOf(fiber: BranchFiber): ReadonlyArray<BranchFiber> {
    const ancestry: Array<BranchFiber> = []
    for (let current = fiber; this.#parents.has(current); current = this.#parents.get(current)!) ancestry.push(current)
    return ancestry
  }
}
