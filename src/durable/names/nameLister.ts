/**
 * Lists durable names page by page, in the order of their UTF-8 bytes. A node that has no store for a sworm sends a
 * request to a host that has one.
 *
 * On gossip, the store has all names. A strict backend stores the claims of the processes in memory itself, and they
 * may be newer than their records, so the registry and the store are merged. The registry is read before the store, so
 * a process that falls asleep in between is not missed. A list of all registered names always merges the two, since
 * only the registry has the names of a sworm in memory.
 */
import { Effect, Option, Schedule, Stream } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { StoredName } from "../../model/rows/nameRecords.ts"
import type { Core } from "../../node/core.ts"
import type { RegisteredName } from "../../node/directory/registeredNames.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import type { DurableEntry, GroupMembers, StoredQuery } from "../../Registry.ts"
import { Unavailable } from "../../SwormError.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import type { DurableNames } from "./durableNames.ts"
import type { NameLookups } from "./nameLookups.ts"
import type { StoreHosts } from "./storeHosts.ts"
import type { Waker } from "./waker.ts"

/** The maximum number of names in one response, each with its metadata. */
const MAX_PAGE_SIZE = 200
/** The retry schedule for one page of a group's members. */
const RETRY_SCHEDULE = Schedule.spaced("500 millis")
const RETRY_FOR_MS = 30_000
/**
 * How long a list waits for the owner of a name that has no claim yet. The name of a silent owner is listed, as it may stay
 * registered. The limit is well below that of a client's request for the page.
 */
const CONFIRMATION_TIMEOUT_MS = 1000

/** A part of a list, which may be empty. The next part begins after `last`, which is `undefined` at the end. */
interface ListPart {
  readonly listed: ReadonlyArray<RegisteredName>
  readonly last: string | undefined
}

/** Selects the names of a listing: only the durable names (`"stored"`), or all registered names. */
export type ListedNames = "stored" | "registered"

type ReadPart = (after: string | undefined) => Effect.Effect<ListPart, string>

/** Lists the names of a sworm and the members of its groups, from the registry and the store. */
export class NameLister {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waker: Waker
  readonly #storeHosts: StoreHosts
  readonly #lookups: NameLookups

  constructor(core: Core, durable: DurableNames, waker: Waker, storeHosts: StoreHosts, lookups: NameLookups) {
    this.#lookups = lookups
    this.#storeHosts = storeHosts
    this.#waker = waker
    this.#core = core
    this.#durable = durable
    core.parts.directory.sortedNames.dropUnusedWith(core.parts.fork)
    core.parts.requests.answer(
      Method.stored,
      ({ sworm, ...query }) => Effect.catch(this.#readOwnStore(sworm, query), Effect.succeed)
    )
  }

  /** Returns the next names after `query.after`. The page is empty at the end of the list. */
  page(sworm: string, query: StoredQuery = {}): Effect.Effect<ReadonlyArray<DurableEntry>, Unavailable> {
    const listed = this.#core.parts.authority === undefined
      ? this.#pageFromStore(sworm, query)
      : this.#mergedPage(sworm, query)
    return Effect.mapBoth(listed, {
      onFailure: (detail) => unavailable(sworm, detail),
      onSuccess: (entries) => this.#withSleepFlags(sworm, entries)
    })
  }

  /** Fills a page from both the registry and the store. */
  #mergedPage(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<RegisteredName>, string> {
    const limit = Math.min(query.limit ?? MAX_PAGE_SIZE, MAX_PAGE_SIZE)
    const read = this.#mergingReader(sworm, { ...query, limit }, "stored")
    return Effect.gen(function* () {
      const page: Array<RegisteredName> = []
      for (let { after } = query; page.length < limit;) {
        const { last, listed } = yield* read(after)
        page.push(...listed)
        if (last === undefined) break
        after = last
      }
      return page.slice(0, limit)
    })
  }

