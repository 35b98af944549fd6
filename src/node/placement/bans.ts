/**
 * Remembers the members whose silence this node has confirmed. Other nodes take processes over on that confirmation, so
 * this node must not help such a member to regain a quorum meanwhile.
 */
import type { MemberRecord } from "../../protocol/rules/members.ts"

interface Ban {
  /** The boot that was silent, or `undefined` if this node doesn't know the member. */
  readonly member: MemberRecord | undefined
  readonly renewedMs: number
  readonly untilMs: number
}

export interface BansParts {
  readonly member: (id: string) => MemberRecord | undefined
  /** Whether a quorum's confirmation that this boot has stopped its processes was valid at the given time. */
  readonly wasStopped: (member: MemberRecord, atMs: number) => boolean
  readonly nowMs: () => number
}

export class Bans {
  readonly #parts: BansParts
  readonly #bans = new Map<string, Ban>()

  constructor(parts: BansParts) {
    this.#parts = parts
  }

  add(id: string, forMs: number): void {
    const renewedMs = this.#parts.nowMs()
    this.#bans.set(id, { member: this.#parts.member(id), renewedMs, untilMs: renewedMs + forMs })
  }

  /**
   * Whether this node rejects the contact requests of a boot. A later boot is exempt once the silent boot has certainly
   * ended: the later boot has its address, or a quorum has confirmed that it has stopped.
   */
  covers(id: string, boot: number): boolean {
    const ban = this.#bans.get(id)
    if (ban === undefined || ban.untilMs <= this.#parts.nowMs()) return false
    const { member: silent, renewedMs } = ban
    if (silent === undefined || boot <= silent.boot) return true
    const later = this.#parts.member(id)
    const hasSameAddress = later?.boot === boot && later.address !== "" && later.address === silent.address
    return !hasSameAddress && !this.#parts.wasStopped(silent, renewedMs)
  }

  dropExpired(): void {
    for (const [id, { untilMs }] of this.#bans) if (untilMs < this.#parts.nowMs()) this.#bans.delete(id)
  }
}
