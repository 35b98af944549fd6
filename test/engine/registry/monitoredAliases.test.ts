// An alias leaves no tombstone, so its monitor has to remember that it has reported the end.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { makeWorld } from "../../support/world.ts"

const Session = Process.make("Session", { protocol: [Rpc.make("Ping")] })
class Sessions extends Sworm.Service<Sessions>()("Sessions", { processes: [Session] }) {}
const handlers = { Ping: () => Effect.void }
const App = Layer.provide(Sessions.layer, Sessions.toLayer(Session, { init: () => Effect.void, handlers }))

it("The alias of an adopted process ends once after its node is lost", async () => {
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
