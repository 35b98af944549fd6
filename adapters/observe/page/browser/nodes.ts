/** Summaries of the nodes: their recent values, and whether they need attention. */
import type { OverviewNode, OverviewResponse, Series } from "../../responses.ts"
import { compareNames } from "../../../../src/util/compareNames.ts"
import { mapSeries, type Values } from "./series.ts"

const RECENT_MS = 60_000
/**
 * A node counts as slow if its p99 latency exceeds both `SLOW_MS` and this multiple of the median p99 latency of all
 * nodes.
 */
const SLOW_FACTOR = 3
const SLOW_MS = 50
/** A node counts as overloaded if its event loop typically lags by more than this. */
const OVERLOADED_LAG_MS = 250

export type Level = "ok" | "warning" | "critical" | "unknown"

export interface NodeSummary {
  readonly node: OverviewNode
  readonly level: Level
  /** The status that the operator sees, such as "alive", "dead" or "slow". */
  readonly status: string
  /** Whether the node sends measurements. Otherwise its last values say nothing about the present. */
  readonly isReporting: boolean
  /**
   * The median of each metric over the last minute, which a single slow call can't distort. Failures have their mean,
   * since a median would hide them for half a minute. All values are `null` unless the node is reporting.
   */
  readonly recent: Readonly<Record<keyof Series, number | null>>
}

const medianOf = (values: Values): number | null => {
  const knownValues = values.filter((value) => value !== null).sort((a, b) => a - b)
  return knownValues[knownValues.length >> 1] ?? null
}

const meanOf = (values: Values): number | null => {
  const knownValues = values.filter((value) => value !== null)
  return knownValues.length === 0 ? null : knownValues.reduce((sum, value) => sum + value) / knownValues.length
}

const isReporting = ({ isSilent, status }: OverviewNode): boolean => status !== "dead" && !isSilent

/**
 * Returns the median of a metric, or `null` unless more than half of its values are known. A node that has just started
 * is thus not marked as slow because of a few values.
 */
const reliableMedianOf = (values: Values): number | null =>
  values.filter((value) => value !== null).length > values.length / 2 ? medianOf(values) : null

const levelAndStatusOf = (
  { cordoned, isSilent, status }: OverviewNode,
  { lag, p99 }: NodeSummary["recent"],
  slowThresholdMs: number
): readonly [Level, string] => {
  if (status === "dead") return ["critical", "dead"]
  if (status !== "alive") return ["warning", status]
  if (isSilent) return ["unknown", "no data"]
  if (lag !== null && lag > OVERLOADED_LAG_MS) return ["warning", "overloaded"]
  if (p99 !== null && p99 > slowThresholdMs) return ["warning", "slow"]
  return ["ok", cordoned ? "cordoned" : "alive"]
}

const LEVEL_ORDER: Readonly<Record<Level, number>> = { critical: 0, warning: 1, unknown: 2, ok: 3 }

/** Summarises the nodes. Nodes that need attention come first, and ties are sorted by id. */
export const summarise = ({ everyMs, nodes }: OverviewResponse): ReadonlyArray<NodeSummary> => {
  const pointCount = Math.max(1, Math.round(RECENT_MS / everyMs))
  const recentSeries = nodes.map((node) =>
    mapSeries(node.series, (values) => isReporting(node) ? values.slice(-pointCount) : [])
  )
  const recentMedians = recentSeries.map((series) => mapSeries(series, medianOf))
  const slowThresholdMs = Math.max(SLOW_MS, (medianOf(recentMedians.map(({ p99 }) => p99)) ?? 0) * SLOW_FACTOR)
  return nodes.map((node, index) => {
    const recent = { ...recentMedians[index]!, errors: meanOf(recentSeries[index]!.errors) }
    const [level, status] = levelAndStatusOf(node, mapSeries(recentSeries[index]!, reliableMedianOf), slowThresholdMs)
    return { node, level, status, isReporting: isReporting(node), recent }
  }).sort((a, b) => LEVEL_ORDER[a.level] - LEVEL_ORDER[b.level] || compareNames(a.node.node, b.node.node))
}
