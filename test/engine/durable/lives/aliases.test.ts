// A node that is behind still has the aliases of an ended life. They don't lead to the next one.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NAME, openCarts } from "./carts.ts"

describe.each(["a", "b", "c"])("the alias of a deleted process, looked up on node %s,", (id) => {
  it("reaches no process, even while the node that coordinates the alias has outdated data", async () => {
    const carts = await openCarts({ backend: "strict", hasRun: false })
    const { Cart, cluster } = carts
    await carts.register("a", "first")
    const [holder, behind] = carts.sides()
    const alias = cluster.nameAt(behind, (n) => `alias-${n}`)
    await carts.on(holder, (all) => all.alias(alias, NAME))
    await cluster.until("all know the alias", () => cluster.whereis(behind, alias) === holder)
    carts.loseStore(behind)
    assert.strictEqual(await carts.call(holder, "Close"), "ok")
    assert.strictEqual(await carts.register(holder, "second"), "ok")
    await cluster.pass(200)
    assert.strictEqual(cluster.whereis(behind, alias), holder)
    const call = cluster.begin(id, (all) => Effect.flip(all.client(Cart, alias).Show()))
    const lookup = cluster.begin(id, (all) => all.whereis(alias, "owner"))
    const join = cluster.begin(id, (all) => Effect.flip(all.join("group", alias)))
    const leave = cluster.begin(id, (all) => Effect.flip(all.leave("group", alias)))
    await cluster.pass(1000)
    await carts.heal()
    assert.nestedInclude(call.exit, { "value.reason": "NotRegistered" })
    assert.nestedInclude(lookup.exit, { "value.ref._tag": "None" })
    for (const { exit } of [join, leave]) assert.nestedInclude(exit, { "value._tag": "NotRegistered" })
  })
})
