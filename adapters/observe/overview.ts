/** Series of the recorded points, for `/overview`. */
import { type NodeRecord, type Point, POINT_MS } from "../../src/services/inspection/clusterRecord.ts"
import { addSparse, makeLatencies, percentile } from "../../src/util/latencies.ts"
import type { Series } from "./responses.ts"

/** Points are combined, so that a series has at most this many. */
const MAX_LENGTH = 180
/** A node that has not reported its last points for this many periods no longer holds up the others. */
const MAX_LATE = 3
const MAX_SHARED = 4

export interface Charts {
  readonly fromMs: number
  readonly everyMs: number
  readonly cluster: Series
  readonly nodes: ReadonlyMap<string, Series>
}

/** The recorded points that one point of a series combines; several of each node in the series of the cluster. */
interface Cell {
  readonly points: Array<Point>
  /** How many periods they cover. */
  slots: number
}

const rounded = (value: number): number => Math.round(value * 100) / 100
const ms = (value: number | undefined): number | null =>
  value === undefined ? null : value < 1 ? Math.round(value * 1000) / 1000 : rounded(value)

const sum = (points: ReadonlyArray<Point>, value: (point: Point) => number): number => {
  let all = 0
  for (const point of points) all += value(point)
  return all
}

const seriesOf = (cells: ReadonlyArray<Cell>, movesOf: (point: Point) => number): Series => {
  const column = (value: (cell: Cell) => number | null): ReadonlyArray<number | null> =>
    cells.map((cell) => cell.points.length === 0 ? null : value(cell))
  const perSecond = (value: (point: Point) => number) =>
    column(({ points, slots }) => rounded(sum(points, value) * 1000 / (slots * POINT_MS)))
  const mean = (value: (point: Point) => number) =>
    column(({ points, slots }) => Math.round(sum(points, value) / slots))
  const latencies = makeLatencies()
  const percentiles = cells.map(({ points }): readonly [number | null, number | null] => {
    latencies.fill(0)
    for (const point of points) addSparse(latencies, point.latencies)
    return [ms(percentile(latencies, 0.5)), ms(percentile(latencies, 0.99))]
  })
  return {
    calls: perSecond(({ calls }) => calls),
    errors: perSecond(({ errors }) => errors),
    p50: percentiles.map(([p50]) => p50),
    p99: percentiles.map(([, p99]) => p99),
    processes: mean(({ processes }) => processes),
    moves: perSecond(movesOf),
    memory: mean(({ memoryBytes }) => memoryBytes),
    lag: column(({ points }) => points.reduce((most, { lagMs }) => Math.max(most, lagMs), 0))
  }
}

/**
 * The end of the last period that all nodes have reported: without some, the sums would be wrong. Nodes that are late for
 * longer don't count.
 */
export const endOf = (nodes: ReadonlyArray<NodeRecord>, slot: number): number => {
  let end = slot
  for (const { isSilent, points } of nodes) {
    const last = points.at(-1)
    if (!isSilent && last !== undefined) end = Math.min(end, last.slot + 1)
  }
  return Math.max(end, slot - MAX_LATE)
}

/** Divides the last minutes before the period `end` into points of equal length, aligned to the clock. */
export const chartsOf = (nodes: ReadonlyArray<NodeRecord>, minutes: number, end: number): Charts => {
  const periods = minutes * 60_000 / POINT_MS
  const each = Math.ceil(periods / MAX_LENGTH)
  const length = periods / each
  const first = Math.ceil(end / each) - length
  const makeCells = (): ReadonlyArray<Cell> => Array.from({ length }, () => ({ points: [], slots: 0 }))
  const all = makeCells()
  const series = new Map<string, Series>()
  for (const { node, points } of nodes) {
    const own = makeCells()
    for (const point of points) {
      const at = Math.floor(point.slot / each) - first
      if (point.slot >= end || at < 0) continue
      const [cell, shared] = [own[at]!, all[at]!]
      cell.points.push(point)
      shared.points.push(point)
      shared.slots = Math.max(shared.slots, ++cell.slots)
    }
    series.set(node, seriesOf(own, ({ arrived, departed }) => arrived + departed))
  }
  const everyMs = each * POINT_MS
  // each move has a source and a target, and counts once
  return { fromMs: first * everyMs, everyMs, cluster: seriesOf(all, ({ departed }) => departed), nodes: series }
}

/** Charts change when a period is over: until then all responses for the same minutes share them. */
export class SharedCharts {
  readonly #shared = new Map<number, { readonly key: string; readonly charts: Charts }>()

  of(nodes: ReadonlyArray<NodeRecord>, minutes: number, slot: number): Charts {
    const end = endOf(nodes, slot)
    const key = `${end} ${nodes.length}`
    const known = this.#shared.get(minutes)
    if (known?.key === key) return known.charts
    const charts = chartsOf(nodes, minutes, end)
    this.#shared.delete(minutes)
    this.#shared.set(minutes, { key, charts })
    for (const oldest of this.#shared.keys()) if (this.#shared.size > MAX_SHARED) this.#shared.delete(oldest)
    return charts
  }
}

/** The series of a node without a record. */
export const emptySeries = ({ cluster }: Charts): Series => {
  const nothing = cluster.calls.map(() => null)
  return {
    calls: nothing,
    errors: nothing,
    p50: nothing,
    p99: nothing,
    processes: nothing,
    moves: nothing,
    memory: nothing,
    lag: nothing
  }
}
