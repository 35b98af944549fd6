// Nightly only.
// Names on both sides of a split, or in two clusters that become one: which copies survive, with which data.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Registry, Sworm } from "@sworm/sworm"
import { EngineCluster, sameNames } from "../engineCluster.ts"
import { countOf, Stage, steer, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

type ThingsCluster = EngineCluster<Things>

const clusterOf = (stage: Stage, seed = 1, snapshot?: false, placement = steerOnAllSides): ThingsCluster =>
  new EngineCluster(thingsOf(stage, { placement, redistribution: "passive", snapshot }), { seed })

const once = (cluster: ThingsCluster, names: ReadonlyArray<string>) => (): boolean =>
  cluster.running().map((copy) => copy.split(" on ")[0]).join() === [...names].sort().join() && cluster.isAgreed()

const valueOf = (cluster: ThingsCluster, name: string, asked = "a"): Promise<number> =>
  cluster.get(asked, (things) => things.client(Thing, name).Get())

const numbered = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${i}`)

/** Two clusters of a node each, of which neither knows that there is another. */
const apart = async (stage: Stage, seed = 1, snapshot?: false, placement = steer): Promise<ThingsCluster> => {
  const cluster = clusterOf(stage, seed, snapshot, placement)
  cluster.world.network.partition(["a"], ["b"])
  cluster.start("a", "b")
  await cluster.until("each is a cluster", () => cluster.isTogether(["a"]) && cluster.isTogether(["b"]))
  return cluster
}

describe("two clusters that meet with a process of the same name", () => {
  it(
    "[P51] [P52] [P57] become one: the younger instance stops, and the older one continues",
    async () => {
      const stage = new Stage()
      // With snapshots, an instance that has acknowledged nothing yields to the other, whatever their ages.
      const cluster = await apart(stage, 1, false)
      await cluster.get("a", (things) => things.register("one", Thing, { start: 7 }))
      await cluster.get("b", (things) => things.register("one", Thing, { start: 1 }))
      const before = countOf("sworm_conflicts_settled")
      await cluster.heal()
      await cluster.until("one copy is left", once(cluster, ["one"]))
      assert.strictEqual(countOf("sworm_conflicts_settled") - before, 1)
      await cluster.until("the other has closed", () => stage.count("stopped Superseded") === 1)
      assert.strictEqual(await valueOf(cluster, "one"), 7, "the state with the longer life")
      assert.strictEqual(await valueOf(cluster, "one", "b"), 7)
    },
    TIMEOUT_MS
  )

  it("[P53] keep all their other processes running at the same epochs", async () => {
    const stage = new Stage()
    const cluster = await apart(stage)
    for (const id of ["a", "b"]) {
      for (const name of ["shared", `only ${id}`]) {
        await cluster.get(id, (things) => things.register(name, Thing, { start: 0 }))
      }
    }
    const before = ["a", "b"].map((id) => cluster.epoch(id, `only ${id}`))
    await cluster.heal()
    await cluster.until("one copy of each is left", once(cluster, ["only a", "only b", "shared"]))
    assert.deepStrictEqual(["a", "b"].map((id) => cluster.epoch("a", `only ${id}`)), before)
    assert.deepStrictEqual([cluster.whereis("b", "only a"), cluster.whereis("a", "only b")], ["a", "b"])
    await cluster.until("the loser has closed", () => stage.count("stopped Superseded") === 1)
    assert.strictEqual(stage.lines.filter((line) => line.startsWith("stop ")).length, 1, "and no other")
  }, TIMEOUT_MS)

  it(
    "[P54] [P55] keep one instance of a process that both had started, and it survives when its node leaves",
    async () => {
      const cluster = await apart(new Stage(), 1, undefined, steerOnAllSides)
      const want = (id: string) => cluster.get(id, (things) => things.whereisOrRegister("one", Thing, { start: 3 }))
      await Promise.all(["a", "b"].map(want))
      await cluster.heal()
      await cluster.until("one is left", once(cluster, ["one"]))
      await cluster.part(["a"], ["b"])
      await Promise.all(["a", "b"].map(want))
      sameNames(cluster.running(), ["one on a", "one on b"])
      await cluster.heal()
      await cluster.until("one is left", once(cluster, ["one"]))
      const holder = cluster.whereis("a", "one")!
      const other = holder === "a" ? "b" : "a"
      assert.strictEqual(await valueOf(cluster, "one", other), 3)
      await cluster.leave(holder)
      await cluster.until("it runs on the other", () => cluster.running().join() === `one on ${other}`)
      assert.strictEqual(await valueOf(cluster, "one", other), 3)
    },
    TIMEOUT_MS
  )
})

describe("a partition", () => {
  it(
    "[P56] that divides four nodes into pairs leaves exactly one instance of each of 1,000 processes after it heals",
    async () => {
      const stage = new Stage()
      const cluster = clusterOf(stage)
      await cluster.form("a", "b", "c", "d")
      const ids = ["a", "b", "c", "d"]
      const names = numbered(1000).map((name, i) => `${name}@${ids[i % 4]}`)
      await cluster.get("a", (things) =>
        Effect.forEach(names, (name) => things.register(name, Thing, { start: 1 }), {
          concurrency: 100,
          discard: true
        }))
      await cluster.part(["a", "b"], ["c", "d"])
      for (const side of [["a", "b"], ["c", "d"]]) {
        await cluster.until("this side has all", () => cluster.running(...side).length === 1000)
        sameNames(cluster.running(...side).map((copy) => copy.split(" on ")[0]!), names)
      }
      await cluster.heal()
      await cluster.until("one copy of each", once(cluster, names))
      await cluster.always("it stays so", once(cluster, names), 200)
    },
    TIMEOUT_MS
  )

  it(
    "[P58] leaves one instance that all nodes agree on, with a higher epoch than both, however both were started",
    async () => {
      const stage = new Stage()
      const cluster = clusterOf(stage)
      await cluster.form("a", "b", "c")
      await cluster.get("a", (things) => things.register("split@a", Thing, { start: 5 }))
      await cluster.part(["a"], ["b", "c"])
      await cluster.until("it was taken over", () => cluster.running("b", "c").length === 1)
      for (const id of ["a", "b"]) await cluster.get(id, (things) => things.register("both", Thing, { start: 1 }))
      const highest = (name: string): number => Math.max(cluster.epoch("a", name)!, cluster.epoch("b", name)!)
      const before = { "split@a": highest("split@a"), both: highest("both") }
      await cluster.heal()
      await cluster.untilLasting("one copy of each", once(cluster, ["both", "split@a"]))
      for (const name of ["split@a", "both"] as const) {
        const [holder] = cluster.running().filter((copy) => copy.startsWith(name)).map((copy) => copy.split(" on ")[1])
        for (const id of ["a", "b", "c"]) {
          assert.strictEqual(cluster.whereis(id, name), holder)
          assert.isAbove(cluster.epoch(id, name)!, before[name])
        }
      }
      assert.strictEqual(
        await valueOf(cluster, "split@a", "c"),
        5,
        "with the state of the copy that was never interrupted"
      )
      const begun = (): number => stage.lines.filter((line) => line.startsWith("init ")).length
      const ended = (): number => stage.lines.filter((line) => line.startsWith("stopped ")).length
      await cluster.until("the runtime has ended all others", () => begun() - ended() === 2)
      assert.isAtLeast(stage.count("stopped Superseded"), 2)
    },
    TIMEOUT_MS
  )

  it("[P69] keeps each adopted name on its own side, and all nodes know all adopted names after it heals", async () => {
    const cluster = clusterOf(new Stage())
    await cluster.form("a", "b", "c")
    for (const id of ["a", "b", "c"]) {
      void cluster.begin(id, (things) => Effect.scoped(Effect.andThen(things.adopt(`of ${id}`), Effect.never)))
    }
    const all = ["of a", "of b", "of c"]
    const has = (id: string, names: ReadonlyArray<string>) => (): boolean => cluster.names(id).join() === names.join()
    for (const id of ["a", "b", "c"]) await cluster.until("all are known", has(id, all))
    await cluster.part(["a"], ["b", "c"])
    // adopted names of a may still run there, but b and c neither find them nor take them over
    assert.deepStrictEqual(["b", "c"].map((id) => cluster.whereis(id, "of a")), [undefined, undefined])
    sameNames(cluster.names("a"), ["of a"])
    sameNames(cluster.names("b"), ["of b", "of c"])
    await cluster.heal()
    for (const id of ["a", "b", "c"]) await cluster.until("all are known again", has(id, all))
    await cluster.until("they agree", () => cluster.isAgreed())
  }, TIMEOUT_MS)
})

describe("[H28] the groups and metadata of a process", () => {
  it("[H28] survive a failover, with the changes that other nodes have made", async () => {
    const cluster = clusterOf(new Stage())
    await cluster.form("a", "b", "c")
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { metadata: "first" }))
    await cluster.get("b", (things) => things.join("red", "one@a"))
    await cluster.get("c", (things) => things.join("blue", "one@a"))
    await cluster.get("c", (things) => things.setMetadata("one@a", "second"))
    const described = (id: string): unknown =>
      cluster.look(
        id,
        Effect.flatMap(
          Registry.Registry,
          (registry) => Effect.map(registry.running!("Things").entry("one@a"), Option.getOrThrow)
        ),
        undefined
      )?.metadata
    await cluster.until("b and c know", () => described("b") === "second" && described("c") === "second")
    cluster.world.crash("a")
    await cluster.until("it runs elsewhere", () => cluster.running("b", "c").length === 1)
    for (const id of ["b", "c"]) {
      await cluster.until("with all that was said of it", () => cluster.isAgreed())
      const entry = await cluster.get(id, (things) => things.running().entry("one@a"))
      const { groups, metadata } = Option.getOrThrow(entry)
      assert.deepStrictEqual([[...groups].sort(), metadata], [["blue", "red"], "second"])
    }
  }, TIMEOUT_MS)

  it(
    "[H28] are merged after a partition: the groups of both instances, and the metadata of the surviving one",
    async () => {
      const cluster = clusterOf(new Stage())
      await cluster.form("a", "b")
      await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
      await cluster.part(["a"], ["b"])
      await cluster.until("b runs it too", () => cluster.running("b").length === 1)
      for (const id of ["a", "b"]) {
        await cluster.get(id, (things) => things.join(`of ${id}`, "one@a"))
        await cluster.get(id, (things) => things.setMetadata("one@a", id))
      }
      await cluster.heal()
      await cluster.until("one is left", once(cluster, ["one@a"]))
      for (const id of ["a", "b"]) {
        const { groups, metadata, ref } = Option.getOrThrow(
          await cluster.get(id, (things) => things.running().entry("one@a"))
        )
        assert.deepStrictEqual([[...groups].sort(), metadata], [["of a", "of b"], ref.node])
        sameNames((await cluster.get(id, (things) => things.running().members("of a"))).map(({ name }) => name), [
          "one@a"
        ])
      }
    },
    TIMEOUT_MS
  )
})

// ---- how states are merged

const Ledger = Process.make("Ledger", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Get", { success: Schema.Int }), Rpc.make("Add", { payload: { by: Schema.Int } })]
})

const ledgersOf = (resolveConflict: (mine: number, theirs: number) => number, told: Array<string>) => {
  class Ledgers extends Sworm.Service<Ledgers>()("Ledgers", {
    processes: [Ledger],
    placement: steer,
    redistribution: "passive",
    snapshot: false
  }) {}
  const implementation = Ledgers.toLayer(Ledger, {
    init: ({ args }) => Effect.succeed(args.start),
    resolveConflict,
    stop: (reason) => Effect.sync(() => void told.push(reason)),
    handlers: {
      Get: (_, { state }) => Ref.get(state),
      Add: ({ by }, { state }) => Ref.update(state, (n) => n + by)
    }
  })
  return { service: Ledgers, layer: Layer.provide(Ledgers.layer, implementation) }
}

describe("[P59] [D7] with resolveConflict, when two instances meet after a partition", () => {
  /** The older state, on a, and the one that b has started afresh. */
  const LONGER = 110
  const SHORTER = 1
  type Merge = (mine: number, theirs: number) => number
  const cases: ReadonlyArray<readonly [what: string, resolve: Merge, expected: Merge]> = [
    ["keeps its own state", (mine) => mine, (winners) => winners],
    ["keeps the other's state", (_, theirs) => theirs, (_, losers) => losers],
    ["keeps a combination of both", (mine, theirs) => mine + theirs, () => LONGER + SHORTER],
    ["throws: the state that has existed for longer stays, and its name", () => {
      throw new Error("boom")
    }, () => LONGER]
  ]
  it.each(cases)(
    "[P59] [D7] one continues with the resulting state, and the other ends (%s)",
    async (_, resolve, expected) => {
      const told: Array<string> = []
      const cluster = new EngineCluster(ledgersOf(resolve, told))
      await cluster.form("a", "b")
      await cluster.get("a", (ledgers) => ledgers.register("one@a", Ledger, { start: 10 }))
      await cluster.part(["a"], ["b"])
      await cluster.until("b runs it too", () => cluster.running("b").length === 1)
      await cluster.get("a", (ledgers) => ledgers.client(Ledger, "one@a").Add({ by: 100 }))
      await cluster.get("b", (ledgers) => ledgers.client(Ledger, "one@a").Add({ by: -9 }))
      await cluster.heal()
      await cluster.until("one is left", () => cluster.running().length === 1 && cluster.isAgreed())
      const value = cluster.whereis("a", "one@a") === "a" ? expected(LONGER, SHORTER) : expected(SHORTER, LONGER)
      for (const id of ["a", "b"]) {
        assert.strictEqual(await cluster.get(id, (ledgers) => ledgers.client(Ledger, "one@a").Get()), value)
      }
      await cluster.until("the other has closed", () => told.join() === "Superseded")
    },
    TIMEOUT_MS
  )
})

describe("[H18] a failure while a partition heals", () => {
  it.each([0, 1, 2, 3, 5, 8, 13, 21, 200])(
    "[H18] leaves one instance if the node of the newer instance dies %i ms into the healing, and calls are answered",
    async (afterMs) => {
      const cluster = clusterOf(new Stage(), 11 + afterMs)
      await cluster.form("a", "b", "c")
      await cluster.get("a", (things) => things.register("one@a", Thing, { start: 5 }))
      await cluster.part(["a"], ["b", "c"])
      await cluster.until("b runs it too", () => cluster.running("b").length === 1)
      cluster.world.network.heal()
      await cluster.until("they are about to settle", () => cluster.status("a", "b") === "alive")
      await cluster.pass(afterMs)
      cluster.world.crash("b")
      await cluster.untilLasting("one copy is left", once(cluster, ["one@a"]))
      for (const id of ["a", "c"]) {
        const exit = await cluster.ask(id, (things) => things.client(Thing, "one@a", { timeout: "20 seconds" }).Get())
        assert.deepStrictEqual(exit, Exit.succeed(5), "the state, or what it starts from")
      }
    },
    TIMEOUT_MS
  )
})
