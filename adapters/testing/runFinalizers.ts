/**
 * Runs the simulated machines after a test, while their finalizers may wait for real I/O, hang or loop.
 *
 * Real time limits only the waiting. Finalizers that can still run when that time is over get a fixed number of further
 * steps, so that a busy computer releases as much as an idle one.
 */
import type { Timeline } from "../../src/testing/simulation/Timeline.ts"
import { printWarning } from "./testRun.ts"

/** The number of steps after the real time is over. Three nodes on gossip need about 500 to close. */
const MAX_LATE_STEPS = 3000
/** The real time between two attempts to run the machines. */
const POLL_MS = 1
/** The virtual time that may pass in one attempt. */
const VIRTUAL_STEP_MS = 60_000

// A test may replace the global timers with fake ones.
const { clearTimeout: clearRealTimeout, setTimeout: setRealTimeout } = globalThis

/** Runs the machines until `isDone` holds. The last attempt is the first one that begins after `waitMs` of real time. */
export const runFinalizers = async (timeline: Timeline, waitMs: number, isDone: () => boolean): Promise<void> => {
  let isLate = waitMs === 0
  let lateStepCount = 0
  const timer = setRealTimeout(() => isLate = true, waitMs)
  // Only an error ends `pass` while a finalizer loops without sleeping.
  timeline.beforeStep = () => {
    if (isLate && ++lateStepCount > MAX_LATE_STEPS) throw new Error("The finalizers are overdue")
  }
  for (;;) {
    const isLastAttempt = isLate
    await timeline.pass(timeline.nowMs + VIRTUAL_STEP_MS, isDone).catch((error: unknown) => {
      if (lateStepCount <= MAX_LATE_STEPS) printWarning(`A finalizer has failed: ${error}`)
    })
    if (isLastAttempt || isDone()) break
    await new Promise((resolve) => setRealTimeout(resolve, POLL_MS))
  }
  clearRealTimeout(timer)
  timeline.beforeStep = undefined
}
