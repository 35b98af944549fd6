// Nodes that join, make a request and leave at once, such as commands, jobs and tests.
import { assert, describe, it } from "@effect/vitest"
import { Town } from "../../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"

describe("a node that joins for a moment", () => {
  it("is answered at once, whatever remains of the last one", async () => {
    const town = new Town<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
    await town.form("a", "b")
    const took: Array<number> = []
    for (let n = 0; n < 60; n++) {
      const id = `guest-${n}`
      town.start(id)
      await town.until("it is up", () => town.world.ready.some((node) => node.id === id))
      const sinceMs = town.nowMs
      const { node } = await town.get(id, (things) => things.whereisOrRegister("one", Thing, { start: 0 }))
      took.push(town.nowMs - sinceMs)
      // the guest holds the name for a moment, so that its section has an entry of it
      if (node !== id) await town.ended(town.moving("one", id, id))
      await town.leave(id)
      await town.pass(n * 20)
    }
    assert.isBelow(Math.max(...took), 1000, took.map(Math.round).join(" "))
  }, TIMEOUT_MS)
})
