// A call whose handler kills its node is not repeated on one node after the other.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Report = Process.make("Report", { state: Schema.Int, protocol: [Rpc.make("Slow"), Rpc.make("Deadly")] })
class Reports extends Sworm.Service<Reports>()("Reports", {
  processes: [Report],
  durable: true,
  redistribution: "passive"
}) {}

const ids = ["a", "b", "c", "d", "e"]
const report = (reports: Reports["Service"]) => reports.client(Report, "r", { timeout: "50 seconds" })

it.each([
  ["strict", "the source"],
  ["strict", "a third node"],
  ["gossip", "the source"],
  ["gossip", "a third node"]
])("a node-killing call that moves with its process kills at most two nodes (%s, from %s)", async (backend, from) => {
  const killed: Array<string> = []
  const kill = (id: string): Effect.Effect<never> => {
    killed.push(id)
    cluster.world.timeline.at(cluster.nowMs + 50, () => cluster.world.crash(id))
    return Effect.never
  }
  const appOf = (id: string) => {
    const handlers = { Slow: () => Effect.sleep(200), Deadly: () => kill(id) }
    const implementation = Reports.toLayer(Report, { init: () => Effect.succeed(0), handlers })
    return { service: Reports, layer: Layer.provide(Reports.layer, implementation) }
  }
  const cluster = new EngineCluster(appOf, { database: true, strict: () => backend === "strict" ? {} : undefined })
  await cluster.form(...ids)
  const { node: source } = await cluster.get("a", (reports) => reports.register("r", Report, {}))
  const target = ids.find((id) => id !== source)!
  const caller = from === "the source" ? source : ids.filter((id) => id !== source)[1]!
  await cluster.get(caller, () => Handoff.Handoff.use((handoff) => handoff.cordon()))
  cluster.begin(source, (reports) => report(reports).Slow())
  await cluster.pass(10)
  cluster.moving("r", target, source)
  await cluster.pass(10)
  const error = await cluster.get(caller, (reports) => Effect.flip(report(reports).Deadly()))
  assert.strictEqual(killed[0], target)
  assert.lengthOf(killed, 2)
  assert.strictEqual(error.reason, "OutcomeUnknown")
}, TIMEOUT_MS)
