// PROTOCOL R11: tombstones are kept for absent nodes up to a limit; then the node that has been dead for longest is
// evicted.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { churn, clusterOf, listen, small, tombs } from "../forgetful.ts"
import { steerOnAllSides, Thing, TIMEOUT_MS } from "../support.ts"

describe("[R11] [D14] more deletion records than maxTombs allows", () => {
  it.each([1, 2, 3])("make the nodes evict a dead node early, and drop the records (seed %i)", async (seed) => {
    const cluster = clusterOf(seed, { ...small, maxTombs: 30 })
    await cluster.form("a", "b", "c", "x")
    const told = ["a", "b", "c"].map((id) => listen(cluster, id))
    cluster.world.crash("x")
    await churn(cluster, "b", 10)
    await cluster.pass(60_000)
    assert.deepStrictEqual([tombs(cluster, "b"), told], [10, [[], [], []]], "not more than may be")
    await churn(cluster, "b", 1)
    await cluster.until("nothing is remembered", () => ["a", "b", "c"].every((id) => tombs(cluster, id) === 0))
    assert.deepStrictEqual(told, [["x"], ["x"], ["x"]])
    assert.strictEqual(cluster.status("b", "x"), "dead", "it is still known to be")
    const lines = ["a", "b", "c"].map((id) =>
      cluster.world.nodes.get(id)!.machine.warnings.filter((line) => line.includes(`"x" was evicted`)).length
    )
    assert.deepStrictEqual(lines, [0, 1, 0], "one node says so")
  }, TIMEOUT_MS)
})

describe("[R11] [H24] a node that returns from a partition after the others have evicted it because of maxTombs", () => {
  it.each([1, 2, 3, 4, 5])(
    "has to rejoin, and so does a new node that joined its side of the partition, even if it returns alone (seed %i)",
    async (seed) => {
      const cluster = clusterOf(seed, { ...small, onReturn: "stop" }, { placement: steerOnAllSides })
      await cluster.form("a", "b", "c", "x")
      await cluster.get("a", (things) => things.register("ended@x", Thing, { start: 1 }))
      const told = listen(cluster, "a")
      cluster.world.network.partition(["a", "b", "c"], ["x", "y"])
      await cluster.until("taken over", () => cluster.running("a", "b", "c").length === 1)
      await cluster.get("a", (things) => things.unregister("ended@x"))
      await churn(cluster, "b", 20)
      await cluster.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(cluster, "b") === 0)
      cluster.start("y")
      await cluster.until("y has joined x", () => cluster.names("y").length === 1)
      cluster.world.crash("x")
      await cluster.heal()
      await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.isTogether())
      assert.deepStrictEqual(cluster.running(), [])
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3])(
    "[H5] finds no process with a lower epoch than those that it has used itself (seed %i)",
    async (seed) => {
      const cluster = clusterOf(seed, small, { placement: steerOnAllSides })
      await cluster.form("a", "b", "c", "x")
      await cluster.get("a", (things) => things.register("one@x", Thing, { start: 1 }))
      await cluster.part(["a", "b", "c"], ["x"])
      for (let i = 0; i < 3; i++) {
        const before = cluster.epoch("x", "one@x")!
        await cluster.ask("x", (things) => things.client(Thing, "one@x").Crash({ bytes: 1 }))
        await cluster.until("it has been restarted", () => (cluster.epoch("x", "one@x") ?? 0) > before)
      }
      const last = cluster.epoch("x", "one@x")!
      const told = listen(cluster, "a")
      await churn(cluster, "b", 20)
      await cluster.until("x is forgotten", () => told.length > 0)
      assert.isBelow(cluster.epoch("a", "one@x")!, last)
      await cluster.heal()
      await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.running().length === 1)
      assert.isAbove(cluster.epoch("a", "one@x")!, last)
    },
    TIMEOUT_MS
  )
})

it(
  "[R11] [H20] with keepMajority, the minority side of a partition can't evict the others and count as the whole cluster",
  async () => {
    const cluster = clusterOf(1, small, { placement: Placement.keepMajority() })
    await cluster.form("a", "b", "x", "y", "z")
    await cluster.get("a", (things) => things.register("one", Thing, { start: 1 }))
    await churn(cluster, "a", 20)
    await cluster.part(["a", "b"], ["x", "y", "z"])
    const told = listen(cluster, "a")
    await cluster.always("they run nothing", () => cluster.running("a", "b").length === 0, 60_000)
    assert.deepStrictEqual([told, cluster.running("x", "y", "z").length], [[], 1])
  },
  TIMEOUT_MS
)
