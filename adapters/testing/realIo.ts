/**
 * Notices real I/O and real timers in a simulation. Virtual time doesn't wait for them, so they cause timeouts that make
 * no sense, and histories that don't repeat.
 *
 * Simulated code runs in a step of the timeline, or in the microtasks that follow the step. A fiber that runs at any other
 * moment was resumed by the real event loop.
 */
import type { Scheduler } from "effect"
import process from "node:process"

const ADVICE = "Use Effect.sleep instead of setTimeout, and replace services that do I/O with layers in memory."

/** Matches the errors of a call or a start that has timed out, and the error of `Effect.timeout`. */
const TIMEOUT = /\((Timeout|StoreUnavailable)\)|took longer than \d+ ms|\bTimeoutError\b/

/**
 * Returns a hint if the report of a failed test mentions a timeout. I/O that outlasts the test resumes no fiber, so
 * `RealIoWatch` can't notice it. A timeout has other causes too, so the hint names them first.
 */
export const hintForTimeout = (report: ReadonlyArray<string>): string | undefined =>
  report.some((line) => TIMEOUT.test(line))
    ? "Something timed out during this test. If neither a fault nor a long Effect.sleep explains that, " +
      "the cause may be real I/O or a real timer, which virtual time doesn't wait for. Replace those with layers in memory."
    : undefined

export class RealIoWatch {
  #isInStep = true
  #isEndScheduled = false
  /** The first code that has waited for the real event loop, such as `node "a"`. */
  #culprit: string | undefined

  /** Called before each step of the timeline. */
  onStep(): void {
    this.#isInStep = true
    if (this.#isEndScheduled) return
    this.#isEndScheduled = true
    // A `nextTick` from a microtask runs when no microtask is left, and before the event loop continues.
    queueMicrotask(() => process.nextTick(() => this.#isInStep = this.#isEndScheduled = false))
  }

  /** Wraps the scheduler of a machine, which Effect consults whenever one of the machine's fibers runs. */
  watch(subject: string, scheduler: Scheduler.Scheduler): Scheduler.Scheduler {
    return {
      ...scheduler,
      shouldYield: (fiber) => {
        if (!this.#isInStep) this.#culprit ??= subject
        return scheduler.shouldYield(fiber)
      }
    }
  }

  /** The message for the user, if any code has waited for the real event loop. */
  get message(): string | undefined {
    return this.#culprit &&
      `Code of ${this.#culprit} has waited for real I/O or a real timer. Virtual time doesn't wait for those, so calls ` +
        `may time out, and the seed may not repeat the test. ${ADVICE}`
  }
}
