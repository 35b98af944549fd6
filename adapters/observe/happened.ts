/** The events of all nodes, for `/happened`. */
import type { LoggedEvent, NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import { textOf, wordsOf } from "./eventTexts.ts"
import type { HappenedEvent, HappenedResponse } from "./responses.ts"

/** Reports of one event of a node by several others differ by less. */
const SAME_MS = 60_000

const happenedOn = (node: string, event: LoggedEvent): HappenedEvent => {
  const { atMs, count, kind, names, sworm, untilMs } = event
  const of = sworm === "" ? { node: event.node } : { node, sworm }
  return { atMs, untilMs, kind, level: wordsOf(kind).level, count, text: textOf(event), names, ...of }
}

/** The events of each node in words, while the node has no new ones. */
const described = new WeakMap<ReadonlyArray<LoggedEvent>, ReadonlyArray<HappenedEvent>>()

const describe = ({ events, node }: NodeRecord): ReadonlyArray<HappenedEvent> => {
  let found = described.get(events)
  if (found === undefined) described.set(events, found = events.map((event) => happenedOn(node, event)))
  return found
}

/** Merges the events of all nodes, the newest first. */
export const mergeEvents = (nodes: ReadonlyArray<NodeRecord>): ReadonlyArray<HappenedEvent> => {
  const reported = new Map<string, number>()
  const isNews = ({ atMs, kind, node, sworm }: HappenedEvent): boolean => {
    if (sworm !== undefined) return true
    const key = `${kind} ${node}`
    const before = reported.get(key)
    if (before !== undefined && Math.abs(before - atMs) < SAME_MS) return false
    reported.set(key, atMs)
    return true
  }
  return nodes.flatMap((node) => describe(node).filter(isNews)).sort((a, b) => b.untilMs - a.untilMs)
}

export interface HappenedQuery {
  readonly kinds?: ReadonlySet<string> | undefined
  readonly before: number
  readonly limit: number
}

/** A page of events. Those of the same millisecond are never divided. */
export const pageOf = (
  all: ReadonlyArray<HappenedEvent>,
  { before, kinds, limit }: HappenedQuery
): HappenedResponse => {
  const events: Array<HappenedEvent> = []
  for (const event of all) {
    if (event.untilMs >= before || kinds?.has(event.kind) === false) continue
    const last = events.at(-1)?.untilMs
    if (events.length >= limit && event.untilMs !== last) return { events, next: last }
    events.push(event)
  }
  return { events }
}
