/** Tracks when members have rejoined, so that a rejoining node can tell whether any has kept its data (PROTOCOL R11). */
import { lifeOf, type MemberRecord } from "../../../src/protocol/rules/members.ts"

/** Limit of remembered members. */
const MAX_MEMBERS = 1000

interface Rejoin {
  readonly boot: number
  readonly life: number
  /** When this node learned of it. */
  readonly atMs: number
}

export class Rejoins {
  readonly #nowMs: () => number
  readonly #recentMs: number
  /** The latest rejoin of each member, the oldest first. */
  readonly #latest = new Map<string, Rejoin>()

  /** `recentMs`: how long before this node's own rejoin that of another counts as part of the same meeting. */
  constructor(nowMs: () => number, recentMs: number) {
    this.#nowMs = nowMs
    this.#recentMs = recentMs
  }

  note(member: MemberRecord): void {
    const { boot, id } = member
    const life = lifeOf(member)
    const known = this.#latest.get(id)
    if (life === 0 || (known?.boot === boot && known.life >= life)) return
    this.#latest.delete(id)
    this.#latest.set(id, { boot, life, atMs: this.#nowMs() })
    if (this.#latest.size > MAX_MEMBERS) this.#latest.delete(this.#latest.keys().next().value!)
  }

  /** Whether some of these members have rejoined around the time `sinceMs`, and none of the rest can have the cluster's data. */
  haveAllRejoined(others: ReadonlyArray<MemberRecord>, sinceMs: number): boolean {
    const hasRejoined = ({ boot, id }: MemberRecord): boolean => {
      const last = this.#latest.get(id)
      return last?.boot === boot && last.atMs > sinceMs - this.#recentMs
    }
    const members = others.filter(({ forgotten, status }) => status !== "left" && forgotten !== true)
    return members.some(hasRejoined) && members.every((member) => !member.synced || hasRejoined(member))
  }
}
