// PROTOCOL R11: tombstones are kept for absent nodes up to a limit; then the node that has been dead for longest is
// evicted.
import { assert, describe, it } from "@effect/vitest"
import { Placement, Registry } from "@sworm/sworm"
import { Effect, Exit } from "effect"
import { churn, listen, small, townOf } from "../forgetful.ts"
import { Town } from "../testCluster.ts"
import { Thing, type Things, TIMEOUT_MS } from "../support.ts"

const tombs = (town: Town<Things>, id: string): number =>
  town.look(id, Effect.map(Effect.flatMap(Registry.Registry, ({ tables }) => tables), (all) => all.tombs), NaN)

describe("[R11] [D14] more tombstones than maxTombs", () => {
  it.each([1, 2, 3])("make the nodes forget a dead node, and the tombstones with it (seed %i)", async (seed) => {
    const town = townOf(seed, { ...small, maxTombs: 30 })
    await town.form("a", "b", "c", "x")
    const told = ["a", "b", "c"].map((id) => listen(town, id))
    town.world.crash("x")
    await churn(town, "b", 10)
    await town.pass(60_000)
    assert.deepStrictEqual([tombs(town, "b"), told], [10, [[], [], []]], "not more than may be")
    await churn(town, "b", 1)
    await town.until("nothing is remembered", () => ["a", "b", "c"].every((id) => tombs(town, id) === 0))
    assert.deepStrictEqual(told, [["x"], ["x"], ["x"]])
    assert.strictEqual(town.status("b", "x"), "dead", "it is still known to be")
    const lines = ["a", "b", "c"].map((id) =>
      town.world.nodes.get(id)!.machine.warnings.filter((line) => line.includes(`"x" was evicted`)).length
    )
    assert.deepStrictEqual(lines, [0, 1, 0], "one node says so")
  }, TIMEOUT_MS)
})

describe("[R11] the node that is forgotten early", () => {
  it(
    "is the one that has been dead for longest, never one that died recently, is suspected or slow",
    async () => {
      const town = townOf(1, { maxTombs: 57, tombAge: "10 seconds" })
      await town.form("a", "b", "x", "y", "z")
      const told = listen(town, "b")
      await churn(town, "b", 20)
      town.world.crash("y")
      await town.pass(5000)
      town.world.crash("x")
      await town.until("20 seconds are over for one", () => told.length > 0)
      assert.deepStrictEqual(told, ["y"])
      const left = await town.until("and for the other", () => told.length > 1)
      assert.deepStrictEqual(told, ["y", "x"])
      assert.isAtLeast(left, 4000)
      town.world.hold("z", true)
      await town.until("z is suspected", () => town.status("a", "z") === "suspect")
      await churn(town, "b", 20)
      await town.until("z is dead", () => town.status("a", "z") === "dead")
      await town.pass(8000)
      assert.deepStrictEqual(told, ["y", "x"])
      town.world.hold("z", false)
      await town.until("all is forgotten, and z has only been away", () => town.isTogether() && tombs(town, "b") === 0)
      assert.deepStrictEqual(told, ["y", "x"])
    },
    TIMEOUT_MS
  )

  it("is none without a limit", async () => {
    const town = townOf(1, { ...small, maxTombs: Infinity })
    await town.form("a", "b", "x")
    const told = listen(town, "a")
    town.world.crash("x")
    await churn(town, "b", 50)
    await town.pass(120_000)
    assert.deepStrictEqual([tombs(town, "b"), told], [50, []])
  }, TIMEOUT_MS)

  it("can be each of several that are lost one after the other and replaced", async () => {
    const town = townOf(1)
    await town.form("a", "b", "x0")
    for (let round = 0; round < 8; round++) {
      town.world.crash(`x${round}`)
      town.start(`x${round + 1}`)
      await churn(town, "b", 10)
      await town.pass(10_000)
      assert.isAtMost(tombs(town, "a") + tombs(town, "b"), 20)
    }
  }, TIMEOUT_MS)
})

