// A reply can wait for the name's record after its turn is stored. Each write of the row keeps its answer meanwhile.
import { assert, it } from "@effect/vitest"
import { NAME, openCarts } from "./carts.ts"

it("a failover doesn't repeat a call whose reply has waited while a join was stored", async () => {
  const carts = await openCarts({ backend: "gossip", isOneStore: false })
  const { Cart, cluster, stores } = carts
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  stores.change({ away: "silent" }, { node: holder, store: "names" })
  cluster.begin(holder, (all) => all.join("early", NAME))
  await cluster.pass(100)
  const call = cluster.begin(other, (all) => all.client(Cart, NAME).Mark())
  await cluster.pass(100)
  cluster.begin(holder, (all) => all.join("late", NAME))
  await cluster.pass(100)
  assert.isUndefined(call.exit)
  cluster.world.crash(holder)
  assert.strictEqual((await cluster.ended(call))._tag, "Success")
  assert.strictEqual(await carts.call(other, "Show"), "first! [1]")
})
