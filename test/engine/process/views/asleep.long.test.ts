// A process that is followed may sleep: followers keep what they have, and neither wake it nor start it again.
import { assert, describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../../support.ts"
import { clusterOf, follow, type GameCluster, Lazy, starts, turn } from "./games.ts"

const statusOf = (cluster: GameCluster, id: string): Promise<string> =>
  cluster.get(id, (games) => games.explain("lazy@a")).then(({ status }) => status)

const isAsleep = (cluster: GameCluster): boolean =>
  cluster.world.ready.every(({ id }) => cluster.names(id).length === 0)

describe("an idle process", { timeout: TIMEOUT_MS }, () => {
  it("becomes passive while it is followed, and its followers see the next change", async () => {
    const cluster = clusterOf({ database: true })
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("lazy@a", Lazy, {}))
    const before = starts.get("Lazy")!
    const followers = ["a", "b"].map((id) => follow(cluster, id, "lazy@a", { type: "Lazy" }))
    await cluster.pass(60_000)
    assert.strictEqual(await statusOf(cluster, "b"), "passive")
    // a later follower doesn't wake it either
    followers.push(follow(cluster, "b", "lazy@a", { type: "Lazy" }))
    await cluster.pass(60_000)
    assert.deepStrictEqual(followers.map(({ turns }) => turns), [[0], [0], [0]])
    assert.strictEqual(starts.get("Lazy"), before)
    await turn(cluster, "b", "lazy@a", 1, "Lazy")
    await cluster.until("all see it", () => followers.every(({ turns }) => turns.at(-1) === 1))
    assert.strictEqual(starts.get("Lazy"), before + 1)
    for (const { leave } of followers) leave()
    await cluster.until("it leaves memory", () => isAsleep(cluster))
  })

  it("that sleeps wakes once for its followers, and then stays passive", async () => {
    const cluster = clusterOf({ database: true })
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("lazy@a", Lazy, {}))
    await turn(cluster, "b", "lazy@a", 3, "Lazy")
    await cluster.until("only the store knows it", () => isAsleep(cluster))
    const before = starts.get("Lazy")!
    const follower = follow(cluster, "b", "lazy@a", { type: "Lazy" })
    await cluster.until("it is seen", () => follower.turns.length === 1)
    await cluster.pass(120_000)
    assert.strictEqual(await statusOf(cluster, "b"), "passive")
    assert.strictEqual(starts.get("Lazy"), before + 1)
    await turn(cluster, "b", "lazy@a", 4, "Lazy")
    await cluster.until("the change is seen", () => follower.turns.length === 2)
    assert.deepStrictEqual(follower.turns, [3, 4])
  })
})
