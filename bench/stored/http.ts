/** Stored calls and a collection behind HTTP, beside Durable Objects. Each server is a program of its own, on SQLite. */
import { join } from "node:path"
import { Callees } from "../callees.ts"
import { eachWanted, type Figures, measure, type Options, type Params, roundMsOf } from "../measure.ts"
import { startWorkerd } from "../yardsticks/workerd.ts"
import { endAtExit, folderOnDisk } from "./disk.ts"
import { HttpCounters } from "./httpClient.ts"
import {
  afterWarmUp,
  CALLERS,
  ENTRY_BYTES,
  expectAnswer,
  expectEachOnce,
  FIRST_CALLERS,
  LATEST,
  Load,
  NAMES,
  rate,
  timedRound
} from "./load.ts"

/** Entries that one call appends while the history is filled. */
const FILLED_EACH = 500

/** Prepares a server, and returns its rounds by their number of callers. */
const roundsOn = async (port: number, options: Options, entries: number) => {
  const client = new HttpCounters(port)
  const number = async (path: string): Promise<number> => Number(await client.post(path))
  const load = new Load((name) => number(`count/${name}`))
  const hot = new Load((name) => number(`hot/${name}`))
  let length = 0
  await client.connected(FIRST_CALLERS, () => load.prepare())
  await client.connected(1, async () => {
    while (length < entries) expectAnswer("the history", await number(`append/${FILLED_EACH}`), length += FILLED_EACH)
  })
  const rounds = {
    count: (callers: number, ms: number) => callers === 1 ? load.one(ms) : load.many(ms),
    hot: (_callers: number, ms: number) => hot.hot(ms),
    append: async (callers: number, ms: number) => {
      const answers: Array<number> = []
      const round = await timedRound(callers, ms, async () => answers.push(await number("append/1")))
      length = expectEachOnce("the history", answers, length)
      return round
    },
    latest: (callers: number, ms: number) =>
      timedRound(callers, ms, async () => {
        const texts = JSON.parse(await client.post("latest")) as ReadonlyArray<string>
        expectAnswer("the history", Number(texts[LATEST - 1]), length - LATEST + 1)
      })
  }
  return (what: keyof typeof rounds, callers: number) =>
    afterWarmUp(options, (ms) => client.connected(callers, () => rate(rounds[what](callers, ms))))
}

export const storedHttpFigures: Figures = async (wanted, options) => {
  const folder = folderOnDisk()
  const roundMs = roundMsOf(options)
  const hasHistory = ["append", "latest", "latest.100"].some((name) => wanted(`stored.http.${name}`))
  const entries = !hasHistory ? 0 : options.quick ? 10_000 : 100_000
  const callees = new Callees()
  endAtExit(() => callees.end())
  const ours = await roundsOn(
    Number(await callees.start("stored", ["--file", join(folder, "sworm.db")])),
    options,
    entries
  )
  const workerd = await startWorkerd(folder)
  const theirs = workerd === undefined ? undefined : await roundsOn(workerd, options, entries)
  const figure = (id: string, what: Parameters<typeof ours>[0], callers: number, params: Params) => ({
    [id]: () =>
      measure({
        id,
        unit: "ops/s",
        params: { callers, ...params, roundMs },
        round: ours(what, callers),
        yardsticks: theirs === undefined ? [] : [{ name: "Durable Objects on workerd", round: theirs(what, callers) }]
      }, options)
  })
  const history = { entries, bytes: ENTRY_BYTES }
  await eachWanted(wanted, {
    ...figure("stored.http.100", "count", CALLERS, { names: NAMES }),
    ...figure("stored.http", "count", 1, { names: 1 }),
    ...figure("stored.http.hot", "hot", CALLERS, { names: 1 }),
    ...figure("stored.http.latest.100", "latest", CALLERS, history),
    ...figure("stored.http.latest", "latest", 1, history),
    ...figure("stored.http.append", "append", CALLERS, history)
  })
}
