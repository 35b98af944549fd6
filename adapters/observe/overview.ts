/**
 * Turns the measurements that the nodes have recorded into the time series of `/overview`. Each node records one
 * _point_ of measurements for each period of `SAMPLE_INTERVAL_MS`, and `slot` is the number of a period.
 */
import { type MetricsPoint, type NodeRecord, SAMPLE_INTERVAL_MS } from "../../src/services/inspection/clusterRecord.ts"
import { addSparse, makeLatencies, percentile } from "../../src/util/pacing/latencyHistogram.ts"
import type { Series } from "./responses.ts"

/**
 * The maximum number of values in a chart's time series. Longer series are shortened by combining adjacent
 * measurements.
 */
const MAX_SERIES_LENGTH = 180
/** The charts wait at most this many recording periods for a node whose latest measurements are missing. */
const MAX_LATE_PERIODS = 3
const MAX_CACHED_CHARTS = 4

export interface Charts {
  readonly fromMs: number
  readonly everyMs: number
  readonly cluster: Series
  readonly nodes: ReadonlyMap<string, Series>
}

/**
 * The recorded measurements that are combined into one value of a series. In the cluster's series, they come from all
 * nodes.
 */
interface Bucket {
  readonly points: Array<MetricsPoint>
  /** The number of recording periods that the points cover. */
  periodCount: number
}

const roundToHundredths = (value: number): number => Math.round(value * 100) / 100
const roundMs = (value: number | undefined): number | null =>
  value === undefined ? null : value < 1 ? Math.round(value * 1000) / 1000 : roundToHundredths(value)

const sum = (points: ReadonlyArray<MetricsPoint>, value: (point: MetricsPoint) => number): number => {
  let total = 0
  for (const point of points) total += value(point)
  return total
}

const seriesOf = (buckets: ReadonlyArray<Bucket>, movesOf: (point: MetricsPoint) => number): Series => {
  const column = (value: (bucket: Bucket) => number | null): ReadonlyArray<number | null> =>
    buckets.map((bucket) => bucket.points.length === 0 ? null : value(bucket))
  const perSecond = (value: (point: MetricsPoint) => number) =>
    column(({ points, periodCount }) =>
      roundToHundredths(sum(points, value) * 1000 / (periodCount * SAMPLE_INTERVAL_MS))
    )
  const mean = (value: (point: MetricsPoint) => number) =>
    column(({ points, periodCount }) => Math.round(sum(points, value) / periodCount))
  const ifRoomsAreUsed = (values: ReadonlyArray<number | null>): ReadonlyArray<number | null> =>
    values.map((value, at) => buckets[at]!.points.some((point) => point.roomConnections !== undefined) ? value : null)
  const latencies = makeLatencies()
  const percentiles = buckets.map(({ points }): readonly [number | null, number | null] => {
    latencies.fill(0)
    for (const point of points) addSparse(latencies, point.latencies)
    return [roundMs(percentile(latencies, 0.5)), roundMs(percentile(latencies, 0.99))]
  })
  return {
    calls: perSecond(({ calls }) => calls),
    errors: perSecond(({ errors }) => errors),
    p50: percentiles.map(([p50]) => p50),
    p99: percentiles.map(([, p99]) => p99),
    processes: mean(({ processes }) => processes),
    moves: perSecond(movesOf),
    memory: mean(({ memoryBytes }) => memoryBytes),
    lag: column(({ points }) => points.reduce((maxLagMs, { lagMs }) => Math.max(maxLagMs, lagMs), 0)),
    roomConnections: ifRoomsAreUsed(mean(({ roomConnections }) => roomConnections ?? 0)),
    roomEvents: ifRoomsAreUsed(perSecond(({ roomEvents }) => roomEvents ?? 0))
  }
}

/**
 * Returns the end of the last recording period that all nodes have reported, since a sum that lacks some nodes would be
 * too low. Nodes that lag by more than `MAX_LATE_PERIODS` are not awaited.
 */
export const endOf = (nodes: ReadonlyArray<NodeRecord>, slot: number): number => {
  let end = slot
  for (const { isSilent, points } of nodes) {
    const lastPoint = points.at(-1)
    if (!isSilent && lastPoint !== undefined) end = Math.min(end, lastPoint.slot + 1)
  }
  return Math.max(end, slot - MAX_LATE_PERIODS)
}

/**
 * Builds the charts for the `minutes` before the period `end`. Their buckets have equal length, and are aligned to the
 * clock.
 */
export const chartsOf = (nodes: ReadonlyArray<NodeRecord>, minutes: number, end: number): Charts => {
  const periods = minutes * 60_000 / SAMPLE_INTERVAL_MS
  const periodsPerBucket = Math.ceil(periods / MAX_SERIES_LENGTH)
  const length = periods / periodsPerBucket
  const firstBucket = Math.ceil(end / periodsPerBucket) - length
  const makeBuckets = (): ReadonlyArray<Bucket> => Array.from({ length }, () => ({ points: [], periodCount: 0 }))
  const clusterBuckets = makeBuckets()
  const series = new Map<string, Series>()
  for (const { node, points } of nodes) {
    const nodeBuckets = makeBuckets()
    for (const point of points) {
      const index = Math.floor(point.slot / periodsPerBucket) - firstBucket
      if (point.slot >= end || index < 0) continue
      const [bucket, clusterBucket] = [nodeBuckets[index]!, clusterBuckets[index]!]
      bucket.points.push(point)
      clusterBucket.points.push(point)
      clusterBucket.periodCount = Math.max(clusterBucket.periodCount, ++bucket.periodCount)
    }
    series.set(node, seriesOf(nodeBuckets, ({ arrived, departed }) => arrived + departed))
  }
  const everyMs = periodsPerBucket * SAMPLE_INTERVAL_MS
  // The cluster's series counts only the departures of processes, because both the source and the target node record
  // each move.
  return {
    fromMs: firstBucket * everyMs,
    everyMs,
    cluster: seriesOf(clusterBuckets, ({ departed }) => departed),
    nodes: series
  }
}

/** Caches the charts for each number of minutes. Charts change only when a recording period ends. */
export class ChartCache {
  readonly #chartsByMinutes = new Map<number, { readonly key: string; readonly charts: Charts }>()

  chartsFor(nodes: ReadonlyArray<NodeRecord>, minutes: number, slot: number): Charts {
    const end = endOf(nodes, slot)
    const key = `${end} ${nodes.length}`
    const cachedCharts = this.#chartsByMinutes.get(minutes)
    if (cachedCharts?.key === key) return cachedCharts.charts
    const charts = chartsOf(nodes, minutes, end)
    this.#chartsByMinutes.delete(minutes)
    this.#chartsByMinutes.set(minutes, { key, charts })
    for (const oldest of this.#chartsByMinutes.keys()) {
      if (this.#chartsByMinutes.size > MAX_CACHED_CHARTS) this.#chartsByMinutes.delete(oldest)
    }
    return charts
  }
}

/** Returns a series of nulls, for a node that has sent no measurements. */
export const emptySeries = ({ cluster }: Charts): Series => {
  const nulls = cluster.calls.map(() => null)
  return {
    calls: nulls,
    errors: nulls,
    p50: nulls,
    p99: nulls,
    processes: nulls,
    moves: nulls,
    memory: nulls,
    lag: nulls,
    roomConnections: nulls,
    roomEvents: nulls
  }
}
