/**
 * Lists durable names in the order of their UTF-8, page by page. A node that has no store for a sworm asks a host that has.
 *
 * On gossip the store has all names. On a strict backend the registry has those in memory, and a store the others, if a host
 * keeps one: the two are merged. The registry is read before the store, so a name that falls asleep in between is not missed.
 * A list of all registered names always merges the two, since no store has adopted names.
 */
import { Effect, Option, Schedule, Stream } from "effect"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { areEnded } from "../../protocol/rules/lives.ts"
import type { Core } from "../../node/core.ts"
import type { DurableEntry, GroupMembers, StoredQuery } from "../../Registry.ts"
import { Method } from "../../messaging/requests/table.ts"
import { Unavailable } from "../../SwormError.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { polling } from "../../util/loops.ts"
import type { DurableNames } from "./durableNames.ts"
import type { StoreHosts } from "./storeHosts.ts"
import type { Waking } from "./waking.ts"

/** Names in one answer, each with its metadata. */
const MAX_PAGE = 200
/** Retries of one page of a group's members. */
const RETRIES = Schedule.spaced("500 millis")
const RETRY_FOR_MS = 30_000
/** An order of names is dropped after one or two such periods without a list. */
const UNUSED_MS = 60_000

type Listed = Omit<DurableEntry, "isAsleep">

/** A part of a list, which may be empty. The next one begins after `last`, which is missing at the end of the list. */
interface ListPart {
  readonly listed: ReadonlyArray<Listed>
  readonly last: string | undefined
}

/** Which names a list has. */
export type ListedNames = "stored" | "registered"

type ReadPart = (after: string | undefined) => Effect.Effect<ListPart, string>

export class Listing {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waking: Waking
  readonly #storeHosts: StoreHosts

  constructor(core: Core, durable: DurableNames, waking: Waking, storeHosts: StoreHosts) {
    this.#storeHosts = storeHosts
    this.#waking = waking
    this.#core = core
    this.#durable = durable
    core.parts.requests.answer(
      Method.stored,
      ({ sworm, ...query }) => Effect.catch(this.#read(sworm, query), Effect.succeed)
    )
  }

  /** The next names after `query.after`; none after the last. */
  page(sworm: string, query: StoredQuery = {}): Effect.Effect<ReadonlyArray<DurableEntry>, Unavailable> {
    const listed = this.#core.parts.authority === undefined ? this.#inStore(sworm, query) : this.#merged(sworm, query)
    return Effect.mapBoth(listed, {
      onFailure: (detail) => unavailable(sworm, detail),
      onSuccess: (all) => this.#withSleep(sworm, all)
    })
  }

  /** Fills a page from both the registry and the store. */
  #merged(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<Listed>, string> {
    const limit = Math.min(query.limit ?? MAX_PAGE, MAX_PAGE)
    const read = this.#merging(sworm, { ...query, limit }, "stored")
    return Effect.gen(function* () {
      const page: Array<Listed> = []
      for (let { after } = query; page.length < limit;) {
        const { last, listed } = yield* read(after)
        page.push(...listed)
        if (last === undefined) break
        after = last
      }
      return page.slice(0, limit)
    })
  }

