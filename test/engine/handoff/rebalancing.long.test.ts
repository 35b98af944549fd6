// Nightly only.
// Redistribution: when it starts, how fast it is, which processes it moves, and pauses.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Handoff, Membership, Placement } from "@sworm/sworm"
import { EngineCluster, failureOf, type NodeSettings } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

const clusterOf = (settings: NodeSettings = {}, options: ThingsOptions = {}): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), options), { settings })

const register = async (cluster: EngineCluster<Things>, asked: string, names: ReadonlyArray<string>): Promise<void> => {
  for (const name of names) await cluster.get(asked, (things) => things.register(name, Thing, { start: 1 }))
}

const numbered = (count: number, node: string): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `thing-${i}@${node}`)

const handoff = (cluster: EngineCluster<Things>, asked: string, what: "cordon" | "pause" | "resume", node?: string) =>
  cluster.get(asked, () => Effect.flatMap(Handoff.Handoff, (service) => service[what](node)))

describe("[D17] movesPerSecond", () => {
  it("limits the moves that a node starts per second, and all processes move in the end", async () => {
    const cluster = clusterOf({ movesPerSecond: 10 })
    await cluster.form("a")
    await register(cluster, "a", numbered(40, "b"))
    await cluster.form("b")
    const since = cluster.nowMs
    const seconds = (): number => (cluster.nowMs - since) / 1000
    await cluster.until("all are there", () => {
      assert.isAtMost(cluster.running("b").length, 10 * seconds() + 10)
      return cluster.running("b").length === 40
    })
    assert.isAtLeast(seconds(), 2.5)
    assert.isAtMost(seconds(), 6)
  }, TIMEOUT_MS)

  it("cancels the remaining moves when a change makes them unnecessary", async () => {
    const cluster = clusterOf({ movesPerSecond: 1 })
    await cluster.form("a")
    await register(cluster, "a", numbered(20, "b"))
    await cluster.form("b")
    await cluster.until("some are there", () => cluster.running("b").length >= 2)
    await handoff(cluster, "b", "cordon")
    await cluster.until("a knows it", () => cluster.candidates("a").join() === "a")
    await cluster.pass(1000)
    const there = cluster.running("b").length
    await cluster.always("no more go", () => cluster.running("b").length === there, 10_000)
  }, TIMEOUT_MS)

  it("still applies when a change restarts the rebalancing", async () => {
    const cluster = clusterOf({ movesPerSecond: 1 })
    await cluster.form("a")
    await register(cluster, "a", numbered(20, "b"))
    await cluster.form("b")
    await cluster.until("some are there", () => cluster.running("b").length >= 2)
    cluster.start("c")
    await cluster.pass(3000)
    assert.isAtMost(cluster.running("b").length, 8)
    await cluster.until("all are there", () => cluster.running("b").length === 20)
  }, TIMEOUT_MS)

  it("doesn't delay a drain or a leave", async () => {
    const cluster = clusterOf({ movesPerSecond: 1 })
    await cluster.form("a", "b")
    await register(cluster, "a", numbered(30, "b"))
    const since = cluster.nowMs
    await cluster.leave("b")
    assert.isBelow(cluster.nowMs - since, 3000)
    assert.strictEqual(cluster.running("a").length, 30)
  }, TIMEOUT_MS)

  it("doesn't delay the stop of processes without a quorum, and neither does redistributeAfter", async () => {
    const cluster = clusterOf({ movesPerSecond: 0.01, redistributeAfter: "20 seconds" }, {
      placement: Placement.quorum(2, steer)
    })
    await cluster.form("a", "b", "c")
    await register(cluster, "a", numbered(5, "d"))
    await cluster.form("d")
    await cluster.until("one has gone", () => cluster.running("d").length === 1)
    assert.strictEqual(cluster.running("a").length, 4)
    await cluster.part(["a"], ["b", "c", "d"])
    await cluster.until("nothing runs there", () => cluster.running("a").length === 0, 5000)
  }, TIMEOUT_MS)
})

