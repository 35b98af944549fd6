// Log lines about crashed and failed processes, with a rate limit for each kind.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

describe("the log", () => {
  it("reports a crash that no caller was waiting for, and permanent failures", async () => {
    const cluster = new EngineCluster<Things>(
      thingsOf(new Stage(), { snapshot: false, restartLimit: { max: 3, within: "1 hour" } })
    )
    await cluster.form("a")
    await cluster.get("a", (things) => things.register("one", Thing, { start: 0 }))
    const warnings = (): ReadonlyArray<string> => cluster.world.nodes.get("a")!.machine.warnings
    const crash = () => cluster.get("a", (things) => things.cast(Thing, "one", "Crash", { bytes: 3 }))
    await crash()
    await cluster.until("it is logged", () => warnings().length > 0)
    assert.lengthOf(warnings(), 1)
    assert.match(warnings()[0]!, /^"one" of "Things" crashed$/)
    await crash()
    await crash()
    await cluster.pass(100)
    assert.lengthOf(warnings(), 1, "not one line for each")
    await crash()
    await cluster.until("it is given up", () => cluster.whereis("a", "one") === undefined)
    await cluster.pass(100)
    assert.lengthOf(warnings(), 2)
    assert.match(warnings()[1]!, /^"one" of "Things" crashed too often, and was given up: Error: xxx/)
    await cluster.get(
      "a",
      (things) => Effect.andThen(things.reset("one"), things.cast(Thing, "one", "Crash", { bytes: 3 }))
    )
    await cluster.pass(100)
    assert.lengthOf(warnings(), 2)
    await cluster.pass(6000)
    await crash()
    await cluster.pass(100)
    assert.lengthOf(warnings(), 3, "later it is said again")
  }, TIMEOUT_MS)
})
