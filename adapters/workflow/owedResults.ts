/**
 * Postpones the interruption of a branch whose activity has succeeded, until the branch has got the result.
 *
 * `withCompensation` registers only when the result reaches it. An uninterruptible write wouldn't do, because Effect delivers the
 * interruption at the end of that region, before the result. So this wraps `interruptUnsafe` of the branch's fiber. It wraps that of
 * its ancestors, too: the compensation may enclose a timeout, a race or `Effect.all`, which fork.
 */
import { Effect, Fiber, Latch } from "effect"
import type { BranchFiber, FiberTree } from "./fibers.ts"

export class OwedResults {
  readonly #onChange: () => void
  readonly #fibers: FiberTree
  readonly #guarded = new WeakSet<BranchFiber>()
  /** The fibers that are owed a result. Each latch opens when its fiber has got it. */
  readonly #owed = new Map<BranchFiber, Latch.Latch>()
  readonly #postponed = new Map<BranchFiber, () => void>()
  readonly #heldBack: Array<() => void> = []
  /** Set during `deliver`: the fibers that still wait. An interruption spreads to all others at once. */
  #waiting: ReadonlySet<BranchFiber> | undefined
  #isClosed = false

  constructor(fibers: FiberTree, onChange: () => void) {
    this.#fibers = fibers
    this.#onChange = onChange
  }

  get isPostponing(): boolean {
    return this.#postponed.size > 0
  }

  /** Notes that a fiber is owed a result, until the end of the `settling` effect that it runs. */
  owe(fiber: BranchFiber): void {
    this.#owed.set(fiber, Latch.makeUnsafe(false))
    for (const one of this.#fibers.lineOf(fiber)) if (!this.#guarded.has(one)) this.#guard(one)
  }

  settling<A, E, R>(step: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.ensuring(
      step,
      Effect.withFiber((fiber) => {
        this.#owed.get(fiber)?.openUnsafe()
        if (this.#owed.delete(fiber) && this.isPostponing) this.#onChange()
        return Effect.void
      })
    )
  }

  /** The guard outlasts the debt, since the fiber may yield between the result and its compensation. */
  #guard(fiber: BranchFiber): void {
    const interrupt = fiber.interruptUnsafe.bind(fiber)
    const interruptUnsafe: BranchFiber["interruptUnsafe"] = (...args) => {
      if (this.#isClosed || this.#waiting?.has(fiber) === false) return interrupt(...args)
      // a branch suspends by interrupting itself
      if (fiber === Fiber.getCurrent() || fiber.pollUnsafe() !== undefined) return interrupt(...args)
      this.#postponed.set(fiber, () => interrupt(...args))
      this.#onChange()
    }
    this.#guarded.add(Object.assign(fiber, { interruptUnsafe }))
  }

  isGuarded(fiber: BranchFiber): boolean {
    return this.#guarded.has(fiber)
  }

  /** Whether an interruption waits for the result that this fiber is owed. */
  isUrgent(fiber: BranchFiber | undefined): boolean {
    return fiber !== undefined && this.#owed.has(fiber) &&
      this.#fibers.lineOf(fiber).some((one) => this.#postponed.has(one))
  }

  /** Returns a wait for each result that is owed now; none within a step that is owed one, which would wait for itself. */
  waitsOf(fiber: BranchFiber): ReadonlyArray<Effect.Effect<void>> {
    if (this.#isClosed || this.#fibers.lineOf(fiber).some((one) => this.#owed.has(one))) return []
    return Array.from(this.#owed.values(), (latch) => latch.await)
  }

  /** Waits until no interruption is postponed, so that a branch that is cut off begins no further step. */
  readonly untilDelivered: Effect.Effect<void> = Effect.suspend(() =>
    this.isPostponing
      ? Effect.callback<void>((done) => void this.#heldBack.push(() => done(this.untilDelivered)))
      : Effect.void
  )

  /** Delivers the interruptions that wait for no result. Returns whether there were any. */
  deliver(): boolean {
    const waiting = new Set(this.#isClosed ? [] : [...this.#owed.keys()].flatMap((fiber) => this.#fibers.lineOf(fiber)))
    const due = [...this.#postponed].filter(([fiber]) => !waiting.has(fiber))
    this.#waiting = waiting
    for (const [fiber, interrupt] of due) {
      this.#postponed.delete(fiber)
      interrupt()
    }
    this.#waiting = undefined
    if (!this.isPostponing) this.#heldBack.splice(0).forEach((resume) => resume())
    return due.length > 0
  }

  /** Postpones no more interruptions. For a pass that starts no compensation, since a replay follows. */
  close(): void {
    this.#isClosed = true
    this.deliver()
  }
}
