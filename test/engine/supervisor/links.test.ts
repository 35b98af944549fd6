// When linked processes restart, and when they don't.
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const names = ["one@a", "two@b"]

const link = (
  cluster: EngineCluster<Things>,
  asked: string,
  strategy: "one_for_all" | "rest_for_one" = "one_for_all"
) => cluster.get(asked, (things) => things.link({ strategy, names }))

/** Three nodes, and two processes with a state that their start has not. */
const formed = async (): Promise<EngineCluster<Things>> => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", snapshot: false }))
  await cluster.form("a", "b", "c")
  for (const name of names) {
    await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.get("a", (things) => things.client(Thing, name).Add({ by: 5 }))
  }
  return cluster
}

const states = async (cluster: EngineCluster<Things>): Promise<ReadonlyArray<number>> => [
  await cluster.get("c", (things) => things.client(Thing, "one@a").Get()),
  await cluster.get("c", (things) => things.client(Thing, "two@b").Get())
]

describe("linked processes", () => {
  it(
    "don't restart, and stay linked, if their link is declared again, or if one is unlinked and linked again",
    async () => {
      const cluster = await formed()
      for (const strategy of ["one_for_all", "one_for_all", "rest_for_one"] as const) await link(cluster, "c", strategy)
      await cluster.get("c", (things) => things.unlink("one@a"))
      await link(cluster, "c")
      await cluster.pass(2000)
      assert.deepStrictEqual(await states(cluster), [5, 5])
      await cluster.ask("c", (things) => things.client(Thing, "two@b").Crash({ bytes: 1 }))
      await cluster.pass(2000)
      assert.deepStrictEqual(await states(cluster), [0, 0], "and are linked")
    },
    TIMEOUT_MS
  )

  it("[H6] keep their state if their node was wrongly declared dead, though others have restarted", async () => {
    const cluster = await formed()
    await link(cluster, "a")
    cluster.world.hold("a", true)
    await cluster.until("another has taken it over", () => cluster.running("b", "c").length === 2)
    await cluster.pass(1000)
    cluster.world.hold("a", false)
    await cluster.until("they are one cluster", () => cluster.isTogether())
    await cluster.untilLasting("one copy of each is left", () => cluster.running().length === 2 && cluster.isAgreed())
    assert.deepStrictEqual(await states(cluster), [5, 0])
  }, TIMEOUT_MS)

  it("[R7] that were linked on one side of a partition stay linked, whichever instances survive", async () => {
    const cluster = await formed()
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("the other side has taken both over", () => cluster.running("c").length === 2)
    await link(cluster, "a")
    await cluster.heal()
    await cluster.untilLasting("those copies stay", () => cluster.running().join() === "one@a on c,two@b on c")
    await cluster.ask("b", (things) => things.client(Thing, "one@a").Crash({ bytes: 1 }))
    await cluster.pass(2000)
    assert.deepStrictEqual(await states(cluster), [0, 0])
  }, TIMEOUT_MS)
})
