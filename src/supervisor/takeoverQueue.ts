/**
 * Limits the concurrent failovers that read a state from the store. After a restart, thousands of names are
 * due at the same time, and their reads would time out in the store's own queue.
 *
 * A failover holds a permit from its beginning until its process is created, so a slow `init` holds no permit. A name
 * that waits for a permit holds no lock, and no timeout runs for it. Names for which a caller is waiting go first, and
 * may use additional permits.
 */
import { Effect } from "effect"
import type { CoreParts } from "../node/coreParts.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import { polling } from "../util/time/pollingLoops.ts"

const PERMITS = 64
const PERMITS_WITH_PRIORITY = 2 * PERMITS
/**
 * The longest time that a failover holds its permit. It exceeds the store's timeout, so a failover that takes longer is
 * waiting for something else.
 */
const MAX_HOLD_MS = 3000
const POLL_MS = 500

type Name = readonly [sworm: string, name: string]

/** Queues the failovers that read from the store, and admits a limited number at a time. */
export class TakeoverQueue {
  readonly #parts: Pick<CoreParts, "fork" | "nowMs">
  readonly #onTurn: (sworm: string, name: string) => void
  readonly #queue = new OrderedMap<string, Name>()
  readonly #priorityQueue = new OrderedMap<string, Name>()
  /** When each permit was taken, by name, oldest first. */
  readonly #permits = new Map<string, number>()
  #isAdvancing = false

  /**
   * `onTurn` is called when a permit is free for a waiting name. The callback must call `takePermit` if the failover is
   * still needed.
   */
  constructor(parts: Pick<CoreParts, "fork" | "nowMs">, onTurn: (sworm: string, name: string) => void) {
    this.#parts = parts
    this.#onTurn = onTurn
  }

  get #isEmpty(): boolean {
    return this.#queue.size + this.#priorityQueue.size === 0
  }

  /** Queues a name unless its failover may begin immediately. Returns whether the name has to wait. */
  enqueueIfBusy(sworm: string, name: string): boolean {
    if (this.#isEmpty && this.#permits.size < PERMITS) return false
    const key = keyOf(sworm, name)
    if (!this.#priorityQueue.has(key) && !this.#queue.has(key)) this.#queue.set(key, [sworm, name])
    this.#revokeExpired(this.#parts.fork)
    return true
  }

  /** Moves a name's failover to the front of the queue, if the name is queued. */
  prioritize(sworm: string, name: string): void {
    const key = keyOf(sworm, name)
    if (!this.#queue.delete(key)) return
    this.#priorityQueue.set(key, [sworm, name])
    this.#advanceSoon()
  }

  takePermit(sworm: string, name: string): void {
    this.#permits.set(keyOf(sworm, name), this.#parts.nowMs())
  }

  /** Releases the permit of a name, if the name holds a permit. */
  releasePermit(sworm: string, name: string): void {
    if (this.#permits.size > 0 && this.#permits.delete(keyOf(sworm, name))) this.#advanceSoon()
  }

  /**
   * Advances the queue after a yield. More permits can become free meanwhile, so that the next reads are made together.
   */
  #advanceSoon(): void {
    if (this.#isAdvancing || this.#isEmpty) return
    this.#isAdvancing = true
    this.#parts.fork(Effect.andThen(Effect.yieldNow, Effect.sync(() => this.#advance())))
  }

  #advance(): void {
    this.#isAdvancing = false
    // The loop needs its own bound, because a name that no longer needs a failover takes no permit.
    for (let turns = 0; turns < PERMITS_WITH_PRIORITY; turns++) {
      const permitsInUse = this.#permits.size
      const next = (permitsInUse < PERMITS_WITH_PRIORITY ? this.#priorityQueue.shift() : undefined) ??
        (permitsInUse < PERMITS ? this.#queue.shift() : undefined)
      if (next === undefined) return
      this.#onTurn(...next[1])
    }
    this.#advanceSoon()
  }

  /** Revokes permits that have been held for too long while other names wait. */
  readonly #revokeExpired = polling(POLL_MS, () => !this.#isEmpty, () => {
    const nowMs = this.#parts.nowMs()
    for (const [key, sinceMs] of this.#permits) if (nowMs - sinceMs >= MAX_HOLD_MS) this.#permits.delete(key)
    this.#advanceSoon()
  })
}
