/** Views of the members for placement and the selection of registrars. */
import type { Member } from "../Membership.ts"
import { hash32, mix32 } from "../protocol/rules/hash.ts"
import { compareText, type SectionId, sectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import type { Transport } from "../Transport.ts"
import type { Members, View } from "./backend.ts"

const MAX_PREVIOUS_VIEWS = 8
const NO_VIEWS: ReadonlyArray<View> = []

export const viewOf = (present: ReadonlyArray<MemberRecord>): View => {
  const active = present.filter(({ status, synced }) => synced && status !== "leaving")
    .sort((a, b) => compareText(a.id, b.id))
  let hash = 0
  for (const { boot, id } of active) hash = mix32(hash ^ hash32(id, boot >>> 0))
  return { present, active, hash }
}

interface PreviousView {
  readonly view: View
  readonly replacedAtMs: number
}

/** Holds the current view, and the earlier views that were replaced within the grace period. */
export class MemberViews {
  readonly #nowMs: () => number
  readonly #graceMs: number
  #current: View
  #previous: ReadonlyArray<PreviousView> = []
  #previousViews = NO_VIEWS

  constructor(present: ReadonlyArray<MemberRecord>, graceMs: number, nowMs: () => number) {
    this.#current = viewOf(present)
    this.#graceMs = graceMs
    this.#nowMs = nowMs
  }

  get current(): View {
    return this.#current
  }

  change(present: ReadonlyArray<MemberRecord>): void {
    const next = viewOf(present)
    if (next.hash !== this.#current.hash) {
      this.#remember(
        [{ view: this.#current, replacedAtMs: this.#nowMs() }, ...this.#previous].slice(0, MAX_PREVIOUS_VIEWS)
      )
    }
    this.#current = next
  }

  /** The views that were replaced within the grace period, latest first. */
  get previous(): ReadonlyArray<View> {
    const oldest = this.#previous.at(-1)
    if (oldest === undefined) return this.#previousViews
    const sinceMs = this.#nowMs() - this.#graceMs
    if (oldest.replacedAtMs < sinceMs) {
      this.#remember(this.#previous.filter(({ replacedAtMs }) => replacedAtMs >= sinceMs))
    }
    return this.#previousViews
  }

  #remember(previous: ReadonlyArray<PreviousView>): void {
    this.#previous = previous
    this.#previousViews = previous.map(({ view }) => view)
  }
}

export const sectionOf = (member: MemberRecord): SectionId => sectionId(member.id, member.boot)

/** The other members that are not leaving. */
export const stayingMembers = (members: Pick<Members, "self" | "view">): ReadonlyArray<MemberRecord> =>
  members.view().present.filter(({ id, status }) => id !== members.self().id && status !== "leaving")

export const publicMember = (
  { confirmedStopped: _stopped, cordoned = false, hash: _, life: _life, ...member }: MemberRecord
): Member => ({
  ...member,
  cordoned
})

/**
 * Whether this node knows no other node and has no connection. Dead and departed members count until they are evicted.
 */
export const isAlone = (members: Pick<Members, "everyone">, transport: Pick<Transport, "peers">): boolean =>
  members.everyone().length <= 1 && transport.peers().length === 0
