// Runs the bank for minutes, and judges it. The last line is one JSON object with the counts.
//   node test/cluster/bank/soak.ts sqlite|gossip-postgres|postgres [--minutes 10] [--seed 1]
import { Cause, Effect, Exit } from "effect"
import process from "node:process"
import { parseArgs } from "node:util"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { runBank } from "./bank.ts"
import { setups } from "./commands.ts"
import { judge } from "./judge.ts"
import { full } from "./pace.ts"
import type { Summary } from "./summary.ts"

const MAX_SHOWN = 50

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { minutes: { type: "string", default: "10" }, seed: { type: "string", default: "1" } }
})
const setup = setups.find((setup) => setup === positionals[0])
const [minutes, seed] = [Number(values.minutes), Number(values.seed)]
if (setup === undefined || !(minutes > 0) || !Number.isInteger(seed)) {
  console.error(`Usage: soak.ts ${setups.join(" | ")} [--minutes N] [--seed N]`)
  process.exit(2)
}
if (setup !== "sqlite" && !withPostgres.isMet) {
  console.error(withPostgres.otherwise)
  process.exit(2)
}

// an interruption stops PostgreSQL, which would outlive this program
const stop = new AbortController()
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort())
const exit = await Effect.runPromiseExit(runBank({ setup, seed, forMs: minutes * 60_000, pace: full }), stop)
if (Exit.isFailure(exit)) {
  console.error(Cause.pretty(exit.cause))
  process.exit(1)
}

// about a seventh of what clients order without faults: PostgreSQL alone is away for up to four of ten minutes
const least = {
  ...{ deposits: 150 * minutes, timers: 30 * minutes, closed: 3 * minutes, retried: minutes },
  ...{ transfers: 50 * minutes, tills: 2 * minutes },
  ...{ returnsFailed: 5 * minutes, returnsCrashed: minutes, returnsNotRegistered: 5 * minutes }
}
const { counts, violations } = judge(exit.value, least)
for (const { detail, kind } of violations.slice(0, MAX_SHOWN)) console.error(`${kind}: ${detail}`)
if (violations.length > 0) console.error(`The journal of the run is ${exit.value.journal}`)
const found: Record<string, number> = {}
for (const { kind } of violations) found[kind] = (found[kind] ?? 0) + 1
const { faults } = exit.value
const summary: Summary = { kind: "bank", setup, minutes, seed, failed: violations.length, found, ...counts, faults }
console.log(JSON.stringify(summary))
process.exit(violations.length > 0 ? 1 : 0)
