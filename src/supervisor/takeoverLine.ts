/**
 * Paces the failovers that read a state from the snapshot store. After a restart thousands of names are due at once, and
 * their reads would time out in the store's own queue.
 *
 * A failover has a place from its beginning until its process is created, so a slow `init` holds none. A name that waits
 * for a place holds no lock, and no timeout runs for it. Names for which a caller waits go first, and have further places.
 */
import { Effect } from "effect"
import type { CoreParts } from "../node/parts.ts"
import { keyOf } from "../util/keyOf.ts"
import { polling } from "../util/loops.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"

const PLACES = 64
const PLACES_WITH_WANTED = 2 * PLACES
/** Longest time for which a failover has its place: above the store's timeout, so it then waits for something else. */
const HOLD_MS = 3000
const LOOK_MS = 500

type Name = readonly [sworm: string, name: string]

export class TakeoverLine {
  readonly #parts: Pick<CoreParts, "fork" | "nowMs">
  readonly #onTurn: (sworm: string, name: string) => void
  readonly #waiting = new OrderedMap<string, Name>()
  readonly #wanted = new OrderedMap<string, Name>()
  /** When each place was taken, by name, oldest first. */
  readonly #places = new Map<string, number>()
  #isAdvancing = false

  /** `onTurn` is called when a place is free for a name that has waited; it calls `take` if the failover is still due. */
  constructor(parts: Pick<CoreParts, "fork" | "nowMs">, onTurn: (sworm: string, name: string) => void) {
    this.#parts = parts
    this.#onTurn = onTurn
  }

  get #isEmpty(): boolean {
    return this.#waiting.size + this.#wanted.size === 0
  }

  /** Puts a name in line, unless its failover may begin at once; returns whether it waits. */
  holdsBack(sworm: string, name: string): boolean {
    if (this.#isEmpty && this.#places.size < PLACES) return false
    const key = keyOf(sworm, name)
    if (!this.#wanted.has(key) && !this.#waiting.has(key)) this.#waiting.set(key, [sworm, name])
    this.#watch(this.#parts.fork)
    return true
  }

  /** Moves a name to the front, if it waits. */
  prefer(sworm: string, name: string): void {
    const key = keyOf(sworm, name)
    if (!this.#waiting.delete(key)) return
    this.#wanted.set(key, [sworm, name])
    this.#advanceSoon()
  }

  take(sworm: string, name: string): void {
    this.#places.set(keyOf(sworm, name), this.#parts.nowMs())
  }

  /** Frees the place of a name, if it has one. */
  free(sworm: string, name: string): void {
    if (this.#places.size > 0 && this.#places.delete(keyOf(sworm, name))) this.#advanceSoon()
  }

  /** Advances after a break, in which messages are read, and more places become free: their reads are made together. */
  #advanceSoon(): void {
    if (this.#isAdvancing || this.#isEmpty) return
    this.#isAdvancing = true
    this.#parts.fork(Effect.andThen(Effect.yieldNow, Effect.sync(() => this.#advance())))
  }

  #advance(): void {
    this.#isAdvancing = false
    // the turns are limited, since names that are no longer due take no place
    for (let turns = 0; turns < PLACES_WITH_WANTED; turns++) {
      const taken = this.#places.size
      const next = (taken < PLACES_WITH_WANTED ? this.#wanted.shift() : undefined) ??
        (taken < PLACES ? this.#waiting.shift() : undefined)
      if (next === undefined) return
      this.#onTurn(...next[1])
    }
    this.#advanceSoon()
  }

  /** Frees places that are held for too long, while names wait. */
  readonly #watch = polling(LOOK_MS, () => !this.#isEmpty, () => {
    const nowMs = this.#parts.nowMs()
    for (const [key, sinceMs] of this.#places) if (nowMs - sinceMs >= HOLD_MS) this.#places.delete(key)
    this.#advanceSoon()
  })
}
