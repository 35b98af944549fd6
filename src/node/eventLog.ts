/**
 * The recent events of a node, for the dashboard. Similar events in close succession share one entry with a count, but
 * each join, departure and death has its own. Important events and changes of members have their own buffers, so
 * routine events can't evict them. Events are shown for a day, and the log takes at most 1.5 MB.
 */
import type { SentRecord } from "../messaging/requests/messages/reports.ts"
import { isGone, type MemberRecord } from "../protocol/rules/members.ts"
import { Signal } from "../util/concurrency/signal.ts"

/** The capacity of each buffer. */
const MAX_ENTRIES = 300
const MAX_NAMES = 3
/** Longer names are omitted, and longer details are truncated. */
const MAX_CHARACTERS = 300
const DAY_MS = 24 * 60 * 60_000
/** Similar events are added to the same entry for this long. */
const GROUPING_WINDOW_MS = 60_000

export type LoggedEvent = SentRecord["events"][number]

type LogEntry = { -readonly [Field in keyof LoggedEvent]: LoggedEvent[Field] } & { readonly names: Array<string> }

const IMPORTANT_KINDS: ReadonlySet<string> = new Set([
  "Crashed",
  "GivenUp",
  "StateLost",
  "StateUnreachable",
  "StateDropped",
  "CastDropped",
  "TimerFailed",
  "TimerDropped",
  "SendsDropped",
  "StartFailed",
  "AliasLost",
  "LeaseLost",
  "Conflict",
  "StateGone"
])

/** The kinds of events with which a member arrives or goes. */
export const MEMBER_CHANGES: ReadonlySet<string> = new Set(["NodeJoined", "NodeLeft", "NodeDied"])

/** Whether an event is routine, and therefore belongs in the buffer of unimportant events. */
export const isRoutine = ({ kind }: Pick<LoggedEvent, "kind">): boolean =>
  !IMPORTANT_KINDS.has(kind) && !MEMBER_CHANGES.has(kind)

const keyOf = ({ boot, kind, node, sworm }: Pick<LoggedEvent, "boot" | "kind" | "node" | "sworm">): string =>
  `${kind}\n${node}\n${boot}\n${sworm}`

const takesMoreEvents = ({ atMs, kind }: LogEntry, nowMs: number): boolean =>
  Math.abs(nowMs - atMs) < GROUPING_WINDOW_MS && !MEMBER_CHANGES.has(kind)

/** A bounded log of the node's recent events, in which similar events share one entry. */
export class EventLog {
  /** This signal is emitted for each event. */
  readonly activity: Signal = new Signal()
  readonly #wallMs: () => number
  readonly #importantEntries: Array<LogEntry> = []
  readonly #memberEntries: Array<LogEntry> = []
  readonly #routineEntries: Array<LogEntry> = []
  /** The latest entry for each kind, node, boot and sworm, to which further similar events are added. */
  readonly #latestEntries = new Map<string, LogEntry>()
  #lastEntry: LogEntry | undefined
  #version = 0
  #nextId = 0

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  add(kind: string, sworm: string, name: string, node = "", detail = "", nowMs: number = this.#wallMs()): void {
    const entry = this.#count(kind, sworm, node, 0, nowMs)
    if (entry.detail === "") entry.detail = detail.slice(0, MAX_CHARACTERS)
    if (name === "" || entry.names.length === MAX_NAMES || name.length > MAX_CHARACTERS) return
    if (!entry.names.includes(name)) entry.names.push(name)
  }

  #count(kind: string, sworm: string, node: string, boot: number, nowMs: number): LogEntry {
    this.activity.emit()
    const entry = this.#entryFor(kind, sworm, node, boot, nowMs)
    entry.version = ++this.#version
    entry.untilMs = nowMs
    entry.count++
    return entry
  }

  #entryFor(kind: string, sworm: string, node: string, boot: number, nowMs: number): LogEntry {
    const last = this.#lastEntry
    const isSimilar = last?.kind === kind && last.sworm === sworm && last.node === node && last.boot === boot
    if (isSimilar && takesMoreEvents(last, nowMs)) return last
    const key = keyOf({ kind, sworm, node, boot })
    let entry = this.#latestEntries.get(key)
    if (entry === undefined || !takesMoreEvents(entry, nowMs)) {
      const id = this.#nextId++
      const times = { atMs: nowMs, untilMs: nowMs }
      entry = { id, version: 0, kind, ...times, count: 0, sworm, node, boot, names: [], detail: "" }
      this.#latestEntries.set(key, entry)
      this.#push(entry)
    }
    return this.#lastEntry = entry
  }

  #push(entry: LogEntry): void {
    const entries = isRoutine(entry)
      ? this.#routineEntries
      : MEMBER_CHANGES.has(entry.kind)
      ? this.#memberEntries
      : this.#importantEntries
    entries.push(entry)
    if (entries.length <= MAX_ENTRIES) return
    const droppedEntry = entries.shift()!
    const key = keyOf(droppedEntry)
    if (this.#latestEntries.get(key)?.id === droppedEntry.id) this.#latestEntries.delete(key)
  }

  /**
   * Logs an event if a cluster member's status has changed, or if the member was cordoned or uncordoned. A member that
   * restarts before its death is noticed has died and joined.
   */
  addMemberChange(member: MemberRecord, before: MemberRecord | undefined): void {
    const { boot, cordoned = false, id, status } = member
    if (before !== undefined && before.boot !== boot) {
      // A strict backend reports a restart again when the lease of the earlier boot expires.
      if (this.#latestEntries.has(keyOf({ kind: "NodeJoined", node: id, boot, sworm: "" }))) return
      if (!isGone(before.status)) {
        this.addMemberChange({ ...before, status: before.status === "leaving" ? "left" : "dead" }, before)
      }
      return this.addMemberChange(member, undefined)
    }
    const kind = status !== before?.status
      ? memberEvent(status, before?.status)
      : cordoned === (before.cordoned ?? false)
      ? undefined
      : cordoned
      ? "NodeCordoned"
      : "NodeUncordoned"
    if (kind !== undefined) this.#count(kind, "", id, boot, this.#wallMs())
  }

  /**
   * Returns the entries that have changed since `version`. All nodes log the same events about members, so only some
   * nodes are asked to include them, by `withNodes`.
   */
  since(version: number, withNodes: boolean): ReadonlyArray<LoggedEvent> {
    const sinceMs = this.#wallMs() - DAY_MS
    return [...this.#importantEntries, ...this.#memberEntries, ...this.#routineEntries].filter((entry) =>
      entry.version > version && entry.untilMs > sinceMs && (withNodes || !isMemberEvent(entry))
    )
  }

  get version(): number {
    return this.#version
  }
}

/** Whether the event concerns a member, in which case all other nodes log it, too. */
const isMemberEvent = ({ kind }: LoggedEvent): boolean => kind.startsWith("Node") || kind === "Forgotten"

const memberEvent = (
  status: MemberRecord["status"],
  before: MemberRecord["status"] | undefined
): string | undefined => {
  if (status === "dead") return "NodeDied"
  if (status === "left") return "NodeLeft"
  if (status === "suspect") return "NodeSuspected"
  return status === "alive" && (before === undefined || before === "dead" || before === "left")
    ? "NodeJoined"
    : undefined
}
