/**
 * Schedules the concurrent branches of a pass, which is one run of a workflow's body.
 *
 * - Results are delivered one at a time, in the order of the journal, so a race has the same winner in every replay.
 * - A branch whose result is missing waits in memory while any step is running. Effect would suspend the branch, but a
 *   suspended branch continues only through a replay, which interrupts the activities of the other branches.
 * - An interrupted branch still receives the results of its successful activities (see `owedResults.ts`). All other
 *   branches wait until then.
 * - When no step is running, the pass is idle, and `Pass` decides what happens to the waiting branches.
 */
import { Clock, Context, Duration, Effect, Fiber, Scheduler } from "effect"
import { WebCrypto } from "effect/crypto"
import { AWAITS_RESULT, type BranchFiber, FiberTree } from "./fibers.ts"
import { OwedResults } from "./owedResults.ts"

/** The maximum number of results that are delivered before the scheduler yields to other work. */
const MAX_RESULTS_PER_SLICE = 200
/**
 * A busy branch may never pause, so it can delay an interruption or a timeout by at most this many event loop turns.
 */
const MAX_BUSY_TURNS = 1000

/**
 * The outcome of a wait for a result. With `"missed"`, the branch must suspend. With `"again"`, the branch must check
 * that the result's source still exists, and continue to wait.
 */
export type WaitOutcome = "stored" | "missed" | "again"

/** A step that has started. The step doesn't count as working while code inside it waits for a result. */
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

/** The functions of the pass that `Branches` calls. */
export interface BranchesParts {
  /** Returns the position of a result in the journal, or `undefined` if the result is not stored. */
  readonly indexOf: (key: string) => number | undefined
  /** Called when branches wait and no step is running. `lossReason` is set if an awaited result will never arrive. */
  readonly onIdle: (lossReason: string | undefined) => void
  /** Runs a sleep that is outside of any step. Such a sleep may be the timer of `Effect.timeout`. */
  readonly sleep: (fiber: BranchFiber, ms: number, timer: Effect.Effect<void>) => Effect.Effect<void>
}

