// A change that is late doesn't reach the name's next life.
import { assert, describe, it } from "@effect/vitest"
import { backends, NAME, openCarts } from "./carts.ts"

describe.each(backends)("the next registration of a name, on %s,", (backend) => {
  it("doesn't inherit an old alias from a coordinating node that was suspended", async () => {
    const { Cart, cluster, on, register, sides, stores, unregister } = await openCarts({ backend })
    await register("a", "ada")
    const [holder, other] = sides()
    const aliases = [..."defghijk"]
    stores.change({ delay: { minMs: 200, maxMs: 200 } }, { node: other })
    const given = aliases.map((alias) => cluster.begin(holder, (carts) => carts.alias(alias, NAME)))
    await cluster.pass(100)
    cluster.world.hold(other, true)
    stores.heal()
    for (const one of given) assert.strictEqual((await cluster.ended(one))._tag, "Success")
    assert.deepStrictEqual([await unregister(holder), await register(holder, "bob")], ["ok", "ok"])
    cluster.world.hold(other, false)
    await cluster.pass(15_000)
    for (const alias of aliases) {
      assert.strictEqual(await on(holder, (carts) => carts.client(Cart, alias).Show()), "NotRegistered")
    }
  })
})
