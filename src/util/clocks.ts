/**
 * Two clocks: a monotonic one for durations, and the wall clock for points in time. The wall clock may be changed at any
 * time, so nothing waits by it.
 */
import type { Clock } from "effect"

/** Whole ms of a monotonic clock. */
export const steadyMs = (clock: Clock.Clock) => (): number => Number(clock.monotonicTimeNanosUnsafe() / 1_000_000n)

/** Monotonic ms with fractions. Slower than `steadyMs`. */
export const exactMs = (clock: Clock.Clock) => (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1_000_000

/** Ms since 1970. */
export const wallMs = (clock: Clock.Clock) => (): number => clock.currentTimeMillisUnsafe()

export const isTestClock = (clock: Clock.Clock): boolean => "adjust" in clock
