/** Tracks which members have a vote in a quorum, and when this node last had contact with each of them. */
import type { Authority, Members, View } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { type Voter, withoutEndedMembers } from "../../protocol/rules/endedMembers.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"

/** The view doesn't change when a member that is gone expires, so the cached list also has a maximum age. */
const MAX_CACHE_AGE_MS = 250

export interface VotersParts {
  readonly members: Pick<Members, "everyone" | "view">
  readonly authority: Authority | undefined
  readonly nowMs: () => number
}

interface CachedVoters {
  readonly view: View
  readonly atMs: number
  readonly members: ReadonlyArray<MemberRecord>
  readonly voters: ReadonlyArray<Voter>
}

export class Voters {
  readonly #parts: VotersParts
  /** For each member, the time at which this node sent the last contact request that got a response. */
  readonly #provenContactMs = new Map<string, number>()
  #firstSeenMs: ReadonlyMap<SectionId, number> = new Map()
  /** A crash loop can leave thousands of dead members, and the list is read before each message and each start. */
  #cache: CachedVoters | undefined

  constructor(parts: VotersParts) {
    this.#parts = parts
  }

  /** Records that a member has responded to a request that was sent at `sentMs`. */
  recordContact(id: string, sentMs: number): void {
    this.#provenContactMs.set(id, Math.max(sentMs, this.#provenContactMs.get(id) ?? 0))
  }

  /** Returns the ids of the members that have responded to a request that was sent at `sinceMs` or later. */
  inContactSince(sinceMs: number): Set<string> {
    const ids = new Set<string>()
    for (const [id, atMs] of this.#provenContactMs) if (atMs >= sinceMs) ids.add(id)
    return ids
  }

  /** Returns the time at which this node first saw this boot of a member. */
  firstSeenMs(member: MemberRecord): number {
    return this.#firstSeenMs.get(sectionOf(member)) ?? this.#parts.nowMs()
  }

  /** Returns the members that count when deciding whether one side of a network partition has a quorum. */
  all(): ReadonlyArray<Voter> {
    const { authority, members } = this.#parts
    // On a strict backend, dead members aren't counted. A dead member has no lease there, so it can't run processes on
    // another side of a network partition, and it would never be evicted from the count.
    return authority === undefined
      ? this.#current().voters
      : members.view().present.map(({ boot, id }) => ({ id, boot }))
  }

  /** Returns the members that have not certainly ended, including dead ones. */
  notEnded(): ReadonlyArray<MemberRecord> {
    return this.#current().members
  }

  #current(): CachedVoters {
    const [view, nowMs] = [this.#parts.members.view(), this.#parts.nowMs()]
    if (this.#cache?.view === view && nowMs - this.#cache.atMs < MAX_CACHE_AGE_MS) return this.#cache
    const everyone = this.#parts.members.everyone()
    this.#firstSeenMs = new Map(everyone.map((member) => [sectionOf(member), this.firstSeenMs(member)]))
    const knownIds = new Set(everyone.map(({ id }) => id))
    for (const id of this.#provenContactMs.keys()) if (!knownIds.has(id)) this.#provenContactMs.delete(id)
    const members = withoutEndedMembers(everyone, {
      firstSeenMs: (member) => this.firstSeenMs(member),
      lastAliveMs: ({ id }) => this.#provenContactMs.get(id) ?? -Infinity
    })
    return this.#cache = { view, atMs: nowMs, members, voters: members.map(({ boot, id }) => ({ id, boot })) }
  }
}
