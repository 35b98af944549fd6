/** Implements the operations that the services offer for sworms with durable names. */
import { Effect, Stream } from "effect"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { bootOf, compareText, type SectionId } from "../../protocol/rules/ids.ts"
import { swormKey } from "../../protocol/wire/wire.ts"
import type { RowStore } from "../store/rowStore.ts"
import { CronJobs } from "./cronJobs.ts"
import { DueNames } from "./dueNames.ts"
import type { DurableNames } from "./durableNames.ts"
import { NameLister } from "./nameLister.ts"
import type { NameLookups } from "./nameLookups.ts"
import { OrphanedNames } from "./orphanedNames.ts"
import { auditSworm } from "./ownershipAudit.ts"
import { StoreHosts } from "./storeHosts.ts"
import { StoreProbes } from "./storeProbes.ts"
import { WakeLimiter } from "./wakeLimiter.ts"
import type { Waker } from "./waker.ts"
import type * as Registry from "../../Registry.ts"

/** Moves the processes of a sworm to other nodes. */
type MoveProcessesToOtherNodes = (sworm: string) => Effect.Effect<unknown>

type Started = Pick<Host, "id" | "section">

const byStart = (a: Started, b: Started): number => bootOf(a.section) - bootOf(b.section) || compareText(a.id, b.id)

/** Hosts the sworms with durable names on this node, and lists and wakes their processes for the services. */
export class DurableSworms implements Registry.StoredNames {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waker: Waker
  readonly #moveAway: MoveProcessesToOtherNodes
  readonly #wakeLimiter: WakeLimiter
  readonly due: DueNames
  readonly #cronJobs: CronJobs
  readonly #orphans: OrphanedNames
  readonly #probes: StoreProbes | undefined
  readonly listing: NameLister
  readonly storeHosts: StoreHosts

  constructor(
    core: Core,
    durable: DurableNames,
    waker: Waker,
    lookups: NameLookups,
    rows: RowStore | undefined,
    moveAway: MoveProcessesToOtherNodes
  ) {
    this.#core = core
    this.#moveAway = moveAway
    this.#durable = durable
    this.#waker = waker
    this.#wakeLimiter = new WakeLimiter(core, waker)
    this.due = new DueNames(core, durable, waker, this.#wakeLimiter, rows)
    this.#probes = rows && new StoreProbes(core, rows, () => this.#compareStores())
    this.#cronJobs = new CronJobs(core, durable, this.#wakeLimiter)
    this.#orphans = new OrphanedNames(core, durable, rows, waker, this.#wakeLimiter)
    this.storeHosts = new StoreHosts(core)
    this.listing = new NameLister(core, durable, waker, this.storeHosts, lookups)
  }

  clusterChanged(): void {
    this.#compareStores()
    this.#cronJobs.clusterChanged()
    const { authority, sections } = this.#core.parts
    if (authority !== undefined && sections.synced) this.#orphans.clusterChanged(authority.term)
  }

  /**
   * Stops hosting a sworm if another host has a different store, or a copy of this node's store, since each store would
   * know only some of the names. The node that started first continues. Every host probes the oldest host, so all the
   * remaining hosts share that host's store.
   */
  #compareStores(): void {
    const { directory, node } = this.#core.parts
    const oldestHosts = new Set<SectionId>()
    for (const sworm of this.#durable.sworms) {
      const storeOf = ({ section }: Host): string | undefined => directory.storeOf(sworm, section)
      const olderHosts = this.#core.hosts.of(sworm)
        .filter((host) => storeOf(host) !== undefined && byStart(host, node) < 0)
        .sort(byStart)
      const [oldest] = olderHosts
      if (oldest === undefined) continue
      const foreign = olderHosts.find((host) => storeOf(host) !== this.#durable.access.id)
      if (foreign !== undefined) this.#stopHosting(sworm, `it keeps the names in another store than "${foreign.id}"`)
      else if (this.#probes!.hasCopy(oldest.section)) {
        this.#stopHosting(
          sworm,
          `"${oldest.id}" doesn't see what it stores, so one of them uses a copy of the database`
        )
      } else oldestHosts.add(oldest.section)
    }
    this.#probes?.compareWith(oldestHosts)
  }

  #stopHosting(sworm: string, reason: string): void {
    const { fork, sections } = this.#core.parts
    const text = `This node runs no process of "${sworm}": ${reason}. ` +
      "Give all nodes that host a sworm the same store, and start this one again"
    this.#core.reports.warn(text, `store of ${sworm}`)
    // `unhost` comes first, because on a strict backend `sections.write` calls `#compareStores` again synchronously.
    this.unhost(sworm)
    sections.write(swormKey(sworm), undefined)
    fork(this.#moveAway(sworm))
  }

  /** Starts storing the names of a durable sworm, before this node hosts the sworm. */
  host(sworm: string): void {
    const { authority, fork } = this.#core.parts
    this.#durable.host(sworm)
    fork(this.due.watch(sworm))
    if (authority === undefined) fork(auditSworm(this.#core, this.#durable, sworm))
  }

  unhost(sworm: string): void {
    this.#durable.unhost(sworm)
  }

  readonly declare = (sworm: string): Effect.Effect<void> => Effect.sync(() => this.#waker.declare(sworm))

  readonly found = (sworm: string, name: string): void => this.#cronJobs.found(sworm, name)

  readonly page: Registry.StoredNames["page"] = (sworm, query) => Effect.suspend(() => this.listing.page(sworm, query))

  readonly all: Registry.StoredNames["all"] = (sworm, query) => Stream.suspend(() => this.listing.all(sworm, query))

  readonly members: Registry.StoredNames["members"] = (...args) => this.listing.members(...args)

  readonly skipped: Registry.StoredNames["skipped"] = (sworm, names, message, detail) => {
    const { reports } = this.#core
    for (const name of names) reports.castDropped(sworm, name, { message, count: 1, detail })
    reports.warn(detail, `publish to ${sworm}`)
  }

  readonly isWoken = (sworm: string, name: string): boolean => this.#core.parts.directory.isClaimed(sworm, name)

  readonly hasQueuedCasts = (sworm: string, name: string): boolean =>
    this.#core.parts.dispatch.castQueues.statusOf(sworm, name) !== undefined

  readonly wakeEach: Registry.StoredNames["wakeEach"] = (...args) => this.#wakeLimiter.each(...args)
}
