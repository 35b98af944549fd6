// The status and history of a process are the same on all nodes, also on later ones, and about lost nodes.
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { Supervisor } from "@sworm/sworm"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"
import { Town } from "../testCluster.ts"

const townOf = (): Town<Things> => new Town(thingsOf(new Stage(), { redistribution: "passive" }))

describe("explain", () => {
  it("shows where a name has been and since when, on any node", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    const historyOn = async (id: string) => (await town.get(id, (things) => things.explain("one@a"))).history
    const times = [town.nowMs]
    await town.get("b", (things) => things.register("one@a", Thing, { start: 0 }))
    await town.pass(5000)
    times.push(town.nowMs)
    await town.ended(town.moving("one@a", "c", "b"))
    await town.pass(5000)
    town.world.crash("c")
    await town.until("another node has it", () => town.whereis("b", "one@a") === "a")
    times.push(town.nowMs)
    await town.leave("b")
    await town.pass(5000)
    town.start("d")
    await town.until("a fourth node knows it", () => town.whereis("d", "one@a") === "a")

    const history = await historyOn("a")
    assert.deepStrictEqual(history.map(({ what }) => what), [
      'started on "a"',
      'moved from "a" to "c"',
      'its node "c" died; started again on "a"'
    ])
    const [first] = history
    for (const [i, { atMs }] of history.entries()) {
      assert.closeTo(atMs - first!.atMs, times[i]! - times[0]!, 200)
    }
    assert.deepStrictEqual(await historyOn("d"), history)

    // no node is left that has seen it, so only the time of registration is known, from the claim
    await town.leave("a")
    await town.until("the fourth node has it", () => town.whereis("d", "one@a") === "d")
    const [registered, ...later] = await historyOn("d")
    assert.strictEqual(registered!.what, "registered")
    assert.closeTo(registered!.atMs, first!.atMs, 100)
    assert.match(later.at(-1)!.what, /moved from "a" to "d"/)
  }, TIMEOUT_MS)

  it("shows on any node that a process is passive", async () => {
    const town = townOf()
    await town.form("a", "b")
    await town.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { idleTimeout: "1 second" }))
    await town.pass(3000)
    for (const id of ["a", "b"]) {
      assert.strictEqual((await town.get(id, (things) => things.explain("one@a"))).status, "passive", id)
      assert.deepStrictEqual((await town.get(id, (things) => things.which())).map(({ status }) => status), ["passive"])
    }
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Things", "one@a"))
    assert.strictEqual(
      town.look("b", Effect.map(explain, ({ status }) => status), undefined),
      "running",
      "at once there is only what the node knows itself"
    )
  }, TIMEOUT_MS)
})
