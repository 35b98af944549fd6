/** Lets a shutdown recognize the work that it may interrupt. */
import { Context } from "effect"

/**
 * A task that runs outside any handler, and is executed again if a shutdown interrupts it, such as a workflow's
 * activity. If the task calls a process whose sworm this node has closed, the call waits instead of failing.
 */
export interface RetriedWork {
  /** Whether the task's outcome will be ignored. If so, its waiting calls may fail, even in uninterruptible code. */
  readonly isAbandoned: () => boolean
  /**
   * Is called with 1 when one of the task's calls starts to wait for a closed sworm, and with -1 when the call stops
   * waiting.
   */
  readonly countWaiting: (change: 1 | -1) => void
}

/** The `RetriedWork` task that the current fiber executes, or `undefined` if the fiber executes other code. */
export const CurrentWork: Context.Reference<RetriedWork | undefined> = /* @__PURE__ */ Context.Reference(
  "sworm/CurrentWork",
  {
    defaultValue: (): RetriedWork | undefined => undefined
  }
)
