// Failure histories that break simple designs of a replicated registry, with whole nodes in simulated time.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (options: EngineClusterOptions = {}, stage = new Stage(), snapshot?: false): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { redistribution: "passive", snapshot }), options)

/** For histories in which a minority has to continue. */
const clusterOnAllSides = (options: EngineClusterOptions = {}, stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { placement: steerOnAllSides, redistribution: "passive" }), options)

const seeds = [1, 2, 3, 4, 5, 6] as const
const FAR = { delay: { minMs: 1, maxMs: 40 } }

const valueOf = (cluster: EngineCluster<Things>, asked: string, name: string) =>
  cluster.ask(asked, (things) => things.client(Thing, name, { timeout: "20 seconds" }).Get())

describe("an acknowledged request", () => {
  it.each(seeds)(
    "[H1] to register a name survives the immediate death of the node: the process runs again (seed %i)",
    async (seed) => {
      const cluster = clusterOf({ seed, weather: FAR })
      await cluster.form("a", "b", "c")
      // covers all combinations: the registrar is the holder or another node, and so is the caller, which counts as the
      // second node
      const own = cluster.nameAt("a", (n) => `own ${n}@a`)
      const others = cluster.nameAt("b", (n) => `others ${n}@a`)
      await cluster.get("b", (things) => things.register("early@a", Thing, { start: 4 }))
      const names = ["early@a", own, others]
      const [last, asked] = seed % 3 === 0 ? [others, "c"] : [own, seed % 3 === 1 ? "a" : "c"]
      for (const name of [own, others]) {
        if (name !== last) await cluster.get("c", (things) => things.register(name, Thing, { start: 4 }))
      }
      await cluster.get(asked, (things) => things.register(last, Thing, { start: 4 }))
      cluster.world.crash("a")
      await cluster.until("all run again", () => cluster.running("b", "c").length === 3 && cluster.isAgreed())
      for (const name of names) {
        assert.deepStrictEqual(await valueOf(cluster, "c", name), Exit.succeed(4))
      }
    },
    TIMEOUT_MS
  )

  it.each(seeds)(
    "[H2] to unregister a name survives the immediate death of the writer: the process never runs again (seed %i)",
    async (seed) => {
      const cluster = clusterOf({ seed, weather: FAR })
      await cluster.form("a", "b", "c")
      await cluster.get("b", (things) => things.register("one@a", Thing, { start: 4 }))
      await cluster.until("all know it", () => ["a", "b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
      await cluster.get(seed % 2 === 0 ? "a" : "b", (things) => things.unregister("one@a"))
      cluster.world.crash("a")
      await cluster.until("a is dead", () => cluster.status("b", "a") === "dead" && cluster.status("c", "a") === "dead")
      await cluster.until("nobody has it", () => cluster.running().length === 0 && cluster.isAgreed())
      await cluster.always("nobody has it any more", () => cluster.running().length === 0, 10_000)
      const epoch = (await cluster.get("c", (things) => things.register("one@a", Thing, { start: 1 }))).epoch
      assert.isAbove(epoch, 0, "the name is free")
    },
    TIMEOUT_MS
  )

  it.each(seeds)(
    "[H12] doesn't lead to NameTaken for its own caller if frames are lost and repeated (seed %i)",
    async (seed) => {
      const stage = new Stage()
      const cluster = clusterOf({ seed }, stage)
      await cluster.form("a", "b", "c")
      const names = ["one@a", "two@b", "three@c", "four@a", "five@b", "six@c"]
      cluster.world.network.change({ delay: { minMs: 1, maxMs: 20 }, loss: 0.2, duplication: 0.2, reordering: 0.2 })
      const registered: Array<string> = []
      for (const name of names) {
        const exit = await cluster.ask("a", (things) => things.register(name, Thing, { start: 0 }))
        assert.notStrictEqual(failureOf(exit), "NameTaken", name)
        if (Exit.isSuccess(exit)) registered.push(name)
      }
      assert.isNotEmpty(registered)
      const ended: Array<string> = []
      for (const name of registered) {
        if (Exit.isSuccess(await cluster.ask("b", (things) => things.unregister(name)))) ended.push(name)
      }
      cluster.world.network.change({ delay: { minMs: 0.2, maxMs: 2 } })
      const isAnyBack = () => cluster.running().some((copy) => ended.includes(copy.split(" on ")[0]!))
      await cluster.until("they are one again", () => cluster.isTogether() && cluster.isAgreed())
      await cluster.always("a late copy of a register starts nothing anew", () => !isAnyBack(), 10_000)
    },
    TIMEOUT_MS
  )
})

describe("[H12] if the node that coordinates a registration dies", () => {
  it.each([2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 24, 28])(
    "[H12] %i ms after a request: the registration fails with Unavailable, or succeeds with exactly one instance",
    async (afterMs) => {
      const cluster = clusterOf({ seed: afterMs, weather: { delay: { minMs: 3, maxMs: 5 } } })
      await cluster.form("a", "b", "c")
      const name = cluster.nameAt("b", (n) => `one ${n}@a`)
      const asking = cluster.begin("c", (things) => things.register(name, Thing, { start: 3 }))
      await cluster.pass(afterMs)
      cluster.world.crash("b")
      const exit = await cluster.ended(asking)
      assert.include([undefined, "Unavailable"], failureOf(exit))
      if (Exit.isFailure(exit)) return
      assert.strictEqual(cluster.whereis("c", name), "a")
      await cluster.always("it runs once", () => cluster.running("a", "c").length === 1, 3000)
    },
    TIMEOUT_MS
  )
})

describe("[H10] a process that has just moved", () => {
  it.each([50, 100, 200, 400, 800])(
    "[H10] restarts if its old and new nodes both die %i ms later, and the other nodes know of only one of the instances",
    async (afterMs) => {
      const cluster = clusterOnAllSides({ seed: afterMs, settings: { syncInterval: "1 hour" } })
      await cluster.form("a", "b", "c")
      await cluster.get("c", (things) => things.register("one@a", Thing, { start: 5 }))
      await cluster.until("b knows it", () => cluster.whereis("b", "one@a") === "a")
      cluster.world.network.cut("b", "c")
      const moving = cluster.moving("one@a", "b", "a")
      await cluster.until("it has moved", () => cluster.running().join() === "one@a on b")
      assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
      await cluster.pass(afterMs)
      cluster.world.crash("a")
      cluster.world.crash("b")
      await cluster.until("c runs it", () => cluster.running("c").length === 1)
      assert.deepStrictEqual(await valueOf(cluster, "c", "one@a"), Exit.succeed(5))
    },
    TIMEOUT_MS
  )
})

describe("epochs", () => {
  it.each([false, true])(
    "[H5] rise after unregistering, after the loss of a node, and after a restart of the whole cluster (majority: %s)",
    async (hasMajority) => {
      const cluster = hasMajority ? clusterOf({ isOnLoopback: true }) : clusterOnAllSides()
      await cluster.form("a", "b")
      const register = async () =>
        (await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))).epoch
      const epochs = [await register()]
      await cluster.get("a", (things) => things.unregister("one@a"))
      epochs.push(await register())
      cluster.world.crash("a")
      await cluster.until("b has it", () => cluster.running("b").length === 1)
      epochs.push(cluster.epoch("b", "one@a")!)
      cluster.world.crash("b")
      // With a majority, the failover has put the epoch 100 s ahead of the clock, from which a new cluster takes its epochs.
      await cluster.pass(hasMajority ? 100_100 : 100)
      await cluster.form("a", "b")
      epochs.push(await register())
      assert.deepStrictEqual(epochs, [...new Set(epochs)].sort((x, y) => x - y))
    },
    TIMEOUT_MS
  )

  it(
    "[H8] rise if a node dies and returns with its id before others notice: one instance runs",
    async () => {
      const cluster = clusterOf()
      await cluster.form("a", "b", "c")
      await cluster.get("b", (things) => things.register("one@a", Thing, { start: 2 }))
      const before = cluster.epoch("b", "one@a")!
      const boot = cluster.members("b").find(({ id }) => id === "a")!.boot
      cluster.world.crash("a")
      await cluster.form("a")
      assert.isAbove(cluster.members("b").find(({ id }) => id === "a")!.boot, boot)
      await cluster.until("one copy", () => cluster.running().length === 1 && cluster.isAgreed())
      assert.isAbove(cluster.epoch("c", "one@a")!, before)
      assert.deepStrictEqual(await valueOf(cluster, "c", "one@a"), Exit.succeed(2))
      // no other node takes the name over again
      await cluster.always("one copy", () => cluster.running().length === 1, 5000)
    },
    TIMEOUT_MS
  )
})

