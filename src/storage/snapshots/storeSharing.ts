/**
 * Finds out whether all hosts of a sworm commit to one snapshot store. Each node draws a ticket from its store and announces it
 * (`storeLog.ts`), and the others look for that ticket in theirs. A node whose ticket the store has lost, as in a failover,
 * draws another.
 *
 * Only then is an `"eachCall"` process *cached*: its row has all that it has acknowledged, so it takes the row instead of merging
 * states, and needs no replicas.
 */
import { Deferred, Effect, Schedule, Semaphore } from "effect"
import type { HostedType } from "../../model/hosted/hosted.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { ROW_STORE_KEY } from "../../protocol/wire/entries.ts"
import type { RowStore } from "./rowStore.ts"
import { collectionsOf } from "../../model/hosted/collections.ts"
import * as Tickets from "./storeLog.ts"
import { isPending } from "../../protocol/rules/collections.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import type { Unstored } from "./storeRequests.ts"

const RETRY_MS = 1000
/** Announced while the store is away. It counts as valid, or a start during an outage would weaken the guarantees on all nodes. */
const PENDING = ""

export class StoreSharing {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  #log: Tickets.StoreLog | undefined
  /** The number of the newest ticket that was announced before the log was last read. */
  #expected = 0
  /** The number of reads of the log that run or wait. */
  #reads = 0
  readonly #oneRead = Semaphore.makeUnsafe(1)
  /** Completes with the first attempt to draw a ticket. */
  #attempted: Deferred.Deferred<void> | undefined
  /** The tickets of hosts with another store, by sworm. This store may lack their changes, also after they have left. */
  readonly #divided = new Map<string, Map<SectionId, string>>()
  /** Lists of hosts that are known to share the store. */
  #sharing = new WeakSet<object>()

  constructor(core: Core, rows: RowStore | undefined) {
    this.#core = core
    this.#rows = rows?.isFenced === true ? rows : undefined
  }

