/** The stored run in `bench/results/incidents.json`, and its rows in the manual. */
import { readFileSync, writeFileSync } from "node:fs"
import type { Noticed } from "./callers.ts"
import { incidentOf } from "./catalog.ts"
import type { Activity } from "./journal.ts"

/** The result of one round. */
export interface Outcome extends Noticed {
  readonly wrongTotals: number
  /** The processes that have started since the incident began. */
  readonly starts: number
  readonly overlapMs: Readonly<Record<Activity, number>>
  /** The machine's, at the end of the round. */
  readonly loadAverage: number
}

export interface Results {
  readonly command: string
  readonly machine: string
  readonly versions: string
  readonly incidents: Readonly<Record<string, ReadonlyArray<Outcome>>>
}

const file = new URL("../results/incidents.json", import.meta.url)

export const saveResults = (results: Results): void => writeFileSync(file, `${JSON.stringify(results, null, 2)}\n`)

export const loadResults = (): Results => JSON.parse(readFileSync(file, "utf8"))

export const COLUMNS: ReadonlyArray<string> = [
  "incident",
  "longest pause",
  "failed calls",
  "wrong totals",
  "longest overlap"
]

const TITLES: Readonly<Record<Activity, string>> = { handlers: "handlers", run: "`run`", resources: "resources" }

const range = (values: ReadonlyArray<number>, digits = 0): string =>
  [...new Set([Math.min(...values), Math.max(...values)].map((value) => value.toFixed(digits)))].join(" to ")

/** Says how busy the machine was. */
export const loadAverages = ({ incidents }: Results): string =>
  range(Object.values(incidents).flat().map(({ loadAverage }) => loadAverage))

/** Each range is from the best round to the worst. */
export const cellsOfRounds = (id: string, rounds: ReadonlyArray<Outcome>): Array<string> => {
  const overlaps = (Object.keys(TITLES) as Array<Activity>).flatMap((activity) => {
    const longestMs = Math.max(...rounds.map(({ overlapMs }) => overlapMs[activity]))
    return longestMs === 0 ? [] : [`${TITLES[activity]} ${(longestMs / 1000).toPrecision(2)} s`]
  })
  return [
    incidentOf(id).what,
    `${range(rounds.map(({ pauseMs }) => pauseMs / 1000), 1)} s`,
    range(rounds.map(({ failed }) => Object.values(failed).reduce((sum, count) => sum + count, 0))),
    range(rounds.map(({ wrongTotals }) => wrongTotals)),
    overlaps.join(", ") || "none"
  ]
}
