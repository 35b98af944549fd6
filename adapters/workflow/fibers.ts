/** The fibers of a pass: which one has forked which. */
import { Fiber, type Supervisor } from "effect"

export type BranchFiber = Fiber.Fiber<unknown, unknown>

export class FiberTree {
  readonly #parents = new WeakMap<BranchFiber, BranchFiber>()

  readonly supervisor: Supervisor.Supervisor = {
    onStart: (fiber, named) => {
      // a race names no parent
      const parent = named ?? Fiber.getCurrent()
      if (parent !== undefined) this.#parents.set(fiber, parent)
    },
    onEnd: (fiber) => this.#parents.delete(fiber),
    onBlock: () => {},
    onUnblock: () => {}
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
