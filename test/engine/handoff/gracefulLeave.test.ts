// A leave is not delayed by processes that can't move, or by the changes of other nodes.
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

describe("a node that leaves", () => {
  it("finishes within 20 seconds although a handler never ends", { timeout: TIMEOUT_MS }, async () => {
    const stage = new Stage()
    const cluster = new EngineCluster(thingsOf(stage), { settings: { shutdownTimeout: undefined } })
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    cluster.begin("a", (things) => things.client(Thing, "one@a").Pass({ door: "never", then: "nothing" }))
    await cluster.until("it is busy", () => stage.count("at never") === 1)
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - since, 20_000)
  })

  it(
    "shuts down without delay although many registry updates of another node are arriving",
    { timeout: TIMEOUT_MS },
    async () => {
      const cluster = new EngineCluster(thingsOf(new Stage()), { settings: { shutdownTimeout: undefined } })
      await cluster.form("a", "b")
      // too many for one turn: the node that leaves merges them on a timer, and the acknowledgement of its last write follows them
      const many = Array.from({ length: 1000 }, (_, i) => ({ name: `n${i}@b`, args: { start: 0 } }))
      cluster.world.hold("a", true)
      cluster.begin("b", (things) => things.registerAll(Thing, many))
      await cluster.until("b has started its share", () => cluster.names("b").length > 256)
      cluster.world.hold("a", false)
      const since = cluster.nowMs
      await cluster.leave("a")
      assert.isBelow(cluster.nowMs - since, 1000)
    }
  )
})
