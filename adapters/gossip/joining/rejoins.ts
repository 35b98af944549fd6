/**
 * Tracks when members have rejoined, so that a rejoining node can tell whether any member still has the cluster's data
 * (rule R11 in protocol.md).
 */
import { lifeOf, type MemberRecord } from "../../../src/protocol/rules/members.ts"

/** The maximum number of members whose rejoins are remembered. */
const MAX_MEMBERS = 1000

interface Rejoin {
  readonly boot: number
  readonly life: number
  /** When this node learned of the member's rejoin. */
  readonly atMs: number
}

export class Rejoins {
  readonly #nowMs: () => number
  readonly #recentRejoinWindowMs: number
  /** The latest rejoin of each member, ordered from oldest to newest. */
  readonly #latestRejoins = new Map<string, Rejoin>()

  /**
   * `recentMs` is how long before this node's rejoin another node may have rejoined, for both rejoins to count as the
   * result of the same healed network partition.
   */
  constructor(nowMs: () => number, recentMs: number) {
    this.#nowMs = nowMs
    this.#recentRejoinWindowMs = recentMs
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
   * Whether at least one of `others` has rejoined the cluster around the time `sinceMs`, and every synced member among
   * them has rejoined too. A node drops its copy of other nodes' data when it rejoins, so no member can then still have
   * the cluster's data.
   */
  haveAllRejoined(others: ReadonlyArray<MemberRecord>, sinceMs: number): boolean {
    const hasRejoined = ({ boot, id }: MemberRecord): boolean => {
      const rejoin = this.#latestRejoins.get(id)
      return rejoin?.boot === boot && rejoin.atMs > sinceMs - this.#recentRejoinWindowMs
    }
    const members = others.filter(({ forgotten, status }) => status !== "left" && forgotten !== true)
    return members.some(hasRejoined) && members.every((member) => !member.synced || hasRejoined(member))
  }
}
