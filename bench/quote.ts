/**
 * Writes figures of the stored runs into the pages that quote them: `node bench/quote.ts`. Each table is of one run, and each
 * figure is quoted from one run only. A test compares the pages with the runs.
 */
import { readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { type RuntimeName, runtimeNames } from "../scripts/runtimes.ts"
import { families, headlines } from "./families.ts"
import { goalOf, goalText, verdictOf, workloads } from "./goals.ts"
import type { Line } from "./measure.ts"
import { crowdRows, otherRows, readmeRows, referenceRows, type Row, workflowRows } from "./quoted.ts"
import { hasRun, loadRun, type Run, type RunName } from "./results.ts"
import { bestOf } from "./table.ts"

const at = (path: string): URL => new URL(`../${path}`, import.meta.url)

/** The run from which a line is quoted: that of the figure with the longest id that begins the line's. */
export const runOf = (id: string): RunName => {
  const [figure = id] = families.flatMap(({ ids }) => ids).filter((one) => `${id}.`.startsWith(`${one}.`))
    .sort((one, other) => other.length - one.length)
  if (headlines.includes(figure)) return "reference"
  const isIn = (rows: ReadonlyArray<Row>): boolean => rows.some((row) => row.id === figure)
  return isIn(workflowRows) ? "workflows" : isIn(crowdRows) ? "crowds" : "all"
}

/** How many times as fast as its yardstick: of rates the ratio, of times its reciprocal. */
const speedOf = ({ ratio, unit }: Line): number | undefined =>
  ratio === undefined || ratio === 0 ? undefined : unit === "ops/s" ? ratio : 1 / ratio

export const timesAsFast = (line: Line): string | undefined => {
  const times = speedOf(line)
  return times === undefined ? undefined : times >= 10 ? times.toFixed(0) : times.toPrecision(2)
}

const titleOf = (name: RuntimeName): string => name[0]!.toUpperCase() + name.slice(1)

const runtimesOf = ({ versions }: Run): Array<RuntimeName> => runtimeNames.filter((name) => name in versions)

/** A cell for each runtime of a run. A missing figure is an error, since an empty cell would hide a runtime's failure. */
export const cellsOf = (run: Run, id: string, show: (line: Line) => string | undefined): Array<string> =>
  runtimesOf(run).map((runtime) => {
    const line = run.lines.find((one) => one.id === id && one.runtime === runtime)
    const cell = line === undefined ? undefined : show(line)
    if (cell === undefined) throw new Error(`The stored run has no ${id} on ${runtime}`)
    return cell
  })

/** Formats a value with two significant digits, since runs differ in the second one. */
const rounded = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: 2 })

const amount = (value: number, unit: Line["unit"]): string =>
  unit === "ops/s" ? `${rounded(value)}/s` : `${rounded(value)} ${unit === "us" ? "µs" : unit}`

/** A value, with its ratio if the goal is one. */
export const valueText = (line: Line): string => {
  const text = amount(line.value, line.unit)
  return goalOf(line)?.of === "ratio" && line.ratio !== undefined ? `${text} (${rounded(line.ratio)} ×)` : text
}

/** All yardsticks that were measured in the rounds of a line. */
export const besideText = (lines: ReadonlyArray<Line>, { id, runtime, unit }: Line): string =>
  lines.flatMap((line) => {
    const { yardstick, yardstickValue } = line
    const isBeside = line.runtime === runtime && (line.id === id || line.id === `${id}.${yardstick}`)
    return isBeside && yardstickValue !== undefined ? [`${yardstick}: ${amount(yardstickValue, unit)}`] : []
  }).join("; ")

type Cells = ReadonlyArray<string>

/** A table whose columns of runtimes are aligned to the right. */
const table = (head: Cells, rows: ReadonlyArray<Cells>): string =>
  [head, head.map((title) => runtimeNames.map(titleOf).includes(title) ? "---:" : "---"), ...rows]
    .map((cells) => `| ${cells.join(" | ")} |`).join("\n")

/** A figure with several yardsticks has its description and value in the first of its rows only. */
export const figureTable = (run: Run, rows: ReadonlyArray<Row>): string =>
  table(
    ["", "compared with", ...runtimesOf(run).map(titleOf)],
    rows.map(({ beside, id, what }, index) => {
      const isFurther = rows[index - 1]?.what === what
      const show = (line: Line): string | undefined => {
        const [value, times] = [amount(line.value, line.unit), timesAsFast(line)]
        if (beside === undefined) return value
        return times === undefined ? undefined : isFurther ? `(${times} ×)` : `${value} (${times} ×)`
      }
      return [isFurther ? "" : what, beside ?? "", ...cellsOf(run, id, show)]
    })
  )

const goalTable = (run: Run, name: RunName): string =>
  table(
    ["figure", "goal", "verdict", ...runtimesOf(run).map(titleOf), "beside the best of these"],
    Object.keys(workloads).filter((id) => runOf(id) === name).map((id) => {
      const cells = cellsOf(run, id, valueText)
      const best = bestOf(run.lines.filter((line) => line.id === id))
      return [`\`${id}\``, goalText(best), verdictOf(best) ?? "", ...cells, besideText(run.lines, best)]
    })
  )

/** Figures of PostgreSQL have no rows of their own, since they are those of SQLite. */
const workloadTable = (): string =>
  table(
    ["id", "what is measured", "unit", "yardstick", "goal", "needs `--all`"],
    Object.entries(workloads).filter(([id]) => !id.startsWith("stored.postgres.")).map(([id, workload]) => [
      `\`${id.replace("sqlite", "DB")}\``,
      workload.what,
      workload.unit,
      workload.yardstick ?? "",
      goalText({ id, unit: workload.unit }),
      runOf(id) === "reference" ? "" : "yes"
    ])
  )

const runText = ({ command, machine }: Run): string => `One run of \`${command}\`, on ${machine}`

const runDetails = (run: Run): string => {
  const runtimes = runtimesOf(run).map((name) => `${titleOf(name)} ${run.versions[name]}`)
  const server = run.lines.map(({ params }) => `${params["database"]}`).find((one) => one.startsWith("PostgreSQL"))
  return `${runText(run)}; ${[...runtimes, ...server === undefined ? [] : [server]].join(", ")}:`
}

const RUNS: ReadonlyArray<readonly [name: RunName, heading: string, rows: ReadonlyArray<Row>]> = [
  ["reference", "Headline figures", referenceRows],
  ["workflows", "Workflows", workflowRows],
  ["crowds", "Many names that wake at once", crowdRows],
  ["all", "Other figures", otherRows]
]

/** A section for each run that is stored. */
const sections = (tableOf: (run: Run, name: RunName, rows: ReadonlyArray<Row>) => string): string =>
  RUNS.filter(([name]) => hasRun(name)).flatMap(([name, heading, rows]) => {
    const run = loadRun(name)
    return [`### ${heading}`, runDetails(run), tableOf(run, name, rows)]
  }).join("\n\n")

/** The pages that quote figures, and the text between their marks. */
export const readQuotes = (): Readonly<Record<string, string>> => {
  const reference = loadRun("reference")
  return {
    "README.md": `${figureTable(reference, readmeRows)}\n\n${runText(reference)}.`,
    "docs/performance.md": sections((run, _, rows) => figureTable(run, rows)),
    "bench/README.md": `${sections(goalTable)}\n\n## What is measured\n\n${workloadTable()}`
  }
}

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