describe("a node that was wrongly declared dead", () => {
  it("[H6] [H9] keeps its processes' states, and all nodes learn again what it registers", async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage, false)
    await cluster.form("a", "b", "c")
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.get("b", (things) => things.client(Thing, "one@a").Add({ by: 41 }))
    cluster.world.hold("a", true)
    await cluster.until("another copy began anew", () => cluster.running("b", "c").length === 1)
    await cluster.get("b", (things) => things.client(Thing, "one@a").Add({ by: 1 }))
    cluster.world.hold("a", false)
    await cluster.until(
      "one copy is left",
      () => cluster.isTogether() && cluster.running().length === 1 && cluster.isAgreed()
    )
    assert.deepStrictEqual(await valueOf(cluster, "c", "one@a"), Exit.succeed(41), "no empty copy has taken its place")
    await cluster.get("a", (things) => things.register("two@a", Thing, { start: 0 }))
    for (const id of ["b", "c"]) await cluster.until("it is heard", () => cluster.whereis(id, "two@a") === "a")
  }, TIMEOUT_MS)

  it("[H13] takes over nothing from another dead node before it has synced", async () => {
    const stage = new Stage()
    const cluster = clusterOnAllSides({}, stage)
    await cluster.form("a", "b", "c")
    const names = Array.from({ length: 20 }, (_, i) => `n${i}@b`)
    await cluster.get("b", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
    await cluster.until("all know all", () => cluster.isAgreed())
    const begun = () => stage.lines.filter((line) => line.startsWith("init")).length
    cluster.world.hold("a", true)
    await cluster.until("a is dead", () => cluster.status("b", "a") === "dead" && cluster.status("c", "a") === "dead")
    cluster.world.crash("b")
    await cluster.until("c has all", () => cluster.running("c").length === names.length)
    // at home at a, as soon as it takes part again
    cluster.world.hold("a", false)
    await cluster.until("they are one again", () => cluster.isTogether() && cluster.isAgreed())
    await cluster.pass(3000)
    assert.strictEqual(begun(), 2 * names.length)
  }, TIMEOUT_MS)
})

