/**
 * Cluster membership and failure detection: SWIM (Das, Gupta, Motivala, 2002) with the local health and the suspicion
 * timeouts of Lifeguard (Dadgar et al., arXiv:1707.00788), over connections instead of datagrams. This is a pure state
 * machine, which takes events and the time, and returns messages and membership changes.
 *
 * The normal case:
 * - Once per probe interval, one member is pinged, in round-robin order over a shuffled list. Pings and acks carry
 *   recent updates.
 * - A change that this node detects itself is sent to all members immediately.
 * - An ack carries a digest of its sender's member list. If the digests differ, both nodes exchange their full lists.
 *
 * Failures:
 * - A member that does not ack is pinged through `indirectProbes` other members, and then suspected. The member either
 *   refutes the suspicion with a higher incarnation, or is declared dead. Each confirmation by another member shortens
 *   the timeout. A death needs two observers wherever a second one exists, so that one broken connection doesn't cause
 *   repeated failovers (failure history H19 in protocol.md).
 * - A member whose port refuses connections is declared dead as soon as a second observer is refused as well.
 * - A member that stays dead is evicted. No data is retained for that member, and its messages are ignored until it
 *   rejoins with a higher `life` (rule R11 in protocol.md). If the sides of a network partition have evicted each
 *   other, `partitionHealing.ts` picks the side that rejoins.
 */
import {
  type Announcement,
  isGone,
  lifeOf,
  type MemberRecord,
  overrides,
  toMemberUpdate,
  type Update
} from "../../../src/protocol/rules/members.ts"
import { FailureDetector } from "./failureDetector.ts"
import {
  disputedEvictions,
  hasDataOfEvictedNode,
  type HasVoterElsewhere,
  mustRejoinAfterPartition
} from "./partitionHealing.ts"
import { Roster } from "./roster.ts"
import { Rumours } from "./rumours.ts"
import type { SwimConfig, SwimMessage, SwimOutput } from "./messages.ts"

export type { SwimConfig, SwimMessage, SwimOutput } from "./messages.ts"

/** The minimum time between two exchanges of full member lists that a node starts, in probe intervals. */
const MIN_PROBE_INTERVALS_PER_EXCHANGE = 2

export class Swim {
  readonly roster: Roster
  readonly #config: SwimConfig
  readonly #detector: FailureDetector
  readonly #rumours: Rumours
  #nextExchangeAtMs = 0
  /** The time of the last tick or received message. */
  #now = 0
  #firstTickAtMs = Infinity
  #outputs: Array<SwimOutput> = []
  /** The highest incarnation at which this boot of the node was declared dead. */
  #lastDeathIncarnation = -1
  readonly #hasVoterElsewhere: HasVoterElsewhere

