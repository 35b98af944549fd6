/**
 * Collects the last writes of a dead node before its names are taken over.
 *
 * A write is acknowledged as soon as one other node has stored it. If the writer then dies, that node may have the only
 * copy. All members therefore first exchange what they have of the dead node's section, which takes one round trip.
 */
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { After } from "../../../src/util/alarms.ts"
import type { Replication } from "../replication/replication.ts"

/** The timeout of the exchange. Failover proceeds without the members that have not responded by then. */
const EXCHANGE_TIMEOUT_MS = 500

export class LastWrites {
  readonly #replication: Replication
  readonly #nowMs: () => number
  readonly #pendingSinceMs = new Map<SectionId, number>()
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
    this.#pendingSinceMs.set(section, this.#nowMs())
    this.#replication.compareWithAll()
    this.#after(EXCHANGE_TIMEOUT_MS, () => this.check())
    // The exchange completes immediately if no other member is left.
    this.check()
  }

  /** Whether another member may still have newer writes of this section. */
  isPending(section: SectionId): boolean {
    return this.#pendingSinceMs.has(section)
  }

  /**
   * Ends the exchanges that are complete or have timed out. Call this after each message from a peer and each change of
   * a member.
   */
  check(): void {
    if (this.#pendingSinceMs.size === 0) return
    const now = this.#nowMs()
    let isSettled = false
    for (const [section, sinceMs] of this.#pendingSinceMs) {
      if (now - sinceMs < EXCHANGE_TIMEOUT_MS && !this.#replication.knowledge.hasLatest(section, sinceMs)) continue
      this.#pendingSinceMs.delete(section)
      isSettled = true
    }
    if (isSettled) this.#onSettled()
  }
}