describe("[H13] a node with incomplete registry data", () => {
  it.each([1, 2])(
    "[H13] doesn't restart the processes of dead nodes that other nodes have already taken over (seed %i)",
    async (seed) => {
      const stage = new Stage()
      const cluster = clusterOf({ seed, weather: { delay: { minMs: 5, maxMs: 30 } } }, stage)
      await cluster.form("z", "a")
      await cluster.form("b")
      const names = Array.from({ length: 150 }, (_, i) => `n${i}@z`)
      const big = { metadata: "x".repeat(5000) }
      await cluster.get(
        "z",
        (things) =>
          Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 }, big), {
            concurrency: 50,
            discard: true
          })
      )
      await cluster.until("all know all", () => cluster.isAgreed())
      cluster.world.crash("z")
      await cluster.until(
        "all run again",
        () => cluster.running("a", "b").length === names.length && cluster.isAgreed()
      )
      // the new node would be the home of these names
      const begun = stage.lines.length
      cluster.start("0")
      await cluster.until("it is one of them", () => cluster.isTogether())
      await cluster.pass(2000)
      assert.deepStrictEqual(stage.lines.slice(begun), [])
    },
    TIMEOUT_MS
  )
})

describe.each([["a majority", clusterOf], ["keepAll", clusterOnAllSides]])(
  "[H7] with %s, a move whose network frames are lost",
  (_, open) => {
    it.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 15])(
      "[H7] ends with one instance, which has the state (the loss begins after %i ms)",
      async (afterMs) => {
        const stage = new Stage()
        const weather = { delay: { minMs: 1, maxMs: 3 } }
        const cluster = open({ seed: 1 + afterMs, settings: { handoffTimeout: "2 seconds" }, weather }, stage)
        await cluster.form("a", "b", "c")
        await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
        await cluster.get("c", (things) => things.client(Thing, "one@a").Add({ by: 7 }))
        const moving = cluster.moving("one@a", "b", "a")
        await cluster.pass(afterMs)
        cluster.world.network.partition(["a"], ["b"])
        // longer than a move may take
        await cluster.always("not two serve", () => cluster.running().length <= 1, 4000)
        cluster.world.network.heal("a", "b")
        await cluster.until("it has ended, and never two serve", () => {
          assert.isAtMost(cluster.running().length, 1)
          return moving.exit !== undefined
        })
        await cluster.until(
          "one copy",
          () => cluster.isTogether() && cluster.running().length === 1 && cluster.isAgreed()
        )
        await cluster.always("one copy, for good", () => cluster.running().length === 1, 3000)
        for (const id of ["a", "b", "c"]) assert.deepStrictEqual(await valueOf(cluster, id, "one@a"), Exit.succeed(7))
      },
      TIMEOUT_MS
    )
  }
)

