/**
 * A semaphore for work that may hang. Waiting fibers take turns. If no place is returned for `stallMs`, all are free again:
 * the work that hangs goes on, and holds up no other.
 */
import { Effect } from "effect"
import { OrderedMap } from "../protocol/table/orderedMap.ts"

export interface PlacesParts {
  readonly nowMs: () => number
  readonly fork: (effect: Effect.Effect<unknown>) => void
}

type Free = () => void

export class Places {
  readonly #max: number
  readonly #stallMs: number
  readonly #parts: PlacesParts
  readonly #taken = new Set<Free>()
  readonly #waiting = new OrderedMap<(free: Free) => void, void>()
  /** When a place was last taken or returned. */
  #movedMs = 0
  #isAdvancing = false
  #isWatching = false

  constructor(max: number, stallMs: number, parts: PlacesParts) {
    this.#max = max
    this.#stallMs = stallMs
    this.#parts = parts
  }

  get waiting(): number {
    return this.#waiting.size
  }

  /** Waits for a place; the result is the function that returns it. */
  readonly take: Effect.Effect<Free> = Effect.callback<Free>((resume) => {
    const admit = (free: Free): void => resume(Effect.succeed(free))
    if (this.#waiting.size === 0 && this.#taken.size < this.#max) return admit(this.#place())
    this.#waiting.set(admit)
    if (!this.#isWatching) this.#parts.fork(this.#watch)
    return Effect.sync(() => void this.#waiting.delete(admit))
  })

  #place(): Free {
    const free = (): void => {
      if (!this.#taken.delete(free)) return
      this.#movedMs = this.#parts.nowMs()
      if (this.#isAdvancing || this.#waiting.size === 0) return
      this.#isAdvancing = true
      // after a break: places are mostly returned together, and the next ones then share their requests
      this.#parts.fork(Effect.map(Effect.yieldNow, () => this.#advance(this.#max - this.#taken.size)))
    }
    this.#taken.add(free)
    this.#movedMs = this.#parts.nowMs()
    return free
  }

  #advance(count: number): void {
    this.#isAdvancing = false
    while (count-- > 0 && this.#waiting.size > 0) {
      const [admit] = this.#waiting.shift()!
      admit(this.#place())
    }
  }

  /** When the node ends, all that wait go on, and fail by themselves. */
  readonly #watch = Effect.onInterrupt(
    Effect.whileLoop({
      while: () => this.#isWatching = this.#waiting.size > 0,
      body: () => Effect.sleep(Math.max(1, this.#movedMs + this.#stallMs - this.#parts.nowMs())),
      step: () => {
        if (this.#parts.nowMs() < this.#movedMs + this.#stallMs) return
        this.#taken.clear()
        this.#advance(this.#max)
      }
    }),
    () =>
      Effect.sync(() => {
        this.#isWatching = false
        this.#advance(this.#waiting.size)
      })
  )
}
