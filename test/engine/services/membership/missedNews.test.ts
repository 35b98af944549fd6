// [R12] Lost updates are found by comparing copies.
import { assert, it } from "@effect/vitest"
import { Town } from "../../testCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../../support.ts"

it("[R12] a node that has missed a registration learns of it soon, though nothing else changes", async () => {
  const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }))
  await town.form("a", "b", "c")
  town.world.network.partition(["a", "c"], ["b"])
  await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  town.world.network.heal()
  assert.isUndefined(town.whereis("b", "one@a"), "or this shows nothing")
  assert.strictEqual(town.status("a", "b"), "alive")
  await town.until("it knows", () => town.whereis("b", "one@a") === "a", 5000)
}, TIMEOUT_MS)

it(
  "[R14] two nodes that hold each other dead unite, though the first frames of their new connection were lost",
  async () => {
    const town = new Town(thingsOf(new Stage()))
    await town.form("a", "b")
    await town.part(["a"], ["b"])
    town.world.network.change({ loss: 1 })
    town.world.network.heal()
    await town.always(
      "they stay apart",
      () => town.status("a", "b") === "dead" && town.status("b", "a") === "dead",
      5000
    )
    town.world.network.change({ loss: 0 })
    await town.together(5000)
  },
  TIMEOUT_MS
)
