/**
 * Tells the dead nodes that may only be cut off, and may still have states, from those that have certainly ended
 * (`protocol/rules/endedMembers.ts`).
 *
 * On gossip, the member list has the answer. A strict backend retains nothing about a node without a lease, so only the
 * nodes that have been connected to it know the node, and only some of them may have a proof of its death. A node
 * therefore asks the other members, and tells each new member which nodes may be cut off. A node that no member knows
 * counts as ended, as after a restart of the whole cluster, however soon that restart follows.
 */
import { Effect, Schedule } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import { bootOf, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import { SharedRounds } from "../util/concurrency/sharedRounds.ts"
import type { CoreParts } from "./coreParts.ts"
import type { Quorum } from "./placement/quorum.ts"

const REQUEST_TIMEOUT_MS = 1000
const RETRIES = { times: 3, schedule: Schedule.spaced(100) }
const MAX_REMEMBERED = 1000

type Fate = "cut off" | "ended" | "unknown"

/** Finds out which dead nodes may return. */
export class CutOffNodes {
  readonly #parts: CoreParts
  readonly #quorum: Quorum
  /** The fates that other members have reported, or that an operator has confirmed. */
  readonly #learnedFates = new OrderedMap<SectionId, Fate>(MAX_REMEMBERED)
  /** The nodes about which the next round asks. */
  readonly #unaskedNodes = new Set<SectionId>()
  /** The result of a round is whether all members have responded. */
  readonly #rounds: SharedRounds<boolean>

  constructor(parts: CoreParts, quorum: Quorum) {
    this.#parts = parts
    this.#quorum = quorum
    this.#rounds = new SharedRounds(Effect.suspend(() => this.#askMembers()), parts.fork)
    parts.requests.answer(Method.fates, (sections) => Effect.sync(() => sections.map((one) => this.#fateOf(one))))
    parts.requests.answer(
      Method.learnFates,
      (fates) => Effect.sync(() => fates.forEach(({ fate, section }) => this.#learn(section, fate)))
    )
  }

  /** Returns those of these nodes that count as dead, but may still be running. */
  among(sections: ReadonlyArray<SectionId>): Effect.Effect<ReadonlyArray<SectionId>> {
    return Effect.suspend(() => {
      const { authority, members } = this.#parts
      const having = (...fates: ReadonlyArray<Fate>): ReadonlyArray<SectionId> =>
        sections.filter((section) => members.isGone(section) && fates.includes(this.#fateOf(section)))
      const undecided = authority === undefined ? [] : having("cut off", "unknown")
      if (undecided.length === 0) return Effect.succeed(having("cut off"))
      for (const section of undecided) this.#unaskedNodes.add(section)
      // A silent member may be the only one that knows a node.
      return Effect.map(this.#rounds.join, (haveAll) => haveAll ? having("cut off") : having("cut off", "unknown"))
    })
  }

  /**
   * Tells all members of a strict backend that an operator has confirmed the stop of a dead node. Returns `false` if
   * this node knows no such node.
   */
  confirmStop(id: string): Effect.Effect<boolean> {
    return Effect.suspend(() => {
      const boots = this.#deadNodes().filter((section) => nodeOf(section) === id)
      if (boots.length === 0) return Effect.succeed(false)
      for (const section of boots) this.#learn(section, "ended")
      const tell = (other: string): Effect.Effect<void> => this.#tell(other, boots)
      return Effect.as(Effect.forEach(this.#otherIds(), tell, { concurrency: "unbounded" }), true)
    })
  }

  /** Called when a node has become a member, or has become one again. */
  onJoined(member: MemberRecord): void {
    const { authority, fork, node } = this.#parts
    if (authority === undefined || member.id === node.id) return
    this.#learnedFates.delete(sectionOf(member))
    const cutOff = this.#deadNodes().filter((section) => this.#fateOf(section) === "cut off")
    if (cutOff.length > 0) fork(this.#tell(member.id, cutOff))
  }

  /** Asks about a dead member that this node doesn't know, while the members that know it are still there. */
  onDied(member: MemberRecord): void {
    const { authority, fork, members } = this.#parts
    if (authority !== undefined && members.member(member.id) === undefined) fork(this.among([sectionOf(member)]))
  }

  #tell(id: string, sections: ReadonlyArray<SectionId>): Effect.Effect<void> {
    const fates = sections.map((section) => ({ section, fate: this.#fateOf(section) }))
    const request = Effect.suspend(() => this.#parts.requests.ask(id, Method.learnFates, fates, REQUEST_TIMEOUT_MS))
    return Effect.ignore(Effect.retry(request, RETRIES))
  }

  #learn(section: SectionId, fate: Fate): void {
    const isNews = fate !== "unknown" && this.#learnedFates.get(section) !== "ended"
    const isMember = this.#parts.members.view().present.some((member) => sectionOf(member) === section)
    if (isNews && !isMember) this.#learnedFates.set(section, fate)
  }

  #deadNodes(): ReadonlyArray<SectionId> {
    const deadMembers = this.#parts.members.everyone().filter(({ status }) => status === "dead")
    return [...new Set([...deadMembers.map(sectionOf), ...[...this.#learnedFates].map(([section]) => section)])]
  }

  #fateOf(section: SectionId): Fate {
    const { members } = this.#parts
    if (this.#learnedFates.get(section) === "ended" || members.isProvedDead?.(section) === true) return "ended"
    const member = members.member(nodeOf(section))
    if (member === undefined || member.boot < bootOf(section)) return this.#fateOfNonMember(section)
    if (member.boot > bootOf(section) || !this.#quorum.mayRun(member)) return "ended"
    // This node may not have seen the end of the lease yet.
    return member.status !== "dead" && members.wasConnected?.(section) === false ? "unknown" : "cut off"
  }

  /** A node that has lost only its store has no lease, but may still connect to this node. */
  #fateOfNonMember(section: SectionId): Fate {
    const { authority, connectedBootOf } = this.#parts
    if (authority !== undefined && connectedBootOf(nodeOf(section)) === bootOf(section)) this.#learn(section, "cut off")
    return this.#learnedFates.get(section) ?? "unknown"
  }

  #otherIds(): ReadonlyArray<string> {
    const { members, node } = this.#parts
    return members.view().present.map(({ id }) => id).filter((id) => id !== node.id)
  }

  #askMembers(): Effect.Effect<boolean> {
    const { requests } = this.#parts
    const sections = [...this.#unaskedNodes]
    this.#unaskedNodes.clear()
    const learn = (fates: ReadonlyArray<Fate>): void =>
      sections.forEach((section, at) => this.#learn(section, fates[at] ?? "unknown"))
    const ask = (id: string): Effect.Effect<boolean> =>
      Effect.isSuccess(Effect.map(requests.ask(id, Method.fates, sections, REQUEST_TIMEOUT_MS), learn))
    return Effect.map(
      Effect.forEach(this.#otherIds(), ask, { concurrency: "unbounded" }),
      (responses) => !responses.includes(false)
    )
  }
}
