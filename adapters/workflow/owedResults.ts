/**
 * Postpones the interruption of a branch whose activity has succeeded, until the branch has received the result. In the
 * meantime, the branch is _owed_ that result.
 *
 * `withCompensation` registers its compensation only when the result reaches it. An uninterruptible write would not be
 * enough, because Effect delivers the interruption at the end of that region, before the result. This module therefore
 * wraps `interruptUnsafe` of the branch's fiber. It also wraps that method of the fiber's ancestors, since the
 * compensation may enclose a timeout, a race or `Effect.all`, all of which fork.
 */
import { Effect, Fiber, Latch } from "effect"
import type { BranchFiber, FiberTree } from "./fibers.ts"

export class OwedResults {
  readonly #onChange: () => void
  readonly #fibers: FiberTree
  readonly #guardedFibers = new WeakSet<BranchFiber>()
  /** The fibers that are owed a result. Each latch opens when its fiber has received the result. */
  readonly #owedFibers = new Map<BranchFiber, Latch.Latch>()
  readonly #postponedInterrupts = new Map<BranchFiber, () => void>()
  readonly #blockedSteps: Array<() => void> = []
  /**
   * The fibers that still wait for results, set only during `deliver`. All other fibers are interrupted immediately.
   */
  #waitingFibers: ReadonlySet<BranchFiber> | undefined
  #isClosed = false

  constructor(fibers: FiberTree, onChange: () => void) {
    this.#fibers = fibers
    this.#onChange = onChange
  }

  get isPostponing(): boolean {
    return this.#postponedInterrupts.size > 0
  }

  /** Records that a fiber is owed a result. The debt ends with the step that the fiber runs in `settleAfter`. */
  owe(fiber: BranchFiber): void {
    this.#owedFibers.set(fiber, Latch.makeUnsafe(false))
    for (const ancestor of this.#fibers.ancestryOf(fiber)) if (!this.#guardedFibers.has(ancestor)) this.#guard(ancestor)
  }

  settleAfter<A, E, R>(step: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.ensuring(
      step,
      Effect.withFiber((fiber) => {
        this.#owedFibers.get(fiber)?.openUnsafe()
        if (this.#owedFibers.delete(fiber) && this.isPostponing) this.#onChange()
        return Effect.void
      })
    )
  }

  /**
   * Postpones the interruptions of a fiber. The guard stays after the result is delivered, since the fiber may yield
   * before it registers its compensation.
   */
  #guard(fiber: BranchFiber): void {
    const interrupt = fiber.interruptUnsafe.bind(fiber)
    const interruptUnsafe: BranchFiber["interruptUnsafe"] = (...args) => {
      if (this.#isClosed || this.#waitingFibers?.has(fiber) === false) return interrupt(...args)
      // A branch suspends by interrupting itself, and that must not be postponed.
      if (fiber === Fiber.getCurrent() || fiber.pollUnsafe() !== undefined) return interrupt(...args)
      this.#postponedInterrupts.set(fiber, () => interrupt(...args))
      this.#onChange()
    }
    this.#guardedFibers.add(Object.assign(fiber, { interruptUnsafe }))
  }

  isGuarded(fiber: BranchFiber): boolean {
    return this.#guardedFibers.has(fiber)
  }

  /** Whether an interruption waits for the result that this fiber is owed. */
  isUrgent(fiber: BranchFiber | undefined): boolean {
    return fiber !== undefined && this.#owedFibers.has(fiber) &&
      this.#fibers.ancestryOf(fiber).some((ancestor) => this.#postponedInterrupts.has(ancestor))
  }

  /**
   * Returns an effect that waits for each result that is currently owed. Returns no effects inside a step that is owed
   * a result, since that step would wait for itself.
   */
  waitsOf(fiber: BranchFiber): ReadonlyArray<Effect.Effect<void>> {
    if (this.#isClosed || this.#fibers.ancestryOf(fiber).some((ancestor) => this.#owedFibers.has(ancestor))) return []
    return Array.from(this.#owedFibers.values(), (latch) => latch.await)
  }

  /** Waits until no interruption is postponed, so that an interrupted branch starts no further step. */
  readonly untilDelivered: Effect.Effect<void> = Effect.suspend(() =>
    this.isPostponing
      ? Effect.callback<void>((done) => void this.#blockedSteps.push(() => done(this.untilDelivered)))
      : Effect.void
  )

  /** Delivers the interruptions that no longer wait for a result. Returns whether there were any such interruptions. */
  deliver(): boolean {
    const waiting = new Set(
      this.#isClosed ? [] : [...this.#owedFibers.keys()].flatMap((fiber) => this.#fibers.ancestryOf(fiber))
    )
    const due = [...this.#postponedInterrupts].filter(([fiber]) => !waiting.has(fiber))
    this.#waitingFibers = waiting
    for (const [fiber, interrupt] of due) {
      this.#postponedInterrupts.delete(fiber)
      interrupt()
    }
    this.#waitingFibers = undefined
    if (!this.isPostponing) this.#blockedSteps.splice(0).forEach((resume) => resume())
    return due.length > 0
  }

  /** Stops postponing interruptions. This is for a pass that runs no compensations, because a replay follows it. */
  close(): void {
    this.#isClosed = true
    this.deliver()
  }
}
