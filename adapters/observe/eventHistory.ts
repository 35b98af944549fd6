/** Merges and pages the events of all nodes, for `/happened`. */
import type { LoggedEvent, NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import { textOf, wordingOfEvent } from "./eventTexts.ts"
import type { EventHistoryResponse, HistoryEventGroup } from "./responses.ts"

/** The time within which the same event about a member counts as a duplicate. Several nodes report each such event. */
const DUPLICATE_WINDOW_MS = 60_000

const describeEvent = (node: string, event: LoggedEvent): HistoryEventGroup => {
  const { atMs, count, kind, names, sworm, untilMs } = event
  const subject = sworm === "" ? { node: event.node } : { node, sworm }
  return { atMs, untilMs, kind, level: wordingOfEvent(kind).level, count, text: textOf(event), names, ...subject }
}

/** Caches the described events of each node until that node has new events. */
const descriptionCache = new WeakMap<ReadonlyArray<LoggedEvent>, ReadonlyArray<HistoryEventGroup>>()

const describeEvents = ({ events, node }: NodeRecord): ReadonlyArray<HistoryEventGroup> => {
  let descriptions = descriptionCache.get(events)
  if (descriptions === undefined) {
    descriptionCache.set(
      events,
      descriptions = events.map((event) => describeEvent(node, event))
    )
  }
  return descriptions
}

/** Merges the events of all nodes, the newest first. */
export const mergeEvents = (nodes: ReadonlyArray<NodeRecord>): ReadonlyArray<HistoryEventGroup> => {
  const reportTimes = new Map<string, number>()
  const isFirstReport = ({ atMs, kind, node, sworm }: HistoryEventGroup): boolean => {
    if (sworm !== undefined) return true
    const key = `${kind} ${node}`
    const previousMs = reportTimes.get(key)
    if (previousMs !== undefined && Math.abs(previousMs - atMs) < DUPLICATE_WINDOW_MS) return false
    reportTimes.set(key, atMs)
    return true
  }
  return nodes.flatMap((node) => describeEvents(node).filter(isFirstReport)).sort((a, b) => b.untilMs - a.untilMs)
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
): EventHistoryResponse => {
  const events: Array<HistoryEventGroup> = []
  for (const event of allEvents) {
    if (event.untilMs >= before || kinds?.has(event.kind) === false) continue
    const lastMs = events.at(-1)?.untilMs
    if (events.length >= limit && event.untilMs !== lastMs) return { events, next: lastMs }
    events.push(event)
  }
  return { events }
}
