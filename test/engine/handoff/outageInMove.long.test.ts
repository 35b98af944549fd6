/** Tests an outage of a strict backend that begins during a move. The target may serve before the store has its live claim. */
import { expect, it } from "@effect/vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestCluster } from "../testCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: false }) {}
const JobLive = Jobs.toLayer(Job, {
  init: () => Effect.succeed(0),
  // The sum shows if a state is merged with its own past.
  resolveConflict: (mine, theirs) => mine + theirs,
  handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

const CASES = ["all nodes", "the source", "the target"].flatMap((victims) =>
  [1, 2, 3].map((seed) => ({ victims, seed }))
)

it.each(CASES)(
  "an outage for $victims at any moment of a move loses no change (seed $seed)",
  async ({ seed, victims }) => {
    for (let afterMs = 0; afterMs <= 600; afterMs += 40) {
      const cluster = new TestCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }, {
        seed,
        strict: () => ({})
      })
      const { stores } = cluster.world
      await cluster.form("a", "b", "c")
      const { node: source } = await cluster.get("a", (jobs) => jobs.register("x", Job, {}))
      const target = source === "a" ? "b" : "a"
      const increment = () => cluster.ask(target, (jobs) => jobs.client(Job, "x").Increment())
      await increment()
      stores.change({ delay: { minMs: 50, maxMs: 50 } })
      cluster.world.run(source, Handoff.Handoff.use((handoff) => handoff.move("Jobs", "x", target)))
      await cluster.pass(afterMs)
      stores.change(
        { away: "refusing" },
        victims === "all nodes" ? {} : { node: victims === "the source" ? source : target }
      )
      const acknowledged = Exit.isSuccess(await increment()) ? 2 : 1
      await cluster.pass(30_000)
      stores.heal()
      await cluster.pass(15_000)
      expect.soft(await increment(), `after ${afterMs} ms`).toEqual(Exit.succeed(acknowledged + 1))
    }
  }
)
