/**
 * Finds out whether all hosts of a sworm commit to the same snapshot store. Each node writes a random _ticket_ to a log
 * in its store and announces it (`storeIdentity.ts`), and the other nodes look for that ticket in their own stores. If
 * the store loses a node's ticket, for example in a database failover, the node draws a new one.
 *
 * Only with a shared store is an `"eachCall"` process _store-backed_, which means that its stored row is the source of
 * truth. The row has every change that the process has acknowledged, so the process loads the row instead of merging
 * states, and needs no replicas.
 */
import { Deferred, Effect, Schedule, Semaphore } from "effect"
import { collectionsOf } from "../../model/hosted/declaredCollections.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { TICKET_MARK } from "../../protocol/rules/builds.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { ROW_STORE_KEY } from "../../protocol/wire/entries.ts"
import type { RowStore } from "./rowStore.ts"
import { isPending } from "../../protocol/rules/collections.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import * as Tickets from "./storeIdentity.ts"
import type { StoreRequestFailure } from "./storeRequests.ts"

const RETRY_MS = 1000
/**
 * What a node announces instead of its ticket while the store is unavailable. The placeholder counts as a valid ticket,
 * or a start during an outage would weaken the guarantees on all nodes.
 */
const PENDING_TICKET = ""

/**
 * Determines whether the hosts of a sworm share one snapshot store, by looking for each host's random ticket in this
 * node's store.
 */
export class StoreSharing {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  #log: Tickets.StoreIdentity | undefined
  /**
   * The number of the newest ticket that another node had announced before this node last read the store's list of
   * tickets.
   */
  #expectedTicketCount = 0
  /** The number of running or waiting reads of the store's list of tickets. */
  #pendingReadCount = 0
  readonly #readLock = Semaphore.makeUnsafe(1)
  /** Completes when this node's first attempt to write its ticket to the store has succeeded or failed. */
  #firstAttempt: Deferred.Deferred<void> | undefined
  /**
   * For each sworm, the announced tickets of the hosts that use another store. This node's store may lack the changes
   * of those hosts, even after they have left.
   */
  readonly #foreignTickets = new Map<string, Map<SectionId, string>>()
  /** Caches the lists of hosts that are known to share the store. */
  #sharingHostLists = new WeakSet<object>()

  constructor(core: Core, rows: RowStore | undefined) {
    this.#core = core
    this.#rows = rows?.isFenced === true ? rows : undefined
  }

