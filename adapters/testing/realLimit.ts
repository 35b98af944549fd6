/**
 * A limit in real time that stretches on a busy machine. It counts the ticks of a short timer, so a period in which the
 * program gets no processor counts as one tick.
 */

const TICK_MS = 2
/** The factor by which a limit may stretch at most. Code that blocks the thread delays the ticks, too. */
const MAX_STRETCH = 3

// A test may replace the global timers with fake ones.
const { clearTimeout: clearRealTimeout, setTimeout: setRealTimeout } = globalThis

/** Calls `onExpiry` when the program has run or waited for `limitMs`. Returns a function that cancels the limit. */
export const startRealLimit = (limitMs: number, onExpiry: () => void): () => void => {
  let remainingMs = limitMs
  const cancel = (): void => {
    clearRealTimeout(nextTick)
    clearRealTimeout(latestExpiry)
  }
  const expire = (): void => {
    cancel()
    onExpiry()
  }
  const tick = (): void => {
    remainingMs -= TICK_MS
    if (remainingMs > 0) nextTick = setRealTimeout(tick, TICK_MS)
    else expire()
  }
  let nextTick = setRealTimeout(tick, TICK_MS)
  const latestExpiry = setRealTimeout(expire, limitMs * MAX_STRETCH)
  return cancel
}

/** Waits for real time, even if the test has replaced the global timers. */
export const sleepInRealTime = (millis: number): Promise<void> =>
  new Promise((resolve) => setRealTimeout(resolve, millis))