it(
  "[R6] a leaving node moves each process once with its state, and pauses only a limited number at a time",
  async () => {
    const stage = new Stage()
    const arrives = ({ handoff }: { readonly handoff: number | undefined }) =>
      handoff === undefined ? Effect.void : stage.pass("init")
    const cluster = new EngineCluster(thingsOf(stage, { init: arrives }))
    await cluster.form("a", "b")
    await register(cluster, "b", numbered(150, "a"))
    const leaving = cluster.world.leave("a")!
    await cluster.until("some are on their way", () => stage.count("at init") > 0)
    // redistribution has begun by now, and the leave is not late yet
    await cluster.pass(1000)
    assert.strictEqual(stage.count("at init"), 64)
    Effect.runSync(stage.open("init"))
    await cluster.until("it has left", () => leaving.exit !== undefined)
    assert.strictEqual(cluster.running("b").length, 150)
    assert.deepStrictEqual([stage.count("at init"), stage.count("stop Moved")], [150, 150])
  },
  TIMEOUT_MS
)

it("minResidence: a process that has just arrived moves again only after that time", async () => {
  const cluster = clusterOf({ minResidence: "8 seconds" })
  await cluster.form("a")
  await register(cluster, "a", ["old@b"])
  await cluster.pass(7000)
  await register(cluster, "a", ["new@b"])
  const since = cluster.nowMs
  await cluster.form("b")
  await cluster.until("the old one has gone", () => cluster.running("b").join() === "old@b on b")
  assert.isBelow(cluster.nowMs - since, 7000)
  await cluster.until("the new one has gone", () => cluster.running("b").length === 2)
  assert.isAtLeast(cluster.nowMs - since, 7500)
  // a leaving node ignores `minResidence`
  await cluster.leave("b")
  assert.strictEqual(cluster.running("a").length, 2)
}, TIMEOUT_MS)

it("a process that is starting when a node joins moves there as soon as it has started", async () => {
  const stage = new Stage()
  const cluster = new EngineCluster(thingsOf(stage, { init: () => stage.pass("init") }))
  await cluster.form("a")
  const registered = cluster.begin("a", (things) => things.register("thing@b", Thing, { start: 1 }))
  await cluster.until("it starts", () => stage.count("at init") === 1)
  await cluster.form("b")
  // all that follows upon the change of members is over
  await cluster.pass(2000)
  Effect.runSync(stage.open("init"))
  assert.isTrue(Exit.isSuccess(await cluster.ended(registered)))
  await cluster.until("it is there", () => cluster.running().join() === "thing@b on b")
}, TIMEOUT_MS)

it("redistributeAfter: a node that joins and leaves within that time gets no processes", async () => {
  const cluster = clusterOf({ redistributeAfter: "5 seconds" })
  await cluster.form("a")
  await register(cluster, "a", numbered(5, "b"))
  await cluster.form("b")
  await cluster.always("all stay for now", () => cluster.running("a").length === 5, 3000)
  cluster.world.crash("b")
  await cluster.until("it is gone", () => cluster.status("a", "b") === "dead")
  await cluster.always("none was moved", () => cluster.running("a").length === 5, 10_000)
  const since = cluster.nowMs
  await cluster.form("b")
  await cluster.until("all have gone there", () => cluster.running("b").length === 5)
  assert.isAtLeast(cluster.nowMs - since, 4900)
}, TIMEOUT_MS)

it("no process is rebalanced between `pause` and `resume`, on this node or another", async () => {
  for (const [asked, node] of [["a", undefined], ["c", "a"]] as const) {
    const cluster = clusterOf()
    await cluster.form("a", "c")
    await register(cluster, "a", [...numbered(5, "b"), "other@c"])
    await handoff(cluster, asked, "pause", node)
    await cluster.form("b")
    await cluster.always("all stay", () => cluster.running("a").length === 5, 3000)
    // the limits apply only to moves of redistribution
    const moved = await cluster.ended(cluster.moving("thing-0@b", "b", "c"))
    assert.isTrue(Exit.isSuccess(moved))
    await handoff(cluster, asked, "resume", node)
    await cluster.until("all have gone there", () => cluster.running("b").length === 5)
  }
}, TIMEOUT_MS)

