// Nightly only.
// A quorum counts against its configured number, not against the visible members.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"
import { forget } from "../../../support/operator.ts"

const clusterOf = (quorum: number, options: EngineClusterOptions = {}, stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { placement: Placement.quorum(quorum, steer) }), options)

const names = ["one@a", "two@b", "three@c", "four@d", "five@e"]

const fill = async (cluster: EngineCluster<Things>): Promise<void> => {
  await cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 1 })))
}

describe("a quorum of a fixed size", () => {
  it(
    "[D3] (three of five) is not reached by two survivors after the others have died one by one and are evicted",
    async () => {
      const cluster = clusterOf(3, { settings: { forgetAfter: "5 seconds" } })
      await cluster.form("a", "b", "c", "d", "e")
      await fill(cluster)
      for (const [id, left] of [["e", 5], ["d", 5], ["c", 0]] as const) {
        cluster.world.crash(id)
        if (left === 0) {
          await cluster.untilLasting(
            "a side without the quorum evicts no node",
            () => cluster.status("a", id) === "dead",
            12_000
          )
          await cluster.get("a", () => forget(id))
        }
        await cluster.until(
          "it is forgotten",
          () => cluster.status("a", id) === undefined && cluster.status("b", id) === undefined
        )
        await cluster.until(`${left} run`, () => cluster.running().length === left)
      }
      await cluster.always("two run nothing", () => cluster.running().length === 0, 20_000)
      assert.strictEqual(
        failureOf(await cluster.ask("a", (things) => things.register("six", Thing, { start: 0 }))),
        "Unavailable"
      )
      await cluster.form("c")
      await cluster.until("three run all", () => cluster.running().length === 5)
    },
    TIMEOUT_MS
  )

  it(
    "[D3] (three of five) is reached by no side of a 2-2-1 partition, until the single node joins a pair",
    async () => {
      const cluster = clusterOf(3)
      const ids = ["a", "b", "c", "d", "e"]
      await cluster.form(...ids)
      await fill(cluster)
      const [one, other, last] = [["a", "b"], ["c", "d"], ["e"]]
      for (const [x, y] of [[one, other], [one, last], [other, last]] as const) cluster.world.network.partition(x!, y!)
      await cluster.until("all have stopped", () => cluster.running().length === 0)
      for (const a of ["c", "d"]) cluster.world.network.heal(a, "e")
      await cluster.until("three run all", () => cluster.running("c", "d", "e").length === 5)
      await cluster.always("the two run nothing", () => cluster.running("a", "b").length === 0, 5000)
      await cluster.heal()
      await cluster.until("all run once", () => cluster.running().length === 5 && cluster.isAgreed())
    },
    TIMEOUT_MS
  )

  it(
    "[T5] (three of five) lets a process start only once the third node has joined, however slowly nodes start",
    async () => {
      const stage = new Stage()
      const cluster = clusterOf(3, {}, stage)
      await cluster.form("a")
      await cluster.pass(10_000)
      await cluster.form("b")
      await cluster.pass(10_000)
      assert.strictEqual(
        failureOf(await cluster.ask("b", (things) => things.register("one@a", Thing, { start: 0 }))),
        "Unavailable"
      )
      await cluster.form("c")
      await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))
      await cluster.form("d")
      await cluster.form("e")
      await cluster.always("it runs", () => cluster.running().join() === "one@a on a", 5000)
      assert.deepStrictEqual(stage.lines, ["init one@a"])
    },
    TIMEOUT_MS
  )

  it("[T6] (two of two) can be lost and regained repeatedly, and its process restarts each time", async () => {
    const stage = new Stage()
    const cluster = clusterOf(2, {}, stage)
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    for (let round = 1; round <= 3; round++) {
      await cluster.part(["a"], ["b"])
      await cluster.until("it has stopped", () => cluster.running().length === 0)
      await cluster.until(
        "and closed",
        () => stage.lines.filter((line) => line.startsWith("stopped ")).length === round
      )
      await cluster.heal()
      await cluster.until("it runs again", () => cluster.running().length === 1 && cluster.isAgreed())
      assert.strictEqual(stage.count("init one@a"), round + 1)
    }
  }, TIMEOUT_MS)
})
