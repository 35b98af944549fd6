/**
 * This script runs the endurance test and judges it, or judges the record of an earlier run. The last line is one JSON
 * object.
 *
 *   node test/cluster/endurance/soak.ts [--minutes 60]
 *   node test/cluster/endurance/soak.ts --judge .reports/endurance/60-minutes.json
 *
 * Use an otherwise idle machine. If other programs stall the nodes, their heaps can grow by more than the margin.
 *
 * The journal and the record of a run are in `.reports/endurance`. A run of less than 54 minutes has the same six
 * faults, but its growth is not judged. On `SIGUSR2`, a node writes a heap snapshot into that folder. A snapshot also
 * frees about 1 MB on Node, so compare only samples from before it, or from after it.
 *
 * A run lasts until each kind of fault has happened, even if that takes longer than `--minutes`.
 */
import { Cause, Effect, Exit } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { parseArgs } from "node:util"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { openJournal } from "../bank/journal.ts"
import { runEndurance } from "./endurance.ts"
import { judge, MIN_MINUTES_FOR_LEVELS, type Run } from "./judge.ts"
import { kinds } from "./tally.ts"

const MAX_SHOWN = 50

const { values } = parseArgs({ options: { minutes: { type: "string", default: "60" }, judge: { type: "string" } } })

/** Runs the test, and returns the file with its record. */
const record = async (minutes: number): Promise<string> => {
  if (!(minutes > 0) || !withPostgres.isMet) {
    console.error(minutes > 0 ? withPostgres.otherwise : "Usage: soak.ts [--minutes N | --judge FILE]")
    process.exit(2)
  }
  const journal = openJournal("endurance", `${minutes}-minutes`)
  console.log(`The journal of the run is ${journal.file}`)
  // A signal must stop PostgreSQL, which would otherwise outlive this program.
  const stop = new AbortController()
  process.once("SIGINT", () => stop.abort()).once("SIGTERM", () => stop.abort())
  const exit = await Effect.runPromiseExit(runEndurance(minutes, journal), stop)
  if (Exit.isFailure(exit)) {
    console.error(Cause.pretty(exit.cause))
    process.exit(1)
  }
  const file = journal.file.replace(/log$/, "json")
  writeFileSync(file, JSON.stringify(exit.value))
  return file
}

const run = JSON.parse(readFileSync(values.judge ?? await record(Number(values.minutes)), "utf8")) as Run
const { levels, violations } = judge(run)
if (levels.length > 0) console.table(levels)
else console.log(`Growth was not judged, which needs a run of at least ${MIN_MINUTES_FOR_LEVELS} minutes.`)
for (const { detail, kind } of violations.slice(0, MAX_SHOWN)) console.error(`${kind}: ${detail}`)
console.log(JSON.stringify({
  kind: "endurance",
  minutes: run.minutes,
  runtimes: run.runtimes,
  ...Object.fromEntries(kinds.map((kind) => [kind, run.recounted[kind].count])),
  faults: run.faults.length,
  retried: run.retries,
  levels: levels.length,
  failed: violations.length
}))
process.exit(violations.length > 0 ? 1 : 0)
