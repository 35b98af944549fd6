// A node still has a parked state for up to a second after the process has continued from that state. A failover normally
// takes longer than that, so this test requests the state directly.
import { Layer } from "effect"
import { expect, it, onTestFinished, vi } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { FinalStates } from "../../../src/replicas/finalStates.ts"
import { counter, counting } from "../../support/counter.ts"
import { EngineCluster } from "../engineCluster.ts"

const Counter = Process.make("Counter", counter)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}

it("a state that a node kept through an outage isn't mistaken for that of a later instance", async () => {
  const take = vi.spyOn(FinalStates.prototype, "take")
  onTestFinished(() => take.mockRestore())
  const layer = Layer.provide(Counters.layer, Counters.toLayer(Counter, counting))
  const cluster = new EngineCluster({ service: Counters, layer }, { strict: () => ({}) })
  const add = () => cluster.get("a", (counters) => counters.ensure(Counter, "one", {}).Add())
  await cluster.form("a")
  await add()
  const parkedEpoch = cluster.epoch("a", "one")!

  cluster.world.stores.change({ away: "refusing" })
  await cluster.until("the process has stopped", () => cluster.running().length === 0)
  cluster.world.stores.heal()
  await cluster.until("the process runs again", () => cluster.running().length === 1)
  expect(await add()).toBe(2)

  const finalStates = take.mock.contexts[0] as FinalStates
  expect(finalStates.take("Counters", "one", parkedEpoch)).toHaveLength(1)
  expect(finalStates.take("Counters", "one", cluster.epoch("a", "one")!)).toEqual([])
})
