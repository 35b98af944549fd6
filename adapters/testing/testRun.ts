/**
 * Runs a test on a simulated machine of its own, so that virtual time passes whenever the test waits. Also keeps what the
 * report of a failed or stuck test needs.
 */
import { Cause, Context, Effect, Exit, type Fiber, Formatter, Logger, Scheduler } from "effect"
import { Machine } from "../../src/testing/simulation/Machine.ts"
import type { Timeline } from "../../src/testing/simulation/Timeline.ts"
import type { Trace } from "../../src/testing/simulation/Trace.ts"
import { checkRuntime } from "../../src/util/runtime.ts"
import { hintForTimeout, RealIoWatch } from "./realIo.ts"

const POLL_MS = 10
const MAX_PAUSE_MS = 500
const HISTORY_LINES = 30
/** The number of steps without any virtual time after which some code is taken to loop forever. */
const MAX_STEPS_PER_INSTANT = 100_000
/**
 * Bun and Vitest end a test after five real seconds, which may be before a large cluster has reached the virtual time limit.
 * The report is therefore printed after this real time, if one wait has taken half of it.
 */
const EARLY_REPORT_MS = 3000
/** The virtual time that the finalizers of a stuck test get. */
const CLEANUP_MS = 1000
const STUCK_ADVICE =
  "Use advance to let more time pass, or raise the option timeLimit. Virtual time doesn't wait for real I/O."

/** Something that the test waits for. */
interface PendingWait {
  label: string
  /** What to do if the test is stuck in this wait. */
  advice?: string | undefined
  readonly sinceMs: number
  readonly sinceRealMs: number
}

const secondsOf = (millis: number): string => `${(millis / 1000).toFixed(2)} s`

/** Prints a problem that must not fail the test. */
export const printWarning = (text: string): void => console.warn(`TestCluster: ${text}`)

/** Describes a logged value or an error. An error without a message is described by its fields. */
export const textOf = (value: unknown): string => {
  if (!(value instanceof Error)) return typeof value === "string" ? value : Formatter.format(value)
  const { _tag, ...fields } = { ...value } as Record<string, unknown>
  return value.message === "" ? `${value.name} ${Formatter.format(fields)}` : String(value)
}

/** Describes the first error of a cause in one line. */
export const summaryOf = (cause: Cause.Cause<unknown>): string =>
  textOf(Cause.squash(cause)).replace(/\s+/g, " ").trim()

export class TestRun {
  readonly machine: Machine
  readonly #timeline: Timeline
  readonly #trace: Trace
  readonly #limitMs: number
  readonly #realIo = new RealIoWatch()
  readonly #waits = new Set<PendingWait>()
  readonly #startedRealMs = performance.now()
  #stepCount = 0
  /** Prints the report while the test is still running. It is `undefined` once it has done so. */
  #reportEarly: (() => void) | undefined
  #deadlineMs = 0
  #instant = { atMs: 0, stepCount: 0 }

  constructor(
    { timeline, trace }: { readonly timeline: Timeline; readonly trace: Trace },
    seed: number,
    limitMs: number
  ) {
    // The nodes check the runtime too, but on an old Deno, the simulation would fail before they start.
    Effect.runSync(checkRuntime)
    this.#timeline = timeline
    this.#trace = trace
    this.#limitMs = limitMs
    this.machine = new Machine("test", timeline, seed)
    timeline.machines.push(this.machine)
    timeline.beforeStep = () => this.#onStep()
  }

