/**
 * Helpers for time series. A `Series` has one column (an array of values over time) for each metric, with `null` for
 * unknown values.
 */
import type { Series } from "../../responses.ts"

export type Values = ReadonlyArray<number | null>

/** Applies a function to the array of values of each metric in a `Series`. */
export const mapSeries = <A>(series: Series, map: (values: Values) => A): Readonly<Record<keyof Series, A>> => {
  const columns = Object.entries(series) as ReadonlyArray<[keyof Series, Values]>
  return Object.fromEntries(columns.map(([name, values]) => [name, map(values)])) as Record<keyof Series, A>
}

/** The fewest points that a chart shows. */
const MIN_POINTS = 12

/**
 * Returns the index at which a chart begins. Leading unknown values are skipped, so that a new cluster's charts aren't
 * mostly empty.
 */
export const startOf = (columns: ReadonlyArray<Values>): number => {
  const length = columns[0]?.length ?? 0
  const firstKnownIndexes = columns.map((values) => values.findIndex((value) => value !== null)).filter((index) =>
    index >= 0
  )
  return Math.max(0, Math.min(...firstKnownIndexes, length - MIN_POINTS))
}