  /** Streams all names after `query.after`. A name that exists throughout the listing appears exactly once. */
  all(
    sworm: string,
    { after, group, prefix }: StoredQuery = {},
    scope: ListedNames = "stored"
  ): Stream.Stream<DurableEntry, Unavailable> {
    const read: ReadPart = this.#core.parts.authority !== undefined || scope === "registered"
      ? this.#mergingReader(sworm, { group, prefix }, scope)
      : (after) =>
        Effect.map(
          this.#pageFromStore(sworm, { after, group, prefix }),
          (listed) => ({ listed, last: listed.at(-1)?.name })
        )
    return Stream.paginate(after, (after) =>
      Effect.mapBoth(Effect.suspend(() => read(after)), {
        onFailure: (detail) => unavailable(sworm, detail),
        onSuccess: ({ last, listed }) => [this.#withSleepFlags(sworm, listed), Option.fromUndefinedOr(last)] as const
      }))
  }

  /**
   * Returns the members of a group from the registry, and for a durable sworm also from the store. For a running
   * process, the registry's groups are newer. The registry is read before and after the store, since members may fall
   * asleep or wake in between.
   */
  members(sworm: string, group: string, isDurable: boolean): Effect.Effect<GroupMembers> {
    return Effect.suspend(() => {
      const names = new Set<string>()
      const addClaimed = (): void => {
        for (const name of this.#core.parts.directory.claimedIn(sworm, group)) names.add(name)
      }
      addClaimed()
      if (!isDurable) return Effect.succeed({ names, whyIncomplete: this.whyIncomplete(sworm, "registered") })
      const problem = Effect.match(this.#addStoredMembers(sworm, group, names), {
        onFailure: (why) => why,
        onSuccess: () => undefined
      })
      return Effect.map(problem, (whyIncomplete) => {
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
        const problem = this.whyIncomplete(sworm, "registered")
        return problem === undefined ? this.#pageFromStore(sworm, { after, group }) : Effect.fail(problem)
      })
      while (true) {
        const untilMs = nowMs() + RETRY_FOR_MS
        const page = yield* Effect.retry(read, { schedule: RETRY_SCHEDULE, while: () => nowMs() < untilMs })
        if (page.length === 0) return
        for (const { name } of page) if (this.#newerGroups(sworm, name)?.includes(group) !== false) names.add(name)
        after = page.at(-1)!.name
      }
    })
  }

  /**
   * Returns the groups of a process from the registry, if the registry is more current than the store. On gossip,
   * a claim without a running instance doesn't count, since that claim may be older than the stored record.
   */
  #newerGroups(sworm: string, name: string): ReadonlyArray<string> | undefined {
    const { authority, directory } = this.#core.parts
    return (authority === undefined ? directory.entry(sworm, name) : directory.firstClaim(sworm, name))?.groups
  }

  #withSleepFlags(sworm: string, entries: ReadonlyArray<RegisteredName>): ReadonlyArray<DurableEntry> {
    const { directory } = this.#core.parts
    return entries.map((entry) => ({ ...entry, isAsleep: directory.find(sworm, entry.name) === undefined }))
  }

  // ---- the registry

