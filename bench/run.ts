/**
 * `npm run bench`: measures figures and their yardsticks on each runtime, and prints a table or JSON lines.
 * bench/README.md describes the options and the figures.
 */
import { readFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { parseArgs } from "node:util"
import { findRuntimes, type Runtime, runtimeNames } from "../scripts/runtimes.ts"
import { compare, readRun, worseText } from "./compare.ts"
import { families, type Family, headlines } from "./families.ts"
import { HeldLogs } from "./logs.ts"
import { type Line, PUBLISHED, readLine } from "./measure.ts"
import { writeQuotes } from "./quote.ts"
import { figuresOf } from "./quoted.ts"
import { aboutRun, isRunName, RUN_NAMES, type RunName, saveRun } from "./results.ts"
import { header, row, summaries, summaryText } from "./table.ts"
import { type Program, runInTurns } from "./turns.ts"
import { HOW_TO_INSTALL, isInstalled, peers } from "./yardsticks/packages.ts"

const { values: flags } = parseArgs({
  options: {
    all: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    quick: { type: "boolean", default: false },
    only: { type: "string" },
    "round-ms": { type: "string" },
    rounds: { type: "string" },
    runtime: { type: "string" },
    compare: { type: "string" },
    save: { type: "string" }
  }
})

const say = (text: string): void => void process.stdout.write(`${text}\n`)
const warn = (text: string): void => void process.stderr.write(`${text}\n`)

if (flags.help) {
  const manual = readFileSync(new URL("README.md", import.meta.url), "utf8")
  say("npm run bench -- [OPTION]...")
  for (const [, option, text] of manual.matchAll(/^\| `(--.+?)` \| (.+) \|$/gm)) say(`\n  ${option}\n      ${text}`)
  process.exit(0)
}

const refuse = (text: string): never => {
  warn(text)
  process.exit(2)
}

const only = flags.only?.split(",") ??
  (flags.all ? undefined : isRunName(flags.save) ? figuresOf(flags.save) : headlines)
const ids = families.flatMap((family) => family.ids)
for (const id of only ?? []) if (!ids.includes(id)) refuse(`There is no figure "${id}": ${ids.join(", ")}`)
if (flags.runtime !== undefined && !runtimeNames.some((name) => name === flags.runtime)) {
  refuse(`There is no runtime "${flags.runtime}": ${runtimeNames.join(", ")}`)
}

const forPublishing = { "round-ms": `${PUBLISHED.roundMs}`, rounds: `${PUBLISHED.rounds}` }
const roundArgs = (["round-ms", "rounds"] as const).flatMap((flag) => {
  const given = flags[flag] ?? (flags.save === undefined ? undefined : forPublishing[flag])
  if (given === undefined) return []
  return /^[1-9]\d*$/.test(given) ? [`--${flag}`, given] : refuse(`--${flag} needs a whole number above 0: "${given}"`)
})

if (flags.save !== undefined && !isRunName(flags.save)) {
  refuse(`There is no stored run "${flags.save}": ${RUN_NAMES.join(", ")}`)
}
if (flags.save !== undefined && flags.quick) {
  refuse("A run with --quick can't be stored, since its workloads are smaller")
}

const readStored = (path: string): Array<Line> => {
  try {
    return readRun(readFileSync(path, "utf8"))
  } catch (error) {
    return refuse(`Cannot read the stored run: ${error instanceof Error ? error.message : error}`)
  }
}
const stored = flags.compare === undefined ? undefined : readStored(flags.compare)
if (stored?.length === 0) refuse(`There are no figures in ${flags.compare}`)

const script = fileURLToPath(new URL("figures.ts", import.meta.url))
const lines: Array<Line> = []
let failed = false

const take = (text: string, logs: HeldLogs): void => {
  const read = readLine(text)
  if (read === undefined) return logs.take(text)
  const line = flags.quick ? { ...read, params: { ...read.params, quick: 1 } } : read
  lines.push(line)
  say(flags.json ? JSON.stringify(line) : row(line))
}

/** Limit for all runtimes together. */
const QUICK_LIMIT_MS = 180_000

/** The program that measures a family on a runtime. */
const programOf = (family: Family, runtime: Runtime, logs: HeldLogs = new HeldLogs(warn)): Program => ({
  command: runtime.command,
  args: runtime.argsFor(script, [
    ...["--family", family.name, "--in-turns"],
    ...flags.quick ? ["--quick"] : [],
    ...only === undefined ? [] : ["--only", only.join(",")],
    ...roundArgs
  ]),
  limitMs: family.limitSeconds * 1000,
  onLine: (text) => take(text, logs),
  onFailure: (reason) => {
    failed = true
    logs.release()
    warn(`${family.name} on ${runtime.name}: ${reason}`)
  }
})

const compareWith = (before: ReadonlyArray<Line>): void => {
  const { compared, incomparable, worse } = compare(before, lines)
  for (const one of worse) warn(worseText(one))
  if (incomparable > 0) warn(`${incomparable} figures not compared: --quick was given in one of the two runs only`)
  warn(`${worse.length} of ${compared} figures are worse than in ${flags.compare}`)
  failed ||= worse.length > 0
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(130))

// The only peer of the core figures is effect/cluster, which is part of Effect.
const missing = only?.every((id) => id.startsWith("core.")) ? [] : peers.filter((name) => !isInstalled(name))
if (missing.length > 0) {
  warn(`Yardsticks are left out, since these are not installed: ${missing.join(", ")}. Run: ${HOW_TO_INSTALL}`)
}
if (missing.length > 0 && flags.save !== undefined) refuse("A stored run needs all yardsticks")
if (!flags.json) say(header)

const runtimesToRun = (): Array<Runtime> => {
  const found = findRuntimes()
  return runtimeNames.filter((name) => flags.runtime === undefined || flags.runtime === name).flatMap((name) => {
    const runtime = found[name]
    if (runtime !== undefined) return [runtime]
    warn(`${name} was not found: its figures are left out`)
    failed ||= flags.runtime === name
    return []
  })
}

type Step = readonly [family: Family, runtimes: ReadonlyArray<Runtime>]

/** The order of the families, each with its runtimes. `isQuick`: first the short ones, then each long one on the next runtime. */
const planOf = (runtimes: ReadonlyArray<Runtime>, isQuick: boolean): Array<Step> => {
  const wanted = families.filter((family) => only === undefined || family.ids.some((id) => only.includes(id)))
  const isOnce = ({ isLong = false }: Family): boolean => isQuick && isLong
  return [
    ...wanted.filter((family) => !isOnce(family)).map((family): Step => [family, runtimes]),
    ...wanted.filter(isOnce).map((family, at): Step => [
      family,
      runtimes.filter((_, index) => index === at % runtimes.length)
    ])
  ]
}

/** Stores the run, also one in which a figure has failed, and writes the pages if it has all that they quote. */
const save = (name: RunName, runtimes: ReadonlyArray<Runtime>, minutes: number): void => {
  const given = [
    ...flags.all ? ["--all"] : [],
    ...(["save", "only", "runtime", "round-ms", "rounds"] as const).flatMap((flag) =>
      flags[flag] ? [`--${flag}`, flags[flag]] : []
    )
  ]
  saveRun(name, { ...aboutRun(given, runtimes, minutes), lines })
  try {
    writeQuotes()
  } catch (error) {
    failed = true
    warn(`The run is stored, but the pages are unchanged: ${error instanceof Error ? error.message : error}`)
  }
}

const startedAt = performance.now()
const runtimes = runtimesToRun()
const deadline = flags.quick ? startedAt + QUICK_LIMIT_MS : Infinity
for (const [family, itsRuntimes] of planOf(runtimes, flags.quick)) {
  if (performance.now() < deadline) await runInTurns(itsRuntimes.map((one) => programOf(family, one)), deadline)
  else warn(`${family.name} is left out: the time of --quick is over`)
}
if (!flags.json) say(`\n${summaryText(summaries(lines))}`)
if (stored !== undefined) compareWith(stored)
if (isRunName(flags.save)) save(flags.save, runtimes, (performance.now() - startedAt) / 60_000)
process.exit(failed ? 1 : 0)
