// A node that some nodes can reach is never declared dead, and the end of a cut restores calls without needless restarts.
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"
import { begun, clusterOf, fill, on } from "./detection.ts"

describe("broken network links", () => {
  const cuts: ReadonlyArray<readonly [string, ReadonlyArray<readonly [string, string]>]> = [
    ["in one direction", [["a", "b"]]],
    ["in both directions", [["a", "b"], ["b", "a"]]],
    ["of two pairs", [["a", "b"], ["b", "a"], ["c", "d"], ["d", "c"]]],
    ["of two pairs in one direction", [["a", "b"], ["c", "d"]]]
  ]
  it.each(cuts)(
    "[D23] [H19] between some nodes get no reachable node declared dead, and no process runs twice (%s)",
    async (
      _,
      pairs
    ) => {
      const stage = new Stage()
      const cluster = clusterOf({}, stage)
      const ids = ["a", "b", "c", "d"]
      await cluster.form(...ids)
      for (const id of ids) await fill(cluster, id, on(id, 5))
      for (const [from, to] of pairs) cluster.world.network.cut(from, to)
      for (let second = 0; second < 60; second++) {
        await cluster.pass(1000)
        for (const id of ids) assert.notInclude(cluster.statuses(id).join(), "dead")
      }
      assert.strictEqual(begun(stage), 20, "nothing was taken over")
      await cluster.heal()
      await cluster.until("all as before", () => cluster.isAgreed() && cluster.running().length === 20)
    },
    TIMEOUT_MS
  )

  it.each([1, 5, 6, 7])(
    "[D23] [H19] cause no restart on nodes that stayed connected when another node returns (seed %i)",
    async (seed) => {
      const stage = new Stage()
      const app = thingsOf(stage, { redistribution: "passive" })
      // node c hosts nothing, so any process that starts does so without need
      const cluster = new EngineCluster<Things>((id) => id === "c" ? { ...app, layer: app.service.layerClient } : app, {
        seed
      })
      cluster.start("a", "b", "c")
      await cluster.until("a and b are one", () => ["a", "b"].every((id) => cluster.candidates(id).join() === "a,b"))
      await fill(cluster, "a", on("a", 20))
      await cluster.until("c knows", () => cluster.names("c").length === 20)
      await cluster.part(["c"], ["a", "b"])
      cluster.world.network.heal()
      await cluster.pass(10_000)
      assert.strictEqual(cluster.status("a", "c"), "alive")
      assert.strictEqual(begun(stage), 20)
    },
    TIMEOUT_MS
  )

  it("let two nodes call each other again within 2 s after the cut has ended", async () => {
    const cluster = clusterOf({ silenceTimeoutMs: 4000 }, new Stage(), steerOnAllSides)
    await cluster.form("a", "b")
    await cluster.part(["a"], ["b"])
    // A name that is registered during the cut can't fail over, so a call to it has to cross the link.
    for (const id of ["a", "b"]) await fill(cluster, id, [`one@${id}`])
    cluster.world.network.heal()
    const healedMs = cluster.nowMs
    await cluster.until("both know both names", () => ["a", "b"].every((id) => cluster.names(id).length === 2))
    for (const [from, to] of [["a", "b"], ["b", "a"]] as const) {
      const exit = await cluster.ask(from, (things) => things.client(Thing, `one@${to}`).Get())
      assert.deepStrictEqual(exit, Exit.succeed(1))
    }
    assert.isBelow(cluster.nowMs - healedMs, 2000)
  }, TIMEOUT_MS)
})