  /**
   * Returns a function that reads one listing part by part, and merges the names in the registry with those in the name
   * store.
   */
  #mergingReader(sworm: string, query: StoredQuery, scope: ListedNames): ReadPart {
    const { parts: { directory }, initialSync } = this.#core
    const { group, limit = MAX_PAGE_SIZE } = query
    const claimedEntry = (name: string): RegisteredName | "adopted" | undefined => {
      const claim = directory.registeredClaim(sworm, name)
      if (claim === undefined) return undefined
      return claim.mode === "adopted" && scope === "stored" ? "adopted" : toListedEntry(name, claim, claim.groups)
    }
    return Effect.fnUntraced(function* (this: NameLister, after: string | undefined) {
      yield* initialSync.untilSyncedOrTimeout
      // The yield prevents a long list from delaying the renewal of this node's lease.
      if (after !== query.after) yield* Effect.yieldNow
      let names: ReadonlyArray<string> | undefined
      while ((names = directory.sortedNames.page(sworm, { ...query, after, limit })) === undefined) {
        yield* Effect.yieldNow
      }
      const problem = this.whyIncomplete(sworm, scope)
      if (problem !== undefined) return yield* Effect.fail(problem)
      const entriesByName = new Map(names.map((name) => [name, claimedEntry(name)]))
      const mayBeAsleep = scope === "stored" || this.#durable.storesNamesOf(sworm) ||
        this.#durable.storeHostsOf(sworm).length > 0
      const stored = mayBeAsleep ? yield* this.#pageFromStore(sworm, { ...query, after }) : []
      for (const entry of stored) entriesByName.set(entry.name, entry)
      // This part of the listing ends at the last name from the registry or the last name from the store, whichever
      // sorts first, since that source may have more names after it.
      const [last] = [names.at(-1), stored.at(-1)?.name].filter((name) => name !== undefined).sort(compareUtf8)
      const listed = [...entriesByName.keys()].filter((name) => compareUtf8(name, last!) <= 0).sort(compareUtf8)
        .flatMap((name) => {
          const entry = claimedEntry(name) ?? entriesByName.get(name)
          return typeof entry === "object" && (group === undefined || entry.groups.includes(group)) ? [entry] : []
        })
      return { listed, last }
    }).bind(this)
  }

  /** Returns the reason why this node can't know all names of a sworm, or `undefined` if it can. */
  whyIncomplete(sworm: string, scope: ListedNames): string | undefined {
    const { hosts, parts: { authority, directory }, initialSync } = this.#core
    if (authority !== undefined && (!initialSync.hasSynced || !authority.holds())) {
      return `this node has no lease in ${authority.store}`
    }
    if (!initialSync.hasSynced) return "this node has not caught up with its cluster"
    if (scope === "registered") return this.#waker.lacksHost(sworm) ? noStoreHost(sworm) : undefined
    const isUnknown = hosts.of(sworm).length === 0 && !directory.sworms().includes(sworm)
    return isUnknown ? noStoreHost(sworm) : undefined
  }

  // ---- the store

  /**
   * Reads the next names from the store. The page is empty at the end of the list, or if the registry has all names.
   */
  #pageFromStore(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<RegisteredName>, string> {
    if (this.#durable.storesNamesOf(sworm)) return this.#readOwnStore(sworm, query)
    const { authority, directory } = this.#core.parts
    const hosts = this.#core.hosts.of(sworm)
    const storeHosts = this.#durable.storeHostsOf(sworm)
    if (storeHosts.length > 0) {
      return this.#storeHosts.ask(storeHosts, Method.stored, { ...query, sworm, limit: query.limit ?? MAX_PAGE_SIZE })
    }
    if (authority !== undefined) {
      // Hosts that have left no longer announce their store, so sleeping processes may exist without any host.
      const mayBeAsleep = hosts.length === 0
      return mayBeAsleep ? Effect.fail(noStoreHost(sworm)) : Effect.succeed([])
    }
    return Effect.fail(hosts.length === 0 || directory.isStored(sworm) ? noStoreHost(sworm) : NOT_DURABLE_REASON)
  }

  #readOwnStore(sworm: string, query: StoredQuery): Effect.Effect<ReadonlyArray<RegisteredName>, string> {
    if (!this.#durable.storesNamesOf(sworm)) return Effect.fail("it is not hosted here any more")
    const { access } = this.#durable
    const limit = Math.min(query.limit ?? MAX_PAGE_SIZE, MAX_PAGE_SIZE)
    return Effect.gen({ self: this }, function* () {
      const records = yield* access.use("list names", (store) => store.list(sworm, { ...query, limit }))
      const listed = yield* this.#registeredAmong(sworm, records)
      // An empty page would mean the end of the list, so the next page is read instead.
      return listed.length === 0 && records.length > 0
        ? yield* this.#readOwnStore(sworm, { ...query, after: records.at(-1)!.name })
        : listed
    })
  }

  /** Omits the records of deleted processes, and of those whose first `init` has not succeeded yet. */
  #registeredAmong(
    sworm: string,
    records: ReadonlyArray<StoredName>
  ): Effect.Effect<ReadonlyArray<RegisteredName>, string> {
    const listed = new Map<string, RegisteredName>()
    const unconfirmed: Array<string> = []
    for (const stored of records) {
      const decoded = this.#durable.access.decode(stored)
      const record = decoded === "undecodable" ? undefined : decoded
      // A store lists the record of a deleted process while that record shows an unfinished erasure of the row.
      if (record !== undefined && (record.claim === undefined || this.#isDeleted(sworm, stored.name, record.claim))) {
        continue
      }
      listed.set(stored.name, toListedEntry(stored.name, record?.claim, stored.groups))
      if (record !== undefined && this.#lookups.mayBeRegistering(sworm, stored.name, record)) {
        unconfirmed.push(stored.name)
      }
    }
    const confirm = (name: string): Effect.Effect<unknown, string> =>
      this.#lookups.find(sworm, name).pipe(
        Effect.map((found) => {
          if (found?.name !== name) listed.delete(name)
        }),
        Effect.timeoutOption(CONFIRMATION_TIMEOUT_MS)
      )
    return Effect.map(Effect.forEach(unconfirmed, confirm, { concurrency: "unbounded" }), () => [...listed.values()])
  }

  /**
   * Whether the registry shows that the process with this stored claim has been deleted. The store is about to get
   * that deletion, or has lost it.
   */
  #isDeleted(sworm: string, name: string, claim: Claim): boolean {
    return haveRegistrationsEnded(claim.registrations, this.#core.parts.directory.view(sworm, name).deletedIds)
  }
}

const NOT_DURABLE_REASON = "its hosts keep it in memory. Declare it with durable: true, or use list"

const noStoreHost = (sworm: string): string => `no node that keeps the names of "${sworm}" is there`

const unavailable = (sworm: string, detail: string): Unavailable =>
  new Unavailable({ operation: `list the stored names of "${sworm}"`, detail })

const toListedEntry = (name: string, claim: Claim | undefined, groups: ReadonlyArray<string>): RegisteredName => ({
  name,
  type: claim?.spec?.type,
  metadata: claim?.metadata,
  groups,
  names: [name, ...extrasOf(claim ?? {}).aliases]
})