describe("a node that hosts nothing of a sworm", () => {
  /** Forms "a" and "b" with 20 processes, and counts how often placement is asked from then on. */
  const counting = async (placement: Placement.Placement) => {
    let picks = 0
    const counted = Placement.make("counted", (name, candidates) => (picks++, placement.pick(name, candidates)))
    const app = thingsOf(new Stage(), { placement: counted })
    const cluster = new EngineCluster<Things>((id) => id === "web" ? { ...app, layer: app.service.layerClient } : app)
    await cluster.form("a", "b")
    await register(cluster, "a", numbered(20, "c"))
    await cluster.pass(1000)
    picks = 0
    return { cluster, picks: () => picks }
  }

  const joinWeb = async (cluster: EngineCluster<Things>): Promise<void> => {
    cluster.start("web")
    await cluster.until("a knows it", () => cluster.syncedOn("a").includes("web"))
    await cluster.pass(1000)
  }

  it(
    "joins and leaves without starting a rebalancing, whereas a joining host gets its share of the processes",
    async () => {
      const { picks, cluster } = await counting(steer)
      await joinWeb(cluster)
      await cluster.leave("web")
      await cluster.pass(1000)
      assert.strictEqual(picks(), 0)
      cluster.start("c")
      await cluster.until("all are there", () => cluster.running("c").length === 20)
    },
    TIMEOUT_MS
  )

  it("doesn't keep `resume` from rebalancing", async () => {
    let home = "a"
    const { cluster } = await counting(Placement.make("table", (_, all) => all.find(({ id }) => id === home)))
    await joinWeb(cluster)
    home = "b"
    await handoff(cluster, "a", "resume")
    await cluster.until("all are there", () => cluster.running("b").length === 20)
  }, TIMEOUT_MS)
})

describe("changed labels of a node", () => {
  const setLabels = (cluster: EngineCluster<Things>, asked: string, labels: Readonly<Record<string, string>>) =>
    cluster.ask(asked, () => Effect.flatMap(Membership.Membership, (membership) => membership.setLabels(labels)))

  it("reach every node, and processes move to where they belong then", async () => {
    const cluster = clusterOf({ labels: { role: "worker", zone: "x" } }, {
      placement: Placement.labels({ role: "worker" })
    })
    await cluster.form("a", "b", "c")
    await register(cluster, "a", numbered(30, "any"))
    assert.isNotEmpty(cluster.running("c"))
    assert.isTrue(Exit.isSuccess(await setLabels(cluster, "c", { role: "idle" })))
    await cluster.until(
      "all know",
      () =>
        ["a", "b", "c"].every((id) =>
          cluster.members(id).some((member) => member.id === "c" && JSON.stringify(member.labels) === `{"role":"idle"}`)
        )
    )
    await cluster.until(
      "it has none",
      () => cluster.running("a", "b").length === 30 && cluster.running("c").length === 0
    )
    assert.isTrue(Exit.isSuccess(await setLabels(cluster, "c", { role: "worker" })))
    await cluster.until("it has its share", () => cluster.running("c").length > 0 && cluster.running().length === 30)
  }, TIMEOUT_MS)

  it("move only a share of the processes, all to the node itself, if they raise its weight", async () => {
    const cluster = clusterOf({}, { placement: Placement.weighted() })
    await cluster.form("a", "b", "c")
    await register(cluster, "a", numbered(60, "any"))
    const before = cluster.running()
    await setLabels(cluster, "b", { weight: "2" })
    await cluster.pass(30_000)
    const arrivals = cluster.running().filter((line) => !before.includes(line))
    assert.deepStrictEqual(arrivals.filter((line) => !line.endsWith("on b")), [])
    // The share of "b" grows from a third to a half, which is about 10 processes.
    assert.closeTo(arrivals.length, 10, 7)
  }, TIMEOUT_MS)

  it("move all processes off the node if they set its weight to 0 for `Placement.weighted`", async () => {
    const cluster = clusterOf({}, { placement: Placement.weighted() })
    await cluster.form("a", "b")
    await register(cluster, "a", numbered(30, "any"))
    await setLabels(cluster, "b", { weight: "0" })
    await cluster.until("it has none", () => cluster.running("a").length === 30)
  }, TIMEOUT_MS)

  it("are rejected if they aren't strings, are too many or too long", async () => {
    const cluster = clusterOf()
    await cluster.form("a")
    const many = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`label-${i}`, "x"]))
    for (const labels of [{ weight: 1 } as never, many, { long: "x".repeat(5000) }]) {
      assert.strictEqual(failureOf(await setLabels(cluster, "a", labels)), "InvalidInput")
    }
    assert.deepStrictEqual(cluster.members("a")[0]!.labels, {})
  }, TIMEOUT_MS)
})
