/**
 * Counts how often the handler of each send has died with a defect on this node. The sender keeps a count as well,
 * since the receiver may move. That count alone isn't enough, because the sender gets no receipt from a handler that
 * outlasts the timeout of the delivery.
 */
import type { SendId } from "./rules.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

/** How often a handler may die, or a start may fail, before the send is returned to its sender. */
export const MAX_TRIES = 7
/** The maximum number of sends for which a node remembers how often their handlers have died. */
const MAX_TRACKED_SENDS = 10_000

/** Counts how often the handler of each send has died on this node. */
export class DefectCounts {
  readonly #counts = new OrderedMap<string, number>(MAX_TRACKED_SENDS)

  /** Records that the handler of a send has died, and returns whether the send has used up its attempts. */
  add({ number, series }: SendId): boolean {
    const key = `${number} ${series}`
    const count = (this.#counts.get(key) ?? 0) + 1
    this.#counts.set(key, count)
    return count >= MAX_TRIES
  }
}
