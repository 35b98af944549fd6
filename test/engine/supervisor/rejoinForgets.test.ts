// PROTOCOL R11: a node returns that was away for longer than any other remembers.
import { it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it(
  "[R11] [H24] an evicted node drops its old data about others, so that deleted processes don't restart (`onReturn` is `stop`)",
  async () => {
    // never places a process on a: there the name waits for other hosts
    const placement = Placement.keepAll(Placement.make(
      "c or b",
      (_, all) => all.find(({ id }) => id === "c") ?? all.find(({ id }) => id === "b")
    ))
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive", placement }), {
      settings: { onReturn: "stop", forgetAfter: "5 seconds", tombAge: "1 second" }
    })
    const there = ["b", "d"]
    await cluster.form("a", "b", "c", "d")
    await cluster.get("b", (things) => things.register("one", Thing, { start: 0 }))
    await cluster.until("all know it", () => ["a", "b", "d"].every((id) => cluster.names(id).length === 1))
    await cluster.part(["a", "c"], ["b", "d"])
    await cluster.until("one of the others runs it", () => cluster.running(...there).length === 1)
    await cluster.get("b", (things) => things.unregister("one"))
    await cluster.until("they have forgotten both", () => there.every((id) => cluster.members(id).length === 2))
    await cluster.pass(10_000)
    // just now, so that a has it still
    cluster.world.crash("c")
    cluster.world.network.heal()
    const isGone = () =>
      cluster.running().length === 0 && cluster.world.ready.every(({ id }) => cluster.names(id).length === 0)
    await cluster.until("all are one, without it", () => cluster.isTogether() && isGone())
    await cluster.always("it stays ended", isGone, 10_000)
  },
  TIMEOUT_MS
)
