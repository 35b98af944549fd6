/**
 * The recent events of a node, for the page. Alike events that follow each other are one entry with a count. Important ones
 * stay for a day, whatever else happens. The log takes 1.5 MB at most.
 */
import type { MemberRecord } from "../protocol/rules/members.ts"
import { Signal } from "../util/signal.ts"
import type { SentRecord } from "../messaging/requests/messages/reports.ts"

/** Each of the two buffers has this many entries. */
const MAX_ENTRIES = 300
const MAX_NAMES = 3
/** Longer names are left out, and longer texts cut. */
const MAX_CHARACTERS = 300
const DAY_MS = 24 * 60 * 60_000
/** Alike events are counted together for this long. */
const GROUPED_MS = 60_000

export type LoggedEvent = SentRecord["events"][number]

type LogEntry = { -readonly [Field in keyof LoggedEvent]: LoggedEvent[Field] } & { readonly names: Array<string> }

const IMPORTANT: ReadonlySet<string> = new Set([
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
  "NodeDied"
])

export const isUsual = ({ kind }: Pick<LoggedEvent, "kind">): boolean => !IMPORTANT.has(kind)

const isOpen = ({ atMs }: LogEntry, nowMs: number): boolean => Math.abs(nowMs - atMs) < GROUPED_MS

export class EventLog {
  /** Emitted with each event. */
  readonly worked: Signal = new Signal()
  readonly #wallMs: () => number
  readonly #important: Array<LogEntry> = []
  readonly #usual: Array<LogEntry> = []
  /** The entries that alike events are added to. */
  readonly #open = new Map<string, LogEntry>()
  #last: LogEntry | undefined
  #version = 0
  #nextId = 0

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  add(kind: string, sworm: string, name: string, node = "", detail = "", nowMs: number = this.#wallMs()): void {
    this.worked.emit()
    const entry = this.#entry(kind, sworm, node, nowMs)
    entry.version = ++this.#version
    entry.untilMs = nowMs
    entry.count++
    if (entry.detail === "") entry.detail = detail.slice(0, MAX_CHARACTERS)
    if (name === "" || entry.names.length === MAX_NAMES || name.length > MAX_CHARACTERS) return
    if (!entry.names.includes(name)) entry.names.push(name)
  }

  #entry(kind: string, sworm: string, node: string, nowMs: number): LogEntry {
    const last = this.#last
    if (last?.kind === kind && last.sworm === sworm && last.node === node && isOpen(last, nowMs)) return last
    const key = `${kind}\n${node}\n${sworm}`
    let entry = this.#open.get(key)
    if (entry === undefined || !isOpen(entry, nowMs)) {
      const id = this.#nextId++
      entry = { id, version: 0, kind, atMs: nowMs, untilMs: nowMs, count: 0, sworm, node, names: [], detail: "" }
      this.#open.set(key, entry)
      this.#push(isUsual(entry) ? this.#usual : this.#important, entry)
    }
    return this.#last = entry
  }

  #push(entries: Array<LogEntry>, entry: LogEntry): void {
    entries.push(entry)
    if (entries.length <= MAX_ENTRIES) return
    const { kind, node, sworm, ...dropped } = entries.shift()!
    const key = `${kind}\n${node}\n${sworm}`
    if (this.#open.get(key)?.id === dropped.id) this.#open.delete(key)
  }

  /** Logs what has changed about a member. */
  member({ cordoned = false, id, status }: MemberRecord, before: MemberRecord | undefined): void {
    const kind = status !== before?.status
      ? memberEvent(status, before?.status)
      : cordoned === (before.cordoned ?? false)
      ? undefined
      : cordoned
      ? "NodeCordoned"
      : "NodeUncordoned"
    if (kind !== undefined) this.add(kind, "", "", id)
  }

  /** The entries that have changed since a version. Events of nodes are the same on all nodes: some are asked for them. */
  since(version: number, withNodes: boolean): ReadonlyArray<LoggedEvent> {
    const sinceMs = this.#wallMs() - DAY_MS
    return [...this.#important, ...this.#usual].filter((entry) =>
      entry.version > version && entry.untilMs > sinceMs && (withNodes || !isOfNode(entry))
    )
  }

  get version(): number {
    return this.#version
  }
}

/** Whether all other nodes log it, too. */
const isOfNode = ({ kind }: LoggedEvent): boolean => kind.startsWith("Node") || kind === "Forgotten"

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
