// A process that is starting has no name yet, and may never get one.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema, type Scope } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"

const Lamp = Process.make("Lamp", { state: Schema.Int, protocol: [] })
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: true }) {}

/** Starts the node "a", and begins to register "x" there. */
const registering = async (init: Effect.Effect<unknown, never, Scope.Scope>) => {
  const layer = Layer.provide(Lamps.layer, Lamps.toLayer(Lamp, { init: () => Effect.as(init, 0), handlers: {} }))
  const cluster = new EngineCluster<Lamps, Sworm.SwormClient<typeof Lamp>>(
    { service: Lamps, layer },
    { database: true, strict: () => ({ leaseTtl: 10_000 }) }
  )
  await cluster.form("a")
  cluster.begin("a", (lamps) => lamps.register("x", Lamp, {}))
  return cluster
}

describe("a process that is starting", () => {
  it("acknowledges no change to its lease or metadata if its start then fails", async () => {
    const cluster = await registering(Effect.delay(Effect.die("no power"), 1000))
    await cluster.pass(500)
    const changes = [
      cluster.begin("a", (lamps) => lamps.renew("x")),
      cluster.begin("a", (lamps) => lamps.setMetadata("x", 1))
    ]
    for (const change of changes) assert.include(String(await cluster.ended<void, unknown>(change)), "NotRegistered")
  })

  it("is closed if its node loses its lease before it serves", async () => {
    let open = 0
    const cluster = await registering(Effect.acquireRelease(Effect.sync(() => open++), () => Effect.sync(() => open--)))
    const { world } = cluster
    const unobserve = world.stores.observe(({ method }) => void (method === "commit" && world.hold("a", true)))
    await cluster.pass(20_000)
    unobserve()
    assert.strictEqual(open, 1)
    world.stores.change({ away: "refusing" })
    world.hold("a", false)
    await cluster.until("it is closed", () => open === 0)
  })
})