  #onStep(): void {
    this.#realIo.onStep()
    if (++this.#stepCount % 64 === 0 && this.#reportEarly !== undefined && this.#isSlow()) this.#reportEarly()
    if (this.#instant.atMs !== this.#timeline.nowMs) this.#instant = { atMs: this.#timeline.nowMs, stepCount: 0 }
    if (++this.#instant.stepCount < MAX_STEPS_PER_INSTANT) return
    const busyNames = this.#timeline.machines.filter(({ isRunnable }) => isRunnable).map(({ id }) => `"${id}"`)
    throw new Error(`Virtual time can't pass, because code on ${busyNames.join(", ")} loops without ever sleeping.`)
  }

  #isSlow(): boolean {
    const [realMs, [oldestWait]] = [performance.now(), this.#waits]
    return realMs - this.#startedRealMs > EARLY_REPORT_MS &&
      realMs - (oldestWait?.sinceRealMs ?? realMs) > EARLY_REPORT_MS / 2
  }

  /** Returns the scheduler for the fibers of a machine. `subject` names the machine if its code does real I/O. */
  schedulerOf(subject: string, { context }: Machine): Scheduler.Scheduler {
    return this.#realIo.watch(subject, Context.get(context, Scheduler.Scheduler))
  }

  /**
   * Runs the test. If the test fails, is stuck or is aborted by `signal`, the error begins with the reason, followed by
   * `describeCluster()`.
   */
  async run<A>(test: Effect.Effect<A, unknown>, describeCluster: () => string, signal?: AbortSignal): Promise<A> {
    this.#reportEarly = () => {
      this.#reportEarly = undefined
      printWarning(["the test is slow or stuck.", describeCluster(), ...this.#report()].join("\n"))
    }
    // Unlike the nodes, the test logs to the console.
    const context = this.machine.context.pipe(
      Context.omit(Logger.CurrentLoggers),
      Context.add(Scheduler.Scheduler, this.schedulerOf("the test", this.machine))
    )
    const fiber = Effect.runForkWith(context)(Effect.andThen(Effect.yieldNow, test))
    const exit = await this.#runUntilDeadline(fiber, signal).catch((error: unknown) => Exit.die(error))
    const realIo = this.#realIo.message
    if (Exit.isSuccess(exit)) {
      if (realIo !== undefined) printWarning(realIo)
      return exit.value
    }
    const cause = Cause.squash(exit.cause)
    const reason = textOf(cause).replace(/^Error: /, "").trimEnd()
    const report = this.#report()
    const hint = realIo ?? hintForTimeout([reason, ...report])
    const lines = [reason, ...hint === undefined ? [] : [hint], describeCluster(), ...report]
    await this.#interrupt(fiber)
    throw new Error(lines.join("\n"), { cause })
  }

  /** Runs the finalizers of a test that has not ended. */
  async #interrupt(fiber: Fiber.Fiber<unknown, unknown>): Promise<void> {
    if (fiber.pollUnsafe() !== undefined) return
    this.machine.soon(() => fiber.interruptUnsafe())
    this.#instant.stepCount = 0
    // The simulation may fail again, for the reason that is already being reported.
    await this.#timeline.pass(this.#timeline.nowMs + CLEANUP_MS, () => fiber.pollUnsafe() !== undefined).catch(() => {})
  }

  async #runUntilDeadline<A>(fiber: Fiber.Fiber<A, unknown>, signal?: AbortSignal): Promise<Exit.Exit<A, unknown>> {
    const hasEnded = (): boolean => fiber.pollUnsafe() !== undefined || signal?.aborted === true
    this.renewDeadline()
    while (!hasEnded() && this.#timeline.nowMs < this.#deadlineMs) await this.#timeline.pass(this.#deadlineMs, hasEnded)
    const advice = [...this.#waits].find((wait) => wait.advice !== undefined)?.advice ?? STUCK_ADVICE
    return fiber.pollUnsafe() ?? Exit.die(
      new Error(
        `The test is stuck: it has not ended or changed the cluster for ${this.#limitMs / 1000} virtual seconds. ` +
          advice
      )
    )
  }

  #report(): ReadonlyArray<string> {
    const history = this.#trace.lines.slice(-HISTORY_LINES)
    return [
      ...[...this.#waits].map(({ label, sinceMs }) => `Waiting since ${secondsOf(sinceMs)}: ${label}`),
      `History until ${secondsOf(this.#timeline.nowMs)}:`,
      ...history.map((line) => line.replace(/^[\d.]+/, (atMs) => secondsOf(Number(atMs)).padStart(11)))
    ]
  }

  /** Gives the test its full time again, beginning after `afterMs`. */
  renewDeadline(afterMs = 0): void {
    this.#deadlineMs = Math.max(this.#deadlineMs, this.#timeline.nowMs + afterMs + this.#limitMs)
  }

  /** Adds a line to the history in the report. */
  note(text: string): void {
    this.#trace.remark(this.#timeline.nowMs, text)
  }

  /** Lists a wait in the report for as long as its effect runs. */
  waitingFor<A, E, R>(label: string, effect: (wait: PendingWait) => Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.suspend(() => {
      const wait = { label, sinceMs: this.#timeline.nowMs, sinceRealMs: performance.now() }
      this.#waits.add(wait)
      return Effect.ensuring(effect(wait), Effect.sync(() => this.#waits.delete(wait)))
    })
  }

  /** Waits until `find` returns something. `advice` says what to do if that never happens. */
  until<A>(label: string, find: () => A | undefined | false, advice?: string): Effect.Effect<A> {
    const poll: Effect.Effect<A> = Effect.suspend(() => {
      const found = find()
      return found === undefined || found === false ? Effect.delay(poll, POLL_MS) : Effect.succeed(found)
    })
    return this.waitingFor(label, (wait) => {
      wait.advice = advice
      return poll
    })
  }

  eventually<A, E, R>(effect: Effect.Effect<A, E, R>, isDone: (result: A) => boolean): Effect.Effect<A, never, R> {
    const checked = Effect.filterOrFail(effect, isDone, (result) => `the result ${Formatter.format(result)}`)
    return this.waitingFor("eventually", (wait) => {
      const attempt = (pauseMs: number): Effect.Effect<A, never, R> =>
        Effect.catchCause(checked, (cause) => {
          wait.label = `eventually, whose last attempt failed with ${summaryOf(cause)}`
          return Effect.delay(Effect.suspend(() => attempt(Math.min(2 * pauseMs, MAX_PAUSE_MS))), pauseMs)
        })
      return attempt(POLL_MS)
    })
  }
}
