/**
 * A semaphore for work that may hang. Waiting fibers take turns. If no place is returned for `stallMs`, all are free again:
 * the work that hangs goes on, and holds up no other.
 */
import { Effect } from "effect"

export class Places {
  readonly #max: number
  readonly #stallMs: number
  readonly #nowMs: () => number
  readonly #taken = new Set<() => void>()
  readonly #waiting = new Set<() => void>()
  /** When a place was last taken or returned. */
  #movedMs = 0

  constructor(max: number, stallMs: number, nowMs: () => number) {
    this.#max = max
    this.#stallMs = stallMs
    this.#nowMs = nowMs
  }

  /** Waits for a place; the result is the function that returns it. */
  readonly take: Effect.Effect<() => void> = Effect.suspend(() => {
    const leftMs = this.#movedMs + this.#stallMs - this.#nowMs()
    if (this.#taken.size >= this.#max) {
      if (leftMs > 0) return Effect.andThen(Effect.timeoutOption(this.#freed, leftMs), this.#takeSoon)
      this.#taken.clear()
    }
    const free = (): void => {
      if (!this.#taken.delete(free)) return
      this.#movedMs = this.#nowMs()
      const [first] = this.#waiting
      first?.()
    }
    this.#taken.add(free)
    this.#movedMs = this.#nowMs()
    return Effect.succeed(free)
  })

  /** Takes a place after a break: places are mostly returned together, and then need no further wait. */
  readonly #takeSoon: Effect.Effect<() => void> = Effect.andThen(Effect.yieldNow, this.take)

  readonly #freed = Effect.callback<void>((resume) => {
    const wake = (): void => {
      this.#waiting.delete(wake)
      resume(Effect.void)
    }
    this.#waiting.add(wake)
    return Effect.sync(() => void this.#waiting.delete(wake))
  })
}
