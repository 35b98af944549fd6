/** Membership by leases: a member exists as long as its key, which the store deletes when the member's lease ends. */
import { PubSub, Stream } from "effect"
import type { MemberChange } from "../../Membership.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { bootOf, nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { type Announcement, isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { publish } from "../../util/publish.ts"
import type { EngineEvents, Members as Contract, View } from "../backend.ts"
import { publicMember, Views } from "../views.ts"

/** Limit of gone members that are remembered. */
const MAX_GONE = 1000

export interface MembersParts {
  readonly self: Omit<MemberRecord, "hash">
  readonly outside: Contract["outside"]
  readonly joinGraceMs: number
  readonly nowMs: () => number
  readonly onChange: EngineEvents["onChange"]
  readonly changes: PubSub.PubSub<MemberChange>
  /** This node has announced something about itself. */
  readonly onAnnounced: () => void
}

export class StoreMembers implements Contract {
  readonly #parts: MembersParts
  readonly #all = new Map<string, MemberRecord>()
  /** Every run that has a key in the store. */
  readonly #present = new Map<SectionId, MemberRecord>()
  readonly #views: Views
  readonly changes: Stream.Stream<MemberChange>
  readonly outside: Contract["outside"]
  #self: MemberRecord
  /** Whether the members were read from the store. Before, no member is regarded as gone. */
  #isInformed = false

  constructor(parts: MembersParts) {
    this.#parts = parts
    this.outside = parts.outside
    this.#self = { ...parts.self, hash: hash32(parts.self.id) }
    this.#all.set(this.#self.id, this.#self)
    this.#views = new Views([this.#self], parts.joinGraceMs, parts.nowMs)
    this.changes = Stream.fromPubSub(parts.changes)
  }

  // ---- updates from the store

  /** The key of a member was written, or is gone. */
  update(section: SectionId, member: MemberRecord | undefined): void {
    const known = this.#all.get(nodeOf(section))
    if (member === undefined) {
      if (!this.#present.delete(section) || known === undefined) return
      // an earlier run has ended, so its processes may be taken over
      if (known.boot !== bootOf(section)) {
        return this.#parts.onChange(known, { ...known, boot: bootOf(section) })
      }
      if (isGone(known.status)) return
      // the node's clock was set back, and it runs again under an earlier boot
      const next = [...this.#present.values()].find(({ id }) => id === known.id)
      return this.#change(next ?? { ...known, status: known.status === "leaving" ? "left" : "dead" })
    }
    this.#present.set(section, member)
    if (member.id === this.#self.id) return
    if (known !== undefined && known.boot > member.boot && !isGone(known.status)) return
    this.#change(member)
  }

  informed(): void {
    this.#isInformed = true
  }

  #change(member: MemberRecord): void {
    const before = this.#all.get(member.id)
    this.#all.set(member.id, member)
    if (isGone(member.status)) this.#forget()
    this.#publish(member, before)
  }

  #publish(member: MemberRecord, before: MemberRecord | undefined): void {
    this.#views.change([...this.#all.values()].filter(({ status }) => !isGone(status)))
    this.#parts.onChange(member, before)
    publish(this.#parts.changes, { member: publicMember(member), before: before && publicMember(before) })
  }

  #forget(): void {
    const gone = [...this.#all.values()].filter(({ status }) => isGone(status))
    for (const { id } of gone.slice(0, Math.max(0, gone.length - MAX_GONE))) this.#all.delete(id)
  }

  // ---- this node

  readonly announce = (change: Announcement): void => {
    const before = this.#self
    this.#self = { ...before, ...change, incarnation: before.incarnation + 1 }
    this.#all.set(this.#self.id, this.#self)
    this.#publish(this.#self, before)
    this.#parts.onAnnounced()
  }

  readonly self = (): MemberRecord => this.#self

  // ---- all members

  readonly view = (): View => this.#views.current

  readonly previous = (): ReadonlyArray<View> => this.#views.previous

  readonly member = (id: string): MemberRecord | undefined => this.#all.get(id)

  readonly everyone = (): ReadonlyArray<MemberRecord> => [...this.#all.values()]

  /** Whether the key of a member is gone. The member has stopped its processes before. */
  readonly isGone = (section: SectionId): boolean =>
    this.#isInformed && section !== sectionId(this.#self.id, this.#self.boot) && !this.#present.has(section)
}
