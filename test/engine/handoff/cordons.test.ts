// Cordoned nodes keep their processes, and get no new ones.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { Handoff, Placement } from "@sworm/sworm"
import { EngineCluster, failureOf, type NodeSettings } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

const clusterOf = (
  options: ThingsOptions = {},
  settings: (id: string) => NodeSettings = () => ({})
): EngineCluster<Things> => new EngineCluster(thingsOf(new Stage(), options), { settings })

const register = (cluster: EngineCluster<Things>, asked: string, name: string): Promise<string> =>
  cluster.get(asked, (things) => Effect.map(things.register(name, Thing, { start: 1 }), ({ node }) => node))

const isCordoned = (cluster: EngineCluster<Things>, id: string): ReadonlyArray<boolean> =>
  cluster.world.ready.map((node) => cluster.members(node.id).some((member) => member.id === id && member.cordoned))

const cordon = async (cluster: EngineCluster<Things>, asked: string, id?: string): Promise<void> => {
  await cluster.get(asked, () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon(id)))
  await cluster.until("all know that it is cordoned", () => isCordoned(cluster, id ?? asked).every((known) => known))
}

const uncordon = async (cluster: EngineCluster<Things>, asked: string, id?: string): Promise<void> => {
  await cluster.get(asked, () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.uncordon(id)))
  await cluster.until("all know that it is not", () => !isCordoned(cluster, id ?? asked).includes(true))
}

