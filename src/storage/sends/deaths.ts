/**
 * Counts how often the handler of each send has died on this node. The sender counts, too, since its receiver may move. But it
 * gets no receipt from a handler that outlasts the timeout of the delivery.
 */
import type { SendId } from "../../protocol/rules/sends.ts"
import { setRecent } from "../../util/setRecent.ts"

/** How often a handler may die, or a start fail, before the send comes back. */
export const MAX_TRIES = 7
/** Limit of the sends whose deaths a node remembers. */
const MAX_DYING = 10_000

export class SendDeaths {
  readonly #counts = new Map<string, number>()

  /** Counts a death, and returns whether the send has no try left. */
  add({ number, series }: SendId): boolean {
    const key = `${number} ${series}`
    const count = (this.#counts.get(key) ?? 0) + 1
    setRecent(this.#counts, key, count, MAX_DYING)
    return count >= MAX_TRIES
  }
}
