// A deletion may arrive late, when the name has its next registration or the row no longer lists the deleted one.
import { assert, describe, it } from "@effect/vitest"
import { endedRow } from "../../../../src/protocol/rules/rows.ts"
import { encodeRow } from "../../../../src/protocol/wire/rows.ts"
import { variants } from "../../../support/variants.ts"
import { backends, NAME, openCarts } from "./carts.ts"

describe.each(variants(backends))("on the %s backend", (backend) => {
  it("a delayed deletion of data doesn't affect the next registration", async () => {
    const carts = await openCarts({ backend, hasRun: false, ids: ["a", "b"] })
    const { cluster } = carts
    // the tombstone gets more ends than a row lists
    for (let life = 0; life < 10; life++) {
      await carts.register("a", "earlier")
      await carts.unregister("a")
    }
    await carts.register("a", "first")
    await carts.add("a", 1)
    const [holder, other] = carts.sides()
    carts.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { node: holder })
    cluster.begin(holder, (all) => all.unregister(NAME))
    await carts.arrival(({ method, node }) => node === holder && method === "commit")
    cluster.world.crash(holder)
    assert.strictEqual(await carts.register(other, "second"), "ok")
    assert.strictEqual(await carts.add(other, 2), "second [2]")
    await cluster.pass(30_000)
    assert.strictEqual(await carts.add(other, 3), "second [2,3]")
    await carts.restart()
    assert.strictEqual(await carts.call("a", "Show"), "second [2,3]")
  })

  // A row lists only its last eight deleted registrations.
  it(
    "a state never remains in the store after its collection entries were deleted",
    async () => {
      const carts = await openCarts({ backend, hasRun: false, ids: ["a"] })
      await carts.register("a", "first")
      await carts.add("a", 1)
      const { epoch, head, holder } = (await carts.stored()).row!
      const [id, version] = ["late.0", head.version + 1]
      const end = { epoch, registrations: ["earlier"] }
      const row = endedRow({ ...head, registrations: [] }, end, { holder, id, wallMs: 0 })
      const data = encodeRow(row, { ...row.head, version })
      const { commit } = carts.storeOf("a")
      await carts.cluster.get(
        "a",
        () => commit({ sworm: "Carts", name: NAME, version, id, over: head.id, data, items: [] })
      )
      assert.notStrictEqual(await carts.call("a", "Show"), "first []")
      await carts.cluster.pass(1000)
      assert.strictEqual(await carts.call("a", "Show"), "NotRegistered")
    }
  )
})
