/**
 * Tracks when members have rejoined, so that a rejoining node can tell whether any member still has the cluster's data
 * (protocol rule R11).
 */
import { lifeOf, type MemberRecord } from "../../../src/protocol/rules/members.ts"

/** The maximum number of members whose rejoins are remembered. */
const MAX_MEMBERS = 1000

interface Rejoin {
  readonly boot: number
  readonly life: number
  /** When this node learned of the rejoin. */
  readonly atMs: number
}

export class Rejoins {
  readonly #nowMs: () => number
  readonly #reunionWindowMs: number
  /** The latest rejoin of each member, ordered from oldest to newest. */
  readonly #latestRejoins = new Map<string, Rejoin>()

  /**
   * Another node's rejoin counts as part of the same reunion if it happened at most `recentMs` before this node's
   * rejoin.
   */
  constructor(nowMs: () => number, recentMs: number) {
    this.#nowMs = nowMs
    this.#reunionWindowMs = recentMs
  }

  record(member: MemberRecord): void {
    const { boot, id } = member
    const life = lifeOf(member)
    const previous = this.#latestRejoins.get(id)
    if (life === 0 || (previous?.boot === boot && previous.life >= life)) return
    this.#latestRejoins.delete(id)
    this.#latestRejoins.set(id, { boot, life, atMs: this.#nowMs() })
    if (this.#latestRejoins.size > MAX_MEMBERS) this.#latestRejoins.delete(this.#latestRejoins.keys().next().value!)
  }

  /**
   * Whether at least one of these members has rejoined around the time `sinceMs`, and all synced members have. In that
   * case no other member can still have the cluster's data.
   */
  haveAllRejoined(others: ReadonlyArray<MemberRecord>, sinceMs: number): boolean {
    const hasRejoined = ({ boot, id }: MemberRecord): boolean => {
      const rejoin = this.#latestRejoins.get(id)
      return rejoin?.boot === boot && rejoin.atMs > sinceMs - this.#reunionWindowMs
    }
    const members = others.filter(({ forgotten, status }) => status !== "left" && forgotten !== true)
    return members.some(hasRejoined) && members.every((member) => !member.synced || hasRejoined(member))
  }
}
