/**
 * Reports undelivered casts (messages that expect no response) as an event, in a metric and in the log. A cast counts
 * as dropped if its process could not be located or could not accept it. A cast counts as lost if it did not arrive in
 * time, so that later casts of the same sender were handled without it.
 */
import { Effect, Metric } from "effect"
import { type LogSubject, warn, withLogSubject } from "../../util/log.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"

export const dropped = Metric.counter("sworm_casts_dropped", {
  description: "Casts that were dropped, because their process could not be located or could not take them"
})

export const lost = Metric.counter("sworm_casts_lost", {
  description: "Casts that did not arrive in time: later ones of the same sender were handled without them"
})

export interface Dropped {
  readonly message: string | undefined
  readonly count: number
  readonly detail: string
}

export type OnDropped = (sworm: string, name: string, dropped: Dropped) => void

/** The shortest time between two log lines about dropped casts. */
const LOG_EVERY_MS = 10_000

/** Reports dropped and lost casts as events and metrics, and logs them at a limited rate. */
export class DroppedCasts {
  readonly #fork: (effect: Effect.Effect<void>) => void
  readonly #onDropped: OnDropped
  #unloggedCount = 0
  #lastText = ""
  #subject: LogSubject | undefined
  readonly #node: string
  #isLogging = false

  /** `fork` runs an effect in the background until the node stops. */
  constructor(node: string, fork: (effect: Effect.Effect<void>) => void, onDropped: OnDropped) {
    this.#node = node
    this.#fork = fork
    this.#onDropped = onDropped
  }

  add(sworm: string, name: string, tag: string, why: string): void {
    Effect.runFork(Metric.update(dropped, 1))
    this.#onDropped(sworm, name, { message: tag, count: 1, detail: why })
    this.#queueForLog(sworm, name, 1, `"${tag}" to "${name}" of "${sworm}": ${why}`)
  }

  /**
   * Reports casts that never arrived, and that the process has stopped waiting for. Their tags are unknown on this
   * node.
   */
  addMissed(sworm: string, name: string, count: number): void {
    const detail = "it did not arrive in time, and later ones of its sender were handled without it. " +
      "After a failover, the previous instance may have handled the cast since the last snapshot"
    Effect.runFork(Metric.update(lost, count))
    this.#onDropped(sworm, name, { message: undefined, count, detail })
    this.#queueForLog(sworm, name, count, `one to "${name}" of "${sworm}": ${detail}`)
  }

  /**
   * Reports the casts between a failover's snapshot and the next cast of their sender. The previous instance has usually
   * handled them, so only the event is emitted. The sender logs the casts that were in flight.
   */
  addUnknown(sworm: string, name: string, count: number): void {
    const detail = "it is unknown whether it was handled: the previous instance may have handled the cast since the " +
      "last snapshot"
    this.#onDropped(sworm, name, { message: undefined, count, detail })
  }

  #queueForLog(sworm: string, name: string, count: number, text: string): void {
    this.#unloggedCount += count
    this.#lastText = text
    this.#subject = { sworm, name, node: this.#node }
    if (!this.#isLogging) this.#fork(this.#logAll)
  }

  /** Logs the dropped casts that have not been logged yet. The node also runs this effect when it stops. */
  readonly flush: Effect.Effect<void> = Effect.suspend(() => {
    const count = this.#unloggedCount
    this.#unloggedCount = 0
    if (count === 0) return Effect.void
    const what = count === 1 ? "A cast was dropped," : `${count} casts were dropped, the last`
    return withLogSubject(this.#subject, warn(`${what} ${this.#lastText}`))
  })

  /** Logs the first dropped cast immediately, and summarizes later casts at intervals. */
  readonly #logAll = repeatWhile(
    () => this.#isLogging = this.#unloggedCount > 0,
    () => Effect.andThen(this.flush, Effect.sleep(LOG_EVERY_MS))
  )
}
