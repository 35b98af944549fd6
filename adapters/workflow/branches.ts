/**
 * Schedules the concurrent branches of a pass.
 *
 * - Results are handed out one at a time, in the order of the journal. So a race has the same winner in every replay.
 * - A branch that lacks a result waits in memory while any step is under way. Effect would suspend it, and a suspended branch
 *   goes on only by a replay, which cuts off the activities of the others.
 * - A branch that is cut off still gets the results that it is owed (`owedResults.ts`). All others wait meanwhile.
 * - When no step is under way, the pass is at rest, and its owner decides what becomes of the waiting branches.
 */
import { Clock, Context, Duration, Effect, Fiber, Scheduler } from "effect"
import { WebCrypto } from "effect/crypto"
import { AWAITS_RESULT, type BranchFiber, FiberTree } from "./fibers.ts"
import { OwedResults } from "./owedResults.ts"

/** Results that are handed out before other work gets a turn. */
const SLICE = 200
/** Turns of the event loop for which a busy branch may delay an interruption or a timeout. It may never pause. */
const MAX_BUSY_TURNS = 1000

/** `"missed"`: the branch is to suspend. `"again"`: it is to look at the source of its result, and wait on. */
export type Awaited = "stored" | "missed" | "again"

/** Work under way. It doesn't count while code within it waits for a result. */
interface RunningStep {
  outer: RunningStep | undefined
  fiber?: BranchFiber | undefined
  readonly key: string | undefined
  waiters: number
  isOver: boolean
}

interface WaitingBranch {
  readonly fiber?: BranchFiber
  readonly resume: (awaited: Awaited) => void
}

const CurrentStep = Context.Reference<RunningStep | undefined>("sworm/workflow/CurrentStep", {
  defaultValue: () => undefined
})

export const isInStep = (fiber: BranchFiber): boolean => fiber.getRef(CurrentStep) !== undefined

export interface BranchesParts {
  /** The position of a result in the journal. */
  readonly indexOf: (key: string) => number | undefined
  readonly onRest: (trouble: string | undefined) => void
  /** Runs a sleep outside steps, which may be a timeout. */
  readonly sleep: (fiber: BranchFiber, ms: number, timer: Effect.Effect<void>) => Effect.Effect<void>
}

