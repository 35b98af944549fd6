/** Finds missing nodes, which are nodes that have died and haven't been replaced by a new node. */
import type { Member } from "../../src/Membership.ts"

/** A replacement may join up to this long before the failed node is declared dead. */
const EARLY_REPLACEMENT_MS = 10_000

type MemberStatus = Pick<Member, "address" | "id" | "status">

interface PresentNode {
  readonly joinedMs: number
  /** Whether this node already counts as the replacement of a dead node. */
  isReplacement: boolean
}

export class MissingNodes {
  readonly #presentNodes = new Map<string, PresentNode>()
  /** The missing nodes in the order of their deaths, each with the time at which it had joined. */
  readonly #missingNodes = new Map<string, number>()

  /**
   * Starts with the current members. Nodes that died before this node started are ignored, because the other nodes
   * count them as missing.
   */
  constructor(members: ReadonlyArray<MemberStatus>) {
    this.#addJoinedNodes(members, -Infinity)
  }

  /** Applies the current list of members, and returns the ids of the missing nodes. */
  update(members: ReadonlyArray<MemberStatus>, nowMs: number): ReadonlyArray<string> {
    const byId = new Map(members.map((member) => [member.id, member]))
    for (const [id, { joinedMs }] of this.#presentNodes) {
      const status = byId.get(id)?.status
      if (status === "dead") this.#missingNodes.set(id, joinedMs)
      if (status === undefined || status === "dead" || status === "left") this.#presentNodes.delete(id)
    }
    this.#addJoinedNodes(members, nowMs)
    for (const [id, joinedMs] of this.#missingNodes) {
      const deadMember = byId.get(id)
      const replacement = members.find((member) => this.#isReplacementFor(member, deadMember, joinedMs, nowMs))
      // A node stays missing until it is replaced, or until it is evicted from the list of members.
      if (deadMember?.status === "dead" && replacement === undefined) continue
      this.#missingNodes.delete(id)
      if (replacement !== undefined) this.#presentNodes.get(replacement.id)!.isReplacement = true
    }
    return [...this.#missingNodes.keys()]
  }

  #addJoinedNodes(members: ReadonlyArray<MemberStatus>, nowMs: number): void {
    for (const { id, status } of members) {
      if (status === "dead" || status === "left" || this.#presentNodes.has(id)) continue
      // A missing node that returns counts as its own replacement.
      this.#presentNodes.set(id, { joinedMs: nowMs, isReplacement: this.#missingNodes.delete(id) })
    }
  }

  #isReplacementFor(
    { address, id }: MemberStatus,
    deadMember: MemberStatus | undefined,
    deadMemberJoinedMs: number,
    nowMs: number
  ): boolean {
    const candidate = this.#presentNodes.get(id)
    if (candidate === undefined || candidate.isReplacement) return false
    if (candidate.joinedMs === nowMs || (address !== "" && address === deadMember?.address)) return true
    // A node that joined shortly before the death counts as the replacement, unless it started at about the same time
    // as the dead node.
    return nowMs - candidate.joinedMs < EARLY_REPLACEMENT_MS &&
      candidate.joinedMs - deadMemberJoinedMs > EARLY_REPLACEMENT_MS
  }
}
