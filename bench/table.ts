/** Prints figures as a table, with the results of each runtime. */
import { goalOf, goalText, verdictOf } from "./goals.ts"
import type { Line } from "./measure.ts"

const columns: ReadonlyArray<readonly [title: string, width: number, isNumber: boolean]> = [
  ["figure", 32, false],
  ["runtime", 8, false],
  ["value", 14, true],
  ["unit", 8, false],
  ["spread", 8, true],
  ["× yardstick", 12, true],
  ["goal", 24, false],
  ["", 7, false],
  ["yardstick", 0, false]
]

const rowOf = (cells: ReadonlyArray<string>): string =>
  columns.map(([, width, isNumber], at) => {
    const cell = cells[at] ?? ""
    return isNumber ? cell.padStart(width) : cell.padEnd(width)
  }).join(" ").trimEnd()

export const header: string = rowOf(columns.map(([title]) => title))

const shown = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: 4 })

export const row = (line: Line): string => {
  const beside = line.yardstick === undefined ? "" : `${line.yardstick}: ${shown(line.yardstickValue ?? 0)}`
  return rowOf([
    line.id,
    line.runtime,
    shown(line.value),
    line.unit,
    `${(line.spread * 100).toFixed(0)} %`,
    line.ratio === undefined ? "" : shown(line.ratio),
    goalText(line),
    verdictOf(line) ?? "",
    beside
  ])
}

/** By which factor a figure is better than another one. */
const betterThan = (one: Line, other: Line): number => {
  const isRatio = goalOf(one)?.of === "ratio"
  const of = (line: Line): number => isRatio ? line.ratio ?? line.value : line.value
  const by = of(one) / of(other)
  return one.unit === "ops/s" ? by : 1 / by
}

/** The best of the lines of one figure. */
export const bestOf = (same: ReadonlyArray<Line>): Line =>
  same.reduce((one, other) => betterThan(other, one) > 1 ? other : one)

export interface Summary {
  readonly best: Line
  readonly verdict: "met" | "missed"
  /** Runtimes that are under half of the best. */
  readonly behind: ReadonlyArray<Line>
}

/** Goals are for the best of the runtimes; none of the others is to be under half of it. */
export const summaries = (lines: ReadonlyArray<Line>): Array<Summary> => {
  const ids = [...new Set(lines.map(({ id }) => id))]
  return ids.flatMap((id) => {
    const same = lines.filter((line) => line.id === id)
    const best = bestOf(same)
    const verdict = verdictOf(best)
    if (verdict === undefined) return []
    return [{ best, verdict, behind: same.filter((line) => betterThan(best, line) > 2) }]
  })
}

export const summaryText = (all: ReadonlyArray<Summary>): string => {
  const missed = all.filter(({ verdict }) => verdict === "missed").map(({ best }) => best.id)
  const behind = all.flatMap((one) => one.behind.map(({ id, runtime }) => `${id} on ${runtime}`))
  return [
    `${all.length - missed.length} of ${all.length} goals met by the best of the runtimes`,
    ...missed.length > 0 ? [`missed: ${missed.join(", ")}`] : [],
    ...behind.length > 0 ? [`under half of the best: ${behind.join(", ")}`] : []
  ].join("\n")
}
