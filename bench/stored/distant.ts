/** The latency of a first call if PostgreSQL is on another machine, where each round trip in series adds to it. */
import { PgClient } from "@effect/sql-pg"
import { Redacted } from "effect"
import { SqlClient } from "effect/sql"
import { spawn } from "node:child_process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { eachWanted, type Figures, measure, median, roundMsOf, roundsOf, seconds } from "../measure.ts"
import { start } from "../program.ts"
import { openDatabases } from "./databases.ts"
import { afterWarmUp, expectAnswer, Load, timedRound, warmUpMsOf } from "./load.ts"
import { startStored, storedLayer } from "./program.ts"
import { COUNT, sleeperName, storeSleepers } from "./sleepers.ts"

const LATENCY_MS = 1

/** The length of the yardstick's rounds, which can be short because a round trip hardly varies. */
const ROUND_TRIPS_MS = 100

/** Starts a proxy that adds `ms` to each round trip. It runs on Node if possible, so that all runtimes get the same delay. */
export const startDelayingProxy = async (
  url: string,
  ms: number
): Promise<{ readonly url: string; readonly end: () => void }> => {
  const { argsFor, command } = findRuntime("node") ?? findRuntime(currentRuntimeName)!
  const script = fileURLToPath(new URL("delayingProxy.ts", import.meta.url))
  const child = spawn(command, argsFor(script, [url, `${ms}`]), { stdio: ["pipe", "pipe", "inherit"] })
  for await (const line of createInterface({ input: child.stdout })) return { url: line, end: () => child.stdin.end() }
  throw new Error("The proxy has ended before it listened")
}

/** Makes calls in sequence for `ms`, and returns their median time in milliseconds. */
const medianMs = async (ms: number, call: () => Promise<unknown>): Promise<number> => {
  const times: Array<number> = []
  await timedRound(1, ms, async () => times.push(1000 * await seconds(call)))
  return median(times)
}

export const distantFigures: Figures = async (wanted, options) => {
  const database = (await openDatabases("postgres"))()
  const roundMs = roundMsOf(options)
  // a wake takes at least one round trip, which limits the number of wakes
  const mostWakes = (warmUpMsOf(options) + roundMs * roundsOf(options)) / LATENCY_MS
  if (wanted("distant.wake")) await storeSleepers(database, mostWakes, "plain")

  const { url } = await startDelayingProxy(database.url!, LATENCY_MS)
  const { increment } = await startStored(storedLayer({ ...database.place, database: url }))
  // a single caller makes too few calls to get the code compiled
  await new Load(increment).prepare()
  const { run } = await start(PgClient.layer({ url: Redacted.make(url) }))
  const roundTrip = (): Promise<unknown> => run(SqlClient.SqlClient.use((sql) => sql`SELECT 1`))

  const firstCalls = (id: string, nameOf: (index: number) => string, countBefore: number): Promise<void> => {
    let called = 0
    const callNext = async (): Promise<void> => {
      const name = nameOf(called++)
      expectAnswer(name, await increment(name), countBefore + 1)
    }
    return measure({
      id,
      unit: "ms",
      params: { callers: 1, latencyMs: LATENCY_MS, database: database.version, roundMs },
      round: afterWarmUp(options, (ms) => medianMs(ms, callNext)),
      yardsticks: [{ name: "one round trip", round: () => medianMs(ROUND_TRIPS_MS, roundTrip) }]
    }, options)
  }
  await eachWanted(wanted, {
    "distant.first": () => firstCalls("distant.first", (index) => `new-${index}`, 0),
    "distant.wake": () => firstCalls("distant.wake", sleeperName, COUNT)
  })
}
