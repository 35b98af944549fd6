/** Compares a run with a stored one: lists figures that are worse by more than the spread of either. */
import { goalOf } from "./goals.ts"
import { type Line, readLine } from "./measure.ts"

export interface Worse {
  readonly id: string
  readonly runtime: Line["runtime"]
  readonly before: number
  readonly now: number
  /** Whether the figure is worse, or its ratio to the yardstick. */
  readonly of: "value" | "ratio"
  /** The relative change. */
  readonly by: number
  /** The larger spread of the two. */
  readonly spread: number
}

export const readRun = (text: string): Array<Line> =>
  text.split("\n").map(readLine).filter((line) => line !== undefined)

/** How much worse it is than before, as a part of that; negative if it is better. */
const lossOf = (unit: Line["unit"], before: number, now: number): number => {
  const more = unit === "ops/s" ? before - now : now - before
  return before === 0 ? (more > 0 ? Infinity : 0) : more / Math.abs(before)
}

/** The spread that is assumed for a figure of a single round. */
const SINGLE_ROUND_SPREAD = 0.2

const noiseOf = ({ rounds, spread }: Line): number => rounds === 1 ? SINGLE_ROUND_SPREAD : spread

/**
 * Returns `undefined` unless the figure is worse by more than the spread. If the goal is a ratio, the ratios are
 * compared.
 */
export const worse = (before: Line, now: Line): Worse | undefined => {
  const ratios = goalOf(now)?.of === "ratio" && before.ratio !== undefined && now.ratio !== undefined
    ? [before.ratio, now.ratio] as const
    : undefined
  const [was, is] = ratios ?? [before.value, now.value]
  const by = lossOf(now.unit, was, is)
  const spread = Math.max(noiseOf(before), noiseOf(now))
  const { id, runtime } = now
  return by > spread ? { id, runtime, before: was, now: is, of: ratios ? "ratio" : "value", by, spread } : undefined
}

/** Whether the line repeats the figure of another one, with a further yardstick for which it has no goal. */
const isRepeated = (line: Line, lines: ReadonlyArray<Line>): boolean =>
  goalOf(line) === undefined &&
  lines.some(({ id, runtime, value }) =>
    line.id.startsWith(`${id}.`) && line.runtime === runtime && line.value === value && line.yardstick !== undefined
  )

export interface Comparison {
  readonly worse: ReadonlyArray<Worse>
  readonly compared: number
  /** Number of figures that only one of the runs has measured with `--quick`: these can't be compared. */
  readonly incomparable: number
}

/** Compares the figures that both runs have. */
export const compare = (stored: ReadonlyArray<Line>, run: ReadonlyArray<Line>): Comparison => {
  const found: Array<Worse> = []
  let [compared, incomparable] = [0, 0]
  for (const line of run) {
    const before = stored.find(({ id, runtime, unit }) =>
      id === line.id && runtime === line.runtime && unit === line.unit
    )
    if (before === undefined || isRepeated(line, run)) continue
    if (before.params["quick"] !== line.params["quick"]) {
      incomparable++
      continue
    }
    compared++
    const loss = worse(before, line)
    if (loss !== undefined) found.push(loss)
  }
  return { worse: found, compared, incomparable }
}

export const worseText = ({ before, by, id, now, of, runtime, spread }: Worse): string => {
  const what = of === "ratio" ? " (by its yardstick)" : ""
  const percent = (part: number): string => Number.isFinite(part) ? `${(part * 100).toFixed(1)} %` : "all of it"
  return `worse: ${id} on ${runtime}${what}: ${before} before, ${now} now; by ${percent(by)}, spread ${percent(spread)}`
}
