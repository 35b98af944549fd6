/**
 * Removes callers that have long been gone from a snapshot's deduplication table. The table has no timestamps, so each
 * wake would otherwise renew their entries, and a stored snapshot would list every node that has ever called its
 * process.
 */
import type { CoreParts } from "../node/coreParts.ts"
import { decodeDedup, type DedupTable } from "../process/image/dedupTable.ts"
import { FORGET_CALLER_MS } from "../protocol/rules/calls.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"

const MAX_TRACKED_CALLERS = 2000

/** Decodes a snapshot's deduplication table, without the entries of callers that left the cluster long ago. */
export class DedupPruner {
  readonly #parts: Pick<CoreParts, "members" | "nowMs" | "wallMs">
  /**
   * For each caller that isn't a member: its highest sequence number, and when this node first saw that number. The
   * caller has used all lower numbers before that time.
   */
  readonly #sightings = new OrderedMap<string, { readonly number: number; readonly atMs: number }>(MAX_TRACKED_CALLERS)

  constructor(parts: Pick<CoreParts, "members" | "nowMs" | "wallMs">) {
    this.#parts = parts
  }

  tableOf({ handled, holder, takenMs }: Pick<Snapshot, "handled" | "holder" | "takenMs">): DedupTable {
    const { members, wallMs } = this.#parts
    const nowMs = this.#parts.nowMs()
    const statusOf = (section: SectionId) => members.member(nodeOf(section))?.status
    const isStillNeeded = (caller: SectionId, kind: "call" | "cast", number: number, remainingMs = 0): boolean => {
      if (statusOf(caller) !== undefined && !members.isGone(caller)) return true
      const key = `${kind} ${caller}`
      const lastSighting = this.#sightings.get(key)
      const sighting = lastSighting !== undefined && lastSighting.number >= number
        ? lastSighting
        : { number, atMs: nowMs }
      this.#sightings.set(key, sighting)
      // The snapshot's age is ignored if either node is dead: calls are retried after a failover or a network
      // partition, and a wrong wall clock must not make them run twice.
      const ageMs = statusOf(caller) === "dead" || statusOf(holder) === "dead" ? 0 : wallMs() - takenMs
      return Math.max(ageMs, nowMs - sighting.atMs) <= remainingMs + FORGET_CALLER_MS
    }
    const { calls, casts, watermarks } = decodeDedup(handled, nowMs)
    return {
      calls: calls.filter(({ caller, deadlineMs, seq }) => isStillNeeded(caller, "call", seq, deadlineMs - nowMs)),
      casts: casts.filter(({ sender, series }) => isStillNeeded(sender, "cast", series)),
      watermarks: watermarks.filter(([caller, watermark]) => isStillNeeded(caller, "call", watermark))
    }
  }
}
