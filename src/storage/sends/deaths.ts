/**
 * Counts how often the handler of each send has died on this node. The sender counts as well, since its receiver may
 * move, but it gets no receipt from a handler that outlasts the timeout of the delivery.
 */
import type { SendId } from "../../protocol/rules/sends.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

/** How often a handler may die, or a start may fail, before the send is returned to its sender. */
export const MAX_TRIES = 7
/** The maximum number of sends whose deaths a node remembers. */
const MAX_TRACKED_SENDS = 10_000

export class SendDeaths {
  readonly #counts = new OrderedMap<string, number>(MAX_TRACKED_SENDS)

  /** Counts a death, and returns whether the send has no try left. */
  add({ number, series }: SendId): boolean {
    const key = `${number} ${series}`
    const count = (this.#counts.get(key) ?? 0) + 1
    this.#counts.set(key, count)
    return count >= MAX_TRIES
  }
}
