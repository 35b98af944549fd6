// A move is requested on a node whose registry has not yet seen the previous move.
import { assert, it } from "@effect/vitest"
import { Exit } from "effect"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

it.each(["a", "c"])(
  "a move to node %s succeeds although the requesting node still sees the process on its former host",
  async (to) => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
    await cluster.form("a", "b", "c")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.until("c knows the name", () => cluster.whereis("c", "one@a") === "a")
    cluster.world.network.partition(["c"], ["a", "b"])
    await cluster.ended(cluster.moving("one@a", "b", "a"))
    assert.strictEqual(cluster.whereis("c", "one@a"), "a")

    const move = cluster.moving("one@a", to, "c")
    await cluster.pass(10)
    cluster.world.network.heal()
    const moved = await cluster.ended(move)
    assert.isTrue(Exit.isSuccess(moved), String(moved))
    assert.deepStrictEqual(cluster.running(), [`one@a on ${to}`])
  },
  TIMEOUT_MS
)