export class Branches {
  readonly fibers: FiberTree = new FiberTree()
  readonly owed: OwedResults = new OwedResults(this.fibers, () => this.#advanceSoon())
  readonly #parts: BranchesParts
  readonly #waiting = new Map<string, Set<WaitingBranch>>()
  /** The waiting branches whose results will never come, each with the reason. */
  readonly #troubles = new Map<WaitingBranch, string>()
  /** Branches whose results are stored; the earliest is the last, once it is sorted. */
  #ready: Array<readonly [index: number, waiter: WaitingBranch]> = []
  readonly #working = new Set<RunningStep>()
  #context: Context.Context<never> = Context.empty()
  #isSorted = true
  #queued = 0
  /** Short waits of branches that are on their way to a step, or to the end of a race. */
  #holds = 0
  /** Whether a fiber has yielded, and whether anything else has happened, since the last look. */
  #hasYielded = false
  #hasChanged = false
  #isAdvancing = false
  /** Sleeps that are over, and wait for owed results. */
  #overdue = 0
  #busyTurns = 0

  constructor(parts: BranchesParts) {
    this.#parts = parts
  }

  get awaitedKeys(): Iterable<string> {
    return this.#waiting.keys()
  }

  get awaitedCount(): number {
    return this.#waiting.size
  }

  /** Runs the body of the workflow. Its fibers pause between two steps when they yield, and when effect hashes an id. */
  watch<A, E, R>(body: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return WebCrypto.WebCrypto.use((crypto) =>
      Effect.contextWith((context: Context.Context<never>) => {
        const scheduler = Context.get(context, Scheduler.Scheduler)
        this.#context = Context.make(Scheduler.Scheduler, scheduler)
        const digest: SubtleCrypto["digest"] = (...args) => {
          const hashed = crypto.subtle.digest(...args)
          if (Fiber.getCurrent()?.getRef(CurrentStep) !== undefined) return hashed
          this.#holds++
          hashed.then(this.#release, this.#release)
          return hashed
        }
        const clock = Context.get(context, Clock.Clock)
        const sleep = (duration: Duration.Duration) =>
          Effect.withFiber((fiber) =>
            isInStep(fiber) || !Duration.isFinite(duration)
              ? clock.sleep(duration)
              : this.#parts.sleep(fiber, Duration.toMillis(duration), clock.sleep(duration))
          )
        return body.pipe(
          // Effect has supervisors since 4.1.2. Without one, no interruption is postponed
          "withSupervisor" in Effect ? Effect.withSupervisor(this.fibers.supervisor) : (same) => same,
          Effect.provideService(Clock.Clock, replacing(clock, "sleep", sleep)),
          Effect.provideService(
            WebCrypto.WebCrypto,
            replacing(crypto, "subtle", replacing(crypto.subtle, "digest", digest))
          ),
          Effect.provideService(Scheduler.Scheduler, {
            executionMode: scheduler.executionMode,
            makeDispatcher: () => scheduler.makeDispatcher(),
            shouldYield: (fiber) => {
              if (!scheduler.shouldYield(fiber)) return false
              this.#hasYielded ||= fiber.getRef(CurrentStep) === undefined ||
                (this.owed.isPostponing && this.owed.isGuarded(fiber))
              return true
            }
          })
        )
      })
    )
  }

  /** Ends a sleep of the body after the results that are owed, so that a timeout loses against an activity that has ended. */
  readonly behindOwed: Effect.Effect<void> = Effect.withFiber((fiber) => {
    const waits = this.owed.waitsOf(fiber)
    if (waits.length === 0) return Effect.void
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#overdue++),
      () => Effect.andThen(Effect.all(waits), this.behind(0)),
      () => Effect.sync(() => this.#overdue--)
    )
  })

  /** Keeps all results back during a short effect. */
  hold<A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.acquireUseRelease(Effect.sync(() => this.#holds++), () => effect, () => Effect.sync(this.#release))
  }

  readonly #release = (): void => {
    this.#holds--
    this.#hasYielded = true
    this.#advanceSoon()
  }

  /** Runs work, once, during which the pass is not at rest. `key`: the result that it stores, and then asks for. */
  step<A, E, R>(work: Effect.Effect<A, E, R>, key?: string): Effect.Effect<A, E, R> {
    const step: RunningStep = { outer: undefined, key, waiters: 0, isOver: false }
    const begin = (context: Context.Context<R>): Context.Context<R> => {
      step.fiber = Fiber.getCurrent()
      step.outer = Context.get(context, CurrentStep)
      return Context.add(context, CurrentStep, this.#update(step))
    }
    const gated = Effect.andThen(this.owed.untilDelivered, work)
    return Effect.onExit(Effect.updateContext(gated, begin), () => {
      step.isOver = true
      this.#update(step)
      this.#advanceSoon()
      return Effect.void
    })
  }

  #update(step: RunningStep): RunningStep {
    if (step.isOver || step.waiters > 0) this.#working.delete(step)
    else this.#working.add(step)
    return step
  }

  /** Waits for a result, and for its turn. */
  wait(key: string, trouble?: string): Effect.Effect<Awaited> {
    return Effect.withFiber((fiber) =>
      Effect.callback<Awaited>((done) => {
        const within = fiber.getRef(CurrentStep)
        const count = (by: number): void => {
          for (let step = within; step !== undefined; step = this.#update(step).outer) step.waiters += by
        }
        let isWaiting = true
        const leave = (): void => {
          if (isWaiting) count(-1)
          isWaiting = false
          this.#troubles.delete(waiter)
          const others = this.#waiting.get(key)
          if (others?.delete(waiter) === true && others.size === 0) this.#waiting.delete(key)
        }
        const resume = (awaited: Awaited): void => {
          leave()
          done(Effect.succeed(awaited))
        }
        const waiter: WaitingBranch = { fiber, resume }
        if (trouble !== undefined) this.#troubles.set(waiter, trouble)
        count(1)
        this.#waiting.set(key, (this.#waiting.get(key) ?? new Set<WaitingBranch>()).add(waiter))
        this.see([key])
        return Effect.sync(leave)
      }, { blockedOn: AWAITS_RESULT })
    )
  }

  /** Waits until the first results of the journal are handed out to the branches that ask for them. */
  behind(count: number): Effect.Effect<void> {
    return Effect.callback((done) => {
      // between two results, in the order of the calls
      const index = count - 1 / (2 + this.#queued++)
      this.#isSorted = false
      this.#ready.push([index, { resume: () => done(Effect.void) }])
      this.#advanceSoon()
    })
  }

  /** Called with keys that may have been stored. */
  see(keys: ReadonlyArray<string>): void {
    for (const key of keys) {
      const [index, waiters] = [this.#parts.indexOf(key), this.#waiting.get(key)]
      if (index === undefined || waiters === undefined) continue
      this.#waiting.delete(key)
      this.#isSorted &&= index < (this.#ready.at(-1)?.[0] ?? Infinity)
      for (const waiter of [...waiters].reverse()) this.#ready.push([index, waiter])
    }
    this.#advanceSoon()
  }

  /** Resumes the branches that lack their results; with `isAll`, those that wait for their turn, too. */
  resume(awaited: Awaited, isAll = false): void {
    const ready = isAll ? this.#ready.splice(0).map(([, waiter]) => waiter) : []
    const lacking = [...this.#waiting.values()].flatMap((waiters) => [...waiters])
    for (const waiter of [...ready, ...lacking]) waiter.resume(awaited)
  }

  #advanceSoon(): void {
    this.#hasChanged = true
    if (this.#isAdvancing || (this.#ready.length + this.#waiting.size === 0 && !this.owed.isPostponing)) return
    this.#isAdvancing = true
    const advance = Effect.map(Effect.yieldNow, () => this.#isAdvancing = this.#advance())
    Effect.runForkWith(this.#context)(
      Effect.whileLoop({ while: () => this.#isAdvancing, body: () => advance, step: () => {} })
    )
  }

  /** Acts after a turn of the event loop in which no branch has moved. Returns whether to look again. */
  #advance(): boolean {
    if (this.#holds > 0) return false
    const hasMoved = this.#hasYielded || (this.#hasChanged && this.#ready.length === 0)
    this.#hasYielded = this.#hasChanged = false
    this.#busyTurns = hasMoved && (this.owed.isPostponing || this.#overdue > 0) ? this.#busyTurns + 1 : 0
    if (hasMoved && this.#busyTurns < MAX_BUSY_TURNS) return true
    if (this.owed.isPostponing) return this.#hasChanged = this.#handOutUrgent() || this.owed.deliver()
    if (this.#ready.length > 0) return this.#handOut(this.#firstUnasked(this.#working))
    if (this.#working.size > 0 || this.#waiting.size === 0) return false
    this.#parts.onRest(this.#troubles.values().next().value)
    return this.#hasChanged
  }

  /** The earliest result that is stored, while its step has yet to end. Later ones must not overtake it. */
  #firstUnasked(steps: Iterable<RunningStep>): number {
    let first = Infinity
    for (const { key } of steps) {
      if (key !== undefined) first = Math.min(first, this.#parts.indexOf(key) ?? first)
    }
    return first
  }

  /** Hands out the results for which interruptions wait. Returns whether there were any. */
  #handOutUrgent(): boolean {
    const upTo = this.#firstUnasked([...this.#working].filter(({ fiber }) => this.owed.isUrgent(fiber)))
    const urgent = new Set(this.#ready.filter(([index, { fiber }]) => index <= upTo && this.owed.isUrgent(fiber)))
    this.#ready = this.#ready.filter((one) => !urgent.has(one))
    for (const [, waiter] of [...urgent].sort(([a], [b]) => a - b)) waiter.resume("stored")
    return urgent.size > 0
  }

  #handOut(upTo: number): boolean {
    this.#hasChanged = true
    for (let left = SLICE; left > 0 && this.#holds === 0 && !this.#hasYielded && !this.owed.isPostponing; left--) {
      if (!this.#isSorted) this.#ready.sort(([a], [b]) => b - a)
      this.#isSorted = true
      if ((this.#ready.at(-1)?.[0] ?? 0) > upTo) return left < SLICE
      this.#ready.pop()?.[1].resume("stored")
    }
    return true
  }
}

/** An object with one member replaced. Methods of the runtime's objects need their own receiver. */
const replacing = <A extends object>(target: A, name: keyof A, value: unknown): A =>
  new Proxy(target, {
    get: (_, key) => {
      const member: unknown = key === name ? value : Reflect.get(target, key)
      return typeof member === "function" ? member.bind(target) : member
    }
  })
