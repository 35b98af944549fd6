/** A node of `wakes.ts`. Arguments: `host` or `bystander`, the database's address, and the schema. */
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Process, Supervisor, Sworm, SwormError } from "@sworm/sworm"
import { obey } from "../cluster/nodes.ts"
import { start } from "../program.ts"
import { expectAnswer, timedRound } from "./load.ts"
import { nodeAt } from "./program.ts"
import { COUNT, sleeperName } from "./sleepers.ts"

export interface WakeCommands {
  /** Counts the nodes that host the sworm. */
  readonly hosts: { readonly takes: null; readonly answers: number }
  /** Begins to call a range of the sleepers in a cycle. A failed call or a wrong response ends the program. */
  readonly call: {
    readonly takes: { readonly first: number; readonly names: number; readonly callers: number }
    readonly answers: void
  }
  /** Counts the processes that this node has woken. */
  readonly wakes: { readonly takes: null; readonly answers: number }
  /** Returns the number of processes that are awake in the cluster, and the processor time of this node. */
  readonly usage: { readonly takes: null; readonly answers: { readonly awake: number; readonly cpuUs: number } }
}

const RETRY_MS = 100

// The sworm and the type have the same names as in `program.ts`, which has stored the sleepers.
const Counter = Process.make("Counter", {
  state: Schema.Int,
  idleTimeout: "5 seconds",
  protocol: [Rpc.make("Increment", { success: Schema.Int })]
})
class Stored extends Sworm.Service<Stored>()("Stored", { processes: [Counter], durable: true }) {}

let wakes = 0
const hosting = Stored.layer.pipe(Layer.provide(Stored.toLayer(Counter, {
  init: () => Effect.as(Effect.sync(() => wakes++), 0),
  handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})))

const [role, database, schema] = process.argv.slice(2) as [string, string, string]
const { context, run } = await start(
  Layer.provideMerge(role === "host" ? hosting : Stored.layerClient, nodeAt({ database, schema }))
)
const sworm = Context.get(context, Stored)

const increment = (name: string): Effect.Effect<number, unknown> =>
  Effect.catchIf(
    sworm.ensure(Counter, name, {}).Increment(),
    (error) => error instanceof SwormError.CallError && error.code === "Overloaded",
    () => Effect.delay(increment(name), RETRY_MS)
  )

obey<WakeCommands>({
  hosts: async () =>
    (await run(Context.get(context, Supervisor.Supervisor).explain(Stored.key, "any"))).candidates.length,
  call: ({ callers, first, names }) => {
    let calls = 0
    void timedRound(callers, Infinity, async () => {
      const [name, cycle] = [sleeperName(first + calls % names), Math.floor(calls++ / names)]
      expectAnswer(name, await run(increment(name)), COUNT + cycle + 1)
    })
    return Promise.resolve()
  },
  wakes: () => Promise.resolve(wakes),
  usage: async () => {
    const { system, user } = process.cpuUsage()
    return { awake: await run(sworm.running().count()), cpuUs: system + user }
  }
})
