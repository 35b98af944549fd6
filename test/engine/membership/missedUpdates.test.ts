// [R12] Lost updates are found by comparing copies.
import { assert, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

it("[R12] a node that has missed a registration learns of it soon, though nothing else changes", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }))
  await cluster.form("a", "b", "c")
  cluster.world.network.partition(["a", "c"], ["b"])
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  cluster.world.network.heal()
  assert.isUndefined(cluster.whereis("b", "one@a"), "or this shows nothing")
  assert.strictEqual(cluster.status("a", "b"), "alive")
  await cluster.until("it knows", () => cluster.whereis("b", "one@a") === "a", 5000)
}, TIMEOUT_MS)

it(
  "[R14] two nodes that consider each other dead reunite, even if their first new frames are lost",
  async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()))
    await cluster.form("a", "b")
    await cluster.part(["a"], ["b"])
    cluster.world.network.change({ loss: 1 })
    cluster.world.network.heal()
    await cluster.always(
      "they stay apart",
      () => cluster.status("a", "b") === "dead" && cluster.status("b", "a") === "dead",
      5000
    )
    cluster.world.network.change({ loss: 0 })
    await cluster.together(5000)
  },
  TIMEOUT_MS
)
