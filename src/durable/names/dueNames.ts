/**
 * Wakes sleeping processes when a timer is due, or when their lease may have expired. One host of the sworm, its
 * _scanner_, does that for all names. The scanner may be cut off from other hosts, or have a slow clock, so every other
 * host also wakes the overdue names for which it is the waker (`Waker.wakingHostOfName`) or the home. The two differ
 * if the sworm has a placement of its own, and a home that can run a process must not depend on another host.
 *
 * A cursor goes through the records of the store in the order of their due times, as fast as `wakeLimiter.ts`
 * admits their names. A name is done once the registry has it: from then on its home starts the process, and retries if
 * that fails. Until then the name is pending, and is retried independently of the cursor.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { describeTimerAhead, MAX_SKEW_MS } from "../../process/timers/cron.ts"
import {
  DELETION_RETENTION_MS,
  type DurableName,
  RESUME_DUE_MS,
  RESUME_RESCAN_INTERVAL_MS
} from "../../protocol/rules/durableNames.ts"
import type { WakeOutcome } from "../../Registry.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import { finishErasure } from "../migrations/finishErasure.ts"
import { erase } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { DurableNames } from "./durableNames.ts"
import { HostClocks } from "./hostClocks.ts"
import type { WakeLimiter } from "./wakeLimiter.ts"
import type { Waker } from "./waker.ts"

export const SCAN_INTERVAL_MS = 1000
/**
 * One host of a sworm, its scanner, normally wakes all due processes. The other hosts search at this interval, and wake
 * only the processes that have been due for this long.
 */
export const BACKSTOP_MS = 5000
/** The longest time between two searches of a store that only this node uses. */
const MAX_IDLE_MS = 24 * 60 * 60 * 1000
const PAGE_SIZE = 500
/**
 * Each search for due names overlaps the previous search by this much, because a record reaches the store a moment
 * after its due time was computed.
 */
const OVERLAP_MS = 10_000
/**
 * How often the search for due names starts over from the earliest record. The write of a record may have been delayed
 * past its due time, and the writing node may be gone.
 */
const RESCAN_INTERVAL_MS = 60_000
/**
 * The maximum number of due names that wait for a wake or its retry. The search returns later to the names that didn't
 * fit.
 */
const MAX_PENDING = 10_000
/**
 * The maximum number of woken processes that wait for their start while this node's memory is full. Each of them takes
 * memory on every node, so further due processes stay in the store.
 */
export const MAX_UNSTARTED = 256
/**
 * The pause before a failed wake is retried, as a fraction of the time for which waking that process has been failing.
 */
const PAUSE_FRACTION = 0.1
const PAUSE_MAX_MS = 60_000
/** A due process that can't be woken for this long is reported as needing an operator. */
const OVERDUE_MS = 60_000
/** How often the records of long-deleted processes are removed. */
const PURGE_INTERVAL_MS = 60 * 60 * 1000

/**
 * The number of records with future due times that one search checks for timers that a wrong clock has set. After the
 * last record, the check pauses for `FUTURE_CHECK_INTERVAL_MS`.
 */
const FUTURE_PAGE_SIZE = 100
const FUTURE_CHECK_INTERVAL_MS = 24 * 60 * 60 * 1000

interface Cursor {
  readonly dueMs: number
  readonly name: string
}

/**
 * The cursor before all records, so that a node's first search finds the names that came due while no node was running.
 */
const INITIAL_CURSOR: Cursor = { dueMs: -1, name: "" }
/** The cursor after the records of the processes that only resume their `run`. */
export const AFTER_RESUMING: Cursor = { dueMs: RESUME_DUE_MS + 1, name: "" }

interface PendingName {
  readonly sinceMs: number
  readonly isHome: boolean
  /** The time of the next attempt, or `Infinity` while an attempt is running. */
  retryAtMs: number
  /** Describes the last failure, once the name has failed for `OVERDUE_MS`. */
  failure?: string
}

