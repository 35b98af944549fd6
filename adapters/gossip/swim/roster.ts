/**
 * The member list: this node, all others, and, apart from them, the members that were dropped from it.
 *
 * A member that is dead for `forgetAfterMs`, or evicted earlier (`forgotten`), is dropped. Its last known state is
 * remembered, so that outdated updates and its own return are recognised. Data for an evicted member is retained until
 * all members have confirmed the eviction (R11).
 */
import { hash32 } from "../../../src/protocol/rules/hash.ts"
import { bootOf, nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import {
  digestOf,
  isGone,
  lifeOf,
  type MemberRecord,
  overrides,
  type Update,
  updateOf
} from "../../../src/protocol/rules/members.ts"

const MAX_FORGOTTEN = 4096
/** Number of recent evictions that a full exchange contains. */
const MAX_RECENT = 256
const SPREAD_MS = 30_000

export class Roster {
  #self: MemberRecord
  readonly #forgetAfterMs: number
  /** Ids of nodes that have replicated data here: a new member must learn that they are gone. */
  readonly #stored: () => Iterable<string>
  readonly #members = new Map<string, MemberRecord>()
  readonly #goneAt = new Map<string, number>()
  /**
   * Since when each live member has been alive without interruption, as this node saw it. `hasReturned`: it had been
   * gone before.
   */
  readonly #hereSince = new Map<string, { readonly atMs: number; readonly hasReturned: boolean }>()
  /** Last known state of dropped members (R11). */
  readonly #dropped = new Map<string, MemberRecord>()
  /** Cache of the most recently evicted ids: it is read with many look-ups. */
  #recentEvictions: ReadonlyArray<string> | undefined
  /** The life of each member that has rejoined, as stated by that member itself. */
  readonly #lives = new Map<string, number>()
  /** Members whose list has equalled this node's since the last eviction. */
  readonly #agreed = new Set<string>()
  /** Cache of `hasGone`: it is read with each look-up of a name. */
  readonly #gone = new Map<SectionId, boolean>()
  #digest = 0

  constructor(self: Update, forgetAfterMs: number, stored: () => Iterable<string>) {
    this.#self = { ...self, hash: hash32(self.id) }
    this.#forgetAfterMs = forgetAfterMs
    this.#stored = stored
    this.#put(this.#self)
  }

  get self(): MemberRecord {
    return this.#self
  }

  /** All members, this node and the recently dead included. */
  get members(): ReadonlyMap<string, MemberRecord> {
    return this.#members
  }

  /** Digest of the member list, recently dead members included; unequal lists practically never have the same. */
  get digest(): number {
    return this.#digest
  }

  /** Time since a member died or left. */
  goneMs(id: string, now: number): number {
    return Math.max(0, now - (this.#goneAt.get(id) ?? now))
  }

  /** A member as sent to others. `goneMs` makes all nodes evict a dead member at the same time. */
  updateFor(member: MemberRecord, now: number): Update {
    const goneMs = Math.round(this.goneMs(member.id, now))
    return goneMs === 0 ? updateOf(member) : { ...updateOf(member), goneMs }
  }

  /**
   * The full member list for `to`, including evictions: that of the receiver, recent ones, and those of nodes that have
   * replicated data here. A node that joined later would take these for live members.
   */
  updates(now: number, to: string): Array<Update> {
    const updates = [...this.#members.values()].map((member) => this.updateFor(member, now))
    if (this.#dropped.size === 0) return updates
    for (const id of new Set([to, ...this.#recentlyEvicted(), ...this.#stored()])) {
      const last = this.#dropped.get(id)
      if (last !== undefined) updates.push({ ...updateOf(last), goneMs: this.#forgetAfterMs })
    }
    return updates
  }

  /** Members that are neither dead nor have left. */
  present(): Array<MemberRecord> {
    return [...this.#members.values()].filter((member) => !isGone(member.status))
  }

  others(): Array<MemberRecord> {
    return this.present().filter(({ id }) => id !== this.#self.id)
  }

  /** The member if it is neither dead nor has left. */
  living(id: string): MemberRecord | undefined {
    const member = this.#members.get(id)
    return member === undefined || isGone(member.status) ? undefined : member
  }

  /** Members that can probe `target` on behalf of this node. */
  helpers(target: string): Array<MemberRecord> {
    return this.others().filter(({ id, status }) => id !== target && status !== "suspect")
  }

  /** Whether an update is the suspicion that currently stands, not one that was refuted since. */
  isCurrentSuspicion({ boot, id, incarnation, status }: Update): boolean {
    const member = this.#members.get(id)
    return status === "suspect" && member?.boot === boot && member.incarnation === incarnation
  }

  // ---- changes

  #put(member: MemberRecord): void {
    const before = this.#members.get(member.id)
    if (before !== undefined) this.#digest -= digestOf(before)
    this.#digest = (this.#digest + digestOf(member)) >>> 0
    this.#members.set(member.id, member)
  }

  /** Applies an update about another member; `undefined` if it is not newer than what is known. */
  apply(
    { goneMs = 0, ...update }: Update,
    now: number
  ): { readonly member: MemberRecord; readonly before: MemberRecord | undefined } | undefined {
    const before = this.#members.get(update.id)
    const last = before ?? this.#dropped.get(update.id)
    const isSameLife = last?.boot === update.boot && lifeOf(last) === lifeOf(update)
    if (last !== undefined && !overrides(update, last)) {
      if (before !== undefined && isSameLife && isGone(update.status)) this.#wentAt(update.id, now - goneMs)
      return undefined
    }
    if (before === undefined && isSameLife) return undefined
    if (this.#dropped.delete(update.id)) this.#recentEvictions = undefined
    this.#gone.clear()
    const member: MemberRecord = { ...update, hash: before?.hash ?? hash32(update.id) }
    if (before === undefined && isGone(member.status) && goneMs >= this.#forgetAfterMs) {
      this.#rememberDropped(member)
      return undefined
    }
    this.#put(member)
    if (last?.boot !== member.boot) this.#lives.delete(member.id)
    if (member.forgotten === true) this.#agreed.clear()
    if (!isGone(member.status)) this.#goneAt.delete(member.id)
    // an eviction is no new death: the time of the death stays
    else if (isSameLife && isGone(last.status)) this.#wentAt(member.id, now - goneMs)
    else this.#goneAt.set(member.id, now - goneMs)
    if (!isSameLife || isGone(last.status)) {
      this.#agreed.delete(member.id)
      this.#hereSince.set(member.id, { atMs: now, hasReturned: last?.boot === member.boot })
    }
    return { member, before }
  }

  /** Corrects the time at which a member died: a peer may have seen it alive after this node last did. */
  #wentAt(id: string, at: number): void {
    const known = this.#goneAt.get(id) ?? at
    // small differences are ignored: with each of them passed on again and again, the member would never be evicted
    if (at > known + this.#spreadMs) this.#goneAt.set(id, at)
  }

  /** Upper limit of the time that an update takes to reach all members. */
  get #spreadMs(): number {
    return Math.min(SPREAD_MS, this.#forgetAfterMs / 4)
  }

  /** Whether a member has been alive without interruption for longer than updates take to spread. */
  hasStayed(id: string, now: number): boolean {
    return this.living(id) !== undefined && now - (this.#hereSince.get(id)?.atMs ?? now) > this.#spreadMs
  }

  /** Replaces this node's own entry; returns the previous one. */
  restate(self: MemberRecord): MemberRecord {
    const before = this.#self
    this.#gone.clear()
    this.#self = self
    this.#put(self)
    return before
  }

  // ---- eviction (R11)

  /**
   * Members for which data is retained: all live ones, and dead ones until every live member has confirmed their
   * eviction. A member that has not would still accept their messages, and spread data that was deleted meanwhile.
   */
  awaited(): Array<string> {
    const isAgreed = this.others().every(({ id }) => this.#agreed.has(id))
    const awaited = isAgreed ? [] : [...this.#recentlyEvicted()]
    for (const { forgotten = false, id, status } of this.#members.values()) {
      if (status !== "left" && !(forgotten && isAgreed)) awaited.push(id)
    }
    return awaited
  }

  /** A member's list equals this node's. */
  recordAgreement(id: string): void {
    this.#agreed.add(id)
    const member = this.#members.get(id)
    // the lists contain the member itself, so it has the life that is known here
    if (member !== undefined) this.recordLife(member)
  }

  /** Drops members that have been gone for `forgetAfterMs`; returns whether that has evicted one. */
  dropExpired(now: number): boolean {
    this.#gone.clear()
    let hasEvicted = false
    for (const [id, at] of this.#goneAt) {
      if (now - at < this.#forgetAfterMs) continue
      const member = this.#members.get(id)!
      hasEvicted ||= member.status === "dead" && member.forgotten !== true
      this.#drop(member)
      this.#rememberDropped(member)
    }
    if (hasEvicted) this.#agreed.clear()
    return hasEvicted
  }

  /**
   * The member to evict early when too much data is retained for dead ones: the longest dead one, if dead for at least
   * `leastMs`. None if more members are dead than alive, since the smaller side of a partition must not evict the
   * larger one, and none just after a member has returned, which may know that it lives.
   */
  longestDead(leastMs: number, now: number): MemberRecord | undefined {
    const dead = [...this.#members.values()].filter(({ forgotten, status }) => status === "dead" && forgotten !== true)
    if (this.present().length < dead.length || this.#hasRecentReturn(now)) return undefined
    const goneMs = ({ id }: MemberRecord): number => this.goneMs(id, now)
    const [longest] = dead.sort((a, b) => goneMs(b) - goneMs(a))
    return longest !== undefined && goneMs(longest) >= leastMs ? longest : undefined
  }

  /** Whether a member had been gone before, and returned. */
  hasReturned(id: string): boolean {
    return this.#hereSince.get(id)?.hasReturned === true
  }

  #hasRecentReturn(now: number): boolean {
    return this.others().some(({ id }) => this.hasReturned(id) && !this.hasStayed(id, now))
  }

  #drop(member: MemberRecord): void {
    this.#members.delete(member.id)
    this.#goneAt.delete(member.id)
    this.#lives.delete(member.id)
    this.#agreed.delete(member.id)
    this.#hereSince.delete(member.id)
    this.#digest = (this.#digest - digestOf(member)) >>> 0
  }

  /** Remembers the last known state, to recognise the member when it returns. */
  #rememberDropped(member: MemberRecord): void {
    this.#recentEvictions = undefined
    this.#dropped.set(member.id, member.status === "dead" ? { ...member, forgotten: true } : member)
    if (this.#dropped.size > MAX_FORGOTTEN) this.#dropped.delete(this.#dropped.keys().next().value!)
  }

  #recentlyEvicted(): ReadonlyArray<string> {
    return this.#recentEvictions ??= [...this.#dropped.values()].filter(({ forgotten }) => forgotten === true)
      .slice(-MAX_RECENT).map(({ id }) => id)
  }

  /** Whether the time of death in an update about an evicted member differs from the one known here. */
  isOtherLoss({ goneMs = 0, id }: Update, now: number): boolean {
    const lostMs = this.#members.has(id) ? this.goneMs(id, now) : this.#forgetAfterMs
    return goneMs < lostMs - Math.min(this.#spreadMs, lostMs / 4)
  }

  /** The last known state of a member that was evicted or dropped; `undefined` for others. */
  forgotten(id: string): MemberRecord | undefined {
    const member = this.#members.get(id)
    return member === undefined ? this.#dropped.get(id) : member.forgotten === true ? member : undefined
  }

  /** Records the life that a member states itself. */
  recordLife(update: Update): void {
    if (lifeOf(update) > 0) this.#lives.set(update.id, lifeOf(update))
  }

  /**
   * Whether gossip of a member is accepted: not after its eviction, until it has announced its rejoin itself.
   * Everything that arrives before was sent in its previous life.
   */
  isAccepted(id: string): boolean {
    if (this.forgotten(id) !== undefined) return false
    const member = this.#members.get(id)
    return member === undefined || (this.#lives.get(id) ?? 0) >= lifeOf(member)
  }

  /** The last known state of a member, dropped ones included. */
  lastKnown(id: string): MemberRecord | undefined {
    return this.#members.get(id) ?? this.#dropped.get(id)
  }

  /** Whether the run of the node that wrote a section has ended; false for unknown nodes. */
  hasGone(section: SectionId): boolean {
    const known = this.#gone.get(section)
    if (known !== undefined) return known
    const member = this.lastKnown(nodeOf(section))
    const boot = bootOf(section)
    const hasGone = member !== undefined &&
      (member.boot > boot || (member.boot === boot && isGone(member.status)))
    // the ids come from peers: a peer that invents some must not fill the memory
    if (this.#gone.size >= MAX_FORGOTTEN) this.#gone.clear()
    this.#gone.set(section, hasGone)
    return hasGone
  }

  /** Drops everything known about dead members, before this node rejoins. */
  clearDead(): void {
    this.#gone.clear()
    this.#agreed.clear()
    this.#dropped.clear()
    this.#recentEvictions = undefined
    for (const member of [...this.#members.values()]) if (isGone(member.status)) this.#drop(member)
  }
}
