// Tests the monitors of aliases, which have neither a claim nor a tombstone of their own.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Placement, Process, type Registry, Sworm } from "@sworm/sworm"
import { makeWorld } from "../../support/world.ts"
import { EngineCluster } from "../engineCluster.ts"

const Session = Process.make("Session", { protocol: [Rpc.make("Ping")] })
class Sessions extends Sworm.Service<Sessions>()("Sessions", { processes: [Session] }) {}
const handlers = { Ping: () => Effect.void }
const App = Layer.provide(Sessions.layer, Sessions.toLayer(Session, { init: () => Effect.void, handlers }))

it("the alias of an adopted process gets exactly one final Down after its node is lost", async () => {
  const { form, pass, run, world } = makeWorld<Sessions | Memory.Services, unknown>({
    seed: 1,
    node: (id, seeds) => Layer.provideMerge(App, Memory.layerNode({ id, seeds }))
  })
  await form(["a", "b", "c"])
  world.run(
    "a",
    Effect.scoped(Sessions.use((all) => Effect.andThen(all.adopt("p@a", Session, handlers), Effect.never)))
  )
  await pass(1000)
  const sessions = await run("b", Sessions)
  await run("b", sessions.alias("card", "p@a"))
  let ends = 0
  const finals = Stream.filter(sessions.monitor("card"), (event) => event._tag === "Down" && event.isFinal)
  world.run("b", Stream.runForEach(Stream.take(finals, 10), () => Effect.sync(() => ends++)))
  await pass(1000)
  world.crash("a")
  await pass(20_000)
  assert.strictEqual(ends, 1)
})

it("a monitor that has found an alias in the store reports the process as soon as its node learns of the alias", async () => {
  const Account = Process.make("Account", { state: Schema.Int, protocol: [Rpc.make("Ping")] })
  const placement = Placement.where("on-a", ({ id }) => id === "a")
  class Stored extends Sworm.Service<Stored>()("Stored", { processes: [Account], durable: true, placement }) {}
  const layer = Layer.provide(Stored.layer, Stored.toLayer(Account, { init: () => Effect.succeed(0), handlers }))
  const cluster = new EngineCluster({ service: Stored, layer }, { database: true })
  await cluster.form("a", "b")
  await cluster.get("a", (accounts) => accounts.register("p", Account, {}))
  await cluster.until("both nodes know the process", () => cluster.whereis("b", "p") !== undefined)
  cluster.world.network.partition(["a"], ["b"])
  await cluster.get("a", (accounts) => accounts.alias("card", "p"))
  const seen: Array<string> = []
  const note = (event: Registry.MonitorEvent) =>
    Effect.sync(() => seen.push(event._tag === "Down" ? event.reason : "Up"))
  cluster.begin("b", (accounts) => Stream.runForEach(accounts.monitor("card"), note))
  await cluster.until("the monitor has asked the store", () => seen.length > 0)
  cluster.world.network.heal()
  await cluster.until("the alias has arrived", () => cluster.whereis("b", "card") !== undefined)
  assert.deepStrictEqual(seen, ["Stopped", "Up"])
})
