/**
 * Hybrid logical clock: a stamp that follows the wall clock, never goes back, and exceeds every stamp seen.
 * Kulkarni et al., "Logical Physical Clocks", 2014. Milliseconds times 1,024 plus a counter: safe integers until 2248.
 */
const STAMPS_PER_MS = 1024
/**
 * A stamp that is further ahead of the wall clock is ignored, so that one wrong clock can't drag the other clocks
 * forward.
 */
const MAX_AHEAD_MS = 60_000

/**
 * A hybrid logical clock, whose timestamps follow the wall clock, never go back, and exceed the timestamps observed
 * from other nodes.
 */
export class HybridClock {
  #last = 0

  /** The highest stamp that this clock has issued or observed. */
  get last(): number {
    return this.#last
  }

  next(nowMs: number): number {
    this.#last = Math.max(this.#last + 1, nowMs * STAMPS_PER_MS)
    return this.#last
  }

  observe(stamp: number, nowMs: number): void {
    if (stamp > this.#last && stamp <= (nowMs + MAX_AHEAD_MS) * STAMPS_PER_MS) this.#last = stamp
  }
}

/** The wall-clock part of a stamp, in ms. */
export const stampMillis = (stamp: number): number => Math.floor(stamp / STAMPS_PER_MS)
