/**
 * Collects the last writes of a dead node before its processes are taken over.
 *
 * A write is acknowledged as soon as one other node has stored it. If the writer then dies, that node may have the only
 * copy. All members therefore first exchange what they have of the dead node's section, which takes one round trip.
 */
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { After } from "../../../src/util/time/alarms.ts"
import type { Replication } from "../replication/replication.ts"

/**
 * The timeout of the exchange of a dead node's last writes. Failover proceeds without the members that have not
 * responded by then.
 */
const EXCHANGE_TIMEOUT_MS = 500

export class LastWrites {
  readonly #replication: Replication
  readonly #nowMs: () => number
  readonly #pendingSinceMs = new Map<SectionId, number>()
  readonly #after: After
  readonly #onWritesCollected: () => void

  /** `onWritesCollected` is called when the processes of a dead node may be taken over. */
  constructor(replication: Replication, nowMs: () => number, after: After, onWritesCollected: () => void) {
    this.#onWritesCollected = onWritesCollected
    this.#replication = replication
    this.#nowMs = nowMs
    this.#after = after
  }

  /** Asks all members for their newest copy of a dead node's section. */
  start(section: SectionId): void {
    if (this.#replication.replica.version(section) === 0) return
    this.#pendingSinceMs.set(section, this.#nowMs())
    this.#replication.compareWithAll()
    this.#after(EXCHANGE_TIMEOUT_MS, () => this.check())
    // The first check runs now, because there is nobody to wait for if no other member is left.
    this.check()
  }

  /** Whether another member may still have newer writes of this section of a dead node. */
  isPending(section: SectionId): boolean {
    return this.#pendingSinceMs.has(section)
  }

  /**
   * Stops waiting for a dead node's last writes once all members have responded or the timeout has passed. Call this
   * method after each message from a peer, and whenever a member's status changes.
   */
  check(): void {
    if (this.#pendingSinceMs.size === 0) return
    const now = this.#nowMs()
    let hasFinishedAnExchange = false
    for (const [section, sinceMs] of this.#pendingSinceMs) {
      if (now - sinceMs < EXCHANGE_TIMEOUT_MS && !this.#replication.peerVersions.hasLatest(section, sinceMs)) continue
      this.#pendingSinceMs.delete(section)
      hasFinishedAnExchange = true
    }
    if (hasFinishedAnExchange) this.#onWritesCollected()
  }
}