/** The progress of this node with the due names of a sworm. */
interface DueSearch {
  /**
   * The ids of the hosts among which the due names are divided, or `undefined` if this node is the scanner, which wakes
   * all names. The cursor has skipped the other hosts' names, so the search restarts if this value changes.
   */
  readonly wakers: string | undefined
  /** When the last pass over the due records began. */
  lastScanMs: number
  cursor: Cursor
  readonly clocks: HostClocks
  readonly pending: Map<string, PendingName>
  /** The names that the search has woken while this node's memory was full, and whose processes may not run yet. */
  readonly unstarted: Set<string>
  /** The earliest due time of a name for which `pending` or `unstarted` had no room. */
  overflowMs: number
  /** When the cursor was last at `AFTER_RESUMING` or earlier, and when it was last at `INITIAL_CURSOR`. */
  rewoundMs: number
  fullyRewoundMs: number
  /**
   * The progress of the search for timers that a wrong clock has set too far in the future. The search stays at the
   * first such timer until that timer is corrected.
   */
  ahead?: { readonly after: Cursor | undefined; readonly resumeMs: number; readonly found?: string } | undefined
}

const rewindIfDue = (search: DueSearch, nowMs: number): void => {
  if (nowMs - search.rewoundMs < RESCAN_INTERVAL_MS) return
  search.rewoundMs = nowMs
  if (search.wakers === undefined && nowMs - search.fullyRewoundMs >= RESUME_RESCAN_INTERVAL_MS) {
    search.cursor = INITIAL_CURSOR
    search.fullyRewoundMs = nowMs
  } else if (search.cursor.dueMs > RESUME_DUE_MS) search.cursor = AFTER_RESUMING
}

/** Searches the store for sleeping processes that are due, and wakes them. */
export class DueNames {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waker: Waker
  readonly #wakeLimiter: WakeLimiter
  readonly #rows: RowStore | undefined
  readonly #searches = new Map<string, DueSearch>()
  #lastPurgeMs = -Infinity

  constructor(core: Core, durable: DurableNames, waker: Waker, wakeLimiter: WakeLimiter, rows: RowStore | undefined) {
    this.#rows = rows
    this.#core = core
    this.#durable = durable
    this.#waker = waker
    this.#wakeLimiter = wakeLimiter
  }

