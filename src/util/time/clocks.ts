/**
 * Two clocks: a monotonic one for durations, and the wall clock for points in time. The wall clock may be changed at
 * any time, so no wait is measured with it.
 */
import { Clock, Context } from "effect"

/** The reading of Effect's monotonic clock at the moment when `performance.now()` was 0. */
let originMs: number | undefined

const isRuntimeClock = (clock: Clock.Clock): boolean => clock === Context.get(Context.empty(), Clock.Clock)

/**
 * Returns a monotonic clock in fractional ms. The runtime's clock is read directly, since Effect allocates a `bigint`
 * for each reading.
 */
export const exactMs = (clock: Clock.Clock): () => number => {
  const read = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1_000_000
  if (!isRuntimeClock(clock)) return read
  const offsetMs = originMs ??= read() - performance.now()
  // The global `performance` is a getter on Node, so it is read only once.
  const source = performance
  return () => offsetMs + source.now()
}

/** Returns the same clock as `exactMs`, rounded down to whole ms. */
export const monotonicMs = (clock: Clock.Clock): () => number => {
  const read = exactMs(clock)
  return isRuntimeClock(clock) ? () => Math.floor(read()) : () => Number(clock.monotonicTimeNanosUnsafe() / 1_000_000n)
}

/** Returns the wall clock, in ms since 1970. */
export const wallMs = (clock: Clock.Clock) => (): number => clock.currentTimeMillisUnsafe()

export const isTestClock = (clock: Clock.Clock): boolean => "adjust" in clock
