/**
 * Paces the deliveries that have to wake or start their receivers, which takes several requests to the store. Thousands of
 * sends can be due together. If all their requests queued at a slow store, they would time out, and the retries would
 * keep the store overloaded.
 *
 * A delivery holds its permit only until its receiver runs, so a handler that hangs delays no other receiver's sends. Each
 * sworm has its own permits, so receivers that can't start delay no send to another sworm.
 */
import { Effect, Function } from "effect"
import type { CoreParts } from "../../node/coreParts.ts"
import type { SendAddress } from "./rules.ts"
import { StallSemaphore } from "../../util/concurrency/stallSemaphore.ts"

/** The number of permits for each sworm while the store is congested. */
const PERMITS_DURING_CONGESTION = 4
/**
 * Once the congestion has ended, the permits double at this interval, without a limit. If all waiting deliveries began
 * together, they would overload the store again.
 */
const DOUBLING_MS = 1000
/** This is longer than the timeout of a call, so that only starts whose `init` hangs lose their permits. */
const STALL_MS = 6000

type DeliveryPacerParts = Pick<CoreParts, "directory" | "fork" | "loadMonitor" | "nowMs">

/** Limits how many receivers the sends of this node wake or start concurrently. */
export class DeliveryPacer {
  readonly #parts: DeliveryPacerParts
  readonly #semaphores = new Map<string, StallSemaphore>()
  /** When the store was last seen to be congested. */
  #congestedMs = -Infinity

  constructor(parts: DeliveryPacerParts) {
    this.#parts = parts
  }

  /** Runs a delivery, with a permit unless its receiver is running. The delivery may release the permit early. */
  pace<A>({ name, sworm }: SendAddress, deliver: (release: () => void) => Effect.Effect<A>): Effect.Effect<A> {
    const { directory } = this.#parts
    const isRunning = (): boolean => directory.find(sworm, name) !== undefined
    if (isRunning()) return deliver(Function.constVoid)
    const semaphore = this.#semaphores.getOrInsertComputed(
      sworm,
      () => new StallSemaphore(this.#permits, STALL_MS, this.#parts)
    )
    return Effect.flatMap(semaphore.take, (releasePermit) => {
      const stopWatching = directory.waiters.add(sworm, name, releasePermit)
      const end = Effect.sync(() => {
        stopWatching()
        releasePermit()
      })
      if (isRunning()) releasePermit()
      return Effect.ensuring(Effect.suspend(() => deliver(releasePermit)), end)
    })
  }

  readonly #permits = (): number => {
    const { loadMonitor: { store }, nowMs } = this.#parts
    if (store.isCongested) this.#congestedMs = nowMs()
    return Math.floor(PERMITS_DURING_CONGESTION * 2 ** ((nowMs() - this.#congestedMs) / DOUBLING_MS))
  }
}
