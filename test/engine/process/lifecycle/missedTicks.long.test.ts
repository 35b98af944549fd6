// A durable type without a state has no snapshot, so only its claim has its timers.
import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { MINUTE_MS } from "./diaries.ts"

const Job = Process.make("Job", { protocol: [Rpc.make("Tick")], idleTimeout: "1 hour" })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true, placement: steer }) {}

it.each([
  ["just before the first tick", MINUTE_MS - 1000, 1],
  ["just after the first tick", MINUTE_MS + 1000, 1],
  ["just before the second tick", 2 * MINUTE_MS - 1000, 2]
])(
  "a process without a state gets each tick of a repeated timer once if its node is killed (%s)",
  async (_, killMs, expected) => {
    let ticks = 0
    const code = Jobs.toLayer(Job, {
      init: ({ timers }) => timers.every("Tick", MINUTE_MS),
      handlers: { Tick: () => Effect.sync(() => void ticks++) }
    })
    const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, code) }, {
      database: true,
      strict: () => ({ leaseTtl: "10 seconds" })
    })
    await cluster.form("a", "b")
    await cluster.get("a", (jobs) => jobs.register("job@a", Job, {}))
    await cluster.pass(killMs)
    cluster.world.crash("a")
    await cluster.pass(MINUTE_MS / 2)
    expect(ticks).toBe(expected)
  }
)
