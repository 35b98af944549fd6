/**
 * Wakes durable names that only the store knows when a timer is due, or when their lease may have expired. One host of the
 * sworm, its scanner, does that for all names. The scanner may be cut off from other hosts, or have a slow clock, so each other host
 * also wakes the overdue names whose waker it is.
 *
 * A cursor goes through the records in the order of their times, as fast as `pacedWaking.ts` admits their names. A name is
 * done once the registry has it: from then on its home starts it, and retries if that fails. Until then it is pending, and
 * is tried again beside the cursor.
 */
import { Effect } from "effect"
import { END_RETENTION_MS, endOf } from "../../protocol/rules/durableNames.ts"
import type { Core } from "../../node/core.ts"
import type { WakeOutcome } from "../../Registry.ts"
import type { DurableNames } from "./durableNames.ts"
import { HostClocks } from "./hostClocks.ts"
import type { PacedWaking } from "./pacedWaking.ts"
import type { Waking } from "./waking.ts"
import type { RowEnd } from "../../protocol/rules/rows.ts"
import { repeatWhile } from "../../util/loops.ts"
import { MAX_SKEW_MS, whySkipping } from "../../process/timers/cron.ts"

export const LOOK_MS = 1000
/** The other hosts look this often, and leave a due name to the scanner for this long. */
export const BACKSTOP_MS = 5000
/** The longest time between two looks into a private store. */
const REST_MS = 24 * 60 * 60 * 1000
const PAGE = 500
const ERASE_LIMIT_MS = 10_000
/** Records are written a moment after their time was set. */
const OVERLAP_MS = 10_000
/** How often the cursor begins anew, since a write may have waited for the store, and its node be gone. */
const REWIND_MS = 60_000
/** Limit of pending names. The cursor returns to those beyond it. */
const MAX_PENDING = 10_000
/** The pause before a retry is this share of the time for which the name has failed. */
const PAUSE_SHARE = 0.1
const PAUSE_MAX_MS = 60_000
/** A name that has failed to wake for this long needs an operator. */
const OVERDUE_MS = 60_000
/** How often records of names that ended long ago are deleted. */
const FORGET_EVERY_MS = 60 * 60 * 1000

/**
 * How many records of the future one look checks for timers that a wrong clock has set, and the pause after the last
 * record.
 */
const AHEAD_PAGE = 100
const AHEAD_EVERY_MS = 24 * 60 * 60 * 1000

interface Cursor {
  readonly dueMs: number
  readonly name: string
}

/** Before all records: a node that begins to look finds what came due while no node was there. */
const START: Cursor = { dueMs: -1, name: "" }

interface PendingName {
  readonly sinceMs: number
  /** `Infinity` during an attempt. */
  retryAtMs: number
  /** Describes the last failure, once the name has failed for `OVERDUE_MS`. */
  failure?: string
}

/** The progress of this node with the due names of a sworm. */
interface DueSearch {
  /**
   * The hosts among which the names are divided, or `undefined` on the scanner. The cursor has skipped the names of the
   * others.
   */
  readonly wakers: string | undefined
  /** When the last look began. */
  lookedMs: number
  cursor: Cursor
  readonly clocks: HostClocks
  readonly pending: Map<string, PendingName>
  /** The earliest time of a name for which `pending` had no room. */
  overflowMs: number
  /** When the cursor was last at the start. */
  rewoundMs: number
  /** The search for timers that are ahead of their schedule. It stays at the first one until that is corrected. */
  ahead?: { readonly after: Cursor | undefined; readonly resumeMs: number; readonly found?: string } | undefined
}

/** Erases the row of a name that has ended. */
export type EraseRow = (sworm: string, name: string, end: RowEnd) => Effect.Effect<void>

export class DueNames {
  readonly #eraseRow: EraseRow
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #waking: Waking
  readonly #paced: PacedWaking
  readonly #searches = new Map<string, DueSearch>()
  #forgotAtMs = -Infinity

  constructor(core: Core, durable: DurableNames, waking: Waking, paced: PacedWaking, eraseRow: EraseRow) {
    this.#eraseRow = eraseRow
    this.#core = core
    this.#durable = durable
    this.#waking = waking
    this.#paced = paced
  }

