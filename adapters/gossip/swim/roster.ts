/**
 * The member list, which contains this node and all other members, and a separate record of the members that were
 * dropped.
 *
 * A member is dropped when it has been gone for `forgetAfterMs`, but it can be evicted earlier. The last known state of
 * a dropped member is remembered, in order to recognize outdated updates and the member's return. Data for an evicted
 * member is retained until all members have confirmed the eviction (rule R11 in protocol.md).
 */
import { hash32 } from "../../../src/protocol/rules/hash.ts"
import { bootOf, nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import {
  digestOf,
  isGone,
  lifeOf,
  type MemberRecord,
  overrides,
  toMemberUpdate,
  type Update
} from "../../../src/protocol/rules/members.ts"

const MAX_DROPPED_MEMBERS = 4096
/** The maximum number of recent evictions that a full member list includes. */
const MAX_RECENT_EVICTIONS = 256
const MAX_SPREAD_MS = 30_000

export class Roster {
  #self: MemberRecord
  readonly #forgetAfterMs: number
  /**
   * Returns the ids of the nodes whose data is replicated on this node. A new member must learn which of these nodes
   * are gone.
   */
  readonly #nodesWithData: () => Iterable<string>
  readonly #members = new Map<string, MemberRecord>()
  readonly #goneAtMsById = new Map<string, number>()
  /**
   * The time since which this node has seen each live member alive without interruption, and whether the member had
   * been dead or had left before.
   */
  readonly #aliveSince = new Map<string, { readonly atMs: number; readonly hasReturned: boolean }>()
  /** The last known state of each dropped member (rule R11 in protocol.md). */
  readonly #droppedMembers = new Map<string, MemberRecord>()
  /** A cache of the most recently evicted ids, which many lookups read. */
  #recentEvictions: ReadonlyArray<string> | undefined
  /** How often each member has rejoined after an eviction, as reported by the member itself. */
  readonly #reportedRejoinCounts = new Map<string, number>()
  /** The members whose member list has matched this node's list since the last eviction. */
  readonly #agreeingMembers = new Set<string>()
  /** A cache for `hasGone`, which runs with every lookup of a name. */
  readonly #hasGoneCache = new Map<SectionId, boolean>()
  #digest = 0

  constructor(self: Update, forgetAfterMs: number, nodesWithData: () => Iterable<string>) {
    this.#self = { ...self, hash: hash32(self.id) }
    this.#forgetAfterMs = forgetAfterMs
    this.#nodesWithData = nodesWithData
    this.#putMember(this.#self)
  }

  get self(): MemberRecord {
    return this.#self
  }

  /** All members, including this node and the members that died recently. */
  get members(): ReadonlyMap<string, MemberRecord> {
    return this.#members
  }

  /**
   * A hash of the member list, including the members that died recently. Different lists practically never have the
   * same hash.
   */
  get digest(): number {
    return this.#digest
  }

  /** Returns the time since a member died or left. */
  goneMs(id: string, now: number): number {
    return Math.max(0, now - (this.#goneAtMsById.get(id) ?? now))
  }

  /**
   * Returns the update that describes a member to peers. Its `goneMs` lets all nodes evict a dead member at the same
   * time.
   */
  describeMemberAsUpdate(member: MemberRecord, now: number): Update {
    const goneMs = Math.round(this.goneMs(member.id, now))
    return goneMs === 0 ? toMemberUpdate(member) : { ...toMemberUpdate(member), goneMs }
  }

  /**
   * Returns the full member list to send to the node `to`. The list includes the receiver's own eviction, recent
   * evictions, and the evictions of nodes whose data is replicated here. Without them, a node that joined later would
   * mistake those nodes for live members.
   */
  updates(now: number, to: string): Array<Update> {
    const updates = [...this.#members.values()].map((member) => this.describeMemberAsUpdate(member, now))
    if (this.#droppedMembers.size === 0) return updates
    // A name may still be released to a member that has left, so the latest of those are included, too.
    const recentlyDropped = [...this.#droppedMembers.keys()].slice(-MAX_RECENT_EVICTIONS)
    for (const id of new Set([to, ...this.#recentlyEvicted(), ...recentlyDropped, ...this.#nodesWithData()])) {
      const lastRecord = this.#droppedMembers.get(id)
      if (lastRecord !== undefined) updates.push({ ...toMemberUpdate(lastRecord), goneMs: this.#forgetAfterMs })
    }
    return updates
  }

  /** Returns the members that have neither died nor left. */
  present(): Array<MemberRecord> {
    return [...this.#members.values()].filter((member) => !isGone(member.status))
  }

  others(): Array<MemberRecord> {
    return this.present().filter(({ id }) => id !== this.#self.id)
  }

  /** Returns the member with this id, unless it has died or left. */
  living(id: string): MemberRecord | undefined {
    const member = this.#members.get(id)
    return member === undefined || isGone(member.status) ? undefined : member
  }

  /** Returns the members that can probe `target` on behalf of this node. */
  helpers(target: string): Array<MemberRecord> {
    return this.others().filter(({ id, status }) => id !== target && status !== "suspect")
  }

  /**
   * Whether a membership update describes the member's current suspicion, rather than an older suspicion that was
   * refuted.
   */
  isCurrentSuspicion({ boot, id, incarnation, status }: Update): boolean {
    const member = this.#members.get(id)
    return status === "suspect" && member?.boot === boot && member.incarnation === incarnation
  }

  // ---- changes

  #putMember(member: MemberRecord): void {
    const before = this.#members.get(member.id)
    if (before !== undefined) this.#digest -= digestOf(before)
    this.#digest = (this.#digest + digestOf(member)) >>> 0
    this.#members.set(member.id, member)
  }

  /** Applies an update about another member. Returns `undefined` if the update doesn't change the member list. */
  apply(
    { goneMs = 0, ...update }: Update,
    now: number
  ): { readonly member: MemberRecord; readonly before: MemberRecord | undefined } | undefined {
    const before = this.#members.get(update.id)
    const lastRecord = before ?? this.#droppedMembers.get(update.id)
    const hasSameBootAndRejoins = lastRecord?.boot === update.boot && lifeOf(lastRecord) === lifeOf(update)
    if (lastRecord !== undefined && !overrides(update, lastRecord)) {
      if (before !== undefined && hasSameBootAndRejoins && isGone(update.status)) {
        this.#correctGoneAt(update.id, now - goneMs)
      }
      return undefined
    }
    if (before === undefined && hasSameBootAndRejoins) return undefined
    if (this.#droppedMembers.delete(update.id)) this.#recentEvictions = undefined
    this.#hasGoneCache.clear()
    const member: MemberRecord = { ...update, hash: before?.hash ?? hash32(update.id) }
    if (before === undefined && isGone(member.status) && goneMs >= this.#forgetAfterMs) {
      this.#rememberDropped(member)
      return undefined
    }
    this.#putMember(member)
    if (lastRecord?.boot !== member.boot) this.#reportedRejoinCounts.delete(member.id)
    if (member.forgotten === true) this.#agreeingMembers.clear()
    if (!isGone(member.status)) this.#goneAtMsById.delete(member.id)
    // An eviction is not a new death, so the member's time of death is only corrected, not reset.
    else if (hasSameBootAndRejoins && isGone(lastRecord.status)) this.#correctGoneAt(member.id, now - goneMs)
    else this.#goneAtMsById.set(member.id, now - goneMs)
    if (!hasSameBootAndRejoins || isGone(lastRecord.status)) {
      this.#agreeingMembers.delete(member.id)
      this.#aliveSince.set(member.id, { atMs: now, hasReturned: lastRecord?.boot === member.boot })
    }
    return { member, before }
  }

  /** Moves a member's time of death forward, because a peer may have seen the member alive after this node last did. */
  #correctGoneAt(id: string, goneAtMs: number): void {
    const recordedAtMs = this.#goneAtMsById.get(id) ?? goneAtMs
    // The time of death is corrected only by large amounts. Small differences would accumulate as nodes pass the time
    // on, and the member would never be evicted.
    if (goneAtMs > recordedAtMs + this.#updateSpreadMs) this.#goneAtMsById.set(id, goneAtMs)
  }

  /** An upper bound on the time that an update needs to reach all members. */
  get #updateSpreadMs(): number {
    return Math.min(MAX_SPREAD_MS, this.#forgetAfterMs / 4)
  }

  /** Whether a member has been alive without interruption for longer than updates take to spread. */
  hasStayedAlive(id: string, now: number): boolean {
    return this.living(id) !== undefined && now - (this.#aliveSince.get(id)?.atMs ?? now) > this.#updateSpreadMs
  }

  /** Replaces this node's own entry, and returns the previous entry. */
  replaceSelf(self: MemberRecord): MemberRecord {
    const before = this.#self
    this.#hasGoneCache.clear()
    this.#self = self
    this.#putMember(self)
    return before
  }

  // ---- eviction (rule R11 in protocol.md)

  /**
   * Returns the members for which data is retained: all live members, and dead members until every live member has
   * confirmed their eviction. A member that doesn't know of an eviction would still accept the evicted node's messages,
   * and would spread data that was deleted in the meantime.
   */
  retainedIds(): Array<string> {
    const haveAllAgreed = this.others().every(({ id }) => this.#agreeingMembers.has(id))
    const retainedIds = haveAllAgreed ? [] : [...this.#recentlyEvicted()]
    for (const { forgotten = false, id, status } of this.#members.values()) {
      if (status !== "left" && !(forgotten && haveAllAgreed)) retainedIds.push(id)
    }
    return retainedIds
  }

  /** Records that a member's list equals this node's list. */
  recordAgreement(id: string): void {
    this.#agreeingMembers.add(id)
    const member = this.#members.get(id)
    // The member's count of rejoins is recorded as confirmed, because the member's own list contains that count and
    // equals this node's list.
    if (member !== undefined) this.recordRejoinCount(member)
  }

  /**
   * Drops the members that have been gone for `forgetAfterMs`, and returns whether this has evicted a member. Unless
   * `mayEvict` holds, the time begins again for a member that may still be running.
   */
  dropExpired(now: number, mayEvict: () => boolean = () => true): boolean {
    this.#hasGoneCache.clear()
    let hasEvicted = false
    for (const [id, goneAtMs] of this.#goneAtMsById) {
      if (now - goneAtMs < this.#forgetAfterMs) continue
      const member = this.#members.get(id)!
      if (member.status === "dead" && member.confirmedStopped !== true && !mayEvict()) {
        this.#goneAtMsById.set(id, now)
        continue
      }
      hasEvicted ||= member.status === "dead" && member.forgotten !== true
      this.#drop(member)
      this.#rememberDropped(member)
    }
    if (hasEvicted) this.#agreeingMembers.clear()
    return hasEvicted
  }

  /**
   * Picks the member to evict early when too much data is retained for dead members. This is the member that has been
   * dead longest, provided that it has been dead for `minDeadMs`.
   *
   * No member is picked if more members are dead than alive, because the smaller side of a network partition must not
   * evict the larger side. Nor is a member picked just after another member has returned, which may know that the dead
   * member is alive.
   */
  longestDead(minDeadMs: number, now: number): MemberRecord | undefined {
    const deadMembers = [...this.#members.values()].filter(({ forgotten, status }) =>
      status === "dead" && forgotten !== true
    )
    if (this.present().length < deadMembers.length || this.#hasRecentReturn(now)) return undefined
    const goneMs = ({ id }: MemberRecord): number => this.goneMs(id, now)
    const [longest] = deadMembers.sort((a, b) => goneMs(b) - goneMs(a))
    return longest !== undefined && goneMs(longest) >= minDeadMs ? longest : undefined
  }

  /** Whether a member was dead or had left, and has returned without a restart. */
  hasReturned(id: string): boolean {
    return this.#aliveSince.get(id)?.hasReturned === true
  }

  #hasRecentReturn(now: number): boolean {
    return this.others().some(({ id }) => this.hasReturned(id) && !this.hasStayedAlive(id, now))
  }

  #drop(member: MemberRecord): void {
    this.#members.delete(member.id)
    this.#goneAtMsById.delete(member.id)
    this.#reportedRejoinCounts.delete(member.id)
    this.#agreeingMembers.delete(member.id)
    this.#aliveSince.delete(member.id)
    this.#digest = (this.#digest - digestOf(member)) >>> 0
  }

  /** Remembers a member's last known state, in order to recognize the member when it returns. */
  #rememberDropped(member: MemberRecord): void {
    this.#recentEvictions = undefined
    this.#droppedMembers.set(member.id, member.status === "dead" ? { ...member, forgotten: true } : member)
    if (this.#droppedMembers.size > MAX_DROPPED_MEMBERS) {
      this.#droppedMembers.delete(this.#droppedMembers.keys().next().value!)
    }
  }

  #recentlyEvicted(): ReadonlyArray<string> {
    return this.#recentEvictions ??= [...this.#droppedMembers.values()].filter(({ forgotten }) => forgotten === true)
      .slice(-MAX_RECENT_EVICTIONS).map(({ id }) => id)
  }

  /** Whether an update about an evicted member reports a clearly later time of death than this node has recorded. */
  reportsLaterDeath({ goneMs = 0, id }: Update, now: number): boolean {
    const localGoneMs = this.#members.has(id) ? this.goneMs(id, now) : this.#forgetAfterMs
    return goneMs < localGoneMs - Math.min(this.#updateSpreadMs, localGoneMs / 4)
  }

  /** Returns the last known state of a member that was evicted or dropped, and `undefined` for any other member. */
  forgotten(id: string): MemberRecord | undefined {
    const member = this.#members.get(id)
    return member === undefined ? this.#droppedMembers.get(id) : member.forgotten === true ? member : undefined
  }

  /** Records how often a member has rejoined after an eviction, as reported by the member itself. */
  recordRejoinCount(update: Update): void {
    if (lifeOf(update) > 0) this.#reportedRejoinCounts.set(update.id, lifeOf(update))
  }

  /**
   * Whether a member's gossip is accepted. An evicted member is ignored until it has announced its rejoin itself,
   * because all of its earlier messages are based on its outdated data.
   */
  isAccepted(id: string): boolean {
    if (this.forgotten(id) !== undefined) return false
    const member = this.#members.get(id)
    return member === undefined || (this.#reportedRejoinCounts.get(id) ?? 0) >= lifeOf(member)
  }

  /** Returns the last known state of a member, even if the member was dropped. */
  lastKnown(id: string): MemberRecord | undefined {
    return this.#members.get(id) ?? this.#droppedMembers.get(id)
  }

  /**
   * Whether the node that wrote a section has died, left or restarted since. The result is `false` for an unknown node.
   */
  hasGone(section: SectionId): boolean {
    const cachedResult = this.#hasGoneCache.get(section)
    if (cachedResult !== undefined) return cachedResult
    const member = this.lastKnown(nodeOf(section))
    const boot = bootOf(section)
    const hasGone = member !== undefined &&
      (member.boot > boot || (member.boot === boot && isGone(member.status)))
    // The cache is bounded because the section ids come from peers, which could otherwise fill the memory with invented
    // ids.
    if (this.#hasGoneCache.size >= MAX_DROPPED_MEMBERS) this.#hasGoneCache.clear()
    this.#hasGoneCache.set(section, hasGone)
    return hasGone
  }

  /** Drops everything known about dead members, before this node rejoins. */
  clearDead(): void {
    this.#hasGoneCache.clear()
    this.#agreeingMembers.clear()
    this.#droppedMembers.clear()
    this.#recentEvictions = undefined
    for (const member of [...this.#members.values()]) if (isGone(member.status)) this.#drop(member)
  }
}
