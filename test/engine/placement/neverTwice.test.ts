// PROTOCOL H20: a sworm with a quorum never runs a name twice, also if a node was suspended unnoticed.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const held = async (stopWithin: string) => {
  const stage = new Stage()
  const app = thingsOf(stage, { redistribution: "passive", placement: Placement.quorum(2, steer) })
  const town = new Town<Things>(app, { settings: { stopWithin: stopWithin as "10 seconds" } })
  await town.form("a", "b", "c")
  await town.get("c", (things) => things.register("one@a", Thing, { start: 0 }))
  await town.until("all know it", () => ["b", "c"].every((id) => town.whereis(id, "one@a") === "a"))
  await town.pass(3000)
  town.world.hold("a", true)
  await town.until("a is dead", () => town.status("b", "a") === "dead" && town.status("c", "a") === "dead")
  return { town, stage }
}

it(
  "[H20] a node that was suspended for longer than a side takes to stop does nothing before it has contact",
  async () => {
    const { town } = await held("2 seconds")
    await town.until("it runs again", () => town.running("b", "c").length === 1)
    await town.get("b", (things) => things.client(Thing, "one@a").Add({ by: 1 }))
    town.world.hold("a", false)
    const exit = await town.ask(
      "a",
      (things) => things.client(Thing, "one@a", { timeout: "20 seconds" }).Add({ by: 10 })
    )
    assert.deepStrictEqual(exit, Exit.succeed(11))
    await town.until("one copy", () => town.isTogether() && town.running().length === 1 && town.isAgreed())
    assert.strictEqual(await town.get("c", (things) => things.client(Thing, "one@a").Get()), 11)
  },
  TIMEOUT_MS
)

it(
  "[H20] a node that was suspended for less time continues, though it was declared dead: the others have not started",
  async () => {
    const { stage, town } = await held("20 seconds")
    await town.pass(2000)
    assert.strictEqual(stage.count("init one@a"), 1)
    town.world.hold("a", false)
    await town.until("one copy", () => town.isTogether() && town.running().length === 1 && town.isAgreed())
    await town.always("it alone", () => stage.count("init one@a") === 1, 5000)
  },
  TIMEOUT_MS
)

it("a call that arrives as the quorum is lost fails with an error that says so", async () => {
  const app = thingsOf(new Stage(), { placement: Placement.quorum(2, steer) })
  const town = new Town<Things>(app, { settings: { stopWithin: "400 millis" } })
  await town.form("a", "b")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  town.world.network.partition(["a"], ["b"])
  const error = await town.get(
    "a",
    (things) => Effect.flip(Effect.forever(Effect.delay(things.client(Thing, "one@a").Get(), "1 millis")))
  )
  assert.include(error.message, "(Stopped): its node has lost the quorum")
}, TIMEOUT_MS)
