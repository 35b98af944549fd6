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
import type { BranchFiber, FiberTree } from "./fiberTree.ts"

/**
 * Tracks the fibers that have yet to receive the result of a successful activity, and postpones their interruption
 * until they have received it.
 */
export class UndeliveredResults {
  readonly #onChange: () => void
  readonly #fibers: FiberTree
  readonly #guardedFibers = new WeakSet<BranchFiber>()
  /**
   * The fibers that have yet to receive the result of a successful activity. Each latch opens when its fiber has
   * received the result.
   */
  readonly #owedFibers = new Map<BranchFiber, Latch.Latch>()
  readonly #postponedInterrupts = new Map<BranchFiber, () => void>()
  readonly #blockedSteps: Array<() => void> = []
  /**
   * The fibers that still wait for an activity's result, and their ancestors. This field is set only while `deliver`
   * runs, and any other fiber can then be interrupted immediately.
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

  /**
   * Records that a fiber has yet to receive the result of a successful activity, and postpones interruptions of the
   * fiber and its ancestors. The fiber has received the result when the step that it runs in `markReceivedAfter`
   * returns.
   */
  markUndelivered(fiber: BranchFiber): void {
    this.#owedFibers.set(fiber, Latch.makeUnsafe(false))
    for (const ancestor of this.#fibers.ancestryOf(fiber)) {
      if (!this.#guardedFibers.has(ancestor)) this.#interceptInterrupts(ancestor)
    }
  }

  /** Runs `step`, and then records that the calling fiber has received the result that it was owed. */
  markReceivedAfter<A, E, R>(step: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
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
   * Replaces a fiber's `interruptUnsafe` with a version that postpones the interruption. The replacement stays after
   * the fiber has received its activity's result, since the fiber may yield before it registers its compensation.
   */
  #interceptInterrupts(fiber: BranchFiber): void {
    const interrupt = fiber.interruptUnsafe.bind(fiber)
    const interruptUnsafe: BranchFiber["interruptUnsafe"] = (...args) => {
      if (this.#isClosed || this.#waitingFibers?.has(fiber) === false) return interrupt(...args)
      // A fiber that interrupts itself, which is how a workflow's branch suspends, is interrupted immediately. So is a
      // fiber that has already finished.
      if (fiber === Fiber.getCurrent() || fiber.pollUnsafe() !== undefined) return interrupt(...args)
      this.#postponedInterrupts.set(fiber, () => interrupt(...args))
      this.#onChange()
    }
    this.#guardedFibers.add(Object.assign(fiber, { interruptUnsafe }))
  }

  isGuarded(fiber: BranchFiber): boolean {
    return this.#guardedFibers.has(fiber)
  }

  /**
   * Whether this fiber has yet to receive an activity's result, and an interruption of the fiber or of an ancestor is
   * postponed until then.
   */
  delaysInterruption(fiber: BranchFiber | undefined): boolean {
    return fiber !== undefined && this.#owedFibers.has(fiber) &&
      this.#fibers.ancestryOf(fiber).some((ancestor) => this.#postponedInterrupts.has(ancestor))
  }

  /**
   * Returns one effect for each activity result that has yet to reach its fiber. Each effect waits until its result is
   * delivered. Returns no effects if `fiber` or an ancestor is itself owed a result, since the fiber would wait for
   * itself.
   */
  resultWaitsFor(fiber: BranchFiber): ReadonlyArray<Effect.Effect<void>> {
    if (this.#isClosed || this.#fibers.ancestryOf(fiber).some((ancestor) => this.#owedFibers.has(ancestor))) return []
    return Array.from(this.#owedFibers.values(), (latch) => latch.await)
  }

  /** Waits until no interruption is postponed, so that an interrupted branch starts no further step. */
  readonly untilInterruptsDelivered: Effect.Effect<void> = Effect.suspend(() =>
    this.isPostponing
      ? Effect.callback<void>((done) => void this.#blockedSteps.push(() => done(this.untilInterruptsDelivered)))
      : Effect.void
  )

  /**
   * Carries out the postponed interruptions of the fibers that have received their activity results. Returns whether
   * any fiber was interrupted.
   */
  deliver(): boolean {
    const fibersAwaitingResults = new Set(
      this.#isClosed ? [] : [...this.#owedFibers.keys()].flatMap((fiber) => this.#fibers.ancestryOf(fiber))
    )
    const dueInterrupts = [...this.#postponedInterrupts].filter(([fiber]) => !fibersAwaitingResults.has(fiber))
    this.#waitingFibers = fibersAwaitingResults
    for (const [fiber, interrupt] of dueInterrupts) {
      this.#postponedInterrupts.delete(fiber)
      interrupt()
    }
    this.#waitingFibers = undefined
    if (!this.isPostponing) this.#blockedSteps.splice(0).forEach((resume) => resume())
    return dueInterrupts.length > 0
  }

  /**
   * Stops postponing interruptions, and carries out those that are pending. This is safe when the workflow's body is
   * stopped without running its compensations, because a replay follows.
   */
  close(): void {
    this.#isClosed = true
    this.deliver()
  }
}
