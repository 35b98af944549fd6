// On a strict backend, a node that reaches no other node keeps its processes running.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { Handoff, Membership } from "@sworm/sworm"
import { SKIP_REPLICA_MS } from "../../../../src/replicas/replication.ts"
import { REPLICA_TIMEOUT_MS } from "../../../../src/replicas/snapshotSender.ts"
import { add, clusterOf, get, keptBy, Often, register, Stored } from "../../ledgers.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const NAME = "one@b"

describe.each([2, 9])("a node that reaches the database but no other node (in a cluster of %i)", {
  timeout: TIMEOUT_MS
}, (size) => {
  const isolate = async () => {
    const ids = [..."abcdefghi"].slice(0, size)
    const cluster = await clusterOf(ids, { database: true, strict: () => ({}) }, {
      placement: steer,
      durable: true
    })
    await cluster.get("b", register(Stored, NAME))
    await cluster.get("b", add(Stored, NAME, "before"))
    await cluster.pass(1000)
    cluster.world.network.partition(["b"], ids.filter((id) => id !== "b"))
    const afterKill = async () => {
      cluster.world.crash("b")
      await cluster.until("it runs again", () => cluster.running("a").length === 1)
      await cluster.pass(5000)
      return await cluster.get("a", get(Stored, NAME))
    }
    return { afterKill, cluster }
  }

  it.each([false, true])(
    "acknowledges a call during its shutdown only once the call's change is stored (outage: %s)",
    async (isOutage) => {
      const { afterKill, cluster } = await isolate()
      if (isOutage) cluster.world.stores.change({ away: "refusing" }, { node: "b", store: "snapshots" })
      const call = cluster.begin("b", (ledgers) => Effect.isSuccess(add(Stored, NAME, "during")(ledgers)))
      await cluster.pass(100)
      cluster.world.leave("b")
      const exit = await cluster.ended(call)
      assert.strictEqual(exit._tag === "Success" && exit.value, !isOutage)
      assert.deepStrictEqual(await afterKill(), isOutage ? ["before"] : ["before", "during"])
    }
  )
})

describe("idle processes in memory on an isolated node", { timeout: TIMEOUT_MS }, () => {
  it.each([[3, 3], [9, 3], [9, 30]])(
    "get replicas again when the node reconnects (%i nodes, %i names)",
    async (size, count) => {
      const ids = [..."abcdefghi"].slice(0, size)
      const names = Array.from({ length: count }, (_, at) => `idle-${at}@b`)
      const cluster = await clusterOf(ids, { strict: () => ({}) }, { placement: steer })
      for (const name of names) await cluster.get("b", register(Often, name))
      cluster.world.network.partition(["b"], ids.filter((id) => id !== "b"))
      for (const name of names) await cluster.get("b", add(Often, name, "during"))
      // By then, each other node has timed out once.
      await cluster.pass(size * REPLICA_TIMEOUT_MS)
      await cluster.pass(3 * SKIP_REPLICA_MS)
      cluster.world.network.heal()
      await cluster.until("all have a replica", () => names.every((name) => keptBy(cluster, "b", name).length === 1))
    }
  )
})

describe("a process that stays on an isolated node until the moves have timed out", { timeout: TIMEOUT_MS }, () => {
  it.each([0, 500, 1000, 1500])("stores its last change when that node leaves (after %i ms)", async (delayMs) => {
    const ids = [..."abcdefghi"]
    const settings = { shutdownTimeout: 5000 }
    const cluster = await clusterOf(ids, { database: true, strict: () => ({}), settings }, {
      placement: steer,
      durable: true,
      beginHandoff: ({ state }) =>
        Effect.map(Ref.get(state), (ops) => ops.includes("stays") ? Handoff.ignore : Handoff.resume(ops))
    })
    for (const name of [NAME, "moving@b"]) await cluster.get("b", register(Stored, name))
    await cluster.pass(1000)
    cluster.world.network.partition(["b"], ids.filter((id) => id !== "b"))
    await cluster.get("b", add(Stored, NAME, "stays"))
    await cluster.pass(delayMs)
    const leaving = cluster.begin("b", () => Effect.flatMap(Membership.Membership, ({ leave }) => leave))
    await cluster.pass(settings.shutdownTimeout - 100)
    await cluster.get("b", add(Stored, NAME, "last"))
    await cluster.ended(leaving)
    cluster.world.crash("b")
    await cluster.until("both run again", () => cluster.running("a").length === 2)
    assert.deepStrictEqual(await cluster.get("a", get(Stored, NAME)), ["stays", "last"])
  })
})
