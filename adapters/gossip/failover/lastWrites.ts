/**
 * Collects the last writes of a dead node before its names are taken over.
 *
 * A write is acknowledged once a single other node has stored it. If the writer then dies, that node may be the only
 * one that has it. So all members first exchange what they have of the dead node's section, which takes one round trip.
 */
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { After } from "../../../src/util/alarms.ts"
import type { Replication } from "../replication/replication.ts"

/** Limit for the exchange: members that have not answered by then are not waited for. */
const LIMIT_MS = 500

export class LastWrites {
  readonly #replication: Replication
  readonly #nowMs: () => number
  readonly #pending = new Map<SectionId, number>()
  readonly #after: After
  readonly #onSettled: () => void

  /** `onSettled` is called when the names of a dead node may be taken over. */
  constructor(replication: Replication, nowMs: () => number, after: After, onSettled: () => void) {
    this.#onSettled = onSettled
    this.#replication = replication
    this.#nowMs = nowMs
    this.#after = after
  }

  /** Starts the exchange for the section of a dead node. */
  start(section: SectionId): void {
    if (this.#replication.replica.version(section) === 0) return
    this.#pending.set(section, this.#nowMs())
    this.#replication.compareWithAll()
    this.#after(LIMIT_MS, () => this.check())
    // completes at once if no other member is left
    this.check()
  }

  /** Whether another member may still have newer writes of this section. */
  isPending(section: SectionId): boolean {
    return this.#pending.has(section)
  }

  /** Re-evaluates pending exchanges; called after messages from peers and changes of members. */
  check(): void {
    if (this.#pending.size === 0) return
    const now = this.#nowMs()
    let isSettled = false
    for (const [section, sinceMs] of this.#pending) {
      if (now - sinceMs < LIMIT_MS && !this.#replication.knowledge.hasLatest(section, sinceMs)) continue
      this.#pending.delete(section)
      isSettled = true
    }
    if (isSettled) this.#onSettled()
  }
}
