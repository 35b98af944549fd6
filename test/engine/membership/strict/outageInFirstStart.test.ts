/** Tests an outage that keeps the first claim of a process from the store. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const NAME = "job@a"
// A first snapshot would wait for a second write of the entry.
const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { success: Schema.Int })],
  snapshot: false
})
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer }) {}

it.each([1, 2])("a process handles no message until the store has its first registry entry (seed %i)", async (seed) => {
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
  const cluster = new EngineCluster(app, { seed, strict: () => ({}) })
  const increment = () => cluster.ask("a", (jobs) => jobs.client(Job, NAME).Increment())
  await cluster.form("a", "b")
  await cluster.pass(6000)
  const events: Array<string> = []
  cluster.begin("a", (jobs) => Stream.runForEach(jobs.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
  cluster.begin("a", (jobs) => jobs.register(NAME, Job, {}))
  await cluster.until("the process has started", () => starts > 0)
  expect(Exit.isFailure(await increment())).toBe(true)

  await cluster.pass(30_000)
  cluster.world.stores.heal()
  await cluster.until("the process runs", () => cluster.running().length > 0)
  expect(await increment()).toEqual(Exit.succeed(1))
  await cluster.pass(5000)
  expect(events).not.toContain("StateLost")
})

it("a local call to a process whose registry entry isn't stored yet is answered as soon as the entry is stored", async () => {
  const JobLive = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }, {
    strict: () => ({})
  })
  await cluster.form("a")
  await cluster.pass(6000)
  const ended = (effect: Effect.Effect<unknown, unknown>) => Effect.map(effect, () => cluster.nowMs)
  const [registeredMs, answeredMs] = await cluster.get("a", (jobs) => {
    const isClaimed = Effect.repeat(Effect.delay(jobs.running().whereis(NAME), 1), { until: Option.isSome })
    const call = Effect.andThen(isClaimed, jobs.client(Job, NAME).Increment())
    return Effect.all([ended(jobs.register(NAME, Job, {})), ended(call)], { concurrency: 2 })
  })
  expect(answeredMs - registeredMs).toBeLessThan(5)
})
