import { expect, it } from "@effect/vitest"
import { Exit, Layer } from "effect"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { counter, counting } from "../../../support/counter.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Counter = Process.make("Counter", { ...counter, idleTimeout: "1 second" })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], redistribution: "passive" }) {}

it("a passive process whose move fails wakes for a call that has arrived during the move", async () => {
  const layer = Layer.provide(Counters.layer, Counters.toLayer(Counter, counting))
  const cluster = new EngineCluster({ service: Counters, layer })
  const children = Supervisor.Supervisor.use((supervisor) => supervisor.which("Counters", "a"))
  const becomes = (status: string) =>
    cluster.until(`the process is ${status}`, () => cluster.look("a", children, [])[0]?.status === status)
  await cluster.form("a")
  await cluster.get("a", (counters) => counters.ensure(Counter, "one", {}).Add())
  await cluster.form("b")
  await becomes("passive")

  cluster.world.network.partition(["a"], ["b"])
  const move = cluster.moving("one", "b", "a")
  await becomes("moving")
  const call = cluster.begin("a", (counters) => counters.client(Counter, "one", { timeout: "1 minute" }).Add())
  expect((await cluster.ended(move))._tag).toBe("Failure")
  expect(await cluster.ended(call)).toEqual(Exit.succeed(2))
})