  /** Describes one name of the sworm that keeps failing to wake, if any does. */
  overdue(sworm: string): string | undefined {
    return [...this.#searches.get(sworm)?.pending.values() ?? []].find(({ failure }) => failure !== undefined)?.failure
  }

  /** Describes one timer of the sworm that waits because a clock was set back, if any does. */
  skippingTimer(sworm: string): string | undefined {
    return this.#searches.get(sworm)?.ahead?.found
  }

  /** Looks for due names as long as this node hosts the sworm. */
  watch(sworm: string): Effect.Effect<void> {
    // the store's errors are logged where they occur
    const repeated = (step: () => Effect.Effect<void, string>): Effect.Effect<void> =>
      repeatWhile(
        () => this.#durable.storesNamesOf(sworm),
        () => Effect.andThen(Effect.ignore(Effect.suspend(step)), () => this.#pause(sworm))
      )
    const both = [() => this.#look(sworm), () => this.#retry(sworm)]
    return Effect.andThen(
      this.#core.warming.untilSyncedOrTimeout,
      Effect.forEach(both, repeated, { concurrency: "unbounded", discard: true })
    )
  }

  /**
   * Waits for the next look. With a private store that is when a name is due, so that a test's month passes at once.
   */
  #pause(sworm: string): Effect.Effect<void> {
    if (!this.#durable.isPrivate || this.#searches.get(sworm)?.pending.size !== 0) return Effect.sleep(LOOK_MS)
    const { wallMs } = this.#core.parts
    const query = { after: { dueMs: wallMs() - OVERLAP_MS, name: "" }, untilMs: Number.MAX_SAFE_INTEGER, limit: 1 }
    const due = Effect.flatMap(
      this.#durable.access.due(sworm, query),
      ([next]) => Effect.sleep(Math.max(0, Math.min(REST_MS, (next?.dueMs ?? Infinity) - wallMs())))
    )
    return Effect.delay(Effect.raceFirst(this.#durable.nextChange(), Effect.ignore(due)), LOOK_MS)
  }

  #forget(wallMs: number): Effect.Effect<void, string> {
    const nowMs = this.#core.parts.nowMs()
    if (nowMs - this.#forgotAtMs < FORGET_EVERY_MS) return Effect.void
    this.#forgotAtMs = nowMs
    return this.#durable.access.use("forget ended names", (store) => store.forget(wallMs - END_RETENTION_MS))
  }

  /** Returns the search of this node, which starts over when the node becomes responsible for other names. */
  #searchOf(sworm: string): DueSearch | undefined {
    const { node, nowMs, sections } = this.#core.parts
    const hosts = this.#durable.storeHostsOf(sworm)
    if (!sections.synced || !hosts.some(({ id }) => id === node.id)) return void this.#searches.delete(sworm)
    const wakers = this.#durable.isScannerOf(sworm) ? undefined : hosts.map(({ id }) => id).join(" ")
    const known = this.#searches.get(sworm)
    if (known !== undefined && known.wakers === wakers) return known
    const search: DueSearch = {
      wakers,
      lookedMs: -Infinity,
      clocks: new HostClocks(this.#core, () => this.#durable.storeHostsOf(sworm)),
      cursor: START,
      pending: new Map(),
      overflowMs: Infinity,
      rewoundMs: nowMs()
    }
    this.#searches.set(sworm, search)
    return search
  }

  #look(sworm: string): Effect.Effect<void, string> {
    const search = this.#searchOf(sworm)
    if (search === undefined) return Effect.void
    const { node } = this.#core.parts
    const nowMs = this.#core.parts.nowMs()
    const isScanner = search.wakers === undefined
    if (!isScanner && nowMs - search.lookedMs < BACKSTOP_MS) return Effect.void
    search.lookedMs = nowMs
    const untilMs = this.#core.parts.wallMs() - (isScanner ? 0 : BACKSTOP_MS)
    // A cursor in the future shows that the clock has been set back.
    if (search.cursor.dueMs > untilMs) search.ahead = undefined
    if (nowMs - search.rewoundMs >= REWIND_MS) [search.cursor, search.rewoundMs] = [START, nowMs]
    return Effect.gen({ self: this }, function* () {
      for (let after = search.cursor, isMore = true; isMore;) {
        const query = { after, untilMs, limit: PAGE }
        const found = yield* this.#durable.access.due(sworm, query)
        const erasures: Array<Effect.Effect<void>> = []
        for (const stored of found) {
          const { dueMs = 0, name } = stored
          after = { dueMs, name }
          if (!isScanner && this.#waking.wakerOf(sworm, name)?.id !== node.id) continue
          const record = this.#core.parts.directory.isClaimed(sworm, name)
            ? undefined
            : this.#durable.access.decode(stored)
          if (typeof record !== "object" || record.claim !== undefined) yield* this.#begin(sworm, search, after)
          else erasures.push(this.#eraseRow(sworm, name, endOf(record)))
        }
        // a later look finds those that are left
        if (erasures.length > 0) {
          yield* Effect.timeoutOption(Effect.all(erasures, { concurrency: "unbounded" }), ERASE_LIMIT_MS)
        }
        isMore = found.length === PAGE
      }
      search.cursor = { dueMs: Math.min(untilMs - OVERLAP_MS, search.overflowMs), name: "" }
      search.overflowMs = Infinity
      if (!isScanner) return
      yield* this.#forget(untilMs)
      if (nowMs >= (search.ahead?.resumeMs ?? nowMs)) search.ahead = yield* this.#lookAhead(sworm, search)
    })
  }

  #lookAhead(sworm: string, { ahead }: DueSearch): Effect.Effect<DueSearch["ahead"], string> {
    const [{ parts: { directory, nowMs, wallMs }, reports }, { access }] = [this.#core, this.#durable]
    let after = ahead?.after ?? { dueMs: wallMs() + MAX_SKEW_MS, name: "" }
    return Effect.map(access.due(sworm, { after, untilMs: Number.MAX_SAFE_INTEGER, limit: AHEAD_PAGE }), (page) => {
      for (const stored of page) {
        const record = access.decode(stored)
        const timers = typeof record === "object" ? record.claim?.extras?.timers : undefined
        const found = whySkipping(sworm, stored.name, timers ?? [], wallMs())
        // A process in memory logs this itself.
        if (found && found !== ahead?.found && !directory.isClaimed(sworm, stored.name)) {
          reports.warnAbout(stored, found, "timer ahead")
        }
        if (found !== undefined) return { after, resumeMs: nowMs() + REWIND_MS, found }
        after = { dueMs: stored.dueMs!, name: stored.name }
      }
      return page.length === AHEAD_PAGE
        ? { after, resumeMs: nowMs() }
        : { after: undefined, resumeMs: nowMs() + AHEAD_EVERY_MS }
    })
  }

  #begin(sworm: string, search: DueSearch, { dueMs, name }: Cursor): Effect.Effect<void> {
    const { directory, nowMs, wallMs } = this.#core.parts
    if (search.pending.has(name) || directory.isClaimed(sworm, name)) return Effect.void
    const pending = { sinceMs: nowMs(), retryAtMs: Infinity }
    if (search.pending.size < MAX_PENDING) search.pending.set(name, pending)
    else search.overflowMs = Math.min(search.overflowMs, dueMs)
    return Effect.flatMap(search.clocks.lagMs(), (lagMs) => {
      const earlyMs = dueMs + lagMs - wallMs()
      if (earlyMs <= 0) return this.#attempt(sworm, search, name, pending)
      pending.retryAtMs = nowMs() + earlyMs
      return Effect.void
    })
  }

  #retry(sworm: string): Effect.Effect<void> {
    const search = this.#searches.get(sworm)
    if (search === undefined) return Effect.void
    const nowMs = this.#core.parts.nowMs()
    const due = [...search.pending].filter(([, { retryAtMs }]) => retryAtMs <= nowMs)
    return Effect.forEach(due, ([name, pending]) => this.#attempt(sworm, search, name, pending), { discard: true })
  }

  /** Waits for the turn of a name, and wakes it in the background. */
  #attempt(sworm: string, search: DueSearch, name: string, pending: PendingName): Effect.Effect<void> {
    const { directory, fork, nowMs } = this.#core.parts
    pending.retryAtMs = Infinity
    const onOutcome = (outcome: WakeOutcome): void => {
      if (outcome._tag !== "Failed" || directory.isClaimed(sworm, name)) return void search.pending.delete(name)
      pending.retryAtMs = nowMs() + Math.min(PAUSE_MAX_MS, (nowMs() - pending.sinceMs) * PAUSE_SHARE)
      const text = `"${name}" of "${sworm}" is due and can't be woken: ${outcome.why}. It is tried again; ` +
        `due names that wait: ${search.pending.size}`
      if (nowMs() - pending.sinceMs >= OVERDUE_MS) pending.failure = text
      this.#core.reports.warnAbout({ sworm, name }, text, `due ${sworm}`)
    }
    return Effect.map(this.#paced.admit(sworm, name), (attempt) => fork(Effect.map(attempt, onOutcome)))
  }
}
