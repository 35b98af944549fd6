/**
 * The numbers of refused calls. A late copy of a refused call must not be executed, since the caller may have repeated the
 * call already (H21). The table has two generations: when the later one is full or old, the earlier one is dropped.
 */
import type { SectionId } from "./ids.ts"

/** The size of a generation: as many calls as can wait in an inbox, and be refused at once. */
const MAX_REFUSED = 100_000

/** Copies may arrive this long after their call was refused, if the network was held up. */
const LATE_MS = 60_000

type Generation = Map<SectionId, Set<number>>

export class RefusedCalls {
  readonly #max: number
  #later: Generation = new Map()
  #earlier: Generation = new Map()
  /** The number of calls in the later generation. */
  #count = 0
  #sinceMs: number | undefined

  constructor(max: number = MAX_REFUSED) {
    this.#max = max
  }

  get isEmpty(): boolean {
    return this.#later.size + this.#earlier.size === 0
  }

  has(caller: SectionId, seq: number): boolean {
    return this.#later.get(caller)?.has(seq) === true || this.#earlier.get(caller)?.has(seq) === true
  }

  add(caller: SectionId, seq: number): void {
    if (this.has(caller, seq)) return
    if (this.#count >= this.#max) this.#begin()
    const refused = this.#later.get(caller)
    if (refused === undefined) this.#later.set(caller, new Set([seq]))
    else refused.add(seq)
    this.#count++
  }

  /** Forgets refusals that no copy can ask for any more. */
  expire(nowMs: number): void {
    if (this.isEmpty) this.#sinceMs = undefined
    else if (nowMs - (this.#sinceMs ??= nowMs) > LATE_MS) {
      this.#begin()
      this.#sinceMs = nowMs
    }
  }

  #begin(): void {
    this.#earlier = this.#later
    this.#later = new Map()
    this.#count = 0
  }
}
