// [P79] [H19] Flap damping: a node that is repeatedly declared dead runs nothing until it is stable.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Stalls a node until the others declare it dead, and lets it return. */
const flap = async <Self>(cluster: EngineCluster<Self>, id: string, others: ReadonlyArray<string>) => {
  cluster.world.hold(id, true)
  await cluster.until(`${id} is dead`, () => others.every((other) => cluster.status(other, id) === "dead"))
  cluster.world.hold(id, false)
  await cluster.until(`${id} is back`, () => others.every((other) => cluster.status(other, id) === "alive"))
}

describe("[P79] a node that is repeatedly declared dead and returns", () => {
  it(
    "[H19] runs nothing after its third death within a minute, until it has been stable for a while",
    async () => {
      const cluster = new EngineCluster(thingsOf(new Stage()), { seed: 3 })
      await cluster.form("a", "b", "c")
      await cluster.get("a", (things) => things.register("one@c", Thing, { start: 1 }))
      for (let times = 1; times <= 2; times++) await flap(cluster, "c", ["a", "b"])
      await cluster.until("it is on c", () => cluster.running().join() === "one@c on c")
      assert.include(cluster.syncedOn("a"), "c")
      await flap(cluster, "c", ["a", "b"])
      await cluster.until(
        "c steps back",
        () => !cluster.syncedOn("a").includes("c") && !cluster.syncedOn("b").includes("c")
      )
      await cluster.until("its process is elsewhere", () => cluster.running("a", "b").length === 1)
      await cluster.always("c stays back", () => !cluster.syncedOn("a").includes("c"), 20_000)
      await cluster.until(
        "c takes part again",
        () => cluster.syncedOn("a").includes("c") && cluster.syncedOn("b").includes("c")
      )
      await cluster.until("its process is back", () => cluster.running().join() === "one@c on c")
    },
    TIMEOUT_MS
  )

  it("hosts processes again early if the loss of another node costs a sworm its quorum", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage(), { placement: Placement.quorum(2, steer) }))
    await cluster.form("a", "b", "c")
    await cluster.get("a", (things) => things.register("one@b", Thing, { start: 1 }))
    for (let times = 1; times <= 3; times++) await flap(cluster, "c", ["a", "b"])
    await cluster.untilLasting("c steps back", () => !cluster.syncedOn("a").includes("c"))
    cluster.world.crash("b")
    await cluster.until("the process runs again", () => cluster.running().length === 1, 10_000)
  }, TIMEOUT_MS)

  it("hosts processes again early if another node is unstable too, and too few nodes remain", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()))
    await cluster.form("a", "b", "c", "d")
    for (let times = 1; times <= 3; times++) {
      for (const id of ["c", "d"]) await flap(cluster, id, ["a", "b"])
    }
    await cluster.untilLasting("c and d step back", () => cluster.syncedOn("a").join() === "a,b")
    cluster.world.crash("b")
    await cluster.until("b is dead", () => cluster.status("a", "b") === "dead")
    await cluster.until("a second node takes part", () => cluster.syncedOn("a").length >= 2, 3000)
  }, TIMEOUT_MS)

  it("keeps running its processes in a cluster of only two nodes", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()), { seed: 4 })
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@b", Thing, { start: 1 }))
    for (let times = 1; times <= 4; times++) await flap(cluster, "b", ["a"])
    await cluster.until("its process is back", () => cluster.running().join() === "one@b on b", 10_000)
    await cluster.always(
      "b takes part",
      () => cluster.syncedOn("a").includes("b") && cluster.running("b").length === 1,
      5000
    )
  }, TIMEOUT_MS)
})