it("[H14] exactly one of two concurrent registrations succeeds, even if placement picks different nodes", async () => {
  const init = () => Effect.sleep("100 millis")
  const cluster = new EngineCluster(
    thingsOf(new Stage(), { redistribution: "passive", placement: Placement.preferLocal(), init })
  )
  await cluster.form("a", "b", "c")
  const asking = ["a", "b"].map((id) => cluster.begin(id, (things) => things.register("one", Thing, { start: 0 })))
  const exits = []
  for (const running of asking) exits.push(await cluster.ended(running))
  assert.deepStrictEqual(exits.filter(Exit.isFailure).map(failureOf), ["NameTaken"])
})

describe("[H15] registrations while nodes join and leave", () => {
  it.each(seeds)(
    "[H15] succeed once if two nodes register a name concurrently, and the other node finds the name taken (seed %i)",
    async (seed) => {
      const cluster = clusterOf({ seed, weather: { delay: { minMs: 1, maxMs: 15 } } })
      await cluster.form("a", "b", "c")
      const names = Array.from({ length: 12 }, (_, i) => `n${i}@${["a", "b"][i % 2]}`)
      // a registrar comes, and one goes, in the middle of it
      cluster.start("d", "e")
      const asking = []
      for (const [i, name] of names.entries()) {
        for (const id of ["a", "b"]) {
          asking.push(cluster.begin(id, (things) => things.register(name, Thing, { start: 0 })))
        }
        await cluster.pass(40)
        if (i === 6) void cluster.world.leave("c")
      }
      const exits = []
      for (const running of asking) exits.push(await cluster.ended(running))
      for (const [i, name] of names.entries()) {
        const pair = exits.slice(2 * i, 2 * i + 2)
        assert.sameMembers(pair.map(failureOf), [undefined, "NameTaken"], name)
      }
      await cluster.until("each runs once", () => {
        const copies = cluster.running().map((copy) => copy.split(" on ")[0])
        return cluster.isAgreed() && copies.length === new Set(copies).size
      })
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3])(
    "[H15] start a process once if the node that coordinates its name changes meanwhile (seed %i)",
    async (seed) => {
      const stage = new Stage()
      const app = thingsOf(stage, {
        redistribution: "passive",
        placement: Placement.rendezvous,
        init: () => stage.pass("the door")
      })
      const cluster = new EngineCluster<Things>(app, { seed })
      await cluster.form("a", "b")
      const names = Array.from({ length: 24 }, (_, i) => `n${i}`)
      const register = (id: string) =>
        names.map((name) => cluster.begin(id, (things) => things.register(name, Thing, { start: 0 })))
      cluster.start("c", "d")
      const first = register("a")
      await cluster.until(
        "b has heard of both",
        () => cluster.candidates("b").length === 4 && cluster.syncedOn("b").length === 4
      )
      const second = register("b")
      await cluster.pass(500)
      // completes all started processes in the same moment
      Effect.runSync(stage.open("the door"))
      for (const [i, name] of names.entries()) {
        const pair = [await cluster.ended(first[i]!), await cluster.ended(second[i]!)]
        assert.strictEqual(pair.filter(Exit.isSuccess).length, 1, name)
        assert.strictEqual(stage.count(`init ${name}`), 1)
      }
    },
    TIMEOUT_MS
  )
})

