/**
 * A node that leaves passes its parked states to other hosts, its _heirs_ (`finalStates.ts`). No claim can list an heir,
 * since the leaving node may have no lease or no quorum. A failover therefore asks the members whether they are heirs.
 */
import { Deferred, Effect, Exit } from "effect"
import type { View } from "../membership/backend.ts"
import { sectionOf } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { isGone } from "../protocol/rules/members.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"

const TIMEOUT_MS = 1000
/** For this long, the failovers of an absent node's processes rely on a search that has found no heir. */
const NO_HEIRS_TTL_MS = 10_000
const MAX_REMEMBERED_NODES = 1000

interface HeirSearch {
  readonly view: View
  readonly heirs: Deferred.Deferred<ReadonlyArray<SectionId>>
  /** The time until which the search counts as having found no heir. The value is `undefined` while the search runs. */
  emptyUntilMs: number | undefined
}

/** Finds the heirs of a node, and knows whose heir this node is. */
export class Heirs {
  readonly #core: Core
  /** The nodes whose states this node has inherited. */
  readonly #formerHolders = new OrderedMap<SectionId, true>(MAX_REMEMBERED_NODES)
  readonly #searches = new OrderedMap<SectionId, HeirSearch>(MAX_REMEMBERED_NODES)

  constructor(core: Core) {
    this.#core = core
    core.parts.requests.answer(Method.isHeir, (holder) => Exit.succeed(this.#formerHolders.has(holder)))
  }

  noteInherited(holder: SectionId): void {
    this.#formerHolders.set(holder, true)
  }

  /** Whether a recent search has shown that an absent node has no heir. */
  hasNone(holder: SectionId): boolean {
    return !this.#formerHolders.has(holder) && this.#validSearch(holder)?.emptyUntilMs !== undefined
  }

  /** Returns the other nodes that are heirs of a node which doesn't respond. The node's processes share one search. */
  ofAbsent(holder: SectionId): Effect.Effect<ReadonlyArray<SectionId>> {
    return Effect.suspend(() => Deferred.await((this.#validSearch(holder) ?? this.#beginSearch(holder)).heirs))
  }

  /** Asks the other nodes now, since a node that still responds may pass its states on at any moment. */
  of(holder: SectionId): Effect.Effect<ReadonlyArray<SectionId>> {
    const { connectedBootOf, members, node, requests } = this.#core.parts
    // After an outage, an heir may have yet to regain its lease.
    const mayRespond = ({ boot, id, status }: MemberRecord): boolean => !isGone(status) || connectedBootOf(id) === boot
    const isHeir = ({ id }: MemberRecord): Effect.Effect<boolean> =>
      Effect.orElseSucceed(requests.ask(id, Method.isHeir, holder, TIMEOUT_MS), () => false)
    return Effect.suspend(() => {
      const others = members.everyone()
        .filter((member) => member.id !== node.id && sectionOf(member) !== holder && mayRespond(member))
      return Effect.map(Effect.filter(others, isHeir, { concurrency: "unbounded" }), (heirs) => heirs.map(sectionOf))
    })
  }

  #validSearch(holder: SectionId): HeirSearch | undefined {
    const { members, nowMs } = this.#core.parts
    const search = this.#searches.get(holder)
    return search?.view === members.view() && nowMs() < (search.emptyUntilMs ?? Infinity) ? search : undefined
  }

  #beginSearch(holder: SectionId): HeirSearch {
    const { fork, members, nowMs } = this.#core.parts
    const search: HeirSearch = { view: members.view(), heirs: Deferred.makeUnsafe(), emptyUntilMs: undefined }
    this.#searches.set(holder, search)
    fork(Effect.flatMap(this.of(holder), (heirs) => {
      // An heir may leave in turn, so a search that has found heirs expires immediately.
      search.emptyUntilMs = heirs.length === 0 ? nowMs() + NO_HEIRS_TTL_MS : -Infinity
      return Deferred.succeed(search.heirs, heirs)
    }))
    return search
  }
}
