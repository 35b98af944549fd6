// The remains of a move: the source's released claim, and prepared copies that wait for it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement, Registry } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Names, ends and hosts that a node knows, in the sections of all. */
const keysOn = (town: Town<Things>, id: string): number =>
  town.look(id, Effect.map(Effect.flatMap(Registry.Registry, ({ tables }) => tables), ({ keys }) => keys), 0)

describe("a released claim", () => {
  it("[H10] stays until all nodes know the claim of the next holder", { timeout: TIMEOUT_MS }, async () => {
    // slow to think anybody dead: then c's own keys are still there
    const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }), { settings: { preset: "wan" } })
    await town.form("a", "b", "c")
    await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await town.until("all know it", () => ["b", "c"].every((id) => town.whereis(id, "one@a") === "a"))
    const before = keysOn(town, "a")
    town.world.network.partition(["a", "b"], ["c"])
    assert.isTrue(Exit.isSuccess(await town.ended(town.moving("one@a", "b", "a"))))
    await town.pass(3000)
    assert.notStrictEqual(town.status("a", "c"), "dead")
    assert.strictEqual(keysOn(town, "a"), before + 1, "c may come back and know only this one")
    town.world.network.heal()
    await town.until("then it is erased", () => keysOn(town, "a") === before)
  })
})

describe("[H20] a copy that a move has prepared", () => {
  it("serves only when its source has certainly stopped", { timeout: TIMEOUT_MS }, async () => {
    let resumed = 0
    for (let cutMs = 1; cutMs <= 12; cutMs++) {
      const placement = Placement.keepMajority(steer)
      const town = new Town(thingsOf(new Stage(), { placement, redistribution: "passive" }), {
        seed: cutMs,
        settings: { stopWithin: "20 seconds", handoffTimeout: "1 second" },
        weather: { delay: { minMs: 1, maxMs: 3 } }
      })
      await town.form("a", "b", "c")
      await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
      await town.until("all know it", () => ["b", "c"].every((id) => town.whereis(id, "one@a") === "a"))
      town.moving("one@a", "b", "a")
      await town.pass(cutMs)
      town.world.network.partition(["a"], ["b", "c"])
      await town.until("the others think it dead", () => town.status("b", "a") === "dead")
      await town.always("one copy at most", () => town.running("a").length + town.running("b", "c").length <= 1, 5000)
      if (town.running("a").length === 1) resumed++
    }
    assert.isAbove(resumed, 0, "or this shows nothing")
  })
})
