/**
 * A limit in real time that stretches on a busy machine. It counts the ticks of a short timer, so a period in which the
 * program gets no processor counts as one tick.
 */

const TICK_MS = 2
/** The factor by which a limit may stretch at most. Code that blocks the thread, and coarse timers, delay the ticks too. */
const MAX_STRETCH = 3

// A test may replace the global timers with fake ones.
const { clearTimeout: clearRealTimeout, setTimeout: setRealTimeout } = globalThis

/** Calls `run` after `millis`. Returns a function that cancels the timer. */
export type StartTimer = (millis: number, run: () => void) => () => void

const startRealTimer: StartTimer = (millis, run) => {
  const timer = setRealTimeout(run, millis)
  return () => clearRealTimeout(timer)
}

/** Calls `onExpiry` after `limitMs`, or later on a busy machine. Returns a function that cancels the limit. */
export const startRealLimit = (
  limitMs: number,
  onExpiry: () => void,
  startTimer: StartTimer = startRealTimer
): () => void => {
  let remainingMs = limitMs
  const cancel = (): void => {
    cancelNextTick()
    cancelLatestExpiry()
  }
  const expire = (): void => {
    cancel()
    onExpiry()
  }
  const tick = (): void => {
    remainingMs -= TICK_MS
    if (remainingMs > 0) cancelNextTick = startTimer(TICK_MS, tick)
    else expire()
  }
  let cancelNextTick = startTimer(TICK_MS, tick)
  const cancelLatestExpiry = startTimer(limitMs * MAX_STRETCH, expire)
  return cancel
}

/** Waits for real time, even if the test has replaced the global timers. */
export const sleepInRealTime = (millis: number): Promise<void> =>
  new Promise((resolve) => setRealTimeout(resolve, millis))
