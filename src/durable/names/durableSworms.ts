/** Implements the operations that the services offer for sworms with durable names. */
import { Effect, Stream } from "effect"
import type { Core } from "../../node/core.ts"
import { bootOf, compareText } from "../../protocol/rules/ids.ts"
import { swormKey } from "../../protocol/wire/wire.ts"
import { CronJobs } from "./cronJobs.ts"
import { DueNames } from "./dueNames.ts"
import type { DurableNames } from "./durableNames.ts"
import { NameLister } from "./nameLister.ts"
import { auditSworm } from "./ownershipAudit.ts"
import { StoreHosts } from "./storeHosts.ts"
import { WakeLimiter } from "./wakeLimiter.ts"
import type { Waker } from "./waker.ts"
import type * as Registry from "../../Registry.ts"

/** Moves the processes of a sworm to other nodes. */
type MoveProcessesToOtherNodes = (sworm: string) => Effect.Effect<unknown>

/** Hosts the sworms with durable names on this node, and lists and wakes their processes for the services. */
export class DurableSworms implements Registry.StoredNames {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waker: Waker
  readonly #moveAway: MoveProcessesToOtherNodes
  readonly #wakeLimiter: WakeLimiter
  readonly due: DueNames
  readonly #cronJobs: CronJobs
  readonly listing: NameLister
  readonly storeHosts: StoreHosts

  constructor(core: Core, durable: DurableNames, waker: Waker, moveAway: MoveProcessesToOtherNodes) {
    this.#core = core
    this.#moveAway = moveAway
    this.#durable = durable
    this.#waker = waker
    this.#wakeLimiter = new WakeLimiter(core, waker)
    this.due = new DueNames(core, durable, waker, this.#wakeLimiter)
    this.#cronJobs = new CronJobs(core, durable, this.#wakeLimiter)
    this.storeHosts = new StoreHosts(core)
    this.listing = new NameLister(core, durable, waker, this.storeHosts)
  }

  clusterChanged(): void {
    this.#compareStores()
    this.#cronJobs.clusterChanged()
  }

  /**
   * Stops hosting a sworm if another host has its names in a different store, since each store would know only some of
   * the names. The node that started first continues.
   */
  #compareStores(): void {
    const { directory, fork, node, sections } = this.#core.parts
    for (const sworm of this.#durable.sworms) {
      const ownStoreId = this.#durable.access.id
      const olderHost = this.#core.hosts.of(sworm).find(({ id, section }) => {
        const store = directory.storeOf(sworm, section)
        const startOrder = bootOf(section) - bootOf(node.section) || compareText(id, node.id)
        return store !== undefined && store !== ownStoreId && startOrder < 0
      })
      if (olderHost === undefined) continue
      const text =
        `This node runs no process of "${sworm}": it keeps the names in another store than "${olderHost.id}". ` +
        "Give all nodes that host a sworm the same store, and start this one again"
      this.#core.reports.warn(text, `store of ${sworm}`)
      // `unhost` comes first, because on a strict backend `sections.write` calls this method again synchronously.
      this.unhost(sworm)
      sections.write(swormKey(sworm), undefined)
      fork(this.#moveAway(sworm))
    }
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
