/**
 * Cluster membership and failure detection: SWIM (Das, Gupta, Motivala, 2002) with the local health and the suspicion
 * timeouts of Lifeguard (Dadgar et al., arXiv:1707.00788), over connections instead of datagrams. A pure state machine:
 * events and the time come in, messages and membership changes go out.
 *
 * The normal case:
 * - Once per probe interval, one member is pinged, round robin over a shuffled list. Pings and acks carry recent
 *   updates.
 * - A change that this node detects itself is sent to all members at once.
 * - An ack carries a digest of its sender's member list. Where the digests differ, both nodes exchange their full
 *   lists.
 *
 * Faults:
 * - A member that does not ack is pinged through `indirectProbes` others, then suspected. It refutes the suspicion with
 *   a higher incarnation, or is declared dead, sooner the more members confirm it. A death needs two observers where
 *   there is a second one (H19).
 * - A member whose port refuses connections is declared dead as soon as a second observer is refused as well.
 * - A member that stays dead is evicted (`forgotten`): no data is retained for it, and its messages are ignored until
 *   it rejoins with a higher `life` (R11). When the sides of a partition have evicted each other, `reunion.ts` picks
 *   the side that rejoins.
 */
import { Detector } from "./detector.ts"
import {
  type Announcement,
  isGone,
  lifeOf,
  type MemberRecord,
  overrides,
  type Update,
  updateOf
} from "../../../src/protocol/rules/members.ts"
import { Roster } from "./roster.ts"
import { Rumours } from "./rumours.ts"
import { disputed, isFromForgotten, yieldsTo } from "./reunion.ts"
import type { SwimConfig, SwimMessage, SwimOutput } from "./messages.ts"

export type { SwimConfig, SwimMessage, SwimOutput } from "./messages.ts"

/** Minimum time between two full exchanges that a node starts, in probe intervals. */
const EXCHANGE_PERIODS = 2

export class Swim {
  /** The member list. */
  readonly roster: Roster
  readonly #config: SwimConfig
  readonly #detector: Detector
  readonly #rumours: Rumours
  #nextExchange = 0
  /** Time of the last input. */
  #now = 0
  #bornAt = Infinity
  #out: Array<SwimOutput> = []
  /** The highest incarnation at which this run was declared dead. */
  #lastDeath = -1

