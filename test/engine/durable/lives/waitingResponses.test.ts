// A reply can wait for the name's record or end after its turn is stored. Each write of the row keeps its answer meanwhile.
import { assert, it } from "@effect/vitest"
import { backends, NAME, openCarts } from "./carts.ts"

it("a failover doesn't rerun a call whose response was waiting for a group membership to be stored", async () => {
  const carts = await openCarts({ backend: "gossip" })
  const { Cart, cluster, stores } = carts
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  stores.change({ away: "silent" }, { node: holder, store: "names" })
  stores.change({ delay: { minMs: 20, maxMs: 20 } }, { node: holder, store: "snapshots" })
  const call = cluster.begin(other, (all) => all.client(Cart, NAME).Mark())
  await carts.arrival(({ method }) => method === "commit")
  // The record is written separately, because the commit of the turn is still under way.
  cluster.begin(holder, (all) => all.join("early", NAME))
  await cluster.pass(100)
  cluster.begin(holder, (all) => all.join("late", NAME))
  await cluster.pass(100)
  assert.isUndefined(call.exit)
  cluster.world.crash(holder)
  assert.strictEqual((await cluster.ended(call))._tag, "Success")
  assert.strictEqual(await carts.call(other, "Show"), "first! [1]")
})

it.each(backends)("a failover doesn't rerun a call whose reply waited for a failed deletion: %s", async (backend) => {
  const carts = await openCarts({ backend })
  const { Cart, cluster } = carts
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  const rowWritten = () => carts.arrival(({ method }) => method === "commit")
  const call = cluster.begin(other, (all) => all.client(Cart, NAME).Mark())
  await rowWritten()
  // only the end includes the record. After its failure the image is stored again
  carts.failCommits(holder, ({ record }) => record !== undefined)
  // a stop during the turn's commit is not in the row, so the next copy goes on
  await carts.inRun(holder, "stop")
  await rowWritten()
  assert.isUndefined(call.exit)
  cluster.world.crash(holder)
  assert.strictEqual((await cluster.ended(call))._tag, "Success")
  assert.strictEqual(await carts.call(other, "Show"), "first! [1]")
})
