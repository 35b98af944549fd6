// PROTOCOL H20: a sworm with a quorum never runs a name twice, also if a node was suspended unnoticed.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"

const held = async (stopWithin: string) => {
  const stage = new Stage()
  const app = thingsOf(stage, { redistribution: "passive", placement: Placement.quorum(2, steer) })
  const cluster = new EngineCluster<Things>(app, { settings: { stopWithin: stopWithin as "10 seconds" } })
  await cluster.form("a", "b", "c")
  await cluster.get("c", (things) => things.register("one@a", Thing, { start: 0 }))
  await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
  await cluster.pass(3000)
  cluster.world.hold("a", true)
  await cluster.until("a is dead", () => cluster.status("b", "a") === "dead" && cluster.status("c", "a") === "dead")
  return { cluster, stage }
}

it(
  "[H20] a node that was suspended for longer than a minority takes to stop runs nothing until it reconnects",
  async () => {
    const { cluster } = await held("2 seconds")
    await cluster.until("it runs again", () => cluster.running("b", "c").length === 1)
    await cluster.get("b", (things) => things.client(Thing, "one@a").Add({ by: 1 }))
    cluster.world.hold("a", false)
    const exit = await cluster.ask(
      "a",
      (things) => things.client(Thing, "one@a", { timeout: "20 seconds" }).Add({ by: 10 })
    )
    assert.deepStrictEqual(exit, Exit.succeed(11))
    await cluster.until("one copy", () => cluster.isTogether() && cluster.running().length === 1 && cluster.isAgreed())
    assert.strictEqual(await cluster.get("c", (things) => things.client(Thing, "one@a").Get()), 11)
  },
  TIMEOUT_MS
)

it(
  "[H20] a briefly suspended node continues although it was declared dead, since no failover has begun",
  async () => {
    const { stage, cluster } = await held("20 seconds")
    await cluster.pass(2000)
    assert.strictEqual(stage.count("init one@a"), 1)
    cluster.world.hold("a", false)
    await cluster.until("one copy", () => cluster.isTogether() && cluster.running().length === 1 && cluster.isAgreed())
    await cluster.always("it alone", () => stage.count("init one@a") === 1, 5000)
  },
  TIMEOUT_MS
)

it("a call that arrives as the quorum is lost fails with an error that says so", async () => {
  const app = thingsOf(new Stage(), { placement: Placement.quorum(2, steer), snapshot: false })
  const cluster = new EngineCluster<Things>(app, { settings: { stopWithin: "400 millis" } })
  await cluster.form("a", "b")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  cluster.world.network.partition(["a"], ["b"])
  const error = await cluster.get(
    "a",
    (things) => Effect.flip(Effect.forever(Effect.delay(things.client(Thing, "one@a").Get(), "1 millis")))
  )
  assert.include(error.message, "(Stopped): its node has lost the quorum")
}, TIMEOUT_MS)
