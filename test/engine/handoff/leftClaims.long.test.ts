// The remains of a move: the source's released claim, and prepared copies that wait for it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement, Registry } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Names, ends and hosts that a node knows, in the sections of all. */
const keysOn = (cluster: EngineCluster<Things>, id: string): number =>
  cluster.look(id, Effect.map(Effect.flatMap(Registry.Registry, ({ tables }) => tables), ({ keys }) => keys), 0)

describe("the old node's registry entry for a process that has moved", () => {
  it("[H10] is kept until all nodes have the entry of the new node", { timeout: TIMEOUT_MS }, async () => {
    // slow to think anybody dead: then c's own keys are still there
    const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
      settings: { preset: "wan" }
    })
    await cluster.form("a", "b", "c")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
    const before = keysOn(cluster, "a")
    cluster.world.network.partition(["a", "b"], ["c"])
    assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving("one@a", "b", "a"))))
    await cluster.pass(3000)
    assert.notStrictEqual(cluster.status("a", "c"), "dead")
    assert.strictEqual(keysOn(cluster, "a"), before + 1, "c may come back and know only this one")
    cluster.world.network.heal()
    await cluster.until("then it is erased", () => keysOn(cluster, "a") === before)
  })
})

describe("[H20] the new instance on the target of a move", () => {
  it("handles messages only once the old instance has certainly stopped", { timeout: TIMEOUT_MS }, async () => {
    let resumed = 0
    for (let cutMs = 1; cutMs <= 12; cutMs++) {
      const placement = Placement.keepMajority(steer)
      const cluster = new EngineCluster(thingsOf(new Stage(), { placement, redistribution: "passive" }), {
        seed: cutMs,
        settings: { stopWithin: "20 seconds", handoffTimeout: "1 second" },
        weather: { delay: { minMs: 1, maxMs: 3 } }
      })
      await cluster.form("a", "b", "c")
      await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
      await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
      cluster.moving("one@a", "b", "a")
      await cluster.pass(cutMs)
      cluster.world.network.partition(["a"], ["b", "c"])
      await cluster.until("the others think it dead", () => cluster.status("b", "a") === "dead")
      await cluster.always(
        "one copy at most",
        () => cluster.running("a").length + cluster.running("b", "c").length <= 1,
        5000
      )
      if (cluster.running("a").length === 1) resumed++
    }
    assert.isAbove(resumed, 0, "or this shows nothing")
  })
})
