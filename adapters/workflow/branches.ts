/**
 * Schedules the concurrent branches of a pass, which is one run of a workflow's body.
 *
 * - Results are delivered one at a time, in the order of the journal, so a race has the same winner in every replay.
 * - A branch whose result is missing waits in memory while any step is running. Effect would suspend the branch, but a
 *   suspended branch continues only through a replay, which interrupts the activities of the other branches.
 * - An interrupted branch still receives the results of its successful activities (see `undeliveredResults.ts`). All
 *   other branches wait until then.
 * - When no step is running, the pass is idle, and `Pass` decides what happens to the waiting branches.
 */
import { Clock, Context, Duration, Effect, Fiber, Scheduler } from "effect"
import { WebCrypto } from "effect/crypto"
import { AWAITS_RESULT_LABEL, type BranchFiber, FiberTree } from "./fiberTree.ts"
import { UndeliveredResults } from "./undeliveredResults.ts"

/** The maximum number of results that are delivered before the scheduler yields to other work. */
const MAX_RESULTS_PER_SLICE = 200
/**
 * The maximum number of event loop iterations by which a busy branch of a workflow can delay an interruption or a
 * timeout. The limit is needed because a branch may never pause.
 */
const MAX_BUSY_ITERATIONS = 1000

/**
 * Tells a branch of a workflow why its wait for a step's result has ended. With `"stored"`, the result is in the
 * journal. With `"missed"`, the branch must suspend. With `"again"`, the branch must check that the child workflow or
 * job that produces the result still exists, and then wait again.
 */
export type WaitOutcome = "stored" | "missed" | "again"

/**
 * A workflow step that has started. While code inside the step waits for a result (`waiterCount > 0`), the step is not
 * among the working steps, so it doesn't prevent the workflow from suspending.
 */
interface RunningStep {
  outer: RunningStep | undefined
  fiber?: BranchFiber | undefined
  readonly key: string | undefined
  waiterCount: number
  isOver: boolean
}

interface WaitingBranch {
  readonly fiber?: BranchFiber
  readonly resume: (outcome: WaitOutcome) => void
}

const CurrentStep = Context.Reference<RunningStep | undefined>("sworm/workflow/CurrentStep", {
  defaultValue: () => undefined
})

/** Whether a fiber is running inside a step. */
export const isInStep = (fiber: BranchFiber): boolean => fiber.getRef(CurrentStep) !== undefined

/** The callbacks that `Branches` needs from its pass, which is one run of a workflow's body. */
export interface BranchesParts {
  /** Returns the position of a result in the journal, or `undefined` if the result is not stored. */
  readonly indexOf: (key: string) => number | undefined
  /** Called when branches wait and no step is running. `lossReason` is set if an awaited result will never arrive. */
  readonly onIdle: (lossReason: string | undefined) => void
  /**
   * Runs an `Effect.sleep` that the workflow's body calls outside of any step. Such a sleep may be the timer of
   * `Effect.timeout`.
   */
  readonly sleep: (fiber: BranchFiber, ms: number, timer: Effect.Effect<void>) => Effect.Effect<void>
}

/**
 * Delivers stored results to the concurrent branches of one pass, and detects when all branches are waiting and no step
 * is running.
 */