  /** Announces a ticket; while the store is away, that goes on in the background. */
  readonly announce: Effect.Effect<void> = Effect.suspend(() => {
    if (this.#rows === undefined) return Effect.void
    if (this.#attempted !== undefined) return Deferred.await(this.#attempted)
    const attempted = this.#attempted = Deferred.makeUnsafe<void>()
    const { fork, sections } = this.#core.parts
    const attempt = this.#draw()
    const first = attempt.pipe(
      Effect.tapError(() => Effect.sync(() => sections.write(ROW_STORE_KEY, PENDING))),
      Effect.ensuring(Deferred.succeed(attempted, undefined))
    )
    fork(Effect.catch(first, () => Effect.eventually(Effect.delay(attempt, RETRY_MS))))
    return Deferred.await(attempted)
  })

  #draw(): Effect.Effect<void, Unstored> {
    const { sections } = this.#core.parts
    return Effect.map(Tickets.drawTicket(this.#rows!, this.#rows!.newId() + Tickets.TICKET_MARK), (log) => {
      this.#log = log
      sections.write(ROW_STORE_KEY, Tickets.formatStoreLog({ ...log, tickets: log.tickets.slice(0, 1) }))
    })
  }

  /** Compares the stores of new hosts. */
  look(): void {
    for (const { id } of this.#core.parts.processes.sworms()) this.isShared(id)
  }

  /** `held`: the claims of a name, whose nodes count although they may be dead. Earlier releases announce no ticket. */
  isShared(sworm: string, held: ReadonlyArray<Held> = []): boolean {
    return !this.isDivided(sworm) && this.#isSharedNow(sworm, held)
  }

  /** Whether a host is known to have had another store. While tickets are missing, a sworm is neither shared nor divided. */
  isDivided(sworm: string): boolean {
    const others = this.#divided.get(sworm)
    if (others === undefined) return false
    for (const [section, text] of others) {
      const { id, tickets: [ticket] } = Tickets.parseStoreLog(text)
      // A dead node can't replace a ticket that the store has lost. Its own names are still compared by their claims.
      const isLost = id === this.#log!.id && this.#core.parts.members.isGone(section)
      if (isLost || this.#log!.tickets.includes(ticket!)) others.delete(section)
      else this.#noteOther(others, section)
    }
    return others.size > 0
  }

  /** Reads the log again for each ticket of such a host, since the store may only have lost writes. */
  #noteOther(others: Map<SectionId, string>, section: SectionId): void {
    const text = this.#ticketOf(section)
    if (typeof text !== "string" || others.get(section) === text) return
    others.set(section, text)
    this.readLog()
  }

  #isSharedNow(sworm: string, held: ReadonlyArray<Held>): boolean {
    if (this.#log === undefined) return false
    const hosts = this.#core.hosts.of(sworm)
    if (!this.#sharing.has(hosts) && !this.#areSharing(sworm, hosts)) return false
    if (!this.#sharing.has(hosts) && hosts.every(({ section }) => this.#ticketOf(section) !== PENDING)) {
      this.#sharing.add(hosts)
    }
    return held.length === 0 || this.#areSharing(sworm, held)
  }

  #ticketOf(section: SectionId): unknown {
    return this.#core.parts.sections.replica.get(section, ROW_STORE_KEY)
  }

  #areSharing(sworm: string, all: ReadonlyArray<{ readonly section: SectionId }>): boolean {
    const log = this.#log!
    const nodes = all.filter(({ section }) => this.#ticketOf(section) !== PENDING)
    const announced = nodes.flatMap(({ section }) => {
      const text = this.#ticketOf(section)
      return typeof text === "string" ? { section, ...Tickets.parseStoreLog(text) } : []
    })
    const others = announced.filter((one) =>
      Tickets.contradicts(log, one) || (log.count < one.count && one.count <= this.#expected)
    )
    const newest = Math.max(...announced.map(({ count, id }) => id === log.id ? count : 0))
    if (newest > Math.max(log.count, this.#expected) && this.#reads === 0) this.readLog(newest)
    for (const other of others) {
      this.#noteOther(getOrInsert(this.#divided, sworm, () => new Map()), other.section)
      const text =
        `"${nodeOf(other.section)}" has another snapshot store than this node, so the states of "${sworm}" rely on ` +
        "replicas, and may go back when all nodes restart. Give all nodes the same store"
      this.#core.reports.warn(text, `snapshot store of ${sworm}`)
    }
    return others.length === 0 && announced.length === nodes.length
  }

  /** A new ticket counts as valid during this read, so that a node that joins doesn't hold up writes. */
  readLog(expected = 0): void {
    if (this.#log === undefined) return
    this.#reads++
    const attempt = Effect.flatMap(Tickets.readStoreLog(this.#rows!), (log) => {
      if (log?.id !== this.#log!.id) return Effect.void
      // the numbers of lost tickets are drawn again
      if (log.count < this.#log!.count) this.#expected = 0
      const own = Tickets.parseStoreLog(String(this.#ticketOf(this.#core.parts.node.section)))
      if (log.count < own.count || Tickets.contradicts(log, own)) return this.#draw()
      this.#log = log
      return Effect.void
    })
    const read = this.#oneRead.withPermit(Effect.retry(attempt, Schedule.spaced(RETRY_MS)))
    this.#core.parts.fork(Effect.map(Effect.orDie(read), () => {
      this.#expected = Math.max(this.#expected, expected)
      this.#reads--
      this.#sharing = new WeakSet()
      this.look()
    }))
  }

  /** Whether the processes of a type are cached once the store is shared. */
  canCache({ implementation, options }: HostedType): boolean {
    return this.#rows !== undefined && options.snapshot?.everyMs === 0 && implementation?.resolveConflict === undefined
  }

  /** No replica has the entries of collections, so their process relies on its row, whatever is known of the other hosts. */
  caches(sworm: string, type: HostedType, held: ReadonlyArray<Held> = []): boolean {
    return this.canCache(type) && (this.isShared(sworm, held) || collectionsOf(type.declared).size > 0)
  }

  /** Answers for which a process has no room are entries, too. A life has begun in the store that all hosts share. */
  isCached(process: LocalProcess): boolean {
    const { snapshots, sworm, type } = process
    if (snapshots === undefined || !this.canCache(type)) return false
    return this.caches(sworm, type) || (snapshots.row.collections?.size ?? 0) > 0 ||
      isPending(process.image.parts.lastWrite) ||
      snapshots.storage.hasLife(process)
  }

  /** Whether all present hosts could read the entries that a process writes. */
  takesEntries(process: LocalProcess): boolean {
    return this.isCached(process) && this.#isSharedNow(process.sworm, [])
  }
}
