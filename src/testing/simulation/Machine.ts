/**
 * Simulates a machine by providing Effect's scheduler and clock to all code that runs on it. A machine can be suspended
 * or killed, and its clock can jump or drift.
 */
import { Clock, Context, Duration, Effect, Logger, Random, Scheduler } from "effect"
import { WebCrypto } from "effect/crypto/WebCrypto"
import { seededRandom } from "../../protocol/rules/random.ts"

const standardScheduler = new Scheduler.MixedScheduler()

type Task = () => void

/** The part of the simulation's timeline that a machine uses. */
interface MachineTimeline {
  readonly nowMs: number
  /** Schedules `run` for the given time. Returns a function that cancels the timer. */
  at(atMs: number, run: () => void, cancelled: () => void): () => void
  after?(work: Promise<unknown>, run: () => void): void
}

/** The start of every simulation's wall clock, in ms. It is constant, so that a seed always has the same history. */
export const EPOCH_MS = 1_800_000_000_000

const NANOS_PER_MS = 1_000_000n

/** A simulated machine, with a scheduler and a clock of its own. */
export class Machine {
  readonly id: string
  readonly #timeline: MachineTimeline
  readonly #random: () => number
  #tasks: Array<Task> = []
  /** The tasks that have not run because the machine is dead. */
  #lostTasks: Array<Task> = []
  #suspendedSinceMs: number | undefined
  #suspendedMs = 0
  /** The simulation time until which this machine's processor is busy. */
  #busyUntilMs = 0
  #isDead = false
  /** How far this machine's wall clock is ahead of the simulation's time, in ms. */
  #aheadMs = 0
  /**
   * The speed of this machine's wall clock and monotonic clock relative to the simulation's time, since
   * `#rateChangedAt`.
   */
  #clockRate = 1
  #rateChangedAt = { trueMs: 0, localMs: 0 }
  /** The number of this machine's pending timers. */
  #pendingTimerCount = 0
  /** The lines that were logged at the level `Warn` or above. */
  readonly warnings: Array<string> = []

  constructor(id: string, timeline: MachineTimeline, seed: number) {
    this.id = id
    this.#timeline = timeline
    this.#random = seededRandom(seed)
  }

  /** The true time in ms since the start of the simulation, whatever the machine's clocks show. */
  get nowMs(): number {
    return this.#timeline.nowMs
  }

  // ---- state of the machine

  get isDead(): boolean {
    return this.#isDead
  }

  get isHeld(): boolean {
    return this.#suspendedSinceMs !== undefined
  }

  /** The total time for which the machine was suspended. */
  get heldMs(): number {
    return this.#suspendedMs + (this.#suspendedSinceMs === undefined ? 0 : this.nowMs - this.#suspendedSinceMs)
  }

  /** The number of pending timers and tasks. It is 0 when everything on the machine has finished. */
  get pending(): number {
    return this.#tasks.length + this.#pendingTimerCount
  }

  /** Suspends or resumes the machine, like SIGSTOP and SIGCONT: nothing runs, and timers that were due fire late. */
  hold(isHeld: boolean): void {
    if (isHeld === this.isHeld) return
    if (!isHeld) this.#suspendedMs = this.heldMs
    this.#suspendedSinceMs = isHeld ? this.nowMs : undefined
  }

  /** Simulates code that takes processor time: the machine's clocks advance, and its other tasks wait. */
  work(millis: number): void {
    this.#busyUntilMs = this.#reachedMs + millis
    this.#timeline.at(this.#busyUntilMs, () => {}, () => {})
  }

  /**
   * The simulation time as the running code sees it, which includes the processor time that the code has used (see
   * `work`).
   */
  get #reachedMs(): number {
    return Math.max(this.#timeline.nowMs, this.#busyUntilMs)
  }

  /** Kills all code on the machine, like SIGKILL. */
  die(): void {
    this.#isDead = true
    this.#lostTasks = this.#lostTasks.concat(this.#tasks)
    this.#tasks = []
  }

  /** Lets a dead machine run `firstTask` and then its lost tasks, so that a test can release its resources. @internal */
  revive(firstTask: Task): void {
    this.hold(false)
    this.#busyUntilMs = 0
    this.#isDead = false
    this.#tasks = [firstTask, ...this.#lostTasks.splice(0)]
  }

  /** Sets the wall clock forward or back. */
  jump(byMs: number): void {
    this.#aheadMs += byMs
  }

