/**
 * Writes figures of the stored runs into the pages that quote them: `node bench/quote.ts`. Each figure is quoted from one run
 * only. A test compares the pages with the runs.
 */
import { readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { type RuntimeName, runtimeNames } from "../scripts/runtimes.ts"
import { figureOf, headlines } from "./families.ts"
import { workloads } from "./goals.ts"
import { cellsOfRounds, COLUMNS, loadAverages, loadResults } from "./incidents/results.ts"
import { type Line, PUBLISHED } from "./measure.ts"
import { quotedRuns, type ReadmeRows, readmeRows, type Row } from "./quoted.ts"
import { loadRun, type Run, RUN_NAMES, type RunName } from "./results.ts"

const at = (path: string): URL => new URL(`../${path}`, import.meta.url)

/** Says how many times as fast as its yardstick a figure is, with the range of its rounds. Throws if those were too few or short. */
export const timesAsFast = ({ id, params, range, ratio, rounds, unit, value }: Line): string | undefined => {
  if (ratio === undefined || ratio === 0) return undefined
  // A round with a fixed number of keystrokes is measured by its processor time.
  const roundMs = Number(params["roundMs"] ?? Number(params["keys"]) * value / 1000)
  const [isEnough, least] = "removal" in params ? [rounds >= PUBLISHED.removals, `${PUBLISHED.removals} rounds`] : [
    rounds >= PUBLISHED.rounds && roundMs >= PUBLISHED.roundMs,
    `${PUBLISHED.rounds} rounds of ${PUBLISHED.roundMs} ms`
  ]
  if (range === undefined || !isEnough) throw new Error(`The ratio of ${id} needs at least ${least}`)
  const speeds = unit === "ops/s" ? [ratio, ...range] : [1 / ratio, 1 / range[1], 1 / range[0]]
  const [times, lowest, highest] = speeds.map((speed) => speed >= 10 ? speed.toFixed(0) : speed.toPrecision(2))
  return `${times}× (${lowest}–${highest})`
}

/** Says how many times its yardstick's memory a figure takes. Such rounds don't end by time, so any length is accepted. */
const timesAsLarge = ({ range, ratio }: Line): string | undefined =>
  ratio === undefined || range === undefined
    ? undefined
    : `${ratio.toPrecision(2)}× as much (${range.map((end) => end.toPrecision(2)).join("–")})`

const titleOf = (name: RuntimeName): string => name[0]!.toUpperCase() + name.slice(1)

const runtimesOf = ({ versions }: Run): Array<RuntimeName> => runtimeNames.filter((name) => name in versions)

/** A cell for each runtime of a run. A missing figure is an error, since an empty cell would hide a runtime's failure. */
export const cellsOf = (
  run: Run,
  id: string,
  show: (line: Line) => string | undefined,
  runtimes: ReadonlyArray<RuntimeName> = runtimesOf(run)
): Array<string> =>
  runtimes.map((runtime) => {
    const line = run.lines.find((one) => one.id === id && one.runtime === runtime)
    const cell = line === undefined ? undefined : show(line)
    if (cell === undefined) throw new Error(`The stored run has no ${id} on ${runtime}`)
    return cell
  })

/** Formats a value with two significant digits, since runs differ in the second one. */
const rounded = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: 2 })

const amount = (value: number, unit: Line["unit"]): string =>
  unit === "ops/s" ? `${rounded(value)}/s` : `${rounded(value)} ${unit === "us" ? "µs" : unit}`

type Cells = ReadonlyArray<string>

/** A table whose columns of runtimes are aligned to the right. */
const table = (head: Cells, rows: ReadonlyArray<Cells>): string =>
  [head, head.map((title) => runtimeNames.map(titleOf).includes(title) ? "---:" : "---"), ...rows]
    .map((cells) => `| ${cells.join(" | ")} |`).join("\n")

const cellOf = (line: Line, beside: Row["beside"], isFurther = false): string | undefined => {
  const value = amount(line.value, line.unit)
  if (beside === undefined) return value
  const times = line.unit === "bytes" ? timesAsLarge(line) : timesAsFast(line)
  return times === undefined || isFurther ? times : `${value}, ${times}`
}

