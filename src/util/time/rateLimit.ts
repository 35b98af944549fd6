/** Limits how often something is done: once in `everyMs` for each kind. */
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

/** Maximum number of remembered kinds: other nodes may choose the kinds, by their names or addresses. */
const MAX_KINDS = 1000

/** Allows each kind of action at most once in `everyMs`. */
export class RateLimit {
  readonly #everyMs: number
  readonly #nowMs: () => number
  /** When each kind of action was last done, oldest first. */
  readonly #lastDoneMsByKind = new OrderedMap<string, number>(MAX_KINDS)

  constructor(everyMs: number, nowMs: () => number) {
    this.#everyMs = everyMs
    this.#nowMs = nowMs
  }

  isDue(kind: string): boolean {
    return this.#nowMs() - (this.#lastDoneMsByKind.get(kind) ?? -Infinity) >= this.#everyMs
  }

  dueInMs(kind: string): number {
    return Math.max(0, (this.#lastDoneMsByKind.get(kind) ?? -Infinity) + this.#everyMs - this.#nowMs())
  }

  /** Returns whether this kind of action is allowed now. If so, the action is recorded as done. */
  take(kind: string): boolean {
    if (!this.isDue(kind)) return false
    this.#lastDoneMsByKind.set(kind, this.#nowMs())
    return true
  }
}
