// Nightly only.
// Registration requests that are late, or sent to a node that isn't the registrar any more.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (
  options: EngineClusterOptions = {},
  stage = new Stage(),
  placement?: Placement.Placement
): EngineCluster<Things> =>
  new EngineCluster(
    thingsOf(stage, { redistribution: "passive", ...(placement === undefined ? {} : { placement }) }),
    options
  )

describe("[H12] a resent registration request", () => {
  it("[H12] fails with Unregistered if the process was deleted meanwhile, and doesn't start it again", async () => {
    const stage = new Stage()
    const cluster = new EngineCluster<Things>(
      thingsOf(stage, { redistribution: "passive", init: () => stage.pass("the door") }),
      { weather: { delay: { minMs: 1, maxMs: 3 } } }
    )
    await cluster.form("a", "b", "c")
    const name = cluster.nameAt("b", (n) => `one ${n}@a`)
    const asking = cluster.begin("c", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.until("it is being started", () => stage.count(`init ${name}`) === 1)
    cluster.world.network.partition(["c"], ["a", "b"])
    await cluster.pass(100)
    Effect.runSync(stage.open("the door"))
    await cluster.until("it runs", () => cluster.running("a").length === 1 && cluster.whereis("b", name) === "a")
    await cluster.get("b", (things) => things.unregister(name))
    await cluster.until(
      "they think c dead",
      () => cluster.status("a", "c") === "dead" && cluster.status("b", "c") === "dead"
    )
    await cluster.heal()
    const exit = await cluster.ended(asking)
    assert.strictEqual(failureOf(exit), "Unregistered")
    await cluster.always("it stays ended", () => cluster.running().length === 0, 3000)
    assert.strictEqual(stage.count(`init ${name}`), 1)
  }, TIMEOUT_MS)
})

const seeds = [1, 2, 3, 4, 5, 6]

describe("[H15] a node that no longer coordinates the registrations of a name", () => {
  it.each(seeds)(
    "[H15] starts no process for a node that doesn't know the new coordinator yet (seed %i)",
    async (seed) => {
      const stage = new Stage()
      const placement = Placement.make(
        "by caller",
        (_, candidates, context) => candidates.find(({ id }) => id === (context?.caller === "c" ? "b" : "a"))
      )
      const app = thingsOf(stage, { redistribution: "passive", placement, init: () => stage.pass("the door") })
      const cluster = new EngineCluster<Things>(app, { seed })
      await cluster.form("a", "b", "c")
      // c can send to all nodes, and receives nothing
      for (const id of ["a", "b", "d"]) cluster.world.network.cut(id, "c")
      cluster.start("d")
      await cluster.until("d takes part", () => ["a", "b", "d"].every((id) => cluster.candidates(id).includes("d")))
      const names = Array.from({ length: 200 }, (_, i) => `n${i}`)
        .filter((name) => cluster.registrar("c", name) === "b" && cluster.registrar("a", name) === "d")
        .slice(0, 10)
      assert.isNotEmpty(names)
      const register = (id: string) =>
        names.map((name) => cluster.begin(id, (things) => things.register(name, Thing, { start: 0 })))
      const first = register("a")
      await cluster.until("they are being started", () => names.every((name) => stage.count(`init ${name}`) === 1))
      const second = register("c")
      await cluster.pass(200)
      for (const name of names) assert.strictEqual(stage.count(`init ${name}`), 1, name)
      cluster.world.network.heal()
      Effect.runSync(stage.open("the door"))
      for (const [i, name] of names.entries()) {
        const pair = [await cluster.ended(first[i]!), await cluster.ended(second[i]!)]
        assert.strictEqual(pair.filter(Exit.isSuccess).length, 1, name)
        assert.strictEqual(stage.count(`init ${name}`), 1, name)
      }
    },
    TIMEOUT_MS
  )

  it("[H15] that has missed a deletion lets the name be registered again", async () => {
    const placement = Placement.make("on a", (_, candidates) => candidates.find(({ id }) => id === "a"))
    const cluster = clusterOf({}, new Stage(), placement)
    await cluster.form("a", "b", "c")
    const names = Array.from({ length: 200 }, (_, i) => `n${i}`).filter((name) => cluster.registrar("a", name) === "b")
    for (const name of names) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.form("d")
    const passed = names.filter((name) => cluster.registrar("a", name) === "d").slice(0, 5)
    assert.isNotEmpty(passed)
    cluster.world.network.cut("a", "b")
    for (const name of passed) {
      await cluster.get("a", (things) => things.unregister(name))
      assert.strictEqual(cluster.whereis("b", name), "a", "it has not heard of it")
      await cluster.get("c", (things) => things.register(name, Thing, { start: 1 }))
    }
  }, TIMEOUT_MS)
})

describe("[H14] a coordinating node whose registry doesn't show the registration that it has just granted", () => {
  // about every fifth of these seeds fails if the registrar frees the name too early; its mutant runs the first ten
  it.each(Array.from({ length: 40 }, (_, i) => [i + 1, i < 10 ? "of the first ten" : "of the others"] as const))(
    "[H14] lets only one of several requests for the name succeed if frames are lost (seed %i, %s)",
    async (seed) => {
      const stage = new Stage()
      // far too short for anybody to be thought dead
      const cluster = clusterOf({ seed, settings: { preset: "wan" } }, stage, Placement.leastLoaded)
      await cluster.form("a", "b", "c")
      cluster.world.network.change({ delay: { minMs: 1, maxMs: 60 }, loss: 0.25, reordering: 0.3 })
      const names = Array.from({ length: 100 }, (_, i) => `n${i}`)
      const asking = []
      for (const name of names) {
        const ask = (id: string) => cluster.begin(id, (things) => things.register(name, Thing, { start: 0 }))
        asking.push([ask("a"), ask("b"), ask("c"), ask("a"), ask("b"), ask("c")])
        await cluster.pass(20)
      }
      cluster.world.network.change({ delay: { minMs: 1, maxMs: 5 } })
      for (const [i, name] of names.entries()) {
        const exits = []
        for (const one of asking[i]!) exits.push(await cluster.ended(one))
        assert.isAtMost(exits.filter(Exit.isSuccess).length, 1, name)
        assert.isAtMost(stage.count(`init ${name}`), 1, name)
      }
    },
    TIMEOUT_MS
  )
})