  /** All names after `query.after`. One that exists from the beginning to the end is listed once. */
  all(
    sworm: string,
    { after, group, prefix }: StoredQuery = {},
    which: ListedNames = "stored"
  ): Stream.Stream<DurableEntry, Unavailable> {
    const read: ReadPart = this.#core.parts.authority !== undefined || which === "registered"
      ? this.#merging(sworm, { group, prefix }, which)
      : (after) =>
        Effect.map(this.#inStore(sworm, { after, group, prefix }), (listed) => ({ listed, last: listed.at(-1)?.name }))
    return Stream.paginate(after, (after) =>
      Effect.mapBoth(Effect.suspend(() => read(after)), {
        onFailure: (detail) => unavailable(sworm, detail),
        onSuccess: ({ last, listed }) => [this.#withSleep(sworm, listed), Option.fromUndefinedOr(last)] as const
      }))
  }

  /**
   * The members of a group by the registry, and for a durable sworm also by the store. Of a name that runs, the registry has the later
   * groups. The registry is read before and after the store, since members may fall asleep or wake in between.
   */
  members(sworm: string, group: string, isDurable: boolean): Effect.Effect<GroupMembers> {
    return Effect.suspend(() => {
      const names = new Set<string>()
      const addClaimed = (): void => {
        for (const name of this.#core.parts.directory.claimedIn(sworm, group)) names.add(name)
      }
      addClaimed()
      if (!isDurable) return Effect.succeed({ names, whyIncomplete: this.whyIncomplete(sworm, "registered") })
      const trouble = Effect.match(this.#addStoredMembers(sworm, group, names), {
        onFailure: (why) => why,
        onSuccess: () => undefined
      })
      return Effect.map(trouble, (whyIncomplete) => {
        addClaimed()
        return { names, whyIncomplete }
      })
    })
  }

  #addStoredMembers(sworm: string, group: string, names: Set<string>): Effect.Effect<void, string> {
    const { nowMs } = this.#core.parts
    return Effect.gen({ self: this }, function* () {
      let after: string | undefined
      const read = Effect.suspend(() => {
        const trouble = this.whyIncomplete(sworm, "registered")
        return trouble === undefined ? this.#inStore(sworm, { after, group }) : Effect.fail(trouble)
      })
      while (true) {
        const untilMs = nowMs() + RETRY_FOR_MS
        const page = yield* Effect.retry(read, { schedule: RETRIES, while: () => nowMs() < untilMs })
        if (page.length === 0) return
        for (const { name } of page) if (this.#laterGroups(sworm, name)?.includes(group) !== false) names.add(name)
        after = page.at(-1)!.name
      }
    })
  }

  /**
   * The groups of a name, where the registry is ahead of the store. On gossip a claim without a holder may be behind.
   */
  #laterGroups(sworm: string, name: string): ReadonlyArray<string> | undefined {
    const { authority, directory } = this.#core.parts
    return (authority === undefined ? directory.entry(sworm, name) : directory.firstClaim(sworm, name))?.groups
  }

  #withSleep(sworm: string, all: ReadonlyArray<Listed>): ReadonlyArray<DurableEntry> {
    const { directory } = this.#core.parts
    return all.map((one) => ({ ...one, isAsleep: directory.find(sworm, one.name) === undefined }))
  }

  // ---- the registry