describe("[R11] [H24] a node that returns after it was forgotten early", () => {
  /** Two names run on x, which is cut off; the others take them over, and end one. */
  const away = async (onReturn: "register" | "stop", seed: number) => {
    const town = townOf(seed, { ...small, onReturn })
    await town.form("a", "b", "c", "x")
    for (const name of ["kept@x", "ended@x"]) {
      await town.get("a", (things) => things.register(name, Thing, { start: 1 }))
    }
    const told = listen(town, "a")
    await town.part(["a", "b", "c"], ["x"])
    await town.until("taken over", () => town.running("a", "b", "c").length === 2)
    await town.get("a", (things) => things.unregister("ended@x"))
    await town.get("x", (things) => things.register("made@x", Thing, { start: 7 }))
    await churn(town, "b", 20)
    await town.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(town, "b") === 0)
    await town.pass(5000)
    return town
  }

  it.each([1, 2, 3])("registers again what no other node has (seed %i)", async (seed) => {
    const town = await away("register", seed)
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.names("a").length === 3)
    assert.sameMembers([...town.names("a")], ["ended@x", "kept@x", "made@x"])
    assert.deepStrictEqual(
      await town.get("b", (things) => Effect.exit(things.client(Thing, "made@x").Get())),
      Exit.succeed(7)
    )
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("or stops all its processes, and ended names stay ended (seed %i)", async (seed) => {
    const town = await away("stop", seed)
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.names("a").length === 1)
    assert.deepStrictEqual([...town.names("x")], ["kept@x"])
    assert.deepStrictEqual(town.running("x"), [])
  }, TIMEOUT_MS)

  it.each([1, 2, 3, 4, 5, 6])(
    "does so also if it meets a node first that has not forgotten it (seed %i)",
    async (seed) => {
      // c is cut off later than x, so it is not evicted, and doesn't know that x is
      const town = townOf(seed, { ...small, tombAge: "5 seconds", onReturn: "stop" })
      await town.form("a", "b", "c", "x")
      for (const name of ["one@a", "two@x"]) await town.get("a", (things) => things.register(name, Thing, { start: 1 }))
      const told = listen(town, "a")
      await town.part(["a", "b", "c"], ["x"])
      await churn(town, "b", 20)
      await town.pass(5000)
      await town.part(["a", "b"], ["c"])
      await town.get("a", (things) => things.unregister("one@a"))
      await town.until("a and b have forgotten x", () => told.length === 1)
      town.world.network.heal("c", "x")
      await town.until("c has x back", () => town.status("c", "x") === "alive" && town.status("x", "c") === "alive")
      await town.heal()
      await town.untilLasting("all see the same", () => town.isAgreed() && town.running().length === 1)
      assert.deepStrictEqual([...town.names("x")], ["two@x"])
      await town.until("nothing is kept for anybody", () => ["a", "b", "c", "x"].every((id) => tombs(town, id) === 0))
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3, 4, 5])("does so together with a node that has joined it meanwhile (seed %i)", async (seed) => {
    const town = townOf(seed, { ...small, onReturn: "stop" })
    await town.form("a", "b", "c", "x")
    await town.get("a", (things) => things.register("ended@x", Thing, { start: 1 }))
    const told = listen(town, "a")
    town.world.network.partition(["a", "b", "c"], ["x", "y"])
    await town.until("taken over", () => town.running("a", "b", "c").length === 1)
    await town.get("a", (things) => things.unregister("ended@x"))
    await churn(town, "b", 20)
    await town.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(town, "b") === 0)
    town.start("y")
    await town.until("y has joined x", () => town.names("y").length === 1)
    town.world.crash("x")
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.isTogether())
    assert.deepStrictEqual(town.running(), [])
  }, TIMEOUT_MS)

  it.each([1, 2, 3, 4, 5, 6, 7, 8])("does so whichever of the two returns first (seed %i)", async (seed) => {
    const town = townOf(seed, { ...small, onReturn: "stop" })
    await town.form("a", "b", "c", "x")
    await town.get("a", (things) => things.register("ended@y", Thing, { start: 1 }))
    const told = listen(town, "a")
    town.world.network.partition(["a", "b", "c"], ["x", "y"])
    await town.until("taken over", () => town.running("a", "b", "c").length === 1)
    await town.get("a", (things) => things.unregister("ended@y"))
    await churn(town, "b", 20)
    await town.until("x is forgotten, and what has ended too", () => told.length > 0 && tombs(town, "b") === 0)
    town.start("y")
    await town.until("y has joined x", () => town.names("y").length === 1 && town.isTogether(["x", "y"]))
    town.world.network.heal(seed % 2 === 0 ? "x" : "y", "a")
    await town.pass(seed * 100)
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.isTogether())
    assert.deepStrictEqual(town.running(), [])
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("[R2] ends names for the others that have ended on its side (seed %i)", async (seed) => {
    const town = townOf(seed)
    await town.form("a", "b", "c", "x", "y")
    await town.get("a", (things) => things.register("one@x", Thing, { start: 1 }))
    await town.until("all know", () => ["a", "b", "c", "x", "y"].every((id) => town.names(id).length === 1))
    await town.part(["a", "b", "c"], ["x", "y"])
    await town.get("y", (things) => things.unregister("one@x"))
    const told = listen(town, "a")
    await churn(town, "b", 20)
    await town.until("x and y are forgotten", () => told.length === 2)
    assert.strictEqual(town.running("a", "b", "c").length, 1)
    await town.heal()
    await town.untilLasting("it has ended everywhere", () => town.isAgreed() && town.running().length === 0)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("[H5] lets nobody continue below the epochs that it has used (seed %i)", async (seed) => {
    const town = townOf(seed)
    await town.form("a", "b", "c", "x")
    await town.get("a", (things) => things.register("one@x", Thing, { start: 1 }))
    await town.part(["a", "b", "c"], ["x"])
    for (let i = 0; i < 3; i++) {
      const before = town.epoch("x", "one@x")!
      await town.ask("x", (things) => things.client(Thing, "one@x").Crash({ bytes: 1 }))
      await town.until("it has been restarted", () => (town.epoch("x", "one@x") ?? 0) > before)
    }
    const last = town.epoch("x", "one@x")!
    const told = listen(town, "a")
    await churn(town, "b", 20)
    await town.until("x is forgotten", () => told.length > 0)
    assert.isBelow(town.epoch("a", "one@x")!, last)
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.running().length === 1)
    assert.isAbove(town.epoch("a", "one@x")!, last)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("is the smaller side of a split, which the larger one has forgotten (seed %i)", async (seed) => {
    const town = townOf(seed)
    const there = ["x", "y", "z"]
    await town.form("a", "b", ...there)
    for (const id of there) await town.get("a", (things) => things.register(`one@${id}`, Thing, { start: 1 }))
    await town.part(["a", "b"], there)
    for (const id of there) await town.get(id, (things) => things.client(Thing, `one@${id}`).Add({ by: 1 }))
    const told = { a: listen(town, "a"), x: listen(town, "x") }
    await town.until("taken over", () => town.running("a", "b").length === 3)
    await churn(town, "a", 20)
    await churn(town, "x", 20)
    await town.until("x, y and z have forgotten them", () => told.x.length === 2 && tombs(town, "x") === 0)
    await town.pass(10_000)
    assert.deepStrictEqual(told.a, [], "the smaller side waits")
    await town.heal()
    await town.untilLasting("all see the same", () => town.isAgreed() && town.running().length === 3)
    for (const id of there) {
      assert.strictEqual(await town.get("a", (things) => things.client(Thing, `one@${id}`).Get()), 2)
    }
    await town.until("nothing is kept for anybody", () => ["a", "b", ...there].every((id) => tombs(town, id) === 0))
  }, TIMEOUT_MS)

  it.each(Array.from({ length: 40 }, (_, at) => at + 1))(
    "is the side with the later id if both are equal (seed %i)",
    async (seed) => {
      const town = townOf(seed)
      await town.form("a", "b", "x", "y")
      for (const id of ["a", "x"]) await town.get("a", (things) => things.register(`one@${id}`, Thing, { start: 1 }))
      await town.part(["a", "b"], ["x", "y"])
      const told = { a: listen(town, "a"), x: listen(town, "x") }
      await town.until("taken over", () => town.running().length === 4)
      await town.get("a", (things) => things.client(Thing, "one@x").Add({ by: 1 }))
      await churn(town, "a", 20)
      await churn(town, "x", 20)
      await town.until("they have forgotten each other", () => told.a.length === 2 && told.x.length === 2)
      await town.heal()
      await town.untilLasting("all see the same", () => town.isAgreed() && town.running().length === 2)
      assert.strictEqual(await town.get("y", (things) => things.client(Thing, "one@x").Get()), 2)
    },
    TIMEOUT_MS
  )
})

it(
  "[R11] [H20] a side without the right to continue can't forget the others and count as the whole cluster",
  async () => {
    const town = townOf(1, small, { placement: Placement.keepMajority() })
    await town.form("a", "b", "x", "y", "z")
    await town.get("a", (things) => things.register("one", Thing, { start: 1 }))
    await churn(town, "a", 20)
    await town.part(["a", "b"], ["x", "y", "z"])
    const told = listen(town, "a")
    await town.always("they run nothing", () => town.running("a", "b").length === 0, 60_000)
    assert.deepStrictEqual([told, town.running("x", "y", "z").length], [[], 1])
  },
  TIMEOUT_MS
)
