// A lease doesn't end a life while its renewals can't succeed.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { variants } from "../../../support/variants.ts"
import { backends, NAME, openCarts } from "./carts.ts"

describe.each(variants(backends))("the lease of a durable process, on %s,", (backend) => {
  it("is extended by renewals that were queued during a failed move", async () => {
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

it("a name's lease that began before its node lost the database session doesn't delete the name's next process", async () => {
  const { arrival, call, Cart, cluster, heal, loseStore, register, sides } = await openCarts({ backend: "strict" })
  await register("a", "ada", 3000)
  const [holder, other] = sides()
  await cluster.pass(5000)
  // the holder writes its claim when its session is over already
  const registered = cluster.begin(holder, (carts) => carts.register(NAME, Cart, { owner: "ada" }, { lease: 3000 }))
  await arrival(({ method }) => method === "commit")
  cluster.world.hold(holder, true)
  loseStore(holder)
  await cluster.pass(8000)
  cluster.world.hold(holder, false)
  await cluster.ended(registered)
  await cluster.pass(10_000)
  await call(other, "Show")
  await cluster.pass(5000)
  await heal()
  assert.strictEqual(await register(holder, "bob", 3000), "ok")
  await cluster.pass(2500)
  assert.strictEqual(await call(holder, "Show"), "bob []")
})
