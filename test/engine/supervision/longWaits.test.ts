// A name that no node runs for a minute says what it waits for, in the log and in `explain`.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const linesOf = (town: Town<Things>, id: string): ReadonlyArray<string> =>
  town.world.nodes.get(id)!.machine.warnings.filter((line) => line.includes("not run for more than a minute"))

const register = (town: Town<Things>, names: ReadonlyArray<string>) =>
  town.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))

describe("names that wait", { timeout: TIMEOUT_MS }, () => {
  it.each([undefined, 1])("for a quorum are counted in one line, every five minutes (cold from %s)", async (cold) => {
    const app = thingsOf(new Stage(), { placement: Placement.quorum(2) })
    const town = new Town<Things>(app, cold === undefined ? {} : { coolFrom: cold })
    await town.form("a", "b")
    await register(town, Array.from({ length: 12 }, (_, at) => `n${at}`))
    town.world.crash("b")
    await town.pass(55_000)
    assert.deepStrictEqual(linesOf(town, "a"), [])
    await town.pass(20_000)
    assert.lengthOf(linesOf(town, "a"), 1)
    assert.match(linesOf(town, "a")[0]!, /^12 names of "Things" have not run .* "n\d+": .* its quorum is 2/)
    await town.pass(300_000)
    assert.lengthOf(linesOf(town, "a"), 2)
  })

  it("for a start that fails say so on all nodes, and no more once they run", async () => {
    let isBroken = false
    const init = () => Effect.suspend(() => isBroken ? Effect.die(new Error("no database")) : Effect.void)
    const town = new Town<Things>(thingsOf(new Stage(), { init }))
    await town.form("a", "b", "c")
    await register(town, ["one@c"])
    isBroken = true
    town.world.crash("c")
    await town.pass(75_000)
    assert.match(linesOf(town, "a").join(), /^1 name of "Things" has .* "one@c": .* last one failed: .*no database/)
    assert.match(linesOf(town, "b").join(), /"one@c": .* waits for "a" to start it$/)
    for (const id of ["a", "b"]) {
      const { status, why } = await town.get(id, (things) => things.explain("one@c"))
      assert.strictEqual(status, "waiting")
      assert.match(why, /no database/)
    }
    isBroken = false
    await town.pass(310_000)
    assert.deepStrictEqual(town.running(), ["one@c on a"])
    assert.lengthOf(linesOf(town, "a"), 1)
  })
})
