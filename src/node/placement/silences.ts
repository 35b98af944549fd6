/** Measures how long members have been silent, and collects the other members' confirmations of such a silence. */
import type { Members } from "../../membership/backend.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { Bans, type BansParts } from "./bans.ts"
import type { Contacts } from "./contacts.ts"

/**
 * The side of a network partition that takes processes over waits for `stopWithin` times this factor, to allow for
 * clock drift and for frames in flight.
 */
export const SAFETY_FACTOR = 1.25
/**
 * After a node has confirmed that a member is silent, it rejects contact with that member for this multiple of
 * `stopWithin`.
 */
const BAN_FACTOR = 2

export interface SilencesParts extends Pick<BansParts, "nowMs" | "wasStopped"> {
  readonly members: Members
  readonly contacts: Contacts
  readonly stopWithinMs: number
}

export class Silences {
  readonly #parts: SilencesParts
  /** When this node started. Contacts before then are unknown, so no member counts as silent since an earlier time. */
  readonly #startedMs: number
  /** For each member, the time at which its last contact request arrived. */
  readonly #lastRequestMs = new Map<string, number>()
  /**
   * For each dead member, the members that have confirmed its silence, each with the time at which that confirmation
   * expires. After that time, the dead member may have contact with the confirming member again.
   */
  readonly #confirmedUntilMs = new Map<SectionId, Map<SectionId, number>>()
  readonly bans: Bans

  constructor(parts: SilencesParts) {
    this.#parts = parts
    this.#startedMs = parts.nowMs()
    this.bans = new Bans({ ...parts, member: (id) => parts.members.member(id) })
  }

  recordRequest(id: string): void {
    this.#lastRequestMs.set(id, this.#parts.nowMs())
  }

  /**
   * Returns how long a member has been silent. If that is long enough for a takeover, this node also rejects the
   * member's contact requests for a while, so that the member can't regain a quorum during the takeover.
   */
  confirm(id: string): number {
    const silenceMs = this.#silenceOf(id)
    if (this.#isLong(silenceMs)) this.bans.add(id, BAN_FACTOR * this.#parts.stopWithinMs)
    return silenceMs
  }

  #isLong(silenceMs: number): boolean {
    return silenceMs >= this.#parts.stopWithinMs * SAFETY_FACTOR
  }

  /** Returns how long a member has sent no request. The silence of an earlier boot doesn't count against a living one. */
  #silenceOf(id: string): number {
    const { contacts, nowMs } = this.#parts
    const livingBoot = contacts.notEnded().find((member) => member.id === id && member.status !== "dead")
    const seenMs = livingBoot === undefined ? -Infinity : contacts.firstSeenMs(livingBoot)
    return Math.max(0, nowMs() - Math.max(this.#lastRequestMs.get(id) ?? this.#startedMs, seenMs))
  }

  /** Records the result of a member's `confirm`, for which this node asked at `sentMs`. */
  recordResponse(dead: SectionId, responder: SectionId, silenceMs: number, sentMs: number): void {
    if (!this.#isLong(silenceMs)) return
    const confirmations = this.#confirmedUntilMs.getOrInsertComputed(dead, () => new Map())
    const untilMs = sentMs + BAN_FACTOR * this.#parts.stopWithinMs / SAFETY_FACTOR
    confirmations.set(responder, Math.max(untilMs, confirmations.get(responder) ?? 0))
  }

  /** Returns the members whose confirmation of a silence is valid at the given time. */
  confirmers(dead: SectionId, atMs: number): ReadonlySet<SectionId> {
    const confirmations = [...this.#confirmedUntilMs.get(dead) ?? []]
    return new Set(confirmations.flatMap(([member, untilMs]) => untilMs > atMs ? [member] : []))
  }

  dropStaleEntries(): void {
    const { members } = this.#parts
    for (const id of this.#lastRequestMs.keys()) if (members.member(id) === undefined) this.#lastRequestMs.delete(id)
    this.bans.dropExpired()
    // A ban asks about the time of its last renewal, so a confirmation is retained for the length of a ban.
    const cutoffMs = this.#parts.nowMs() - BAN_FACTOR * this.#parts.stopWithinMs
    for (const dead of this.#confirmedUntilMs.keys()) {
      if (!members.isGone(dead) || this.confirmers(dead, cutoffMs).size === 0) this.#confirmedUntilMs.delete(dead)
    }
  }
}
