// Nightly only.
// Nodes that join, make a request and leave at once, such as commands, jobs and tests.
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

describe("a node that joins for a moment", () => {
  it("gets prompt responses, whatever earlier short-lived nodes have left behind", async () => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
    await cluster.form("a", "b")
    const took: Array<number> = []
    for (let n = 0; n < 60; n++) {
      const id = `guest-${n}`
      cluster.start(id)
      await cluster.until("it is up", () => cluster.world.ready.some((node) => node.id === id))
      const sinceMs = cluster.nowMs
      const { node } = await cluster.get(id, (things) => things.whereisOrRegister("one", Thing, { start: 0 }))
      took.push(cluster.nowMs - sinceMs)
      // the guest holds the name for a moment, so that its section has an entry of it
      if (node !== id) await cluster.ended(cluster.moving("one", id, id))
      await cluster.leave(id)
      await cluster.pass(n * 20)
    }
    assert.isBelow(Math.max(...took), 1000, took.map(Math.round).join(" "))
  }, TIMEOUT_MS)
})
