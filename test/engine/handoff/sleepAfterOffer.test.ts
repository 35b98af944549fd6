/** Tests a process that falls asleep on its source after an offer has timed out, before the target has prepared it. */
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { FAIR } from "../../../src/testing/simulation/World.ts"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { success: Schema.Int })],
  idleTimeout: "1 second"
})
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true, placement: steer }) {}

const NAME = "one@a"
const HANDOFF_MS = 500
/** This delay outlasts the offer and the idle time that follows. */
const DELAY_MS = 6000

const start = async (isStrict: boolean, initOnTarget: Effect.Effect<void>) => {
  const eventsOnTarget: Array<string> = []
  const record = (event: string) => Effect.sync(() => void eventsOnTarget.push(event))
  const jobOn = (node: string) =>
    Jobs.toLayer(Job, {
      init: () => Effect.as(node === "b" ? Effect.andThen(initOnTarget, record("init")) : Effect.void, 0),
      stop: () => node === "b" ? record("stop") : Effect.void,
      handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
    })
  const cluster = new EngineCluster((id) => ({ service: Jobs, layer: Layer.provide(Jobs.layer, jobOn(id)) }), {
    database: true,
    strict: () => isStrict ? { handoffTimeout: HANDOFF_MS } : undefined,
    settings: { handoffTimeout: HANDOFF_MS }
  })
  await cluster.form("a", "b")
  // The first sleep sends a request to "b", after which "b" would discard the delayed offer as an outdated request.
  await cluster.get("a", (jobs) => jobs.register("first@a", Job, {}))
  await cluster.until("the first process sleeps", () => cluster.running("a").length === 0)
  await cluster.get("a", (jobs) => jobs.register(NAME, Job, {}))
  const increment = () => cluster.get("a", (jobs) => jobs.client(Job, NAME).Increment())
  await increment()
  return { cluster, eventsOnTarget, increment }
}

describe.each([true, false])(
  "a process that falls asleep after its move has timed out (strict backend: %s)",
  (isStrict) => {
    it("is closed on the target as soon as a slow `init` ends there, and wakes with its state", async () => {
      const { cluster, eventsOnTarget, increment } = await start(isStrict, Effect.sleep(DELAY_MS))
      await cluster.ended(cluster.moving(NAME, "b", "a"))
      await increment()
      await cluster.until("it sleeps", () => cluster.running("a").length === 0)
      expect(eventsOnTarget).toEqual([])
      await cluster.until("init has ended", () => eventsOnTarget.length > 0)
      expect(eventsOnTarget).toEqual(["init", "stop"])
      expect(await increment()).toBe(3)
    })
  }
)

// On gossip, the roll calls of a durable sworm make the target discard a request that arrives so late.
it("a process that has fallen asleep stays asleep if its move request arrives late, and wakes with its state", async () => {
  const { cluster, eventsOnTarget, increment } = await start(true, Effect.void)
  const { network } = cluster.world
  network.change({ delay: { minMs: DELAY_MS, maxMs: DELAY_MS }, reordering: 1 })
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  network.change(FAIR)
  await increment()
  await cluster.until("it sleeps", () => cluster.running("a").length === 0)
  expect(eventsOnTarget).toEqual([])
  await cluster.until("the offer has arrived", () => eventsOnTarget.length > 0)
  await cluster.until("the target has closed its instance", () => eventsOnTarget.includes("stop"), 2 * HANDOFF_MS)
  await cluster.always("it sleeps", () => cluster.running().length === 0, DELAY_MS)
  expect(await increment()).toBe(3)
})
