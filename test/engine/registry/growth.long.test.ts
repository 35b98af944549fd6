// Nightly only.
// Stored and sent data don't grow with a cluster's history, and nodes get only what they lack.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import {
  Stage,
  steer,
  steerOnAllSides,
  Thing,
  type Things,
  type ThingsClient,
  thingsOf,
  TIMEOUT_MS
} from "../support.ts"
import { assertNoGrowth, counting, type Doing, names } from "./growth.ts"

describe("[D14] the registry's data", () => {
  const each = (
    cluster: EngineCluster<Things>,
    asked: string,
    ask: (things: ThingsClient, name: string) => Effect.Effect<unknown, unknown>
  ) =>
    cluster.get(asked, (things) => Effect.forEach(names, (name) => Effect.exit(ask(things, name)), { concurrency: 20 }))
  const churn: ReadonlyArray<readonly [what: string, Doing]> = [
    [
      "metadata are set again",
      (cluster, round) => each(cluster, "b", (things, name) => things.setMetadata(name, round))
    ],
    ["groups are joined and left", async (cluster) => {
      await each(cluster, "b", (things, name) => things.join("red", name))
      await each(cluster, "a", (things, name) => things.leave("red", name))
    }],
    [
      "processes crash",
      (cluster) => each(cluster, "b", (things, name) => things.client(Thing, name).Crash({ bytes: 1 }))
    ],
    ["processes move back and forth", async (cluster, round) => {
      const moving = names.map((name) => cluster.moving(name, round % 2 === 0 ? "b" : "a", "a"))
      for (const one of moving) assert.isTrue(Exit.isSuccess(await cluster.ended(one)))
    }],
    ["calls", (cluster) => each(cluster, "b", (things, name) => things.client(Thing, name).Add({ by: 1 }))]
  ]
  it.each(churn)(
    "[D14] doesn't grow when an operation is repeated many times: %s",
    (_, churn) => assertNoGrowth(churn, 3),
    TIMEOUT_MS
  )
})

describe("[D14] a single name that is registered and unregistered for ever", () => {
  it("is replicated in frames of bounded size, even if its deletions come faster than they expire", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }))
    await cluster.form("a", "b")
    const counted = counting(cluster, "a")
    await cluster.get("a", (things) => {
      const once = Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
      return Effect.repeat(once, { times: 2000 })
    })
    assert.isBelow(counted.largest, 40_000)
  }, TIMEOUT_MS)
})

describe("[D15] the registry data that is sent", () => {
  const many = Array.from({ length: 500 }, (_, i) => `m${i}@a`)
  const big = "x".repeat(1000)

  const clientsOn = (options: EngineClusterOptions = {}, placement = steer) => {
    const app = thingsOf(new Stage(), { placement, redistribution: "passive" })
    return new EngineCluster<Things>((id) => id === "c" ? { ...app, layer: app.service.layerClient } : app, options)
  }
  const fill = (cluster: EngineCluster<Things>) =>
    cluster.get(
      "a",
      (things) =>
        Effect.forEach(many, (name) => things.register(name, Thing, { start: 0 }, { metadata: big }), {
          concurrency: 50,
          discard: true
        })
    )
  const knows = (cluster: EngineCluster<Things>, count: number) =>
    cluster.until(`c knows ${count}`, () => cluster.names("c").length === count)

  // With a majority, the new node gets a part of the data from both members.
  it.each([["keepAll", steerOnAllSides, 1.7], ["a majority", steer, 3]])(
    "[D15] to a new node is complete, in frames of limited size (%s)",
    async (_, placement, maxCopies) => {
      // whether it compares itself with one of them first or with both at once is chance: here with one
      const cluster = clientsOn({ seed: 2 }, placement)
      cluster.start("a", "b")
      await cluster.until("a and b are one", () => cluster.isTogether(["a", "b"]))
      await fill(cluster)
      const counted = counting(cluster, "c")
      cluster.start("c")
      await knows(cluster, many.length)
      const size = many.length * big.length
      assert.isAbove(counted.bytes, size)
      // once, and a frame of its own names that "a" may push meanwhile
      assert.isBelow(counted.bytes, size * maxCopies)
      assert.isBelow(counted.largest, 300 * 1024)
    },
    TIMEOUT_MS
  )

  it("[D15] to a returning node has only the changes, and is almost empty without any", async () => {
    const cluster = clientsOn()
    cluster.start("a", "b", "c")
    await cluster.until("a and b are one", () => ["a", "b"].every((id) => cluster.candidates(id).join() === "a,b"))
    await fill(cluster)
    await knows(cluster, many.length)
    cluster.world.hold("c", true)
    await cluster.until("c is dead", () => cluster.status("a", "c") === "dead" && cluster.status("b", "c") === "dead")
    for (const name of ["new@a", "newer@b"]) {
      await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }, { metadata: big }))
    }
    const counted = counting(cluster, "c")
    cluster.world.hold("c", false)
    await knows(cluster, many.length + 2)
    assert.isBelow(counted.bytes, 10 * big.length)
    await cluster.pass(5000)
    const before = counted.bytes
    await cluster.pass(60_000)
    assert.isBelow((counted.bytes - before) / 60, 100, "bytes a second")
  }, TIMEOUT_MS)
})