/** Delivers stored results to the branches of one pass, and detects when the pass is idle. */
export class Branches {
  readonly fibers: FiberTree = new FiberTree()
  readonly owedResults: OwedResults = new OwedResults(this.fibers, () => this.#advanceSoon())
  readonly #parts: BranchesParts
  readonly #waitersByKey = new Map<string, Set<WaitingBranch>>()
  /** The waiting branches whose results will never come, each with the reason. */
  readonly #lossReasons = new Map<WaitingBranch, string>()
  /** The branches whose results are stored. If `#isSorted` is true, the branch with the earliest result is last. */
  #readyBranches: Array<readonly [index: number, waiter: WaitingBranch]> = []
  readonly #workingSteps = new Set<RunningStep>()
  #context: Context.Context<never> = Context.empty()
  #isSorted = true
  #barrierCount = 0
  /**
   * The number of branches in a short wait before a step or the end of a race. No result is delivered while any waits.
   */
  #holdCount = 0
  /** These two flags record whether a fiber has yielded, or anything else has happened, since `#advance` last ran. */
  #hasYielded = false
  #hasChanged = false
  #isAdvancing = false
  /** The number of sleeps whose timers have fired, but which still wait for owed results. */
  #overdueSleepCount = 0
  #busyTurns = 0

  constructor(parts: BranchesParts) {
    this.#parts = parts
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
          this.#holdCount++
          digestPromise.then(this.#releaseHold, this.#releaseHold)
          return digestPromise
        }
        const clock = Context.get(context, Clock.Clock)
        const sleep = (duration: Duration.Duration) =>
          Effect.withFiber((fiber) =>
            isInStep(fiber) || !Duration.isFinite(duration)
              ? clock.sleep(duration)
              : this.#parts.sleep(fiber, Duration.toMillis(duration), clock.sleep(duration))
          )
        return body.pipe(
          // Effect has had supervisors since 4.1.2. Without a supervisor, no interruption is postponed.
          "withSupervisor" in Effect ? Effect.withSupervisor(this.fibers.supervisor) : (same) => same,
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
                (this.owedResults.isPostponing && this.owedResults.isGuarded(fiber))
              return true
            }
          })
        )
      })
    )
  }

  /**
   * Delays the end of a sleep until the owed results are delivered, so that a timeout loses against an activity that
   * has already finished.
   */
  readonly awaitOwedResults: Effect.Effect<void> = Effect.withFiber((fiber) => {
    const waits = this.owedResults.waitsOf(fiber)
    if (waits.length === 0) return Effect.void
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#overdueSleepCount++),
      () => Effect.andThen(Effect.all(waits), this.awaitDeliveryOf(0)),
      () => Effect.sync(() => this.#overdueSleepCount--)
    )
  })

  /** Runs a short effect, and delivers no results until the effect has ended. */
  holdResultsDuring<A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#holdCount++),
      () => effect,
      () => Effect.sync(this.#releaseHold)
    )
  }

  readonly #releaseHold = (): void => {
    this.#holdCount--
    this.#hasYielded = true
    this.#advanceSoon()
  }

  /**
   * Runs `work` as a step, during which the pass is not idle. The returned effect must run only once. `key` identifies
   * the result that the step stores and then waits for.
   */
  step<A, E, R>(work: Effect.Effect<A, E, R>, key?: string): Effect.Effect<A, E, R> {
    const step: RunningStep = { outer: undefined, key, waiterCount: 0, isOver: false }
    const begin = (context: Context.Context<R>): Context.Context<R> => {
      step.fiber = Fiber.getCurrent()
      step.outer = Context.get(context, CurrentStep)
      return Context.add(context, CurrentStep, this.#updateWorkingSteps(step))
    }
    const gatedWork = Effect.andThen(this.owedResults.untilDelivered, work)
    return Effect.onExit(Effect.updateContext(gatedWork, begin), () => {
      step.isOver = true
      this.#updateWorkingSteps(step)
      this.#advanceSoon()
      return Effect.void
    })
  }

  #updateWorkingSteps(step: RunningStep): RunningStep {
    if (step.isOver || step.waiterCount > 0) this.#workingSteps.delete(step)
    else this.#workingSteps.add(step)
    return step
  }

  /** Waits until a result is stored and all earlier results have been delivered. */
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
          const others = this.#waitersByKey.get(key)
          if (others?.delete(waiter) === true && others.size === 0) this.#waitersByKey.delete(key)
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
      }, { blockedOn: AWAITS_RESULT })
    )
  }

  /** Waits until the first `count` results of the journal have been delivered to the branches that wait for them. */
  awaitDeliveryOf(count: number): Effect.Effect<void> {
    return Effect.callback((done) => {
      // The fractional index lies between two results, and orders such waits by the time of their calls.
      const index = count - 1 / (2 + this.#barrierCount++)
      this.#isSorted = false
      this.#readyBranches.push([index, { resume: () => done(Effect.void) }])
      this.#advanceSoon()
    })
  }

  /** Queues the branches that wait for any of these keys, if the key's result is now stored. */
  noteStored(keys: ReadonlyArray<string>): void {
    for (const key of keys) {
      const [index, waiters] = [this.#parts.indexOf(key), this.#waitersByKey.get(key)]
      if (index === undefined || waiters === undefined) continue
      this.#waitersByKey.delete(key)
      this.#isSorted &&= index < (this.#readyBranches.at(-1)?.[0] ?? Infinity)
      for (const waiter of [...waiters].reverse()) this.#readyBranches.push([index, waiter])
    }
    this.#advanceSoon()
  }

  /**
   * Resumes the branches whose results are missing. With `includesReady`, also resumes those whose results are queued.
   */
  resume(outcome: WaitOutcome, includesReady = false): void {
    const ready = includesReady ? this.#readyBranches.splice(0).map(([, waiter]) => waiter) : []
    const withoutResult = [...this.#waitersByKey.values()].flatMap((waiters) => [...waiters])
    for (const waiter of [...ready, ...withoutResult]) waiter.resume(outcome)
  }

  #advanceSoon(): void {
    this.#hasChanged = true
    if (
      this.#isAdvancing ||
      (this.#readyBranches.length + this.#waitersByKey.size === 0 && !this.owedResults.isPostponing)
    ) return
    this.#isAdvancing = true
    const advance = Effect.map(Effect.yieldNow, () => this.#isAdvancing = this.#advance())
    Effect.runForkWith(this.#context)(
      Effect.whileLoop({ while: () => this.#isAdvancing, body: () => advance, step: () => {} })
    )
  }

  /**
   * Delivers results or reports an idle pass, once no branch has progressed for a turn of the event loop. Returns
   * whether it must run again.
   */
  #advance(): boolean {
    if (this.#holdCount > 0) return false
    const hasProgressed = this.#hasYielded || (this.#hasChanged && this.#readyBranches.length === 0)
    this.#hasYielded = this.#hasChanged = false
    this.#busyTurns = hasProgressed && (this.owedResults.isPostponing || this.#overdueSleepCount > 0)
      ? this.#busyTurns + 1
      : 0
    if (hasProgressed && this.#busyTurns < MAX_BUSY_TURNS) return true
    if (this.owedResults.isPostponing) {
      return this.#hasChanged = this.#deliverUrgentResults() || this.owedResults.deliver()
    }
    if (this.#readyBranches.length > 0) return this.#deliverResults(this.#firstUnawaitedIndex(this.#workingSteps))
    if (this.#workingSteps.size > 0 || this.#waitersByKey.size === 0) return false
    this.#parts.onIdle(this.#lossReasons.values().next().value)
    return this.#hasChanged
  }

  /**
   * Returns the index of the earliest stored result whose step is still running. Later results must not overtake it.
   */
  #firstUnawaitedIndex(steps: Iterable<RunningStep>): number {
    let first = Infinity
    for (const { key } of steps) {
      if (key !== undefined) first = Math.min(first, this.#parts.indexOf(key) ?? first)
    }
    return first
  }

  /** Delivers the results for which postponed interruptions wait. Returns whether there were any such results. */
  #deliverUrgentResults(): boolean {
    const maxIndex = this.#firstUnawaitedIndex(
      [...this.#workingSteps].filter(({ fiber }) => this.owedResults.isUrgent(fiber))
    )
    const urgent = new Set(
      this.#readyBranches.filter(([index, { fiber }]) => index <= maxIndex && this.owedResults.isUrgent(fiber))
    )
    this.#readyBranches = this.#readyBranches.filter((branch) => !urgent.has(branch))
    for (const [, waiter] of [...urgent].sort(([a], [b]) => a - b)) waiter.resume("stored")
    return urgent.size > 0
  }

  #deliverResults(maxIndex: number): boolean {
    this.#hasChanged = true
    for (
      let remaining = MAX_RESULTS_PER_SLICE;
      remaining > 0 && this.#holdCount === 0 && !this.#hasYielded && !this.owedResults.isPostponing;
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
