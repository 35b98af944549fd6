/**
 * Compares a history with the four guarantees of rooms, and with the rules for logins. Each violation begins with its
 * kind.
 *
 * A failing check of a login may end a room or a view only before its first value, because the pages have a
 * `connectTimeout` of an hour.
 *
 * A connection may be `"Lost"` only if its page had no stream for all of `grace`, or if a fault of the page, the
 * network, a clock, the store or a check of logins was recent when that period began. A change of the login counts as a
 * fault of the page. Moves, crashes, kills and deploys excuse nothing by themselves.
 */
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { type Change, type History, type PageRecord, type Period, visitOf } from "./history.ts"
import type { Setup } from "./plan.ts"
import { RECHECK_MS } from "./program.ts"

/** After a fault, a page may wait for a silent socket, for a call that times out, and for two pauses between attempts. */
export const RECOVERY_MS = 20_000 + TIMINGS.callTimeout + 2 * 5000

/** Without a fault, a room learns within this time that a stream has begun or ended. It covers the pause between claims. */
const TRAVEL_MS = 500

/** A browser has six connections to a host, and subscriptions must leave half of them to other requests. */
const MAX_LASTING_REQUESTS = 3

/** The errors with which a client reports that a check has died. */
const UNDECIDED_ERRORS = { allow: "NotAllowed", middleware: "Crashed" } as const

type Connect = Change & { readonly kind: "connect" }

/** The committed changes of a history, indexed for the checkers. */
export class Facts {
  readonly history: History
  readonly setup: Setup
  readonly committed: ReadonlyArray<Change>
  readonly connects: ReadonlyMap<number, Connect>

  constructor(history: History, setup: Setup) {
    this.history = history
    this.setup = setup
    this.committed = history.committed
    this.connects = new Map(this.committed.flatMap((one) => one.kind === "connect" ? [[one.connection, one]] : []))
  }

  of(connection: number, kind: Change["kind"]): ReadonlyArray<Change> {
    return this.committed.filter((one) => one.kind === kind && "connection" in one && one.connection === connection)
  }

  /** The connections that have a `connect` and no `close`. */
  get open(): ReadonlyArray<number> {
    return [...this.connects.keys()].filter((connection) => this.of(connection, "close").length === 0)
  }

  /** Returns the next event for a connection after a change. A kicked connection still gets the event of its kick. */
  nextEvent(connection: number, after: number): Change | undefined {
    const [kick, close] = [this.of(connection, "kick")[0], this.of(connection, "close")[0]]
    return this.committed.find(({ except, id, to }) =>
      id > after && id <= (kick?.id ?? Infinity) && id < (close?.id ?? Infinity) &&
      to?.includes(connection) !== false && except?.includes(connection) !== true
    )
  }
}

const connectionOf = ({ updates }: PageRecord): number | undefined =>
  updates.findLast(({ connection }) => connection !== undefined)?.connection

const overlaps = (periods: ReadonlyArray<Period>, fromMs: number, toMs: number): boolean =>
  periods.some((period) => period.fromMs <= toMs && fromMs <= period.toMs)

/** Returns what a page has yet to get of its last connection. */
const missingEvent = (page: PageRecord, facts: Facts): Change | undefined =>
  facts.nextEvent(connectionOf(page)!, page.updates.at(-1)!.change)

/** Whether a failing check explains an error. Such a check may only end a subscription that has never been live. */
const isUndecided = (error: string, { fromMs, toMs }: Period, { history }: Facts): boolean =>
  overlaps(history.checkFailures.filter(({ check }) => UNDECIDED_ERRORS[check] === error), fromMs, toMs)

// ---- what must always hold

