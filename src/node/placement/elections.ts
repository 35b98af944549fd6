/**
 * Keeps the voters of each sworm on gossip as `protocol/rules/nextSeats.ts` wants them ("Voters" in partitions.md). The hosts
 * and the witnesses propose the changes. Every member retains the lists, so that they outlast the hosts.
 */
import { Effect } from "effect"
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { RollCall, RollCallReply, VoterReport } from "../../messaging/requests/messages/voters.ts"
import type { Requests } from "../../messaging/requests/requests.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { majority, type SplitRule } from "../../protocol/rules/majority.ts"
import { bySeniority, nextSeats, type Standing } from "../../protocol/rules/nextSeats.ts"
import {
  compareVersions,
  keyOfSeats,
  nextVersion,
  type Seats,
  stampOf,
  supports,
  type VoterList,
  type VoterSet,
  withNewBallot,
  withProposal
} from "../../protocol/rules/voterLists.ts"
import type { Directory } from "../directory/directory.ts"
import { Electorate, type ElectorateParts, seatedIn } from "./electorate.ts"
import type { StandingOf } from "./ownStanding.ts"

export interface ElectionsParts extends Pick<ElectorateParts, "notEnded" | "nowMs" | "overlapMs" | "stopWithinMs"> {
  readonly members: Members
  readonly directory: Pick<Directory, "offer">
  readonly processes: Pick<LocalProcesses, "hosted">
  readonly requests: Requests
  readonly fork: (effect: Effect.Effect<unknown>) => void
  readonly standingOf: StandingOf
  /** Sends a roll call to a member before the next round. */
  readonly callRoll: (member: SectionId) => void
  /** Whether a quorum of the sworm has confirmed the silence of a dead member. */
  readonly isConfirmedSilent: (sworm: string, member: SectionId) => boolean
  readonly onChanged: () => void
}

/** A vote of this node is `"kept"` if no other member can take it, and is `"passing"` until the other voters know its end. */
export type OwnVote = "none" | "passing" | "kept"

/** The sworms of a roll call, each with the version of this node's list, which isn't sent. */
type AskedSworms = ReadonlyArray<RollCall["sworms"][number] & { readonly version: number }>

/** The progress of this node's attempts for one sworm. */
interface Campaign {
  /** Since when a change has been needed without any progress. Each new version or ballot is progress. */
  need: { readonly list: VoterList; readonly sinceMs: number; readonly asked: Set<SectionId> } | undefined
  /** An attempt is `"outdated"` if something has happened during it that deserves another review. */
  attempt: "none" | "running" | "outdated"
}

export class Elections {
  readonly #parts: ElectionsParts
  readonly #electorates = new Map<string, Electorate>()
  readonly #campaigns = new WeakMap<Electorate, Campaign>()

  constructor(parts: ElectionsParts) {
    this.#parts = parts
    parts.requests.answer(Method.voters, ({ report, sworm, to }) =>
      Effect.sync(() => {
        if (to !== this.#self) return undefined
        this.#merge(sworm, report)
        return this.of(sworm).report()
      }))
  }

  of(sworm: string): Electorate {
    return this.#electorates.getOrInsertComputed(sworm, () =>
      new Electorate({
        ...this.#parts,
        rule: () => this.#ruleOf(sworm),
        isFounder: (member) => this.#isFounder(sworm, member)
      }))
  }