describe("[H26] a process that ends permanently", () => {
  type Ending = readonly [
    what: string,
    restart: "transient" | "temporary",
    end: (cluster: EngineCluster<Things>) => Promise<unknown>
  ]
  const call = (cluster: EngineCluster<Things>, tag: "stop" | "crash") =>
    cluster.ask("a", (things) => {
      const thing = things.client(Thing, "one@a")
      return tag === "stop" ? thing.Pass({ door: "open", then: "stop" }) : Effect.asVoid(thing.Crash({ bytes: 1 }))
    })
  const endings: ReadonlyArray<Ending> = [
    ["because it stops itself", "transient", (cluster) => call(cluster, "stop")],
    ["because it is temporary and crashes", "temporary", (cluster) => call(cluster, "crash")],
    ["because it crashes too often", "transient", async (cluster) => {
      for (let i = 0; i < 4; i++) await call(cluster, "crash")
    }]
  ]
  const settle = async (restart: "transient" | "temporary") => {
    const stage = new Stage()
    await Effect.runPromise(stage.open("open"))
    // Only a process without snapshots is deleted by its restart limit.
    const cluster = clusterOf({}, stage, false)
    await cluster.form("a", "b", "c")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }, { restart }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
    return cluster
  }
  const isGone = (cluster: EngineCluster<Things>) => (): boolean =>
    cluster.running().length === 0 && cluster.names("b").length === 0

  it.each(endings)("[H26] isn't started again when its node dies (%s)", async (_, restart, end) => {
    const cluster = await settle(restart)
    await end(cluster)
    await cluster.until(
      "it has ended, as all know",
      () => ["a", "b", "c"].every((id) => cluster.names(id).length === 0)
    )
    cluster.world.crash("a")
    await cluster.until("a is dead", () => cluster.status("b", "a") === "dead" && cluster.status("c", "a") === "dead")
    await cluster.always("it stays ended", isGone(cluster), 5000)
  }, TIMEOUT_MS)

  it.each(endings)(
    "[H26] on one side of a partition also ends on the other side, unless it ended by a failure (%s)",
    async (what, restart, end) => {
      const cluster = await settle(restart)
      await cluster.part(["a"], ["b", "c"])
      await cluster.until("it runs on the other side", () => cluster.running("b", "c").length === 1)
      await end(cluster)
      await cluster.until("it has ended here", () => cluster.running("a").length === 0)
      await cluster.heal()
      const continues = (): boolean => cluster.running().length > 0
      const isRight = what.includes("crashes") ? continues : isGone(cluster)
      await cluster.until("all agree", () => isRight() && cluster.isAgreed())
      await cluster.always("it stays so", isRight, 5000)
    },
    TIMEOUT_MS
  )
})
