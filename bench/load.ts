/**
 * Measures nodes that get too much work. Writes `bench/results/load.json`; `bench/plot.ts` draws it.
 * `--only` with `calls`, `store`, `wakes` or `workflows` measures one part and keeps the others' results;
 * `--workflows N` sets their number.
 * What is compared runs side by side, each with a PostgreSQL server of its own.
 */
import { Effect } from "effect"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { availableParallelism, cpus } from "node:os"
import process from "node:process"
import { parseArgs } from "node:util"
import { currentRuntimeName, findRuntime } from "../scripts/runtimes.ts"
import { startServer, withPostgres } from "../test/adapters/postgres/servers.ts"
import { callsOn, callsOverLink } from "./load/calls.ts"
import { newRound } from "./load/commands.ts"
import { rounded } from "./measure.ts"
import type { Point, Scale } from "./scale.ts"

const { values: flags } = parseArgs({
  options: { only: { type: "string" }, workflows: { type: "string", default: "20000" } }
})
const count = Number(flags.workflows)
const file = new URL("results/load.json", import.meta.url)
const WORKFLOWS_LIMIT_MS = 600_000

const withDatabase = <A>(use: (url: string) => Promise<A>): Effect.Effect<A, unknown> =>
  Effect.scoped(Effect.flatMap(startServer(), ({ url }) => Effect.promise(() => use(url))))

const workflowsAt = (concurrency: number): Effect.Effect<Point, unknown> =>
  withDatabase(async (database) => {
    const node = newRound().spawn([])
    try {
      await node.ask("hostBills", { database })
      const seconds = rounded(await node.ask("bill", { count, concurrency }, WORKFLOWS_LIMIT_MS))
      const { heapMB, leasesLost } = await node.ask("report", null)
      return { concurrency, count, seconds, heapMB, leasesLost }
    } finally {
      await node.end()
    }
  })

const sideBySide = { concurrency: "unbounded" } as const
const parts: Readonly<Record<string, Effect.Effect<Scale["curves"], unknown>>> = {
  calls: Effect.all({
    gossip: withDatabase((url) => callsOn("gossip", url)),
    postgres: withDatabase((url) => callsOn("postgres", url))
  }, sideBySide),
  store: Effect.all({ narrowLink: withDatabase((url) => callsOverLink("awake", url)) }),
  wakes: Effect.all({ narrowLinkAsleep: withDatabase((url) => callsOverLink("asleep", url)) }),
  workflows: Effect.all({ workflows: Effect.forEach([200, count], workflowsAt, sideBySide) })
}

if (!withPostgres.isMet) throw new Error(withPostgres.otherwise)
if (!Number.isInteger(count) || count < 1) throw new Error("--workflows needs a whole number above 0")
// the nodes inherit this limit
process.env["NODE_OPTIONS"] = `--max-old-space-size=1024 ${process.env["NODE_OPTIONS"] ?? ""}`
// an interruption ends the servers
const interruption = new AbortController()
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interruption.abort())

for (const name of flags.only?.split(",") ?? Object.keys(parts)) {
  const part = parts[name]
  if (part === undefined) throw new Error(`There is no part "${name}": ${Object.keys(parts).join(", ")}`)
  const curves = await Effect.runPromise(part, { signal: interruption.signal })
  for (const [curve, points] of Object.entries(curves)) {
    for (const point of points) process.stdout.write(`${curve}: ${JSON.stringify(point)}\n`)
  }
  const results: Scale = {
    date: new Date().toISOString().slice(0, 10),
    machine: `${availableParallelism()} cores, ${cpus()[0]?.model ?? "unknown"}`,
    runtime: `${currentRuntimeName} ${findRuntime(currentRuntimeName)?.version ?? ""}`,
    curves: { ...existsSync(file) && (JSON.parse(readFileSync(file, "utf8")) as Scale).curves, ...curves }
  }
  writeFileSync(file, `${JSON.stringify(results, null, 2)}\n`)
}
