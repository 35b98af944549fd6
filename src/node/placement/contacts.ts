/** Tracks which members may still be running, and when this node last had contact with each of them. */
import type { Members, View } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { withoutEndedMembers } from "../../protocol/rules/endedMembers.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"

/** The view doesn't change when a member that is gone expires, so the cached list also has a maximum age. */
const MAX_CACHE_AGE_MS = 250

export interface ContactsParts {
  readonly members: Pick<Members, "everyone" | "isProvedDead" | "view">
  readonly nowMs: () => number
}

interface CachedMembers {
  readonly view: View
  readonly atMs: number
  readonly members: ReadonlyArray<MemberRecord>
  readonly dead: ReadonlyArray<SectionId>
}

export class Contacts {
  readonly #parts: ContactsParts
  /** For each member, the time at which this node sent the last contact request that got a response. */
  readonly #provenContactMs = new Map<string, number>()
  #firstSeenMs: ReadonlyMap<SectionId, number> = new Map()
  /** A crash loop can leave thousands of dead members, and the list is read before each message and each start. */
  #cache: CachedMembers | undefined

  constructor(parts: ContactsParts) {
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

  /** Returns the members that have not certainly ended, including dead ones. */
  notEnded(): ReadonlyArray<MemberRecord> {
    return this.#current().members
  }

  /** Returns the dead members that have not certainly ended. */
  dead(): ReadonlyArray<SectionId> {
    return this.#current().dead
  }

  #current(): CachedMembers {
    const [view, nowMs] = [this.#parts.members.view(), this.#parts.nowMs()]
    const isCached = this.#cache?.view === view && nowMs - this.#cache.atMs < MAX_CACHE_AGE_MS
    return isCached ? this.#cache! : this.#cache = this.#list(view, nowMs)
  }

  #list(view: View, nowMs: number): CachedMembers {
    const everyone = this.#parts.members.everyone()
    this.#firstSeenMs = new Map(everyone.map((member) => [sectionOf(member), this.firstSeenMs(member)]))
    const knownIds = new Set(everyone.map(({ id }) => id))
    for (const id of this.#provenContactMs.keys()) if (!knownIds.has(id)) this.#provenContactMs.delete(id)
    const members = withoutEndedMembers(everyone, {
      firstSeenMs: (member) => this.firstSeenMs(member),
      lastAliveMs: ({ id }) => this.#provenContactMs.get(id) ?? -Infinity
    }).filter((member) => this.#parts.members.isProvedDead?.(sectionOf(member)) !== true)
    return { view, atMs: nowMs, members, dead: members.filter(({ status }) => status === "dead").map(sectionOf) }
  }
}
