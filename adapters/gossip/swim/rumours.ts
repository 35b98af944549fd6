/**
 * Tracks the updates that pings and acks carry, and how often each update was sent (SWIM's infection-style
 * dissemination).
 */
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

/** The maximum number of updates in one message. */
const MAX_UPDATES = 16

export class Rumours {
  readonly #retransmitFactor: number
  readonly #sendCounts = new Map<string, number>()

  constructor(retransmit: number) {
    this.#retransmitFactor = retransmit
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
    const maxSends = this.#retransmitFactor * Math.ceil(Math.log2(members.size + 1))
    const pickedMembers = new Map<string, MemberRecord>()
    const targetMember = members.get(target)
    if (targetMember !== undefined && targetMember.status !== "alive") pickedMembers.set(target, targetMember)
    for (const [id, sendCount] of [...this.#sendCounts].sort((a, b) => a[1] - b[1])) {
      if (pickedMembers.size >= MAX_UPDATES) break
      const member = members.get(id)
      if (member !== undefined) pickedMembers.set(id, member)
      if (member === undefined || sendCount + 1 >= maxSends) this.#sendCounts.delete(id)
      else this.#sendCounts.set(id, sendCount + 1)
    }
    return [...pickedMembers.values()]
  }
}
