/**
 * Fails over the durable processes whose node has ended before their claims have reached a strict backend. Only their
 * records know them, so the sworm's scanner searches the records of all owners that are no members. A node that has lost
 * its lease may be a member again by then, and searches its own.
 *
 * A process whose owner has committed nothing stays asleep, since its `init` may have failed, or may have killed that node.
 */
import { Effect, Schedule } from "effect"
import { sectionOf } from "../../membership/memberViews.ts"
import type { NameWithOwner, OwnedQuery } from "../../model/rows/nameRecords.ts"
import type { Core } from "../../node/core.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { isEmptyRow } from "../../protocol/rules/rows.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { DurableNames } from "./durableNames.ts"
import { isMember } from "./ownerBackend.ts"
import type { WakeLimiter } from "./wakeLimiter.ts"
import type { Waker } from "./waker.ts"

const PAGE_SIZE = 1000
const CONCURRENCY = 64
const RETRY_MS = 2000

/** The cluster as it was when a sworm was last looked at. */
interface SeenCluster {
  readonly term: number
  /** The members, if this node was the scanner. */
  readonly members: ReadonlyArray<SectionId> | undefined
  /** The number of searches that have begun. A search ends when the next one begins. */
  readonly searches: number
}

export class OrphanedNames {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #rows: RowStore | undefined
  readonly #waker: Waker
  readonly #wakeLimiter: WakeLimiter
  readonly #watched = new Map<string, SeenCluster>()

  constructor(core: Core, durable: DurableNames, rows: RowStore | undefined, waker: Waker, wakeLimiter: WakeLimiter) {
    this.#core = core
    this.#durable = durable
    this.#rows = rows
    this.#waker = waker
    this.#wakeLimiter = wakeLimiter
  }

  /** Begins a search if a member has gone, if this node has become the scanner, or if it has a new lease. */
  clusterChanged(term: number): void {
    for (const sworm of this.#durable.sworms) {
      const before = this.#watched.get(sworm) ?? { term, members: undefined, searches: 0 }
      const members = this.#durable.isScannerOfSworm(sworm)
        ? this.#core.parts.members.view().present.map(sectionOf)
        : undefined
      const isDue = before.term !== term ||
        (members !== undefined && before.members?.every((section) => members.includes(section)) !== true)
      const searches = before.searches + Number(isDue)
      this.#watched.set(sworm, { term, members, searches })
      if (!isDue) continue
      const isWanted = (): boolean =>
        this.#watched.get(sworm)?.searches === searches && this.#durable.storesNamesOf(sworm)
      const search = Effect.andThen(Effect.yieldNow, this.#search(sworm, isWanted, new Set()))
      this.#core.parts.fork(Effect.ignore(Effect.retry(search, Schedule.spaced(RETRY_MS))))
    }
  }

  /**
   * `unwoken` has the orphans whose wakes have failed in earlier attempts of this search. A failed wake may have acquired the
   * record, which then no longer shows that the process has served.
   */
  readonly #search = Effect.fnUntraced({ self: this }, function* (
    this: OrphanedNames,
    sworm: string,
    isWanted: () => boolean,
    unwoken: Set<string>
  ): Effect.fn.Return<void, string> {
    const { directory, node } = this.#core.parts
    const isSearched = (owner: SectionId): boolean =>
      owner === node.section || (this.#durable.isScannerOfSworm(sworm) && !isMember(this.#core, owner))
    let failure: string | undefined
    const wakeAll = (names: ReadonlyArray<string>): Effect.Effect<void> =>
      this.#wakeLimiter.each(sworm, names, (name, outcome) =>
        Effect.sync(() => {
          if (outcome._tag !== "Failed" || outcome.isLasting) return void unwoken.delete(name)
          unwoken.add(name)
          failure = outcome.why
        }))
    if (isWanted()) yield* wakeAll([...unwoken])
    for (let after: OwnedQuery["after"] | undefined = { owner: "" }; after !== undefined && isWanted();) {
      const query: OwnedQuery = { after, limit: PAGE_SIZE }
      const page = yield* this.#durable.access.use(
        "look for names of ended nodes",
        (store) => store.owned(sworm, query)
      )
      const orphans = page.filter(({ name, owner }) => isSearched(owner) && !directory.isClaimed(sworm, name))
      const served = yield* Effect.filter(orphans, (orphan) => this.#hasServed(sworm, orphan), {
        concurrency: CONCURRENCY
      })
      yield* wakeAll(served.map(({ name }) => name))
      const last = page.length < PAGE_SIZE ? undefined : page.at(-1)!
      after = last === undefined || isSearched(last.owner) ? last : { owner: last.owner }
    }
    if (failure !== undefined) return yield* Effect.fail(failure)
  })

  /** Returns whether the owner has committed the process's row. If not, frees the record for later searches. */
  readonly #hasServed = Effect.fnUntraced({ self: this }, function* (
    this: OrphanedNames,
    sworm: string,
    { name, owner }: NameWithOwner
  ): Effect.fn.Return<boolean, string> {
    const rows = this.#rows!
    const parts = yield* this.#durable.find(sworm, name, rows.store.lookUp, true)
    const read = yield* Effect.result(rows.read({ sworm, name }, undefined, parts.row))
    // A wake reports why the row is unreadable.
    if (read._tag === "Failure") return true
    const row = read.success
    // A life that has nothing but its acquisition stays with its owner, which may still return and end that life.
    if (parts.own?.revision === 1 && (row === undefined || isEmptyRow(row))) return false
    return row?.holder === owner || (yield* Effect.as(this.#waker.reclaim(sworm, name), false))
  })
}
