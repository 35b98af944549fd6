/** The workloads of `flat.real.portable.test.ts`. Each workload starts its nodes, and returns a function that runs one round. */
import { Effect, Layer, Logger, ManagedRuntime, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert"
import { Memory, Node, Process, Sworm, View } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Setup from "@sworm/sworm/setup"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import { makeWorld } from "../support/world.ts"

const ROUND_MS = 30_000
const CALLS = 125

/** These totals prove that a round has done its work. */
const totals = { calls: 0, values: 0, laps: 0 }
type Total = keyof typeof totals
const count = (total: Total): Effect.Effect<void> => Effect.sync(() => void totals[total]++)

const Counter = Process.make("Counter", {
  args: { lapMs: Schema.optional(Schema.Int) },
  state: Schema.Int,
  protocol: [Rpc.make("Add")]
})
const Count = View.of(Counter, "Count", Schema.Int, (count) => count)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}

const App = Layer.provide(
  Counters.layer,
  Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    run: ({ args: { lapMs } }) =>
      lapMs === undefined ? Effect.never : Effect.forever(Effect.delay(count("laps"), lapMs)),
    handlers: { Add: (_, { state }) => Ref.update(state, (count) => count + 1) }
  })
)

const call = (pauseMs: number) =>
  Counters.use((counters) => {
    const add = Effect.andThen(counters.client(Counter, "counter", { timeout: ROUND_MS }).Add(), count("calls"))
    return Effect.replicateEffect(Effect.delay(add, pauseMs), CALLS, { discard: true })
  })

const follow = Counters.use((counters) => Stream.runForEach(counters.follow(Count, "counter"), () => count("values")))

const register = (lapMs?: number) => Counters.use((counters) => counters.register("counter", Counter, { lapMs }))

export type Round = () => Promise<void>

/** Fails a round that adds less than `expected` to the totals. */
const expecting = (expected: Partial<typeof totals>, round: Round): Round => async () => {
  const before = { ...totals }
  await round()
  for (const [total, least] of Object.entries(expected) as Array<[Total, number]>) {
    assert.ok(totals[total] - before[total] >= least, `a round had only ${totals[total] - before[total]} ${total}`)
  }
}

interface Load {
  readonly hasCalls?: boolean
  readonly hasFollowers?: boolean
  /** The period of the process's `run` loop. */
  readonly lapMs?: number
}

/** Runs two nodes in virtual time, for half a minute in each round. Both nodes call and follow, so one does that over the network. */
const simulated = (backend: "gossip" | "strict", load: Load, expected: Partial<typeof totals>) => async () => {
  const ids = ["a", "b"]
  const { form, pass, run, world } = makeWorld<Counters, unknown>({
    seed: 1,
    promises: false,
    node: (id, seeds, _machine, stores) => {
      const node = backend === "gossip" ? Memory.layerNode({ id, seeds }) : Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provide(Node.layer({ id }))
      )
      return App.pipe(Layer.provide(node), Layer.provide(stores.layer))
    }
  })
  await form(ids)
  await run("a", register(load.lapMs))
  if (load.hasFollowers) ids.forEach((id) => world.run(id, follow))
  return expecting(expected, async () => {
    if (load.hasCalls) ids.forEach((id) => world.run(id, call(200)))
    await pass(ROUND_MS)
    // The simulated store shares the heap, and keeps its history until it is compacted.
    world.stores.compact()
  })
}

/** Covers the runtime's own timers and threads, which a simulation replaces. This workload never ends, so it comes last. */
const onSqlite = async (database: string): Promise<Round> => {
  const { runFork, runPromise } = ManagedRuntime.make(
    App.pipe(Layer.provide(Setup.layer({ database })), Layer.provide(Logger.layer([])))
  )
  await runPromise(register(1))
  runFork(follow)
  return expecting({ calls: CALLS, values: 1, laps: 1 }, () => runPromise(call(0)))
}

export const workloads: Readonly<Record<string, (database: string) => Promise<Round>>> = {
  "while idle on gossip": simulated("gossip", {}, {}),
  "while idle on a strict backend": simulated("strict", {}, {}),
  "under calls": simulated("strict", { hasCalls: true }, { calls: 2 * CALLS }),
  "with followers": simulated("gossip", { hasCalls: true, hasFollowers: true }, { values: 2 * CALLS }),
  "with a run loop": simulated("strict", { lapMs: 20 }, { laps: 1400 }),
  "with calls, a follower and a run loop in real time": onSqlite
}
