// The status and history of a process are the same on all nodes, also on later ones, and about lost nodes.
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { Supervisor } from "@sworm/sworm"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const clusterOf = (): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", snapshot: false }))

describe("the `explain` method of a sworm", () => {
  it("shows where a process has run and since when, on any node", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    const historyOn = async (id: string) => (await cluster.get(id, (things) => things.explain("one@a"))).history
    const times = [cluster.nowMs]
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.pass(5000)
    times.push(cluster.nowMs)
    await cluster.ended(cluster.moving("one@a", "c", "b"))
    await cluster.pass(5000)
    cluster.world.crash("c")
    await cluster.until("another node has it", () => cluster.whereis("b", "one@a") === "a")
    times.push(cluster.nowMs, cluster.nowMs)
    await cluster.leave("b")
    await cluster.pass(5000)
    cluster.start("d")
    await cluster.until("a fourth node knows it", () => cluster.whereis("d", "one@a") === "a")

    const history = await historyOn("a")
    assert.deepStrictEqual(history.map(({ what }) => what), [
      'started on "a"',
      'moved from "a" to "c"',
      'its node "c" died; started again on "a"',
      "its state is gone, because it had no snapshot"
    ])
    const [first] = history
    for (const [i, { atMs }] of history.entries()) {
      assert.closeTo(atMs - first!.atMs, times[i]! - times[0]!, 200)
    }
    assert.deepStrictEqual(await historyOn("d"), history)

    // no node is left that has seen it, so only the time of registration is known, from the claim
    await cluster.leave("a")
    await cluster.until("the fourth node has it", () => cluster.whereis("d", "one@a") === "d")
    const [registered, ...later] = await historyOn("d")
    assert.strictEqual(registered!.what, "registered")
    assert.closeTo(registered!.atMs, first!.atMs, 100)
    assert.match(later.at(-1)!.what, /moved from "a" to "d"/)
  }, TIMEOUT_MS)

  it("shows on any node that a process is passive", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { idleTimeout: "1 second" }))
    await cluster.pass(3000)
    for (const id of ["a", "b"]) {
      assert.strictEqual((await cluster.get(id, (things) => things.explain("one@a"))).status, "passive", id)
      assert.deepStrictEqual((await cluster.get(id, (things) => things.which())).map(({ status }) => status), [
        "passive"
      ])
    }
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Things", "one@a"))
    assert.strictEqual(
      cluster.look("b", Effect.map(explain, ({ status }) => status), undefined),
      "running",
      "at once there is only what the node knows itself"
    )
  }, TIMEOUT_MS)
})
