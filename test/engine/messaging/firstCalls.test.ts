/** The first call through `ensure` to a name that the caller's registry doesn't have. */
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

const TRIP_MS = 100
/** By then, the previous registrars aren't asked any more. */
const AFTER_JOIN_GRACE_MS = 5000

const form = async () => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }))
  await cluster.form("a", "b", "c")
  await cluster.pass(AFTER_JOIN_GRACE_MS)
  return cluster
}

describe("the first call through `ensure`", () => {
  it("takes one round trip for the registration, and one for the call", async () => {
    const cluster = await form()
    cluster.world.network.change({ delay: { minMs: TRIP_MS / 2, maxMs: TRIP_MS / 2 } })
    const name = cluster.nameAt("b", (n) => `one ${n}@b`)
    const sinceMs = cluster.nowMs
    const count = await cluster.get("a", (things) => things.ensure(Thing, name, { start: 1 }).Add({ by: 1 }))
    assert.deepStrictEqual([count, Math.round((cluster.nowMs - sinceMs) / TRIP_MS)], [2, 2])
  })

  it("reaches a process that has started on another node without the caller's knowledge", async () => {
    const cluster = await form()
    const name = cluster.nameAt("b", (n) => `one ${n}@c`)
    cluster.world.network.cut("c", "a")
    await cluster.get("c", (things) => things.register(name, Thing, { start: 10 }))
    cluster.world.network.heal()
    assert.isUndefined(cluster.whereis("a", name))
    const count = await cluster.get("a", (things) => things.ensure(Thing, name, { start: 1 }).Add({ by: 1 }))
    assert.deepStrictEqual([count, cluster.running().length], [11, 1])
  })
})
