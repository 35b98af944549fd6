// A lease doesn't end a life while its renewals can't succeed.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { backends, NAME, openCarts } from "./carts.ts"

describe.each(backends)("the lease of a life, on %s,", (backend) => {
  it("counts the renewals that wait for a move that fails", async () => {
    const { call, cluster, register, sides } = await openCarts({ backend })
    await register("a", "ada", 2000)
    const [holder, other] = sides()
    cluster.begin(holder, (carts) => Effect.forever(Effect.delay(Effect.ignore(carts.renew(NAME)), 1000)))
    cluster.world.hold(other, true)
    assert.strictEqual((await cluster.ended(cluster.moving(NAME, other, holder)))._tag, "Failure")
    await cluster.pass(3000)
    assert.strictEqual(await call(holder, "Show"), "ada []")
  })

  it("starts over if it runs out during a short outage of the store", async () => {
    const { call, cluster, loseStore, register, stores } = await openCarts({ backend, ids: ["a"] })
    await register("a", "ada", 3000)
    loseStore("a")
    await cluster.pass(4000)
    stores.heal()
    await cluster.pass(1000)
    assert.strictEqual(await call("a", "Show"), "ada []")
    await cluster.pass(4000)
    assert.strictEqual(await call("a", "Show"), "NotRegistered")
  })
})
