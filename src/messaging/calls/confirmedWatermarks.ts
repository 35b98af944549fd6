/**
 * Tracks which watermarks other nodes have confirmed. A watermark is the sequence number below which all calls of one
 * calling node have finished; see `process/image/dedupTable.ts`.
 */
import type { CallerWatermarks } from "../../process/image/dedupTable.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { LocalDispatch } from "./dispatch.ts"

/**
 * The maximum number of nodes whose confirmations are remembered. Beyond this number, all confirmations are forgotten,
 * and the watermarks are sent again.
 */
const MAX_TARGETS = 64

/**
 * Remembers which watermarks each node has already received, so that ten thousand moves to one node send them only
 * once.
 */
export class ConfirmedWatermarks {
  readonly #dispatch: LocalDispatch
  readonly #confirmed = new Map<SectionId, Map<SectionId, number>>()

  constructor(dispatch: LocalDispatch) {
    this.#dispatch = dispatch
  }

  watermarksUnconfirmedByNode(target: SectionId): CallerWatermarks {
    const confirmed = this.#confirmed.get(target)
    return [...this.#dispatch.calls.watermarks()].filter(([caller, watermark]) =>
      watermark > (confirmed?.get(caller) ?? 0)
    )
  }

  /** Records that the `target` node has received these watermarks. */
  confirm(target: SectionId, watermarks: CallerWatermarks): void {
    if (watermarks.length === 0) return
    if (!this.#confirmed.has(target) && this.#confirmed.size >= MAX_TARGETS) this.#confirmed.clear()
    const confirmed = this.#confirmed.getOrInsertComputed(target, () => new Map())
    for (const [caller, watermark] of watermarks) confirmed.set(caller, Math.max(watermark, confirmed.get(caller) ?? 0))
    for (const caller of confirmed.keys()) {
      if (this.#dispatch.calls.watermarkOf(caller) === undefined) confirmed.delete(caller)
    }
  }
}
