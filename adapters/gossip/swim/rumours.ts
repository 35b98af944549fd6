/**
 * Tracks the updates that pings and acks carry, and how often each update was sent (SWIM's infection-style
 * dissemination).
 */
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

/** The maximum number of updates in one message. */
const MAX_UPDATES = 16

export class Rumours {
  readonly #retransmit: number
  readonly #sendCounts = new Map<string, number>()

  constructor(retransmit: number) {
    this.#retransmit = retransmit
  }

  /** Queues the update of a member that has changed, and resets the update's send count. */
  enqueue(id: string): void {
    this.#sendCounts.set(id, 0)
  }

  /**
   * Picks the members whose updates a message carries, starting with the updates that were sent least often. A
   * suspected target always gets its own entry, so that it can refute the suspicion (Lifeguard's buddy system).
   */
  pick(members: ReadonlyMap<string, MemberRecord>, target: string): Array<MemberRecord> {
    const maxSends = this.#retransmit * Math.ceil(Math.log2(members.size + 1))
    const picked = new Map<string, MemberRecord>()
    const suspected = members.get(target)
    if (suspected !== undefined && suspected.status !== "alive") picked.set(target, suspected)
    for (const [id, sendCount] of [...this.#sendCounts].sort((a, b) => a[1] - b[1])) {
      if (picked.size >= MAX_UPDATES) break
      const member = members.get(id)
      if (member !== undefined) picked.set(id, member)
      if (member === undefined || sendCount + 1 >= maxSends) this.#sendCounts.delete(id)
      else this.#sendCounts.set(id, sendCount + 1)
    }
    return [...picked.values()]
  }
}
