/** Merges and pages the events of all nodes, for `/happened`. */
import type { LoggedEvent, NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import { textOf, wordingOfEvent } from "./eventTexts.ts"
import type { EventHistoryResponse, HistoryEventGroup } from "./responses.ts"

/** Several nodes report each event about a member. Their reports of one event are at most this far apart. */
const DUPLICATE_WINDOW_MS = 60_000

const describeEvent = (node: string, event: LoggedEvent): HistoryEventGroup => {
  const { atMs, count, kind, names, sworm, untilMs } = event
  const subject = sworm === "" ? { node: event.node } : { node, sworm }
  return { atMs, untilMs, kind, level: wordingOfEvent(kind).level, count, text: textOf(event, node), names, ...subject }
}

/** Caches the description of each event. An event that changes is replaced, or gets a new version. */
const descriptions = new WeakMap<LoggedEvent, readonly [version: number, HistoryEventGroup]>()

const cachedDescription = (node: string, event: LoggedEvent): HistoryEventGroup => {
  const [version, cached] = descriptions.get(event) ?? []
  if (cached !== undefined && version === event.version) return cached
  const description = describeEvent(node, event)
  descriptions.set(event, [event.version, description])
  return description
}

/** An event, and the node that has logged it. */
interface ReportedEvent {
  readonly node: string
  readonly event: LoggedEvent
}

/**
 * Keeps one report of each occurrence of the same event. A node reports each occurrence only once, so a report
 * duplicates the closest occurrence that only other nodes have reported. The most complete log is read first.
 */
const distinctOccurrences = (reports: ReadonlyArray<ReportedEvent>): ReadonlyArray<ReportedEvent> => {
  const occurrences: Array<ReportedEvent> = []
  const logs = [...Map.groupBy(reports, ({ node }) => node).values()].sort((a, b) => b.length - a.length)
  for (const log of logs) {
    const unmatched = new Set(occurrences)
    for (const report of log) {
      const distanceOf = ({ event }: ReportedEvent): number => Math.abs(event.atMs - report.event.atMs)
      const [closest] = [...unmatched].filter((other) => distanceOf(other) < DUPLICATE_WINDOW_MS)
        .sort((a, b) => distanceOf(a) - distanceOf(b))
      if (closest === undefined) occurrences.push(report)
      else unmatched.delete(closest)
    }
  }
  return occurrences
}

/** Returns the events of all nodes, without the duplicate reports of events about members. */
export const distinctReports = (
  nodes: ReadonlyArray<Pick<NodeRecord, "events" | "node">>
): ReadonlyArray<ReportedEvent> => {
  const reports = nodes.flatMap(({ events, node }) => events.map((event) => ({ node, event })))
  const memberReports = Map.groupBy(
    reports.filter(({ event }) => event.sworm === ""),
    ({ event: { boot, kind, node } }) => `${kind} ${boot} ${node}`
  )
  const keptReports = new Set(memberReports.values().flatMap(distinctOccurrences))
  return reports.filter((report) => report.event.sworm !== "" || keptReports.has(report))
}

/** Merges the events of all nodes, the newest first. A quick restart is a death and a join in the same millisecond. */
export const mergeEvents = (nodes: ReadonlyArray<NodeRecord>): ReadonlyArray<HistoryEventGroup> =>
  distinctReports(nodes)
    .toSorted(({ event: a }, { event: b }) => b.untilMs - a.untilMs || b.boot - a.boot)
    .map(({ event, node }) => cachedDescription(node, event))

export interface EventHistoryQuery {
  readonly kinds?: ReadonlySet<string> | undefined
  readonly before: number
  readonly limit: number
}

/** Returns a page of events. Events of the same millisecond stay on one page, because the cursor is a time. */
export const pageOf = (
  allEvents: ReadonlyArray<HistoryEventGroup>,
  { before, kinds, limit }: EventHistoryQuery
): Omit<EventHistoryResponse, "partial"> => {
  const events: Array<HistoryEventGroup> = []
  for (const event of allEvents) {
    if (event.untilMs >= before || kinds?.has(event.kind) === false) continue
    const lastMs = events.at(-1)?.untilMs
    if (events.length >= limit && event.untilMs !== lastMs) return { events, next: lastMs }
    events.push(event)
  }
  return { events }
}
