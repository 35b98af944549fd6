// A name that no node runs for a minute says what it waits for, in the log and in `explain`.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const linesOf = (cluster: EngineCluster<Things>, id: string): ReadonlyArray<string> =>
  cluster.world.nodes.get(id)!.machine.warnings.filter((line) => line.includes("not run for more than a minute"))

const register = (cluster: EngineCluster<Things>, names: ReadonlyArray<string>) =>
  cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))

describe("processes that can't start", { timeout: TIMEOUT_MS }, () => {
  it.each([undefined, 1])("without a quorum are counted in the log every five minutes (coolFrom: %s)", async (cold) => {
    const app = thingsOf(new Stage(), { placement: Placement.quorum(2) })
    const cluster = new EngineCluster<Things>(app, cold === undefined ? {} : { coolFrom: cold })
    await cluster.form("a", "b")
    await register(cluster, Array.from({ length: 12 }, (_, at) => `n${at}`))
    cluster.world.crash("b")
    await cluster.pass(55_000)
    assert.deepStrictEqual(linesOf(cluster, "a"), [])
    await cluster.pass(20_000)
    assert.lengthOf(linesOf(cluster, "a"), 1)
    assert.match(linesOf(cluster, "a")[0]!, /^12 names of "Things" have not run .* "n\d+": .* its quorum is 2/)
    await cluster.pass(300_000)
    assert.lengthOf(linesOf(cluster, "a"), 2)
  })

  it("because of an error are reported on all nodes until they run", async () => {
    let isBroken = false
    const init = () => Effect.suspend(() => isBroken ? Effect.die(new Error("no database")) : Effect.void)
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { init }))
    await cluster.form("a", "b", "c")
    await register(cluster, ["one@c"])
    isBroken = true
    cluster.world.crash("c")
    await cluster.pass(75_000)
    assert.match(linesOf(cluster, "a").join(), /^1 name of "Things" has .* "one@c": .* last one failed: .*no database/)
    assert.match(linesOf(cluster, "b").join(), /"one@c": .* waits for "a" to start it$/)
    for (const id of ["a", "b"]) {
      const { status, why } = await cluster.get(id, (things) => things.explain("one@c"))
      assert.strictEqual(status, "waiting")
      assert.match(why, /no database/)
    }
    isBroken = false
    await cluster.pass(310_000)
    assert.deepStrictEqual(cluster.running(), ["one@c on a"])
    assert.lengthOf(linesOf(cluster, "a"), 1)
  })
})
