// A replica without room doesn't keep a periodic snapshot from the store.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { variants } from "../../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const EVERY_MS = 5000

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  snapshot: { every: EVERY_MS },
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], placement: steer, durable: true }) {}
const code = Lamps.toLayer(Lamp, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

describe.each(variants(["gossip", "strict"]))(
  "a periodic snapshot whose only replica node has no room (%s)",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it.each(["is killed", "leaves"])("is still in the store when its node goes away (it %s)", async (event) => {
      let isFull = false
      const cluster = new EngineCluster({ service: Lamps, layer: Layer.provide(Lamps.layer, code) }, {
        database: true,
        settings: { callTimeout: "60 seconds" },
        strict: () => backend === "strict" ? {} : undefined,
        memory: (id) => () => [{ of: "heap", usedBytes: isFull && id === "a" ? 90 : 10, limitBytes: 100 }]
      })
      await cluster.form("a", "b")
      const add = () => cluster.get("a", (lamps) => lamps.ensure(Lamp, "lamp@b", {}).Add())
      await add()
      await cluster.pass(2 * EVERY_MS)
      isFull = true
      await add()
      if (event === "leaves") await cluster.ended(cluster.world.leave("b")!)
      else await cluster.pass(2 * EVERY_MS)
      cluster.world.crash("b")
      isFull = false
      await cluster.until("it runs", () => cluster.running("a").length === 1)
      assert.strictEqual(await add(), 3)
    })
  }
)
