/**
 * Membership by leases. A member exists for as long as its key does, and the store deletes the key when the member's
 * lease ends.
 *
 * A dead member stays in the list only if this node has been connected to it. Otherwise this node has seen nothing but a
 * lease, which may have outlasted its node, and continues as if it had joined after that lease ended.
 */
import { PubSub, Stream } from "effect"
import type { MemberChange } from "../../Membership.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { bootOf, nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { type Announcement, isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { publish } from "../../util/concurrency/publish.ts"
import type { EngineEvents, Members as Contract, View } from "../backend.ts"
import { MemberViews, publicMember, sectionOf } from "../memberViews.ts"

/** The maximum number of dead or departed members that this node remembers. */
const MAX_GONE = 1000
/**
 * The backstop exceeds the stall that a node survives by default. It is shorter than a lease, because a failover has
 * already waited for one lease, and a second would make the callers time out.
 */
const BACKSTOP_MS = 5000

export interface MembersParts {
  readonly self: Omit<MemberRecord, "hash">
  readonly transport: Pick<Transport, "peers" | "subscribe">
  readonly outside: Contract["outside"]
  readonly cutOff: Contract["cutOff"]
  readonly joinGraceMs: number
  readonly nowMs: () => number
  readonly onChange: EngineEvents["onChange"]
  readonly changes: PubSub.PubSub<MemberChange>
  /** Called when this node has changed its own member record. */
  readonly onAnnounced: () => void
}

/** The members of a cluster on a strict backend, derived from the member keys in the store. */
export class StoreMembers implements Contract {
  readonly #parts: MembersParts
  readonly #membersById = new Map<string, MemberRecord>()
  /** The nodes that have a member key in the store, by node id and boot. */
  readonly #presentBoots = new Map<SectionId, MemberRecord>()
  readonly #provedDeadBoots = new OrderedMap<SectionId, true>(MAX_GONE)
  /** The boots whose connection has ended. Each entry is needed only until the boot's lease ends as well. */
  readonly #disconnectedBoots = new OrderedMap<SectionId, true>(MAX_GONE)
  readonly #views: MemberViews
  readonly changes: Stream.Stream<MemberChange>
  readonly outside: Contract["outside"]
  readonly cutOff: Contract["cutOff"]
  readonly backstopMs: number = BACKSTOP_MS
  #self: MemberRecord
  /** Whether the members have been read from the store. Until then, no member counts as gone. */
  #isLoaded = false

  constructor(parts: MembersParts) {
    this.#parts = parts
    this.outside = parts.outside
    this.cutOff = parts.cutOff
    this.#self = { ...parts.self, hash: hash32(parts.self.id) }
    this.#membersById.set(this.#self.id, this.#self)
    this.#views = new MemberViews([this.#self], parts.joinGraceMs, parts.nowMs)
    this.changes = Stream.fromPubSub(parts.changes)
    parts.transport.subscribe({ up: () => {}, down: (peer) => this.#onDisconnected(peer), unreachable: () => {} })
  }

  #onDisconnected({ boot, id, visitor }: Peer): void {
    if (visitor === undefined) this.#disconnectedBoots.set(sectionId(id, boot), true)
  }

  // ---- updates from the store

  /** Applies a write or a deletion of a member's key. */
  update(section: SectionId, member: MemberRecord | undefined): void {
    const known = this.#membersById.get(nodeOf(section))
    if (member === undefined) {
      if (!this.#presentBoots.delete(section) || known === undefined) return
      // The deleted key belongs to another boot of the node than the known boot. The engine is notified, so that the
      // processes of the ended boot can fail over.
      if (known.boot !== bootOf(section)) {
        return this.#parts.onChange(known, { ...known, boot: bootOf(section) })
      }
      if (isGone(known.status)) return
      // The node counts as gone only if no other boot of it has a member key. If the node's clock was set back, the
      // node may already be running again with an earlier `boot`.
      const otherBoot = [...this.#presentBoots.values()].find(({ id }) => id === known.id)
      return this.#setMember(otherBoot ?? { ...known, status: known.status === "leaving" ? "left" : "dead" })
    }
    // A node whose exit was cancelled returns with a new member key.
    if (!this.#presentBoots.has(section)) this.#provedDeadBoots.delete(section)
    this.#presentBoots.set(section, member)
    if (member.id === this.#self.id) return
    if (known !== undefined && known.boot > member.boot && !isGone(known.status)) return
    this.#setMember(member)
  }

  recordProofOfDeath(section: SectionId): void {
    this.#provedDeadBoots.set(section, true)
  }

  markLoaded(): void {
    this.#isLoaded = true
  }

  #setMember(member: MemberRecord): void {
    const before = this.#membersById.get(member.id)
    if (member.status === "dead" && !this.wasConnected(sectionOf(member))) this.#membersById.delete(member.id)
    else this.#membersById.set(member.id, member)
    if (isGone(member.status)) this.#pruneGoneMembers()
    this.#publish(member, before)
  }

  #publish(member: MemberRecord, before: MemberRecord | undefined): void {
    this.#views.change([...this.#membersById.values()].filter(({ status }) => !isGone(status)))
    this.#parts.onChange(member, before)
    publish(this.#parts.changes, { member: publicMember(member), before: before && publicMember(before) })
  }

  #pruneGoneMembers(): void {
    const gone = [...this.#membersById.values()].filter(({ status }) => isGone(status))
    for (const { id } of gone.slice(0, Math.max(0, gone.length - MAX_GONE))) this.#membersById.delete(id)
  }

  // ---- this node

  readonly announce = (change: Announcement): void => {
    const before = this.#self
    this.#self = { ...before, ...change, incarnation: before.incarnation + 1 }
    this.#membersById.set(this.#self.id, this.#self)
    this.#publish(this.#self, before)
    this.#parts.onAnnounced()
  }

  readonly self = (): MemberRecord => this.#self

  // ---- all members

  readonly view = (): View => this.#views.current

  readonly previous = (): ReadonlyArray<View> => this.#views.previous

  readonly member = (id: string): MemberRecord | undefined => this.#membersById.get(id)

  readonly everyone = (): ReadonlyArray<MemberRecord> => [...this.#membersById.values()]

  readonly wasConnected = (section: SectionId): boolean =>
    this.#disconnectedBoots.has(section) ||
    this.#parts.transport.peers().some(({ boot, id }) => sectionId(id, boot) === section)

  readonly isProvedDead = (section: SectionId): boolean => this.#provedDeadBoots.has(section)

  /** Whether a member's key is gone. A member stops its processes before its key disappears. */
  readonly isGone = (section: SectionId): boolean =>
    this.#isLoaded && section !== sectionId(this.#self.id, this.#self.boot) && !this.#presentBoots.has(section)
}
