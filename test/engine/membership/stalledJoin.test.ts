// A node that stalls while it starts has had no chance to hear from its seeds.
import { assert, it } from "@effect/vitest"
import { openCarts } from "../durable/lives/carts.ts"

it.each([1, 15, 30])("a stall %i ms into a join doesn't make a node form a cluster of its own", async (afterMs) => {
  const { cluster, network } = await openCarts({ backend: "gossip", ids: ["b"] })
  network.change({ delay: { minMs: 20, maxMs: 20 } })
  cluster.start("a")
  await cluster.pass(afterMs)
  cluster.world.hold("a", true)
  await cluster.pass(500)
  cluster.world.hold("a", false)
  await cluster.until("it is synced", () => cluster.syncedOn("a").includes("a"))
  assert.include(cluster.candidates("a"), "b")
})
