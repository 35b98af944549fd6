/** The fibers of a pass: which one has forked which, and which are the branches of a race. */
import { Fiber, type Supervisor } from "effect"

export type BranchFiber = Fiber.Fiber<unknown, unknown>

export class FiberTree {
  readonly #parents = new WeakMap<BranchFiber, BranchFiber>()
  readonly #children = new WeakMap<BranchFiber, Set<BranchFiber>>()
  readonly #lanes = new WeakMap<BranchFiber, number>()
  /** The number of branches that are left in the race of each fiber. */
  readonly #racing = new WeakMap<BranchFiber, number>()

  readonly supervisor: Supervisor.Supervisor = {
    onStart: (fiber, named) => {
      // a race names no parent
      const parent = named ?? Fiber.getCurrent()
      if (parent === undefined) return
      this.#parents.set(fiber, parent)
      this.#children.set(parent, (this.#children.get(parent) ?? new Set<BranchFiber>()).add(fiber))
      if (named === undefined) this.#lanes.set(fiber, this.#count(parent, 1))
    },
    onEnd: (fiber) => {
      if (this.#lanes.delete(fiber)) this.#count(this.#parents.get(fiber)!, -1)
      this.#children.get(this.#parents.get(fiber)!)?.delete(fiber)
      this.#parents.delete(fiber)
    },
    onBlock: () => {},
    onUnblock: () => {}
  }

  #count(parent: BranchFiber, by: number): number {
    const count = (this.#racing.get(parent) ?? 0) + by
    this.#racing.set(parent, count)
    return count
  }

  parentOf(fiber: BranchFiber): BranchFiber | undefined {
    return this.#parents.get(fiber)
  }

  /** The position of a branch in its race; `undefined` for other fibers. */
  laneOf(fiber: BranchFiber): number | undefined {
    return this.#lanes.get(fiber)
  }

  /** The branches that are left in the race of a fiber's parent. */
  raceBeside(fiber: BranchFiber): ReadonlyArray<BranchFiber> {
    return [...this.#children.get(this.#parents.get(fiber)!) ?? []].filter((one) => this.#lanes.has(one))
  }

  /** The fibers without children in a subtree, apart from the subtrees of `except`. */
  leavesOf(fiber: BranchFiber, except: ReadonlySet<BranchFiber>): ReadonlyArray<BranchFiber> {
    if (except.has(fiber)) return []
    const children = [...this.#children.get(fiber) ?? []]
    return children.length === 0 ? [fiber] : children.flatMap((child) => this.leavesOf(child, except))
  }

  /** Returns a fiber and its ancestors within the workflow. */
  lineOf(fiber: BranchFiber): ReadonlyArray<BranchFiber> {
    const line: Array<BranchFiber> = []
    for (let at = fiber; this.#parents.has(at); at = this.#parents.get(at)!) line.push(at)
    return line
  }
}
