// Nightly only.
// PROTOCOL R11: which node is evicted when there are too many tombstones, and what happens when it returns.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import type { NodeSettings } from "../engineCluster.ts"
import { churn, clusterOf, listen, small, tombs } from "../forgetful.ts"
import { steerOnAllSides, Thing, TIMEOUT_MS } from "../support.ts"

describe("[R11] evicting a node early because deletion records exceed maxTombs", () => {
  it(
    "picks the longest-dead node, never one that died recently, is suspected or is slow",
    async () => {
      const cluster = clusterOf(1, { maxTombs: 57, tombAge: "10 seconds" })
      await cluster.form("a", "b", "x", "y", "z")
      const told = listen(cluster, "b")
      await churn(cluster, "b", 20)
      cluster.world.crash("y")
      await cluster.pass(5000)
      cluster.world.crash("x")
      await cluster.until("20 seconds are over for one", () => told.length > 0)
      assert.deepStrictEqual(told, ["y"])
      const left = await cluster.until("and for the other", () => told.length > 1)
      assert.deepStrictEqual(told, ["y", "x"])
      assert.isAtLeast(left, 4000)
      cluster.world.hold("z", true)
      await cluster.until("z is suspected", () => cluster.status("a", "z") === "suspect")
      await churn(cluster, "b", 20)
      await cluster.until("z is dead", () => cluster.status("a", "z") === "dead")
      await cluster.pass(8000)
      assert.deepStrictEqual(told, ["y", "x"])
      cluster.world.hold("z", false)
      await cluster.until(
        "all is forgotten, and z has only been away",
        () => cluster.isTogether() && tombs(cluster, "b") === 0
      )
      assert.deepStrictEqual(told, ["y", "x"])
    },
    TIMEOUT_MS
  )

  it("never happens if maxTombs is unlimited", async () => {
    const cluster = clusterOf(1, { ...small, maxTombs: Infinity })
    await cluster.form("a", "b", "x")
    const told = listen(cluster, "a")
    cluster.world.crash("x")
    await churn(cluster, "b", 50)
    await cluster.pass(120_000)
    assert.deepStrictEqual([tombs(cluster, "b"), told], [50, []])
  }, TIMEOUT_MS)

  it("can remove each of several nodes that are lost and replaced in turn", async () => {
    const cluster = clusterOf(1)
    await cluster.form("a", "b", "x0")
    for (let round = 0; round < 8; round++) {
      cluster.world.crash(`x${round}`)
      cluster.start(`x${round + 1}`)
      await churn(cluster, "b", 10)
      await cluster.pass(10_000)
      assert.isAtMost(tombs(cluster, "a") + tombs(cluster, "b"), 20)
    }
  }, TIMEOUT_MS)
})