function* checkEvents(page: PageRecord, facts: Facts): Generator<string> {
  let connection: number | undefined
  let last = -1
  for (const update of page.updates) {
    const { change } = update
    if (update.connection === undefined) {
      const expected = facts.nextEvent(connection!, last)?.id
      if (change !== expected) return yield `misordered: page ${page.id} got event ${change} in place of ${expected}`
    } else {
      const connect = facts.connects.get(update.connection)
      if (connect?.page !== page.id || change < connect.id) yield `foreign: page ${page.id} got snapshot ${change}`
      if (change < last) yield `went back: page ${page.id} got snapshot ${change} after change ${last}`
      if (update.connection === connection && !facts.setup.isTight) {
        yield `unreplayed: page ${page.id} got snapshot ${change}, although the room had the missed events`
      }
      connection = update.connection
    }
    last = change
  }
  const missing = page.error === "Kicked" && connection !== undefined ? missingEvent(page, facts) : undefined
  if (missing !== undefined) yield `missed: page ${page.id} was kicked before it got event ${missing.id}`
}

function* checkStored({ id, updates }: PageRecord, { committed, history }: Facts): Generator<string> {
  for (const { atMs, change } of updates) {
    const shown = history.changes[change]!
    if (shown.storedMs > atMs) yield `unstored: page ${id} got change ${change} before the store`
    else if (!committed.includes(shown)) yield `undone: page ${id} got change ${change}, which is lost`
  }
}

function* checkAccess(page: PageRecord, facts: Facts): Generator<string> {
  const { error, id, revokedMs = Infinity, updates } = page
  const wasKicked = [...facts.connects.values()].some((one) => one.page === id && facts.of(one.connection, "kick")[0])
  if (error !== undefined) {
    const visit = { fromMs: page.visits.at(-1)!, toMs: page.endedMs! }
    const isTrue = error === "Kicked"
      ? wasKicked
      : error === "Denied"
      ? revokedMs <= visit.toMs
      : updates.every(({ atMs }) => atMs <= visit.fromMs) && isUndecided(error, visit, facts)
    if (!isTrue) yield `ended: page ${id} has ended with ${error}`
  }
  for (const { change } of updates) {
    const { atMs } = facts.history.changes[change]!
    // A recheck needs the room, so an outage delays it.
    if (atMs > revokedMs + RECHECK_MS + RECOVERY_MS && !overlaps(facts.history.outages, revokedMs, atMs)) {
      return yield `leaked: page ${id} got change ${change} long after its login was revoked`
    }
  }
}

/** Nothing reaches the room or a page unless `allow` has accepted its request, and has done so recently for a stream. */
function* checkAdmissions(
  { admissions, arrivals, id, updates, views }: PageRecord,
  { history }: Facts
): Generator<string> {
  const wasAdmitted = (tag: string, fromMs: number, toMs: number): boolean =>
    admissions.some((one) => one.tag === tag && fromMs <= one.atMs && one.atMs <= toMs)
  for (const request of arrivals) {
    if (!admissions.some((one) => one.request === request)) yield `admitted: request ${request} of page ${id} has run`
  }
  for (const { firstValueMs, fromMs } of views) {
    if (firstValueMs === undefined || wasAdmitted("Latest", fromMs, firstValueMs)) continue
    yield `admitted: a view of page ${id} has a value`
  }
  for (const { atMs, change } of updates) {
    // A request may wait for the room between its admission and the start of its stream.
    const sinceMs = history.changes[change]!.atMs - RECHECK_MS - TIMINGS.callTimeout
    if (wasAdmitted("join", sinceMs, atMs) || overlaps(history.outages, sinceMs, atMs)) continue
    return yield `admitted: page ${id} got change ${change} long after its last successful check`
  }
}

/** After `Remote.reconnect`, nothing of the previous user is shown, and no call runs as a user of another visit. */
function* checkVisits({ id, posts, updates, visits }: PageRecord, { connects }: Facts): Generator<string> {
  for (const { user, visit } of posts) {
    if (visitOf(user) !== visit) yield `misattributed: a call of visit ${visit} of page ${id} has run as ${user}`
  }
  let user: string | undefined
  for (const { atMs, change, connection } of updates) {
    if (connection !== undefined) user = connects.get(connection)?.user
    if (user !== undefined && atMs > (visits[visitOf(user) + 1] ?? Infinity)) {
      return yield `inherited: page ${id} got change ${change} for its previous user ${user}`
    }
  }
}

