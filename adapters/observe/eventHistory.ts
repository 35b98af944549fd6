/** Merges and pages the events of all nodes, for `/happened`. */
import type { LoggedEvent, NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import { textOf, wordingOfEvent } from "./eventTexts.ts"
import type { EventHistoryResponse, HistoryEventGroup } from "./responses.ts"

/** The time within which the same event about a member counts as a duplicate. Several nodes report each such event. */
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

/** Returns a filter that passes only the first report of each event about a member. */
export const firstReportFilter = (): (event: LoggedEvent) => boolean => {
  const reportTimes = new Map<string, Array<number>>()
  return ({ atMs, boot, kind, node, sworm }) => {
    if (sworm !== "") return true
    const key = `${kind} ${boot} ${node}`
    const earlierTimes = reportTimes.get(key) ?? []
    if (earlierTimes.some((earlierMs) => Math.abs(earlierMs - atMs) < DUPLICATE_WINDOW_MS)) return false
    reportTimes.set(key, [...earlierTimes, atMs])
    return true
  }
}

/** Merges the events of all nodes, the newest first. A quick restart is a death and a join in the same millisecond. */
export const mergeEvents = (nodes: ReadonlyArray<NodeRecord>): ReadonlyArray<HistoryEventGroup> => {
  const isFirstReport = firstReportFilter()
  return nodes.flatMap(({ events, node }) => events.filter(isFirstReport).map((event) => ({ node, event })))
    .sort(({ event: a }, { event: b }) => b.untilMs - a.untilMs || b.boot - a.boot)
    .map(({ event, node }) => cachedDescription(node, event))
}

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
