/**
 * Measures what callers notice when nodes or their database fail; `bench/README.md` has the options. Ends with 1 if a total is
 * wrong, or if two nodes have held a name at once without `evictOnSuspicion`.
 */
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { parseArgs } from "node:util"
import { currentRuntimeName } from "../scripts/runtimes.ts"
import { type Host, makeSwitch } from "../test/cluster/namespaces.ts"
import { withPostgres } from "../test/adapters/postgres/servers.ts"
import { Child } from "./cluster/nodes.ts"
import { incidentOf, incidents } from "./incidents/catalog.ts"
import { type Outcome, saveResults } from "./incidents/results.ts"
import type { RoundCommands } from "./incidents/round.ts"
import { writeQuotes } from "./quote.ts"
import { machine } from "./results.ts"

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    rounds: { type: "string", default: "1" },
    against: { type: "string" },
    idle: { type: "boolean", default: false },
    save: { type: "boolean", default: false }
  }
})
const ids = flags.only?.split(",") ?? Object.keys(incidents)
const rounds = Number(flags.rounds)
const own = resolve(fileURLToPath(new URL("..", import.meta.url)))
const checkouts = flags.against === undefined ? [own] : [own, resolve(flags.against)]
const script = fileURLToPath(new URL("incidents/round.ts", import.meta.url))
const LOOPBACK: Host = { address: "127.0.0.1", via: [] }
const ROUND_LIMIT_MS = 300_000
const CLEANUP_LIMIT_MS = 30_000

const print = (line: object): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const askRound = <Name extends keyof RoundCommands>(
  { via }: Host,
  command: Name,
  takes: RoundCommands[Name]["takes"]
) =>
  Effect.acquireUseRelease(
    Effect.sync(() => new Child<RoundCommands>({ script, args: [], via })),
    (child) => Effect.promise(() => child.ask(command, takes, ROUND_LIMIT_MS)),
    (child) => Effect.promise(() => child.end(CLEANUP_LIMIT_MS))
  )

const measureRound = Effect.fnUntraced(function* (id: string, checkout: string) {
  const { nodes, sharesNetwork } = incidentOf(id)
  const [hub, ...hosts] = sharesNetwork ? Array<Host>(nodes + 1).fill(LOOPBACK) : (yield* makeSwitch(nodes + 1)).hosts
  return yield* askRound(hub!, "incident", { id, site: { checkout, hub: hub!.address, hosts } })
}, Effect.scoped)

const measureIncidents = Effect.gen(function* () {
  const measured: Record<string, Array<Outcome>> = {}
  for (let round = 0; round < rounds; round++) {
    for (const id of ids) {
      const { evictOnSuspicion } = incidentOf(id)
      // the other checkout may not have the option
      for (const checkout of evictOnSuspicion ? [own] : checkouts) {
        const outcome = yield* measureRound(id, checkout)
        print({ id, checkout, ...outcome })
        if (checkout === own) measured[id] = [...measured[id] ?? [], outcome]
        const hasOverlap = Object.values(outcome.overlapMs).some((ms) => ms > 0)
        if (outcome.wrongTotals > 0 || (hasOverlap && !evictOnSuspicion)) process.exitCode = 1
      }
    }
  }
  if (!flags.save) return
  saveResults({
    command: `node bench/incidents.ts --rounds ${rounds}`,
    machine: machine(),
    versions: `Node ${process.versions.node}, PostgreSQL ${yield* askRound(LOOPBACK, "version", null)}`,
    incidents: measured
  })
  writeQuotes()
})

const measureIdle = Effect.forEach(checkouts, (checkout) =>
  Effect.map(
    askRound(LOOPBACK, "idle", { checkout, hub: LOOPBACK.address, hosts: [LOOPBACK] }),
    (transactionsPerMinute) => print({ id: "idle", checkout, transactionsPerMinute })
  ), { concurrency: "unbounded", discard: true })

if (currentRuntimeName !== "node") throw new Error("This benchmark needs Node")
if (!withPostgres.isMet) throw new Error(withPostgres.otherwise)
if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds needs a whole number above 0")
if (flags.save && (flags.idle || flags.only !== undefined)) throw new Error("--save needs all incidents")
if (!checkouts.every((path) => existsSync(resolve(path, "node_modules")))) {
  throw new Error("--against needs a checkout whose packages are installed")
}
ids.forEach(incidentOf)
// an interruption removes the namespaces
const interruption = new AbortController()
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interruption.abort())

await Effect.runPromise(flags.idle ? measureIdle : measureIncidents, { signal: interruption.signal })
