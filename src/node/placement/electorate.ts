/**
 * This node's knowledge of one sworm's voters on gossip, and the quorums that follow from it. `elections.ts` changes the
 * voters, and `protocol/rules/voterLists.ts` has the rules.
 */
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { VoterReport } from "../../messaging/requests/messages/voters.ts"
import { bootOf, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import {
  compareVersions,
  isQuorumOf,
  isQuorumOfRest,
  mergeLists,
  NO_VOTERS,
  setsInForce,
  type SplitRule,
  type VoterFate,
  type VoterList,
  type VoterSet
} from "../../protocol/rules/voterLists.ts"

export interface ElectorateParts {
  readonly members: Pick<Members, "isGone" | "member" | "self">
  /** Returns the members that have not certainly ended, including dead ones. */
  readonly notEnded: () => ReadonlyArray<MemberRecord>
  /** Returns the sworm's rule, or `undefined` if this node only retains the list for the hosts. */
  readonly rule: () => SplitRule | undefined
  /** Whether a member has a say in the first voters of the sworm, although it has no vote yet. */
  readonly isFounder: (member: SectionId) => boolean
  readonly stopWithinMs: number
  /** How long after a change a node may still run processes under the replaced voters. */
  readonly overlapMs: number
  readonly nowMs: () => number
}

/** A member's latest response to a roll call. */
export interface Attendance {
  readonly sentMs: number
  readonly isHost: boolean
}

export class Electorate {
  readonly #parts: ElectorateParts
  #list: VoterList = NO_VOTERS
  #former: ReadonlyArray<{ readonly voters: VoterSet; readonly untilMs: number }> = []
  /** The voters that other nodes have reported as expired. */
  #expired: ReadonlySet<SectionId> = new Set()
  readonly #attendance = new Map<SectionId, Attendance>()
  /**
   * The time until which this node may run processes. A change of the voters doesn't shorten it, since the node might
   * just as well have missed that change. Its contact with the new voters therefore has time to begin.
   */
  #leaseUntilMs = -Infinity

  constructor(parts: ElectorateParts) {
    this.#parts = parts
  }

  get list(): VoterList {
    return this.#list
  }

  // ---- what the nodes tell each other

  report(): VoterReport {
    const { members, nowMs } = this.#parts
    const isExpired = (voter: SectionId): boolean => !members.member(nodeOf(voter)) && this.fateOf(voter) !== "mayRun"
    return {
      list: this.#list,
      former: this.#currentFormer().map(({ untilMs, voters }) => ({
        voters,
        forMs: Math.max(0, Math.ceil(untilMs - nowMs()))
      })),
      expired: this.#list.voters.filter(isExpired)
    }
  }

  /** Merges another node's report, and returns whether the list has changed. */
  merge({ expired, former, list }: VoterReport): boolean {
    const before = this.#list
    this.advance(list)
    if (compareVersions(this.#list, before) !== 0) {
      this.#former = former.map(({ forMs, voters }) => ({ voters, untilMs: this.#parts.nowMs() + forMs }))
    }
    this.#expired = new Set(this.#list.voters.filter((voter) => this.#expired.has(voter) || expired.includes(voter)))
    return this.#list !== before
  }

  /** Takes a step of this node's own attempt to change the voters. */
  advance(list: VoterList): void {
    const [before, after] = [this.#list, mergeLists(this.#list, list)]
    if (after === before) return
    this.#renewLease()
    this.#list = after
    if (after.version === before.version || before.voters.length === 0) return
    const { nowMs, overlapMs } = this.#parts
    this.#former = [...this.#currentFormer(), { voters: before.voters, untilMs: nowMs() + overlapMs }]
  }

  #currentFormer(): ReadonlyArray<{ readonly voters: VoterSet; readonly untilMs: number }> {
    return this.#former.filter(({ untilMs }) => untilMs > this.#parts.nowMs())
  }

  /** Records a response, whose report must have been merged before. */
  recordAttendance(member: SectionId, attendance: Attendance): void {
    if (attendance.sentMs < (this.#attendance.get(member)?.sentMs ?? -Infinity)) return
    this.#attendance.set(member, attendance)
  }

  /** Returns a member's response, unless it is older than `stopWithin`. */
  attendanceOf(member: SectionId): Attendance | undefined {
    const attendance = this.#attendance.get(member)
    return attendance !== undefined && attendance.sentMs >= this.#cutoffMs ? attendance : undefined
  }

  dropOldAttendance(): void {
    for (const [member, { sentMs }] of this.#attendance) if (sentMs < this.#cutoffMs) this.#attendance.delete(member)
  }

  get #cutoffMs(): number {
    return this.#parts.nowMs() - this.#parts.stopWithinMs
  }

  // ---- quorums

  readonly fateOf = (voter: SectionId): VoterFate => {
    const { members, notEnded } = this.#parts
    const member = members.member(nodeOf(voter))
    if (member === undefined) return members.isGone(voter) || this.#expired.has(voter) ? "crashed" : "mayRun"
    if (member.boot !== bootOf(voter)) return member.boot > bootOf(voter) ? "crashed" : "mayRun"
    if (member.status === "left") return "left"
    return notEnded().some(({ id }) => id === member.id) ? "mayRun" : "crashed"
  }

  /** Returns the nodes whose absence counts against a side. If none of the voters is left, these are the founders. */
  counted(voters: VoterSet = setsInForce(this.#list).flat()): VoterSet {
    const running = [...new Set(voters)].filter((voter) => this.fateOf(voter) === "mayRun")
    return running.length > 0 ? running : this.#parts.notEnded().map(sectionOf).filter(this.#parts.isFounder)
  }

  /**
   * Whether a voter is dead but may still run, or has one of these ids. A side that runs the sworm takes a dead member's
   * vote within seconds, so the sworm may then be running on the other side of a partition.
   */
  hasVoterElsewhere(otherSide: ReadonlySet<string>): boolean {
    return setsInForce(this.#list).flat().some((voter) => {
      const [id, fate] = [nodeOf(voter), this.fateOf(voter)]
      return fate !== "left" && otherSide.has(id) ||
        fate === "mayRun" && this.#parts.members.member(id)?.status === "dead"
    })
  }

  isSilent(voter: SectionId): boolean {
    const { members } = this.#parts
    return members.isGone(voter) || members.member(nodeOf(voter))?.status === "suspect"
  }

  /**
   * Whether another voter may have crashed, and this node's side could take its vote away. Such a voter is silent, or hasn't
   * responded yet to a roll call of `sinceMs`. The others may be leaving too, so their votes don't replace this node's.
   */
  isNeededToOutvote(sinceMs: number): boolean {
    const { members, rule } = this.#parts
    const [self, survives] = [sectionOf(members.self()), rule()]
    const isAwaited = (voter: SectionId): boolean => (this.#attendance.get(voter)?.sentMs ?? -Infinity) < sinceMs
    const isInDoubt = (voter: SectionId): boolean => voter !== self && (this.isSilent(voter) || isAwaited(voter))
    return survives !== undefined && setsInForce(this.#list).some((voters) => {
      const running = voters.filter((voter) => this.fateOf(voter) === "mayRun")
      const side = new Set(running.filter((voter) => voter === self || !this.isSilent(voter)))
      return side.has(self) && running.some(isInDoubt) && isQuorumOf(survives, running, side)
    })
  }

  /** Whether a side may choose the next voters. */
  mayChoose(side: ReadonlySet<SectionId>): boolean {
    return this.#wins(this.#list.voters, side)
  }

  /** Whether a side is a quorum, whether or not a proposed change has been chosen. */
  isQuorum(side: ReadonlySet<SectionId>): boolean {
    return setsInForce(this.#list).every((voters) => this.#wins(voters, side))
  }

  #wins(voters: VoterSet, side: ReadonlySet<SectionId>): boolean {
    const { notEnded, rule } = this.#parts
    const survives = rule()
    if (survives === undefined) return false
    if (isQuorumOf(survives, voters, side)) return true
    if (!notEnded().every((member) => member.status === "dead" || side.has(sectionOf(member)))) return false
    return voters.some((voter) => this.fateOf(voter) === "mayRun")
      ? isQuorumOfRest(survives, voters, side, this.fateOf)
      : isQuorumOf(survives, this.counted(voters), side)
  }

  /** Returns all sets under which some node may be running processes. */
  #setsInUse(): ReadonlyArray<VoterSet> {
    const sets = [...setsInForce(this.#list), ...this.#currentFormer().map(({ voters }) => voters)]
    return sets.filter((voters) => voters.length > 0)
  }

  /** Whether a member may be running processes. Only a voter runs any, so the death of another member causes no wait. */
  mayRunProcesses(member: SectionId): boolean {
    return this.#setsInUse().some((voters) => voters.includes(member))
  }

  /** Whether these members share a voter with every quorum on which another node may still rely. */
  meetsEveryQuorum(side: ReadonlySet<SectionId>): boolean {
    const survives = this.#parts.rule()
    return survives !== undefined && this.#setsInUse().every((voters) => isQuorumOf(survives, voters, side))
  }

  /** Whether this node is a voter, and has had contact with a quorum within the last `stopWithin`. */
  holds(): boolean {
    const { nowMs, stopWithinMs } = this.#parts
    if (this.#leaseUntilMs - nowMs() < stopWithinMs / 2) this.#renewLease()
    return nowMs() <= this.#leaseUntilMs
  }

  #renewLease(): void {
    const { members, nowMs, rule, stopWithinMs } = this.#parts
    const self = sectionOf(members.self())
    if (rule() === undefined || !setsInForce(this.#list).every((voters) => voters.includes(self))) return
    const latestFirst = [...this.#attendance].sort(([, a], [, b]) => b.sentMs - a.sentMs)
    const side = new Set<SectionId>()
    for (const [member, { sentMs }] of [[self, { sentMs: nowMs() }] as const, ...latestFirst]) {
      if (sentMs + stopWithinMs <= this.#leaseUntilMs) return
      if (this.isQuorum(side.add(member))) return void (this.#leaseUntilMs = sentMs + stopWithinMs)
    }
  }
}