function* checkSubscriptions(page: PageRecord, facts: Facts): Generator<string> {
  const { client, id, lastingWires: { peak }, revokedMs = Infinity, views } = page
  if (client.startsWith("http") && peak > MAX_LASTING_REQUESTS) yield `crowded: page ${id} has had ${peak} streams`
  for (const view of views) {
    const { change, error, toMs } = view
    if (error === undefined || error === "NotAllowed" && revokedMs <= toMs) continue
    // Before its first value, `follow` also fails if it can't reach the process.
    const isTrue = change === undefined && (error !== "NotAllowed" || isUndecided(error, view, facts))
    if (!isTrue) yield `ended: a view of page ${id} has ended with ${error}`
  }
}

/** Whether a connection may have lacked a socket, or its web server the room, for all of `grace` before a run of its `close` hook. */
const mayBeLost = ({ connection, page }: Connect, { history, setup }: Facts): boolean => {
  const { absences, troubles } = history.pages[page]!
  return history.changes.some((run) => {
    if (run.kind !== "close" || run.connection !== connection) return false
    const sinceMs = run.atMs - setup.graceMs + TRAVEL_MS
    return overlaps([...troubles, ...history.outages, ...history.checkFailures], sinceMs - RECOVERY_MS, sinceMs) ||
      absences.some(({ fromMs, toMs }) => fromMs <= sinceMs && run.atMs - TRAVEL_MS <= toMs)
  })
}

function* checkConnection(connect: Connect, facts: Facts): Generator<string> {
  const { connection, user } = connect
  const page = facts.history.pages[connect.page]!
  const [closes, [kick]] = [facts.of(connection, "close"), facts.of(connection, "kick")]
  if (facts.of(connection, "connect").length > 1) yield `doubled: connection ${connection} has two connects`
  if (closes.length > 1) yield `doubled: connection ${connection} has ${closes.length} closes`
  for (const close of closes) {
    const { reason } = close as Change & { readonly kind: "close" }
    const isTrue = kick !== undefined
      ? reason === "Kicked"
      : reason === "Left"
      ? page.status === "left" || page.status === "ended" || visitOf(user) < visitOf(page.user)
      : reason === "Lost" && !(page.hasLeftCalmly && connection === connectionOf(page)) && mayBeLost(connect, facts)
    if (!isTrue) yield `misclosed: connection ${connection} of page ${page.id} was closed as ${reason}`
  }
  for (const say of facts.of(connection, "say") as ReadonlyArray<Change & { readonly kind: "say" }>) {
    const isOpen = connect.id < say.id && say.id < ((kick ?? closes[0])?.id ?? Infinity)
    if (!isOpen || say.user !== user) yield `impostor: caller returned connection ${connection} in change ${say.id}`
  }
}

/** `connections` lists no connection that is closed, and omits only connections whose `close` hook is due. */
const checkList = (audit: Change & { readonly kind: "audit" }, facts: Facts): ReadonlyArray<string> => {
  const hasHappened = (connection: number, kind: Change["kind"]): boolean =>
    facts.of(connection, kind).some(({ id }) => id < audit.id)
  const open = [...facts.connects.keys()].filter((one) => hasHappened(one, "connect") && !hasHappened(one, "close"))
  const isClosing = (connection: number): boolean =>
    hasHappened(connection, "kick") ||
    facts.history.changes.some((run) => run.kind === "close" && run.connection === connection && run.id < audit.id)
  const isTrue = audit.listed.every((one) => open.includes(one)) &&
    open.every((one) => audit.listed.includes(one) || isClosing(one))
  return isTrue ? [] : [`mislisted: the room has listed [${audit.listed}] in place of [${open}]`]
}

