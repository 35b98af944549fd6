/**
 * Writes figures of the stored runs, `reference.jsonl` and `busy.jsonl` in `bench/results`, into the docs:
 * `node bench/quote.ts`. A test compares the two.
 */
import { readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { runtimeNames } from "../scripts/runtimes.ts"
import { readRun } from "./compare.ts"
import { goalOf, goals, goalText } from "./goals.ts"
import type { Line } from "./measure.ts"
import { summaries, type Summary } from "./table.ts"

const at = (path: string): URL => new URL(`../${path}`, import.meta.url)

/** When and where the stored run was made. */
export interface About {
  readonly date: string
  readonly machine: string
  readonly versions: string
}

/** The quoted figures: id, description, and the yardstick beside it. */
const quoted: ReadonlyArray<readonly [id: string, what: string, beside: string]> = [
  ["call.local", "calls on the same node, one after the other", "effect/cluster"],
  ["call.local.100", "the same, 100 callers", "effect/cluster"],
  ["call.remote.effect-cluster", "calls to another node, one after the other", "effect/cluster"],
  ["call.remote.100.effect-cluster", "the same, 100 callers", "effect/cluster"],
  ["start.local.effect-cluster", "processes started on one node", "effect/cluster"],
  ["call.remote.100", "calls to another node, 100 callers", "as many messages there and back over raw `ws`"],
  [
    "start.cluster",
    "processes registered and placed over three nodes",
    "as many messages there and back over raw `ws`"
  ],
  ["etcd.register", "processes registered through etcd", "as many transactions of etcd alone"]
]

/** How many times as fast as its yardstick: of rates the ratio, of times its reciprocal. */
export const timesAsFast = ({ ratio, unit }: Line): string | undefined => {
  if (ratio === undefined || ratio === 0) return undefined
  const times = unit === "ops/s" ? ratio : 1 / ratio
  return times >= 10 ? times.toFixed(0) : times.toPrecision(2)
}

/** Figures whose ratios the README quotes; `docs/performance.md` has all. */
const headlines: ReadonlyArray<string> = [
  "call.local",
  "call.remote.effect-cluster",
  "start.local.effect-cluster",
  "call.remote.100"
]

/** Figures whose values the README quotes. */
const headlineValues: ReadonlyArray<readonly [id: string, what: string]> = [
  ["lookup.10k", "look-ups among 10,000 names"],
  ["start.local", "processes started on one node"],
  ["start.cluster", "processes started on three nodes"],
  ["failover.1k", "one of three nodes is killed: until 1,000 names answer again"],
  ["handoff.leave10k", "one of three nodes leaves: until 10,000 names answer, with their states"],
  ["memory.million", "a node with a million processes"]
]

const tableRow = (cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

const RUNTIME_TITLES = runtimeNames.map((name) => name[0]!.toUpperCase() + name.slice(1))
const RUNTIME_ALIGNMENTS = runtimeNames.map(() => "---:")

/** A cell for each runtime, empty where the figure was not measured. */
const cellsOf = (lines: ReadonlyArray<Line>, id: string, show: (line: Line) => string | undefined): Array<string> =>
  runtimeNames.map((runtime) => {
    const line = lines.find((one) => one.id === id && one.runtime === runtime)
    return line === undefined ? "" : show(line) ?? ""
  })

const ratioTable = (lines: ReadonlyArray<Line>, { date, machine, versions }: About, rows: typeof quoted): string =>
  [
    `How many times as fast Sworm is as the system beside it, in the same run of \`npm run bench\` (${date}, ${machine}, ${versions}):`,
    "",
    `| | beside | ${RUNTIME_TITLES.join(" | ")} |`,
    tableRow(["---", "---", ...RUNTIME_ALIGNMENTS]),
    ...rows.map(([id, what, beside]) => tableRow([what, beside, ...cellsOf(lines, id, timesAsFast)]))
  ].join("\n")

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

/** The best runtime's value of a figure. */
const bestText = (lines: ReadonlyArray<Line>, id: string): string =>
  summaries(lines.filter((line) => line.id === id)).map(({ best }) => valueText(best)).join()

const headlineTable = (quiet: ReadonlyArray<Line>, busy: ReadonlyArray<Line>): string =>
  [
    "| on the best runtime | quiet host | busy host |",
    "| --- | ---: | ---: |",
    ...headlineValues.map(([id, what]) => tableRow([what, bestText(quiet, id), bestText(busy, id)]))
  ].join("\n")

const goalTable = (quiet: ReadonlyArray<Line>, busy: ReadonlyArray<Line>): string => {
  const row = ({ best }: Summary): string => {
    const { id } = best
    const cells = [bestText(quiet, id), ...cellsOf(busy, id, valueText), besideText(busy, best)]
    return tableRow([`\`${id}\``, goalText(goals[id]!), ...cells])
  }
  const onBusyHost = RUNTIME_TITLES.map((title) => `busy host: ${title}`)
  return [
    tableRow(["figure", "goal", "quiet host: best runtime", ...onBusyHost, "beside the best of these"]),
    tableRow(["---", "---", "---:", ...RUNTIME_ALIGNMENTS, "---"]),
    ...summaries(busy.filter(({ id }) => id in goals)).map(row)
  ].join("\n")
}

const stored = (file: string): string => readFileSync(at(`bench/results/${file}`), "utf8")

/** The pages that quote figures, and the text between their marks. */
export const readQuotes = (): Readonly<Record<string, string>> => {
  const quiet = readRun(stored("reference.jsonl"))
  const busy = readRun(stored("busy.jsonl"))
  const about = JSON.parse(stored("reference.json")) as About
  const headlineRatios = quoted.filter(([id]) => headlines.includes(id))
  return {
    "README.md": `${ratioTable(quiet, about, headlineRatios)}\n\n${headlineTable(quiet, busy)}`,
    "docs/performance.md": `${ratioTable(quiet, about, quoted)}\n\n${goalTable(quiet, busy)}`
  }
}

const MARKS = ["<!-- figures -->", "<!-- end of figures -->"] as const

/** Returns the text between a page's marks. */
export const quotedIn = (page: string): string => {
  const [from, to] = MARKS.map((mark) => page.indexOf(mark)) as [number, number]
  if (from < 0 || to < from) throw new Error(`The page has no ${MARKS.join(" … ")}`)
  return page.slice(from + MARKS[0].length, to).trim()
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, text] of Object.entries(readQuotes())) {
    const page = readFileSync(at(path), "utf8")
    const [from, to] = MARKS.map((mark) => page.indexOf(mark)) as [number, number]
    writeFileSync(at(path), `${page.slice(0, from)}${MARKS[0]}\n${text}\n${page.slice(to)}`)
  }
}
