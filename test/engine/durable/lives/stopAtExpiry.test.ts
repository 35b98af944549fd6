// The expiry of a lease deletes a process while its `stop` waits for the response of the store.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { Stage } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Box = Process.make("Box", { state: Schema.Int, protocol: [Rpc.make("Stop")] })
class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}
const code = Boxes.toLayer(Box, { init: () => Effect.succeed(0), handlers: { Stop: (_, self) => self.stop } })

it.each(["strict", "gossip"])(
  "a stop that races with a lease expiry gets its response once the name is free (%s)",
  async (backend) => {
    const stage = new Stage()
    let recordCommits = 0
    const cluster = new EngineCluster({ service: Boxes, layer: Layer.provide(Boxes.layer, code) }, {
      database: true,
      strict: () => backend === "strict" ? {} : undefined,
      weather: backend === "gossip" ? { delay: { minMs: 50, maxMs: 50 } } : {},
      wrapDatabase: (store) => ({
        ...store,
        commit: (commit) => {
          // Two commits write the name's record: the expiry and the `stop`.
          const position = commit.record === undefined ? 0 : ++recordCommits
          const committed = store.commit(commit)
          if (position === 1) return Effect.andThen(stage.pass("expiry"), committed)
          return position === 2 ? Effect.tap(committed, stage.pass("stop")) : committed
        }
      })
    })
    await cluster.form("a", "b")
    const name = cluster.nameAt("b", (n) => `box${n}`)
    await cluster.get("a", (boxes) => boxes.register(name, Box, {}, { lease: 1000 }))
    await cluster.ended(cluster.moving(name, "a", "a"))
    await cluster.until("the expiry has begun", () => stage.count("at expiry") > 0)
    const stopping = cluster.begin("a", (boxes) => boxes.client(Box, name).Stop())
    await cluster.until("the stop is stored", () => stage.count("at stop") > 0)

    cluster.world.stores.change({ delay: { minMs: 300, maxMs: 300 } }, { node: "a", store: "strict" })
    await cluster.get("a", () => stage.open("expiry"))
    await cluster.until("the expiry has deleted the process", () => !cluster.isRegistered("a", name), 2000)
    await cluster.get("a", () => stage.open("stop"))
    assert.strictEqual((await cluster.ended(stopping))._tag, "Success")
    await cluster.get("b", (boxes) => boxes.register(name, Box, {}))
  }
)
