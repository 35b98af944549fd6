/** Registrations whose response was lost may have succeeded, and later responses must not deny that. */
import { assert, describe, it } from "@effect/vitest"
import { variants } from "../../support/variants.ts"
import { EngineCluster, failureOf } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (seed: number) =>
  new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", snapshot: false }), { seed })

/** Starts three nodes. Frames from b to a, and from a to c, are lost. */
const deaf = async (seed: number) => {
  const cluster = clusterOf(seed)
  await cluster.form("a", "b", "c")
  const name = cluster.nameAt("b", (n) => `one ${n}@b`)
  await cluster.get("b", (things) => things.register(name, Thing, { start: 1 }))
  await cluster.until("all know it", () => ["a", "c"].every((id) => cluster.whereis(id, name) === "b"))
  cluster.world.network.cut("a", "c")
  cluster.world.network.cut("b", "a")
  return { name, cluster }
}

describe("[H12] a registration whose response is lost", () => {
  it.each(variants([1, 2, 3, 4]))(
    "[H12] isn't rejected because of a deleted registration that its caller still sees (seed %i)",
    async (seed) => {
      const { name, cluster } = await deaf(seed)
      await cluster.get("b", (things) => things.unregister(name))
      const asking = cluster.begin("a", (things) => things.register(name, Thing, { start: 2 }))
      await cluster.until("b has made it", () => cluster.running("b").length === 1)
      assert.strictEqual(failureOf(await cluster.ended(asking)), "Unavailable")
      cluster.world.network.heal()
      await cluster.until("it is known to all", () => cluster.isTogether() && cluster.isAgreed())
      assert.strictEqual(cluster.running().length, 1)
    },
    TIMEOUT_MS
  )

  it.each(variants([1, 2, 3, 4]))(
    "[H12] fails with NameTaken if the name was taken all along, even if the coordinating node dies (seed %i)",
    async (seed) => {
      const cluster = clusterOf(seed)
      await cluster.form("a", "b", "c")
      const name = cluster.nameAt("b", (n) => `one ${n}@c`)
      await cluster.get("c", (things) => things.register(name, Thing, { start: 1 }))
      await cluster.until("a knows it", () => cluster.whereis("a", name) === "c")
      cluster.world.network.cut("b", "a")
      const asking = cluster.begin("a", (things) => things.register(name, Thing, { start: 2 }))
      await cluster.pass(1)
      cluster.world.crash("b")
      assert.strictEqual(failureOf(await cluster.ended(asking)), "NameTaken")
    },
    TIMEOUT_MS
  )

  it.each(variants([1, 2, 3, 4]))(
    "[H12] returns the process that it has created if the coordinating node can be asked again (seed %i)",
    async (seed) => {
      const cluster = clusterOf(seed)
      await cluster.form("a", "b", "c")
      const name = cluster.nameAt("b", (n) => `one ${n}@c`)
      cluster.world.network.cut("b", "a")
      const asking = cluster.begin("a", (things) => things.register(name, Thing, { start: 2 }))
      await cluster.until("it is made", () => cluster.running("c").length === 1)
      cluster.world.network.heal()
      assert.isUndefined(failureOf(await cluster.ended(asking)))
      assert.strictEqual(cluster.whereis("a", name), "c")
    },
    TIMEOUT_MS
  )
})

/** Node a has asked b to end the first registration of a name; b has, and its answer is lost. */
const unanswered = async (seed: number) => {
  const cluster = clusterOf(seed)
  await cluster.form("a", "b", "c")
  const name = cluster.nameAt("b", (n) => `one ${n}@b`)
  await cluster.get("b", (things) => things.register(name, Thing, { start: 1 }))
  await cluster.until("all know it", () => ["a", "c"].every((id) => cluster.whereis(id, name) === "b"))
  cluster.world.network.change({ delay: { minMs: 50, maxMs: 50 } })
  const asking = cluster.begin("a", (things) => things.unregister(name))
  await cluster.until("b has ended it", () => cluster.running("b").length === 0)
  cluster.world.network.cut("b", "a")
  return { asking, name, cluster }
}

describe("[R2] an unregistration whose responses are lost", () => {
  it.each(variants([1, 2, 3, 4]))(
    "[R2] succeeds once its caller learns from other nodes that the registration has ended (seed %i)",
    async (seed) => {
      const { asking, name, cluster } = await unanswered(seed)
      await cluster.get("c", (things) => things.register(name, Thing, { start: 2 }))
      assert.isUndefined(failureOf(await cluster.ended(asking)))
      cluster.world.network.heal()
      await cluster.until("all agree", () => cluster.isTogether() && cluster.isAgreed())
      assert.strictEqual(cluster.running(cluster.whereis("c", name)!).length, 1)
    },
    TIMEOUT_MS
  )
})
