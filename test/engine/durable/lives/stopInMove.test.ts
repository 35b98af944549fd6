// A move freezes a process while the turn that has called `stop` is being stored.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { TIMEOUT_MS } from "../../support.ts"
import { backends, NAME, openCarts } from "./carts.ts"

it.each(backends)(
  "a call that stops its process during a move returns only once the name is free (%s)",
  async (backend) => {
    const carts = await openCarts({ backend, hasRun: false, ids: ["a", "b"] })
    const { Cart, cluster, stores } = carts
    stores.change({ delay: { minMs: 10, maxMs: 20 } })
    await carts.register("a", "first")
    for (const afterMs of [0, 10, 20, 30, 50]) {
      await cluster.pass(1000)
      const [holder, other] = carts.sides()
      // `register` waits for a pending deletion, so only the lookup shows a response that comes too early.
      const renewed = cluster.begin(holder, (all) =>
        all.client(Cart, NAME).Close().pipe(
          Effect.andThen(all.running().whereis(NAME)),
          Effect.tap(all.register(NAME, Cart, { owner: `${afterMs}` }))
        ))
      await cluster.pass(afterMs)
      cluster.moving(NAME, other, holder)
      assert.deepStrictEqual(await cluster.ended(renewed), Exit.succeed(Option.none()), `after ${afterMs} ms`)
      assert.strictEqual(await carts.call(other, "Show"), `${afterMs} []`)
    }
  },
  TIMEOUT_MS
)
