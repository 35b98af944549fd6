// Redistribution: when it starts, how fast it is, which processes it moves, and pauses.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Handoff, Membership, Placement } from "@sworm/sworm"
import { failureOf, type NodeSettings, Town } from "../testCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

const townOf = (settings: NodeSettings = {}, options: ThingsOptions = {}): Town<Things> =>
  new Town(thingsOf(new Stage(), options), { settings })

const register = async (town: Town<Things>, asked: string, names: ReadonlyArray<string>): Promise<void> => {
  for (const name of names) await town.get(asked, (things) => things.register(name, Thing, { start: 1 }))
}

const numbered = (count: number, node: string): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `thing-${i}@${node}`)

const handoff = (town: Town<Things>, asked: string, what: "cordon" | "pause" | "resume", node?: string) =>
  town.get(asked, () => Effect.flatMap(Handoff.Handoff, (service) => service[what](node)))

describe("[D17] movesPerSecond", () => {
  it("limits the moves that a node starts per second, and all processes move in the end", async () => {
    const town = townOf({ movesPerSecond: 10 })
    await town.form("a")
    await register(town, "a", numbered(40, "b"))
    await town.form("b")
    const since = town.nowMs
    const seconds = (): number => (town.nowMs - since) / 1000
    await town.until("all are there", () => {
      assert.isAtMost(town.running("b").length, 10 * seconds() + 10)
      return town.running("b").length === 40
    })
    assert.isAtLeast(seconds(), 2.5)
    assert.isAtMost(seconds(), 6)
  }, TIMEOUT_MS)

  it("cancels the remaining moves when a change makes them unnecessary", async () => {
    const town = townOf({ movesPerSecond: 1 })
    await town.form("a")
    await register(town, "a", numbered(20, "b"))
    await town.form("b")
    await town.until("some are there", () => town.running("b").length >= 2)
    await handoff(town, "b", "cordon")
    await town.until("a knows it", () => town.candidates("a").join() === "a")
    await town.pass(1000)
    const there = town.running("b").length
    await town.always("no more go", () => town.running("b").length === there, 10_000)
  }, TIMEOUT_MS)

  it("starts again after a change, no faster than before", async () => {
    const town = townOf({ movesPerSecond: 1 })
    await town.form("a")
    await register(town, "a", numbered(20, "b"))
    await town.form("b")
    await town.until("some are there", () => town.running("b").length >= 2)
    town.start("c")
    await town.pass(3000)
    assert.isAtMost(town.running("b").length, 8)
    await town.until("all are there", () => town.running("b").length === 20)
  }, TIMEOUT_MS)

  it("doesn't delay a drain or a leave", async () => {
    const town = townOf({ movesPerSecond: 1 })
    await town.form("a", "b")
    await register(town, "a", numbered(30, "b"))
    const since = town.nowMs
    await town.leave("b")
    assert.isBelow(town.nowMs - since, 3000)
    assert.strictEqual(town.running("a").length, 30)
  }, TIMEOUT_MS)

  it("doesn't delay the stop of processes without a quorum, and neither does redistributeAfter", async () => {
    const town = townOf({ movesPerSecond: 0.01, redistributeAfter: "20 seconds" }, {
      placement: Placement.quorum(2, steer)
    })
    await town.form("a", "b", "c")
    await register(town, "a", numbered(5, "d"))
    await town.form("d")
    await town.until("one has gone", () => town.running("d").length === 1)
    assert.strictEqual(town.running("a").length, 4)
    await town.part(["a"], ["b", "c", "d"])
    await town.until("nothing runs there", () => town.running("a").length === 0, 5000)
  }, TIMEOUT_MS)
})

it(
  "[R6] a leaving node moves each process once, and no more wait at a time than intended",
  async () => {
    const stage = new Stage()
    const arrives = ({ handoff }: { readonly handoff: number | undefined }) =>
      handoff === undefined ? Effect.void : stage.pass("init")
    const town = new Town(thingsOf(stage, { init: arrives }))
    await town.form("a", "b")
    await register(town, "b", numbered(150, "a"))
    const leaving = town.world.leave("a")!
    await town.until("some are on their way", () => stage.count("at init") > 0)
    // redistribution has begun by now, and the leave is not late yet
    await town.pass(1000)
    assert.strictEqual(stage.count("at init"), 64)
    Effect.runSync(stage.open("init"))
    await town.until("it has left", () => leaving.exit !== undefined)
    assert.strictEqual(town.running("b").length, 150)
  },
  TIMEOUT_MS
)

it("minResidence: a process that has just arrived moves on only after that time", async () => {
  const town = townOf({ minResidence: "8 seconds" })
  await town.form("a")
  await register(town, "a", ["old@b"])
  await town.pass(7000)
  await register(town, "a", ["new@b"])
  const since = town.nowMs
  await town.form("b")
  await town.until("the old one has gone", () => town.running("b").join() === "old@b on b")
  assert.isBelow(town.nowMs - since, 7000)
  await town.until("the new one has gone", () => town.running("b").length === 2)
  assert.isAtLeast(town.nowMs - since, 7500)
  // a leaving node ignores `minResidence`
  await town.leave("b")
  assert.strictEqual(town.running("a").length, 2)
}, TIMEOUT_MS)

