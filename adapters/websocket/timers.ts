/** Provides timeouts for sockets. These timers don't prevent the program from exiting. */
import { clearInterval, setInterval } from "node:timers"

const STEPS_PER_TIMEOUT = 4

/**
 * Calls `run` after `millis`, unless `clearTimeout` cancels the timer. The time is counted in four steps, and a stall
 * of the event loop uses up at most one step. Data that arrived during the stall is therefore read before the timeout
 * fires.
 */
export const startTimeout = (millis: number, run: () => void): ReturnType<typeof setInterval> => {
  let remainingSteps = STEPS_PER_TIMEOUT
  const timer = setInterval(() => {
    if (--remainingSteps > 0) return
    clearInterval(timer)
    run()
  }, millis / STEPS_PER_TIMEOUT).unref()
  return timer
}
