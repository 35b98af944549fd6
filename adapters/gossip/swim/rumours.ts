/** The updates that pings and acks carry, and how often each was sent (SWIM's infection-style dissemination). */
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

/** Updates per message. */
const MAX_UPDATES = 16

export class Rumours {
  readonly #retransmit: number
  readonly #sent = new Map<string, number>()

  constructor(retransmit: number) {
    this.#retransmit = retransmit
  }

  /** A member has changed: its update is sent again from the start. */
  enqueue(id: string): void {
    this.#sent.set(id, 0)
  }

  /**
   * Picks the members whose updates a message carries, least sent first. A suspected target always gets its own entry,
   * so that it can refute it (Lifeguard's buddy system).
   */
  pick(members: ReadonlyMap<string, MemberRecord>, target: string): Array<MemberRecord> {
    const limit = this.#retransmit * Math.ceil(Math.log2(members.size + 1))
    const picked = new Map<string, MemberRecord>()
    const suspected = members.get(target)
    if (suspected !== undefined && suspected.status !== "alive") picked.set(target, suspected)
    for (const [id, times] of [...this.#sent].sort((a, b) => a[1] - b[1])) {
      if (picked.size >= MAX_UPDATES) break
      const member = members.get(id)
      if (member !== undefined) picked.set(id, member)
      if (member === undefined || times + 1 >= limit) this.#sent.delete(id)
      else this.#sent.set(id, times + 1)
    }
    return [...picked.values()]
  }
}
