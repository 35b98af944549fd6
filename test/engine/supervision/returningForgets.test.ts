// PROTOCOL R11: a node returns that was away for longer than any other remembers.
import { it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { churn, listen } from "../forgetful.ts"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it(
  "[R11] [H24] a forgotten node drops its old data about others, so that ended names aren't started from it",
  async () => {
    // never places a process on a: there the name waits for other hosts
    const placement = Placement.make(
      "c or b",
      (_, all) => all.find(({ id }) => id === "c") ?? all.find(({ id }) => id === "b")
    )
    const town = new Town<Things>(thingsOf(new Stage(), { redistribution: "passive", placement }), {
      settings: { onReturn: "stop", forgetAfter: "5 seconds", tombAge: "1 second" }
    })
    const there = ["b", "d"]
    await town.form("a", "b", "c", "d")
    await town.get("b", (things) => things.register("one", Thing, { start: 0 }))
    await town.until("all know it", () => ["a", "b", "d"].every((id) => town.names(id).length === 1))
    await town.part(["a", "c"], ["b", "d"])
    await town.until("one of the others runs it", () => town.running(...there).length === 1)
    await town.get("b", (things) => things.unregister("one"))
    await town.until("they have forgotten both", () => there.every((id) => town.members(id).length === 2))
    await town.pass(10_000)
    // just now, so that a has it still
    town.world.crash("c")
    town.world.network.heal()
    const isGone = () => town.running().length === 0 && town.world.ready.every(({ id }) => town.names(id).length === 0)
    await town.until("all are one, without it", () => town.isTogether() && isGone())
    await town.always("it stays ended", isGone, 10_000)
  },
  TIMEOUT_MS
)

it.each(
  [
    ["after forgetAfter", { forgetAfter: "30 seconds" }],
    ["early", { maxTombs: 0, tombAge: "5 seconds" }]
  ] as const
)(
  "[R11] a name that waits for its quorum stays when its holder is evicted %s, and returns at once",
  async (_, settings) => {
    for (let seed = 1; seed <= 6; seed++) {
      const things = thingsOf(new Stage(), { placement: Placement.quorum(2) })
      const town = new Town<Things>(things, { seed, settings: { ...settings, onReturn: "stop" } })
      await town.form("a", "b")
      const names = ["one", "two", "three", "four", "five", "six"]
      for (const name of names) await town.get("a", (things) => things.register(name, Thing, { start: 0 }))
      await churn(town, "a", 10)
      const evicted = listen(town, "a")
      town.world.hold("b", true)
      await town.until("b is dead", () => town.status("a", "b") === "dead")
      await town.until("b is evicted", () => evicted.length > 0 || town.status("a", "b") === undefined)
      town.world.hold("b", false)
      await town.untilLasting("all run again", () => town.isTogether() && town.running().length === names.length)
    }
  },
  TIMEOUT_MS
)
