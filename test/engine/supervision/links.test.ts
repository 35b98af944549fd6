// When linked processes restart, and when they don't.
import { assert, describe, it } from "@effect/vitest"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const names = ["one@a", "two@b"]

const link = (town: Town<Things>, asked: string, strategy: "one_for_all" | "rest_for_one" = "one_for_all") =>
  town.get(asked, (things) => things.link({ strategy, names }))

/** Three nodes, and two processes with a state that their start has not. */
const formed = async (): Promise<Town<Things>> => {
  const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }))
  await town.form("a", "b", "c")
  for (const name of names) {
    await town.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await town.get("a", (things) => things.client(Thing, name).Add({ by: 5 }))
  }
  return town
}

const states = async (town: Town<Things>): Promise<ReadonlyArray<number>> => [
  await town.get("c", (things) => things.client(Thing, "one@a").Get()),
  await town.get("c", (things) => things.client(Thing, "two@b").Get())
]

describe("linked processes", () => {
  it("stay linked if their link is declared again, or if one is released and linked again", async () => {
    const town = await formed()
    for (const strategy of ["one_for_all", "one_for_all", "rest_for_one"] as const) await link(town, "c", strategy)
    await town.get("c", (things) => things.unlink("one@a"))
    await link(town, "c")
    await town.pass(2000)
    assert.deepStrictEqual(await states(town), [5, 5])
    await town.ask("c", (things) => things.client(Thing, "two@b").Crash({ bytes: 1 }))
    await town.pass(2000)
    assert.deepStrictEqual(await states(town), [0, 0], "and are linked")
  }, TIMEOUT_MS)

  it("[H6] keep their state if their node was wrongly declared dead, though others have restarted", async () => {
    const town = await formed()
    await link(town, "a")
    town.world.hold("a", true)
    await town.until("another has taken it over", () => town.running("b", "c").length === 2)
    await town.pass(1000)
    town.world.hold("a", false)
    await town.until("they are one cluster", () => town.isTogether())
    await town.untilLasting("one copy of each is left", () => town.running().length === 2 && town.isAgreed())
    assert.deepStrictEqual(await states(town), [5, 0])
  }, TIMEOUT_MS)

  it("[R7] that were linked on one side of a split are linked afterwards, whichever copies survive", async () => {
    const town = await formed()
    await town.part(["a", "b"], ["c"])
    await town.until("the other side has taken both over", () => town.running("c").length === 2)
    await link(town, "a")
    await town.heal()
    await town.untilLasting("those copies stay", () => town.running().join() === "one@a on c,two@b on c")
    await town.ask("b", (things) => things.client(Thing, "one@a").Crash({ bytes: 1 }))
    await town.pass(2000)
    assert.deepStrictEqual(await states(town), [0, 0])
  }, TIMEOUT_MS)
})
