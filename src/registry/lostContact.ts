/**
 * Ends the adoptions with `onLost` when a node on gossip loses contact with most members. The other side of the network
 * partition may give their names to new connections, so the clients of this node should reconnect.
 *
 * Unlike a quorum, this rule fences nothing. The lost members may have crashed, so the adoptions end only once, and the
 * node accepts new ones.
 */
import { sectionOf } from "../membership/memberViews.ts"
import type { Core } from "../node/core.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { isGone, type MemberRecord } from "../protocol/rules/members.ts"
import { later } from "../util/time/alarms.ts"

/**
 * The fraction of the backstop for which most members must stay dead. When a partition heals, the returning side reports
 * living members as dead, and those need a round trip to refute that. A proof of death also follows the death itself.
 */
const SETTLING_FRACTION = 1 / 8

/** The deaths of members that were alive together. The members behind a partition are declared dead one by one. */
interface DeathSeries {
  readonly dead: Set<SectionId>
  /** The members that have joined since the first death. Their deaths don't count, or a crash loop would add up. */
  readonly newcomers: Set<SectionId>
  /** A death after this time begins a new series. */
  untilMs: number
  /** Whether the adoptions have ended, and most members have stayed dead since. */
  hasEndedAdoptions: boolean
}

/** Notices when most of the members that were just alive have died. */
export class LostContact {
  readonly #core: Core
  #series: DeathSeries | undefined

  constructor(core: Core) {
    this.#core = core
  }

  onMemberChange(member: MemberRecord, before: MemberRecord | undefined): void {
    const { authority, nowMs } = this.#core.parts
    if (authority !== undefined) return
    if (this.#series !== undefined && nowMs() > this.#series.untilMs) this.#series = undefined
    const wasPresent = before?.boot === member.boot && !isGone(before.status)
    if (wasPresent && member.status === "dead") this.#onDeath(sectionOf(member))
    else if (!wasPresent && !isGone(member.status)) this.#onArrival(sectionOf(member))
  }

  #onArrival(section: SectionId): void {
    const series = this.#series
    if (series === undefined) return
    // A restarted member takes the place of its earlier boot.
    const earlier = series.dead.values().find((dead) => nodeOf(dead) === nodeOf(section))
    if (earlier === undefined) series.newcomers.add(section)
    else series.dead.delete(earlier)
    series.hasEndedAdoptions &&= this.#areMostDead(series)
  }

  #onDeath(section: SectionId): void {
    const { fork, members: { backstopMs }, nowMs } = this.#core.parts
    const series = this.#series ??= { dead: new Set(), newcomers: new Set(), untilMs: 0, hasEndedAdoptions: false }
    if (series.newcomers.has(section)) return
    series.dead.add(section)
    series.untilMs = nowMs() + backstopMs
    if (this.#isDue(series)) fork(later(backstopMs * SETTLING_FRACTION, () => this.#endAdoptionsIfDue(series)))
  }

  #isDue(series: DeathSeries): boolean {
    return !series.hasEndedAdoptions && this.#areMostDead(series)
  }

  /** Whether the dead members that may still be running outnumber the living ones, which include this node. */
  #areMostDead({ dead }: DeathSeries): boolean {
    const { parts: { members }, quorum } = this.#core
    const mayRun = (section: SectionId): boolean => {
      const member = members.member(nodeOf(section))
      return member !== undefined && sectionOf(member) === section && quorum.mayRun(member)
    }
    const livingCount = members.view().present.length
    return dead.size > livingCount && [...dead].filter(mayRun).length > livingCount
  }

  #endAdoptionsIfDue(series: DeathSeries): void {
    if (!this.#isDue(series)) return
    series.hasEndedAdoptions = true
    for (const adopted of [...this.#core.adopted.values()]) if (!adopted.keepsAllSides) adopted.cutOff()
  }
}