  /** Returns the rule of a sworm with voters that this node hosts. */
  #ownRuleOf(sworm: string): SplitRule | undefined {
    return this.#parts.processes.hosted(sworm)?.placement.survives
  }

  #ruleOf(sworm: string): SplitRule | undefined {
    return this.#ownRuleOf(sworm) ?? (this.of(sworm).isWitness(this.#self) ? majority : undefined)
  }

  /** Returns the sworms in which this node votes without hosting them. */
  witnessed(): ReadonlyArray<string> {
    return [...this.#electorates.keys()].filter((sworm) => !this.#ownRuleOf(sworm) && this.#ruleOf(sworm))
  }

  get #self(): SectionId {
    return sectionOf(this.#parts.members.self())
  }

  /** The voters of other sworms count too, so that the minority side of a network partition can't found a new sworm. */
  #isFounder(sworm: string, member: SectionId): boolean {
    const { directory, members } = this.#parts
    const { hosts, outvoted } = this.of(sworm).list
    if (outvoted.includes(member) && members.isGone(member)) return false
    return member === this.#self || directory.offer(sworm, member) !== undefined || hosts.includes(member) ||
      this.#electorates.values().some(({ voters }) => voters.includes(member))
  }

  /** Also counts the sworms that this node doesn't host. */
  hasVoterElsewhere(otherSide: ReadonlySet<string>): boolean {
    return this.#electorates.values().some((electorate) => electorate.hasVoterElsewhere(otherSide))
  }

  /** Returns the agreed list of a sworm, if it has ever had one. This node knows it even if it is no host. */
  listOf(sworm: string): VoterList | undefined {
    const list = this.#electorates.get(sworm)?.list
    return list?.version === 0 ? undefined : list
  }

  /**
   * Whether the sworms that this node doesn't host let it evict dead members. A witness needs a quorum for that, as a host
   * does. Without a host, no process reports that it waits for a state, so the claims of an outvoted host say so.
   */
  get allowsEviction(): boolean {
    const living = new Set(this.#living())
    return this.#electorates.entries().every(([sworm, electorate]) => {
      const { hosts, outvoted } = electorate.list
      return hosts.length === 0
        ? !outvoted.some((host) => this.#mayReturnWithClaims(sworm, host))
        : !electorate.isWitness(this.#self) || electorate.isQuorum(living)
    })
  }

  /** The registry drops the offer of a dead host together with its last claim. */
  #mayReturnWithClaims(sworm: string, host: SectionId): boolean {
    const { directory, members } = this.#parts
    return members.isGone(host) && this.of(sworm).fateOf(host) === "mayRun" &&
      directory.offer(sworm, host) !== undefined
  }

  #merge(sworm: string, report: VoterReport): void {
    if (!this.of(sworm).merge(report)) return
    this.#parts.onChanged()
    this.review(sworm)
  }

  // ---- roll calls

  ask(sworms: ReadonlyArray<string>): AskedSworms {
    return sworms.map((sworm) => ({ sworm, stamp: stampOf(this.of(sworm).list), version: this.of(sworm).list.version }))
  }

  respond(sworms: RollCall["sworms"]): RollCallReply["sworms"] {
    return sworms.map(({ stamp, sworm }) => {
      const report = this.of(sworm).report()
      const isNews = stampOf(report.list) !== stamp || report.list.proposal !== undefined || report.expired.length > 0
      return { standing: this.#parts.standingOf(sworm), report: isNews ? report : undefined }
    })
  }

  onResponse(asked: AskedSworms, { responder, sworms }: RollCallReply, sentMs: number): void {
    for (const [at, { stamp: askedStamp, sworm, version: askedVersion }] of asked.entries()) {
      if (sworms[at] === undefined) return
      const [electorate, { report, standing }] = [this.of(sworm), sworms[at]]
      if (report !== undefined) electorate.merge(report)
      const stamp = report === undefined ? askedStamp : stampOf(report.list)
      electorate.recordAttendance(responder, { sentMs, standing, askedVersion, stamp })
      if (report !== undefined && compareVersions(report.list, electorate.list) < 0) this.#tell(sworm, [responder])
      this.review(sworm)
    }
  }

  // ---- the vote of this node

  /** Returns what becomes of this node's vote in a sworm, while this node is resigning. */
  ownVoteIn(sworm: string): OwnVote {
    const electorate = this.of(sworm)
    if (!electorate.voters.includes(this.#self)) return electorate.isKnownToVoters ? "none" : "passing"
    const isSettled = !electorate.hasDoubt(this.#parts.nowMs() - this.#parts.stopWithinMs) && !this.#needsChange(sworm)
    return isSettled ? "kept" : "passing"
  }

  /**
   * Whether the members that stay could lose their majority if this node left now. Its vote is on the way to another member,
   * or may be needed against a member that hasn't responded since `sinceMs`.
   */
  needsOwnVote(sworm: string, sinceMs: number): boolean {
    const electorate = this.of(sworm)
    if (!electorate.votesWithQuorum || this.#living().length === 1) return false
    return electorate.hasDoubt(sinceMs) || !this.#wantedSeats(sworm).voters.includes(this.#self)
  }

  // ---- changes of the voters

  /** Proposes a change if other seats are wanted, or completes a proposal that another node has abandoned. */
  review(sworm: string): void {
    const { fork, members, nowMs, stopWithinMs } = this.#parts
    if (this.#ruleOf(sworm) === undefined) return
    const electorate = this.of(sworm)
    electorate.noteAssembly()
    if (!members.self().synced) return
    const campaign = this.#campaigns.getOrInsertComputed(
      electorate,
      (): Campaign => ({ need: undefined, attempt: "none" })
    )
    if (campaign.attempt !== "none") return void (campaign.attempt = "outdated")
    const { list } = electorate
    if (!this.#needsChange(sworm) || !this.#mayPropose(electorate)) return void (campaign.need = undefined)
    if (campaign.need?.list !== list) campaign.need = { list, sinceMs: nowMs(), asked: new Set() }
    // Each node leaves the change to its seniors for a while, and lets a running attempt finish. Competing attempts could
    // otherwise interrupt each other forever.
    const hasRival = this.#living().some((member) => member !== this.#self && member === list.promised?.proposer)
    if (nowMs() - campaign.need.sinceMs < (this.#rank(sworm) + Number(hasRival)) * stopWithinMs / 4) return
    const [outdated, { asked }] = [this.#outdatedStandings(sworm), campaign.need]
    for (const member of outdated.filter((one) => !asked.has(one))) {
      asked.add(member)
      this.#parts.callRoll(member)
    }
    if (outdated.length > 0) return
    campaign.attempt = "running"
    fork(Effect.map(this.#attempt(sworm), (isChosen) => {
      const isOutdated = campaign.attempt === "outdated"
      campaign.attempt = "none"
      if (isChosen) this.#parts.onChanged()
      if (isChosen || isOutdated) this.review(sworm)
    }))
  }

  #needsChange(sworm: string): boolean {
    const { list } = this.of(sworm)
    if (list.proposal !== undefined) return true
    return this.#ruleOf(sworm) !== undefined && keyOfSeats(this.#wantedSeats(sworm)) !== keyOfSeats(list)
  }

  /**
   * Returns the members whose seats would change on a standing that is older than another proposer's list. That
   * list may rest on a newer standing, and the two proposers would undo each other's changes.
   */
  #outdatedStandings(sworm: string): VoterSet {
    const electorate = this.of(sworm)
    const { list } = electorate
    if (list.proposal !== undefined) return []
    const wanted = this.#wantedSeats(sworm)
    const changes = (member: SectionId): boolean =>
      (["voters", "witnesses", "hosts"] as const).some((part) =>
        wanted[part].includes(member) !== list[part].includes(member)
      )
    return this.#living().filter((member) => changes(member) && electorate.isOutdated(member))
  }

  /** A founder first hears from all members, so that even the first list has its witnesses. */
  #mayPropose(electorate: Electorate): boolean {
    const living = this.#living()
    const hasVoters = electorate.list.voters.some((voter) => electorate.fateOf(voter) === "mayRun")
    return electorate.mayChoose(new Set(living)) &&
      (hasVoters || living.every((member) => member === this.#self || electorate.attendanceOf(member) !== undefined))
  }

  #living(): ReadonlyArray<SectionId> {
    return this.#parts.notEnded().filter(({ status }) => status !== "dead").map(sectionOf)
  }

  #standingOf(sworm: string, member: SectionId): Standing | undefined {
    return member === this.#self ? this.#parts.standingOf(sworm) : this.of(sworm).attendanceOf(member)?.standing
  }

  #wantedSeats(sworm: string): Seats {
    const { isConfirmedSilent, members } = this.#parts
    const electorate = this.of(sworm)
    const mayRun = (member: SectionId): boolean => electorate.fateOf(member) === "mayRun"
    const standings = new Map<SectionId, Standing>()
    for (const member of [...seatedIn(electorate.list), ...members.view().active.map(sectionOf)]) {
      const standing = this.#standingOf(sworm, member)
      if (standing !== undefined && mayRun(member) && !electorate.isSilent(member)) standings.set(member, standing)
    }
    return nextSeats(electorate.list, {
      survives: this.#ruleOf(sworm)!,
      standings,
      isLost: (member) =>
        !mayRun(member) ||
        (members.isGone(member) && (!electorate.list.hosts.includes(member) || isConfirmedSilent(sworm, member))),
      hasClaims: (member) => this.#mayReturnWithClaims(sworm, member)
    })
  }

  /**
   * Returns the number of living proposers that come before this node. A host without a vote never goes before a living
   * voter, since it may still reject the voters' contact requests, and would then take their quorum away by joining.
   */
  #rank(sworm: string): number {
    const electorate = this.of(sworm)
    const { hosts, voters } = electorate.list
    const isHost = (member: SectionId): boolean => this.#standingOf(sworm, member)?.isHost ?? hosts.includes(member)
    const living = this.#living().toSorted(bySeniority)
    const proposers = [...new Set([...living.filter(isHost), ...living.filter((one) => electorate.isWitness(one))])]
    const votingProposers = proposers.filter((proposer) => voters.includes(proposer))
    const rank = (votingProposers.length > 0 ? votingProposers : proposers).indexOf(this.#self)
    return rank < 0 ? Infinity : rank
  }

  /** Runs both phases of Paxos, and returns whether they have chosen the next version. A lone voter never waits. */
  readonly #attempt = Effect.fnUntraced({ self: this }, function* (this: Elections, sworm: string) {
    const electorate = this.of(sworm)
    const [wanted, living] = [this.#wantedSeats(sworm), this.#living()]
    // A living member gives up its vote only once all other voters have responded again. One of them may have just crashed.
    const resigns = (voter: SectionId): boolean => living.includes(voter) && !wanted.voters.includes(voter)
    const awaited = electorate.list.proposal === undefined && electorate.list.voters.some(resigns) ? wanted.voters : []
    const prepared = withNewBallot(electorate.list, this.#self)
    electorate.advance(prepared)
    if (!(yield* this.#gatherSupport(sworm, awaited)) || !supports(electorate.list, prepared)) return false
    const proposed = withProposal(electorate.list, wanted)
    electorate.advance(proposed)
    if (!(yield* this.#gatherSupport(sworm, [])) || compareVersions(electorate.list, proposed) !== 0) return false
    electorate.advance(nextVersion(proposed))
    this.#tell(sworm, this.#living())
    return true
  })

  /** Sends this node's list to all members, and returns whether a quorum and the `awaited` members support its ballot. */
  #gatherSupport(sworm: string, awaited: VoterSet): Effect.Effect<boolean> {
    const electorate = this.of(sworm)
    const [sent, supporters] = [electorate.report(), new Set([this.#self])]
    const hasSupport = (): boolean => electorate.mayChoose(supporters) && awaited.every((one) => supporters.has(one))
    if (hasSupport()) return Effect.succeed(true)
    const ask = (member: SectionId): Effect.Effect<void, "decided"> =>
      Effect.flatMap(this.#exchange(sworm, member, sent), (reply) => {
        if (reply !== undefined && supports(reply.list, sent.list)) supporters.add(member)
        return hasSupport() || !supports(electorate.list, sent.list) ? Effect.fail("decided") : Effect.void
      })
    const others = this.#living().filter((member) => member !== this.#self)
    // The failure "decided" interrupts the requests to the slower members.
    return Effect.map(Effect.ignore(Effect.forEach(others, ask, { concurrency: "unbounded" })), hasSupport)
  }

  #tell(sworm: string, members: ReadonlyArray<SectionId>): void {
    const report = this.of(sworm).report()
    for (const member of members) if (member !== this.#self) this.#parts.fork(this.#exchange(sworm, member, report))
  }

  /** Returns the member's report, or `undefined` if that boot of the member has not responded. */
  #exchange(sworm: string, member: SectionId, report: VoterReport): Effect.Effect<VoterReport | undefined> {
    const { requests, stopWithinMs } = this.#parts
    return Effect.match(requests.ask(nodeOf(member), Method.voters, { sworm, to: member, report }, stopWithinMs / 2), {
      onFailure: () => undefined,
      onSuccess: (reply) => {
        if (reply !== undefined) this.#merge(sworm, reply)
        return reply
      }
    })
  }

  dropOldAttendance(): void {
    for (const electorate of this.#electorates.values()) electorate.dropOldAttendance()
  }
}
