/** The fibers of a pass: which one has forked which, and whether they all wait for results. */
import { Fiber, type Supervisor } from "effect"
import { UserFinalizers } from "./finalizers.ts"

export type BranchFiber = Fiber.Fiber<unknown, unknown>

/** The `blockedOn` label of a fiber that waits for a result in the journal. */
export const AWAITS_RESULT: object = {}

export class FiberTree {
  readonly finalizers: UserFinalizers = new UserFinalizers()
  readonly #parents = new WeakMap<BranchFiber, BranchFiber>()
  /** The fibers that run, or that wait for something outside the pass, such as a timer or a promise. */
  readonly #active = new Set<BranchFiber>()

  readonly supervisor: Supervisor.Supervisor = {
    onStart: (fiber, named) => {
      this.#active.add(fiber)
      // a race names no parent
      const parent = named ?? Fiber.getCurrent()
      if (parent === undefined) return
      this.#parents.set(fiber, parent)
      this.finalizers.noteFork(fiber, parent)
    },
    onEnd: (fiber) => {
      this.#active.delete(fiber)
      this.#parents.delete(fiber)
    },
    onBlock: (fiber, blockedOn) => {
      if (!this.#isWithinPass(blockedOn)) return
      this.#active.delete(fiber)
      this.finalizers.noteWaiting(fiber)
    },
    onUnblock: (fiber) => {
      this.#active.add(fiber)
      this.finalizers.noteResumed(fiber)
    }
  }

  /** Whether only a new result can make the body or any other fiber continue. Without a supervisor, the body is unknown. */
  awaitsOnlyResults(body: BranchFiber): boolean {
    return this.#parents.has(body) && this.#active.size === 0
  }

  #isWithinPass(blockedOn: unknown): boolean {
    // A set holds the fibers that a race or a concurrent `forEach` has forked.
    if (blockedOn === AWAITS_RESULT || blockedOn instanceof Set) return true
    if (Array.isArray(blockedOn)) return blockedOn.every((one) => this.#isWithinPass(one))
    return Fiber.isFiber(blockedOn) && (this.#parents.has(blockedOn) || blockedOn.pollUnsafe() !== undefined)
  }

  parentOf(fiber: BranchFiber): BranchFiber | undefined {
    return this.#parents.get(fiber)
  }

  /** Returns a fiber and its ancestors within the workflow. */
  lineOf(fiber: BranchFiber): ReadonlyArray<BranchFiber> {
    const line: Array<BranchFiber> = []
    for (let at = fiber; this.#parents.has(at); at = this.#parents.get(at)!) line.push(at)
    return line
  }
}
