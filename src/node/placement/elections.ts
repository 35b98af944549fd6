/**
 * Keeps the voters of each sworm on gossip equal to its hosts ("Voters" in partitions.md). A host proposes a change when a
 * node has begun or ceased to host the sworm, has certainly ended, or has been silent towards a quorum. Every member
 * retains the lists, so that they outlast the hosts.
 */
import { Effect } from "effect"
import type { Members } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { RollCall, RollCallReply, VoterReport } from "../../messaging/requests/messages/voters.ts"
import type { Requests } from "../../messaging/requests/requests.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { bootOf, compareText, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import {
  compareVersions,
  isQuorumOf,
  nextVersion,
  stampOf,
  supports,
  type VoterList,
  type VoterSet,
  withNewBallot,
  withProposal
} from "../../protocol/rules/voterLists.ts"
import type { Directory } from "../directory/directory.ts"
import { Electorate, type ElectorateParts } from "./electorate.ts"

export interface ElectionsParts extends Pick<ElectorateParts, "notEnded" | "nowMs" | "overlapMs" | "stopWithinMs"> {
  readonly members: Members
  readonly directory: Pick<Directory, "offer">
  readonly processes: Pick<LocalProcesses, "hosted">
  readonly requests: Requests
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /** Whether a quorum of the sworm has confirmed the silence of a dead member. */
  readonly isConfirmedSilent: (hosted: Hosted, member: SectionId) => boolean
  readonly onChanged: () => void
}

/** The progress of this node's attempts for one sworm. */
interface Campaign {
  /** Since when a change has been needed without any progress. Each new version or ballot is progress. */
  need: { readonly list: VoterList; readonly sinceMs: number } | undefined
  /** An attempt is `"outdated"` if something has happened during it that deserves another review. */
  attempt: "none" | "running" | "outdated"
}