describe("a cordoned node", () => {
  it("keeps its processes and gets no new ones, and gets its share once it is uncordoned", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    assert.strictEqual(await register(cluster, "a", "one@b"), "b")
    await cordon(cluster, "a", "b")
    assert.strictEqual(await register(cluster, "b", "two@b"), "a")
    assert.strictEqual(await register(cluster, "c", "three@b"), "a")
    const now = ["one@b on b", "three@b on a", "two@b on a"].join()
    await cluster.always("each stays where it is", () => cluster.running().join() === now, 3000)
    for (const id of ["a", "b", "c"]) assert.deepStrictEqual(cluster.candidates(id), ["a", "c"])
    await uncordon(cluster, "c", "b")
    await cluster.until("its share is there", () => cluster.running().join() === "one@b on b,three@b on b,two@b on b")
    await cluster.together()
  }, TIMEOUT_MS)

  it("still registers and calls processes, and a process can be moved off it but not onto it", async () => {
    const cluster = clusterOf({ redistribution: "passive" })
    await cluster.form("a", "b")
    await register(cluster, "b", "one@b")
    await cordon(cluster, "b")
    assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, "one@b").Add({ by: 2 })), 3)
    assert.strictEqual(await register(cluster, "b", "two@a"), "a")
    assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving("one@b", "a", "a"))))
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one@b").Get()), 3)
    assert.strictEqual(failureOf(await cluster.ended(cluster.moving("one@b", "b", "b")) as never), "HandoffError")
    assert.deepStrictEqual(cluster.running(), ["one@b on a", "two@a on a"])
  }, TIMEOUT_MS)

  it("doesn't take over the processes of a lost node", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await register(cluster, "a", "one@c")
    await cordon(cluster, "c", "a")
    await cluster.until("b knows it", () => cluster.whereis("b", "one@c") === "c")
    cluster.world.crash("c")
    await cluster.until("it runs again", () => cluster.running("a", "b").length === 1)
    assert.deepStrictEqual(cluster.running("a", "b"), ["one@c on b"])
  }, TIMEOUT_MS)

  it("gets new processes if all nodes are cordoned", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cordon(cluster, "a", "b")
    await cordon(cluster, "a")
    assert.strictEqual(await register(cluster, "a", "one@b"), "b")
    await cluster.until("a knows it", () => cluster.whereis("a", "one@b") === "b")
    cluster.world.crash("b")
    await cluster.until("it runs again", () => cluster.running("a").join() === "one@b on a")
  }, TIMEOUT_MS)

  it("takes over the processes and states when the last uncordoned node leaves", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await register(cluster, "a", "one@a")
    await cluster.get("a", (things) => things.client(Thing, "one@a").Add({ by: 4 }))
    await cordon(cluster, "b")
    await cluster.leave("a")
    await cluster.until("it is there", () => cluster.running("b").join() === "one@a on b")
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one@a").Get()), 5)
  }, TIMEOUT_MS)

  it("starts processes that placement allows nowhere else", async () => {
    const cluster = clusterOf({ placement: Placement.pin((name) => name.split("@")[1]) })
    await cluster.form("a", "b")
    await cordon(cluster, "a", "b")
    assert.strictEqual(await register(cluster, "a", "one@b"), "b")
  }, TIMEOUT_MS)

  it("counts for its sworm's quorum", async () => {
    const cluster = clusterOf({ placement: Placement.quorum(3, steer) })
    await cluster.form("a", "b", "c")
    await cordon(cluster, "a", "b")
    await cordon(cluster, "a", "c")
    assert.strictEqual(await register(cluster, "b", "one@c"), "a")
  }, TIMEOUT_MS)

  it("gets no processes from a sticky placement, and moves none away because of its load", async () => {
    const cluster = clusterOf({ placement: Placement.leastLoaded, redistribution: "active" })
    await cluster.form("a")
    for (let i = 0; i < 6; i++) await register(cluster, "a", `thing-${i}`)
    await cordon(cluster, "a")
    cluster.start("b")
    await cluster.until(
      "b hosts it",
      () => cluster.candidates("a").join() === "b" && cluster.candidates("b").join() === "b"
    )
    await cluster.always("they stay", () => cluster.running("a").length === 6, 3000)
    for (let i = 6; i < 20; i++) assert.strictEqual(await register(cluster, "a", `thing-${i}`), "b")
  }, TIMEOUT_MS)

  it("is shown as cordoned by `explain`, and `plan` moves no process to it", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await register(cluster, "a", "one@a")
    await cordon(cluster, "b", "a")
    await cluster.until("b knows it", () => cluster.whereis("b", "one@a") === "a")
    for (const id of ["a", "b"]) {
      const told = await cluster.get(id, (things) => things.explain("one@a"))
      assert.include(told.why, "cordoned")
      assert.isUndefined(told.pendingMove)
    }
    const stays = Option.getOrThrow(await cluster.get("b", (things) => things.plan({})))
    assert.deepStrictEqual(stays.moves, [])
    const goes = Option.getOrThrow(await cluster.get("b", (things) => things.plan({ without: ["a"] })))
    assert.deepStrictEqual(goes.moves, [{ name: "one@a", from: "a", to: "b" }])
    const none = Option.getOrThrow(await cluster.get("b", (things) => things.plan({ without: ["a", "b"] })))
    assert.deepStrictEqual(none.homeless, ["one@a"])
    // placement wants it on b, but a process isn't moved to a cordoned node, even if all nodes are cordoned
    await cordon(cluster, "b")
    const placement = Placement.pin(() => "b")
    assert.deepStrictEqual(Option.getOrThrow(await cluster.get("b", (things) => things.plan({ placement }))).moves, [])
  }, TIMEOUT_MS)

  it("stays cordoned until it stops, even if it was wrongly declared dead", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cordon(cluster, "a", "b")
    await cluster.part(["b"], ["a", "c"])
    cluster.world.network.heal()
    await cluster.until(
      "they are one again",
      () => ["a", "b", "c"].every((id) => cluster.syncedOn(id).join() === "a,b,c")
    )
    assert.deepStrictEqual(isCordoned(cluster, "b"), [true, true, true])
    cluster.world.crash("b")
    cluster.start("b")
    await cluster.together()
    assert.deepStrictEqual(isCordoned(cluster, "b"), [false, false, false])
  }, TIMEOUT_MS)

  it("can't be cordoned if it is unreachable or unknown: that fails with Unavailable", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    cluster.world.network.cut("a", "b")
    for (const id of ["b", "nobody"]) {
      const exit = await cluster.ask("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon(id)))
      assert.strictEqual(failureOf(exit), "Unavailable")
    }
  }, TIMEOUT_MS)
})

it("a node that starts cordoned gets no processes until it is uncordoned, and then its share", async () => {
  const cluster = clusterOf({}, (id) => ({ cordoned: id === "c" }))
  await cluster.form("a", "b")
  for (let i = 0; i < 12; i++) await register(cluster, "a", `thing-${i}@c`)
  cluster.start("c")
  await cluster.until("it is synced", () => ["a", "b", "c"].every((id) => cluster.syncedOn(id).join() === "a,b,c"))
  assert.deepStrictEqual(isCordoned(cluster, "c"), [true, true, true])
  await cluster.always("it has nothing", () => cluster.running("c").length === 0, 3000)
  assert.strictEqual(await register(cluster, "c", "more@c"), "a")
  // now that it is warm, its own program uncordons it
  await uncordon(cluster, "c")
  await cluster.until("its share is there", () => cluster.running("c").length === 13)
}, TIMEOUT_MS)