  /** Describes one due process of the sworm that repeatedly can't be woken, if there is such a process. */
  overdue(sworm: string): string | undefined {
    return [...this.#searches.get(sworm)?.pending.values() ?? []].find(({ failure }) => failure !== undefined)?.failure
  }

  /** Describes one timer of the sworm that waits because a clock was set back, if any does. */
  skippingTimer(sworm: string): string | undefined {
    return this.#searches.get(sworm)?.ahead?.found
  }

  /** Looks for due names as long as this node hosts the sworm. */
  watch(sworm: string): Effect.Effect<void> {
    // Failures need no logging here, because `StoreAccess` has already logged them.
    const repeatStep = (step: () => Effect.Effect<void, string>): Effect.Effect<void> =>
      repeatWhile(
        () => this.#durable.storesNamesOf(sworm),
        () => Effect.andThen(Effect.ignore(Effect.suspend(step)), () => this.#pause(sworm))
      )
    const steps = [() => this.#scanDueRecords(sworm), () => this.#retryPending(sworm)]
    return Effect.andThen(
      this.#core.initialSync.untilSyncedOrTimeout,
      Effect.forEach(steps, repeatStep, { concurrency: "unbounded", discard: true })
    )
  }

  /**
   * Waits until the next search for due names. If only this node uses the store, the wait lasts until a name is due, so
   * that a month on a test clock passes quickly.
   */
  #pause(sworm: string): Effect.Effect<void> {
    const search = this.#searches.get(sworm)
    const isIdle = search?.pending.size === 0 && search.unstarted.size === 0
    if (!this.#durable.isPrivate || !isIdle) return Effect.sleep(SCAN_INTERVAL_MS)
    const { wallMs } = this.#core.parts
    const query = { after: { dueMs: wallMs() - OVERLAP_MS, name: "" }, untilMs: Number.MAX_SAFE_INTEGER, limit: 1 }
    const due = Effect.flatMap(
      this.#durable.access.due(sworm, query),
      ([next]) => Effect.sleep(Math.max(0, Math.min(MAX_IDLE_MS, (next?.dueMs ?? Infinity) - wallMs())))
    )
    return Effect.delay(Effect.raceFirst(this.#durable.nextChange(), Effect.ignore(due)), SCAN_INTERVAL_MS)
  }

  #purgeDeletedRecords(wallMs: number): Effect.Effect<void, string> {
    const nowMs = this.#core.parts.nowMs()
    if (nowMs - this.#lastPurgeMs < PURGE_INTERVAL_MS) return Effect.void
    this.#lastPurgeMs = nowMs
    return this.#durable.access.use("forget ended names", (store) => store.forget(wallMs - DELETION_RETENTION_MS))
  }

  /**
   * Returns this node's search for the due names of a sworm. The search starts over when the node becomes responsible
   * for other names.
   */
  #searchOf(sworm: string): DueSearch | undefined {
    const { node, nowMs, sections } = this.#core.parts
    const hosts = this.#durable.storeHostsOf(sworm)
    if (!sections.synced || !hosts.some(({ id }) => id === node.id)) return void this.#searches.delete(sworm)
    const wakers = this.#durable.isScannerOfSworm(sworm) ? undefined : hosts.map(({ id }) => id).join(" ")
    const currentSearch = this.#searches.get(sworm)
    if (currentSearch !== undefined && currentSearch.wakers === wakers) return currentSearch
    const search: DueSearch = {
      wakers,
      lastScanMs: -Infinity,
      clocks: new HostClocks(this.#core, () => this.#durable.storeHostsOf(sworm)),
      cursor: INITIAL_CURSOR,
      pending: new Map(),
      unstarted: new Set(),
      overflowMs: Infinity,
      rewoundMs: nowMs(),
      fullyRewoundMs: nowMs()
    }
    this.#searches.set(sworm, search)
    return search
  }

  #scanDueRecords(sworm: string): Effect.Effect<void, string> {
    const search = this.#searchOf(sworm)
    if (search === undefined) return Effect.void
    const { node } = this.#core.parts
    const nowMs = this.#core.parts.nowMs()
    const isScanner = search.wakers === undefined
    if (!isScanner && nowMs - search.lastScanMs < BACKSTOP_MS) return Effect.void
    search.lastScanMs = nowMs
    if (!this.#core.parts.memory.isFull()) search.unstarted.clear()
    const untilMs = this.#core.parts.wallMs() - (isScanner ? 0 : BACKSTOP_MS)
    // If the cursor is in the future, the clock has been set back, so the search for timers that are too far ahead
    // starts over.
    if (search.cursor.dueMs > untilMs) search.ahead = undefined
    rewindIfDue(search, nowMs)
    return Effect.gen({ self: this }, function* () {
      for (let after = search.cursor, hasMore = true; hasMore;) {
        const query = { after, untilMs, limit: PAGE_SIZE }
        const dueRecords = yield* this.#durable.access.due(sworm, query)
        hasMore = dueRecords.length === PAGE_SIZE
        for (const stored of dueRecords) {
          const { dueMs = 0, name } = stored
          after = { dueMs, name }
          if (this.#core.parts.directory.isClaimed(sworm, name)) continue
          const record = this.#durable.access.decode(stored)
          const isHome = typeof record === "object" && this.#isHome(sworm, name, record)
          if (!isScanner && !isHome && this.#waker.wakingHostOfName(sworm, name)?.id !== node.id) continue
          if (typeof record === "object" && record.claim === undefined) {
            yield* Effect.ignore(finishErasure(record, {
              eraseRow: (deletion) => erase(this.#core, this.#rows!, stored, deletion),
              endRecord: ({ epoch, registrations }) => this.#durable.ended(sworm, name, registrations, epoch)
            }))
          } else if (this.#reserveMemory(sworm, search, name)) yield* this.#addPending(sworm, search, after, isHome)
          else {
            search.overflowMs = Math.min(search.overflowMs, dueMs)
            hasMore = false
            break
          }
        }
      }
      search.cursor = { dueMs: Math.min(untilMs - OVERLAP_MS, search.overflowMs), name: "" }
      search.overflowMs = Infinity
      if (!isScanner) return
      yield* this.#purgeDeletedRecords(untilMs)
      if (nowMs >= (search.ahead?.resumeMs ?? nowMs)) search.ahead = yield* this.#checkFutureTimers(sworm, search)
    })
  }

  /**
   * Returns whether a due process may be woken. A node whose memory is full keeps waking processes as long as they start,
   * because other nodes may have room for them.
   */
  #reserveMemory(sworm: string, { pending, unstarted }: DueSearch, name: string): boolean {
    const { directory, memory } = this.#core.parts
    if (pending.has(name) || !memory.isFull()) return true
    const isWaiting = (woken: string): boolean =>
      pending.has(woken) || (directory.isClaimed(sworm, woken) && directory.find(sworm, woken) === undefined)
    if (unstarted.size >= MAX_UNSTARTED) {
      for (const woken of unstarted) if (!isWaiting(woken)) unstarted.delete(woken)
    }
    if (unstarted.size >= MAX_UNSTARTED) return false
    unstarted.add(name)
    return true
  }

  #isHome(sworm: string, name: string, { claim }: DurableName): boolean {
    const { parts: { node, processes }, nodeSelector } = this.#core
    const [hosted, type] = [processes.hosted(sworm), claim?.spec?.type]
    return hosted !== undefined && type !== undefined && nodeSelector.home(hosted, name, type)?.id === node.id
  }

  #checkFutureTimers(sworm: string, { ahead }: DueSearch): Effect.Effect<DueSearch["ahead"], string> {
    const [{ parts: { directory, nowMs, wallMs }, reports }, { access }] = [this.#core, this.#durable]
    let after = ahead?.after ?? { dueMs: wallMs() + MAX_SKEW_MS, name: "" }
    return Effect.map(
      access.due(sworm, { after, untilMs: Number.MAX_SAFE_INTEGER, limit: FUTURE_PAGE_SIZE }),
      (page) => {
        for (const stored of page) {
          const record = access.decode(stored)
          const timers = typeof record === "object" ? record.claim?.extras?.timers : undefined
          const found = describeTimerAhead(sworm, stored.name, timers ?? [], wallMs())
          // The warning is logged only for a sleeping process, because a process in memory logs the same warning
          // itself.
          if (found && found !== ahead?.found && !directory.isClaimed(sworm, stored.name)) {
            reports.warnAbout(stored, found, "timer ahead")
          }
          if (found !== undefined) return { after, resumeMs: nowMs() + RESCAN_INTERVAL_MS, found }
          after = { dueMs: stored.dueMs!, name: stored.name }
        }
        return page.length === FUTURE_PAGE_SIZE
          ? { after, resumeMs: nowMs() }
          : { after: undefined, resumeMs: nowMs() + FUTURE_CHECK_INTERVAL_MS }
      }
    )
  }

  #addPending(sworm: string, search: DueSearch, { dueMs, name }: Cursor, isHome: boolean): Effect.Effect<void> {
    const { nowMs, wallMs } = this.#core.parts
    if (search.pending.has(name)) return Effect.void
    const pending = { sinceMs: nowMs(), isHome, retryAtMs: Infinity }
    if (search.pending.size < MAX_PENDING) search.pending.set(name, pending)
    else search.overflowMs = Math.min(search.overflowMs, dueMs)
    return Effect.flatMap(search.clocks.lagMs(), (lagMs) => {
      const earlyMs = dueMs + lagMs - wallMs()
      if (earlyMs <= 0) return this.#attemptWake(sworm, search, name, pending)
      pending.retryAtMs = nowMs() + earlyMs
      return Effect.void
    })
  }

  #retryPending(sworm: string): Effect.Effect<void> {
    const search = this.#searches.get(sworm)
    if (search === undefined) return Effect.void
    const nowMs = this.#core.parts.nowMs()
    const due = [...search.pending].filter(([, { retryAtMs }]) => retryAtMs <= nowMs)
    return Effect.forEach(due, ([name, pending]) => this.#attemptWake(sworm, search, name, pending), { discard: true })
  }

  /** Waits until `WakeLimiter` admits a name, and then wakes its process in the background. */
  #attemptWake(sworm: string, search: DueSearch, name: string, pending: PendingName): Effect.Effect<void> {
    const { directory, fork, nowMs } = this.#core.parts
    pending.retryAtMs = Infinity
    const onOutcome = (outcome: WakeOutcome): void => {
      if (outcome._tag !== "Failed" || directory.isClaimed(sworm, name)) return void search.pending.delete(name)
      pending.retryAtMs = nowMs() + Math.min(PAUSE_MAX_MS, (nowMs() - pending.sinceMs) * PAUSE_FRACTION)
      const text = `"${name}" of "${sworm}" is due and can't be woken: ${outcome.why}. It is tried again; ` +
        `due names that wait: ${search.pending.size}`
      if (nowMs() - pending.sinceMs >= OVERDUE_MS) pending.failure = text
      this.#core.reports.warnAbout({ sworm, name }, text, `due ${sworm}`)
    }
    const admitted = this.#wakeLimiter.admit(sworm, name, { isHome: pending.isHome })
    return Effect.map(admitted, (attempt) => fork(Effect.map(attempt, onOutcome)))
  }
}