  /** Returns the reader of one list, which merges the registry and the store. */
  #merging(sworm: string, query: StoredQuery, which: ListedNames): ReadPart {
    const { parts: { directory, fork }, warming } = this.#core
    const { group, limit = MAX_PAGE } = query
    const claimed = (name: string): Listed | "adopted" | undefined => {
      const claim = directory.registeredClaim(sworm, name)
      if (claim === undefined) return undefined
      return claim.mode === "adopted" && which === "stored" ? "adopted" : listedOf(name, claim, claim.groups)
    }
    return Effect.fnUntraced(function* (this: Listing, after: string | undefined) {
      yield* warming.untilSyncedOrTimeout
      // a long list must not keep the node from renewing its lease
      if (after !== query.after) yield* Effect.yieldNow
      let names: ReadonlyArray<string> | undefined
      while ((names = directory.orders.page(sworm, { ...query, after, limit })) === undefined) {
        this.#dropUnusedOrders(fork)
        yield* Effect.yieldNow
      }
      const trouble = this.whyIncomplete(sworm, which)
      if (trouble !== undefined) return yield* Effect.fail(trouble)
      const known = new Map(names.map((name) => [name, claimed(name)]))
      const mayBeAsleep = which === "stored" || this.#durable.storesNamesOf(sworm) ||
        this.#durable.storeHostsOf(sworm).length > 0
      const stored = mayBeAsleep ? yield* this.#inStore(sworm, { ...query, after }) : []
      for (const one of stored) known.set(one.name, one)
      // beyond the last name of either source, that one may have more
      const [last] = [names.at(-1), stored.at(-1)?.name].filter((name) => name !== undefined).sort(compareUtf8)
      const listed = [...known.keys()].filter((name) => compareUtf8(name, last!) <= 0).sort(compareUtf8)
        .flatMap((name) => {
          const one = claimed(name) ?? known.get(name)
          return typeof one === "object" && (group === undefined || one.groups.includes(group)) ? [one] : []
        })
      return { listed, last }
    }).bind(this)
  }

  readonly #dropUnusedOrders = polling(
    UNUSED_MS,
    () => !this.#core.parts.directory.orders.isEmpty,
    () => this.#core.parts.directory.orders.dropUnused()
  )

  /** Why this node can't know all names of a sworm. */
  whyIncomplete(sworm: string, which: ListedNames): string | undefined {
    const { hosts, parts: { authority, directory }, warming } = this.#core
    if (authority !== undefined && (!warming.hasSynced || !authority.holds())) {
      return `this node has no lease in ${authority.store}`
    }
    if (!warming.hasSynced) return "this node has not caught up with its cluster"
    if (which === "registered") return this.#waking.lacksHost(sworm) ? noStoreHost(sworm) : undefined
    const isUnknown = hosts.of(sworm).length === 0 && !directory.sworms().includes(sworm)
    return isUnknown ? noStoreHost(sworm) : undefined
  }

  // ---- the store

  /** The next names in the store; none after the last, or if the registry has all names. */
  #inStore(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<Listed>, string> {
    if (this.#durable.storesNamesOf(sworm)) return this.#read(sworm, query)
    const { authority, directory } = this.#core.parts
    const hosts = this.#core.hosts.of(sworm)
    const storeHosts = this.#durable.storeHostsOf(sworm)
    if (storeHosts.length > 0) {
      return this.#storeHosts.ask(storeHosts, Method.stored, { ...query, sworm, limit: query.limit ?? MAX_PAGE })
    }
    if (authority !== undefined) {
      // hosts that have left have taken back their entries of the store
      const mayBeAsleep = hosts.length === 0 && (directory.isStored(sworm) || authority.letsSleep)
      return mayBeAsleep ? Effect.fail(noStoreHost(sworm)) : Effect.succeed([])
    }
    return Effect.fail(hosts.length === 0 || directory.isStored(sworm) ? noStoreHost(sworm) : NOT_DURABLE)
  }

  #read(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<Listed>, string> {
    if (!this.#durable.storesNamesOf(sworm)) return Effect.fail("it is not hosted here any more")
    const { access } = this.#durable
    const limit = Math.min(query.limit ?? MAX_PAGE, MAX_PAGE)
    return Effect.flatMap(access.use("list names", (store) => store.list(sworm, { ...query, limit })), (records) => {
      const listed = records.flatMap((record) => {
        const decoded = access.decode(record)
        // an ended record is listed until its row is erased
        if (decoded !== "undecodable" && decoded.claim === undefined) return []
        const claim = decoded === "undecodable" ? undefined : decoded.claim
        return this.#hasEnded(sworm, record.name, claim) ? [] : [listedOf(record.name, claim, record.groups)]
      })
      // an empty answer is the end of the list
      return listed.length === 0 && records.length > 0
        ? this.#read(sworm, { ...query, after: records.at(-1)!.name })
        : Effect.succeed(listed)
    })
  }

  /** Whether the registry has the end of a stored claim. The store is about to get that end, or has lost it. */
  #hasEnded(sworm: string, name: string, claim: Claim | undefined): boolean {
    return claim !== undefined && areEnded(claim.registrations, this.#core.parts.directory.view(sworm, name).tombed)
  }
}

const NOT_DURABLE = 'its hosts keep no names in a store: give it the option names: "durable", or use list'

const noStoreHost = (sworm: string): string => `no node that keeps the names of "${sworm}" is there`

const unavailable = (sworm: string, detail: string): Unavailable =>
  new Unavailable({ operation: `list the stored names of "${sworm}"`, detail })

const listedOf = (name: string, claim: Claim | undefined, groups: ReadonlyArray<string>): Listed => ({
  name,
  type: claim?.spec?.type,
  metadata: claim?.metadata,
  groups,
  names: [name, ...extrasOf(claim ?? {}).aliases]
})
