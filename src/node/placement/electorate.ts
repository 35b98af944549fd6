/**
 * This node's knowledge of one sworm's voters on gossip, and the quorums that follow from it. `elections.ts` changes the
 * voters, and `protocol/rules/voterLists.ts` has the rules.
 */
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { VoterReport } from "../../messaging/requests/messages/voters.ts"
import { bootOf, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { majority, type SplitRule } from "../../protocol/rules/majority.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { Standing } from "../../protocol/rules/nextSeats.ts"
import {
  compareVersions,
  isQuorumOf,
  isQuorumOfRest,
  mergeLists,
  NO_VOTERS,
  type Seats,
  seatsOf,
  setsInForce,
  stampOf,
  type VoterFate,
  type VoterList,
  type VoterSet
} from "../../protocol/rules/voterLists.ts"

export interface ElectorateParts {
  readonly members: Pick<Members, "isGone" | "member" | "self">
  /** Returns the members that have not certainly ended, including dead ones. */
  readonly notEnded: () => ReadonlyArray<MemberRecord>
  /** Returns the sworm's rule, or `undefined` if this node neither hosts nor witnesses the sworm. */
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
  readonly standing: Standing
  /** The version of the list that this node had when it asked. */
  readonly askedVersion: number
  /** The `stampOf` the list that the member had. */
  readonly stamp: number
}

interface FormerSeats {
  readonly seats: Seats
  readonly untilMs: number
}

/** Returns the members that have a vote, or may run processes. */
export const seatedIn = ({ hosts, voters }: Seats): VoterSet => [...new Set([...voters, ...hosts])]

export class Electorate {
  readonly #parts: ElectorateParts
  #list: VoterList = NO_VOTERS
  /** The latest version that another node has chosen. */
  #learnedVersion = 0
  #former: ReadonlyArray<FormerSeats> = []
  /** The members with a seat that other nodes have reported as expired. */
  #expired: ReadonlySet<SectionId> = new Set()
  readonly #attendance = new Map<SectionId, Attendance>()
  readonly #assembled = new Map<SectionId, "founder" | "other">()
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

  /** Returns the members that have a vote, or are proposed for one. */
  get voters(): VoterSet {
    return [...new Set(setsInForce(this.#list).flatMap(({ voters }) => voters))]
  }

  /** Whether a member is a witness, or is proposed as one. */
  isWitness(member: SectionId): boolean {
    return setsInForce(this.#list).some(({ witnesses }) => witnesses.includes(member))
  }

  // ---- what the nodes tell each other

  report(): VoterReport {
    const { members, nowMs } = this.#parts
    const isExpired = (voter: SectionId): boolean => !members.member(nodeOf(voter)) && this.fateOf(voter) !== "mayRun"
    return {
      list: this.#list,
      former: this.#currentFormer().map(({ seats, untilMs }) => ({
        ...seats,
        forMs: Math.max(0, Math.ceil(untilMs - nowMs()))
      })),
      expired: seatedIn(this.#list).filter(isExpired)
    }
  }

  /** Merges another node's report, and returns whether the list has changed. */
  merge({ expired, former, list }: VoterReport): boolean {
    const before = this.#list
    this.advance(list)
    if (compareVersions(this.#list, before) !== 0) {
      this.#learnedVersion = this.#list.version
      this.#former = former.map(({ forMs, ...seats }) => ({ seats, untilMs: this.#parts.nowMs() + forMs }))
    }
    this.#expired = new Set(seatedIn(this.#list).filter((one) => this.#expired.has(one) || expired.includes(one)))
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
    this.#former = [...this.#currentFormer(), { seats: seatsOf(before), untilMs: nowMs() + overlapMs }]
  }

  #currentFormer(): ReadonlyArray<FormerSeats> {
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

  /** Whether another node has chosen a list since this node asked for a member's latest response. */
  isOutdated(member: SectionId): boolean {
    return (this.attendanceOf(member)?.askedVersion ?? Infinity) < this.#learnedVersion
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

  /** Returns the nodes whose absence counts against a side: the voters, or if none of them is left, the assembly. */
  counted(): VoterSet {
    const running = this.voters.filter((voter) => this.fateOf(voter) === "mayRun")
    return running.length > 0 ? running : this.#assembly().voters
  }

  /** Remembers the living members while the sworm has no voters, since they may choose some once they are cut off. */
  noteAssembly(): void {
    const { isFounder, notEnded } = this.#parts
    if (this.#list.voters.some((voter) => this.fateOf(voter) === "mayRun")) return this.#assembled.clear()
    for (const member of notEnded().filter(({ status }) => status !== "dead").map(sectionOf)) {
      if (this.#assembled.get(member) !== "founder") {
        this.#assembled.set(member, isFounder(member) ? "founder" : "other")
      }
    }
  }

  /** Returns the founders, and as witnesses the other members that this node has seen alive while there were no voters. */
  #assembly(): Pick<Seats, "voters" | "witnesses"> {
    const isFounder = (member: SectionId): boolean =>
      this.#parts.isFounder(member) || this.#assembled.get(member) === "founder"
    const voters = this.#parts.notEnded().map(sectionOf).filter((one) => isFounder(one) || this.#assembled.has(one))
    return { voters, witnesses: voters.filter((member) => !isFounder(member)) }
  }

  /**
   * Whether a voter is dead but may still run, or has one of these ids. A side that runs the sworm takes a dead member's
   * vote within seconds, so the sworm may then be running on the other side of a partition.
   */
  hasVoterElsewhere(otherSide: ReadonlySet<string>): boolean {
    return this.voters.some((voter) => {
      const [id, fate] = [nodeOf(voter), this.fateOf(voter)]
      return fate !== "left" && otherSide.has(id) ||
        fate === "mayRun" && this.#parts.members.member(id)?.status === "dead"
    })
  }

  isSilent(voter: SectionId): boolean {
    const { members } = this.#parts
    return members.isGone(voter) || members.member(nodeOf(voter))?.status === "suspect"
  }

  /** Whether a witness is dead but may still run, and so may have helped another host to a quorum. */
  get hasDeadWitness(): boolean {
    const isDead = (voter: SectionId): boolean => this.#parts.members.isGone(voter) && this.fateOf(voter) === "mayRun"
    return setsInForce(this.#list).some(({ witnesses }) => witnesses.some(isDead))
  }

  /** Whether this node votes, and forms a quorum with the other voters that aren't silent. */
  get votesWithQuorum(): boolean {
    const { members, rule } = this.#parts
    const [self, survives] = [sectionOf(members.self()), rule()]
    return survives !== undefined && setsInForce(this.#list).some(({ voters, witnesses }) => {
      const running = voters.filter((voter) => this.fateOf(voter) === "mayRun")
      const side = new Set(running.filter((voter) => voter === self || !this.isSilent(voter)))
      return side.has(self) && isQuorumOf(survives, { voters: running, witnesses }, side)
    })
  }

  /** Whether another member with a seat may have crashed. It is silent, or hasn't responded to a roll call of `sinceMs`. */
  hasDoubt(sinceMs: number): boolean {
    const self = sectionOf(this.#parts.members.self())
    const isAwaited = (member: SectionId): boolean => (this.#attendance.get(member)?.sentMs ?? -Infinity) < sinceMs
    return setsInForce(this.#list).flatMap(seatedIn).some((member) =>
      member !== self && this.fateOf(member) === "mayRun" && (this.isSilent(member) || isAwaited(member))
    )
  }

  /** Whether each voter that isn't silent has said that it has this version of the list. */
  get isKnownToVoters(): boolean {
    const stamp = stampOf(this.#list)
    return this.#list.voters.every((voter) => this.isSilent(voter) || this.attendanceOf(voter)?.stamp === stamp)
  }

  /** Whether a side may choose the next voters. */
  mayChoose(side: ReadonlySet<SectionId>): boolean {
    return this.#wins(this.#list, side)
  }

  /** Whether a side is a quorum, whether or not a proposed change has been chosen. */
  isQuorum(side: ReadonlySet<SectionId>): boolean {
    return setsInForce(this.#list).every((seats) => this.#wins(seats, side))
  }

  #wins(seats: Seats, side: ReadonlySet<SectionId>): boolean {
    const { notEnded, rule } = this.#parts
    const survives = rule()
    if (survives === undefined) return false
    if (isQuorumOf(survives, seats, side)) return true
    if (!notEnded().every((member) => member.status === "dead" || side.has(sectionOf(member)))) return false
    if (seats.voters.some((voter) => this.fateOf(voter) === "mayRun")) {
      return isQuorumOfRest(survives, seats, side, this.fateOf)
    }
    const assembly = this.#assembly()
    const founders = assembly.voters.filter((member) => !assembly.witnesses.includes(member))
    return isQuorumOf(survives, { voters: founders, witnesses: seats.witnesses }, side) &&
      isQuorumOf(majority, assembly, side)
  }

  /** Returns all seats under which some node may be running processes. */
  #setsInUse(): ReadonlyArray<Seats> {
    const sets = [...setsInForce(this.#list), ...this.#currentFormer().map(({ seats }) => seats)]
    return sets.filter(({ hosts }) => hosts.length > 0)
  }

  /** Whether a member may be running processes. Only a listed host runs any, so the death of another member causes no wait. */
  mayRunProcesses(member: SectionId): boolean {
    return this.#setsInUse().some(({ hosts }) => hosts.includes(member))
  }

  /** Whether these members share a voter with every quorum on which another node may still rely. */
  meetsEveryQuorum(side: ReadonlySet<SectionId>): boolean {
    const survives = this.#parts.rule()
    return survives !== undefined && this.#setsInUse().every((seats) => isQuorumOf(survives, seats, side))
  }

  /** Whether this node is a listed host, and has had contact with a quorum within the last `stopWithin`. */
  holds(): boolean {
    const { nowMs, stopWithinMs } = this.#parts
    if (this.#leaseUntilMs - nowMs() < stopWithinMs / 2) this.#renewLease()
    return nowMs() <= this.#leaseUntilMs
  }

  #renewLease(): void {
    const { members, nowMs, rule, stopWithinMs } = this.#parts
    const self = sectionOf(members.self())
    if (rule() === undefined || !setsInForce(this.#list).every(({ hosts }) => hosts.includes(self))) return
    const latestFirst = [...this.#attendance].sort(([, a], [, b]) => b.sentMs - a.sentMs)
    const side = new Set<SectionId>()
    for (const [member, { sentMs }] of [[self, { sentMs: nowMs() }] as const, ...latestFirst]) {
      if (sentMs + stopWithinMs <= this.#leaseUntilMs) return
      if (this.isQuorum(side.add(member))) return void (this.#leaseUntilMs = sentMs + stopWithinMs)
    }
  }
}
