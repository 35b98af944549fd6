// On a strict backend, the first claim of a name lists a snapshot before the process has committed one.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  idleTimeout: "1 second",
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Break")]
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], placement: steer, durable: true }) {}

const NAME = "lamp@b"

/** Registers a name whose handler never ends on its first node. */
const open = async () => {
  const begunOn: Array<string> = []
  const code = Lamps.toLayer(Lamp, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { node, state }) => {
        begunOn.push(node)
        return node === "b" ? Effect.never : Ref.updateAndGet(state, (n) => n + 1)
      },
      Break: () => Effect.delay(Effect.die("broken"), 100)
    }
  })
  const cluster = new EngineCluster({ service: Lamps, layer: Layer.provide(Lamps.layer, code) }, {
    database: true,
    settings: { callTimeout: "30 seconds" },
    strict: () => ({})
  })
  await cluster.form("a", "b")
  await cluster.get("a", (lamps) => lamps.register(NAME, Lamp, {}))
  const add = () => cluster.begin("a", (lamps) => lamps.client(Lamp, NAME, { timeout: "50 seconds" }).Add())
  const sleep = () => cluster.until("the name sleeps", () => cluster.names("a").length === 0)
  return { add, begunOn, cluster, sleep }
}

describe("a process that has never committed", { timeout: TIMEOUT_MS }, () => {
  it.each(["its start", "a restart", "a sleep"])(
    "still completes a call during which its node crashes (the call comes after %s)",
    async (after) => {
      const { add, begunOn, cluster, sleep } = await open()
      if (after === "a restart") await cluster.get("b", (lamps) => lamps.cast(Lamp, NAME, "Break", undefined))
      if (after === "a sleep") await sleep()
      const call = add()
      await cluster.until("the handler has begun", () => begunOn.length > 0)
      await cluster.pass(100)
      cluster.world.crash("b")
      assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(1))
      assert.deepStrictEqual(begunOn, ["b", "a"])
      await sleep()
      assert.deepStrictEqual(await cluster.ended(add()), Exit.succeed(2))
    }
  )
})