export class Branches {
  readonly fibers: FiberTree = new FiberTree()
  readonly undeliveredResults: UndeliveredResults = new UndeliveredResults(this.fibers, () => this.#scheduleDelivery())
  readonly #callbacks: BranchesParts
  readonly #waitersByKey = new Map<string, Set<WaitingBranch>>()
  /** The waiting branches whose results will never come, each with the reason. */
  readonly #lossReasons = new Map<WaitingBranch, string>()
  /** The branches whose results are stored. If `#isSorted` is true, the branch with the earliest result is last. */
  #readyBranches: Array<readonly [index: number, waiter: WaitingBranch]> = []
  readonly #workingSteps = new Set<RunningStep>()
  #context: Context.Context<never> = Context.empty()
  #isSorted = true
  #deliveryWaitCount = 0
  /**
   * The number of branches that are briefly waiting, either for Effect to hash an id or for the winner of a race to be
   * stored. No result is delivered while this number is above zero.
   */
  #deliveryHoldCount = 0
  /** These two flags record whether a fiber has yielded, or anything else has happened, since `#deliverOrReportIdle` last ran. */
  #hasYielded = false
  #hasChanged = false
  #isDeliveryScheduled = false
  /**
   * The number of sleeps whose timers have fired, but which may not return until finished activities have delivered
   * their results.
   */
  #overdueSleepCount = 0
  #busyIterations = 0

  constructor(parts: BranchesParts) {
    this.#callbacks = parts
  }

  get awaitedKeys(): Iterable<string> {
    return this.#waitersByKey.keys()
  }

  get awaitedCount(): number {
    return this.#waitersByKey.size
  }

  /**
   * Runs the body of the workflow with services that detect when a fiber pauses between two steps. A fiber does so when
   * it yields, and when Effect hashes an id.
   */
  watch<A, E, R>(body: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return WebCrypto.WebCrypto.use((crypto) =>
      Effect.contextWith((context: Context.Context<never>) => {
        const scheduler = Context.get(context, Scheduler.Scheduler)
        this.#context = Context.make(Scheduler.Scheduler, scheduler)
        const digest: SubtleCrypto["digest"] = (...args) => {
          const digestPromise = crypto.subtle.digest(...args)
          if (Fiber.getCurrent()?.getRef(CurrentStep) !== undefined) return digestPromise
          this.#deliveryHoldCount++
          digestPromise.then(this.#releaseDeliveryHold, this.#releaseDeliveryHold)
          return digestPromise
        }
        const clock = Context.get(context, Clock.Clock)
        const sleep = (duration: Duration.Duration) =>
          Effect.withFiber((fiber) =>
            isInStep(fiber) || !Duration.isFinite(duration)
              ? clock.sleep(duration)
              : this.#callbacks.sleep(fiber, Duration.toMillis(duration), clock.sleep(duration))
          )
        return this.fibers.supervise(body).pipe(
          Effect.provideService(Clock.Clock, withMember(clock, "sleep", sleep)),
          Effect.provideService(
            WebCrypto.WebCrypto,
            withMember(crypto, "subtle", withMember(crypto.subtle, "digest", digest))
          ),
          Effect.provideService(Scheduler.Scheduler, {
            executionMode: scheduler.executionMode,
            makeDispatcher: () => scheduler.makeDispatcher(),
            shouldYield: (fiber) => {
              if (!scheduler.shouldYield(fiber)) return false
              this.#hasYielded ||= fiber.getRef(CurrentStep) === undefined ||
                (this.undeliveredResults.isPostponing && this.undeliveredResults.isGuarded(fiber))
              return true
            }
          })
        )
      })
    )
  }

  /**
   * Waits until each activity that has already succeeded has delivered its result to its branch. An `Effect.sleep` in a
   * workflow waits for this before it returns. A timeout is a race against such a sleep, so it could otherwise win
   * against an activity that has succeeded, and interrupt the branch before the result arrives.
   */
  readonly awaitOwedResults: Effect.Effect<void> = Effect.withFiber((fiber) => {
    const waits = this.undeliveredResults.resultWaitsFor(fiber)
    if (waits.length === 0) return Effect.void
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#overdueSleepCount++),
      () => Effect.andThen(Effect.all(waits), this.awaitDeliveryOf(0)),
      () => Effect.sync(() => this.#overdueSleepCount--)
    )
  })

  /** Runs a short effect, and delivers no stored results to the workflow's branches until the effect has finished. */
  holdResultsDuring<A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#deliveryHoldCount++),
      () => effect,
      () => Effect.sync(this.#releaseDeliveryHold)
    )
  }

  readonly #releaseDeliveryHold = (): void => {
    this.#deliveryHoldCount--
    this.#hasYielded = true
    this.#scheduleDelivery()
  }

