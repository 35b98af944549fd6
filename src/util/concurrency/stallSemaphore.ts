/**
 * A semaphore for work that may hang. Waiting fibers are admitted in order. If no permit is released for `stallMs`, all
 * permits become free again, so the hanging work continues without blocking other work.
 */
import { Effect } from "effect"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

export interface StallSemaphoreParts {
  readonly nowMs: () => number
  readonly fork: (effect: Effect.Effect<unknown>) => void
}

type Release = () => void

/** A semaphore that frees all its permits if no permit is released for `stallMs`. */
export class StallSemaphore {
  readonly #permits: () => number
  readonly #stallMs: number
  readonly #parts: StallSemaphoreParts
  readonly #heldPermits = new Set<Release>()
  readonly #waiters = new OrderedMap<(release: Release) => void, void>()
  /** When a permit was last taken or released. */
  #lastProgressMs = 0
  #isAdmissionScheduled = false
  #isWatching = false

  /** If `permits` is a function, it is called whenever a waiting fiber might be admitted. */
  constructor(permits: number | (() => number), stallMs: number, parts: StallSemaphoreParts) {
    this.#permits = typeof permits === "number" ? () => permits : permits
    this.#stallMs = stallMs
    this.#parts = parts
  }

  get waiting(): number {
    return this.#waiters.size
  }

  /** Waits for a permit, and returns the function that releases it. */
  readonly take: Effect.Effect<Release> = Effect.callback<Release>((resume) => {
    const admit = (release: Release): void => resume(Effect.succeed(release))
    if (this.#waiters.size === 0 && this.#heldPermits.size < this.#permits()) return admit(this.#takePermit())
    this.#waiters.set(admit)
    if (!this.#isWatching) this.#parts.fork(this.#watchForStalls)
    return Effect.sync(() => void this.#waiters.delete(admit))
  })

  #takePermit(): Release {
    const release = (): void => {
      if (!this.#heldPermits.delete(release)) return
      this.#lastProgressMs = this.#parts.nowMs()
      if (this.#isAdmissionScheduled || this.#waiters.size === 0) return
      this.#isAdmissionScheduled = true
      // The waiting fibers are admitted only after a yield, because permits are mostly released together, and the next
      // fibers can then batch their requests.
      this.#parts.fork(Effect.map(Effect.yieldNow, () => this.#admitWaiters(this.#permits() - this.#heldPermits.size)))
    }
    this.#heldPermits.add(release)
    this.#lastProgressMs = this.#parts.nowMs()
    return release
  }

  #admitWaiters(count: number): void {
    this.#isAdmissionScheduled = false
    while (count-- > 0 && this.#waiters.size > 0) {
      const [admit] = this.#waiters.shift()!
      admit(this.#takePermit())
    }
  }

  /**
   * An effect that frees all permits whenever no permit was taken or released for `stallMs`. When the node shuts down,
   * the effect admits all waiting fibers, which then fail by themselves.
   */
  readonly #watchForStalls = Effect.onInterrupt(
    Effect.whileLoop({
      while: () => this.#isWatching = this.#waiters.size > 0,
      body: () => Effect.sleep(Math.max(1, this.#lastProgressMs + this.#stallMs - this.#parts.nowMs())),
      step: () => {
        if (this.#parts.nowMs() < this.#lastProgressMs + this.#stallMs) return
        this.#heldPermits.clear()
        this.#admitWaiters(this.#permits())
      }
    }),
    () =>
      Effect.sync(() => {
        this.#isWatching = false
        this.#admitWaiters(this.#waiters.size)
      })
  )
}