  /** `stored`: ids of the nodes that have replicated data on this node. */
  constructor(
    self: Update,
    config: SwimConfig,
    random: () => number,
    stored: () => Iterable<string> = () => []
  ) {
    this.roster = new Roster(self, config.forgetAfterMs, stored)
    this.#config = config
    this.#rumours = new Rumours(config.retransmit)
    this.#detector = new Detector({
      roster: this.roster,
      config,
      random,
      send: (to, message) => this.#send(to, message),
      gossipFor: (target) => this.#gossipFor(target),
      disseminate: (update, now) => this.#disseminate(update, now)
    })
  }

  get self(): MemberRecord {
    return this.roster.self
  }

  /** Every member known, this node and the recently dead included. */
  get members(): ReadonlyMap<string, MemberRecord> {
    return this.roster.members
  }

  /** Digest of the member list: equal digests mean equal lists. */
  get digest(): number {
    return this.roster.digest
  }

  // ---- inputs; each returns the messages to send and the changes

  tick(now: number): Array<SwimOutput> {
    this.#now = now
    this.#bornAt = Math.min(this.#bornAt, now)
    this.#detector.tick(now)
    if (this.roster.dropExpired(now)) this.#out.push({ _tag: "Evicted" })
    return this.#take()
  }

  /** Ends a pause of the ticks, during which this node was alone: the gap is no event-loop stall. */
  resume(now: number): void {
    this.#detector.resume(now)
  }

  receive(from: string, message: SwimMessage, now: number): Array<SwimOutput> {
    this.#now = now
    // a State message is answered with a State below, which contains the eviction, too
    if (message._tag === "Ping" && this.roster.forgotten(from) !== undefined) this.#send(from, this.#state(from, true))
    switch (message._tag) {
      case "Ping":
        this.#applyAll(from, message.updates, now)
        this.#send(from, { _tag: "Ack", seq: message.seq, updates: this.#gossipFor(from), digest: this.digest })
        break
      case "Ack":
        this.#applyAll(from, message.updates, now)
        this.#detector.acked(message.seq, from)
        if (message.digest !== this.digest) this.#exchange(from, now)
        else this.roster.recordAgreement(from)
        break
      case "PingReq":
        this.#detector.probeFor(from, message.seq, message.target, now)
        break
      case "Nack":
        this.#detector.indirect(from, message.seq, message.outcome, now)
        break
      case "Gossip":
        this.#applyAll(from, message.updates, now)
        for (const update of message.updates) {
          if (this.roster.isCurrentSuspicion(update)) this.#detector.confirm(update.id, from, now)
        }
        break
      case "State":
        this.#applyState(from, message.updates, now)
        for (const update of message.updates) this.#onReportedAlive(update)
        if (message.digest === this.digest) this.roster.recordAgreement(from)
        if (!message.answer) this.#send(from, this.#state(from, true))
        break
    }
    return this.#take()
  }

  /** A connection to a member has opened: sends it the full member list. */
  linkUp(id: string): Array<SwimOutput> {
    this.#send(id, this.#state(id, false))
    return this.#take()
  }

  /** A connection has closed: probes the member at once. */
  linkDown(id: string, now: number): Array<SwimOutput> {
    this.#detector.linkDown(id, now)
    return this.#take()
  }

  /** Handles a failed dial of a member; `refused`: nothing listens at its address. */
  dialFailed(id: string, refused: boolean, now: number): Array<SwimOutput> {
    this.#detector.dialFailed(id, refused, now)
    return this.#take()
  }

  /** Updates this node's own entry and sends it to all members. */
  announce(change: Announcement): Array<SwimOutput> {
    this.#restate({ ...this.self, ...change, incarnation: this.self.incarnation + 1 })
    return this.#take()
  }

  /** Continues under a new boot: updates about the previous run no longer apply. */
  renew(boot: number): Array<SwimOutput> {
    this.#lastDeath = -1
    this.#restate({ ...this.self, boot, life: undefined, incarnation: 0, synced: false })
    return this.#take()
  }

  /** Starts a full exchange to repair what piggybacked updates missed, at most once per EXCHANGE_PERIODS. */
  #exchange(other: string, now: number): void {
    if (now < this.#nextExchange) return
    this.#nextExchange = now + EXCHANGE_PERIODS * this.#config.probeIntervalMs
    this.#send(other, this.#state(other, false))
  }

  // ---- updates from other members

  /**
   * `acceptsEvictions`: also applies the eviction of members that are alive here. Otherwise such an update counts as a
   * reported death.
   */
  #applyAll(from: string, updates: ReadonlyArray<Update>, now: number, acceptsEvictions = false): void {
    const own = updates.find(({ id }) => id === from)
    for (const update of own === undefined ? updates : [own, ...updates]) {
      if (update.id === this.self.id) {
        this.#onOwnUpdate(from, update)
        continue
      }
      // an evicted member may have an outdated view of the others
      if (update.id !== from && !this.roster.isAccepted(from)) continue
      const isVoid = update.forgotten === true && !acceptsEvictions && this.roster.living(update.id) !== undefined
      const reported = isVoid ? { ...update, forgotten: undefined } : update
      const unconfirmed = this.#unconfirmedDeath(from, reported)
      if (unconfirmed !== undefined) this.#investigate(from, unconfirmed, reported.incarnation, now)
      else if (this.#apply(reported, now)) this.#rumours.enqueue(reported.id)
      if (update === own) this.roster.recordLife(own)
    }
  }

  /**
   * Returns the member that an update reports as dead although it is alive here, if the reporter is its only observer
   * so far. A node that was cut off believes all others dead when it returns, so its report counts as one observation,
   * and a death needs two (H19).
   */
  #unconfirmedDeath(from: string, update: Update): MemberRecord | undefined {
    const known = this.roster.living(update.id)
    if (update.status !== "dead" || update.forgotten === true || from === update.id || known === undefined) {
      return undefined
    }
    if (known.boot !== update.boot || !overrides(update, known)) return undefined
    const isNew = [...this.#detector.observers(update.id)].every((observer) => observer === from)
    return isNew ? known : undefined
  }

  #investigate(from: string, known: MemberRecord, incarnation: number, now: number): void {
    const { id } = known
    if (this.#detector.seesRefused(id)) return this.#detector.declareDead(id, now)
    if (this.#apply({ ...known, incarnation, status: "suspect" }, now)) this.#rumours.enqueue(id)
    this.#detector.investigate(id, from, now)
  }

  /**
   * Reports a member that is dead here and alive for a peer, for instance after a partition has healed: once redialled,
   * it learns of its death and refutes it.
   */
  #onReportedAlive({ boot, id, status }: Update): void {
    const known = this.members.get(id)
    if (known?.status === "dead" && known.boot === boot && status === "alive") this.#out.push({ _tag: "Seen", id })
  }

  /**
   * Handles an update about this node itself. Refutes a suspicion or a death of this run with a higher incarnation
   * (R14).
   */
  #onOwnUpdate(from: string, update: Update): void {
    const self = this.self
    if (update.boot > self.boot && self.status !== "left") this.#out.push({ _tag: "OtherRun", run: update })
    if (update.boot !== self.boot || self.status === "left") return
    // the full exchange decides which of the two sides rejoins
    if (update.forgotten === true) return lifeOf(update) < lifeOf(self) ? undefined : this.#exchange(from, this.#now)
    if (isGone(update.status) && update.incarnation > this.#lastDeath) {
      // counts even if the suspicion was refuted before: members that applied the death may have taken over processes
      this.#lastDeath = update.incarnation
      this.#out.push({ _tag: "DeclaredDead" })
    }
    const isOld = update.incarnation < self.incarnation
    const isMine = update.incarnation === self.incarnation && update.status === self.status
    if (isOld || isMine) return
    this.#detector.wronglySuspected()
    this.#restate({ ...self, incarnation: update.incarnation + 1 })
    // the sender may not be in the member list, so the broadcast does not reach it
    if (this.roster.living(from) === undefined) this.#send(from, { _tag: "Gossip", updates: [updateOf(this.self)] })
  }

  /** Evicts a dead member and tells all members at once, so that none of them accepts its messages when it returns. */
  evict(member: MemberRecord, now: number): Array<SwimOutput> {
    this.#disseminate({ ...member, forgotten: true }, now)
    return this.#take()
  }

  /**
   * Applies the full member list of a peer. First decides whether one of the two nodes was evicted by the other, and
   * which one rejoins (R11).
   */
  #applyState(from: string, updates: ReadonlyArray<Update>, now: number): void {
    const own = updates.find(({ id }) => id === from)
    // a node that is rejoining can't evict others, and a list sent before its rejoin is outdated
    if (own?.synced !== true || lifeOf(own) < lifeOf(this.roster.lastKnown(from) ?? own)) {
      return this.#applyAll(from, updates, now)
    }
    const disputedMembers = disputed(this.roster, updates)
    const acceptsEvictions = disputedMembers.length > 0 && yieldsTo(this.roster, own, updates, now)
    // the member died for the other side before this node started, and was always alive here: so this node joined the
    // evicted side
    const joinedEvictedSide = ({ goneMs = 0, id }: Update): boolean =>
      goneMs > now - this.#bornAt && !this.roster.hasReturned(id)
    if (acceptsEvictions && disputedMembers.some((update) => update.id === this.self.id || joinedEvictedSide(update))) {
      return this.#rejoin(from, updates, now)
    }
    const mustRejoin = disputedMembers.length > 0 || isFromForgotten(this.roster, own, updates, now)
    if (!acceptsEvictions && mustRejoin) this.#disseminate({ ...own, status: "dead", forgotten: true }, now)
    this.#applyAll(from, updates, now, acceptsEvictions)
  }

  /** Rejoins after an eviction: replaces the member list by that of `from`, and starts a new life. */
  #rejoin(from: string, updates: ReadonlyArray<Update>, now: number): void {
    const self = this.self
    const here = [...this.members.values()].filter(({ id, status }) => id !== self.id && status !== "left")
      .map((member) => this.roster.updateFor(member, now))
    this.roster.clearDead()
    this.#out.push({ _tag: "Forgotten" })
    this.#applyAll(from, updates.filter(({ id }) => id !== self.id), now, true)
    // members of this node's side must rejoin as well, dead ones included: their outdated data must not spread through
    // this node
    const there = new Map(updates.map(({ boot, id }) => [id, boot]))
    for (const other of here) {
      if ((there.get(other.id) ?? 0) < other.boot) this.#apply({ ...other, status: "dead", forgotten: true }, now)
    }
    this.#restate({ ...self, life: lifeOf(self) + 1, incarnation: self.incarnation + 1, synced: false })
  }

  #apply(update: Update, now: number): boolean {
    const applied = this.roster.apply(update, now)
    if (applied === undefined) return false
    const { before, member } = applied
    this.#detector.changed(member, now)
    this.#out.push({ _tag: "Changed", member, before })
    if (member.forgotten === true && before?.forgotten !== true) this.#out.push({ _tag: "Evicted" })
    return true
  }

  /** Applies a change that this node detected, and sends it to all members, the affected one included. */
  #disseminate(update: Update, now: number): void {
    if (this.#apply(update, now)) this.#broadcast(this.members.get(update.id)!, update.id)
  }

  #restate(self: MemberRecord): void {
    const before = this.roster.restate(self)
    this.#out.push({ _tag: "Changed", member: self, before })
    this.#broadcast(self, undefined)
  }

  #broadcast(member: MemberRecord, also: string | undefined): void {
    const message: SwimMessage = { _tag: "Gossip", updates: [this.roster.updateFor(member, this.#now)] }
    for (const { id } of this.roster.others()) this.#send(id, message)
    if (also !== undefined && isGone(member.status)) this.#send(also, message)
    this.#rumours.enqueue(member.id)
  }

  #gossipFor(target: string): Array<Update> {
    return this.#rumours.pick(this.members, target).map((member) => this.roster.updateFor(member, this.#now))
  }

  #state(to: string, answer: boolean): SwimMessage {
    return { _tag: "State", updates: this.roster.updates(this.#now, to), answer, digest: this.digest }
  }

  #send(to: string, message: SwimMessage): void {
    this.#out.push({ _tag: "Send", to, message })
  }

  #take(): Array<SwimOutput> {
    const out = this.#out
    this.#out = []
    return out
  }
}