function* checkPresence({ id, shownPeers }: PageRecord, facts: Facts): Generator<string> {
  for (const [json, [connection, { mood, role, user }]] of shownPeers) {
    const connect = facts.connects.get(connection)
    const isTrue = connect !== undefined && user === connect.user && role === undefined &&
      (mood === undefined ||
        facts.history.pages[connect.page]!.moods.some((set) =>
          set.mood === mood && set.visit === visitOf(connect.user)
        ))
    if (!isTrue) yield `forged: page ${id} has shown ${json}`
  }
}

export interface Checker {
  readonly name: string
  readonly unit: string
  /** Returns the violations of each unit. */
  readonly check: (facts: Facts) => ReadonlyArray<ReadonlyArray<string>>
}

const ofPages = (name: string, check: (page: PageRecord, facts: Facts) => Iterable<string>): Checker => ({
  name,
  unit: "pages",
  check: (facts) => facts.history.pages.map((page) => [...check(page, facts)])
})

export const checkers: ReadonlyArray<Checker> = [
  ofPages("events", checkEvents),
  ofPages("stored", checkStored),
  {
    name: "connections",
    unit: "connections",
    check: (facts) => [
      ...Array.from(facts.connects.values(), (connect) => [...checkConnection(connect, facts)]),
      ...facts.committed.filter((one) => "connection" in one && !facts.connects.has(one.connection))
        .map(({ id }) => [`unconnected: change ${id} concerns a connection without a connect`])
    ]
  },
  {
    name: "lists",
    unit: "audits",
    check: (facts) => facts.committed.flatMap((one) => one.kind === "audit" ? [checkList(one, facts)] : [])
  },
  ofPages("presence", checkPresence),
  ofPages("access", checkAccess),
  ofPages("admissions", checkAdmissions),
  ofPages("visits", checkVisits),
  ofPages("streams", checkSubscriptions)
]

// ---- what must hold once the faults are over

const moodOf = ({ moods, user }: PageRecord): number | undefined =>
  moods.findLast(({ visit }) => visit === visitOf(user))?.mood

/** Returns what has yet to happen: each open page has a connection, all events and all presence, and no other connection is open. */
export function* unsettledIn(facts: Facts): Generator<string> {
  const pages = facts.history.pages.filter(({ status }) => status === "open")
  const { open } = facts
  const peers = Object.fromEntries(
    pages.map((page) => [connectionOf(page) ?? 0, { user: page.user, mood: moodOf(page) }] as const)
      .sort(([a], [b]) => a - b)
  )
  const textOf = (shown: PageRecord["peers"] | typeof peers): string =>
    JSON.stringify(Object.entries(shown).map(([id, { mood, user }]) => [id, user, mood]).sort())
  for (const connection of open) {
    if (!(connection in peers)) yield `unclosed: connection ${connection} has no page, and no close`
  }
  for (const page of pages) {
    const connection = connectionOf(page) ?? 0
    const isOwn = open.includes(connection) && facts.connects.get(connection)!.user === page.user
    if (page.revokedMs !== undefined) yield `leaked: page ${page.id} is open with a revoked login`
    else if (!isOwn) yield `stuck: page ${page.id} has no open connection of its user`
    else if (missingEvent(page, facts)) yield `missed: page ${page.id} lacks event ${missingEvent(page, facts)!.id}`
    else if (textOf(page.peers) !== textOf(peers)) {
      yield `stale presence: page ${page.id} shows ${textOf(page.peers)} in place of ${textOf(peers)}`
    }
    if (page.views.some(({ change, toMs }) => toMs === Infinity && change !== facts.history.stored?.id)) {
      yield `stale view: page ${page.id} doesn't show the latest change`
    }
    if (page.lastingWires.now > 1) yield `unmerged: page ${page.id} has ${page.lastingWires.now} streams or sockets`
  }
}