  /**
   * Writes a random ticket to the snapshot store and announces it, so that other nodes can check that they use the same
   * store. If the store is unavailable, the attempts continue in the background.
   */
  readonly announce: Effect.Effect<void> = Effect.suspend(() => {
    if (this.#rows === undefined) return Effect.void
    if (this.#firstAttempt !== undefined) return Deferred.await(this.#firstAttempt)
    const firstAttempt = this.#firstAttempt = Deferred.makeUnsafe<void>()
    const { fork, sections } = this.#core.parts
    const attempt = this.#draw()
    const firstDraw = attempt.pipe(
      Effect.tapError(() => Effect.sync(() => sections.write(ROW_STORE_KEY, PENDING_TICKET))),
      Effect.ensuring(Deferred.succeed(firstAttempt, undefined))
    )
    fork(Effect.catch(firstDraw, () => Effect.eventually(Effect.delay(attempt, RETRY_MS))))
    return Deferred.await(firstAttempt)
  })

  #draw(): Effect.Effect<void, StoreRequestFailure> {
    const { sections } = this.#core.parts
    return Effect.map(Tickets.drawTicket(this.#rows!, this.#rows!.newId() + TICKET_MARK), (log) => {
      this.#log = log
      sections.write(ROW_STORE_KEY, Tickets.formatStoreLog({ ...log, tickets: log.tickets.slice(0, 1) }))
    })
  }

  /** Checks whether new hosts use the same store as this node. */
  look(): void {
    for (const { id } of this.#core.parts.processes.sworms()) this.isShared(id)
  }

  /**
   * Whether all hosts of a sworm use this node's snapshot store. The nodes of the claims in `held` must do so, too,
   * even if they are dead. A node that hasn't said which store it uses doesn't count as sharing.
   */
  isShared(sworm: string, held: ReadonlyArray<Held> = []): boolean {
    return !this.doHostsUseDifferentStores(sworm) && this.#isSharedNow(sworm, held)
  }

  /**
   * Whether a host of the sworm is known to have used another snapshot store. While some host hasn't said which store
   * it uses, both this method and `isShared` return `false`.
   */
  doHostsUseDifferentStores(sworm: string): boolean {
    const foreignHosts = this.#foreignTickets.get(sworm)
    if (foreignHosts === undefined) return false
    for (const [section, text] of foreignHosts) {
      const { id, tickets: [ticket] } = Tickets.parseStoreLog(text)
      // A dead node whose ticket has this store's id no longer counts as using another store: the store may have lost
      // the ticket, and a dead node can't write a new one. `isShared` still checks that node for the names in its
      // claims.
      const isLost = id === this.#log!.id && this.#core.parts.members.isGone(section)
      if (isLost || this.#log!.tickets.includes(ticket!)) foreignHosts.delete(section)
      else this.#recordForeignTicket(foreignHosts, section)
    }
    return foreignHosts.size > 0
  }

  /**
   * Records the ticket of a host that seems to use another store. Each new ticket makes this node read the store's list
   * of tickets again, since this store may merely have lost writes.
   */
  #recordForeignTicket(foreignHosts: Map<SectionId, string>, section: SectionId): void {
    const text = this.#ticketOf(section)
    if (typeof text !== "string" || foreignHosts.get(section) === text) return
    foreignHosts.set(section, text)
    this.readLog()
  }

  #isSharedNow(sworm: string, held: ReadonlyArray<Held>): boolean {
    if (this.#log === undefined) return false
    const hosts = this.#core.hosts.of(sworm)
    if (!this.#sharingHostLists.has(hosts) && !this.#doHostsShareStore(sworm, hosts)) return false
    if (
      !this.#sharingHostLists.has(hosts) && hosts.every(({ section }) => this.#ticketOf(section) !== PENDING_TICKET)
    ) {
      this.#sharingHostLists.add(hosts)
    }
    return held.length === 0 || this.#doHostsShareStore(sworm, held)
  }

  #ticketOf(section: SectionId): unknown {
    return this.#core.parts.sections.replica.get(section, ROW_STORE_KEY)
  }

  #doHostsShareStore(sworm: string, candidates: ReadonlyArray<{ readonly section: SectionId }>): boolean {
    const log = this.#log!
    const nodes = candidates.filter(({ section }) => this.#ticketOf(section) !== PENDING_TICKET)
    const announcements = nodes.flatMap(({ section }) => {
      const text = this.#ticketOf(section)
      return typeof text === "string" ? { section, ...Tickets.parseStoreLog(text) } : []
    })
    const foreignHosts = announcements.filter((announcement) =>
      Tickets.contradicts(log, announcement) ||
      (log.count < announcement.count && announcement.count <= this.#expectedTicketCount)
    )
    const newestCount = Math.max(...announcements.map(({ count, id }) => id === log.id ? count : 0))
    if (newestCount > Math.max(log.count, this.#expectedTicketCount) && this.#pendingReadCount === 0) {
      this.readLog(newestCount)
    }
    for (const foreignHost of foreignHosts) {
      this.#recordForeignTicket(getOrInsert(this.#foreignTickets, sworm, () => new Map()), foreignHost.section)
      const text =
        `"${
          nodeOf(foreignHost.section)
        }" has another snapshot store than this node, so the states of "${sworm}" rely on ` +
        "replicas, and may go back when all nodes restart. Give all nodes the same store"
      this.#core.reports.warn(text, `snapshot store of ${sworm}`)
    }
    return foreignHosts.length === 0 && announcements.length === nodes.length
  }

  /**
   * Reads the store's list of tickets again. A joining node's new ticket counts as valid during the read, so that the
   * join doesn't delay writes.
   */
  readLog(expectedCount = 0): void {
    if (this.#log === undefined) return
    this.#pendingReadCount++
    const attempt = Effect.flatMap(Tickets.readStoreIdentity(this.#rows!), (log) => {
      if (log?.id !== this.#log!.id) return Effect.void
      // If the store has lost tickets, no particular number is expected any more, because their numbers will be used
      // again.
      if (log.count < this.#log!.count) this.#expectedTicketCount = 0
      const ownTicket = Tickets.parseStoreLog(String(this.#ticketOf(this.#core.parts.node.section)))
      if (log.count < ownTicket.count || Tickets.contradicts(log, ownTicket)) return this.#draw()
      this.#log = log
      return Effect.void
    })
    const read = this.#readLock.withPermit(Effect.retry(attempt, Schedule.spaced(RETRY_MS)))
    this.#core.parts.fork(Effect.map(Effect.orDie(read), () => {
      this.#expectedTicketCount = Math.max(this.#expectedTicketCount, expectedCount)
      this.#pendingReadCount--
      this.#sharingHostLists = new WeakSet()
      this.look()
    }))
  }

  /** Whether processes of this type are store-backed, provided that all hosts share the store. */
  canBeStoreBacked({ implementation, options }: HostedType): boolean {
    return this.#rows !== undefined && options.snapshot?.everyMs === 0 && implementation?.resolveConflict === undefined
  }

  /**
   * Whether processes of this type are store-backed. That always holds for a type with collections, whatever is known
   * about the other hosts, because replicas don't have the entries of collections.
   */
  isTypeStoreBacked(sworm: string, type: HostedType, held: ReadonlyArray<Held> = []): boolean {
    return this.canBeStoreBacked(type) && (this.isShared(sworm, held) || collectionsOf(type.declared).size > 0)
  }

  /**
   * Whether this process is store-backed, so that its state in memory is only a cache. Apart from the cases of
   * `isTypeStoreBacked`, that holds if the process has collection entries, which include responses that overflow its
   * state. It also holds if the process is transactional, which requires a store that all hosts share.
   */
  isStoreBacked(process: LocalProcess): boolean {
    const { snapshots, sworm, type } = process
    if (snapshots === undefined || !this.canBeStoreBacked(type)) return false
    return this.isTypeStoreBacked(sworm, type) || (snapshots.row.collections?.size ?? 0) > 0 ||
      isPending(process.image.parts.lastWrite) ||
      snapshots.storage.isTransactional(process)
  }

  /** Whether all present hosts could read the collection entries that this process writes. */
  canStoreEntries(process: LocalProcess): boolean {
    return this.isStoreBacked(process) && this.#isSharedNow(process.sworm, [])
  }
}