  /**
   * `nodesWithData` returns the ids of the nodes whose data is replicated on this node.
   */
  constructor(
    self: Update,
    config: SwimConfig,
    random: () => number,
    nodesWithData: () => Iterable<string> = () => [],
    hasVoterElsewhere: HasVoterElsewhere = () => false
  ) {
    this.#hasVoterElsewhere = hasVoterElsewhere
    this.roster = new Roster(self, config.forgetAfterMs, nodesWithData)
    this.#config = config
    this.#rumours = new Rumours(config.retransmit)
    this.#detector = new FailureDetector({
      roster: this.roster,
      config,
      random,
      send: (to, message) => this.#send(to, message),
      updatesToPiggyback: (target) => this.#updatesToPiggyback(target),
      disseminate: (update, now) => this.#disseminate(update, now)
    })
  }

  get self(): MemberRecord {
    return this.roster.self
  }

  /** All known members, including this node and the members that died recently. */
  get members(): ReadonlyMap<string, MemberRecord> {
    return this.roster.members
  }

  /** A hash of the member list, by which two nodes check whether their lists are equal. */
  get digest(): number {
    return this.roster.digest
  }

  // ---- inputs, each of which returns the messages to send and the membership changes

  tick(now: number, mayEvict: () => boolean = () => true): Array<SwimOutput> {
    this.#now = now
    this.#firstTickAtMs = Math.min(this.#firstTickAtMs, now)
    this.#detector.tick(now)
    if (this.roster.dropExpired(now, () => mayEvict() && !this.#hasVoterElsewhere(new Set()))) {
      this.#outputs.push({ _tag: "Evicted" })
    }
    return this.#takeOutputs()
  }

  /**
   * Ends a pause of the ticks during which this node was alone, so that the gap is not mistaken for a stall of the
   * event loop.
   */
  resume(now: number): void {
    this.#detector.resume(now)
  }

  receive(from: string, message: SwimMessage, now: number): Array<SwimOutput> {
    this.#now = now
    // An evicted node that pings is sent the member list, which contains its eviction. A `State` message gets the same
    // response below.
    if (message._tag === "Ping" && this.roster.forgotten(from) !== undefined) {
      this.#send(from, this.#stateMessage(from, true))
    }
    switch (message._tag) {
      case "Ping":
        this.#applyAll(from, message.updates, now)
        this.#send(from, {
          _tag: "Ack",
          seq: message.seq,
          updates: this.#updatesToPiggyback(from),
          digest: this.digest
        })
        break
      case "Ack":
        this.#applyAll(from, message.updates, now)
        this.#detector.onAck(message.seq, from)
        if (message.digest !== this.digest) this.#startFullExchange(from, now)
        else this.roster.recordAgreement(from)
        break
      case "PingReq":
        this.#detector.probeForRequester(from, message.seq, message.target, now)
        break
      case "Nack":
        this.#detector.onIndirectResult(from, message.seq, message.outcome, now)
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
        if (!message.answer) this.#send(from, this.#stateMessage(from, true))
        break
    }
    return this.#takeOutputs()
  }

  /** Sends the full member list to a peer whose connection has just opened. */
  linkUp(id: string): Array<SwimOutput> {
    this.#send(id, this.#stateMessage(id, false))
    return this.#takeOutputs()
  }

  /** Immediately probes a member whose connection has closed. */
  linkDown(id: string, now: number): Array<SwimOutput> {
    this.#detector.linkDown(id, now)
    return this.#takeOutputs()
  }

  /** Handles a failed dial of a member. `refused` means that nothing listens at the member's address. */
  dialFailed(id: string, refused: boolean, now: number): Array<SwimOutput> {
    this.#detector.dialFailed(id, refused, now)
    return this.#takeOutputs()
  }

  /** Updates this node's own entry in the member list, and sends it to all members. */
  announce(change: Announcement): Array<SwimOutput> {
    this.#updateSelf({ ...this.self, ...change, incarnation: this.self.incarnation + 1 })
    return this.#takeOutputs()
  }

  /** Continues under a new boot number, so that updates about the previous boot don't apply to this node. */
  renew(boot: number): Array<SwimOutput> {
    this.#lastDeathIncarnation = -1
    this.#updateSelf({ ...this.self, boot, life: undefined, incarnation: 0, synced: false })
    return this.#takeOutputs()
  }

  /**
   * Starts an exchange of full member lists, which repairs what the piggybacked updates have missed. Exchanges are
   * rate-limited.
   */
  #startFullExchange(other: string, now: number): void {
    if (now < this.#nextExchangeAtMs) return
    this.#nextExchangeAtMs = now + MIN_PROBE_INTERVALS_PER_EXCHANGE * this.#config.probeIntervalMs
    this.#send(other, this.#stateMessage(other, false))
  }

  // ---- updates from other members

  /**
   * Applies a peer's updates. The eviction of a member that this node considers alive is applied only if
   * `acceptsEvictions` is set. Otherwise such an update counts as a reported death.
   */
  #applyAll(from: string, updates: ReadonlyArray<Update>, now: number, acceptsEvictions = false): void {
    const senderUpdate = updates.find(({ id }) => id === from)
    for (const update of senderUpdate === undefined ? updates : [senderUpdate, ...updates]) {
      if (update.id === this.self.id) {
        this.#onOwnUpdate(from, update)
        continue
      }
      // An evicted member's updates about other members are ignored, because its view may be outdated.
      if (update.id !== from && !this.roster.isAccepted(from)) continue
      const isRejectedEviction = update.forgotten === true && !acceptsEvictions &&
        this.roster.living(update.id) !== undefined
      const reportedUpdate = isRejectedEviction
        ? { ...update, forgotten: undefined, confirmedStopped: undefined }
        : update
      const allegedlyDeadMember = this.#unconfirmedDeath(from, reportedUpdate)
      if (allegedlyDeadMember !== undefined) {
        this.#investigate(from, allegedlyDeadMember, reportedUpdate.incarnation, now)
      } else if (this.#apply(reportedUpdate, now)) this.#rumours.enqueue(reportedUpdate.id)
      if (update === senderUpdate) this.roster.recordRejoinCount(senderUpdate)
    }
  }

  /**
   * Returns the live member that an update reports as dead, if the reporter is the only observer so far. A node that
   * was cut off considers all other nodes dead when it returns. Its report therefore counts as only one observation,
   * and a death needs two (failure history H19 in protocol.md).
   */
  #unconfirmedDeath(from: string, update: Update): MemberRecord | undefined {
    const member = this.roster.living(update.id)
    const isCertain = update.forgotten === true || update.confirmedStopped === true
    if (update.status !== "dead" || isCertain || from === update.id || member === undefined) return undefined
    if (member.boot !== update.boot || !overrides(update, member)) return undefined
    const isOnlyObserver = [...this.#detector.observers(update.id)].every((observer) => observer === from)
    return isOnlyObserver ? member : undefined
  }

  #investigate(from: string, member: MemberRecord, incarnation: number, now: number): void {
    const { id } = member
    if (this.#detector.hasSeenRefusal(id)) return this.#detector.declareDead(id, now)
    if (this.#apply({ ...member, incarnation, status: "suspect" }, now)) this.#rumours.enqueue(id)
    this.#detector.investigate(id, from, now)
  }

  /**
   * Emits `Seen` for a member that this node considers dead but a peer reports as alive, for example after a network
   * partition has healed. Once the member is redialled, it learns of its death and refutes it.
   */
  #onReportedAlive({ boot, id, status }: Update): void {
    const member = this.members.get(id)
    if (member?.status === "dead" && member.boot === boot && status === "alive") {
      this.#outputs.push({ _tag: "Seen", id })
    }
  }

  /**
   * Handles an update about this node itself. A suspicion or a reported death of this node's current boot is refuted
   * with a higher incarnation (rule R14 in protocol.md).
   */
  #onOwnUpdate(from: string, update: Update): void {
    const self = this.self
    if (update.boot > self.boot && self.status !== "left") this.#outputs.push({ _tag: "OtherRun", run: update })
    if (update.boot !== self.boot || self.status === "left") return
    // If a peer reports that this node was evicted, the two nodes exchange their full member lists, from which they
    // decide which side must rejoin. A report from before this node's last rejoin is ignored.
    if (update.forgotten === true) {
      return lifeOf(update) < lifeOf(self) ? undefined : this.#startFullExchange(from, this.#now)
    }
    if (isGone(update.status) && update.incarnation > this.#lastDeathIncarnation) {
      // `DeclaredDead` is emitted even if this node has already refuted the suspicion, because members that believed in
      // the death may have taken over its processes.
      this.#lastDeathIncarnation = update.incarnation
      this.#outputs.push({ _tag: "DeclaredDead" })
    }
    const isOutdated = update.incarnation < self.incarnation
    const isCurrentState = update.incarnation === self.incarnation && update.status === self.status
    if (isOutdated || isCurrentState) return
    this.#detector.onWronglySuspected()
    this.#updateSelf({ ...self, incarnation: update.incarnation + 1 })
    // The broadcast doesn't reach a sender that is not a live member, so that sender gets the refutation directly.
    if (this.roster.living(from) === undefined) {
      this.#send(from, { _tag: "Gossip", updates: [toMemberUpdate(this.self)] })
    }
  }

  /**
   * Evicts a dead member and notifies all members immediately, so that no member accepts its messages when it returns.
   */
  evict(member: MemberRecord, now: number): Array<SwimOutput> {
    this.#disseminate({ ...this.roster.describeMemberAsUpdate(member, now), forgotten: true }, now)
    return this.#takeOutputs()
  }

  /** Notifies all members that a dead member has certainly stopped. Its data is retained, unlike after an eviction. */
  confirmStop(member: MemberRecord, now: number): Array<SwimOutput> {
    this.#disseminate({ ...this.roster.describeMemberAsUpdate(member, now), confirmedStopped: true }, now)
    return this.#takeOutputs()
  }

  /**
   * Applies the full member list of a peer. The method first decides whether either node was evicted by the other, and
   * which node must rejoin (rule R11 in protocol.md).
   */
  #applyState(from: string, updates: ReadonlyArray<Update>, now: number): void {
    const senderUpdate = updates.find(({ id }) => id === from)
    // The list is applied without accepting its evictions if the sender is not synced, or if the sender has rejoined
    // since it sent the list.
    if (senderUpdate?.synced !== true || lifeOf(senderUpdate) < lifeOf(this.roster.lastKnown(from) ?? senderUpdate)) {
      return this.#applyAll(from, updates, now)
    }
    const disputedMembers = disputedEvictions(this.roster, updates)
    const acceptsEvictions = disputedMembers.length > 0 &&
      mustRejoinAfterPartition(this.roster, senderUpdate, updates, now, this.#hasVoterElsewhere)
    // This function tells whether this node has joined the evicted side of a network partition. That is the case if the
    // peer's side lost a member before this node started, and this node has seen that member alive ever since.
    const joinedEvictedSide = ({ goneMs = 0, id }: Update): boolean =>
      goneMs > now - this.#firstTickAtMs && !this.roster.hasReturned(id)
    if (acceptsEvictions && disputedMembers.some((update) => update.id === this.self.id || joinedEvictedSide(update))) {
      return this.#rejoin(from, updates, now)
    }
    const mustRejoin = disputedMembers.length > 0 || hasDataOfEvictedNode(this.roster, senderUpdate, updates, now)
    if (!acceptsEvictions && mustRejoin) this.#disseminate({ ...senderUpdate, status: "dead", forgotten: true }, now)
    this.#applyAll(from, updates, now, acceptsEvictions)
  }

  /** Rejoins after an eviction. This node adopts the member list of `from`, and increments its own count of rejoins. */
  #rejoin(from: string, updates: ReadonlyArray<Update>, now: number): void {
    const self = this.self
    const ourSide = [...this.members.values()].filter(({ id, status }) => id !== self.id && status !== "left")
      .map((member) => this.roster.describeMemberAsUpdate(member, now))
    this.roster.clearDead()
    this.#outputs.push({ _tag: "Forgotten" })
    this.#applyAll(from, updates.filter(({ id }) => id !== self.id), now, true)
    // The members on this node's side of the network partition, including dead members, are marked as evicted, so that
    // they must rejoin as well. Otherwise their outdated data could spread through this node.
    const theirBoots = new Map(updates.map(({ boot, id }) => [id, boot]))
    for (const other of ourSide) {
      if ((theirBoots.get(other.id) ?? 0) < other.boot) this.#apply({ ...other, status: "dead", forgotten: true }, now)
    }
    this.#updateSelf({ ...self, life: lifeOf(self) + 1, incarnation: self.incarnation + 1, synced: false })
  }

  #apply(update: Update, now: number): boolean {
    const memberChange = this.roster.apply(update, now)
    if (memberChange === undefined) return false
    const { before, member } = memberChange
    this.#detector.onMemberChanged(member, now)
    this.#outputs.push({ _tag: "Changed", member, before })
    if (member.forgotten === true && before?.forgotten !== true) this.#outputs.push({ _tag: "Evicted" })
    return true
  }

  /**
   * Applies a change of a member's status that this node detected, and sends the change to all members, including the
   * affected member.
   */
  #disseminate(update: Update, now: number): void {
    if (this.#apply(update, now)) this.#broadcast(this.members.get(update.id)!, update.id)
  }

  #updateSelf(self: MemberRecord): void {
    const before = this.roster.replaceSelf(self)
    this.#outputs.push({ _tag: "Changed", member: self, before })
    this.#broadcast(self, undefined)
  }

  #broadcast(member: MemberRecord, affectedId: string | undefined): void {
    const message: SwimMessage = { _tag: "Gossip", updates: [this.roster.describeMemberAsUpdate(member, this.#now)] }
    for (const { id } of this.roster.others()) this.#send(id, message)
    if (affectedId !== undefined && isGone(member.status)) this.#send(affectedId, message)
    this.#rumours.enqueue(member.id)
  }

  #updatesToPiggyback(target: string): Array<Update> {
    return this.#rumours.pick(this.members, target).map((member) =>
      this.roster.describeMemberAsUpdate(member, this.#now)
    )
  }

  #stateMessage(to: string, isResponse: boolean): SwimMessage {
    return { _tag: "State", updates: this.roster.updates(this.#now, to), answer: isResponse, digest: this.digest }
  }

  #send(to: string, message: SwimMessage): void {
    this.#outputs.push({ _tag: "Send", to, message })
  }

  #takeOutputs(): Array<SwimOutput> {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }
}