describe("[R11] [H24] a node that returns from a partition after the others have evicted it because of maxTombs", () => {
  const onAllSides = (seed: number, settings?: NodeSettings) =>
    clusterOf(seed, settings, { placement: steerOnAllSides })

  /** Two names run on x, which is cut off; the others take them over, and end one. */
  const away = async (onReturn: "register" | "stop", seed: number) => {
    const cluster = onAllSides(seed, { ...small, onReturn })
    await cluster.form("a", "b", "c", "x")
    for (const name of ["kept@x", "ended@x"]) {
      await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
    }
    const told = listen(cluster, "a")
    await cluster.part(["a", "b", "c"], ["x"])
    await cluster.until("taken over", () => cluster.running("a", "b", "c").length === 2)
    await cluster.get("a", (things) => things.unregister("ended@x"))
    await cluster.get("x", (things) => things.register("made@x", Thing, { start: 7 }))
    await churn(cluster, "b", 20)
    await cluster.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(cluster, "b") === 0)
    await cluster.pass(5000)
    return cluster
  }

  it.each([1, 2, 3])("with `onReturn: register`, revives even its deleted processes (seed %i)", async (seed) => {
    const cluster = await away("register", seed)
    await cluster.heal()
    await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.names("a").length === 3)
    assert.sameMembers([...cluster.names("a")], ["ended@x", "kept@x", "made@x"])
    assert.deepStrictEqual(
      await cluster.get("b", (things) => Effect.exit(things.client(Thing, "made@x").Get())),
      Exit.succeed(7)
    )
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("with `onReturn: stop`, stops its processes and revives none (seed %i)", async (seed) => {
    const cluster = await away("stop", seed)
    await cluster.heal()
    await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.names("a").length === 1)
    assert.deepStrictEqual([...cluster.names("x")], ["kept@x"])
    assert.deepStrictEqual(cluster.running("x"), [])
  }, TIMEOUT_MS)

  it.each([1, 2, 3, 4, 5, 6])(
    "rejoins even if it first meets a node that has not evicted it (seed %i)",
    async (seed) => {
      // c is cut off later than x, so it is not evicted, and doesn't know that x is
      const cluster = onAllSides(seed, { ...small, tombAge: "5 seconds", onReturn: "stop" })
      await cluster.form("a", "b", "c", "x")
      for (const name of ["one@a", "two@x"]) {
        await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
      }
      const told = listen(cluster, "a")
      await cluster.part(["a", "b", "c"], ["x"])
      await churn(cluster, "b", 20)
      await cluster.pass(5000)
      await cluster.part(["a", "b"], ["c"])
      await cluster.get("a", (things) => things.unregister("one@a"))
      await cluster.until("a and b have forgotten x", () => told.length === 1)
      cluster.world.network.heal("c", "x")
      await cluster.until(
        "c has x back",
        () => cluster.status("c", "x") === "alive" && cluster.status("x", "c") === "alive"
      )
      await cluster.heal()
      await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.running().length === 1)
      assert.deepStrictEqual([...cluster.names("x")], ["two@x"])
      await cluster.until(
        "nothing is kept for anybody",
        () => ["a", "b", "c", "x"].every((id) => tombs(cluster, id) === 0)
      )
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    "rejoins the cluster, and so does a new node from its side, whichever of them reconnects first (seed %i)",
    async (seed) => {
      const cluster = onAllSides(seed, { ...small, onReturn: "stop" })
      await cluster.form("a", "b", "c", "x")
      await cluster.get("a", (things) => things.register("ended@y", Thing, { start: 1 }))
      const told = listen(cluster, "a")
      cluster.world.network.partition(["a", "b", "c"], ["x", "y"])
      await cluster.until("taken over", () => cluster.running("a", "b", "c").length === 1)
      await cluster.get("a", (things) => things.unregister("ended@y"))
      await churn(cluster, "b", 20)
      await cluster.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(cluster, "b") === 0)
      cluster.start("y")
      await cluster.until("y has joined x", () => cluster.names("y").length === 1 && cluster.isTogether(["x", "y"]))
      cluster.world.network.heal(seed % 2 === 0 ? "x" : "y", "a")
      await cluster.pass(seed * 100)
      await cluster.heal()
      await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.isTogether())
      assert.deepStrictEqual(cluster.running(), [])
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3])("[R2] passes the deletions from its side on to the other nodes (seed %i)", async (seed) => {
    const cluster = onAllSides(seed)
    await cluster.form("a", "b", "c", "x", "y")
    await cluster.get("a", (things) => things.register("one@x", Thing, { start: 1 }))
    await cluster.until("all know", () => ["a", "b", "c", "x", "y"].every((id) => cluster.names(id).length === 1))
    await cluster.part(["a", "b", "c"], ["x", "y"])
    await cluster.get("y", (things) => things.unregister("one@x"))
    const told = listen(cluster, "a")
    await churn(cluster, "b", 20)
    await cluster.until("x and y are forgotten", () => told.length === 2)
    assert.strictEqual(cluster.running("a", "b", "c").length, 1)
    await cluster.heal()
    await cluster.untilLasting("it has ended everywhere", () => cluster.isAgreed() && cluster.running().length === 0)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("rejoins if its side was the smaller one, which evicts no node (seed %i)", async (seed) => {
    const cluster = onAllSides(seed)
    const there = ["x", "y", "z"]
    await cluster.form("a", "b", ...there)
    for (const id of there) await cluster.get("a", (things) => things.register(`one@${id}`, Thing, { start: 1 }))
    await cluster.part(["a", "b"], there)
    for (const id of there) await cluster.get(id, (things) => things.client(Thing, `one@${id}`).Add({ by: 1 }))
    const told = { a: listen(cluster, "a"), x: listen(cluster, "x") }
    await cluster.until("taken over", () => cluster.running("a", "b").length === 3)
    await churn(cluster, "a", 20)
    await churn(cluster, "x", 20)
    await cluster.until("x, y and z have forgotten them", () => told.x.length === 2 && tombs(cluster, "x") === 0)
    await cluster.pass(10_000)
    assert.deepStrictEqual(told.a, [], "the smaller side waits")
    await cluster.heal()
    await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.running().length === 3)
    for (const id of there) {
      assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, `one@${id}`).Get()), 2)
    }
    await cluster.until(
      "nothing is kept for anybody",
      () => ["a", "b", ...there].every((id) => tombs(cluster, id) === 0)
    )
  }, TIMEOUT_MS)

  it.each(Array.from({ length: 40 }, (_, at) => at + 1))(
    "is the one that rejoins if both sides are equally large and its side has the later node id (seed %i)",
    async (seed) => {
      const cluster = onAllSides(seed)
      await cluster.form("a", "b", "x", "y")
      for (const id of ["a", "x"]) await cluster.get("a", (things) => things.register(`one@${id}`, Thing, { start: 1 }))
      await cluster.part(["a", "b"], ["x", "y"])
      const told = { a: listen(cluster, "a"), x: listen(cluster, "x") }
      await cluster.until("taken over", () => cluster.running().length === 4)
      await cluster.get("a", (things) => things.client(Thing, "one@x").Add({ by: 1 }))
      await churn(cluster, "a", 20)
      await churn(cluster, "x", 20)
      await cluster.until("they have forgotten each other", () => told.a.length === 2 && told.x.length === 2)
      await cluster.heal()
      await cluster.untilLasting("all see the same", () => cluster.isAgreed() && cluster.running().length === 2)
      assert.strictEqual(await cluster.get("y", (things) => things.client(Thing, "one@x").Get()), 2)
    },
    TIMEOUT_MS
  )
})