/** A figure with several yardsticks has its description and value in the first of its rows only. */
export const figureTable = (run: Run, rows: ReadonlyArray<Row>): string =>
  table(
    ["", "compared with", ...runtimesOf(run).map(titleOf)],
    rows.map(({ beside, id, what }, index) => {
      const isFurther = rows[index - 1]?.what === what
      return [isFurther ? "" : what, beside ?? "", ...cellsOf(run, id, (line) => cellOf(line, beside, isFurther))]
    })
  )

/** The figure of Sworm and that of its yardstick, on Node. */
const comparedCells = (run: Run, { hasNoPeer, id }: ReadmeRows["rows"][number]): Cells => {
  const cells = (field: "value" | "yardstickValue"): Cells =>
    cellsOf(run, id, (line) => line[field] === undefined ? undefined : amount(line[field], line.unit), ["node"])
  return [...cells("value"), ...hasNoPeer ? ["Not measured"] : cells("yardstickValue")]
}

/**
 * The last rows of the README's comparison, and their machines. The first mark is at the end of the row before them, since
 * a line of its own would end the table.
 */
const readmeFigures = (): string => {
  const lines = readmeRows.flatMap(({ rows, run }) =>
    rows.map((row) => `| ${[row.what, ...comparedCells(loadRun(run), row)].join(" | ")} |`)
  )
  const notes = readmeRows.map(({ about, run }) => `- ${about}.\n  Measured on ${loadRun(run).machine}.`)
  return [...lines, "", "The figures are from `npm run bench`, on Node:", "", ...notes].join("\n")
}

/** Figures of PostgreSQL have no rows of their own, since they are those of SQLite. */
const workloadTable = (): string =>
  table(
    ["id", "what is measured", "unit", "yardstick", "needs `--all`"],
    Object.entries(workloads).filter(([id]) => !id.startsWith("stored.postgres.")).map(([id, workload]) => [
      `\`${id.replace("sqlite", "DB")}\``,
      workload.what,
      workload.unit,
      workload.yardstick ?? "",
      headlines.includes(figureOf(id)) ? "" : "yes"
    ])
  )

const runText = ({ command, machine }: Pick<Run, "command" | "machine">): string =>
  `Measured by \`${command}\`, on ${machine}`

const runDetails = (run: Run): string => {
  const runtimes = runtimesOf(run).map((name) => `${titleOf(name)} ${run.versions[name]}`)
  const server = run.lines.map(({ params }) => `${params["database"]}`).find((one) => one.startsWith("PostgreSQL"))
  return `${runText(run)}; ${[...runtimes, ...server === undefined ? [] : [server]].join(", ")}:`
}

const section = (name: RunName): string => {
  const [run, { heading, rows }] = [loadRun(name), quotedRuns[name]]
  return [`### ${heading}`, runDetails(run), figureTable(run, rows)].join("\n\n")
}

const incidentSection = (): string => {
  const results = loadResults()
  const rows = Object.entries(results.incidents).map(([id, rounds]) => cellsOfRounds(id, rounds))
  const about = `${runText(results)}, at a load average of ${loadAverages(results)}; ${results.versions}:`
  return ["### How failures affect callers", about, table(COLUMNS, rows)].join("\n\n")
}

/** The pages that quote figures, and the text between their marks. */
export const readQuotes = (): Readonly<Record<string, string>> => ({
  "README.md": readmeFigures(),
  "bench/README.md": [...RUN_NAMES.map(section), incidentSection(), "## What is measured", workloadTable()].join("\n\n")
})

const MARKS = ["<!-- figures -->", "<!-- end of figures -->"] as const

const marksIn = (page: string): readonly [from: number, to: number] => {
  const [from, to] = MARKS.map((mark) => page.indexOf(mark)) as [number, number]
  if (from < 0 || to < from) throw new Error(`The page has no ${MARKS.join(" … ")}`)
  return [from + MARKS[0].length, to]
}

/** Returns the text between a page's marks. */
export const quotedIn = (page: string): string => page.slice(...marksIn(page)).trim()

export const writeQuotes = (): void => {
  for (const [path, text] of Object.entries(readQuotes())) {
    const page = readFileSync(at(path), "utf8")
    const [from, to] = marksIn(page)
    writeFileSync(at(path), `${page.slice(0, from)}\n${text}\n${page.slice(to)}`)
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeQuotes()
