/** A node of `deployed.ts`, with its share of the callers. Arguments: the prefix of its names, the database's address, and the schema. */
import { Context, type Effect } from "effect"
import process from "node:process"
import { Membership, Supervisor, SwormError } from "@sworm/sworm"
import { obey, pause, tell } from "../cluster/nodes.ts"
import { start } from "../program.ts"
import { CALLERS, expectAnswer, NAMES, takingTurns, timedRound } from "./load.ts"
import { Counter, HotCounter, Stored, storedLayer } from "./program.ts"

export interface TimedCalls {
  readonly perSecond: number
  readonly times: ReadonlyArray<number>
}

export interface DeployedCommands {
  /** Counts the nodes that host the sworm. */
  readonly hosts: { readonly takes: null; readonly answers: number }
  /** Calls each name of this many callers once. */
  readonly callEach: { readonly takes: number; readonly answers: unknown }
  readonly round: {
    readonly takes: { readonly callers: number; readonly ms: number; readonly groupCommit: boolean }
    readonly answers: {
      readonly hot: TimedCalls
      readonly many: TimedCalls
      readonly hotAnswers: ReadonlyArray<number>
    }
  }
}

const [id, database, schema] = process.argv.slice(2) as [string, string, string]
const { context, run } = await start(storedLayer({ database, schema }))
const sworm = Context.get(context, Stored)

/** Repeats a call that an overloaded node has refused. The pauses count as its time. */
const insist = (call: Effect.Effect<number, unknown>, pauseMs = 20): Promise<number> =>
  run(call).catch(async (error) => {
    if (!(error instanceof SwormError.CallError && error.code === "Overloaded")) throw error
    await pause(pauseMs)
    return insist(call, 2 * pauseMs)
  })

const next = takingTurns()
const counts = new Array<number>(NAMES).fill(0)
const callOwn = async (index: number): Promise<void> => {
  const name = `${id}-${index}`
  expectAnswer(name, await insist(sworm.ensure(Counter, name, {}).Increment()), ++counts[index]!)
}

const timed = async (callers: number, ms: number, call: (caller: number) => Promise<unknown>): Promise<TimedCalls> => {
  const times: Array<number> = []
  const { perSecond } = await timedRound(callers, ms, async (caller) => {
    const since = performance.now()
    await call(caller)
    times.push(performance.now() - since)
  })
  return { perSecond, times }
}

obey<DeployedCommands>({
  hosts: async () =>
    (await run(Context.get(context, Supervisor.Supervisor).explain(Stored.key, "hot"))).candidates.length,
  callEach: (callers) => {
    let at = 0
    return timedRound(callers, Infinity, () => callOwn(at++), callers * NAMES / CALLERS)
  },
  round: async ({ callers, groupCommit, ms }) => {
    // without the option a call waits for the writes of all other callers
    const client = groupCommit
      ? sworm.ensure(HotCounter, "hot", {})
      : sworm.ensure(Counter, "plain", {}, { timeout: "1 minute" })
    const hotAnswers: Array<number> = []
    const [hot, many] = await Promise.all([
      timed(callers, ms, async () => hotAnswers.push(await insist(client.Increment()))),
      timed(callers, ms, (caller) => callOwn(next(caller)))
    ])
    return { hot, many, hotAnswers }
  }
})
tell("address", (await run(Context.get(context, Membership.Membership).self)).address)