  /**
   * Runs `work` as a workflow step, so that the workflow doesn't suspend while `work` runs. The returned effect must
   * run only once. `key` is the journal key of the result that the step stores and then waits for.
   */
  step<A, E, R>(work: Effect.Effect<A, E, R>, key?: string): Effect.Effect<A, E, R> {
    const step: RunningStep = { outer: undefined, key, waiterCount: 0, isOver: false }
    const enterStep = (context: Context.Context<R>): Context.Context<R> => {
      step.fiber = Fiber.getCurrent()
      step.outer = Context.get(context, CurrentStep)
      return Context.add(context, CurrentStep, this.#updateWorkingSteps(step))
    }
    const workAfterInterruptions = Effect.andThen(this.undeliveredResults.untilInterruptsDelivered, work)
    return Effect.onExit(Effect.updateContext(workAfterInterruptions, enterStep), () => {
      step.isOver = true
      this.#updateWorkingSteps(step)
      this.#scheduleDelivery()
      return Effect.void
    })
  }

  #updateWorkingSteps(step: RunningStep): RunningStep {
    if (step.isOver || step.waiterCount > 0) this.#workingSteps.delete(step)
    else this.#workingSteps.add(step)
    return step
  }

  /**
   * Waits until the result with this key is in the journal, and all results before it in the journal have been
   * delivered.
   */
  wait(key: string, lossReason?: string): Effect.Effect<WaitOutcome> {
    return Effect.withFiber((fiber) =>
      Effect.callback<WaitOutcome>((done) => {
        const enclosingStep = fiber.getRef(CurrentStep)
        const countWaiter = (delta: number): void => {
          for (let step = enclosingStep; step !== undefined; step = this.#updateWorkingSteps(step).outer) {
            step.waiterCount += delta
          }
        }
        let isWaiting = true
        const stopWaiting = (): void => {
          if (isWaiting) countWaiter(-1)
          isWaiting = false
          this.#lossReasons.delete(waiter)
          const waitersForKey = this.#waitersByKey.get(key)
          if (waitersForKey?.delete(waiter) === true && waitersForKey.size === 0) this.#waitersByKey.delete(key)
        }
        const resume = (outcome: WaitOutcome): void => {
          stopWaiting()
          done(Effect.succeed(outcome))
        }
        const waiter: WaitingBranch = { fiber, resume }
        if (lossReason !== undefined) this.#lossReasons.set(waiter, lossReason)
        countWaiter(1)
        this.#waitersByKey.set(key, (this.#waitersByKey.get(key) ?? new Set<WaitingBranch>()).add(waiter))
        this.noteStored([key])
        return Effect.sync(stopWaiting)
      }, { blockedOn: AWAITS_RESULT_LABEL })
    )
  }

