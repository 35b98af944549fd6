/**
 * Writes figures of the stored run, `bench/results/reference.jsonl`, into the pages that quote it: `node bench/quote.ts`.
 * A test compares the two.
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

/** Where the stored run was made. */
interface About {
  readonly machine: string
  readonly versions: string
}

type Figure = readonly [id: string, what: string]

/** The figures of the README: both kinds of call, a failover and memory. */
const headlines: ReadonlyArray<Figure> = [
  ["call.local", "calls on the same node, one caller"],
  ["call.remote.100", "calls to another node, 100 callers"],
  ["failover.1k", "1,000 names on three gossip nodes, one is killed: until all answer"],
  ["memory.million", "memory of a node with a million processes"]
]

/** The figures of `docs/performance.md`. */
const figures: ReadonlyArray<Figure> = [
  ["lookup.10k", "look-ups among 10,000 names"],
  ["call.local", "calls on the same node, one caller"],
  ["call.local.100", "the same, 100 callers of 10,000 names"],
  ["call.remote", "a call to another node"],
  ["call.remote.100", "calls to another node, 100 callers"],
  ["start.local", "starts on one node"],
  ["start.cluster", "starts on three nodes, 100 callers"],
  ["start.cluster.cold", "the same, on nodes that have just started"],
  ["etcd.register", "starts through etcd, 64 callers"],
  ["postgres.register", "starts through PostgreSQL, 100 callers"],
  ["failover.1k", "1,000 names on three nodes, one is killed: until all answer"],
  ["failover.10k", "the same, 10,000 names"],
  ["etcd.failover", "the same, 3,000 names on etcd with a node's lease of 2 s"],
  ["handoff.leave10k", "10,000 names on three nodes, one leaves: until all answer, with their states"],
  ["handoff.pause", "what a caller of a moving process waits, p99"],
  ["heal", "a split heals: until 1,000 names have one copy each"],
  ["follow.1000", "1,000 followers on another node, 10 changes a second: share of a core"],
  ["memory.million", "memory of a node with a million processes"]
]

/** The comparisons of `docs/performance.md`: id of the line, description, and the yardstick beside it. */
const comparisons: ReadonlyArray<readonly [id: string, what: string, beside: string]> = [
  ["call.local", "calls on the same node", "effect/cluster"],
  ["call.local.moleculer", "", "moleculer, which has no mailbox or state"],
  ["call.local.100.moleculer", "the same, 100 callers", "moleculer"],
  ["call.remote.effect-cluster", "a call to another node", "effect/cluster"],
  ["call.remote", "", "a round trip over raw `ws`"],
  ["call.remote.100.effect-cluster", "the same, 100 callers", "effect/cluster"],
  ["call.remote.100.moleculer", "", "moleculer"],
  ["call.remote.100", "", "round trips over raw `ws`"],
  ["call.remote.100.tls", "the same, over TLS", "Sworm without TLS"],
  ["start.local.effect-cluster", "starts on one node", "effect/cluster"],
  ["start.local.nact", "", "nact"],
  ["start.cluster", "starts on three nodes", "round trips over raw `ws`"],
  ["etcd.register", "starts through etcd", "transactions of etcd alone"],
  ["postgres.register", "starts through PostgreSQL", "ordered transactions of one name each"]
]

/** How many times as fast as its yardstick: of rates the ratio, of times its reciprocal. */
export const timesAsFast = ({ ratio, unit }: Line): string | undefined => {
  if (ratio === undefined || ratio === 0) return undefined
  const times = unit === "ops/s" ? ratio : 1 / ratio
  return times >= 10 ? times.toFixed(0) : times.toPrecision(2)
}

const tableRow = (cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

const RUNTIME_TITLES = runtimeNames.map((name) => name[0]!.toUpperCase() + name.slice(1))
const RUNTIME_ALIGNMENTS = runtimeNames.map(() => "---:")

/** A cell for each runtime. A missing figure is an error, since an empty cell would hide a runtime's failure. */
export const cellsOf = (
  lines: ReadonlyArray<Line>,
  id: string,
  show: (line: Line) => string | undefined
): Array<string> =>
  runtimeNames.map((runtime) => {
    const line = lines.find((one) => one.id === id && one.runtime === runtime)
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

const figureTable = (lines: ReadonlyArray<Line>, rows: ReadonlyArray<Figure>): string =>
  [
    `| | ${RUNTIME_TITLES.join(" | ")} |`,
    tableRow(["---", ...RUNTIME_ALIGNMENTS]),
    ...rows.map(([id, what]) => tableRow([what, ...cellsOf(lines, id, ({ unit, value }) => amount(value, unit))]))
  ].join("\n")

const comparisonTable = (lines: ReadonlyArray<Line>): string =>
  [
    `| | beside | ${RUNTIME_TITLES.join(" | ")} |`,
    tableRow(["---", "---", ...RUNTIME_ALIGNMENTS]),
    ...comparisons.map(([id, what, beside]) => tableRow([what, beside, ...cellsOf(lines, id, timesAsFast)]))
  ].join("\n")

const goalTable = (lines: ReadonlyArray<Line>): string => {
  const row = ({ best, verdict }: Summary): string => {
    const { id } = best
    return tableRow([
      `\`${id}\``,
      goalText(goals[id]!),
      verdict,
      ...cellsOf(lines, id, valueText),
      besideText(lines, best)
    ])
  }
  return [
    tableRow(["figure", "goal", "verdict", ...RUNTIME_TITLES, "beside the best of these"]),
    tableRow(["---", "---", "---", ...RUNTIME_ALIGNMENTS, "---"]),
    ...summaries(lines.filter(({ id }) => id in goals)).map(row)
  ].join("\n")
}

const stored = (file: string): string => readFileSync(at(`bench/results/${file}`), "utf8")

/** The pages that quote figures, and the text between their marks. */
export const readQuotes = (): Readonly<Record<string, string>> => {
  const lines = readRun(stored("reference.jsonl"))
  const { machine, versions } = JSON.parse(stored("reference.json")) as About
  const run = `One run of \`npm run bench\`, on ${machine}`
  return {
    "README.md": [
      figureTable(lines, headlines),
      `${run}.\n[Performance](docs/performance.md) has the rest, also where Sworm is slower than other libraries.`
    ].join("\n\n"),
    "docs/performance.md": [
      `${run} (${versions}):`,
      figureTable(lines, figures),
      "How many times as fast Sworm is as something else in the same rounds. Below 1, Sworm is slower:",
      comparisonTable(lines)
    ].join("\n\n"),
    "bench/README.md": goalTable(lines)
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
