/** Tests what the cluster reports about a process whose `acquire` fails on the target of its move. */
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schedule, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Worker = Process.make("Worker", {
  state: Schema.Int,
  protocol: [Rpc.make("Get", { success: Schema.Int })],
  backoff: Schedule.spaced("1 second")
})

class Workers extends Sworm.Service<Workers>()("Workers", {
  processes: [Worker],
  placement: steer,
  redistribution: "passive"
}) {}

const NAME = "one@a"

/** Starts the process on "a", and moves it to "b". `acquire` fails on a node if `fails` says so. */
const moveToB = async (isStrict: boolean, fails: (node: string) => boolean, isSourceCordoned = false) => {
  let hasMoved = false
  const acquireOn = (node: string) => hasMoved && fails(node) ? Effect.die("no connection") : Effect.void
  const workerOn = (node: string) =>
    Workers.toLayer(Worker, () => acquireOn(node), {
      init: () => Effect.succeed(1),
      handlers: { Get: (_, { state }) => Ref.get(state) }
    })
  const cluster = new EngineCluster((id) => ({ service: Workers, layer: Layer.provide(Workers.layer, workerOn(id)) }), {
    strict: () => isStrict ? {} : undefined
  })
  await cluster.form("a", "b")
  await cluster.get("a", (workers) => workers.register(NAME, Worker, {}))
  if (isSourceCordoned) await cluster.get("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon()))
  hasMoved = true
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  const statuses = () =>
    cluster.get("a", (workers) =>
      Effect.all([
        Effect.map(workers.explain(NAME), ({ status }) => status),
        Effect.map(workers.which(cluster.whereis("a", NAME)), ([child]) => child?.status),
        Effect.map(Stream.runCollect(Stream.take(workers.monitor(NAME), 1)), ([event]) => event?._tag)
      ]))
  const get = () => cluster.get("b", (workers) => workers.client(Worker, NAME).Get())
  return { cluster, get, statuses }
}

describe.each([true, false])(
  "a process with a back-off that fails to start after a move (strict backend: %s)",
  (isStrict) => {
    it("runs again once it has moved back to its old node", async () => {
      const { cluster, get, statuses } = await moveToB(isStrict, (node) => node === "b")
      expect([await get(), cluster.whereis("a", NAME)]).toEqual([1, "a"])
      expect(await statuses()).toEqual(["running", "running", "Up"])
    })

    it("runs again on the target node if its old node refuses to take it back", async () => {
      let attempts = 0
      const { cluster, get, statuses } = await moveToB(isStrict, () => attempts++ === 0, true)
      expect([await get(), cluster.whereis("a", NAME), attempts]).toEqual([1, "b", 2])
      expect(await statuses()).toEqual(["running", "running", "Up"])
    })

    it("stays down as long as no node can start it", async () => {
      const { cluster, statuses } = await moveToB(isStrict, () => true)
      await cluster.pass(5000)
      expect(await statuses()).toEqual(["down", "restarting", "Down"])
    })
  }
)