  /** Sets the speed of the clocks relative to the true time. */
  drift(rate: number): void {
    const trueMs = this.#reachedMs
    this.#rateChangedAt = { trueMs, localMs: this.#localMs() }
    this.#clockRate = rate
  }

  // ---- running code

  get isRunnable(): boolean {
    return this.#tasks.length > 0 && !this.isHeld && this.#busyUntilMs <= this.#timeline.nowMs
  }

  /** Runs one turn of the machine's event loop. */
  turn(): void {
    const tasks = this.#tasks
    this.#tasks = []
    for (const task of tasks) {
      if (this.#isDead) this.#lostTasks.push(task)
      else task()
    }
  }

  /** Schedules a task for the next turn. */
  soon(task: Task): void {
    if (this.#isDead) this.#lostTasks.push(task)
    else this.#tasks.push(task)
  }

  /** Schedules a task after this many ms of the machine's own time. */
  later(millis: number, task: Task): () => void {
    this.#pendingTimerCount++
    return this.#timeline.at(this.#reachedMs + millis / this.#clockRate, () => {
      this.#pendingTimerCount--
      this.soon(task)
    }, () => void this.#pendingTimerCount--)
  }

  /** The services that fibers on this machine need. */
  get context(): Context.Context<never> {
    const context = Context.make(Scheduler.Scheduler, this.#scheduler).pipe(
      Context.add(Clock.Clock, this.#clock),
      Context.add(WebCrypto, this.#crypto as typeof WebCrypto.Service),
      Context.add(Random.Random, {
        nextIntUnsafe: () => Math.floor(this.#random() * 0x7fffffff),
        nextDoubleUnsafe: this.#random
      }),
      Context.add(Logger.CurrentLoggers, new Set([this.#logger]))
    )
    return context as Context.Context<never>
  }

  // ---- Effect's Clock and Scheduler

  #localMs(): number {
    return this.#rateChangedAt.localMs + (this.#reachedMs - this.#rateChangedAt.trueMs) * this.#clockRate
  }

  /**
   * A WebCrypto that takes no virtual time. The real one works on other threads, which would make the history depend on
   * their timing. Effect uses WebCrypto to compute the ids of workflows.
   */
  readonly #crypto = {
    getRandomValues: (bytes: Uint8Array<ArrayBuffer>) => crypto.getRandomValues(bytes),
    randomUUID: () => crypto.randomUUID(),
    subtle: new Proxy({}, {
      get: (_, method) => (...args: ReadonlyArray<unknown>) => {
        const work: Promise<unknown> = Reflect.get(crypto.subtle, method).apply(crypto.subtle, args)
        return new Promise((resolve, reject) => {
          const settle = (): void => this.soon(() => void work.then(resolve, reject))
          this.#timeline.after === undefined ? settle() : this.#timeline.after(work, settle)
        })
      }
    })
  }

  readonly #logger = Logger.make<unknown, void>(({ logLevel, message }) => {
    if (logLevel === "Warn" || logLevel === "Error" || logLevel === "Fatal") this.warnings.push(String(message))
  })

  readonly #scheduler: Scheduler.Scheduler = {
    executionMode: "async",
    shouldYield: (fiber) => standardScheduler.shouldYield(fiber),
    makeDispatcher: () => ({
      scheduleTask: (task) => this.soon(task),
      flush: () => {}
    })
  }

  get #clock(): Clock.Clock {
    const wallMs = (): number => Math.floor(EPOCH_MS + this.#aheadMs + this.#localMs())
    const monotonic = (): bigint => BigInt(Math.floor(this.#localMs() * 1000)) * 1000n
    return {
      currentTimeMillisUnsafe: wallMs,
      currentTimeMillis: Effect.sync(wallMs),
      currentTimeNanosUnsafe: () => BigInt(wallMs()) * NANOS_PER_MS,
      currentTimeNanos: Effect.sync(() => BigInt(wallMs()) * NANOS_PER_MS),
      monotonicTimeNanosUnsafe: monotonic,
      monotonicTimeNanos: Effect.sync(monotonic),
      sleep: (duration) => this.#sleep(Duration.toMillis(duration))
    }
  }

  #sleep(millis: number): Effect.Effect<void> {
    if (!Number.isFinite(millis)) return Effect.never
    return Effect.callback<void>((resume) => {
      const cancel = this.later(Math.max(0, millis), () => resume(Effect.void))
      return Effect.sync(cancel)
    })
  }
}
