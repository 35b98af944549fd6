// A large state is fetched from a distant replica.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Handoff, Supervisor } from "@sworm/sworm"
import { TIMEOUT_MS } from "../../support.ts"
import { filled, NAME, sum } from "./largeSnapshotsFixtures.ts"

describe("[H23] a large state that is stored with each call", { timeout: TIMEOUT_MS }, () => {
  it("is fetched by the process's next node, even one that is far from the replica", async () => {
    const cluster = await filled(20_000, ["b", "c"], { weather: { delay: { minMs: 150, maxMs: 151 } } })
    const before = await sum(cluster, "a")
    const explained = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Books", NAME))
    const [replica] = cluster.look("a", Effect.map(explained, ({ keptBy }) => keptBy), [])
    // cordons the replica, which would otherwise continue from its own copy
    await cluster.get("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon(replica)))
    await cluster.pass(1000)
    cluster.world.crash("a")
    await cluster.until("the third goes on", () => cluster.running().length === 1)
    assert.notInclude(cluster.running(), `${NAME} on ${replica}`)
    assert.strictEqual(await sum(cluster, replica!), before)
  })
})
