/**
 * Measures how many names a cluster on a strict backend can wake, while as many fall asleep:
 * `node bench/churn.ts --nodes 30 --rates 300,1000`. It runs in virtual time, so processors cost nothing, and results repeat.
 * The stores are 2 ms away. Changes of the backend take turns of `--lock-ms`, as they do at PostgreSQL's row of the revision.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { parseArgs } from "node:util"
import { Node, Process, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { seededRandom } from "../src/protocol/rules/random.ts"
import * as VirtualNetwork from "../src/VirtualNetwork.ts"
import { rounded } from "./measure.ts"

const IDLE_MS = 300
const SECONDS = 2
const LIMIT_MS = 600_000

const User = Process.make("User", {
  state: Schema.Int,
  idleTimeout: IDLE_MS,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class Users extends Sworm.Service<Users>()("Users", { processes: [User], durable: true }) {}
const code = Users.toLayer(User, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

const add = (n: number) => Users.use((users) => users.ensure(User, `user-${n}`, {}).Add())

interface Counts {
  changes: number
  refused: number
}

const worldWithLock = (lockMs: number, counts: Counts): Simulation.World<Users, unknown> => {
  let freeMs = 0
  const world: Simulation.World<Users, unknown> = new Simulation.World({
    seed: 1,
    promises: false,
    weather: { delay: { minMs: 0.2, maxMs: 0.3 } },
    node: (id, _, machine, { layer, strict }) => {
      const turn = Effect.callback<void>((resume) => {
        counts.changes++
        freeMs = Math.max(freeMs, world.timeline.nowMs) + lockMs
        world.timeline.at(freeMs, () => machine.soon(() => resume(Effect.void)))
      })
      const txn: typeof strict.txn = (change) =>
        change.when === undefined ? strict.txn(change) : turn.pipe(
          Effect.andThen(strict.txn(change)),
          Effect.tap(({ succeeded }) => Effect.sync(() => succeeded || counts.refused++))
        )
      const options = { leaseTtl: "10 seconds", callTimeout: "20 seconds" } as const
      return Users.layer.pipe(
        Layer.provide(code),
        Layer.provide(Engine.layerOnStore({ ...strict, txn }, options)),
        Layer.provide([VirtualNetwork.layerTransportOn(id), layer]),
        Layer.provide(Node.layer({ id }))
      )
    }
  })
  world.stores.change({ delay: { minMs: 1, maxMs: 1 } })
  return world
}

const measure = async (nodes: number, perSecond: number, lockMs: number): Promise<Record<string, number>> => {
  const counts: Counts = { changes: 0, refused: 0 }
  const world = worldWithLock(lockMs, counts)
  const pass = (ms: number, isDone?: () => boolean) => world.timeline.pass(world.timeline.nowMs + ms, isDone)
  const total = perSecond * SECONDS

  // one node registers the names, and the others join when all sleep
  world.start("node-0", [])
  await pass(3000)
  const made = world.run("node-0", Effect.forEach(Array(total).keys(), add, { concurrency: 20 }))!
  await pass(LIMIT_MS, () => made.exit !== undefined)
  await pass(IDLE_MS + 3000 + total / 2)
  for (let n = 1; n < nodes; n++) {
    world.start(`node-${n}`, [])
    await pass(37)
  }
  await pass(6000)

  counts.changes = counts.refused = 0
  const random = seededRandom(1)
  const calls: Array<Simulation.Running<number, unknown>> = []
  for (let n = 0; n < total; n++) {
    calls.push(world.run(`node-${n % nodes}`, add(n))!)
    await pass(-Math.log(1 - random()) * 1000 / perSecond)
  }
  for (const call of calls) await pass(LIMIT_MS, () => call.exit !== undefined)
  await pass(IDLE_MS + 1000)

  // by the second half, names fall asleep as fast as they wake
  const times = calls.slice(total / 2).map(({ endedMs, sinceMs }) => endedMs! - sinceMs).sort((a, b) => a - b)
  return {
    nodes,
    perSecond,
    p50ms: Math.round(times[times.length >> 1]!),
    p99ms: Math.round(times[Math.floor(times.length * 0.99)]!),
    transactionsEach: rounded(counts.changes / total),
    refused: counts.refused,
    failed: calls.filter(({ exit }) => exit?._tag !== "Success" || exit.value !== 2).length
  }
}

const { values: flags } = parseArgs({
  options: {
    nodes: { type: "string", default: "30" },
    rates: { type: "string", default: "300,1000,2000" },
    "lock-ms": { type: "string", default: "1" }
  }
})
for (const rate of flags.rates.split(",")) {
  console.log(JSON.stringify(await measure(Number(flags.nodes), Number(rate), Number(flags["lock-ms"]))))
}
process.exit(0)
