/** Tests a process that serves while an outage keeps its first claim from the store. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../../support.ts"
import { TestCluster } from "../../testCluster.ts"

const NAME = "job@a"
const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer }) {}

it.each([1, 2, 3])("the state survives, and a later deletion is not reported as a loss (seed %i)", async (seed) => {
  let starts = 0
  const JobLive = Jobs.toLayer(Job, {
    init: () =>
      Effect.sync((): number => {
        if (starts++ === 0) cluster.world.stores.change({ away: "refusing" })
        return 0
      }),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const app = { service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }
  const cluster = new TestCluster(app, { seed, strict: () => ({}) })
  const increment = () => cluster.get("a", (jobs) => jobs.client(Job, NAME).Increment())
  await cluster.form("a", "b")
  await cluster.pass(6000)
  const events: Array<string> = []
  cluster.begin("a", (jobs) => Stream.runForEach(jobs.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
  cluster.begin("a", (jobs) => jobs.register(NAME, Job, {}))
  await cluster.until("the process runs", () => cluster.running().length > 0)
  await increment()

  await cluster.pass(30_000)
  cluster.world.stores.heal()
  await cluster.until("the process runs again", () => cluster.running().length > 0)
  expect(await increment()).toBe(2)
  await cluster.get("a", (jobs) => jobs.unregister(NAME))
  await cluster.pass(5000)
  expect(events).not.toContain("StateLost")
})