const bySeniority = (a: SectionId, b: SectionId): number => bootOf(a) - bootOf(b) || compareText(a, b)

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
        rule: () => this.#hosted(sworm)?.placement.survives,
        isFounder: (member) => this.#isFounder(sworm, member)
      }))
  }

  /** Returns a sworm that this node hosts with a placement that has voters. */
  #hosted(sworm: string): Hosted | undefined {
    const hosted = this.#parts.processes.hosted(sworm)
    return hosted?.placement.survives === undefined ? undefined : hosted
  }

  get #self(): SectionId {
    return sectionOf(this.#parts.members.self())
  }

  /** The voters of other sworms count too, so that the minority side of a network partition can't found a new sworm. */
  #isFounder(sworm: string, member: SectionId): boolean {
    return member === this.#self || this.#parts.directory.offer(sworm, member) !== undefined ||
      [...this.#electorates.values()].some(({ list }) => list.voters.includes(member))
  }

  /** Also counts the sworms that this node doesn't host. */
  hasVoterElsewhere(otherSide: ReadonlySet<string>): boolean {
    return this.#electorates.values().some((electorate) => electorate.hasVoterElsewhere(otherSide))
  }

  votersOf(sworm: string): ReadonlyArray<SectionId> {
    return this.#electorates.get(sworm)?.list.voters ?? []
  }

  #merge(sworm: string, report: VoterReport): void {
    if (!this.of(sworm).merge(report)) return
    this.#parts.onChanged()
    this.review(sworm)
  }

  // ---- roll calls

  ask(sworms: ReadonlyArray<Hosted>): RollCall["sworms"] {
    return sworms.map(({ id }) => ({ sworm: id, stamp: stampOf(this.of(id).list) }))
  }

  respond(sworms: RollCall["sworms"]): RollCallReply["sworms"] {
    return sworms.map(({ stamp, sworm }) => {
      const report = this.of(sworm).report()
      const isNews = stampOf(report.list) !== stamp || report.list.proposal !== undefined || report.expired.length > 0
      return { isHost: this.#hosted(sworm) !== undefined, report: isNews ? report : undefined }
    })
  }

  onResponse(asked: RollCall["sworms"], { responder, sworms }: RollCallReply, sentMs: number): void {
    for (const [at, { sworm }] of asked.entries()) {
      if (sworms[at] === undefined) return
      const [electorate, { isHost, report }] = [this.of(sworm), sworms[at]]
      if (report !== undefined) electorate.merge(report)
      electorate.recordAttendance(responder, { sentMs, isHost })
      if (report !== undefined && compareVersions(report.list, electorate.list) < 0) this.#tell(sworm, [responder])
      this.review(sworm)
    }
  }

  // ---- changes of the voters

  /** Proposes a change if the voters differ from the hosts, or completes a proposal that another node has abandoned. */
  review(sworm: string): void {
    const { fork, members, nowMs, stopWithinMs } = this.#parts
    const hosted = this.#hosted(sworm)
    if (hosted === undefined || !members.self().synced) return
    const electorate = this.of(sworm)
    const campaign = this.#campaigns.getOrInsertComputed(
      electorate,
      (): Campaign => ({ need: undefined, attempt: "none" })
    )
    if (campaign.attempt !== "none") return void (campaign.attempt = "outdated")
    const { list } = electorate
    const wanted = this.#wantedVoters(hosted)
    const isNeeded = list.proposal !== undefined || (wanted.length > 0 && wanted.join(" ") !== list.voters.join(" "))
    if (!isNeeded || !electorate.mayChoose(new Set(this.#living()))) return void (campaign.need = undefined)
    if (campaign.need?.list !== list) campaign.need = { list, sinceMs: nowMs() }
    // Each host leaves the change to its seniors for a while, and lets a running attempt finish. Competing attempts could
    // otherwise interrupt each other forever.
    const hasRival = this.#living().some((member) => member !== this.#self && member === list.promised?.proposer)
    if (nowMs() - campaign.need.sinceMs < (this.#rank(electorate) + Number(hasRival)) * stopWithinMs / 4) return
    campaign.attempt = "running"
    fork(Effect.map(this.#attempt(hosted), (isChosen) => {
      const isOutdated = campaign.attempt === "outdated"
      campaign.attempt = "none"
      if (isChosen) this.#parts.onChanged()
      if (isChosen || isOutdated) this.review(sworm)
    }))
  }

  #living(): ReadonlyArray<SectionId> {
    return this.#parts.notEnded().filter(({ status }) => status !== "dead").map(sectionOf)
  }

  #wantedVoters(hosted: Hosted): VoterSet {
    const { isConfirmedSilent, members } = this.#parts
    const electorate = this.of(hosted.id)
    const isHost = (member: SectionId): boolean | undefined =>
      member === this.#self || electorate.attendanceOf(member)?.isHost
    const staying = electorate.list.voters.filter((voter) =>
      electorate.fateOf(voter) === "mayRun" && isHost(voter) !== false &&
      !(members.isGone(voter) && isConfirmedSilent(hosted, voter))
    )
    const joining = members.view().active.map(sectionOf)
      .filter((member) => isHost(member) === true && electorate.fateOf(member) === "mayRun")
    // A new host needs several seconds before it can confirm a silence. Beside a silent voter, it therefore gets a vote only if
    // the responsive voters remain a quorum. Otherwise the dead boots of one crash loop could outvote all healthy hosts.
    const responsive = new Set(staying.filter((voter) => !electorate.isSilent(voter)))
    const wanted = new Set(staying)
    for (const host of joining) {
      const isHarmless = responsive.size === staying.length ||
        isQuorumOf(hosted.placement.survives!, [...new Set([...wanted, host])].sort(bySeniority), responsive)
      if (isHarmless) wanted.add(host)
    }
    return [...wanted].sort(bySeniority)
  }

  /**
   * Returns the number of living hosts that come before this node. A host without a vote never goes before a living
   * voter, since it may still reject the voters' contact requests, and would then take their quorum away by joining.
   */
  #rank(electorate: Electorate): number {
    const { voters } = electorate.list
    const isHost = (member: SectionId): boolean =>
      member === this.#self || (electorate.attendanceOf(member)?.isHost ?? voters.includes(member))
    const hosts = this.#living().filter(isHost).sort(bySeniority)
    const votingHosts = hosts.filter((host) => voters.includes(host))
    const rank = (votingHosts.length > 0 ? votingHosts : hosts).indexOf(this.#self)
    return rank < 0 ? Infinity : rank
  }

  /** Runs both phases of Paxos, and returns whether they have chosen the next version. A lone voter never waits. */
  readonly #attempt = Effect.fnUntraced({ self: this }, function* (this: Elections, hosted: Hosted) {
    const electorate = this.of(hosted.id)
    const prepared = withNewBallot(electorate.list, this.#self)
    electorate.advance(prepared)
    if (!(yield* this.#gatherSupport(hosted.id)) || !supports(electorate.list, prepared)) return false
    const proposed = withProposal(electorate.list, this.#wantedVoters(hosted))
    electorate.advance(proposed)
    if (!(yield* this.#gatherSupport(hosted.id)) || compareVersions(electorate.list, proposed) !== 0) return false
    electorate.advance(nextVersion(proposed))
    this.#tell(hosted.id, this.#living())
    return true
  })

  /** Sends this node's list to all members, and returns whether a quorum supports the list's ballot. */
  #gatherSupport(sworm: string): Effect.Effect<boolean> {
    const electorate = this.of(sworm)
    const [sent, supporters] = [electorate.report(), new Set([this.#self])]
    const hasQuorum = (): boolean => electorate.mayChoose(supporters)
    if (hasQuorum()) return Effect.succeed(true)
    const ask = (member: SectionId): Effect.Effect<void, "decided"> =>
      Effect.flatMap(this.#exchange(sworm, member, sent), (reply) => {
        if (reply !== undefined && supports(reply.list, sent.list)) supporters.add(member)
        return hasQuorum() || !supports(electorate.list, sent.list) ? Effect.fail("decided") : Effect.void
      })
    const others = this.#living().filter((member) => member !== this.#self)
    // The failure "decided" interrupts the requests to the slower members.
    return Effect.map(Effect.ignore(Effect.forEach(others, ask, { concurrency: "unbounded" })), hasQuorum)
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
