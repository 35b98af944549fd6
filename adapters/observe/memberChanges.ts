/** The joins, departures and deaths of members, and what they mean for the operator. */
import { type LoggedEvent, MEMBER_CHANGES, type NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import { quoteNodes } from "./conditions.ts"
import type { Finding } from "./doctorFinding.ts"
import { distinctReports } from "./eventHistory.ts"

const CRASH_LOOP_MINUTES = 10
const CRASH_LOOP_DEATHS = 3

/** Omits the deaths after which the same boot has joined again. Such a node was only cut off, and has kept running. */
const withoutFalseDeaths = (changes: ReadonlyArray<LoggedEvent>): ReadonlyArray<LoggedEvent> => {
  const keyOf = ({ boot, node }: LoggedEvent): string => `${boot} ${node}`
  const joins = Map.groupBy(changes.filter(({ kind }) => kind === "NodeJoined"), keyOf)
  return changes.filter((change) =>
    change.kind !== "NodeDied" || !joins.get(keyOf(change))?.some(({ untilMs }) => untilMs > change.untilMs)
  )
}

/** Returns the changes that any node has logged since `sinceMs`, each once, the oldest first. */
const memberChangesOf = (nodes: ReadonlyArray<NodeRecord>, sinceMs = -Infinity): ReadonlyArray<LoggedEvent> =>
  distinctReports(nodes.map(({ events, node }) => ({
    node,
    events: withoutFalseDeaths(events.filter(({ kind, untilMs }) => MEMBER_CHANGES.has(kind) && untilMs >= sinceMs))
  }))).map(({ event }) => event).sort((a, b) => a.atMs - b.atMs || a.boot - b.boot)

/** Returns the nodes whose records may be missing, because they don't respond, or have stopped since `sinceMs`. */
export const nodesWithGaps = (nodes: ReadonlyArray<NodeRecord>, sinceMs?: number): ReadonlyArray<string> => {
  const stopped = memberChangesOf(nodes, sinceMs).filter(({ kind }) => kind !== "NodeJoined")
  const silent = nodes.filter(({ isGone, isSilent }) => isSilent && !isGone)
  return [...new Set([...stopped, ...silent].map(({ node }) => node))].sort()
}

/**
 * Reports nodes that keep dying. Restarted nodes may have new ids, so the deaths of all nodes count. A node must have
 * died after joining since the first death: nodes that only die together have lost a machine or a zone.
 */
export const crashLoops = (nodes: ReadonlyArray<NodeRecord>, nowMs: number): ReadonlyArray<Finding> => {
  const changes = memberChangesOf(nodes, nowMs - CRASH_LOOP_MINUTES * 60_000)
  const deaths = changes.filter(({ kind }) => kind === "NodeDied")
  if (deaths.length < CRASH_LOOP_DEATHS) return []
  const joins = changes.slice(changes.indexOf(deaths[0]!)).filter(({ kind }) => kind === "NodeJoined")
  const hasDiedSince = (join: LoggedEvent): boolean =>
    deaths.some(({ atMs, boot, node }) => node === join.node && boot === join.boot && atMs >= join.atMs)
  if (!joins.some(hasDiedSince)) return []
  const ids = [...new Set(deaths.map(({ node }) => node))]
  const period = `in the last ${CRASH_LOOP_MINUTES} minutes`
  return [{
    of: "cluster",
    isWell: false,
    text: ids.length === 1
      ? `${quoteNodes(ids)} is in a crash loop: it has died ${deaths.length} times ${period}`
      : `Nodes are in a crash loop: ${deaths.length} have died ${period}, most recently "${deaths.at(-1)!.node}"`,
    advice: "check the end of its log, and whether its memory limit or a health check ends it"
  }]
}
