/** Stored calls behind HTTP, beside Durable Objects. Each server is a program of its own, on SQLite. */
import { join } from "node:path"
import { Callees } from "../callees.ts"
import { eachWanted, type Figures, measure, roundMsOf } from "../measure.ts"
import { startWorkerd } from "../yardsticks/workerd.ts"
import { endAtExit, folderOnDisk } from "./disk.ts"
import { HttpCounters } from "./httpClient.ts"
import { CALLERS, FIRST_CALLERS, Load, NAMES, rate } from "./load.ts"

/** Returns a function that makes a round of one caller, or of `CALLERS`. */
const loadOn = async (port: number, ms: number): Promise<(callers: number) => Promise<number>> => {
  const counters = new HttpCounters(port)
  const load = new Load(counters.increment)
  await counters.connected(FIRST_CALLERS, () => load.prepare())
  return (callers) => counters.connected(callers, () => rate(callers === 1 ? load.one(ms) : load.many(ms)))
}

export const storedHttpFigures: Figures = async (wanted, options) => {
  const folder = folderOnDisk()
  const roundMs = roundMsOf(options)
  const callees = new Callees()
  endAtExit(() => callees.end())
  const ours = await loadOn(Number(await callees.start("stored", ["--file", join(folder, "sworm.db")])), roundMs)
  const workerd = await startWorkerd(folder)
  const theirs = workerd === undefined ? undefined : await loadOn(workerd, roundMs)
  const figure = (id: string, callers: number) => (): Promise<void> =>
    measure({
      id,
      unit: "ops/s",
      params: { callers, names: callers === 1 ? 1 : NAMES, roundMs },
      round: () => ours(callers),
      yardsticks: theirs === undefined ? [] : [{ name: "Durable Objects on workerd", round: () => theirs(callers) }]
    }, options)
  await eachWanted(wanted, {
    "stored.http.100": figure("stored.http.100", CALLERS),
    "stored.http": figure("stored.http", 1)
  })
}
