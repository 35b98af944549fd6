/** The limits on rebalancing this node's processes: the pause switch, the rate of moves and the minimum residence. */
import { Effect, Semaphore } from "effect"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { later } from "../util/time/alarms.ts"

export class RebalancingBudget {
  readonly #core: Core
  /** Arrival times of this node's processes; recorded only with `minResidence`. */
  readonly #arrivalTimes = new WeakMap<LocalProcess, number>()
  readonly #mutex = Semaphore.makeUnsafe(1)
  #nextMoveMs = 0
  isPaused = false

  constructor(core: Core) {
    this.#core = core
  }

  recordArrival(process: LocalProcess): void {
    const { nowMs, options } = this.#core.parts
    if (options.minResidenceMs > 0) this.#arrivalTimes.set(process, nowMs())
  }

  /** The time in ms until a process may be moved; 0 if it may move now. */
  remainingResidenceMs(process: LocalProcess): number {
    const { nowMs, options } = this.#core.parts
    if (options.minResidenceMs === 0) return 0
    return Math.max(0, (this.#arrivalTimes.get(process) ?? -Infinity) + options.minResidenceMs - nowMs())
  }

  get isRateLimited(): boolean {
    return this.#core.parts.options.movesPerSecond !== Infinity
  }

  /** Waits until the rate limit allows the next move. An interrupted wait doesn't use up a move. */
  readonly awaitNextMove: Effect.Effect<void> = this.#mutex.withPermits(1)(Effect.suspend(() => {
    const { nowMs, options } = this.#core.parts
    return later(Math.max(0, this.#nextMoveMs - nowMs()), () => {
      this.#nextMoveMs = Math.max(nowMs(), this.#nextMoveMs) + 1000 / options.movesPerSecond
    })
  }))
}