  /** Waits until the first `count` results of the journal have been delivered to the branches that wait for them. */
  awaitDeliveryOf(count: number): Effect.Effect<void> {
    return Effect.callback((done) => {
      // The waiter gets a fractional index, which sorts it after the first `count` results and before the next result.
      // The fraction grows with each call, so waiters with the same `count` resume in the order of their calls.
      const index = count - 1 / (2 + this.#deliveryWaitCount++)
      this.#isSorted = false
      this.#readyBranches.push([index, { resume: () => done(Effect.void) }])
      this.#scheduleDelivery()
    })
  }

  /** Queues the branches that wait for any of these keys, if the key's result is now stored. */
  noteStored(keys: ReadonlyArray<string>): void {
    for (const key of keys) {
      const [index, waiters] = [this.#callbacks.indexOf(key), this.#waitersByKey.get(key)]
      if (index === undefined || waiters === undefined) continue
      this.#waitersByKey.delete(key)
      this.#isSorted &&= index < (this.#readyBranches.at(-1)?.[0] ?? Infinity)
      for (const waiter of [...waiters].reverse()) this.#readyBranches.push([index, waiter])
    }
    this.#scheduleDelivery()
  }

  /**
   * Resumes the branches that wait for a result that is not in the journal. With `includesReady`, also resumes the
   * branches whose results are stored but not yet delivered.
   */
  resume(outcome: WaitOutcome, includesReady = false): void {
    const readyWaiters = includesReady ? this.#readyBranches.splice(0).map(([, waiter]) => waiter) : []
    const waitersWithoutResult = [...this.#waitersByKey.values()].flatMap((waiters) => [...waiters])
    for (const waiter of [...readyWaiters, ...waitersWithoutResult]) waiter.resume(outcome)
  }

  #scheduleDelivery(): void {
    this.#hasChanged = true
    if (
      this.#isDeliveryScheduled ||
      (this.#readyBranches.length + this.#waitersByKey.size === 0 && !this.undeliveredResults.isPostponing)
    ) return
    this.#isDeliveryScheduled = true
    const deliverAfterYield = Effect.map(Effect.yieldNow, () => this.#isDeliveryScheduled = this.#deliverOrReportIdle())
    Effect.runForkWith(this.#context)(
      Effect.whileLoop({ while: () => this.#isDeliveryScheduled, body: () => deliverAfterYield, step: () => {} })
    )
  }

  /**
   * Delivers stored results to their branches, or calls `onIdle` if all branches wait and no step is running. Does
   * neither until a whole event loop iteration has passed in which no branch has progressed. Returns whether the caller
   * must call this method again.
   */
  #deliverOrReportIdle(): boolean {
    if (this.#deliveryHoldCount > 0) return false
    const hasProgressed = this.#hasYielded || (this.#hasChanged && this.#readyBranches.length === 0)
    this.#hasYielded = this.#hasChanged = false
    this.#busyIterations = hasProgressed && (this.undeliveredResults.isPostponing || this.#overdueSleepCount > 0)
      ? this.#busyIterations + 1
      : 0
    if (hasProgressed && this.#busyIterations < MAX_BUSY_ITERATIONS) return true
    if (this.undeliveredResults.isPostponing) {
      return this.#hasChanged = this.#deliverUrgentResults() || this.undeliveredResults.deliver()
    }
    if (this.#readyBranches.length > 0) return this.#deliverResults(this.#firstUnawaitedIndex(this.#workingSteps))
    if (this.#workingSteps.size > 0 || this.#waitersByKey.size === 0) return false
    this.#callbacks.onIdle(this.#lossReasons.values().next().value)
    return this.#hasChanged
  }

  /**
   * Returns the journal position of the earliest result that is stored, but that its step has not yet begun to wait
   * for. Results after that position must not be delivered yet, or they would be out of order.
   */
  #firstUnawaitedIndex(steps: Iterable<RunningStep>): number {
    let first = Infinity
    for (const { key } of steps) {
      if (key !== undefined) first = Math.min(first, this.#callbacks.indexOf(key) ?? first)
    }
    return first
  }

  /**
   * Delivers activity results to the branches whose interruption is postponed until they have those results. Returns
   * whether any result was delivered.
   */
  #deliverUrgentResults(): boolean {
    const maxIndex = this.#firstUnawaitedIndex(
      [...this.#workingSteps].filter(({ fiber }) => this.undeliveredResults.delaysInterruption(fiber))
    )
    const urgentBranches = new Set(
      this.#readyBranches.filter(([index, { fiber }]) =>
        index <= maxIndex && this.undeliveredResults.delaysInterruption(fiber)
      )
    )
    this.#readyBranches = this.#readyBranches.filter((branch) => !urgentBranches.has(branch))
    for (const [, waiter] of [...urgentBranches].sort(([a], [b]) => a - b)) waiter.resume("stored")
    return urgentBranches.size > 0
  }

  #deliverResults(maxIndex: number): boolean {
    this.#hasChanged = true
    for (
      let remaining = MAX_RESULTS_PER_SLICE;
      remaining > 0 && this.#deliveryHoldCount === 0 && !this.#hasYielded && !this.undeliveredResults.isPostponing;
      remaining--
    ) {
      if (!this.#isSorted) this.#readyBranches.sort(([a], [b]) => b - a)
      this.#isSorted = true
      if ((this.#readyBranches.at(-1)?.[0] ?? 0) > maxIndex) return remaining < MAX_RESULTS_PER_SLICE
      this.#readyBranches.pop()?.[1].resume("stored")
    }
    return true
  }
}

/**
 * Returns a proxy of `target` with one member replaced. Methods are bound, since native methods reject a proxy as
 * `this`.
 */
const withMember = <A extends object>(target: A, name: keyof A, value: unknown): A =>
  new Proxy(target, {
    get: (_, key) => {
      const member: unknown = key === name ? value : Reflect.get(target, key)
      return typeof member === "function" ? member.bind(target) : member
    }
  })