it("a process that is starting when a node joins moves there as soon as it has started", async () => {
  const stage = new Stage()
  const town = new Town(thingsOf(stage, { init: () => stage.pass("init") }))
  await town.form("a")
  const registered = town.begin("a", (things) => things.register("thing@b", Thing, { start: 1 }))
  await town.until("it starts", () => stage.count("at init") === 1)
  await town.form("b")
  // all that follows upon the change of members is over
  await town.pass(2000)
  Effect.runSync(stage.open("init"))
  assert.isTrue(Exit.isSuccess(await town.ended(registered)))
  await town.until("it is there", () => town.running().join() === "thing@b on b")
}, TIMEOUT_MS)

it("redistributeAfter: a node that joins and leaves within that time gets no processes", async () => {
  const town = townOf({ redistributeAfter: "5 seconds" })
  await town.form("a")
  await register(town, "a", numbered(5, "b"))
  await town.form("b")
  await town.always("all stay for now", () => town.running("a").length === 5, 3000)
  town.world.crash("b")
  await town.until("it is gone", () => town.status("a", "b") === "dead")
  await town.always("none was moved", () => town.running("a").length === 5, 10_000)
  const since = town.nowMs
  await town.form("b")
  await town.until("all have gone there", () => town.running("b").length === 5)
  assert.isAtLeast(town.nowMs - since, 4900)
}, TIMEOUT_MS)

it("nothing moves between pause and resume, on this node or another", async () => {
  for (const [asked, node] of [["a", undefined], ["c", "a"]] as const) {
    const town = townOf()
    await town.form("a", "c")
    await register(town, "a", [...numbered(5, "b"), "other@c"])
    await handoff(town, asked, "pause", node)
    await town.form("b")
    await town.always("all stay", () => town.running("a").length === 5, 3000)
    // the limits apply only to moves of redistribution
    const moved = await town.ended(town.moving("thing-0@b", "b", "c"))
    assert.isTrue(Exit.isSuccess(moved))
    await handoff(town, asked, "resume", node)
    await town.until("all have gone there", () => town.running("b").length === 5)
  }
}, TIMEOUT_MS)

describe("a node that hosts nothing of a sworm", () => {
  /** Forms "a" and "b" with 20 processes, and counts how often placement is asked from then on. */
  const counting = async (placement: Placement.Placement) => {
    let picks = 0
    const counted = Placement.make("counted", (name, candidates) => (picks++, placement.pick(name, candidates)))
    const app = thingsOf(new Stage(), { placement: counted })
    const town = new Town<Things>((id) => id === "web" ? { ...app, layer: app.service.layerClient } : app)
    await town.form("a", "b")
    await register(town, "a", numbered(20, "c"))
    await town.pass(1000)
    picks = 0
    return { town, picks: () => picks }
  }

  const joinWeb = async (town: Town<Things>): Promise<void> => {
    town.start("web")
    await town.until("a knows it", () => town.syncedOn("a").includes("web"))
    await town.pass(1000)
  }

  it("joins and leaves without a look at any process; a host that joins gets its share", async () => {
    const { picks, town } = await counting(steer)
    await joinWeb(town)
    await town.leave("web")
    await town.pass(1000)
    assert.strictEqual(picks(), 0)
    town.start("c")
    await town.until("all are there", () => town.running("c").length === 20)
  }, TIMEOUT_MS)

  it("doesn't keep `resume` from asking the placement again", async () => {
    let home = "a"
    const { town } = await counting(Placement.make("table", (_, all) => all.find(({ id }) => id === home)))
    await joinWeb(town)
    home = "b"
    await handoff(town, "a", "resume")
    await town.until("all are there", () => town.running("b").length === 20)
  }, TIMEOUT_MS)
})

describe("changed labels", () => {
  const setLabels = (town: Town<Things>, asked: string, labels: Readonly<Record<string, string>>) =>
    town.ask(asked, () => Effect.flatMap(Membership.Membership, (membership) => membership.setLabels(labels)))

  it("reach every node, and processes move to where they belong then", async () => {
    const town = townOf({ labels: { role: "worker", zone: "x" } }, { placement: Placement.labels({ role: "worker" }) })
    await town.form("a", "b", "c")
    await register(town, "a", numbered(30, "any"))
    assert.isNotEmpty(town.running("c"))
    assert.isTrue(Exit.isSuccess(await setLabels(town, "c", { role: "idle" })))
    await town.until(
      "all know",
      () =>
        ["a", "b", "c"].every((id) =>
          town.members(id).some((member) => member.id === "c" && JSON.stringify(member.labels) === `{"role":"idle"}`)
        )
    )
    await town.until("it has none", () => town.running("a", "b").length === 30 && town.running("c").length === 0)
    assert.isTrue(Exit.isSuccess(await setLabels(town, "c", { role: "worker" })))
    await town.until("it has its share", () => town.running("c").length > 0 && town.running().length === 30)
  }, TIMEOUT_MS)

  it("move only a share of the processes if only a weight has changed", async () => {
    const town = townOf({}, { placement: Placement.weighted() })
    await town.form("a", "b")
    await register(town, "a", numbered(30, "any"))
    await setLabels(town, "b", { weight: "0" })
    await town.until("it has none", () => town.running("a").length === 30)
  }, TIMEOUT_MS)

  it("are refused if they aren't strings, are too many or too long", async () => {
    const town = townOf()
    await town.form("a")
    const many = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`label-${i}`, "x"]))
    for (const labels of [{ weight: 1 } as never, many, { long: "x".repeat(5000) }]) {
      assert.strictEqual(failureOf(await setLabels(town, "a", labels)), "InvalidInput")
    }
    assert.deepStrictEqual(town.members("a")[0]!.labels, {})
  }, TIMEOUT_MS)
})
